/**
 * Bounds the results that are kept for repeats, for all clients together. A result expires once it is both old and outside its
 * client's share. Its request stays used, so a repeat has no effect, and is answered with "too old to tell".
 *
 * Rule  results are part of the state, so this depends on the log alone: not on checkpoints, restarts or the layout of parts
 */
import { requestWindowWidth } from "../../consensus/request-window.ts";
import { indexOfResult } from "../../wire/results.ts";
import { holdForSnapshot, type ResultsKept } from "./results-kept.ts";
import {
  bytesOf,
  headNumbers,
  headsOf,
  type Part,
  partWidth,
  type ResultsMemory,
  replacePart,
  spillOver,
} from "./results-memory.ts";
import type { Client } from "./snapshot.ts";

/** Results expire at the multiples of this log index, and only if they are at least this many entries old. */
export const expiryEntries = 65_536;

/** `sharedRequests` is the number of requests that all clients share equally. */
export type Expiry = { readonly entries: number; readonly sharedRequests: number };

/** Up to 16 clients keep their whole windows. */
export const expiryDefault: Expiry = { entries: expiryEntries, sharedRequests: 16 * requestWindowWidth };

export function expireResults(
  clients: ReadonlyMap<number, Client>,
  index: number,
  { entries, sharedRequests }: Expiry,
): void {
  // A client that has only asked is known to some nodes, and not to others.
  const active = [...clients.values()].filter(({ results }) => results.highest > 0);
  const share = Math.ceil(sharedRequests / active.length);
  if (share >= requestWindowWidth) return;
  for (const { results } of active)
    expireOfClient(results, { request: results.highest - share, index: index - entries });
}

/** A result expires if both its request and its log index are at most these. */
type Horizon = { readonly request: number; readonly index: number };

function expireOfClient(kept: ResultsKept, horizon: Horizon): void {
  const { memory, parts } = kept;
  holdForSnapshot(kept);
  for (const [i, part] of parts.entries()) {
    if (part.used === 0 || part.of * partWidth > horizon.request) continue;
    parts[i] = withoutExpired(memory, part, horizon);
    spillOver(memory);
  }
}

/** Replaces the part by one in which expired results have no bytes. Snapshots and queued answers may still read the old one. */
function withoutExpired(memory: ResultsMemory, part: Part, horizon: Horizon): Part {
  const heads = headsOf(memory, part).slice();
  const bytes = new Uint8Array(bytesOf(memory, part, 0, part.used));
  let [start, used] = [0, 0];
  for (let at = 0; at < heads.length; at += headNumbers) {
    const request = part.of * partWidth + (heads[at] ?? 0);
    const end = heads[at + 2] ?? 0;
    if (end > start && (request > horizon.request || indexOfResult(bytes, start) > horizon.index)) {
      bytes.copyWithin(used, start, end);
      used += end - start;
    }
    heads[at + 2] = used;
    start = end;
  }
  return used === part.used ? part : replacePart(memory, part, heads, bytes.slice(0, used));
}
