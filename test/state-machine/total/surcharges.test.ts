/** The gas that rules 5 add, in both evaluators. test/speed/prices.test.ts compares gas with time. */
import test from "ava";
import { apply, call, publish, startHost } from "./host.ts";

const declarations = `table t : Nat => List(Nat)
table keyed : List(Nat) => Nat
asset Coin = Coin { unit : Text, amount : Nat }
table purses : (Text, Text) => Coin
event E { a : List(Nat) }
command fill () =
  put t[0] = range(131)
  put keyed[range(131)] = 1`;

/** `range(131)` has 100 parts more than are free. */
const added = [
  ["range(31) == range(31)", 0],
  ["range(32) == range(32)", 8],
  ["range(0) == range(131)", 800],
  ["digest(range(131))", 800],
  ["size(entries(insert(emptyMap(), range(131), 1)))", 800],
  ["put t[1] = range(47)", 0],
  ["put t[1] = range(48)", 136],
  ["size(get t[0]) + size(get t[0])", 800],
  ["let k = range(131)\n  (get keyed[k]) + (take keyed[k])", 1600],
  ["size(scan keyed limit 1)", 800],
  ["emit E { a = range(130) }", 800],
  ['for i in range(4) { moves "a" : "b" + 0 }', 0],
  ['for i in range(5) { moves "a" : "b" + 0 }', 62],
  ["self", 2],
  ["gcd(832040, 514229)", 40],
] as const;

for (const [code, gas] of added) {
  test(`${code} costs ${gas} gas more than under rules 4`, (t) => {
    for (const evaluator of ["compiled", "reference"] as const) {
      const [before = 0, now = 0] = [4, 5].map((rules) => {
        const host = startHost({ rules, validators: 1, evaluator });
        for (const entry of [
          publish("a", `${declarations}\ncommand go () =\n  ${code}`),
          call("a", "fill"),
          call("a", "go"),
        ]) {
          const { ok, text } = apply(host, entry);
          t.true(ok, text);
        }
        return host.machine.lastGas();
      });
      t.is(now - before, gas, evaluator);
    }
  });
}
