/** The layout of modules: the same module, laid out once and for all. */
import { readFileSync } from "node:fs";
import test from "ava";
import { parseModule } from "../../../hopper/check/reader/parse.ts";
import { declarationWords } from "../../../hopper/check/reader/recover.ts";
import { readTokens } from "../../../hopper/check/reader/tokens.ts";
import { widthMax } from "../../../hopper/tools/break-line.ts";
import { formatModule } from "../../../hopper/tools/format-module.ts";
import fc from "../../properties.ts";
import { cases, searchSeed } from "../../search-size.ts";
import { hopFiles } from "./hop-files.ts";

const modules = hopFiles();

/** Without places, and with numbers that compare. */
function plain(value: unknown): unknown {
  if (typeof value === "bigint") return String(value);
  if (Array.isArray(value)) return value.map(plain);
  if (typeof value !== "object" || value === null || value instanceof Uint8Array) return value;
  return Object.fromEntries(
    Object.entries(value).flatMap(([name, part]) => (name === "span" ? [] : [[name, plain(part)]])),
  );
}

const wordsOf = (text: string): readonly string[] => readTokens(text).tokens.map((token) => token.text);
const commentsOf = (text: string): readonly string[] => [...text.matchAll(/--[^\n"]*$/gm)].map(([one]) => one.trim());

test("every module of the repository stays the same module, with its comments, and is laid out once and for all", (t) => {
  t.true(modules.length > 180);
  for (const { file, text } of modules) {
    const once = formatModule(text);
    if (once === undefined) return t.fail(file);
    t.is(formatModule(once), once, file);
    t.deepEqual(commentsOf(once), commentsOf(text), file);
    const [before, after] = [parseModule(text), parseModule(once)];
    t.deepEqual(wordsOf(once), wordsOf(text), file);
    t.is(after.diagnostics.length, before.diagnostics.length, file);
    if (before.diagnostics.length === 0) t.deepEqual(plain(after.tree), plain(before.tree), file);
  }
});

test("modules of Juno's own are laid out so", (t) => {
  for (const { file, text } of modules) if (file.startsWith("hopper/")) t.is(formatModule(text), text, file);
});

test("whatever is done to spaces and lines, the tokens stay, and a second time changes nothing", async (t) => {
  const texts = modules.filter(({ file }) => file.startsWith("hopper/")).map(({ text }) => text);
  await fc.assert(
    fc.property(
      fc.constantFrom(...texts),
      fc.array(fc.tuple(fc.nat(), fc.constantFrom(" ", "\n", "\n\n\n", "\t", "  -- x\n", "", "(", "}", "=", "1")), {
        maxLength: 12,
      }),
      (text, changes) => {
        const lines = text.split("\n").slice(0, 60).join("\n");
        let changed = lines;
        for (const [at, put] of changes) {
          const place = at % (changed.length + 1);
          changed = changed.slice(0, place) + put + changed.slice(place);
        }
        const once = formatModule(changed);
        if (once === undefined) return;
        t.deepEqual(wordsOf(once), wordsOf(changed));
        t.is(formatModule(once), once);
        const [before, after] = [parseModule(changed), parseModule(once)];
        if (before.diagnostics.length === 0) {
          t.is(after.diagnostics.length, 0, once);
          t.deepEqual(plain(after.tree), plain(before.tree));
        }
      },
    ),
    { numRuns: Number(process.env.HOPPER_FORMATS ?? cases(100)), seed: searchSeed },
  );
});

test("indentation, spaces, blank lines and long lines", (t) => {
  const untidy = `module a/b   upgrade by key( "x" )


use std/coin( Unit,Coin )
data S=
A
| B{n:Nat,m :Int}
fn f{A:Data}( x : A , n : Nat )->Nat=
-- a comment
let y=- n+1 -- behind
if y<0 then 0
else for i in range( n ) , acc = 0 {
acc+i
}
fn long (first : Map(Text, List(Nat)), second : Map(Text, List(Nat)), third : Map(Text, List(Nat))) -> Nat = 1
`;
  const tidy = `module a/b upgrade by key("x")

use std/coin (Unit, Coin)
data S =
  A
  | B { n : Nat, m : Int }
fn f {A : Data} (x : A, n : Nat) -> Nat =
  -- a comment
  let y = -n + 1  -- behind
  if y < 0 then 0
  else for i in range(n), acc = 0 {
    acc + i
  }
fn long (
  first : Map(Text, List(Nat)), second : Map(Text, List(Nat)), third : Map(Text, List(Nat))
) -> Nat = 1
`;
  t.is(formatModule(untidy), tidy);
  t.is(formatModule(tidy), tidy);
  for (const line of tidy.split("\n")) t.true(line.length <= widthMax);
  t.is(formatModule("module a\n  fn f () -> Nat = ?\n"), undefined);
  t.is(formatModule(""), "");
});

test("editors get every word that begins a declaration, and every operator", (t) => {
  const grammar = JSON.parse(
    readFileSync(new URL("../../../hopper/tools/hopper.tmLanguage.json", import.meta.url), "utf8"),
  );
  const { declaration, control, constant, operator } = grammar.repository;
  const matches = (pattern: { match: string }, text: string): boolean =>
    new RegExp(`^(?:${pattern.match})$`).test(text);
  for (const word of declarationWords) t.true(matches(declaration, word), word);
  const { tokens } = readTokens(".. => -> == != <= >= && || ++ - + * / < > = ! | # :");
  for (const { text, kind } of tokens) if (kind === "symbol") t.true(matches(operator, text), text);
  // Words of the language in its own modules: in small letters, and neither names nor something that is called.
  const known = [declaration, control, constant];
  for (const word of ["let", "match", "signed", "by", "writes", "now", "selfAuth", "upgrade", "private", "moves"])
    t.true(
      known.some((pattern) => matches(pattern, word)),
      word,
    );
});

test("`then` and `else` stay with their `if`, and new forms keep their layout", (t) => {
  const text = `module layout

fn sign (m : Maybe(Int)) -> Text =
  let size =
    if true
    then 1
    else 2
  match m {
    Nothing | Just(-1) => if size == 1 then "none"
      else "nothing"
    Just(0) =>
      if size == 1 then
        if true then "a"
        else "b"
      else
        "c"
    Just(n) =>
      if n < 0 then "below"
      else if n == 0 then "zero"
      else "above"
  }

command go (after : Int) =
  if after - 1 > 0 then put t[0] = find t[1] or -1
  require after > 0
  else TooSmall
  for (a, b) in scan t[] after -1 down limit 5 { f(2027-01-01T00:00:01.5Z) }
`;
  t.is(formatModule(text), text);
  t.is(formatModule(text.replace(/^ +/gm, "")), text);
});

test("editors colour the words of a scan, and not variables of the same names", (t) => {
  const { scan, time } = JSON.parse(
    readFileSync(new URL("../../../hopper/tools/hopper.tmLanguage.json", import.meta.url), "utf8"),
  ).repository;
  const wordsIn = (line: string): string[] => [...(line.match(new RegExp(scan.match, "g")) ?? [])];
  t.deepEqual(wordsIn("scan t[find u[1]] after last down limit 5"), ["scan", "find", "after", "down", "limit"]);
  t.deepEqual(wordsIn("if find then limit else after + down - scan"), []);
  t.regex("2027-01-01T00:00:01.5Z", new RegExp(`^${time.match}$`));
});
