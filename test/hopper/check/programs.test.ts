/** Programs that the checker refuses or accepts. */
import test from "ava";
import { lowerTests } from "../../../hopper/lower/lower-module.ts";
import fc from "../../properties.ts";
import { cases } from "../../search-size.ts";
import { expectedLines, rejectedPrograms, writeExpected } from "../rejected/programs.ts";
import { accepted, check, coinSource, escrowSource, show } from "./modules.ts";

// Without any one line that keeps an asset, a program must be refused.

/**
 * Calls that hand an asset on, rows put, and what is bound out of a table; but not `deposit(to, Coin(u, n))`, without which
 * nothing is lost, since nothing is made.
 */
const keeps = /^\s+(put(?! new used)|deposit\((?!to, Coin)|let .*(take|withdraw|split)|withdraw\(|out$)/;

for (const [name, source] of [
  ["std/coin", coinSource],
  ["demo/escrow", escrowSource],
] as const) {
  const lines = source.split("\n");
  const found = lines.flatMap((line, at) => (keeps.test(line) ? [at] : []));
  test(`${name} has such lines`, (t) => {
    t.true(found.length >= 5, String(found.length));
  });
  for (const at of found) {
    test(`${name} without line ${at + 1}, ${lines[at]?.trim()}`, (t) => {
      t.true(check(source).ok);
      const without = lines.filter((_, i) => i !== at).join("\n");
      t.false(check(without).ok);
    });
  }
}

// The checker rejects each program of ../rejected with one diagnostic; UPDATE_GOLDEN=1 writes what it reports now.

const programs = rejectedPrograms();

test("there are at least 220 rejected programs, and 60 whose types name values", (t) => {
  t.true(programs.filter(({ rules }) => rules === 1).length >= 220);
  t.true(programs.filter(({ rules }) => rules === 2).length >= 60);
});

for (const program of programs) {
  const { name, source, expected, rules } = program;
  test(`${name} is rejected`, (t) => {
    const checked = check(source, rules);
    const found = checked.ok ? [] : checked.diagnostics;
    const reported = expectedLines(found.map((d) => show(source, d)));
    t.is(found.length, 1, reported);
    if (process.env.UPDATE_GOLDEN === "1") writeExpected(program, reported);
    else t.is(expected, reported);
  });
}

// The hash of a module: what changes it, and what does not.

const text = `module a
data P = P { x : Nat }
table t : Id => P
fn twice (n : Nat) -> Nat =
  let m = n + n -- a note
  m
pub fn size (xs : List(Nat)) -> Nat =
  match xs { [] => 0, [x, ..rest] => x + size(rest) }
command go (n : Nat) = twice(n)
test "t" { call go(1) expect ok 2 }
`;

const hash = (source: string): string => accepted(source).hash;

test("the same text has the same hash each time it is checked", (t) => {
  t.is(hash(text), hash(text));
  t.is(hash(escrowSource), hash(escrowSource));
});

const same: readonly (readonly [string, (text: string) => string])[] = [
  ["names of locals", (s) => s.replaceAll("m = n + n", "q = n + n").replace("\n  m\n", "\n  q\n")],
  [
    "names of parameters of functions",
    (s) => s.replace("(n : Nat) -> Nat =\n  let m = n + n", "(k : Nat) -> Nat =\n  let m = k + k"),
  ],
  ["names that a pattern binds", (s) => s.replace("[x, ..rest] => x + size(rest)", "[y, ..ys] => y + size(ys)")],
  [
    "layout and comments",
    (s) => s.replace(" -- a note", "").replaceAll("=>", " => ").replace("{ x : Nat }", "{\n  x : Nat\n}"),
  ],
  ["tests", (s) => s.replace("call go(1) expect ok 2", "call go(2) expect ok 4")],
];
for (const [what, change] of same) {
  test(`the hash does not depend on ${what}`, (t) => {
    t.not(change(text), text);
    t.is(hash(change(text)), hash(text));
  });
}

const other: readonly (readonly [string, (text: string) => string])[] = [
  ["the path", (s) => s.replace("module a", "module b")],
  ["a literal", (s) => s.replace("[] => 0", "[] => 1")],
  ["an operator", (s) => s.replace("n + n", "n * n")],
  ["the order of operands", (s) => s.replace("x + size(rest)", "size(rest) + x")],
  ["a field's name", (s) => s.replace("{ x : Nat }", "{ y : Nat }")],
  ["a field's type", (s) => s.replace("{ x : Nat }", "{ x : Int }")],
  ["an asset", (s) => s.replace("data P", "asset P")],
  ["privacy", (s) => s.replace("= P {", "= private P {")],
  ["what is public", (s) => s.replace("pub fn size", "fn size")],
  ["the form", (s) => s.replace("fn twice", "rec fn twice")],
  ["a table's name", (s) => s.replace("table t", "table u")],
  ["a signer", (s) => s.replace("go (n : Nat) =", 'go (n : Nat) signed by key("a") =')],
  ["the authority", (s) => s.replace("module a", 'module a upgrade by key("a")')],
  ["a migration", (s) => `${s}migrate table t (old : P) = old\n`],
  ["what a migration does", (s) => `${s}migrate table t (old : P) = P(old.x + 0)\n`],
  ["an import", (s) => s.replace("module a\n", "module a\nuse std/coin\n")],
];
for (const [what, change] of other) {
  test(`the hash depends on ${what}`, (t) => {
    t.not(change(text), text);
    t.not(hash(change(text)), hash(text));
  });
}

test("a module's hash depends on its imports", (t) => {
  const module = accepted(escrowSource);
  t.deepEqual(module.core.imports, [hash(coinSource)]);
});

// For any text, the checker returns a module or errors within the text, and never throws.

const rejected = rejectedPrograms().map(({ source }) => source);
const texts = [coinSource, escrowSource, ...rejected].map((text) => text.match(/\s+|\w+|"[^"]*"|[^\w\s]/g) ?? []);
const tokens = [...new Set(texts.flat())];

const change = fc.record({
  kind: fc.constantFrom("drop", "double", "replace", "insert"),
  at: fc.nat(),
  token: fc.constantFrom(...tokens),
});

test("the checker never throws for changed programs, nor does lowering the valid ones", async (t) => {
  let passed = 0;
  await fc.assert(
    fc.property(fc.constantFrom(...texts), fc.array(change, { minLength: 1, maxLength: 4 }), (text, changes) => {
      const next = [...text];
      for (const { kind, at, token } of changes) {
        const place = 2 + (at % Math.max(1, next.length - 2));
        if (kind === "drop") next.splice(place, 1);
        else if (kind === "double") next.splice(place, 0, next[place] ?? token);
        else next.splice(place, kind === "replace" ? 1 : 0, token);
      }
      const source = next.join("");
      // Under rules 2, both ways of checking run.
      const checked = check(source, 2);
      if (checked.ok) {
        passed++;
        lowerTests(checked.module);
        return;
      }
      t.true(checked.diagnostics.length > 0);
      for (const { span, related } of checked.diagnostics) {
        for (const { start, end } of [span, ...related.map((r) => r.span)]) {
          if (!(0 <= start && start <= end && end <= source.length))
            throw new Error(`span ${start} to ${end}:\n${source}`);
        }
      }
    }),
    { numRuns: Number(process.env.HOPPER_FUZZ ?? cases(1500)) },
  );
  t.true(passed > 0);
});
