/** Laws and tests in modules. */
import { createHash } from "node:crypto";
import test, { type ExecutionContext } from "ava";
import { lowerModule, lowerTests } from "../../../hopper/lower/lower-module.ts";
import { encode } from "../../../hopper/run/codec/canonical.ts";
import { decode } from "../../../hopper/run/codec/decode.ts";
import type { Evaluator } from "../../../hopper/run/machine.ts";
import { runTests, type TestResult } from "../../../hopper/run/run-tests.ts";
import type { LawResult } from "../../../hopper/tools/check-laws.ts";
import { chooseAgain, chooseBySeed, shrink } from "../../../hopper/tools/choices.ts";
import { makeValue } from "../../../hopper/tools/make-value.ts";
import { testModule } from "../../../hopper/tools/test-module.ts";
import fc from "../../properties.ts";
import { accepted, check, coinSource, escrowSource } from "../check/modules.ts";

// Laws are tried with values of every shape, and what breaks them is made simple.

const sha256 = (bytes: Uint8Array): Uint8Array => new Uint8Array(createHash("sha256").update(bytes).digest());

const types = `module a
data Colour = Red | Green | Blue
data Tree = Node(Tree, Nat, Tree) | Leaf
data Pair(A : Data, B : Data) = Pair { left : A, right : B }
fn sum (t : Tree) -> Nat = match t { Leaf => 0, Node(l, n, r) => sum(l) + n + sum(r) }
`;

function lawResultsOf(laws: string, seed = 1, runs = 300): readonly LawResult[] {
  const text = `${types}${laws}`;
  return testModule({ file: "a.hop", text, module: accepted(text), uses: [], warnings: [] }, [], { sha256, seed, runs })
    .laws;
}

for (const [law, simplest] of [
  ["(n : Nat) = n < 6", "n = 6"],
  ["(a, b : Int) = a - b == b - a", /^a = -?[01], b = -?[01]$/],
  ["(xs : List(Nat)) = size(xs) < 3", "xs = [0, 0, 0]"],
  ["(xs : List(Nat), y : Nat) = append(xs, y) == [y] ++ xs", /^xs = \[(0|1)\], y = (0|1)$/],
  ["(t : Text) = textSize(t) < 2", 't = "aa"'],
  ["(c : Colour) = c != Blue", "c = Blue"],
  ["(t : Tree) = sum(t) < 4", "t = Node(Leaf, 4, Leaf)"],
  ["(p : Pair(Bool, Nat)) = !p.left || p.right == 0", "p = Pair { left = true, right = 1 }"],
  ["(r : Rat) = r < 2%1", "r = 2%1"],
  ["(a, b : Principal) = a != b", /^a = key\("(01)+"\), b = key\("(01)+"\)$/],
  ["(m : Map(Bool, Nat)) = size(entries(m)) < 2", "m = {false: 0, true: 0}"],
  ["(n : Nat) = n <= 9007199254740991", "n = 9007199254740992"],
  ["() = false", ""],
] as const) {
  test(`arguments that break the law ${law} are simplified`, (t) => {
    const [result] = lawResultsOf(`law l ${law}\n`);
    t.is(result?.flaw?.message, "does not hold");
    const args = (result?.flaw?.args ?? []).map(({ name, value }) => `${name} = ${value}`).join(", ");
    if (typeof simplest === "string") t.is(args, simplest);
    else t.regex(args, simplest);
  });
}

test("a failing law reports its fault, and one that holds its number of runs", (t) => {
  const [fails, holds, once] = lawResultsOf(
    "law fails (n : Nat) = n - 1 < n\nlaw holds (a, b : Rat) = a + b == b + a\nlaw once () = true\n",
  );
  t.is(fails?.flaw?.message, "fails with Negative");
  t.deepEqual(fails?.flaw?.args, [{ name: "n", value: "0" }]);
  t.deepEqual(holds, { name: "holds", runs: 300, flaw: undefined });
  t.is(once?.runs, 1);
});

test("the same seed gives the same arguments, and another seed others", (t) => {
  const law = "law l (a, b, c : Nat) = a + b + c < 40\n";
  t.deepEqual(lawResultsOf(law, 5), lawResultsOf(law, 5));
  const runs = new Set([1, 2, 3, 4, 5, 6].map((seed) => lawResultsOf(law, seed, 10_000)[0]?.runs));
  t.true(runs.size > 1);
});

test("generated values can be stored and decoded, and the same choices generate them again", async (t) => {
  const text = `${types}law l (a : Tree, b : List((Colour, Map(Text, Rat))), c : Maybe(Id), d : Principal, e : Time, f : Bytes) = true\n`;
  const { laws, module } = lowerTests(accepted(text));
  await fc.assert(
    fc.property(fc.nat(), (seed) => {
      const choices = chooseBySeed(seed);
      for (const { shape } of laws[0]?.params ?? []) {
        const value = makeValue(choices, shape, module.shapes);
        const bytes = encode(value, shape, module.shapes);
        const read = decode(bytes, shape, module.shapes);
        if (!read.ok || encode(read.value, shape, module.shapes) !== bytes) return false;
      }
      const again = chooseAgain(choices.made);
      for (const { shape } of laws[0]?.params ?? []) makeValue(again, shape, module.shapes);
      return again.made.join() === choices.made.join();
    }),
  );
  t.pass();
});

