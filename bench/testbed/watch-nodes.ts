/** Samples the status of a cluster's nodes under load, and derives peak memory and elections. */
import { setTimeout as sleep } from "node:timers/promises";
import type { NodeStatus } from "../../cluster/status/node-status.ts";
import type { Answered, LoadGenerator } from "../load/generator.ts";
import type { BenchCluster } from "./bench-cluster.ts";

/** Status of all nodes, and the answers of each generator, at one time on the clock of `performance.now`. */
export type Sample = {
  readonly atMs: number;
  readonly statuses: readonly NodeStatus[];
  readonly answered?: readonly Answered[];
};

type Watch = { readonly stop: () => void; readonly samples: Promise<Sample[]> };

/** Resolves after the first sample, so that it precedes the load. Then samples every `everyMs` until stopped, and once more at the end. */
export async function watchNodes(
  cluster: BenchCluster & { readonly generators?: readonly LoadGenerator[] },
  everyMs: number,
): Promise<Watch> {
  const over = new AbortController();
  const samples: Sample[] = [];
  /** Returns when the next sample is due. */
  const addSample = async (): Promise<number> => {
    const startedAt = performance.now();
    // If a node is too busy to answer in time, the samples have a gap.
    const counts = (cluster.generators ?? [])
      .map((generator) => generator.answered?.())
      .filter((count) => count !== undefined);
    const [statuses, answered] = await Promise.all([cluster.statuses(), Promise.all(counts)]).catch(() => []);
    if (statuses && answered) samples.push({ atMs: (startedAt + performance.now()) / 2, statuses, answered });
    return startedAt + everyMs;
  };
  const watch = async (firstDueAt: number): Promise<Sample[]> => {
    let dueAt = firstDueAt;
    let isLast = false;
    while (!isLast && !cluster.signal.aborted) {
      await sleep(Math.max(1, dueAt - performance.now()), undefined, { signal: over.signal }).catch(() => undefined);
      isLast = over.signal.aborted;
      dueAt = await addSample();
    }
    return samples;
  };
  return { stop: () => over.abort(), samples: watch(await addSample()) };
}

/** The largest memory of any node in any sample, in MiB. */
export function peakMemoryMiB(samples: readonly Sample[]): number {
  return samples
    .flatMap(({ statuses }) => statuses)
    .reduce((most, { rssBytes }) => Math.max(most, rssBytes / 2 ** 20), 0);
}

/** The most terms that any of these nodes has seen end since its start: by a planned hand-over, or by a failure. */
export function endedTerms(statuses: readonly Pick<NodeStatus, "counters">[], how: "planned" | "failed"): number {
  const counts = statuses.map(({ counters }) => counters.endedTerms ?? {});
  const failures = counts.reduce((most, { failed = 0 }) => Math.max(most, failed), 0);
  if (how === "failed") return failures;
  // One node may count as planned what the others count as failed. That term has still ended only once.
  return counts.reduce((most, { failed = 0, planned = 0 }) => Math.max(most, failed + planned), 0) - failures;
}

/** Terms that ended in this way during the samples. */
export function electionsIn(samples: readonly Sample[], how: "planned" | "failed" = "failed"): number {
  const all = samples.flatMap(({ statuses }) => statuses);
  return endedTerms(all, how) - endedTerms(samples[0]?.statuses ?? [], how);
}
