/** Modules that were published under rules 2 get their guards from the change of rules alone. */
import test from "ava";
import { rules3 } from "../../hopper/ir/rules.ts";
import { oneColumn, pairsSource, sourceOf, twoColumns } from "../hopper/soundness/cases.ts";
import { call, keyedLedger, publish, standard } from "./keyed-ledger.ts";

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
