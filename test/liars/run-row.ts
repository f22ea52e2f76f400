/** Runs one row under several seeds. */

import { type Engine, loadEngine } from "../../pools/engine.ts";
import { isLongForm } from "../search-size.ts";
import { searchSeeds } from "../sim/seed-search.ts";
import type { Behaviour, Row } from "./behaviour.ts";
import { perform } from "./perform.ts";

export type Result = {
  readonly schedules: number;
  /** The lies that were told, and how often. */
  readonly told: ReadonlyMap<string, number>;
  /** The missing observation, with the command that runs it again; undefined if the row passed. */
  readonly failure: string | undefined;
  /** The seeds to save, if the row had to search. */
  readonly advice: readonly string[];
};

/**
 * Seeds of the tests, by size of the cluster: odd ones have a calm network, even ones a rough one. In each four seeds, the last two
 * vote through the leader. Outside the long form, only the first seed of the smallest size runs.
 */
const seedsInTests: ReadonlyMap<number, readonly number[]> = new Map([
  [4, [1, 4]],
  [7, [2, 3]],
]);

/** Seeds that replace the usual one of a row, by size of the cluster. B09 needs two candidates in one term, which few seeds have. */
const savedSeeds: Readonly<Record<string, Readonly<Record<number, readonly number[]>>>> = {
  B09: { 4: [4], 7: [3] },
  B31: { 4: [1, 2] },
  B34: { 4: [13] },
  A19: { 4: [1, 2] },
};

/** The last seed that a test tries for each size, if a row's `somewhere` is still incomplete. */
const seedMaxInTests = 30;

function shortSeeds(row: Row, nodes: number): readonly number[] {
  const isSmallest = row.how === "simulator" && nodes === row.nodes.find((size) => seedsInTests.has(size));
  return savedSeeds[row.id]?.[nodes] ?? (isSmallest ? (seedsInTests.get(nodes) ?? []).slice(0, 1) : []);
}

function longSeeds(row: Row, nodes: number): readonly number[] {
  return [...new Set([...(seedsInTests.get(nodes) ?? []), ...shortSeeds(row, nodes)])];
}

let engine: Promise<Engine> | undefined;

/** Runs the given seeds. If they miss an event of the row's `somewhere`, it searches on up to `seedMax`. */
export async function runRow(row: Row, seedsOf: (nodes: number) => readonly number[], seedMax = 0): Promise<Result> {
  const told = new Map<string, number>();
  let schedules = 0;
  const result = (failure?: string, advice: readonly string[] = []): Result => ({ schedules, told, failure, advice });
  if (row.how === "waits") return result();
  try {
    if (row.how !== "simulator") {
      schedules = await row.run({});
      return result();
    }
    engine ??= loadEngine("sodium");
    const keys = await engine;
    const scenarios = row.nodes.map((nodes) => {
      const saved = seedsOf(nodes);
      const run = (seed: number): Iterable<string> => {
        schedules++;
        const { report, told: now } = perform(row, { nodes, seed, engine: keys });
        for (const [what, count] of now) told.set(what, (told.get(what) ?? 0) + count);
        if (report.failure === undefined) return now.keys();
        // Under other seeds than the saved ones, a liar may find no occasion for its lie.
        if (!saved.includes(seed) && report.failure.message.includes("the lie was not told")) return [];
        const again = `npm run liars -- --row ${row.id} --nodes ${nodes} --seed ${seed} --trace`;
        throw new Error(`${report.failure.message}\nreplay: ${again}`);
      };
      return { name: `${row.id} with ${nodes} nodes`, saved, seedMax: saved.length > 0 ? seedMax : 0, run };
    });
    const { missing, advice } = searchSeeds(row.somewhere ?? [], scenarios);
    return result(missing.length === 0 ? undefined : `${row.id}: "${missing[0]}" was done in no run`, advice);
  } catch (error) {
    return result(`${row.id}: ${error instanceof Error ? error.message : error}`);
  }
}

/** Runs a row as liars.test.ts does. */
export function runInTests(row: Row): Promise<Result> {
  return runRow(row, (nodes) => (isLongForm ? longSeeds(row, nodes) : shortSeeds(row, nodes)), seedMaxInTests);
}

/** Number of schedules outside the long form. */
export function schedulesOf(row: Behaviour): number {
  return row.nodes.flatMap((nodes) => shortSeeds(row, nodes)).length;
}
