/** Under rules 4 a hash stands for all that readers see, names hide nothing, coins count once, and publishing twice is no error. */
import test from "ava";
import { encodeCall } from "../../client/contracts/encode-call.ts";
import { checkSource } from "../../client/contracts/known-modules.ts";
import { standardSource } from "../../client/find-source.ts";
import { checkModule } from "../../hopper/check/module.ts";
import { newestRules, rules4 } from "../../hopper/ir/rules.ts";
import { interfaceOf } from "../../hopper/json/interface.ts";
import { moduleNamed } from "../../hopper/run/machine.ts";
import { createLibrary, loadModule } from "../../hopper/tools/load-modules.ts";
import { encodeContractCommand } from "../../state-machine/contract-command.ts";
import type { ModuleListing } from "../../state-machine/module-listing.ts";
import { checkAhead } from "../../state-machine/publish-command.ts";
import { call, keyedLedger, publish, signedBy, standard, withKeys } from "./keyed-ledger.ts";
import { released } from "./released/sources.ts";

const debts = (key: string, head = "") => `module debts${head}\ntable owes : ${key} => Nat\npub fn one () -> Nat = 1\n`;
const named = debts("(debtor : Text, creditor : Text)");
const hashOf = (source: string, rules: number): string => {
  const checked = checkModule(source, "debts", () => undefined, rules);
  return checked.ok ? checked.module.hash : "";
};
const swappedRoles = standard("std/roles").replace(
  "(org : Principal, role : Text, who :",
  "(who : Principal, role : Text, org :",
);

test("the hash covers the names of key columns", (t) => {
  const keys = [
    "(debtor : Text, creditor : Text)",
    "(creditor : Text, debtor : Text)",
    "(a : Text, b : Text)",
    "(Text, Text)",
  ];
  const count = (rules: number): number => new Set(keys.map((key) => hashOf(debts(key), rules))).size;
  t.deepEqual([count(3), count(4)], [1, 4]);
});

test("any client publishes each standard module, but none with other names of columns", (t) => {
  const { send } = keyedLedger(newestRules);
  t.regex(send("eve", publish(swappedRoles)).text, /^Fault PathOfStandardModule/);
  const names = "coin money account auction escrow lease mandate multisig note object roles route".split(" ");
  for (const path of names.flatMap((name) => [`std/${name}`, `std/money/${name}`]))
    if (standardSource(path) !== undefined) t.regex(send("eve", publish(standard(path))).text, /^Published std/, path);
});

test("a standard module that was published with swapped columns shows the true ones", (t) => {
  const { send, machine } = keyedLedger(3);
  t.true(send("eve", publish(swappedRoles)).ok);
  const ir = moduleNamed(machine.contracts.machine, "std/roles")?.ir;
  const core = machine.contracts.checked.get(ir?.hash ?? "")?.core;
  t.deepEqual(ir && core && interfaceOf(ir, core).tables[0]?.keyNames, ["org", "role", "who"]);
});

test("publishing the same code again succeeds and changes nothing, also if it has its hash from rules 3", (t) => {
  for (const rules of [3, 4]) {
    const ledger = keyedLedger(rules);
    const first = debts("(debtor : Text, creditor : Text)", " upgrade by @bank");
    ledger.send("bank", publish(first));
    ledger.machine.changeRules(rules4);
    const { send, machine } = ledger.restored();
    const before = machine.stateHash();
    const already = new RegExp(`^Published already: debts, version ${hashOf(withKeys(first), rules).slice(0, 16)}`);
    t.regex(send("eve", publish(first)).text, already);
    t.regex(send("bank", publish(`${first}-- again\n`)).text, already);
    t.deepEqual(machine.stateHash(), before);
    t.regex(send("bank", publish(`${first}command two () = 2\n`)).text, /^Published debts/);
    t.regex(send("bank", publish(first)).text, /has replaced it and stays in force/);
  }
});

test("a file counts as the source that was published with pins, also to continue an upgrade", (t) => {
  const { send } = keyedLedger(newestRules);
  const head = "module user upgrade by @bank\nuse debts (one)\ntable t : Nat => Nat\n";
  const first = `${head}command fill (from : Nat) = for i in range(2500), a = () { put t[from + i] = i }\n`;
  const second = `${first}migrate table t (n : Nat) = n + one()\n`;
  const pinned = (source: string) => publish(source.replace("use debts", `use debts #"${hashOf(named, 4)}"`));
  for (const command of [publish(named), pinned(first)]) t.true(send("bank", command).ok);
  t.regex(send("eve", publish(first)).text, /^Published already/);
  const fill = (from: number) => ({
    ...call("module user\ncommand fill (from : Nat) = ()\n", `fill(${from})`),
    gasLimit: 1e7,
  });
  for (const from of [0, 2500]) t.true(send("bank", fill(from)).ok);
  t.regex(send("bank", pinned(second)).text, /^Turned/);
  t.regex(send("eve", publish(second)).text, /^Published user/);
});

