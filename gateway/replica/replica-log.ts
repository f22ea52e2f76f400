/** The entries in results.sqlite as a log against which the gateway's checkpoint is checked. */
import type { KnownLog, Trust } from "../../cluster/replica/known-log.ts";
import { sha256 } from "../../pools/sha256.ts";
import { type InForce, inForceAtFirst } from "../../wire/configuration.ts";
import { lastOf, type Segment, sliceSegment } from "../../wire/entries.ts";
import { clusterIdOf, originIndexOf } from "../../wire/genesis.ts";
import type { LogIndex } from "../../wire/types.ts";
import type { Results } from "./results.ts";

export function logOfResults(results: Results, { genesis, verify }: Trust): KnownLog {
  const cluster = clusterIdOf(sha256, genesis);
  const base = results.beginning()?.index ?? originIndexOf(genesis);
  const changes: InForce[] = [];
  for (let one = results.configurationAfter(results.last); one !== undefined;) {
    changes.push(one);
    one = results.configurationAfter((one.origin.index - 1) as LogIndex);
  }

  function read(from: LogIndex, to: LogIndex): readonly Segment[] {
    const segments: Segment[] = [];
    for (let next = from; next <= to;) {
      const chunk = results.chunkAt(next);
      const segment = chunk && results.segmentOf(chunk);
      if (segment === undefined || lastOf(segment) < next) break;
      segments.push(sliceSegment(segment, next, Math.min(to, lastOf(segment)) as LogIndex));
      next = (lastOf(segment) + 1) as LogIndex;
    }
    return segments;
  }

  const configurations = [inForceAtFirst(genesis, cluster), ...changes.reverse()];
  return { genesis, verify, configurations, base, last: Math.max(base, results.last) as LogIndex, read };
}
