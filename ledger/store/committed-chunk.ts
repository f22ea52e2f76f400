/** Chooses the part of the log that a node gets at a time while it catches up. Source: docs/internals/catching-up.md. */
import type { Segment } from "../../wire/entries.ts";
import { commandsPerMessageMax, entriesBytesMax, partBytesMax, partEntriesMax } from "../../wire/limits.ts";
import type { Certificate, Digest, LogIndex } from "../../wire/types.ts";
import type { Tables } from "./apply-write.ts";

/** A part of the log for a node that catches up, and a certificate for its last entry or a later one. */
export type CommittedChunk = {
  /** Chain hash before the first entry. */
  readonly prevHash: Digest;
  readonly segments: readonly Segment[];
  readonly commit: Certificate;
};

/** See `Store.committedChunk`. */
export function committedChunk(
  { log, certificates, configurations }: Tables,
  from: LogIndex,
  commandsMax: number,
  bytesMax: number = partBytesMax,
): CommittedChunk | undefined {
  // Undefined if the entries were pruned.
  const prevHash = from >= 1 ? log.hashAt((from - 1) as LogIndex) : undefined;
  if (prevHash === undefined) return undefined;
  const bytesBefore = log.bytesUpTo((from - 1) as LogIndex);
  const isWithin = (to: LogIndex, entries: number, bytes: number): boolean =>
    to - from < entries && log.bytesUpTo(to) - bytesBefore <= bytes;
  let end: LogIndex | undefined;
  // Who checks the certificate needs the configuration of all entries before it.
  const last = Math.min(from + commandsMax - 1, configurations.nextFrom(from) ?? Number.POSITIVE_INFINITY) as LogIndex;
  for (const index of certificates.between(from, last)) {
    if (!isWithin(index, commandsMax, bytesMax)) continue;
    end = index;
    break;
  }
  end ??= certificates.firstFrom(from);
  const commit = end === undefined ? undefined : certificates.at(end);
  if (end === undefined || commit === undefined) return undefined;
  // A complete answer can be verified at once, so send one whenever it fits into a frame.
  if (isWithin(end, commandsPerMessageMax, entriesBytesMax)) return { prevHash, segments: log.read(from, end), commit };
  const to = lastWhere(from, Math.min(end, from + partEntriesMax - 1), (index) =>
    isWithin(index as LogIndex, partEntriesMax, partBytesMax),
  );
  return { prevHash, segments: log.read(from, to as LogIndex), commit };
}

/**
 * The last number in [first, last] for which `holds` is true, given that it never becomes true again after it was
 * false.
 */
function lastWhere(first: number, last: number, holds: (number: number) => boolean): number {
  let [low, high] = [first, last];
  while (low < high) {
    const middle = Math.ceil((low + high) / 2);
    if (holds(middle)) low = middle;
    else high = middle - 1;
  }
  return low;
}
