/** Days as numbers since 1970-01-01, and months as numbers since the year 0. */
import { dayMs } from "../../../hopper/core/calendar.ts";

/** `std/books` accepts the years 1000 to 9999. */
export const firstDay: number = dayOfText("1000-01-01");
export const lastDay: number = dayOfText("9999-12-31");

/** `text` is a valid day, such as "2016-03-31". */
export function dayOfText(text: string): number {
  return Date.parse(text) / dayMs;
}

export function textOfDay(day: number): string {
  return new Date(day * dayMs).toISOString().slice(0, 10);
}

export function monthOf(day: number): number {
  const date = new Date(day * dayMs);
  return 12 * date.getUTCFullYear() + date.getUTCMonth();
}

export function firstDayOf(month: number): number {
  return Date.UTC(Math.floor(month / 12), month % 12) / dayMs;
}

/** Both days are included. */
export type Period = { readonly from: number | undefined; readonly to: number | undefined };

export function textsOfPeriod({ from, to }: Period): Record<keyof Period, string | null> {
  return { from: from === undefined ? null : textOfDay(from), to: to === undefined ? null : textOfDay(to) };
}
