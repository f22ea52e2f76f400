/** Runs one row under several seeds. */

import { type Engine, loadEngine } from "../../pools/engine.ts";
import { isSlowTier } from "../search-size.ts";
import type { Behaviour, Row } from "./behaviour.ts";
import { perform } from "./perform.ts";

export type Result = {
  readonly schedules: number;
  /** The lies that were told, and how often. */
  readonly told: ReadonlyMap<string, number>;
  /** The missing observation, with the command that runs it again; undefined if the row passed. */
  readonly failure: string | undefined;
};

/**
 * Seeds of the tests, by size of the cluster: odd ones have a calm network, even ones a rough one. In each four seeds, the last two
 * vote through the leader. Outside the slow tier, only one seed of each size runs.
 */
const seedsInTests: ReadonlyMap<number, readonly number[]> = new Map([
  [4, [1, 4]],
  [7, [2, 3]],
]);

/** These rows take long and tell all their lies among four nodes, so the quick form runs only that size. */
const longRows = ["B06", "B06d", "B06p", "B34", "A17", "A18", "A21", "A22", "A23"];

/** These rows need two candidates in one term, which only the second seeds have. */
const secondSeedRows = ["B09"];

function quickSeeds({ id }: Row, nodes: number): readonly number[] {
  const at = secondSeedRows.includes(id) ? 1 : 0;
  return nodes > 4 && longRows.includes(id) ? [] : (seedsInTests.get(nodes) ?? []).slice(at, at + 1);
}

let engine: Promise<Engine> | undefined;

export async function runRow(row: Row, seedsOf: (nodes: number) => readonly number[]): Promise<Result> {
  const told = new Map<string, number>();
  if (row.how === "waits") return { schedules: 0, told, failure: undefined };
  if (row.how !== "simulator") {
    try {
      return { schedules: await row.run({}), told, failure: undefined };
    } catch (error) {
      return { schedules: 0, told, failure: `${row.id}: ${error instanceof Error ? error.message : error}` };
    }
  }
  engine ??= loadEngine("sodium");
  const keys = await engine;
  let schedules = 0;
  for (const nodes of row.nodes) {
    for (const seed of seedsOf(nodes)) {
      schedules++;
      const { report, told: now } = perform(row, { nodes, seed, engine: keys });
      for (const [what, count] of now) told.set(what, (told.get(what) ?? 0) + count);
      if (report.failure !== undefined) {
        const again = `npm run liars -- --row ${row.id} --nodes ${nodes} --seed ${seed} --trace`;
        return { schedules, told, failure: `${row.id}: ${report.failure.message}\nreplay: ${again}` };
      }
    }
  }
  const missing = row.somewhere?.find((what) => !told.has(what));
  const failure = missing === undefined ? undefined : `${row.id}: "${missing}" was done in no run`;
  return { schedules, told, failure };
}

/** Runs a row as liars.test.ts does. */
export function runInTests(row: Row): Promise<Result> {
  return runRow(row, (nodes) => (isSlowTier ? (seedsInTests.get(nodes) ?? []) : quickSeeds(row, nodes)));
}

/** Number of schedules outside the slow tier. */
export function schedulesOf(row: Behaviour): number {
  return row.nodes.flatMap((nodes) => quickSeeds(row, nodes)).length;
}
