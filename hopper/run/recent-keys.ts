/**
 * The principals of keys that were decoded or printed recently. Commands and outcomes name the same few keys again and again, and V8
 * compares and hashes one flat string several times as fast as slices of commands.
 */
import { isSameRange, textOfRange, viewOf, writeText } from "./byte-strings.ts";
import { type Data, principal } from "./value.ts";

export type RecentKey = {
  readonly bytes: string;
  readonly who: Data;
  /** Set by show.ts. */
  printed: string | undefined;
};

/** The length of a key's hash, which is what a principal holds. */
export const keyBytes = 32;

/** A power of two. The first bits of a key give its place. */
const places = 4096;
const recent = new Array<RecentKey | undefined>(places).fill(undefined);
/** The bytes of the keys by place, and behind them those of the key that is looked up. */
const all = new Uint8Array((places + 1) * keyBytes);
const view = viewOf(all);
const wantedAt = places * keyBytes;

/** The key whose bytes begin at `at`. */
export function recentKeyAt(source: DataView, at: number): RecentKey {
  const place = source.getUint16(at) & (places - 1);
  const start = place * keyBytes;
  const known = recent[place];
  if (known !== undefined && isSameRange(view, start, source, at, keyBytes)) return known;
  for (let i = 0; i < keyBytes; i += 4) view.setInt32(start + i, source.getInt32(at + i));
  const bytes = textOfRange(all, start, start + keyBytes);
  const made: RecentKey = { bytes, who: [principal.key, { bytes }], printed: undefined };
  recent[place] = made;
  return made;
}

/** `bytes` has `keyBytes` characters. */
export function recentKey(bytes: string): RecentKey {
  const known = recent[(bytes.charCodeAt(0) * 256 + bytes.charCodeAt(1)) & (places - 1)];
  if (known?.bytes === bytes) return known;
  writeText(all, wantedAt, bytes);
  return recentKeyAt(view, wantedAt);
}
