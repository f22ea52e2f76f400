/** Modules that were published under rules 2 get their guards from the change of rules alone. */
import test from "ava";
import { newestRules, rules3 } from "../../hopper/ir/rules.ts";
import { oneColumn, pairsSource, sourceOf, twoColumns } from "../hopper/soundness/cases.ts";
import { call, keyedLedger, publish, standard } from "./keyed-ledger.ts";
import * as hosts from "./total/host.ts";

const money = standard("std/money");
const [own, usd] = ['Unit(@eve, "EVE")', 'Unit(@bank, "USD")'];
const version = (declarations: string) => publish(sourceOf(declarations).replace('key("eve")', "@eve"));
const signature =
  "module user\nuse std/money (Unit, Account, main)\ncommand go (u, v : Unit, me, other : Account) = ()\n";
const go = { ...call(signature, `go(${own}, ${usd}, main(@eve), main(@eve))`), module: "user" };

test("a theft that was prepared under rules 2 fails under rules 3, and balances stay, also after a restore", (t) => {
  const first = keyedLedger(2);
  const issue = call(money, `issue(${own}, main(@eve), 100)`);
  for (const command of [publish(money), publish(pairsSource), issue, version(twoColumns), go, version(oneColumn)])
    t.like(first.send("eve", command), { ok: true });
  t.true(first.restored().send("eve", go).ok, "under rules 2, her own coins become dollars");
  first.machine.changeRules(rules3);
  const [running, restored] = [first, first.restored()].map(({ send, ask, machine }) => {
    t.regex(send("eve", go).text, /^Fault ModuleStopped/);
    // This version has the same columns as the stopped one, so the checker has nothing to refuse.
    t.like(send("eve", version(`${oneColumn}\ncommand more () = ()`)), { ok: true });
    const { text } = send("eve", go);
    t.regex(text, /^Fault WrongUnit/);
    t.true(send("eve", call(money, `transfer(${own}, main(@eve), main(@bank), 10)`)).ok);
    t.regex(ask(`std/money\nget purse[${own}, main(@eve)].amount`), /^85 for/);
    return [text, machine.stateHash()];
  });
  t.deepEqual(restored, running);
});

const labelled = `asset Label (A : Data, x : A) = Label { y : Nat }
fn make {A : Data} (x : A) -> Label(A, x) = Label(1)
fn burn {A : Data, x : A} (l : Label(A, x)) -> Nat = match l { Label(y) => y }
fn count {n : Nat} (l : Label(Nat, n)) -> Label(List(Nat), range(n)) = Label(burn(l))`;

for (const [type, value] of [
  ["Int", "n"],
  ["Maybe(Int)", "Just(n)"],
]) {
  test(`a negative label in ${value} never becomes a Nat, whose range would give gas back`, (t) => {
    const source = `${labelled}
fn narrow {n : Nat} (l : Label(${type}, ${value})) -> Label(Nat, n) = Label(burn(l))
command go (n : Int) = burn(count(narrow(make(${value}))))`;
    for (const evaluator of ["compiled", "reference"] as const) {
      const host = hosts.startHost({ rules: newestRules, validators: 1, evaluator });
      t.regex(hosts.apply(host, hosts.publish("m", source)).text, /^Published/);
      t.regex(hosts.apply(host, hosts.call("m", "go", 0)).text, /^1 for \d/);
      for (const n of [-1, -5e9]) t.regex(hosts.apply(host, hosts.call("m", "go", n)).text, /^Fault Negative/);
    }
  });
}
