/** Reads numbers and times as programs write them in JSON. Each function returns undefined for anything else. */
import { daysSince1970, isDate } from "../core/calendar.ts";
import { limits } from "../ir/cost-table.ts";
import { canonical, gcd } from "../run/primitives/integer.ts";

/** Checked before a conversion, whose time grows faster than the length. */
const digitsMax = Math.ceil(limits.integerBits * Math.log10(2));
const integerEnd = 1n << BigInt(limits.integerBits);
/** Reducing a fraction takes quadratic time. */
export const fractionLettersMax = 1000;

export function readInteger(json: unknown): bigint | undefined {
  if (typeof json === "bigint") return readInteger(String(json));
  if (typeof json === "number") return Number.isSafeInteger(json) ? BigInt(json) : undefined;
  if (typeof json !== "string" || json.length > digitsMax + 1 || !/^-?\d+$/.test(json)) return undefined;
  const value = BigInt(json);
  return (value < 0n ? -value : value) < integerEnd ? value : undefined;
}

/** Numerator and denominator, reduced, of `"3%2"`, `"1.5"` or a whole number. */
export function readFraction(json: unknown): readonly [bigint, bigint] | undefined {
  const text = Number.isSafeInteger(json) ? String(json) : json;
  if (typeof text !== "string" || text.length > fractionLettersMax) return undefined;
  const [, whole, below, decimals = ""] = /^(-?\d+)(?:%(\d+)|\.(\d+))?$/.exec(text) ?? [];
  if (whole === undefined) return undefined;
  const numerator = BigInt(whole + decimals);
  const denominator = below === undefined ? 10n ** BigInt(decimals.length) : BigInt(below);
  if (denominator === 0n) return undefined;
  const divisor = BigInt(gcd(canonical(numerator), canonical(denominator)));
  return [numerator / divisor, denominator / divisor];
}

const dayForm = /^\d{4}-\d\d-\d\d$/;
const timeForm =
  /^(\d{4})-(\d\d)-(\d\d)[T ]([01]\d|2[0-3]):([0-5]\d):([0-5]\d)(?:\.(\d+))?(?:Z|([+-])([01]\d|2[0-3]):([0-5]\d))$/i;

/** Milliseconds since 1970, from RFC 3339 with a zone, from a day (its start in UTC), or from a whole number that has no other reading. Parts of a millisecond are dropped. */
export function readTime(json: unknown): bigint | undefined {
  const parts = typeof json === "string" ? timeForm.exec(dayForm.test(json) ? `${json}T00:00:00Z` : json) : null;
  if (parts === null) {
    const ms = readInteger(json);
    return ms === undefined || otherReadingOf(json) !== undefined ? undefined : ms;
  }
  const [year = 0, month = 0, day = 0, hour = 0, minute = 0, second = 0] = parts.slice(1, 7).map(Number);
  const [decimals = "", sign, zoneHours = "0", zoneMinutes = "0"] = parts.slice(7);
  if (!isDate(year, month, day)) return undefined;
  const days = daysSince1970(year, month, day);
  const zone = (sign === "-" ? -1 : 1) * (Number(zoneHours) * 60 + Number(zoneMinutes));
  const seconds = ((days * 24 + hour) * 60 + minute - zone) * 60 + second;
  return BigInt(seconds * 1000 + Number(decimals.slice(0, 3).padEnd(3, "0")));
}

const [year, month, day] = ["(?:19|20|21)\\d\\d", "(?:0[1-9]|1[0-2])", "(?:0[1-9]|[12]\\d|3[01])"];
const hourAndMinute = "(?:[01]\\d|2[0-3])[0-5]\\d";

/** As milliseconds, these lie in January 1970, in some weeks of 1976, or after the year 2500. */
const otherReadings: readonly (readonly [RegExp, string])[] = [
  [new RegExp(`^(?:${year}${month}${day}|(?:${day}${month}|${month}${day})${year})$`), "a date"],
  [
    new RegExp(`^(?:20\\d\\d${month}${day}${hourAndMinute}|${year}${month}${day}${hourAndMinute}[0-5]\\d(?:\\d{3})?)$`),
    "a date and a time",
  ],
  [new RegExp(`^20[2-9]\\d${month}?$`), "a year or a month"],
  // Of the years 2017 to 2036.
  [/^(?:1[5-9]|20)\d{8}$/, "seconds since 1970"],
  [/^(?:1[5-9]|20)\d{14}(?:\d{3})?$/, "microseconds or nanoseconds since 1970"],
];

/** What digits such as `"20270131"` most likely mean, if that is not milliseconds since 1970. */
export function otherReadingOf(json: unknown): string | undefined {
  if (typeof json === "object") return undefined;
  const digits = String(json);
  return otherReadings.find(([form]) => form.test(digits))?.[1];
}
