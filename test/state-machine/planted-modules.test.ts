/** From rules 7 on, nobody can plant a standard module, or rows under another's path. */
import test from "ava";
import { rules7 } from "../../hopper/ir/rules.ts";
import type { Bytes } from "../../hopper/run/value.ts";
import {
  call,
  type KeyedLedger,
  keyedLedger,
  keyOf,
  membersWith,
  publish,
  signedBy,
  standard,
} from "./keyed-ledger.ts";
import { released } from "./released/sources.ts";

const admins = ["ada", "ben"];

const shop = (version: number, owner = "@bank", pin = ""): string =>
  `module shop${pin} upgrade by ${owner}\ntable owed : Nat => Nat\ncommand go () = put owed[0] = ${version}\n`;
const pinOf = ({ machine }: KeyedLedger): string => ` #"${machine.contracts.machine.names.get("shop")?.current}"`;
const foreign = /^Error: the ledger has no record that you have published shop/;

test("a path below std/ begins with the newest standard module, with any signer; rules 6 accept the earlier ones", (t) => {
  const earlier = (["account-of-0.3", "books-of-0.4", "escrow-of-0.2", "note-of-0.3"] as const).map(released);
  for (const rules of [6, 7]) {
    const { send } = keyedLedger(rules);
    send("eve", publish(standard("std/coin")));
    for (const source of [...earlier, "module std/future\n"]) {
      t.regex(send("eve", publish(source)).text, rules === 6 ? /^Published std/ : /^Fault PathOfStandardModule/);
      if (rules === 7) t.regex(send("eve", signedBy(admins, publish(source))).text, /^Fault PathOfStandardModule/);
    }
  }
});

test("only rules 7 know the std/note without `cash`, and the admins replace the earlier one with its notes", (t) => {
  const ledger = keyedLedger(6);
  const [coin, note] = [standard("std/coin"), standard("std/note")];
  ledger.send("eve", publish(coin));
  t.regex(ledger.send("eve", publish(note)).text, /^Fault PathOfStandardModule/);
  t.true(ledger.send("eve", publish(released("note-of-0.3"))).ok);
  t.regex(ledger.send("eve", signedBy(admins, publish(note))).text, /^Fault Frozen/);
  ledger.machine.changeRules(rules7);
  t.regex(ledger.send("eve", publish(note)).text, /^Fault NotSigned/);
  t.regex(ledger.send("eve", signedBy(admins, publish(note), 999)).text, /^Published std\/note/);
  const { send, ask, machine } = ledger.restored();
  t.deepEqual(machine.stateHash(), ledger.machine.stateHash());
  const cash = { kind: "call", module: "std/note", command: "cash", args: [], gasLimit: 9000, expect: [] } as const;
  t.regex(send("eve", cash).text, /^Fault NoSuchCommand/);
  t.regex(send("eve", call(note, 'giveBack(id(0x"01"))')).text, /^Fault NoNote/);
  t.regex(ask('std/note\nsealOf(0x"", 0x"")'), /does not check/);
});

test("a signer who has not published a path has to pin its present version", (t) => {
  const ledger = keyedLedger(7);
  const { send } = ledger;
  t.true(send("eve", publish(shop(1, "atLeast(1, [@eve, @bank])"))).ok);
  t.regex(send("bank", publish(shop(2))).text, foreign);
  t.regex(send("eve", signedBy(["eve", "bank"], publish(shop(2)))).text, foreign);
  send("eve", { kind: "policy", who: keyOf("eve"), policy: keyOf("bank") });
  t.regex(send("bank", publish(shop(2))).text, foreign, "the stranger's policy does not make it ours");
  t.regex(send("bank", publish(shop(2, "@bank", ` #"${"0".repeat(64)}"`))).text, foreign);
  const pin = pinOf(ledger);
  t.true(send("bank", publish(shop(2))).text.endsWith(`module shop${pin}`));
  t.regex(send("bank", publish(shop(2, "@bank", pin))).text, /^Published shop/);
  const restored = ledger.restored();
  t.regex(restored.send("bank", publish(shop(2))).text, /^Published already/, "the pin is no part of the hash");
  t.regex(restored.send("bank", publish(shop(3))).text, /^Published shop/);
  t.regex(restored.send("bank", publish(shop(4, "@bank", pin))).text, /^Published shop/);
  t.regex(restored.ask("shop\nget owed[0] or 7"), /^7 for/);
});

test("a member's new key has published what its old key has", (t) => {
  const { send, machine } = keyedLedger(7);
  t.true(send("bank", publish(shop(1))).ok);
  const hashOf = (name: string): string => (keyOf(name)[1] as Bytes).bytes;
  machine.changeMembers(membersWith(["ada", "ben", "cy"], 2), [{ from: hashOf("bank"), to: hashOf("next") }]);
  t.regex(send("eve", signedBy(["next"], publish(shop(2)))).text, /^Published shop/);
});

test("rules 6 know no pin and record no publisher, so the first upgrade under rules 7 needs a pin", (t) => {
  const ledger = keyedLedger(6);
  const { send } = ledger;
  t.true(send("eve", publish(shop(1))).ok);
  t.regex(send("bank", publish(shop(2, "@bank", pinOf(ledger)))).text, /does not check at 1:13/);
  t.true(send("bank", publish(shop(2))).ok);
  t.like(send("bank", publish(shop(1))), { ok: true });
  ledger.machine.changeRules(rules7);
  t.regex(send("bank", publish(shop(1))).text, /^Error: version \w+ of shop was replaced/);
  t.regex(send("bank", publish(shop(3))).text, foreign);
  t.true(send("bank", publish(shop(3, "@bank", pinOf(ledger)))).ok);
  t.true(send("bank", publish(shop(4))).ok);
});
