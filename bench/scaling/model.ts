/**
 * A cost model of a node: what a command, a batch and a vote cost each of its threads, fitted to measured runs.
 * prediction.ts predicts clusters with it: throughput is the lowest limit of all processors, the busiest thread, the verifying threads, the
 * leader's uplink and the window. It leaves out packet loss, TLS, memory and disk bandwidth, waking threads, clients and elections.
 */
import { costOf, type Equation, fitCosts } from "./least-squares.ts";

/** Threads of a node in the layout `spread`; `other` is garbage collection, the main thread and the system's threads. */
export const threadNames = [
  "clients",
  "receiver",
  "verifier",
  "consensus",
  "log",
  "commit-tracker",
  "applier",
  "sender",
  "other",
] as const;
export type ThreadName = (typeof threadNames)[number];

/** The kinds of work that the model counts. */
export const workKinds = ["command", "batch", "vote", "command led", "command copied"] as const;

/** Microseconds of a thread for each of the `workKinds`, in their order. */
export type Costs = readonly number[];
export type CostModel = { readonly [Thread in ThreadName]: Costs };

/** The work of one node for some batches. */
export type Work = {
  readonly nodes: number;
  /** Whether the node is the leader. */
  readonly leads: boolean;
  readonly commands: number;
  readonly batches: number;
};

/** Work, and the measured microseconds of each thread for it. */
export type Sample = Work & { readonly us: Readonly<Record<ThreadName, number>> };

/** Counts of the `workKinds`, in their order. Every other node sends two votes for each batch, an AER and a CV. */
export function countsOf({ nodes, leads, commands, batches }: Work): number[] {
  const led = leads ? commands : 0;
  return [commands, batches, batches * 2 * (nodes - 1), led, led * (nodes - 1)];
}

/** Threads that do more for a command on the leader, and the one that writes copies to the followers. */
const leading: readonly ThreadName[] = ["clients", "receiver", "consensus", "sender"];
const copying: readonly ThreadName[] = ["sender"];

/**
 * Fits each thread separately, and only to the kinds of work it does, since more freedom would fit the noise. Errors are relative to
 * the node's total time, so that small batches count as much as large ones, and busy threads more than idle ones.
 */
export function fitModel(samples: readonly Sample[]): CostModel {
  const merged = mergeAlike(samples);
  return byThread((thread) => {
    const done = workKindsOf(thread);
    return fitCosts(
      merged.map((sample): Equation => {
        const counts = countsOf(sample).map((count, i) => (done[i] === true ? count : 0));
        return { counts, total: sample.us[thread], weight: 1 / sampleUs(sample) };
      }),
    );
  });
}

/** For each of the `workKinds`, whether a thread does it; the costs of the others are 0. */
export function workKindsOf(thread: ThreadName): boolean[] {
  return [true, true, true, leading.includes(thread), copying.includes(thread)];
}

/** Measured microseconds of all threads. */
export function sampleUs({ us }: Sample): number {
  return threadNames.reduce((sum, thread) => sum + us[thread], 0);
}

/** Merges repetitions of the same work: garbage collection in one of them also serves the others. */
export function mergeAlike(samples: readonly Sample[]): Sample[] {
  const merged = new Map<string, Sample>();
  for (const sample of samples) {
    const { nodes, leads, commands, batches, us } = sample;
    const key = [nodes, leads, Math.round(commands / batches)].join();
    const before = merged.get(key);
    if (before === undefined) merged.set(key, sample);
    else {
      const sum = byThread((thread) => before.us[thread] + us[thread]);
      merged.set(key, {
        nodes,
        leads,
        commands: before.commands + commands,
        batches: before.batches + batches,
        us: sum,
      });
    }
  }
  return [...merged.values()];
}

/** Makes a record with a value for each thread. */
export function byThread<Value>(of: (thread: ThreadName) => Value): Record<ThreadName, Value> {
  return {
    clients: of("clients"),
    receiver: of("receiver"),
    verifier: of("verifier"),
    consensus: of("consensus"),
    log: of("log"),
    "commit-tracker": of("commit-tracker"),
    applier: of("applier"),
    sender: of("sender"),
    other: of("other"),
  };
}

/** Predicted microseconds of one thread. */
export function threadUs(model: CostModel, thread: ThreadName, work: Work): number {
  return costOf(countsOf(work), model[thread]);
}

/** Predicted microseconds of all threads of a node. */
export function nodeUs(model: CostModel, work: Work): number {
  return threadNames.reduce((sum, thread) => sum + threadUs(model, thread, work), 0);
}
