/**
 * Collects a SYNC answer that comes in parts, because its certificate covers more than one frame. Nothing proves the
 * parts until they reach the certificate's hash. Only parts of the node that was asked count, since false ones of
 * another node would spoil them. Source: docs/internals/catching-up.md.
 */
import { commandBytes, digestAt, type Entries, lastOf, type Segment } from "../../wire/entries.ts";
import { commandBytesMax, gatheredBytesMax } from "../../wire/limits.ts";
import { type NodeId, sameBytes } from "../../wire/types.ts";
import { wireBounds } from "../bounds.ts";
import type { SyncHeader } from "../protocol.ts";
import { comparePoints, type State } from "../state.ts";
import { bytesOf } from "../tail.ts";

export type Gathered = { readonly node: NodeId; readonly segments: readonly Segment[]; readonly bytes: number };

/** The earlier parts that this one continues; undefined if there are none. */
export function partsBefore({ sync: { gathered } }: State, header: SyncHeader): readonly Segment[] | undefined {
  const last = gathered?.segments.at(-1);
  if (gathered === undefined || last === undefined || gathered.node !== header.node) return undefined;
  const follows = lastOf(last) === header.prevIndex;
  return follows && sameBytes(digestAt(last.hashes, last.entries.count - 1), header.prevHash)
    ? gathered.segments
    : undefined;
}

/** Stores the parts so far. Returns false if they are too large. */
export function keepParts(state: State, node: NodeId, segments: readonly Segment[]): boolean {
  const bytes = bytesOf(segments);
  state.sync.gathered = bytes > gatheredBytesMax ? undefined : { node, segments, bytes };
  return state.sync.gathered !== undefined;
}

/**
 * True if an answer that ends before its certificate may be one of several parts. Honest parts are as large as allowed:
 * with small ones, a liar could keep this node waiting for long before it is found out.
 */
export function mayBePart({ config, role }: State, { prevIndex, end }: SyncHeader, entries: Entries): boolean {
  const { part } = config.bounds ?? wireBounds;
  const isFull = entries.count >= part.entries || commandBytes(entries) + commandBytesMax > part.bytes;
  if (end === undefined || entries.count === 0 || !isFull || prevIndex + entries.count >= end.value.index) return false;
  if (end.$case === "commit") return true;
  return role.kind === "candidate" && role.seeking !== undefined && comparePoints(end.value, role.seeking) === 0;
}
