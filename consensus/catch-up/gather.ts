/**
 * Collects the entries that one source sends for a certificate, by SYNC or to a learner. They come in parts if the certificate covers
 * more than one frame, and nothing proves the parts until they reach its hash. Source: docs/internals/catching-up.md, SYNC.
 */
import type { ChainPoint } from "../../wire/durable.ts";
import { commandBytes, digestAt, lastOf, type Segment } from "../../wire/entries.ts";
import { gatheredBytesMax } from "../../wire/limits.ts";
import { type Digest, type LogIndex, type NodeId, sameBytes } from "../../wire/types.ts";
import { type Bounds, wireBounds } from "../bounds.ts";
import { bytesOf, hashIn, partsBetween } from "../tail.ts";
import { partBytesMin, partEntriesMin } from "./limits.ts";

export type Gathered = { readonly node: NodeId; readonly segments: readonly Segment[] };

/** One answer: entries that are chained to `prevHash`, and the point that its certificate names. */
type Answer = { readonly prevHash: Digest; readonly segment: Segment; readonly certified: ChainPoint };

export type Collected =
  /** All entries above the commit index so far; "whole" if they reach the certificate. */
  | { readonly kind: "whole" | "part"; readonly segments: readonly Segment[] }
  /** All of its entries are committed here already. */
  | { readonly kind: "stale" }
  | { readonly kind: "false"; readonly reason: string };

/** Adds an answer to the parts that are held of its source. The commit index may have moved since they were requested. */
export function collect(
  held: readonly Segment[],
  committed: ChainPoint,
  answer: Answer,
  bounds: Bounds = wireBounds,
): Collected {
  const { segment, certified } = answer;
  const end = lastOf(segment);
  const segments = end <= committed.index ? [] : aboveCommit(held, committed, answer);
  if (segments === undefined) return { kind: "false", reason: "entries that do not continue the log" };
  const reason = flawOfEnd(answer, bounds);
  if (reason !== undefined) return { kind: "false", reason };
  if (segments.length === 0) return { kind: "stale" };
  if (end === certified.index) return { kind: "whole", segments };
  if (bytesOf(segments) <= gatheredBytesMax) return { kind: "part", segments };
  return { kind: "false", reason: "more entries for one certificate than can be kept" };
}

/** The entries above the commit index; undefined if they do not continue the committed log. */
function aboveCommit(held: readonly Segment[], committed: ChainPoint, answer: Answer): Segment[] | undefined {
  const { prevHash, segment } = answer;
  const prevIndex = (segment.first - 1) as LogIndex;
  const before = prevIndex > committed.index ? held : [];
  const last = before.at(-1);
  if (prevIndex >= committed.index) {
    const start = last === undefined ? committed : { index: lastOf(last), hash: endHashOf(last) };
    if (start.index !== prevIndex || !sameBytes(start.hash, prevHash)) return undefined;
  }
  const chain = [...before, segment];
  const theirs = hashIn(chain, committed.index);
  if (theirs !== undefined && !sameBytes(theirs, committed.hash)) return undefined;
  return partsBetween(chain, (committed.index + 1) as LogIndex, lastOf(segment));
}

function flawOfEnd({ prevHash, segment, certified }: Answer, { part }: Bounds): string | undefined {
  const { entries } = segment;
  if (lastOf(segment) > certified.index) return "entries beyond their certificate";
  if (lastOf(segment) === certified.index) {
    const hash = entries.count === 0 ? prevHash : endHashOf(segment);
    return sameBytes(hash, certified.hash) ? undefined : "entries that their certificate does not cover";
  }
  const isFull = entries.count >= Math.min(part.entries, partEntriesMin) || commandBytes(entries) >= partBytesMin;
  return isFull ? undefined : "a certificate that its entries do not reach";
}

function endHashOf({ hashes, entries }: Segment): Digest {
  return digestAt(hashes, entries.count - 1);
}