test("shrinking finds the smallest choices that fail", (t) => {
  const sum = ({ choose }: ReturnType<typeof chooseAgain>): number => {
    let total = 0;
    while (choose(3) > 0) total += choose(100);
    return total;
  };
  t.deepEqual(
    shrink([3, 90, 0, 9, 2, 40, 1, 77], (choices) => sum(choices) >= 50),
    [1, 50],
  );
});

// Tests inside modules: they call commands of their module and of those it imports, and look into its tables.

/** Results, which are those of both evaluators. */
function resultsOf(t: ExecutionContext, source: string): TestResult[] {
  const coin = accepted(coinSource);
  const checked = accepted(source);
  const { module, tests } = lowerTests(checked);
  const run = (evaluator: Evaluator) =>
    runTests(module, checked.core.imports, tests, {
      sha256,
      evaluator,
      imports: [{ ir: lowerModule(coin), imports: [] }],
    });
  const shown = (results: TestResult[]) =>
    results.map((one) => ({ ...one, calls: one.calls.map(({ changes, ...rest }) => [rest, changes.length]) }));
  const [compiled, reference] = [run("compiled"), run("reference")];
  t.deepEqual(shown(compiled), shown(reference));
  return compiled;
}

test("a test calls commands of an imported module", (t) => {
  const [result] = resultsOf(
    t,
    `${escrowSource}
test "the seller is paid" {
  let bank = key("bank")
  let buyer = key("buyer")
  let seller = key("seller")
  let usd = Unit(bank, "USD")
  as bank call coin.issue(usd, main(buyer), 100) expect ok
  as buyer call fund(id(0x"01"), buyer, seller, key("arbiter"), usd, 40, 1970-01-02T00:00Z) expect ok
  check get open[id(0x"01")].due == 1970-01-02T00:00Z
  as buyer, seller call settle(id(0x"01"), Release) expect ok
  as seller call coin.transfer(usd, main(seller), main(buyer), 41) expect fault Insufficient
  as seller call coin.transfer(usd, main(seller), main(buyer), 40) expect ok
}
`,
  );
  t.is(result?.flaw, undefined, JSON.stringify(result?.flaw));
  t.deepEqual(
    result?.calls.map(({ module, command, fault, changes }) => [module, command, fault, changes.length]),
    [
      ["std/coin", "issue", undefined, 1],
      ["demo/escrow", "fund", undefined, 3],
      ["demo/escrow", "settle", undefined, 2],
      ["std/coin", "transfer", "Insufficient", 0],
      ["std/coin", "transfer", undefined, 2],
    ],
  );
});

test("arguments of an imported module's command are checked, and unknown commands are refused", (t) => {
  const wrong = check(`module a\nuse std/coin\ntest "t" {\n  call coin.issue(1, 2, 3) expect ok\n}\n`);
  t.deepEqual(wrong.ok ? [] : wrong.diagnostics.map(({ code }) => code), ["wrong-type", "wrong-type"]);
  const missing = check(`module a\nuse std/coin\ntest "t" {\n  call coin.isue() expect ok\n}\n`);
  t.deepEqual(missing.ok ? [] : missing.diagnostics.map(({ code }) => code), ["unknown-command"]);
});

const counter = `module a
table n : Text => Nat
proc count (of : Text) -> Nat reads n = get n[of] or 0
command add (of : Text, by : Nat) =
  let before = take n[of] or 0
  put n[of] = before + by
  before + by
`;

for (const [what, steps, message] of [
  ["a row is looked at", 'call add("x", 2) expect ok 2\n  check get n["x"] == 2\n  check count("x") == 2', undefined],
  ["a row is not what it should be", 'call add("x", 2) expect ok 2\n  check get n["x"] == 3', "does not hold"],
  ["a row is missing", 'check get n["x"] == 3', "failed with Missing"],
  ["another value came", 'call add("x", 2) expect ok 3', "gave 2, where 3 was expected"],
  ["a fault did not come", 'call add("x", 2) expect fault No', "succeeded, where the fault No was expected"],
  ["an argument fails", 'call add("x", 1 - 2) expect ok', "an expression here fails with Negative"],
] as const) {
  test(`the result where ${what}`, (t) => {
    const [result] = resultsOf(t, `${counter}test "t" {\n  ${steps}\n}\n`);
    t.is(result?.flaw?.message, message);
  });
}

test("in a test, only checks read tables, and only commands change them", (t) => {
  for (const step of [
    'let x = get n["x"] or 0',
    'check take n["x"] == 0',
    'call add("x", get n["x"] or 0) expect ok',
  ]) {
    const refused = check(`${counter}test "t" {\n  ${step}\n}\n`);
    t.deepEqual(refused.ok ? [] : refused.diagnostics.map(({ code }) => code), ["not-pure"], step);
  }
  const writes = `${counter}proc clear (of : Text) -> Bool writes n =\n  put n[of] = 0\n  true\n`;
  const [result] = resultsOf(t, `${writes}test "t" {\n  check clear("x")\n}\n`);
  t.regex(result?.flaw?.message ?? "", /^failed with /);
});
