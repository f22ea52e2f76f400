/** The types that all faults share, and the names of their figures. */
import type { NodeStatus } from "../../cluster/status/node-status.ts";
import type { OpenLoop } from "../load/open-loop.ts";
import type { BenchCluster } from "../testbed/bench-cluster.ts";
import type { CallThread } from "../testbed/called-thread.ts";
import type { Relays } from "../testbed/links/delay-links.ts";
import type { Logged } from "../testbed/machine.ts";
import type { FaultyCalls } from "./faulty-thread.ts";

export type FaultKind = {
  readonly title: string;
  /** The node whose log the audit leaves out. */
  readonly culprit?: "leader" | "follower";
  /** It needs the faulty program: with relays on the nodes' links and on those of the first spare client, or without. */
  readonly program?: "relays" | "noise";
  /** It needs relays between the two halves of the nodes. */
  readonly splits?: true;
  /** The keys that it needs besides those of the load. */
  readonly spareClients?: number;
  /** It sends commands of the demo, which an application does not know. */
  readonly needsDemo?: true;
  /** It suspends a process, which Windows cannot do. */
  readonly suspends?: true;
  /** The cluster goes on committing and need not react, so the load lasts for a least time in which the fault can show. */
  readonly isGradual?: true;
  /** The leader only stops. `recovery` does not audit these faults, so they also run with a pruned log. */
  readonly onlyStops?: true;
  /** Runs before the warm-up. */
  readonly prepare?: (stage: Stage) => Promise<void>;
  readonly begin: (scene: Scene) => Promise<RunningFault>;
};

/** A cluster that is ready for a fault. */
export type Stage = {
  readonly cluster: BenchCluster;
  readonly program: CallThread<FaultyCalls>;
  readonly setSplit: Relays["setSplit"];
  /** The id of the first spare client. */
  readonly spare: number;
  /** The longest round trip that relays add between two nodes. */
  readonly roundTripMsMax: number;
  /** How many times longer than by default the nodes wait for a leader, and at least 1. Waits for the cluster grow by it. */
  readonly patience: number;
  /** Is disposed before the cluster stops. */
  readonly cleaning: AsyncDisposableStack;
};

/** The same at the beginning of the fault. */
export type Scene = Stage & {
  /** Of all nodes, by id. */
  readonly before: readonly NodeStatus[];
  readonly leader: NodeStatus;
  /** The last one in the order of candidates. */
  readonly follower: NodeStatus;
  /** Aborts when the load has ended. */
  readonly loadEnd: AbortSignal;
};

export type RunningFault = {
  /** False while the load should go on, since the cluster has not reacted yet. */
  readonly isSettled?: () => boolean;
  /** To be called after the load. Ends the fault, and rejects if it did not happen. */
  readonly end: () => Promise<FaultReport>;
};

export const momentMetrics = {
  noticed: "time until a follower asked for a new leader",
  replaced: "time until the leader was replaced",
  restarted: "time until the follower was started again",
  caughtUp: "time until the follower had caught up",
  returned: "time until the links returned",
} as const;
export type Moment = keyof typeof momentMetrics;
export const othersMetric = "longest wait of the other clients";
export const programMetric = "CPU of the faulty program";

export type FaultReport = {
  /** On the clock of `performance.now`. */
  readonly beganAt: number;
  /** Milliseconds from then. */
  readonly moments: { readonly [Name in Moment]?: number | undefined };
  /** Sentences that say what the member did, and how the others reacted. */
  readonly lines: readonly string[];
  /** The commands of the censored client. */
  readonly victim?: OpenLoop;
  /** Gets the audited entries of the spare clients. Returns further sentences, or throws. */
  readonly checkLog?: (spares: readonly Logged[]) => string[];
};

/** A fault that ends by itself, and is settled then. The cluster stops only after `work`, whose signal aborts first. */
export function inBackground(
  { cluster, cleaning }: Stage,
  work: (signal: AbortSignal) => Promise<FaultReport>,
): RunningFault {
  const abandoned = new AbortController();
  let isSettled = false;
  const report = work(AbortSignal.any([cluster.signal, abandoned.signal]));
  const settled = Promise.allSettled([report]).then(() => {
    isSettled = true;
  });
  cleaning.defer(() => {
    abandoned.abort();
    return settled;
  });
  return { isSettled: () => isSettled, end: () => report };
}

export function notHappened(reason: string): Error {
  return new Error(`the fault did not happen: ${reason}`);
}
