/** Modules whose types try to keep the checker busy, or to overflow its stack. */
import { checkUpgrade } from "../../../hopper/check/upgrade.ts";
import { lowerWithinBudget } from "../../../hopper/lower/lower-module.ts";
import { check } from "../check/modules.ts";

const times = (count: number, line: (i: number) => string): string =>
  Array.from({ length: count }, (_, i) => line(i)).join("");
const head = `module hostile
data Pair = End | Pair(Pair, Pair)
data Tag (n : Nat) = Tag
data Of (p : Pair) = Of
data Named (t : Text) = Named
`;
/** Binds x1 to x100, each from the one before, and compares the last with the first. */
const chain = (next: (x: string) => string, of = "Of"): string =>
  `${times(100, (i) => `  let x${i + 1} = ${next(`x${i}`)}\n`)}  let t : ${of}(x100) = t\n  1\n`;

const hostile: Readonly<Record<string, string>> = {
  "2^60 calls": `fn f (n : Nat) -> Nat = if n == 0 then 0 else f(n - 1) + f(n - 1)\nfn g (t : Tag(f(60))) -> Tag(1) = t\n`,
  "a long recursion": `fn f (n : Nat) -> Nat = if n == 0 then 0 else f(n - 1)\nfn g (t : Tag(f(100000))) -> Tag(0) = t\n`,
  "loops in loops": `fn all () -> List(Nat) = [${times(300, () => "1, ")}]
fn f () -> Nat = for a in all(), n = 0 { for b in all(), n = n { for c in all(), n = n { n + 1 } } }
fn g (t : Tag(f())) -> Tag(1) = t\n`,
  "a tree of 2^40 leaves": `fn tree (n : Nat) -> Pair = if n == 0 then End else Pair(tree(n - 1), tree(n - 1))
fn g (t : Of(tree(40))) -> Of(End) = t\n`,
  "a value that doubles": `fn g (x0 : Pair, t : Of(x0)) -> Nat =\n${chain((x) => `Pair(${x}, ${x})`)}`,
  "a text that doubles": `fn twice (t : Text) -> Text = t ++ t\nfn g (x0 : Text, t : Named(x0)) -> Nat =\n${chain((x) => `twice(${x})`, "Named")}`,
  "a number that is squared": `fn square (n : Nat) -> Nat = n * n\nfn g (x0 : Nat, t : Tag(x0)) -> Nat =\n${chain((x) => `square(${x})`, "Tag")}`,
  "values nested 14,000 deep": `fn g (x0 : Pair, t : Of(x0)) -> Nat =\n${chain((x) => `${"Pair(End, ".repeat(140)}${x}${")".repeat(140)}`)}`,
  "types of values nested 14,000 deep": `fn wrap {p : Pair} (t : Of(p)) -> Of(${"Pair(End, ".repeat(140)}p${")".repeat(140)}) = Of
fn g (x0 : Of(End)) -> Nat =\n${times(100, (i) => `  let x${i + 1} = wrap(x${i})\n`)}  1\n`,
  "990 equalities": `fn f (n : Nat) -> Nat = n + 1
fn g (${times(991, (i) => `a${i}, `)}z : Nat, t : Tag(a0)) -> Tag(a990) =
${times(990, (i) => `  require f(a${i}) == f(f(a${i + 1})) else No\n`)}  t\n`,
  "20,000 parameters": `fn g (n : Nat, ${times(20_000, (i) => `a${i} : Tag(n), `)}) -> Nat = 1\n`,
  "30,000 calls": `fn f (n : Nat, t : Tag(n)) -> Tag(n) = t
fn g (n : Nat, t : Tag(n)) -> Nat = size([${times(30_000, () => "f(n, t), ")}])\n`,
};

const deep: Readonly<Record<string, string>> = {
  "types nested 20,000 deep": `fn wrap {A : Type} (a : A) -> ${"List(".repeat(200)}A${")".repeat(200)} = fail No
fn g (x0 : Nat) -> Nat =\n${times(100, (i) => `  let x${i + 1} = wrap(x${i})\n`)}  1\n`,
  "stored types nested 10,000 deep": `${times(100, (i) => `data D${i} = D${i}(${"(".repeat(100)}D${i + 1}${", ())".repeat(100)})\n`)}data D100 = E
table t : Nat => D0\n`,
};

export const hostileTypes: readonly (readonly [what: string, source: string])[] = Object.entries(hostile).map(
  ([what, text]) => [what, `${head}${text}`],
);

export const deepTypes: readonly string[] = Object.values(deep).map((text) => `${head}${text}`);

export function checkAndUpgrade(source: string): void {
  const checked = check(source, 2);
  if (!checked.ok) return;
  lowerWithinBudget(checked.module);
  checkUpgrade(checked.module, checked.module);
}
