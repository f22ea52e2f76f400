/** The work that log entries mean for the state machine, in microseconds. limits.ts explains expected and paced work. */
import { type Entries, lastOf, type Segment } from "../../wire/entries.ts";
import type { LogIndex } from "../../wire/types.ts";
import type { CommandPool } from "./command-pool.ts";

export type Work = {
  readonly total: number;
  readonly byClient: ReadonlyMap<number, number>;
};

/** The expected work of these entries. It is cached, since each AE asks again for the whole uncommitted log. */
export function workIn({ workOf, workCache }: CommandPool, entries: Entries): Work {
  const cached = workCache.get(entries);
  if (cached !== undefined) return cached;
  const { count, clients, data, payloadStarts, payloadEnds } = entries;
  const work = { total: 0, byClient: new Map<number, number>() };
  let ofClient = 0;
  for (let row = 0; row < count; row++) {
    const client = clients[row] ?? 0;
    const ofCommand = workOf(data, payloadStarts[row] ?? 0, payloadEnds[row] ?? 0);
    work.total += ofCommand;
    ofClient += ofCommand;
    if (row + 1 < count && clients[row + 1] === client) continue;
    work.byClient.set(client, (work.byClient.get(client) ?? 0) + ofClient);
    ofClient = 0;
  }
  workCache.set(entries, work);
  return work;
}

export function expectedWorkIn(pool: CommandPool, segments: readonly Segment[]): number {
  return segments.reduce((sum, { entries }) => sum + workIn(pool, entries).total, 0);
}

/** The end of the first segments that have at most `workMax` of expected work; undefined if the first has more. */
export function endWithinWork(pool: CommandPool, segments: readonly Segment[], workMax: number): LogIndex | undefined {
  let end: LogIndex | undefined;
  let work = 0;
  for (const segment of segments) {
    work += workIn(pool, segment.entries).total;
    if (work > workMax) break;
    end = lastOf(segment);
  }
  return end;
}
