/** Modules that try to keep the checker busy. */
import { lowerTests, lowerWithinBudget } from "../../../hopper/lower/lower-module.ts";
import { check } from "./modules.ts";

const arguments40 = chain((i) => `data D${i} (A : Data) = D${i}(${i === 0 ? "A" : `D${i - 1}((A, A))`})`, 40);

const bodies: readonly (readonly [string, string])[] = [
  ["types that double", `fn f (x : Nat) -> Nat =\n${doubling(60)}  1\n`],
  ["a sum of 100,000 parts", `fn f () -> Nat = ${Array(100_000).fill("1").join(" + ")}\n`],
  ["10,000 statements", `fn f (n : Nat) -> Nat =\n${"  let m = n\n".repeat(10_000)}  n\n`],
  ["parentheses 10,000 deep", `fn f () -> Nat = ${"(".repeat(10_000)}1${")".repeat(10_000)}\n`],
  [
    "990 types, each in the next",
    `${chain((i) => `data D${i} = D${i}(D${i + 1})`)}data D990 = End\ntable t : Id => D0\n`,
  ],
  [
    "990 functions, each calling the next",
    `${chain((i) => `fn f${i} () -> Nat = f${i + 1}()`)}fn f990 () -> Nat = 1\n`,
  ],
  ["1,100 declarations", `${chain((i) => `data D${i} = D${i}`, 1100)}`],
  ["a list of 100,000 items", `fn f () -> List(Nat) = [${Array(100_000).fill("1").join(", ")}]\n`],
  ["a number of 900,000 digits", `fn f () -> Nat = ${"9".repeat(900_000)}\n`],
  ["900 long names that nobody knows", chain((i) => `fn f${i} () -> Nat = ${"y".repeat(31)}${i}()`, 900)],
  ["990 statements", `fn f (n : Nat) -> Nat =\n${"  let n = n + 1\n".repeat(990)}  n\n`],
  ["a type whose argument doubles 40 times", `${arguments40}table t : Id => D39(Nat)\n`],
  ["a result that doubles 18 times", `command go () =\n  let x = 1\n${doubling(18)}  x18\n`],
  ["matches with too many ways", ways(14)],
  ["matches with 2^40 ways", ways(40)],
  [
    "a pattern of 10,000 parts",
    `fn f (x : Nat) -> Nat = match (${"x, ".repeat(10_000)}x) { (${"_, ".repeat(10_000)}y) => y }\n`,
  ],
  [
    "a pattern of a list of 10,000 items",
    `fn f (xs : List(Nat)) -> Nat = match xs { [${"_, ".repeat(10_000)}y] => y, _ => 0 }\n`,
  ],
];

function chain(line: (i: number) => string, count = 990): string {
  return Array.from({ length: count }, (_, i) => `${line(i)}\n`).join("");
}

function doubling(times: number): string {
  return Array.from(
    { length: times },
    (_, i) => `  let x${i + 1} = (${i === 0 ? "x" : `x${i}`}, ${i === 0 ? "x" : `x${i}`})\n`,
  ).join("");
}

/** Coverage has to look at 2^n ways: each column is true in one case and false in another, and what comes after it counts in both. */
function ways(columns: number): string {
  const names = Array.from({ length: columns }, (_, i) => `b${i}`);
  const rows = names.flatMap((_, i) =>
    ["true", "false"].map((value) =>
      names.map((_, k) => (k === i ? value : k === columns - 1 ? "true" : "_")).join(", "),
    ),
  );
  return `fn f (${names.join(", ")} : Bool) -> Nat =\n  match ${names.join(", ")} {\n${rows.map((r) => `    ${r} => 1\n`).join("")}    ${names.map(() => "_").join(", ")} => 0\n  }\n`;
}

export const hostileModules: readonly (readonly [what: string, source: string])[] = bodies.map(([what, body]) => [
  what,
  `module hostile\n${body}`,
]);

export function checkAndLower(source: string): void {
  const checked = check(source);
  if (checked.ok && lowerWithinBudget(checked.module) !== null) lowerTests(checked.module);
}
