/** Whose authority a command has under rules 3, next to what rules 2 keep doing. */

import { readdirSync } from "node:fs";
import test from "ava";
import { standardSource } from "../../client/find-source.ts";
import { newestRules, rules3 } from "../../hopper/ir/rules.ts";
import { type ClusterRole, clusterRole, consortium } from "../../hopper/run/consortium.ts";
import type { Data } from "../../hopper/run/value.ts";
import { sha256 } from "../../pools/sha256.ts";
import fc from "../properties.ts";
import { call, keyedLedger, keyOf, membersWith, publish, signedBy, standard } from "./keyed-ledger.ts";
import { released } from "./released/sources.ts";

const money = standard("std/money");
const issue = (to: string) => call(money, `issue(Unit(@bank, "USD"), main(@${to}), 10)`);
const payEve = (from: string) => call(money, `transfer(Unit(@bank, "USD"), main(@${from}), main(@eve), 5)`);
const grant = (role: ClusterRole, policy: Data) =>
  ({ kind: "policy", who: clusterRole(sha256, role), policy }) as const;
const admins = ["ada", "ben"];

function withMoney(rules: number) {
  const ledger = keyedLedger(rules);
  ledger.send("bank", publish(money));
  return ledger;
}

for (const rules of [2, 3]) {
  const isOld = rules === 2;

  test(`rules ${rules}: a submitting client lends ${isOld ? "its" : "no"} authority`, (t) => {
    const { send } = withMoney(rules);
    send("bank", issue("bank"));
    t.regex(send("bank", signedBy(["user"], payEve("bank"))).text, isOld ? /Moved/ : /^Fault NotSigned/);
    t.true(send("eve", signedBy(["bank"], payEve("bank"))).ok);
  });

  test(`rules ${rules}: a refused signed command ${isOld ? "can run later" : "is spent"}`, (t) => {
    const { send, restored } = withMoney(rules);
    const payment = signedBy(["user"], payEve("user"));
    t.regex(send("eve", { ...payment, signatures: ["x".repeat(64)] }).text, /is not valid/);
    t.regex(send("bank", payment).text, /^Fault NoAccount/);
    send("bank", issue("user"));
    t.regex(restored().send("eve", payment).text, isOld ? /Moved/ : /has run before, at index 3$/);
  });

  test(`rules ${rules}: an old version's hash ${isOld ? "avoids" : "does not avoid"} an upgrade`, (t) => {
    const { send, machine } = keyedLedger(rules);
    const door = (body: string) => `module door upgrade by @bank\ncommand open () =\n  ${body}\n`;
    const byHash = () => ({
      ...call(door("()"), "open()"),
      module: machine.contracts.machine.names.get("door")?.current ?? "",
    });
    send("bank", publish(door("()")));
    const first = byHash();
    t.true(send("bank", publish(door("require signer(@bank) else Locked"))).ok);
    t.regex(send("eve", first).text, isOld ? /^\(\)/ : /^Fault Superseded/);
    t.regex(send("eve", byHash()).text, /^Fault Locked/);
  });

  test(`rules ${rules}: a call of something unknown ${isOld ? "does not name" : "names"} the cause`, (t) => {
    const { send } = withMoney(rules);
    const faults = {
      NoSuchModule: { module: "none" },
      NoSuchCommand: { command: "none" },
      WrongNumberOfArguments: { args: [] },
    };
    for (const [name, change] of Object.entries(faults))
      t.is(send("bank", { ...issue("eve"), ...change }).text, `Fault ${isOld ? "BadArgument" : name}, for 0 gas`);
  });

  test(`rules ${rules}: a validator's key ${isOld ? "can" : "cannot"} use the demo`, (t) => {
    t.is(keyedLedger(rules).send("validator", "CreateAccount A").ok, isOld);
  });
}

