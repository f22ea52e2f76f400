/** Finds the lowest or highest key of a page in a range, without opening rows. The time does not grow with the length of other keys. */
import { compareKeyAt, keyAt, presentPlaceFrom } from "./packed.ts";
import { byBytes, type Page } from "./page.ts";
import type { Row } from "./row.ts";

/** The keys from `from` on and below `to`, as canonical bytes. */
export type KeyRange = { readonly from: string; readonly to: string };

/** The lowest key in the range, or with `isDown` the highest. No row of the page may be borrowed. */
export function firstKeyOnPage(page: Page, { from, to }: KeyRange, isDown: boolean): string | undefined {
  page.ordered ??= page.open.filter(({ value }) => value !== undefined).sort(byBytes);
  const { ordered, packed } = page;
  const near = ordered[isDown ? positionOf(ordered, to) - 1 : positionOf(ordered, from)]?.bytes;
  const open = near !== undefined && from <= near && near < to ? near : undefined;
  const place = presentPlaceFrom(packed, isDown ? to : from, isDown);
  if (place < 0) return open;
  const isFirst = isDown ? compareKeyAt(packed, place, open ?? from) >= 0 : compareKeyAt(packed, place, open ?? to) < 0;
  return isFirst ? keyAt(packed, place) : open;
}

/** Keeps the page's `ordered` rows right. `isPresent` says whether the row is open and has a value. */
export function updateOrder({ ordered }: Page, row: Row, isPresent: boolean): void {
  if (ordered === undefined) return;
  const position = positionOf(ordered, row.bytes);
  if ((ordered[position] === row) === isPresent) return;
  if (isPresent) ordered.splice(position, 0, row);
  else ordered.splice(position, 1);
}

/** The first position whose key is at least `bytes`. */
function positionOf(rows: readonly Row[], bytes: string): number {
  let [low, high] = [0, rows.length];
  while (low < high) {
    const middle = Math.floor((low + high) / 2);
    if ((rows[middle]?.bytes ?? "") < bytes) low = middle + 1;
    else high = middle;
  }
  return low;
}
