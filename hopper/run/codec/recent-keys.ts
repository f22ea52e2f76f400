/**
 * The principals of keys that were decoded or printed recently. Commands and outcomes name the same few keys again and again, and V8
 * compares and hashes one flat string several times as fast as slices of commands.
 *
 * Gain: without it, a transfer in `bench hopper` takes 1.1 to 1.2 times as long. Test: test/hopper/run/caches.test.ts
 */

import { type Data, principal } from "../value.ts";
import { isSameRange, textOfRange, viewOf, writeText } from "./byte-strings.ts";

export type RecentKey = {
  readonly bytes: string;
  readonly who: Data;
  readonly place: number;
  /** Set by output-buffer.ts. */
  hasDigits: boolean;
  /** Set by policies.ts: the `rowsStamp` of a table of policies without this key. */
  noPolicyAt: number;
  /** Set by show.ts. */
  printed: string | undefined;
};

/** The length of a key's hash, which is what a principal holds. */
export const keyBytes = 32;

/** A power of two. The first bits of a key give its place. */
export const keyPlaces = 16_384;
const recent = new Array<RecentKey | undefined>(keyPlaces).fill(undefined);
/** The bytes of the keys by place, and behind them those of the key that is looked up. */
const all = new Uint8Array((keyPlaces + 1) * keyBytes);
const view = viewOf(all);
const wantedAt = keyPlaces * keyBytes;

/** The key whose bytes begin at `at`. */
export function recentKeyAt(source: DataView, at: number): RecentKey {
  const place = source.getUint16(at) & (keyPlaces - 1);
  const start = place * keyBytes;
  const known = recent[place];
  if (known !== undefined && isSameRange(view, start, source, at, keyBytes)) return known;
  for (let i = 0; i < keyBytes; i += 4) view.setInt32(start + i, source.getInt32(at + i));
  const bytes = textOfRange(all, start, start + keyBytes);
  const who: Data = [principal.key, { bytes }];
  const made: RecentKey = { bytes, who, place, hasDigits: false, noPolicyAt: 0, printed: undefined };
  recent[place] = made;
  return made;
}

/** `bytes` has `keyBytes` characters. */
export function recentKey(bytes: string): RecentKey {
  const known = recent[(bytes.charCodeAt(0) * 256 + bytes.charCodeAt(1)) & (keyPlaces - 1)];
  if (known?.bytes === bytes) return known;
  writeText(all, wantedAt, bytes);
  return recentKeyAt(view, wantedAt);
}
