/** How long the leader needed to commit its newest writes, from the histogram in its status. */
import type { ClusterView } from "./cluster-view.ts";

/** The leader's histogram at one moment. */
export type Timing = {
  readonly time: number;
  /** Nodes may share a process, so the leader is known by both. */
  readonly node: number;
  readonly pid: number | undefined;
  /** Upper bounds in seconds; `counts` has one item more, for longer durations. */
  readonly bounds: readonly number[];
  readonly counts: readonly number[];
};

/** Upper bounds in milliseconds; the true values are between half of it and it. */
export type CommitLatency = { readonly halfMs: number; readonly mostMs: number };

const windowSeconds = 10;

/** Adds the leader's histogram, and drops what is older than the window. */
export function addTiming(timings: readonly Timing[], { leader }: ClusterView, time: number): readonly Timing[] {
  if (leader?.commitTimes === undefined) return [];
  const timing = { time, node: leader.id, pid: leader.pid, ...leader.commitTimes };
  const ofLeader = timings.filter(({ node, pid }) => node === timing.node && pid === timing.pid);
  return [...ofLeader.filter((one) => one.time >= time - windowSeconds), timing];
}

/** Undefined if nothing was committed in the window. */
export function commitLatency(timings: readonly Timing[]): CommitLatency | undefined {
  const [first] = timings;
  const last = timings.at(-1);
  if (first === undefined || last === undefined) return undefined;
  const counts = last.counts.map((count, i) => count - (first.counts[i] ?? 0));
  const total = counts.reduce((sum, count) => sum + count, 0);
  if (total === 0) return undefined;
  const within = (share: number): number => {
    let sum = 0;
    const at = counts.findIndex((count) => {
      sum += count;
      return sum >= share * total;
    });
    return (last.bounds[at] ?? Number.POSITIVE_INFINITY) * 1000;
  };
  return { halfMs: within(0.5), mostMs: within(0.99) };
}
