/** The circumstances of a run, collected while it measures. */

import type { Refusals } from "./refusals.ts";
import type { WithTraits } from "./traits.ts";
import type { Turn } from "./turn.ts";

/** A cluster that the run has started. The counts cover its whole life, from its first leader on. */
export type ClusterRecord = WithTraits & {
  readonly name: string;
  /** The layouts of threads that its nodes have. */
  readonly layouts: readonly string[];
  readonly timeoutScale: number;
  /** The ways in which its nodes vote, and their batch delays. Empty if they report none. */
  readonly voting: readonly string[];
  readonly batchDelaysMs: readonly number[];
  /** With `--processes`: how many its nodes share. */
  readonly processes?: number;
  elections: number;
  handOvers: number;
  /** As in an observation, for a cluster that has none. */
  otherPrograms?: number;
  /** If it had a faulty member: a heading, and sentences that say what happened. */
  story?: { readonly title: string; readonly lines: readonly string[] };
};

/** How much of each resource a measurement has used, from 0 to 1. */
export type Usage = {
  /** Of the busiest machine, including other programs. */
  readonly cores: number;
  readonly generator: number;
  /** Of the busiest thread of any node. */
  readonly thread: number;
  /** The part of the time in which the slowest node was syncing. */
  readonly disk: number;
  /** Of the thread that delays links. */
  readonly relays: number;
  /** Of the busiest node's link, if its rate is limited. */
  readonly link: number;
};

/** One run of one measurement. */
export type Observation = WithTraits & {
  readonly name: string;
  readonly usage: Usage;
  readonly threadName: string;
  /** By bound on work, the part of the time in which it kept commands waiting at the leader. */
  readonly held: Readonly<Record<string, number>>;
  /** The part of this machine that neither the nodes nor the benchmark have used, and that was not idle. */
  readonly otherPrograms: number;
  /** With `--hosts`, the same for each host; `otherPrograms` is then the highest. */
  readonly otherProgramsByHost?: Readonly<Record<string, number>>;
  /** False if no gateway's time was read. A gateway then counts among the other programs. */
  readonly isGatewayDeducted: boolean;
  /** False if a thread's time includes its waits for the disk. */
  readonly omitsWaits: boolean;
  /** A steady rate that was sustained has reached no limit. */
  readonly load: "flood" | "sustained" | "saturating";
  readonly leaderChanges: number;
  readonly cpuUsPerCommand: number;
};

export type WarmUpRecord = WithTraits & {
  readonly name: string;
  readonly commands: number;
  readonly seconds: number;
  readonly isWarm: boolean;
};

/** The part of a journal that the run file keeps. */
export type Conditions = {
  readonly clusters: ClusterRecord[];
  readonly warmUps: WarmUpRecord[];
  readonly observations: Observation[];
  /** Measurements without a cluster. */
  readonly parts: Pick<Observation, "name" | "otherPrograms">[];
};

export function noConditions(): Conditions {
  return { clusters: [], warmUps: [], observations: [], parts: [] };
}

export type Journal = Conditions & {
  /** Of variants that failed, while the others went on. */
  readonly errors: string[];
  /** Of the two sides of a comparison. */
  readonly turns: Turn[];
  /** Of each measurement, if the workload allows refusals. */
  readonly refusals: Refusals[];
  readonly logs: { readonly name: string; readonly text: string }[];
};

export function createJournal(): Journal {
  return { ...noConditions(), errors: [], turns: [], refusals: [], logs: [] };
}

/** Adds a measurement's refusals to those of the run. Warm-ups are not recorded. */
export function recordRefusals(journal: Journal, { refusals }: { readonly refusals?: Refusals | undefined }): void {
  if (refusals !== undefined) journal.refusals.push(refusals);
}
