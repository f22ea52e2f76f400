/** Rules 6 refuse spellings with a second meaning, and accept three programs that older rules refuse. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import test from "ava";
import { sourceFinder } from "../../../client/find-source.ts";
import { analyse } from "../../../hopper/tools/analysis.ts";
import { runJunoHere } from "../../cli/juno-here.ts";
import { temporaryFolder } from "../../cli/juno-process.ts";
import { failures, tested } from "../finance/try-module.ts";
import { accepted, check } from "./modules.ts";

const head = `module a
use std/money (Unit, main, pay)
data Color = Red | Green
data Pair = Pair { a : Nat, b : Nat }
data Later = Later { a : (Nat) -> Nat, b : Nat }
event Told { a : Nat, b : Nat }
table t : Nat => Nat
table u : Nat => Nat
table members : Nat => Bool
proc mark (n : Nat) -> () = put t[n] = n
proc spend (n : Nat) -> Nat =
  put t[0] = (get t[0] or 100) - n
  n
proc tell (n : Nat) -> Nat =
  emit Told { a = n, b = n }
  n
fn positive (n : Nat) -> Nat = if n > 0 then n else fail Zero
`;
const start = "command go (c : Bool, n : Nat, p : Pair, usd : Unit, who : Principal) signed by who =";

/** A body that starts with a blank stands on the line of its command. */
const sourceOf = (body: string): string =>
  `${head}${start}${body.startsWith(" ") ? body : `\n${body}`.replaceAll("\n", "\n  ")}\n`;

const misleading = {
  indentation: [
    "if c then\n  mark(1)\nelse\n  mark(2)\n  mark(3)",
    "if c then mark(1)\n          mark(2)",
    " if c then mark(1)\n  else mark(2)\n       mark(3)",
    " if c then mark(1)\n  else put t[1] = 2\n    mark(3)",
    " if c then {\n    mark(1)\n  } else mark(2)\n    mark(3)",
    "if c then if n > 0 then mark(1)\nelse mark(2)",
    "if c then if n > 0 then mark(1) else if n > 1 then mark(3)\nelse mark(2)",
    "if c then put t[0] = if n > 0 then 1\nelse 2",
    "for i in range(n) {\n  mark(1)\n    mark(2)\n}",
    "put t[0] = 100\n  - n",
    "put t[0] = 100\n  -n",
    "put t[0] = 100\n- n",
    " put t[0] = 100\n  -n",
    " if c then mark(1) else\n  mark(2)\n  mark(3)",
  ],
  "long-default": [
    "require get members[n] or false && c else NotAllowed",
    "put t[0] = get t[0] or 0 + n",
    "take t[0] or (0) + n",
    "at([1], n) or 0 * 2",
    "find t[0] or find t[1] or 0 + n",
  ],
  "field-order": [
    "Pair { b = spend(30), a = get t[0] or 0 }",
    "Pair { ..p, b = get t[0] or 0, a = spend(30) }",
    "emit Told { b = take t[0] or 0, a = take t[n] or 0 }",
    "Pair { b = tell(1), a = tell(2) }",
    "Pair { b = get t[0] else NoB, a = get u[0] else NoA }",
    "Pair { b = positive(n), a = n - 1 }",
    "Pair { b = {\n  pay(usd, main(who), main(self), 1, auth)\n  1\n}, a = get money.purse[usd, main(who)].amount or 0 }",
  ],
};

for (const [code, bodies] of Object.entries(misleading)) {
  for (const body of bodies) {
    test(`only rules 6 refuse ${JSON.stringify(body)}`, (t) => {
      t.true(check(sourceOf(body), 5).ok);
      const checked = check(sourceOf(body));
      t.deepEqual(checked.ok ? [] : checked.diagnostics.map((one) => [one.code, one.hint !== undefined]), [
        [code, true],
      ]);
    });
  }
}