test("the permission to publish is checked before the module", (t) => {
  const texts = [3, 4].map((rules) => {
    const { send } = keyedLedger(rules);
    send("bank", publish(debts("Text", " upgrade by @bank")));
    return send("eve", publish("module debts\nfn")).text.slice(0, 15);
  });
  t.deepEqual(texts, ["Error: module d", "Fault NotSigned"]);
});

test("the checker's steps cost gas: the same after a restore, and after a check ahead", (t) => {
  const escrow = publish(standard("std/money/escrow"));
  const gasUnder = (rules: number): number[] => {
    const first = keyedLedger(rules);
    first.send("eve", publish(standard("std/money")));
    const [restored, ahead] = [first.restored(), first.restored()];
    while (checkAhead(ahead.machine.contracts, encodeContractCommand(escrow), 2, () => true));
    return [first, restored, ahead].map(({ send }) => Number(/for (\d+) gas/.exec(send("eve", escrow).text)?.[1]));
  };
  const [[free = 0], [paid = 0, ...others]] = [gasUnder(3), gasUnder(4)];
  t.true(paid > 2 * free);
  t.deepEqual(others, [paid, paid]);
});

test("a listing has the true hashes, and a pin by the hash of rules 3 still checks", (t) => {
  const { send, ask } = keyedLedger(newestRules);
  const user = (rules: number) => `module user\nuse debts #"${hashOf(named, rules)}" (one)\ncommand go () = one()\n`;
  for (const source of [named, user(4)]) t.true(send("eve", publish(source)).ok);
  const { modules }: ModuleListing = JSON.parse(ask("juno/modules 0 user"));
  t.deepEqual([modules[0]?.hash, modules[1]?.source], [hashOf(named, 4), user(4)]);
  const library = createLibrary(() => ({ file: "debts.hop", text: named }));
  t.true(loadModule(library, { file: "user.hop", text: user(3) }).ok);
});

test("coins in a wrapper count once for an expectation", (t) => {
  const mandate = { file: "std/money/mandate", text: standard("std/money/mandate") };
  const checked = checkSource(mandate);
  const usd = 'Unit(@bank, "USD")';
  const run = (rules: number): boolean[] => {
    const { send } = keyedLedger(rules);
    for (const path of ["std/money", "std/money/mandate"]) send("bank", publish(standard(path)));
    send("bank", call(standard("std/money"), `issue(${usd}, main(@bank), 200)`));
    const calls = [
      [`open(${usd}, @bank, 50)`, 51],
      [`open(${usd}, @bank, 50)`, 50],
      [`empty(${usd}, @bank)`, -49],
      [`empty(${usd}, @bank)`, -50],
    ];
    return calls.map(([text, least]) => {
      const read = encodeCall(
        { module: mandate.file, command: withKeys(`${text}`), expect: [withKeys(`funds[${usd}, @bank] >= ${least}`)] },
        () => (checked.ok ? checked.value : undefined),
      );
      if (!read.ok) throw new Error(read.reason);
      return send("bank", read.value).ok;
    });
  };
  t.deepEqual(run(4), [false, true, false, true]);
  t.deepEqual(run(3), [true, false, false, false]);
});

test("no new account has an invisible character in its name, and the admins can replace the old std/account", (t) => {
  const account = standard("std/account");
  const ledger = keyedLedger(3);
  t.true(ledger.send("eve", publish(released("account-of-0.3"))).ok);
  t.true(ledger.send("eve", "CreateAccount old\u3164").ok);
  ledger.machine.changeRules(rules4);
  t.regex(ledger.send("eve", signedBy(["ada", "ben"], publish(account))).text, /^Published std\/account/);
  t.true(ledger.send("eve", "AdjustAccount old\u3164 1%1").ok);
  const unseen = /[\p{Default_Ignorable_Code_Point}\p{Cf}\p{Z}\u2800]/u;
  const letters = Array.from({ length: 0x20000 }, (_, i) => String.fromCodePoint(i)).filter((one) => unseen.test(one));
  const accepted = letters.filter(
    (one) =>
      ledger.send("eve", `CreateAccount a${one}b`).ok ||
      ledger.ask(`std/account\nisName("a${one}b")`).startsWith("true"),
  );
  t.deepEqual(accepted, []);
  t.regex(ledger.ask(`std/account\nisName("${"가".repeat(32)}")`), /^true for \d{1,5} gas/);
});
