/** Under rules 4, each client may add only so many bytes to the state. */
import test from "ava";
import { newestRules, rules4 } from "../../hopper/ir/rules.ts";
import { quotaPolicy, quotaRole, useOf } from "../../hopper/run/quota.ts";
import { quotaBytesOf } from "../../hopper/run/tables/row.ts";
import { type Data, principal } from "../../hopper/run/value.ts";
import { sha256 } from "../../pools/sha256.ts";
import type { PolicyListing } from "../../state-machine/authority-listing.ts";
import { typedOutcome } from "../../state-machine/typed-outcome.ts";
import fc from "../properties.ts";
import { seededRuns } from "../search-size.ts";
import { call, type KeyedLedger, keyedLedger, keyOf, publish, signedBy } from "./keyed-ledger.ts";

const notes = `module notes upgrade by @bank
table notes : Nat => Text
command write (n : Nat, text : Text) = put notes[n] = text
command drop (n : Nat) =
  let _ = take notes[n] or ""
  ()
command fill (from : Nat) = for i in range(2500), acc = () { put notes[from + i] = "" }
`;
const write = (n: number, letters: number) => call(notes, `write(${n}, "${"x".repeat(letters)}")`);
const drop = (n: number) => call(notes, `drop(${n})`);
const ids = { bank: 0, eve: 1 } as const;
const used = ({ machine }: KeyedLedger, name: keyof typeof ids): number =>
  useOf(machine.contracts.machine, ids[name]).usedBytes;
const exceeded = /^Fault QuotaExceeded, for \d+ gas$/;
const unspent = /^Fault QuotaExceeded, for 0 gas; the signed command is not spent, .* up to log index \d+$/;

let until = 1_000_000;
function setQuota(
  { send }: KeyedLedger,
  client: number | undefined,
  bytes: number,
  by = ["ada", "ben"],
  relay = "bank",
): string {
  return send(
    relay,
    signedBy(by, { kind: "policy", who: quotaRole(sha256, client), policy: quotaPolicy(bytes) }, until++),
  ).text;
}

function withNotes(quotaOfEve: number): KeyedLedger {
  const ledger = keyedLedger(newestRules);
  ledger.send("bank", publish(notes));
  setQuota(ledger, ids.eve, quotaOfEve);
  return ledger;
}

test("a client fills its quota to the byte, is refused beyond it, and gets back what it deletes", (t) => {
  const ledger = withNotes(110);
  const { send, machine } = ledger;
  const before = machine.stateHash();
  t.regex(send("eve", write(1, 101)).text, exceeded);
  t.deepEqual(machine.stateHash(), before);
  t.true(send("eve", write(1, 99)).ok);
  t.true(send("eve", write(1, 100)).ok);
  t.is(used(ledger, "eve"), 110);
  t.regex(ledger.restored().send("eve", write(2, 0)).text, exceeded);
  t.true(send("bank", write(2, 1000)).ok);
  t.true(send("eve", drop(1)).ok);
  t.true(send("eve", drop(2)).ok);
  t.is(used(ledger, "eve"), 0, "deleting the rows of others gives no credit");
  t.true(send("eve", write(1, 100)).ok);
  t.true(send("bank", drop(1)).ok);
  t.is(used(ledger, "eve"), 0, "nor is a client charged for rows that others have deleted");
});

test("modules, policies, marks and the demo's accounts count too", (t) => {
  const role: Data = [principal.role, keyOf("eve"), "r"];
  const commands = [
    publish("module empty\n"),
    { kind: "policy", who: role, policy: keyOf("eve") } as const,
    signedBy(["ann"], drop(1)),
    signedBy(["ann"], publish("module relayed\n")),
    signedBy(["ann"], { ...drop(1), command: "none" }),
    "CreateAccount Eve",
  ];
  for (const command of commands) {
    const ledger = withNotes(0);
    const before = ledger.machine.stateHash();
    t.regex(ledger.send("eve", command).text, /^Fault QuotaExceeded/);
    t.deepEqual(ledger.machine.stateHash(), before);
    setQuota(ledger, ids.eve, 1e6);
    t.notRegex(ledger.send("eve", command).text, /Quota|has run before/);
    t.true(used(ledger, "eve") > 0);
  }
});

test("a full relay passes on deletions and the admins' commands, and gets expired marks back", (t) => {
  const ledger = withNotes(110);
  const { send } = ledger;
  t.true(send("eve", write(1, 100)).ok);
  t.true(send("eve", signedBy(["ann"], drop(1), 4)).ok);
  const ofMark = used(ledger, "eve");
  // Each runs at its last index.
  for (let index = 5; index < 15; index++) t.true(send("eve", signedBy(["ann"], drop(2), index)).ok);
  t.true(used(ledger, "eve") <= 2 * ofMark);
  t.regex(setQuota(ledger, ids.eve, 0), /^Policy set/);
  t.regex(setQuota(ledger, ids.eve, 1e6, ["eve"], "eve"), unspent);
  t.regex(setQuota(ledger, ids.eve, 1e6, ["eve"]), /^Fault NotSigned/);
  t.regex(setQuota(ledger, ids.eve, 1e6, ["ada", "ben"], "eve"), /^Policy set/);
  t.regex(setQuota(ledger, undefined, 0), /^Policy set/);
  t.true(send("eve", write(1, 1000)).ok);
  t.regex(send("bank", write(2, 1)).text, exceeded);
});