test("a signed command that ran under rules 2 does not run again under rules 3", (t) => {
  const { send, machine } = withMoney(2);
  const command = signedBy(["bank"], issue("eve"));
  t.true(send("eve", command).ok);
  machine.changeRules(rules3);
  t.true(send("eve", signedBy(["bank"], issue("user"))).ok);
  t.is(send("eve", command).text, "Error: this command has run before");
});

test("marks go when they have expired and no sooner, with and without restores", async (t) => {
  const nothing = { kind: "policy", who: keyOf("user"), policy: keyOf("user") } as const;
  const commands = Array.from({ length: 30 }, (_, until) => signedBy(["user"], nothing, until));
  const later = Array.from({ length: 20 }, (_, i) => signedBy(["user"], nothing, 2 ** 40 + i));
  const sequences = fc.array(fc.constantFrom(...commands), { minLength: 30, maxLength: 30 });
  const property = fc.property(sequences, fc.nat(49), (sequence, restoreAt) => {
    const steady = keyedLedger(newestRules);
    let restarted = keyedLedger(newestRules);
    const all = [...sequence, ...later];
    for (const [i, command] of all.entries()) {
      if (i === restoreAt) restarted = restarted.restored();
      t.is(steady.send("eve", command).ok, i < command.until && all.indexOf(command) === i);
      restarted.send("eve", command);
      t.deepEqual(restarted.machine.stateHash(), steady.machine.stateHash());
    }
    t.is(steady.machine.contracts.machine.own.spent.size, later.length);
  });
  await fc.assert(property, { numRuns: 6 });
});

test("the admins in force upgrade std/money, from rules 3 on", (t) => {
  const { send, ask, machine } = withMoney(2);
  const version = (n: number) => publish(`${money}\nfn version () -> Nat = ${n}\n`);
  send("bank", issue("eve"));
  t.regex(send("eve", signedBy(admins, version(2))).text, /^Fault NotSigned/);
  machine.changeRules(rules3);
  t.regex(send("eve", signedBy(["ada"], version(2))).text, /^Fault NotSigned/);
  t.regex(send("eve", signedBy(admins, version(2))).text, /^Published/);
  const takeover = { kind: "policy", who: consortium(sha256), policy: keyOf("eve") } as const;
  t.regex(send("eve", signedBy(admins, takeover)).text, /^Fault PolicyOfAdmins/);
  const many = Array.from({ length: 64 }, (_, i) => `admin${i}`);
  machine.changeMembers(membersWith(many, 64), []);
  t.regex(send("eve", signedBy(admins, version(3))).text, /^Fault NotSigned/);
  t.regex(send("eve", signedBy([...many, "ada"], version(3))).text, /1 to 64 keys, not 65/);
  t.regex(send("eve", signedBy(many, version(3))).text, /^Published/);
  t.regex(ask('std/money\nget purse[Unit(@bank, "USD"), main(@eve)].amount'), /^10 for/);
});

test("only publishers take new paths once the admins name them, and owners still upgrade", (t) => {
  const { send } = keyedLedger(newestRules);
  t.true(send("eve", publish("module own upgrade by @eve\n")).ok);
  t.false(send("eve", grant("publisher", keyOf("eve"))).ok);
  t.true(send("eve", signedBy(admins, grant("publisher", keyOf("bank")))).ok);
  t.regex(send("eve", publish("module escrow\n")).text, /^Fault NotPublisher/);
  t.true(send("bank", publish("module escrow\n")).ok);
  t.true(send("eve", publish("module own upgrade by @eve\ntable t : Nat => Nat\n")).ok);
  send("eve", signedBy(admins, grant("publisher", clusterRole(sha256, "publisher"))));
  t.true(send("eve", publish("module other\n")).ok);
});

