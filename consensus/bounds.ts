/**
 * Bounds of the uncommitted log and of the log in one message. They are the limits of the wire; tests use smaller ones.
 * Source: docs/internals/consensus.md, Append; docs/internals/catching-up.md, SYNC.
 */
import { lastOf, type Segment, sliceSegment } from "../wire/entries.ts";
import {
  acceptedBytesMax,
  acceptedEntriesMax,
  commandsPerMessageMax,
  entriesBytesMax,
  partBytesMax,
  partEntriesMax,
  uncommittedBytesMax,
  uncommittedEntriesMax,
} from "../wire/limits.ts";
import type { LogIndex } from "../wire/types.ts";

/** A number of entries and the bytes of their commands. */
type Amount = { readonly entries: number; readonly bytes: number };

export type Bounds = {
  /** Most that a leader proposes above its commit index. */
  readonly uncommitted: Amount;
  /** Most that a follower accepts above its own commit index. */
  readonly accepted: Amount;
  /** Most that fits into one message. */
  readonly message: Amount;
  /** One part of an answer that does not fit into one message. */
  readonly part: Amount;
};

export const wireBounds: Bounds = {
  uncommitted: { entries: uncommittedEntriesMax, bytes: uncommittedBytesMax },
  accepted: { entries: acceptedEntriesMax, bytes: acceptedBytesMax },
  message: { entries: commandsPerMessageMax, bytes: entriesBytesMax },
  part: { entries: partEntriesMax, bytes: partBytesMax },
};

/** The first of these entries: as many as the amount allows, but at least one. */
export function firstWithin(segments: readonly Segment[], { entries, bytes }: Amount): Segment[] {
  const first: Segment[] = [];
  let entriesLeft = entries;
  let bytesLeft = bytes;
  for (const segment of segments) {
    const { count, starts, ends } = segment.entries;
    let taken = 0;
    while (taken < count && entriesLeft > 0) {
      bytesLeft -= (ends[taken] ?? 0) - (starts[taken] ?? 0);
      if (bytesLeft < 0 && (first.length > 0 || taken > 0)) break;
      taken++;
      entriesLeft--;
    }
    if (taken > 0) first.push(sliceSegment(segment, segment.first, (segment.first + taken - 1) as LogIndex));
    if (taken < count) break;
  }
  return first;
}

/** The entries for one answer: all if they fit into one message, otherwise a first part. */
export function answerOf(segments: readonly Segment[], { message, part }: Bounds): Segment[] {
  const whole = firstWithin(segments, message);
  return endOf(whole) === endOf(segments) ? whole : firstWithin(segments, part);
}

function endOf(segments: readonly Segment[]): LogIndex | undefined {
  const last = segments.at(-1);
  return last === undefined ? undefined : lastOf(last);
}
