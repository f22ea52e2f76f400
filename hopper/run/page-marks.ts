/**
 * Finds the page of a key by numbers instead of strings, which lie far apart in memory. A mark is made of the first bytes of a key after
 * those that all pages share. Keys with equal marks are compared as strings.
 */
import { copyOf, isSameRange, viewOf } from "./byte-strings.ts";
import { bytesOfText } from "./canonical.ts";
import { indexIn, type Page } from "./page.ts";

export type PageMarks = {
  /** The bytes with which the keys of all pages but the first begin. */
  readonly shared: DataView;
  /** By page. */
  readonly marks: Float64Array;
};

/** A double holds so many bytes exactly. */
const markBytes = 6;
const sharedBytesMax = 256;

/** Valid until a page is added or removed. */
export function marksOf(pages: readonly Page[]): PageMarks {
  const [second, last] = [pages[1]?.from ?? "", pages.at(-1)?.from ?? ""];
  let length = 0;
  while (length < Math.min(second.length, sharedBytesMax) && second[length] === last[length]) length++;
  const marks = Float64Array.from(pages, ({ from }) => {
    const start = from.slice(0, length + markBytes);
    return markAt(copyOf(start).bytes, length, start.length);
  });
  return { shared: viewOf(bytesOfText(second.slice(0, length))), marks };
}

/** The same as `indexIn`. */
export function indexByMarks({ shared, marks }: PageMarks, pages: readonly Page[], key: string): number {
  const { bytes, view } = copyOf(key);
  const length = shared.byteLength;
  if (key.length < length || !isSameRange(shared, 0, view, 0, length)) return indexIn(pages, key);
  const mark = markAt(bytes, length, key.length);
  let low = 0;
  let high = marks.length;
  while (high - low > 1) {
    const middle = Math.floor((low + high) / 2);
    const other = marks[middle] ?? 0;
    if (other < mark || (other === mark && (pages[middle]?.from ?? "") <= key)) low = middle;
    else high = middle;
  }
  return low;
}

/** Bytes from `end` on count as 0, so a larger key never has a smaller mark. */
function markAt(bytes: Uint8Array, start: number, end: number): number {
  let mark = 0;
  for (let at = start; at < start + markBytes; at++) mark = mark * 256 + (at < end ? (bytes[at] ?? 0) : 0);
  return mark;
}
