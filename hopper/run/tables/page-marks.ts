/**
 * Finds the page of a key by numbers instead of strings, which lie far apart in memory. A mark is made of the first bytes of a key after
 * those that all pages share. Keys with equal marks are compared as strings. It serves the keys without a guess (guesses.ts).
 *
 * Gain: without it, a transfer among 1,000 accounts takes 1.13 times as long, and among 100,000 about the same time.
 * Test: test/hopper/run/caches.test.ts
 */
import { type Copy, isSameRange, viewOf, writeText } from "../codec/byte-strings.ts";
import { bytesOfText } from "../codec/canonical.ts";
import { indexIn, type Page } from "./page.ts";

export type PageMarks = {
  /** The bytes with which the keys of all pages but the first begin. */
  readonly shared: DataView;
  /** `markBytes` for each page. Bytes after a key's end count as 0, so a larger key never has a smaller mark. */
  readonly marks: DataView;
};

/** Enough for a principal and the start of a name after it. */
const markBytes = 48;
const sharedBytesMax = 256;

/** Valid until a page is added or removed. */
export function marksOf(pages: readonly Page[]): PageMarks {
  const [second, last] = [pages[1]?.from ?? "", pages.at(-1)?.from ?? ""];
  let length = 0;
  while (length < Math.min(second.length, sharedBytesMax) && second[length] === last[length]) length++;
  const marks = new Uint8Array(pages.length * markBytes);
  for (const [i, { from }] of pages.entries()) writeText(marks, i * markBytes, from.slice(length, length + markBytes));
  return { shared: viewOf(bytesOfText(second.slice(0, length))), marks: viewOf(marks) };
}

/** The same as `indexIn`. The last argument has the bytes of `key`. */
export function indexByMarks(
  { shared, marks }: PageMarks,
  pages: readonly Page[],
  key: string,
  { view }: Copy,
): number {
  const sharedBytes = shared.byteLength;
  if (key.length < sharedBytes || !isSameRange(shared, 0, view, 0, sharedBytes)) return indexIn(pages, key);
  const first = wordAt(view, sharedBytes, key.length);
  let low = 0;
  let high = pages.length;
  while (high - low > 1) {
    const middle = (low + high) >>> 1;
    const start = middle * markBytes;
    let own = first;
    let other = marks.getUint32(start);
    for (let at = 4; own === other && at < markBytes; at += 4) {
      own = wordAt(view, sharedBytes + at, key.length);
      other = marks.getUint32(start + at);
    }
    if (other < own || (other === own && (pages[middle]?.from ?? "") <= key)) low = middle;
    else high = middle;
  }
  return low;
}

/** Four bytes as a big-endian number; those from `end` on count as 0. */
function wordAt(view: DataView, start: number, end: number): number {
  if (start + 4 <= end) return view.getUint32(start);
  let word = 0;
  for (let at = start; at < start + 4; at++) word = word * 256 + (at < end ? view.getUint8(at) : 0);
  return word;
}
