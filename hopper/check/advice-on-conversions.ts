/** Hints that name the built-in function or the form that an author was looking for. There are none before rules 3, whose steps are fixed. */
import { checkerRules } from "../core/checker-rules.ts";
import { maybeData, resolve, type Type } from "../core/type.ts";
import type { BinaryOperator } from "../syntax/tree.ts";

const toRat = "`rat(n)` makes a fraction of a whole number";
const rounding = "round with `roundDown` or `roundUp`";
const toDuration = "`days(n)`, `hours(n)` and `seconds(n)` are durations";
const unwrap = "`… else Fault` or `… or default` takes the value out of a Maybe";

/** By the type that is found, then the one that is expected. */
const conversions: ReadonlyMap<string, string> = new Map([
  ["Nat Rat", toRat],
  ["Int Rat", toRat],
  ["Rat Nat", rounding],
  ["Rat Int", "round with `floor` or `ceil`"],
  [
    "Int Nat",
    "`divDown`, `remainder` and `roundDown` return a Nat; `nat(i) else Fault` converts any Int; `int(n)` makes the other side an Int",
  ],
  ["Nat Time", "a time is written as 2026-01-31T00:00Z"],
  ["Nat Duration", toDuration],
  ["Duration Nat", "`roundDown(d / days(1))` counts the whole days of a duration"],
  ["Duration Rat", "`d / days(1)` makes a number of a duration"],
]);

const operations: ReadonlyMap<string, string> = new Map([
  ["Text + Text", "`++` joins texts"],
  ["Time + Nat", toDuration],
  ["Time - Nat", toDuration],
  ["Nat * Duration", "write the duration first: `d * n`"],
  ["Duration / Nat", "count in a unit, and round: `seconds(roundDown(d / seconds(n)))`"],
  ["Duration * Rat", "count in a unit, and round: `seconds(roundDown(d / seconds(1) * r))`"],
]);

/** Names that other languages have. */
const missingNames: ReadonlyMap<string, string> = new Map([
  ["round", "say how to round: `roundDown`, `roundUp` or `roundHalfEven`"],
  ["months", "months differ in length: use `addMonths(time, n)`"],
  ["years", "years differ in length: use `addMonths(time, 12 * n)`"],
  ["sum", "add up with a loop: `for x in xs, sum = 0 { sum + x }`"],
  ["pow", "multiply in a loop, and round each product: docs/hopper/std.md has `power`"],
  ["balance", "a balance of std/money is `get money.purse[unit, account].amount or 0`"],
  ["before", "only an `invariant` knows `before(e)`"],
]);

/** The name of a base type, "Maybe", or "". */
function nameOf(type: Type): string {
  const seen = resolve(type);
  if (seen.kind === "data" && seen.data === maybeData) return "Maybe";
  return seen.kind === "base" ? seen.name : "";
}

function hinted(hint: string | undefined): { readonly hint: string } | null {
  return hint === undefined ? null : { hint };
}

export function adviceOnConversion(want: Type, type: Type): { readonly hint: string } | null {
  if (checkerRules() < 3) return null;
  const [found, wanted] = [nameOf(type), nameOf(want)];
  return hinted(found === "Maybe" && wanted !== "Maybe" ? unwrap : conversions.get(`${found} ${wanted}`));
}

export function adviceOnOperands(operator: BinaryOperator | null, x: Type, y: Type): { readonly hint: string } | null {
  if (checkerRules() < 3) return null;
  const names = [nameOf(x), nameOf(y)];
  const wholes = names.filter((name) => name === "Nat" || name === "Int").length;
  const known = operations.get(names.join(` ${operator} `));
  if (known !== undefined) return hinted(known);
  if (operator === "/" && wholes === 2)
    return hinted("say how to round, with `divDown` or `divUp` (`div` for an Int); or be exact: `rat(a) / rat(b)`");
  if (wholes > 0 && names.includes("Rat")) return hinted(toRat);
  if (names.includes("Duration") && (wholes > 0 || names.includes("Rat")))
    return hinted("`d / days(1)` makes a number of a duration, and `days(n)` a duration of a number");
  return hinted(names.includes("Maybe") && names[0] !== names[1] ? unwrap : undefined);
}

export function adviceOnMissingName(name: string): { readonly hint: string } | null {
  return checkerRules() < 3 ? null : hinted(missingNames.get(name));
}
