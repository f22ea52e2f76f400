/** Loops that stop early. */
import test from "ava";
import { checkModule } from "../../../hopper/check/module.ts";
import { lowerModule } from "../../../hopper/lower/lower-module.ts";
import { createMachine, type Evaluator, execute } from "../../../hopper/run/machine.ts";
import { install } from "../../../hopper/run/run-tests.ts";
import { sha256 } from "../../../pools/sha256.ts";
import { errorsIn, failures, tested } from "../finance/try-module.ts";
import { accepted, check } from "./modules.ts";

const head = `module a
asset Gem = Gem { size : Nat }
table rows : Int => Nat
fn grow (gem : Gem) -> Gem = match gem { Gem(n) => Gem(n + 1) }
fn melt (gem : Gem) -> Nat = match gem { Gem(n) => n }
`;

const values = [
  ["for x in [1, 2, 9, 3], sum = 0 while x < 5 { sum + x }", "3"],
  ["for x in [1, 2], sum = 7 while false { fail Ran }", "7"],
  ["for x in [1, 2], last = Nothing while last == Nothing { Just(x) }", "Just(1)"],
  ["for (a, b) in [(1, 2), (3, 4), (5, 6)], (x, y) = (0, 0) while x + a < 5 { (x + a, y + b) }", "(4, 6)"],
  ["for x in range(9) while x < 2 { require x < 2 else Ran }", "()"],
  ["melt(for x in range(9), gem = Gem(0) while gem.size < 3 { grow(gem) })", "3"],
  ["match for x in range(9), (g, n) = (Gem(0), 2) while n > 0 { (grow(g), n - 1) } { (g, _) => melt(g) }", "2"],
  ["for k in scan rows down limit 2, all = [] while true { append(all, k) }", "[5, 0]"],
  ["for k in scan rows limit 0, n = 0 while true { n + 1 }", "0"],
  // The scan skips a row that a round has taken, and meets one that it has added, up to its limit.
  ["for k in scan rows limit 9, all = [] while true {\n let _ = take rows[0] or 0\n append(all, k) }", "[-3, 5]"],
  ["for k in scan rows after 0 limit 3, all = [] while true {\n put rows[k + 1] = 1\n append(all, k) }", "[5, 6, 7]"],
];

for (const [code, value] of values) {
  test(`only rules 5 compute ${code}`, (t) => {
    const source = `${head}command fill () = for k in [int(5), -3, 0] { put rows[k] = 1 }
command go () = ${code}
test "it" {
  call fill() expect ok
  call go() expect ok ${value}
}`;
    t.deepEqual(failures(tested(source)), []);
    t.false(check(source, 4).ok);
  });
}

const refused = [
  ["fn f (gems : List(Gem)) -> Nat = for g in gems, n = 0 while n < 1 { melt(g) }", /would drop the remaining/],
  ["fn f (a : Gem) -> Gem = for x in [1], g = a while melt(g) < 1 { Gem(0) }", /may not use up `g`/],
  ["fn f (a : Gem) -> () = for x in [1] while melt(a) < 1 { () }", /may not use up `a`/],
  ["fn f (a : Gem) -> Gem = for x in [1], Gem(n) = a while n < 1 { Gem(n) }", /may not take a Gem apart/],
  ["fn f (a : Gem) -> Gem = for x in [1], g = a while g.size < 1 { Gem(0) }", /`g` is never used up/],
  ["fn f (a : Gem) -> () = for x in range(0) while (fail No) { () }", /`a` is never used up/],
  ["fn f () -> () = for x in [1] while x { () }", /expected: Bool/],
  ["fn f (n : Nat) -> Bool = for x in [1], b = true while f(n) { b }", /`f` .*itself|smaller/],
  ["pub proc f () -> () = for x in [1] while (take rows[1]) > 0 { () }", /writes/],
] as const;

for (const [code, message] of refused) test(`refused: ${code}`, (t) => t.regex(errorsIn(head + code), message));

test("a type computes a loop as a command does", (t) => {
  const source = (n: number) => `module a
data T (n : Nat) = T
fn sum (most : Nat) -> Nat = for x in [1, 2, 3], s = 0 while x <= most { s + x }
fn f (t : T(sum(2))) -> T(${n}) = t`;
  t.deepEqual(
    [3, 6].map((n) => check(source(n)).ok),
    [true, false],
  );
});

test("the hash covers the condition, and `while` stays an ordinary name", (t) => {
  const hashOf = (condition: string, rules: number) =>
    accepted(`module a\nfn f (while : List(Nat)) -> () = for x in while ${condition} { () }`, rules).hash;
  t.is(hashOf("", 4), hashOf("", 5));
  t.is(new Set(["", "while x < 1", "while x < 2"].map((condition) => hashOf(condition, 5))).size, 3);
});

const book = lowerModule(
  accepted(`module a
table orders : (name : Text, side : Bool, rank : Int, number : Nat) => Nat
command place () = for i in range(200) { put orders["GOLD", true, i, i] = 5 }
command buy (most : Nat) = for key in scan orders["GOLD", true] limit most, left = 5 while left > 0 { left - take orders[key] }
command list (most : Nat) = size(scan orders["GOLD", true] limit most)`),
);

function onBook(evaluator: Evaluator, command: string, most: number, gasLimit = 1_000_000) {
  const machine = createMachine({ sha256, evaluator });
  install(machine, book, []);
  execute(machine, "a", "place", [], { signers: new Set(), now: 0, gasLimit: 1_000_000 });
  const { failure, gasUsed, changes } = execute(machine, "a", command, [most], {
    signers: new Set(),
    now: 0,
    gasLimit,
  });
  return { failure, gasUsed, changed: changes.length };
}

test("one fill of an order book pays for the keys that it visits, whatever the limit", (t) => {
  const [fill, list] = [onBook("compiled", "buy", 100), onBook("compiled", "list", 100)];
  t.log(`${fill.gasUsed} gas, and ${list.gasUsed} for the whole list`);
  t.like(fill, { failure: undefined, changed: 1, gasUsed: onBook("compiled", "buy", 2).gasUsed });
  t.true(20 * fill.gasUsed < list.gasUsed);
  for (let gas = 100; gas < fill.gasUsed + 50; gas += 47)
    t.deepEqual(onBook("compiled", "buy", 100, gas), onBook("reference", "buy", 100, gas));
});

test("items after `..` count against the limit of reported mistakes", (t) => {
  const pattern = `[..rest${", _".repeat(1000)}]`;
  const source = `module many\npub fn f (l : List(Nat)) -> Nat = match l { ${pattern} => 1, _ => 0 }\n`;
  const checked = checkModule(source, "many", () => undefined);
  t.deepEqual(checked.ok ? [] : checked.diagnostics.map(({ code }) => code), Array(100).fill("after-rest"));
});
