/** Reads the values of literals. The cursor is behind their token. */
import { daysSince1970, isDate } from "../../core/calendar.ts";
import { checkerRules } from "../../core/checker-rules.ts";
import { canonical, gcd } from "../../run/primitives/integer.ts";
import { type Cursor, refuse } from "./cursor.ts";

/** A string may contain any character but a line feed. A backslash precedes `"`, `\`, `n` or `t`. */
export function readText(token: string): string {
  if (!token.includes("\\")) return token.slice(1, -1);
  return token.slice(1, -1).replace(/\\(.)/g, (_, one) => (one === "n" ? "\n" : one === "t" ? "\t" : one));
}

/** A limit for fractions: reducing a longer one takes more time than a publication pays for. */
const fractionDigitsMax = 10_000;

export function readNumber(cursor: Cursor, text: string): { numerator: bigint; denominator: bigint; isExact: boolean } {
  if (/^\d+$/.test(text)) return { numerator: BigInt(text), denominator: 1n, isExact: false };
  const digits = text.replaceAll("_", "");
  const [whole = "0", below] = digits.split(/[%.]/);
  if (below === undefined) return { numerator: BigInt(whole), denominator: 1n, isExact: false };
  if (digits.length > fractionDigitsMax) {
    cursor.at--;
    refuse(cursor, `a fraction of at most ${fractionDigitsMax} digits`);
  }
  const isDecimal = digits.includes(".");
  const n = isDecimal ? BigInt(whole + below) : BigInt(whole);
  const d = isDecimal ? 10n ** BigInt(below.length) : BigInt(below);
  if (d === 0n) {
    cursor.at--;
    refuse(cursor, "a denominator that is not 0");
  }
  const by = BigInt(gcd(canonical(n), canonical(d)));
  return { numerator: n / by, denominator: d / by, isExact: true };
}

const dayMs = 86_400_000;

export function readTime(cursor: Cursor, text: string): bigint {
  const [year = 0, month = 1, day = 1, hour = 0, minute = 0] = text.split(/[-T:Z]/).map(Number);
  const [, second = "0", fraction = ""] = /:\d\d:(\d\d)\.?(\d*)/.exec(text) ?? [];
  const ofDayMs = ((hour * 60 + minute) * 60 + Number(second)) * 1000 + Number(fraction.padEnd(3, "0"));
  if (checkerRules() >= 3 && (!isDate(year, month, day) || minute > 59 || Number(second) > 59 || ofDayMs > dayMs)) {
    cursor.at--;
    refuse(cursor, "a date and a time of day that exist");
  }
  return BigInt(daysSince1970(year, month, day) * dayMs + ofDayMs);
}
