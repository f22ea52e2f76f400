/** Every node checks each published module, so checking has to be fast, and its work bounded. */
import test from "ava";
import { lowerTests, lowerWithinBudget } from "../../../hopper/lower/lower-module.ts";
import { takesLessThan } from "../../processor-time.ts";
import { accepted, check } from "./modules.ts";

/** A module of some 500 lines: types, tables, procs and commands, over and over. */
function generated(lines: number): string {
  const parts = ["module big"];
  for (let i = 0; parts.join("\n").split("\n").length < lines; i++) {
    parts.push(`data P${i} = P${i} { owner : Principal, n : Nat } | Q${i}(List(Nat))
asset A${i} = A${i} { n : Nat }
table t${i} : (a : Id, b : Nat) => A${i}
fn sum${i} (p : P${i}) -> Nat =
  match p {
    P${i} { n, .. } => n + 1
    Q${i}(xs) => for x in xs, acc = 0 { acc + x * 2 }
  }
fn join${i} (a, b : A${i}) -> A${i} =
  match a, b { A${i}(x), A${i}(y) => A${i}(x + y) }
proc move${i} (a, b : Id, n : Nat) -> () =
  let c = take t${i}[a, n] else None
  let d = if c.n < 10 then join${i}(c, A${i}(1)) else c
  put t${i}[b, n] = d
command go${i} (a, b : Id, n : Nat) =
  require n > 0 && n < 100 else Range
  move${i}(a, b, n)
  move${i}(b, a, n)`);
  }
  return `${parts.join("\n")}\n`;
}

test.serial("500 lines are checked in less than half a second", (t) => {
  const source = generated(500);
  accepted(source);
  takesLessThan(t, 500, () => {
    accepted(source);
  });
});

const arguments40 = chain((i) => `data D${i} (A : Data) = D${i}(${i === 0 ? "A" : `D${i - 1}((A, A))`})`, 40);

const hostile: readonly (readonly [string, string])[] = [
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

for (const [what, body] of hostile) {
  test.serial(`checking ends in bounded time with ${what}`, (t) => {
    const source = `module hostile\n${body}`;
    takesLessThan(t, 3_000, () => {
      t.notThrows(() => {
        const checked = check(source);
        if (checked.ok && lowerWithinBudget(checked.module) !== null) lowerTests(checked.module);
      });
    });
  });
}