test("a refusal for the quota says whether the signed command can still run", (t) => {
  for (const [quota, text, canRun] of [
    [53, unspent, true],
    [54, exceeded, false],
  ] as const) {
    const { send } = withNotes(quota);
    const signed = signedBy(["ann"], write(1, 1));
    const refusal = send("eve", signed);
    t.regex(refusal.text, text);
    t.is(typedOutcome(refusal).fault?.name, "QuotaExceeded");
    t.is(send("bank", signed).ok, canRun);
  }
});

test("the expired marks of one client pay for no lasting marks of another", (t) => {
  const ledger = withNotes(0);
  const before = used(ledger, "bank");
  for (let n = 0; n < 10; n++) t.true(ledger.send("bank", signedBy(["ann"], drop(n), 12)).ok);
  for (let n = 0; n < 5; n++) t.regex(ledger.send("eve", signedBy(["eve"], drop(n), 2 ** 50)).text, unspent);
  t.is(used(ledger, "bank"), before);
});

test("a long upgrade pays for the growth of its rows, and a client at its quota cannot end it", (t) => {
  const first = withNotes(0);
  for (const from of [0, 2500]) first.send("bank", { ...call(notes, `fill(${from})`), gasLimit: 1e7 });
  const before = used(first, "bank");
  const next = (body: string) => publish(`${notes}migrate table notes (text : Text) = ${body}\n`);
  first.send("bank", write(4999, 1));
  const failing = next('if text == "" then "0123456789" else fail Last');
  t.regex(first.send("bank", failing).text, /^Turned/);
  t.true(used(first, "bank") > before + 40_000);
  t.regex(first.send("bank", failing).text, /^No upgrade/);
  t.is(used(first, "bank"), before + 1);
  t.regex(first.send("bank", next('"0123456789"')).text, /^Turned/);
  t.regex(first.send("eve", next('"0123456789"')).text, exceeded);
  const hashes = [first.restored(), first].map((ledger) => {
    t.regex(ledger.send("bank", next('"0123456789"')).text, /^Published/);
    t.true(used(ledger, "bank") > before + 50_000);
    return ledger.machine.stateHash();
  });
  t.deepEqual(hashes[0], hashes[1]);
});

test("the use of a table is its size, and no client exceeds its quota, also across restores", async (t) => {
  const step = fc.record({
    by: fc.constantFrom("bank", "eve"),
    n: fc.nat(5),
    letters: fc.option(fc.nat(200), { freq: 3 }),
  });
  const property = fc.property(fc.array(step, { maxLength: 25, size: "max" }), fc.nat(24), (steps, restoreAt) => {
    const ledger = withNotes(300);
    const ofModule = used(ledger, "bank");
    let copy = ledger.restored();
    for (const [i, { by, n, letters }] of steps.entries()) {
      if (i === restoreAt) copy = copy.restored();
      const command = letters === null ? drop(n) : write(n, letters);
      t.deepEqual(copy.send(by, command), ledger.send(by, command));
      const table = ledger.machine.contracts.machine.tables.values().find(({ shape }) => shape.name === "notes");
      const size = table?.sortedRows().reduce((sum, row) => sum + quotaBytesOf(row), 0);
      t.is(used(ledger, "bank") - ofModule + used(ledger, "eve"), size ?? -1);
      t.true(used(ledger, "eve") <= 300);
    }
    t.deepEqual(copy.machine.stateHash(), ledger.machine.stateHash());
  });
  await fc.assert(property, seededRuns(8));
});

test("rows from before rules 4 count for nobody", (t) => {
  const ledger = keyedLedger(3);
  ledger.send("bank", publish(notes));
  ledger.send("eve", write(1, 1000));
  ledger.machine.changeRules(rules4);
  t.true(ledger.send("eve", write(2, 100)).ok);
  t.is(used(ledger.restored(), "eve"), 110);
});

test("pages of policies list each one once, also if long roles start alike", (t) => {
  const { send, ask } = keyedLedger(newestRules);
  const names = [...Array.from({ length: 9 }, (_, i) => `${"0".repeat(40_000)}${i}`), "a", "b".repeat(50_000)];
  for (const name of names)
    send("eve", { kind: "policy", who: [principal.role, keyOf("eve"), name], policy: keyOf("bank") });
  const listed: string[] = [];
  let pages = 0;
  for (let next: string | null = "0"; next !== null; pages++) {
    const page: PolicyListing = JSON.parse(ask(`juno/policies ${next}`));
    listed.push(...page.policies.map(({ who }) => who));
    next = page.next;
  }
  // One is that of the admins.
  t.deepEqual([listed.length, new Set(listed).size, pages > 2], [names.length + 1, names.length + 1, true]);
});
