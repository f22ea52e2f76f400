/** Splits a median latency into stages, by the durations that the nodes have counted during the measurement. */
import type { Durations, NodeStatus } from "../../cluster/status/node-status.ts";
import type { Stage } from "../data/metrics.ts";

/** A node's durations between two readings, by name. */
export type Counted = Readonly<Record<string, Durations>>;

export function countedBetween(before: Pick<NodeStatus, "durations">, after: Pick<NodeStatus, "durations">): Counted {
  const less = (later: readonly number[] = [], earlier: readonly number[] = []): number[] =>
    later.map((value, i) => value - (earlier[i] ?? 0));
  const growths = Object.entries(after.durations ?? {}).map(([name, { bounds, counts, sums, sum }]) => {
    const earlier = before.durations?.[name];
    const growth = { counts: less(counts, earlier?.counts), sums: less(sums, earlier?.sums) };
    return [name, { bounds, ...growth, sum: sum - (earlier?.sum ?? 0) }];
  });
  return Object.fromEntries(growths);
}

/**
 * In milliseconds; 0 without durations. A class is as wide as its lower bound, so its middle could be a third off. Instead, its durations
 * count as evenly spread around their mean, as far as the class allows.
 */
export function medianMs(durations: Durations | undefined): number {
  const { bounds = [], counts = [], sums = [] } = durations ?? {};
  let rank = countOf(durations) / 2;
  for (const [i, count] of counts.entries()) {
    if (count > 0 && rank <= count) {
      const mean = (sums[i] ?? 0) / count;
      const reach = count === 1 ? 0 : Math.min(mean - (bounds[i - 1] ?? 0), (bounds[i] ?? Infinity) - mean);
      return 1000 * Math.max(0, mean + reach * ((2 * rank) / count - 1));
    }
    rank -= count;
  }
  return 0;
}

/** Milliseconds of each stage, on the node that has led for most commands. Undefined if no leader has counted any. */
export function stagesOf(
  nodes: readonly Counted[],
  client: { readonly p50Ms: number; readonly lateMs: number },
): Record<Stage, number> | undefined {
  const [leader] = nodes.toSorted((a, b) => countOf(b.batch_wait_duration) - countOf(a.batch_wait_duration));
  if (leader === undefined || countOf(leader.batch_wait_duration) === 0) return undefined;
  const waiting = medianMs(leader.lane_wait_duration) + medianMs(leader.batch_wait_duration);
  const commit = medianMs(leader.commit_duration);
  const applying = medianMs(leader.apply_duration);
  return {
    "sent late": client.lateMs,
    "waiting for a batch": waiting,
    "syncs and votes": commit,
    applying,
    "not attributed": Math.max(0, client.p50Ms - client.lateMs - waiting - commit - applying),
  };
}

function countOf(durations: Durations | undefined): number {
  return (durations?.counts ?? []).reduce((sum, count) => sum + count, 0);
}
