/** Reads days as spreadsheets write them. */
import { dayMs, isDate } from "../../../hopper/core/calendar.ts";
import { quoted } from "./mistakes.ts";

/** The order of day, month and year. `serial` is a spreadsheet's number of days since the end of 1899, and is never assumed. */
export type DateOrder = "dmy" | "mdy" | "ymd" | "serial";

export const assumedOrders: readonly DateOrder[] = ["dmy", "mdy", "ymd"];

/** Other years are typing errors, which could never be removed from a book. */
const [yearMin, yearMax] = [1800, 2199];
/** As in POSIX: 68 is 2068, and 69 is 1969. */
const firstYearOfTwoDigits = 69;

const timeOfDay = /[ T,]+\d{1,2}:\d\d(:\d\d([.,]\d+)?)? ?([ap]\.?m\.?)? ?(z|utc|[+-]\d\d(:?\d\d)?)?$/i;
const languages = ["en", "en-GB", "de", "de-AT", "fr", "es", "it", "pt", "nl", "sv", "da", "nb", "pl", "ru", "tr"];
let monthsByName: Map<string, number | undefined> | undefined;

/** As "2016-03-31". A time of day is dropped. A day that starts with a year of four digits is the same in every order. */
export function readDay(cell: string, order: DateOrder): string | undefined {
  const text = cell.normalize("NFKC").replace(timeOfDay, "");
  if (order === "serial" && /^\d{5}([.,]\d+)?$/.test(text))
    return new Date(Date.UTC(1899, 11, 30) + Number.parseInt(text, 10) * dayMs).toISOString().slice(0, 10);
  const parts = partsOf(text, order);
  if (parts.length !== 3) return undefined;
  const [a = "", b = "", c = ""] = parts;
  if (/^\d{4}$/.test(a)) return dayOf(a, b, c);
  const hasYear = c.length === 4;
  if (/^\D/.test(a)) return dayOf(c, a, b);
  if (/^\D/.test(b)) return order === "ymd" && !hasYear ? dayOf(a, b, c) : dayOf(c, b, a);
  if (order === "serial") return undefined;
  return order === "dmy" ? dayOf(c, b, a) : order === "mdy" ? dayOf(c, a, b) : dayOf(a, b, c);
}

export function isDay(cell: string): boolean {
  return assumedOrders.some((order) => readDay(cell, order) !== undefined);
}

function partsOf(text: string, order: DateOrder): string[] {
  if (/^\d{8}$/.test(text)) return (order === "ymd" ? /(....)(..)(..)/ : /(..)(..)(....)/).exec(text)?.slice(1) ?? [];
  if (/^\W/.test(text)) return [];
  return text
    .replaceAll(/(?<=\d)(st|nd|rd|th|er)\b| de |[年月日년월일]/gi, " ")
    .split(/[-/., ]+/)
    .filter((part) => part !== "");
}

function dayOf(yearText: string, monthText: string, dayText: string): string | undefined {
  if (!/^(\d\d){1,2}$/.test(yearText) || !/^\d\d?$/.test(dayText)) return undefined;
  const written = Number(yearText);
  const year = yearText.length === 4 ? written : written + (written < firstYearOfTwoDigits ? 2000 : 1900);
  const month = /^\d\d?$/.test(monthText) ? Number(monthText) : monthOfName(monthText);
  if (month === undefined || year < yearMin || year > yearMax || !isDate(year, month, Number(dayText)))
    return undefined;
  return `${year}-${String(month).padStart(2, "0")}-${dayText.padStart(2, "0")}`;
}

/** Undefined also for a name that means different months in two languages. */
function monthOfName(name: string): number | undefined {
  if (monthsByName === undefined) {
    // German Excel has its own abbreviation for March.
    monthsByName = new Map([["mrz", 3]]);
    for (const [own, month] of monthNames())
      monthsByName.set(own, monthsByName.has(own) && monthsByName.get(own) !== month ? undefined : month);
  }
  return monthsByName.get(name.toLowerCase());
}

function* monthNames(): Generator<readonly [name: string, month: number]> {
  for (const language of languages) {
    for (const style of ["long", "short"] as const) {
      const format = new Intl.DateTimeFormat(language, { day: "numeric", month: style, timeZone: "UTC" });
      for (let month = 1; month <= 12; month++) {
        const part = format.formatToParts(Date.UTC(2000, month - 1)).find(({ type }) => type === "month");
        const name = part?.value.toLowerCase().replace(".", "") ?? "";
        yield [name, month];
        yield [name.slice(0, 3), month];
      }
    }
  }
}

/** Why `readDay` has refused a cell, with the remedy. */
export function whyNoDay(cell: string, order: DateOrder): string {
  if (/^\d{5}([.,]\d+)?$/.test(cell))
    return `${quoted(cell)} looks like a spreadsheet's serial number; format the column as dates, or add --dates serial`;
  if (isDay(cell)) return `${quoted(cell)} is not a day in the order ${order}; correct it, or change --dates`;
  return `${quoted(cell)} is not a day of the years ${yearMin} to ${yearMax}; write it like 2016-03-31`;
}
