/**
 * Compares the validators' reports with this node's own hashes: roots of the outcome tree within seconds, and states at each checkpoint.
 *
 * Rule  if f+1 validators differ, an honest one does: a disagreement begins. It ends when n-f validators agree with this node.
 *       If a quorum has other outcomes, this node stops. Source: docs/operating/recovery.md
 */

import { changersFrom, validatorClientsFrom } from "../../wire/commanders.ts";
import { faultyMax } from "../../wire/quorum.ts";
import { type ClientId, textOfBytes } from "../../wire/types.ts";
import type { State } from "./applier-state.ts";
import type { Checkpoint } from "./checkpoints.ts";
import { recentRoot } from "./recent-tree.ts";
import type { ClockReport } from "./reports.ts";

/** `index` is the first one by which f+1 validators had reported other hashes. */
export type Disagreement = { readonly about: "results" | "states"; readonly index: number };

/** Each validator counts with its last report that could be compared. */
type Tally = {
  readonly agreeing: Set<ClientId>;
  /** With the index since which they differ. */
  readonly differing: Map<ClientId, number>;
  disagreement: Disagreement | undefined;
};

export type Comparisons = Readonly<Record<Disagreement["about"], Tally>> & {
  /** Reported states for which this node has no hash yet. */
  readonly waiting: Map<ClientId, Checkpoint>;
  /** The public key with which each validator has reported its last state. */
  readonly keys: Map<ClientId, string | undefined>;
};

export function createComparisons(): Comparisons {
  const tally = (): Tally => ({ agreeing: new Set(), differing: new Map(), disagreement: undefined });
  return { results: tally(), states: tally(), waiting: new Map(), keys: new Map() };
}

export function disagreementOf({ results, states }: Comparisons): Disagreement | undefined {
  return results.disagreement ?? states.disagreement;
}

/**
 * During a disagreement, each side may have the f+1 answers that a client believes. So only changes of the configuration and the nodes'
 * own commands get answers. A client asks again until it has one.
 */
export function mayAnswer(comparisons: Comparisons, client: ClientId): boolean {
  return client >= changersFrom || disagreementOf(comparisons) === undefined;
}

export function disagreementText({ about, index }: Disagreement): string {
  return `validators disagree: by index ${index}, their ${about} differ from those computed here; see docs/operating/recovery.md, Validators that disagree`;
}

export function addStateReport(state: State, client: ClientId, reported: Checkpoint): void {
  state.comparisons.waiting.set(client, reported);
  state.comparisons.keys.set(client, keyOf(state, client));
}

/**
 * After a change of the configuration: its liars must not add to those of the one before. A disagreement stays. So do the states that the
 * remaining validators have reported, since their next checkpoint may be far away.
 */
export function forgetReports(state: State): void {
  const { results, states, waiting, keys } = state.comparisons;
  results.agreeing.clear();
  results.differing.clear();
  for (const [client, key] of keys) {
    if (key !== undefined && key === keyOf(state, client)) continue;
    for (const known of [states.agreeing, states.differing, waiting, keys]) known.delete(client);
  }
}

function keyOf({ io }: State, client: ClientId): string | undefined {
  const validator = io.machine.configuration?.().validators.find(({ id }) => validatorClientsFrom + id === client);
  return validator && textOfBytes(validator.publicKey);
}

/** To be called for each report of a clock that took effect. Throws if a quorum of validators now differ from this node. */
export function compareRoot(state: State, client: ClientId, { applied }: ClockReport): void {
  const { tree, comparisons, io } = state;
  const root = applied && tree && recentRoot(tree, applied.index);
  if (applied === undefined || root === undefined) return;
  const hashes = { own: textOfBytes(root), agreed: applied.root };
  countReport(state, client, { about: "results", index: applied.index }, hashes.own === hashes.agreed);
  if (comparisons.results.differing.size >= (io.machine.rootQuorum?.() ?? Number.POSITIVE_INFINITY))
    io.diverged(applied.index, false, hashes);
}

/** To be called after new reports of states, and after new hashes of this node. */
export function compareStates(state: State): void {
  const { waiting } = state.comparisons;
  if (waiting.size === 0) return;
  for (const [client, { index, format, hash }] of waiting) {
    const own = state.checkpoints.own.find((checkpoint) => checkpoint.index === index && checkpoint.format === format);
    if (own === undefined) continue;
    waiting.delete(client);
    countReport(state, client, { about: "states", index }, own.hash === hash);
  }
}

function countReport(
  { comparisons, io }: State,
  client: ClientId,
  { about, index }: Disagreement,
  isSame: boolean,
): void {
  const tally = comparisons[about];
  const { agreeing, differing } = tally;
  (isSame ? differing : agreeing).delete(client);
  if (isSame) agreeing.add(client);
  else if (!differing.has(client)) differing.set(client, index);
  const validators = io.machine.configuration?.().validators.length;
  if (validators === undefined) return;
  const faulty = faultyMax(validators);
  const before = disagreementOf(comparisons);
  // Liars may name any earlier index.
  const first = [...differing.values()].sort((a, b) => a - b)[faulty];
  if (first !== undefined) tally.disagreement ??= { about, index: first };
  else if (agreeing.size >= validators - faulty) tally.disagreement = undefined;
  const after = disagreementOf(comparisons);
  if (after !== before) io.warn?.(after === undefined ? "validators agree again" : disagreementText(after));
}
