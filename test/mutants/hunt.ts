/** Hunts one mutant: schedule after schedule, until the simulator notices it. */

import type { Behaviour } from "../liars/behaviour.ts";
import { adversaryOf, prepare } from "../liars/perform.ts";
import { rows } from "../liars/registry.ts";
import { type Adversary, nobody } from "../sim/adversary.ts";
import type { Run } from "../sim/simulation.ts";
import { twoFaced } from "../sim/two-faced.ts";
import { fixedRunWith, simulatorWith, soundSimulator } from "./load-mutant.ts";
import { malleableCrypto } from "./malleable-crypto.ts";
import type { Mutant } from "./mutant.ts";
import { malleatingRogue, rogue } from "./rogue.ts";

export type Hunted = {
  readonly name: string;
  /** Schedules until it was first caught, or all there were. */
  readonly schedules: number;
  /** The seed that caught it, and the broken invariant; undefined where it got away. */
  readonly caught: { readonly seed: number; readonly invariant: string; readonly message: string } | undefined;
};

/** A run with more events takes over 0.2 s; tests repeat it each time, so it is worth looking for a shorter one. */
const eventsOfAShortRun = 20_000;
/** Further seeds that are tried for a short run. */
const seedsForAShortRun = 30;

/** A cluster that is stuck this long counts as stuck for good, if it heals in half the time without the mutant. */
const healMsMax = 30_000;

/** Runs schedules by these seeds, in order, until one is caught; with `short`, looks among the next ones for a short run. */
export async function hunt(mutant: Mutant, seeds: Iterable<number>, short = false): Promise<Hunted> {
  if (mutant.run !== undefined) {
    const failure = (await fixedRunWith(mutant))();
    return { name: mutant.name, schedules: 1, caught: failure && { seed: 1, ...failure } };
  }
  const simulate = await simulatorWith(mutant);
  let schedules = 0;
  let until = Number.POSITIVE_INFINITY;
  let fewest = Number.POSITIVE_INFINITY;
  let found: Hunted = { name: mutant.name, schedules: 0, caught: undefined };
  for (const seed of seeds) {
    if (schedules >= until) break;
    schedules++;
    const { failure, events } = simulate({ ...runOf(mutant, seed), healMsMax });
    if (failure === undefined || events >= fewest) continue;
    if (!(await healsQuicklyWithout(mutant, seed))) continue;
    if (found.caught === undefined) {
      found = { ...found, schedules };
      until = short ? schedules + seedsForAShortRun : schedules;
    }
    const { invariant, message } = failure;
    found = { ...found, caught: { seed, invariant, message: message.split("\n")[0] ?? "" } };
    fewest = events;
    if (events <= eventsOfAShortRun) break;
  }
  return found.caught === undefined ? { ...found, schedules } : found;
}

/** Runs that have healed quickly with no rule broken. Many mutants are caught by the same run. */
const healedQuickly = new Set<string>();

/** Repeats a run without the mutant, since a failure counts only if the mutant caused it. Throws if the program itself fails. */
async function healsQuicklyWithout(mutant: Mutant, seed: number): Promise<boolean> {
  const simulate = await soundSimulator();
  const run = runOf(mutant, seed);
  const key = JSON.stringify([seed, run.options, mutant.liars, mutant.malleable]);
  if (healedQuickly.has(key) || simulate({ ...run, healMsMax: healMsMax / 2 }).failure === undefined) {
    healedQuickly.add(key);
    return true;
  }
  const { failure } = simulate(runOf(mutant, seed));
  if (failure !== undefined) throw new Error(`seed ${seed} fails without ${mutant.name} too: ${failure.message}`);
  return false;
}

/** Short schedules: a broken rule shows early or not at all, and the next seed is another chance. */
const sizes = {
  commands: 12,
  faultMs: 2_000,
  burst: 0,
  steadyEveryMs: 0,
  batches: 0,
  checkpointEvery: 0,
  sourceLie: "",
  brokenLinks: "none",
  burstEveryMs: 0,
  // Most liars change AEs, which they would not see.
  inParts: false,
} as const;

/** Most clusters are small, since a quorum of few is easily fooled. */
const nodes = [4, 5, 4, 7] as const;
const nodesOf = (seed: number): number => nodes[seed % nodes.length] ?? 4;

export function runOf(mutant: Mutant, seed: number): Run {
  if (mutant.observes) return prepare(rowOf(mutant), { nodes: 4, seed }).run;
  const options = { ...sizes, nodes: nodesOf(seed), ...mutant.options };
  if (mutant.malleable === true) return { seed, options, adversary: malleatingRogue, crypto: malleableCrypto() };
  return { seed, options, adversary: liarsFor(mutant, nodesOf(seed)) };
}

function liarsFor({ liars }: Mutant, count: number): Adversary {
  if (liars === false) return nobody;
  if (liars === undefined) return rogue;
  if (liars === twoFaced.name) return twoFaced;
  return adversaryOf(rowOf({ liars }), count);
}

function rowOf({ liars }: Pick<Mutant, "liars">): Behaviour {
  const row = rows.find(({ id }) => id === liars);
  if (row?.how !== "simulator") throw new Error(`${liars} is no row of the simulator's`);
  return row;
}

export function* seedsFrom(first: number, count: number): Generator<number> {
  for (let seed = first; seed < first + count; seed++) yield seed;
}
