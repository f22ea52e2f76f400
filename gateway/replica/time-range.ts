/** Turns a caller's `since` and `until` into log indexes. Times never decrease along the log, so the entries between them are a range. */
import { z } from "zod";
import type { Filter } from "./entry-text.ts";
import { timeBound } from "./history/joined-results.ts";
import type { Results } from "./results.ts";

const dayMs = 86_400_000;
const [day, moment] = [z.iso.date(), z.iso.datetime({ offset: true })];

/** The first or last millisecond of a day in UTC, or that of a time in RFC 3339; undefined for any other text. */
export function readTime(text: string, end: "first" | "last"): number | undefined {
  if (day.safeParse(text).success) return Date.parse(text) + (end === "last" ? dayMs - 1 : 0);
  // In an address, the plus sign of an offset is read as a space.
  const restored = text.replace(/ (?=\d\d:\d\d$)/, "+");
  if (!moment.safeParse(restored).success) return undefined;
  const isBetween = end === "first" && /\.\d{3}0*[1-9]/.test(text);
  return Date.parse(restored) + (isBetween ? 1 : 0);
}

/**
 * The first stored entry whose time is not before this one, or else the first that has no time yet.
 * An entry in a gap gets the latest time that it can have, or the earliest.
 */
export function firstSince(results: Results, time: number, inGap: "earliest" | "latest" = "latest"): number {
  let [low, high] = [Math.max(results.first, 1), results.timedUpTo + 1];
  while (low < high) {
    const middle = Math.floor((low + high) / 2);
    if ((results.timeOf(middle) ?? timeBound(results, middle, inGap)) < time) low = middle + 1;
    else high = middle;
  }
  return low;
}

/** The last entry that a reader with this filter may get now. With `isFinal`, no later entry will ever pass the filter. */
export function endOf(
  results: Results,
  { isTimed, until }: Filter,
): { readonly index: number; readonly isFinal: boolean } {
  if (isTimed !== true) return { index: results.last, isFinal: false };
  const { timedUpTo } = results;
  const isFinal = until !== undefined && (results.timeOf(timedUpTo) ?? Number.NEGATIVE_INFINITY) > until;
  return { index: isFinal ? firstSince(results, until + 1, "earliest") - 1 : timedUpTo, isFinal };
}