const plain = [
  "if c then\n  mark(1)\nelse\n  mark(2)\nmark(3)",
  "if c then if n > 0 then mark(1)\n          else mark(2)",
  "if c then if n > 0 then {\n  if n > 1 then mark(1)\n  else mark(2)\n}",
  "if c then put t[0] = if n > 0 then 1\n  else 2",
  "if c then 1 else\nif n > 0 then 2 else\n3",
  "put t[0] = 100 -\n  n",
  "let m = n + 1\n-m",
  " mark(1)\n  mark(2)",
  "(get t[0] or 0) + n",
  "get t[0] or (0 + n)",
  "n + get t[0] or 0",
  "find t[0] or if c then 1 else n + 1",
  "Pair { a = get t[0] or 0, b = spend(30) }",
  "Pair { b = spend(30), a = n + 1 }",
  "Pair { b = spend(30), a = get u[0] or 0 }",
  "Pair { b = get t[0], a = get u[0] }",
  "Pair { b = n - 1, a = n - 2 }",
  "Pair { b = positive(n), a = divDown(n, 2) }",
  "Later { b = positive(n), a = (x) => x - 1 }",
  "(n + if c then 1 else 2, int(n) + if c then 1 else 2, 0.5 + 1, days(1) * n)",
  "match Pair { a = 1, b = 2 } { Pair { a, b } => match Pair { a, b } { _ => a } }",
];

for (const body of plain) {
  test(`rules 6 keep the hash of ${JSON.stringify(body)}`, (t) => {
    t.is(accepted(sourceOf(body)).hash, accepted(sourceOf(body), 5).hash);
  });
}

test("the fixes that the hints call for can keep a module's hash", (t) => {
  for (const [before, after] of [
    ["Pair { b = tell(1), a = tell(2) }", "Pair { a = tell(2), b = tell(1) }"],
    ["get t[0] or 0 + n", "get t[0] or (0 + n)"],
  ] as const)
    t.is(accepted(sourceOf(after)).hash, accepted(sourceOf(before), 5).hash);
});

const values = [
  ["1 + 0.05", "1.05"],
  ["-1 * 1%2", "-0.5"],
  ["1 < 1.5", "true"],
  ["min(1, 1.5)", "1.0"],
  ["n + if n > 0 then i else i", "-1"],
  ["n + if n > 5 then n else i", "-1"],
  ["n < match n { 0 => 0, _ => if n > 0 then i else 0 }", "false"],
  ["2027-01-01T00:00Z + days(0) + if n > 0 then days(1) else days(2)", "2027-01-02T00:00Z"],
  ["match 1, Red { n, Red => n, _, _ => 0 }", "1"],
  ["match 1, (Red) { n, Red => n, _, _ => 0 }", "1"],
  ["match 1, 2, Red { n, _, Red | Green => n }", "1"],
];

for (const [code, value] of values) {
  test(`only rules 6 compute ${code}`, (t) => {
    const source = `module a\ndata Color = Red | Green\ncommand go (n : Nat, i : Int) = ${code}
test "it" {\n  call go(2, -3) expect ok ${value}\n}`;
    t.deepEqual(failures(tested(source)), []);
    t.false(check(source, 5).ok);
  });
}

test("a sum with a branch that is an Int is no Nat, and a Nat variable is no fraction", (t) => {
  for (const code of ["n + if c then n else i", "n + if c then i else n", 'n + if c then n else "a"', "floor(n + 0.5)"])
    t.false(check(`module a\nfn f (c : Bool, n : Nat, i : Int) -> Nat = ${code}`).ok, code);
});

test("check refuses a misleading module; for rules 5 it warns, as the other tools and the editor do", async (t) => {
  const folder = temporaryFolder();
  t.teardown(folder.remove);
  const file = join(folder.path, "a.hop");
  const text = `module a\ntable t : Nat => Nat\ncommand go () = get t[0] or 0 + 1\ntest "it" {\n  call go() expect ok 1\n}\n`;
  writeFileSync(file, text);
  const refused = await runJunoHere(["hopper", "check", file]);
  t.is(refused.code, 1);
  t.regex(refused.stderr, /a\.hop:3:29: error: this `\+` is part of the default.*hint: write `\(x or a\) \+ b`/s);
  for (const words of [
    ["check", file, "--rules", "5"],
    ["test", file],
    ["run", file, "go"],
  ]) {
    const { code, stderr } = await runJunoHere(["hopper", ...words]);
    t.is(code, 0, stderr);
    t.regex(stderr, /a\.hop:3:29: warning: this `\+` is part of the default/);
  }
  t.like(analyse({ file, text }, sourceFinder()), { diagnostics: [], warnings: [{ code: "long-default" }] });
  writeFileSync(file, "module a\ncommand go () = 1 + 0.5\n");
  t.regex((await runJunoHere(["hopper", "check", file])).stdout, /for clusters with rules 6/);
  t.is((await runJunoHere(["hopper", "check", file, "--rules", "5"])).code, 1);
});