test("the demo follows each change of a policy at once", (t) => {
  const { send, restored } = keyedLedger(newestRules);
  const allowed = (by = send) => ["bank", "eve"].filter((name) => by(name, "ObserveAccounts").ok);
  t.deepEqual(allowed(), ["bank", "eve"]);
  send("eve", signedBy(admins, grant("demo", keyOf("bank"))));
  t.deepEqual(allowed(), ["bank"]);
  send("bank", { kind: "policy", who: keyOf("bank"), policy: keyOf("eve") });
  t.deepEqual(allowed(), ["eve"]);
  t.deepEqual(allowed(restored().send), ["eve"]);
});

const sinceRules4 = ["std/books", "std/deal"];

test("any client publishes each standard module, but no other code under its path", (t) => {
  const { send } = keyedLedger(newestRules);
  const names = readdirSync(new URL("../../hopper/std", import.meta.url)).map((file) => file.replace(".hop", ""));
  const paths = new Set(["std/coin", "std/money", ...names.flatMap((name) => [`std/${name}`, `std/money/${name}`])]);
  for (const path of [...paths].filter((one) => standardSource(one) !== undefined && !sinceRules4.includes(one))) {
    t.regex(send("eve", publish(`module ${path}\n`)).text, /^Fault PathOfStandardModule/, path);
    t.regex(send("eve", publish(standard(path))).text, /^Published/, `standard-versions.ts needs the hash of ${path}`);
  }
  t.true(keyedLedger(3).send("eve", signedBy(admins, publish("module std/money\n"))).ok);
  t.true(keyedLedger(2).send("eve", publish("module std/money\n")).ok);
});

test("rules 4 reserve the paths of the new standard modules, and rules 3 do not", (t) => {
  const { send } = keyedLedger(4);
  send("eve", publish(standard("std/money")));
  for (const path of sinceRules4) {
    t.regex(send("eve", publish(`module ${path}\n`)).text, /^Fault PathOfStandardModule/);
    t.regex(
      send("eve", publish(path === "std/books" ? released("books-of-0.4") : standard(path))).text,
      /^Published/,
      "standard-versions.ts needs its hash",
    );
    t.true(keyedLedger(3).send("eve", publish(`module ${path}\n`)).ok);
  }
});

test("only rules 5 accept the newest std/books from any client, and they still accept the released one", (t) => {
  t.regex(keyedLedger(4).send("eve", publish(standard("std/books"))).text, /^Fault PathOfStandardModule/);
  for (const source of [released("books-of-0.4"), standard("std/books")])
    t.regex(keyedLedger(5).send("eve", publish(source)).text, /^Published/);
});

test("the admins replace a standard module of version 0.2 by the newest one, and by nothing else", (t) => {
  const old = released("escrow-of-0.2");
  const [coin, escrow] = [standard("std/coin"), standard("std/escrow")];
  for (const rules of [2, 3]) {
    const { send } = keyedLedger(rules);
    for (const command of [publish(coin), publish(old)]) t.like(send("bank", command), { ok: true });
    t.regex(send("eve", publish(escrow)).text, rules === 2 ? /^Fault Frozen/ : /^Fault NotSigned/);
    t.regex(send("eve", signedBy(admins, publish(`${escrow}\ncommand more () = ()\n`))).text, /^Fault Frozen/);
    t.regex(send("eve", signedBy(admins, publish(escrow))).text, rules === 2 ? /^Fault Frozen/ : /^Published/);
  }
});

test("a module mints its own units, and never those of an issuer that signs its command", (t) => {
  const { send } = withMoney(3);
  const shop = `module shop
use std/money (Unit, main, mint)
command own () = mint(Unit(self, "USD"), main(@eve), 9, selfAuth)
command other (issuer : Principal) signed by issuer = mint(Unit(issuer, "USD"), main(@eve), 9, auth)`;
  send("eve", publish(shop));
  t.true(send("bank", call(shop, "own()")).ok);
  for (const issuer of ["@bank", "atLeast(1, [@bank])"])
    t.regex(send("bank", call(shop, `other(${issuer})`)).text, /^Fault NotAModule/);
});
