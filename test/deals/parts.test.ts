/** The formats of deals, their limits one below and above, the private machine, and the store. */
import { hash } from "node:crypto";
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";
import test from "ava";
import { decodeDocument, encodeDocument, rootOf, sealAll, sealOf } from "../../deals/items.ts";
import * as limits from "../../deals/limits.ts";
import {
  applyCall,
  type DealContract,
  decodeContract,
  encodeContract,
  openMachine,
  tryCall,
} from "../../deals/private-machine.ts";
import type { Deal, Event, Proposal, Surroundings, View } from "../../deals/protocol.ts";
import { dealModuleHash, headOf, noPayments } from "../../deals/public-step.ts";
import { createParty, step } from "../../deals/step.ts";
import { headerBytesMax, snapshotSteps } from "../../gateway/deals/limits.ts";
import { machineAt } from "../../gateway/deals/machines.ts";
import { decodeMessage, encodeMessage, questionSchemas } from "../../gateway/deals/messages.ts";
import {
  addDocument,
  erase,
  openStore,
  purge,
  type Store,
  saveSnapshot,
  snapshotOf,
  stepsFrom,
  write,
} from "../../gateway/deals/store.ts";
import { standardModule } from "../../gateway/replica/published-sources.ts";
import { rebindsDeal } from "../../hopper/ir/rebinds-deal.ts";
import { newestRules } from "../../hopper/ir/rules.ts";
import { sha256 } from "../../pools/sha256.ts";
import { exportContracts } from "../../state-machine/contracts.ts";
import { accepted, reasonOf } from "../cluster/reason-of.ts";
import { testStandardModule } from "../hopper/std/module-cases.ts";
import fc from "../properties.ts";
import { seededRuns } from "../search-size.ts";
import { standard } from "../state-machine/keyed-ledger.ts";
import { contractOf, openParty, principalNamed, publicKeyNamed, tab, usd } from "./sim-parts.ts";

testStandardModule("std/deal", []);

const [ann, bob] = [principalNamed("ann"), principalNamed("bob")] as [string, string];
const salt = new Uint8Array(32).fill(1);
const bytes = (text: string) => new Uint8Array(Buffer.from(text));
const note = (content: Uint8Array | string) =>
  encodeDocument({ name: "a", type: "a/b", content: Buffer.from(content) });

test("seals, roots and heads keep their values", (t) => {
  t.is(standardModule("std/deal")?.hash, dealModuleHash);
  const seal = sealOf(sha256, "document", { salt, content: note("hello") });
  t.is(seal, hash("sha256", Buffer.concat([salt, bytes('document\n{"name":"a","type":"a/b"}\nhello')])));
  const root = rootOf(sha256, [seal, seal]);
  t.is(root, hash("sha256", Buffer.from(seal + seal, "hex")));
  const opening = { before: undefined, by: ann, time: 1_800_000_000_000, root, payments: noPayments };
  const id = headOf(sha256, [ann, bob], opening);
  t.deepEqual(
    [id, headOf(sha256, [ann, bob], { ...opening, before: id })],
    [
      "58c948fb22db9b76699b996befc9eb868ad96eb9ef5abf5ee3e73894a37d1b2f",
      "b6d863d52330b5d99d6410a172baccb1077f721484ce00337549db10f9b1367c",
    ],
  );
  t.throws(() => sealOf(sha256, "call", { salt: new Uint8Array(33), content: new Uint8Array(0) }));
});

test("a document has one form, and a name that is safe as a file and in a header", (t) => {
  const labelled = (name: string, type = "a/b") =>
    decodeDocument(encodeDocument({ name, type, content: bytes("\n") }))?.name;
  for (const name of ["x".repeat(255), '"José" 🫖.pdf', "..."]) t.is(labelled(name), name);
  for (const name of ["", "x".repeat(256), "..", "a/b", "a\\b", "a\nb", "\ud800"]) t.is(labelled(name), undefined);
  for (const type of ["", "pdf", "a/b\r\nSet-Cookie: x"]) t.is(labelled("a", type), undefined);
  for (const text of ['{"type":"a/b","name":"a"}\n', '{"name":"a","type":"a/b"}', "null\n"])
    t.is(decodeDocument(bytes(text)), undefined);
});

test("a message between partners is read back, and no other bytes throw", (t) => {
  const proposal = {
    target: { parties: [ann] },
    time: 1,
    index: 2,
    keys: [salt],
    items: [{ salt, content: bytes("abc") }],
  };
  const message = encodeMessage(proposal);
  t.deepEqual(decodeMessage(message, questionSchemas.propose), proposal);
  for (let length = 0; length < message.length; length++)
    t.is(decodeMessage(message.subarray(0, length), questionSchemas.propose), undefined);
  t.is(
    decodeMessage(encodeMessage({ ...proposal, note: "x".repeat(headerBytesMax) }), questionSchemas.propose),
    undefined,
  );
  const deep = Buffer.from(`\0\x01\0\0${"[".repeat(2 ** 15)}${"]".repeat(2 ** 15)}`, "latin1");
  t.is(decodeMessage(deep, questionSchemas.propose), undefined);
});

const shelf = contractOf(`module shelf
asset Token = Token { amount : Nat }
table texts : Nat => Text
table tokens : Nat => Token

command write (at : Nat, text : Text) = put texts[at] = text
command clear (at : Nat) =
  let _ = take texts[at] else Missing
  ()
command mint (at : Nat) = put new tokens[at] = Token(at) else Exists
command move (from, to : Nat) = put new tokens[to] = (take tokens[from] else Missing) else Exists
command fill (from, count : Nat, text : Text) = for i in range(count) { put texts[from + i] = text }
`);

test("a tried call leaves the state as it was, and then has the same outcome when it is applied", async (t) => {
  const small = fc.nat(3);
  const calls = fc.oneof(
    fc.record({ at: small, text: fc.string() }).map((args) => shelf.call("write", { ...args })),
    small.map((at) => shelf.call("clear", { at })),
    small.map((at) => shelf.call("mint", { at })),
    fc.record({ from: small, to: small }).map((args) => shelf.call("move", { ...args })),
  );
  const [machine, untried] = [1, 2].map(() => accepted(openMachine(sha256, shelf.item)));
  if (machine === undefined || untried === undefined) throw new Error("two machines");
  const property = fc.property(calls, fc.boolean(), (payload, isKept) => {
    const call = { payload, by: ann, time: 1 };
    const tried = tryCall(machine, call);
    t.false(applyCall(machine, call, bytes("a different outcome")));
    if (tried.ok && isKept) for (const one of [machine, untried]) t.true(applyCall(one, call, tried.value.outcome));
    t.deepEqual(exportContracts(machine.contracts), exportContracts(untried.contracts));
  });
  await fc.assert(property, seededRuns(200));
  t.is(accepted(openMachine(sha256, shelf.item, exportContracts(machine.contracts))).stateBytes, machine.stateBytes);
});

test("a deal has at most 1 MiB of rows, and a call whose outcome would be shortened is refused", (t) => {
  const machine = accepted(openMachine(sha256, shelf.item));
  const callOf = (command: string, args: Record<string, unknown>) => ({
    payload: shelf.call(command, args),
    by: ann,
    time: 1,
  });
  t.regex(
    reasonOf(tryCall(machine, callOf("fill", { from: 0, count: 20, text: "x".repeat(10_000) }))),
    /outcome is too large/,
  );
  for (let at = 0; at < 17; at++) {
    const call = callOf("write", { at, text: "x".repeat(60_000) });
    applyCall(machine, call, accepted(tryCall(machine, call)).outcome);
  }
  // The key has one byte, and the head of the text three.
  const room = limits.stateBytesMax - machine.stateBytes - 4;
  t.true(tryCall(machine, callOf("write", { at: 20, text: "x".repeat(room) })).ok);
  t.regex(
    reasonOf(tryCall(machine, callOf("write", { at: 20, text: "x".repeat(room + 1) }))),
    /at most 1048576 bytes of rows/,
  );
});

test("a contract has at most 256 KiB and 32 modules, and a call at most a million gas", (t) => {
  const contract = decodeContract(shelf.item) as DealContract;
  const [module] = contract.modules as [DealContract["modules"][number]];
  const opens = (modules: DealContract["modules"]) => openMachine(sha256, encodeContract({ ...contract, modules }));
  const filler = (i: number, comment = "") => ({
    path: `m${i}`,
    source: `module m${i}\n--${comment}\ntable t : Nat => Nat\n`,
  });
  const withModules = (count: number) => opens([...Array.from({ length: count - 1 }, (_, i) => filler(i)), module]);
  // One module has to fit into a payload.
  const withBytes = (count: number) => {
    const long = [0, 1, 2, 3].map((i) => filler(i, "x".repeat(60_000)));
    const room = count - encodeContract({ ...contract, modules: [...long, filler(4), module] }).length;
    return opens([...long, filler(4, "x".repeat(room)), module]);
  };
  accepted(withModules(limits.modulesMax));
  const machine = accepted(withBytes(limits.contractBytesMax));
  for (const beyond of [withModules(limits.modulesMax + 1), withBytes(limits.contractBytesMax + 1)])
    t.regex(reasonOf(beyond), /at most 32 modules of 262144 bytes/);

  const fill = (count: number, gas: number) =>
    tryCall(machine, { payload: shelf.call("fill", { from: 0, count, text: "" }, gas), by: ann, time: 1 });
  const before = exportContracts(machine.contracts);
  t.true(fill(1, limits.callGasMax).ok);
  t.regex(reasonOf(fill(1, limits.callGasMax + 1)), /at most 1000000 gas/);
  t.regex(reasonOf(fill(100, 100)), /OutOfGas/);
  t.deepEqual(exportContracts(machine.contracts), before);
});

test("a contract pays only from its caller's accounts, in the one form of Pay, and at most 16 times", (t) => {
  const withPay = (fields: string, body = "()") =>
    contractOf(`module odd
data Account = Account { owner : Principal, name : Text }
data Unit = Unit { issuer : Principal, code : Text }
event Pay { ${fields} }
command pay (u : Unit, who : Principal, count : Nat) = ${body}
`);
  for (const fields of ["u : Unit, to, from : Account, n : Nat", "u : Unit, from, to : Account, n : Int", "n : Nat"])
    t.regex(reasonOf(openMachine(sha256, withPay(fields).item)), /the event Pay has to be/);
  const { item, call } = withPay(
    "u : Unit, from, to : Account, n : Nat",
    'for n in range(count) { emit Pay { u, from = Account(who, "a"), to = Account(who, "b"), n } }',
  );
  const machine = accepted(openMachine(sha256, item));
  const pay = (who: string, count: number) =>
    tryCall(machine, { payload: call("pay", { u: usd, who, count }), by: ann, time: 1 });
  t.true(pay(ann, limits.paymentsMax).ok);
  t.regex(reasonOf(pay(ann, limits.paymentsMax + 1)), /at most 16 payments/);
  t.regex(reasonOf(pay(bob, 1)), /only from accounts of its caller/);
  t.regex(
    reasonOf(
      openMachine(sha256, bytes(Buffer.from(item).toString().replace('Account(who, \\"b', 'Account(who, \\"c'))),
    ),
    /do not have the contract's hash/,
  );
});

const view: View = { index: 5, now: 1_000_000, row: undefined };

function opening(documents: readonly Uint8Array[], more: Partial<Proposal> = {}): Proposal {
  const contents = [sha256(bytes(`${Math.random()}`)), new Uint8Array(0), new Uint8Array(0), ...documents];
  const keys = ["bob", "ann"].map(publicKeyNamed);
  return {
    target: { parties: [bob, ann] },
    time: view.now,
    index: 5,
    keys,
    items: contents.map((content) => ({ salt, content })),
    ...more,
  };
}

/** Ann's answer to a proposal of Bob. */
function answerTo(own: Surroundings, store: Store, proposal: Proposal, seen = view): string {
  const effects = step(createParty(), { kind: "proposal", from: bob, proposal, view: seen }, own);
  for (const effect of effects) if (effect.kind === "write") write(store, effect.write);
  const answer = effects.find((effect) => effect.kind === "reply")?.answer;
  return answer?.ok === false && effects.length === 1 ? answer.code : "signed";
}

test("a partner's proposal is signed at each limit, and refused beyond it", (t) => {
  using party = openParty("ann");
  const { own, store } = party;
  const answers = (make: (beyond: number) => Proposal) => [0, 1].map((beyond) => answerTo(own, store, make(beyond)));
  const room = limits.stepBytesMax - 32 - note("").length;
  t.deepEqual(
    answers((beyond) => opening([note(new Uint8Array(room + beyond))])),
    ["signed", "too-large"],
  );
  t.deepEqual(
    answers((beyond) => opening(Array(limits.documentsMax + beyond).fill(note("")))),
    ["signed", "too-large"],
  );
  t.deepEqual(
    answers((beyond) => opening([], { time: view.now + beyond })),
    ["signed", "behind"],
  );
  t.deepEqual(
    answers((beyond) => opening([], { time: view.now - limits.stepLifeMs - beyond })),
    ["signed", "behind"],
  );
  const crowd = (count: number) => {
    const names = ["bob", "ann", ...Array.from({ length: count - 2 }, (_, i) => `other ${i}`)];
    return opening([], { target: { parties: names.map(principalNamed) }, keys: names.map(publicKeyNamed) });
  };
  t.deepEqual(
    answers((beyond) => crowd(limits.partiesMax + beyond)),
    ["signed", "too-large"],
  );
  t.is(answerTo(own, store, opening([bytes("no label")])), "malformed");

  const { bytes: stored, pendingBytes } = store.usage(bob);
  const withRoom = (bytesMax: number) => ({ ...own, partner: () => ({ name: "bob", bytesMax }) });
  t.deepEqual(
    [31, 32].map((left) => answerTo(withRoom(stored + left), store, opening([]))),
    ["too-large", "signed"],
  );
  t.true(pendingBytes > limits.stepBytesMax);
  const withUsage = (usage: object) => ({
    ...own,
    disk: { ...store, usage: () => ({ ...store.usage(bob), ...usage }) },
  });
  t.deepEqual(
    [31, 32].map((left) => answerTo(withUsage({ pendingBytes: limits.pendingBytesMax - left }), store, opening([]))),
    ["busy", "signed"],
  );
  while (store.usage(bob).pending < limits.pendingStepsMax) t.is(answerTo(own, store, opening([])), "signed");
  t.is(answerTo(own, store, opening([])), "busy");

  const row = { parties: [bob, ann], steps: 0, head: "ab".repeat(32) };
  const stepAfter = (steps: number, time = 0) => {
    const deal: Deal = {
      ...row,
      id: row.head,
      steps,
      time,
      index: 0,
      contract: undefined,
      isErased: false,
      doubtUntil: -1,
    };
    const disk = { ...withUsage({ pending: 0 }).disk, deal: (id: string) => (id === deal.id ? deal : undefined) };
    return answerTo({ ...own, disk }, store, opening([], { target: { deal: row.head, before: row.head } }), {
      ...view,
      row,
    });
  };
  t.deepEqual(
    [stepAfter(limits.stepsMax - 1), stepAfter(limits.stepsMax), stepAfter(1, view.now + 1)],
    ["signed", "too-large", "refused"],
  );
});

/** Writes a step of Ann's own deal, whose head is its name. */
function hold(
  store: Store,
  head: string,
  before: string | undefined,
  contents: readonly Uint8Array[],
): readonly string[] {
  const items = sealAll(
    sha256,
    [new Uint8Array(32), ...contents].map((content) => ({ salt: sha256(bytes(head)), content })),
    before === undefined,
  );
  const number = before === undefined ? 0 : (store.held(before)?.number ?? 0) + 1;
  const shown = { deal: "deal", number, head, before, by: ann, time: 1, root: "", payments: noPayments };
  write(store, {
    kind: "hold",
    parties: [ann],
    steps: [{ ...shown, state: "pending", key: undefined, command: undefined, items }],
  });
  return items.map(({ seal }) => seal);
}

function follow({ own, store }: { own: Surroundings; store: Store }, head: string | undefined, index: number): void {
  const row = head === undefined ? undefined : { parties: [ann], steps: store.held(head)?.number ?? 0, head };
  const event: Event = { kind: "follow", deal: "deal", view: { index, now: 1, row } };
  for (const effect of step(createParty(), event, { ...own, disk: store }))
    if (effect.kind === "write") write(store, effect.write);
}

test("no byte of an erased or dropped document stays in the files, wherever SQLite has moved its row", async (t) => {
  const plans = fc.array(fc.record({ sizes: fc.array(fc.nat(300), { maxLength: 12 }), isDropped: fc.boolean() }), {
    minLength: 12,
    maxLength: 20,
  });
  const property = fc.property(plans, (plan) => {
    using party = openParty("ann", true);
    const { store, file } = party;
    store.db.exec("PRAGMA synchronous = OFF");
    const found = () =>
      [file, `${file}-wal`]
        .filter(existsSync)
        .flatMap((one) => readFileSync(one, "latin1").match(/secret \d+ \d+;/g) ?? []);
    const stored = new Map<string, string>();
    let head = "deal";
    hold(store, head, undefined, [new Uint8Array(0), new Uint8Array(0)]);
    for (const [i, { sizes, isDropped }] of plan.entries()) {
      follow(party, head, i);
      const documents = sizes.map((size, j) => note(`secret ${i} ${j};${".".repeat(size)}`));
      const seals = hold(store, `step ${i}`, head, [bytes(`secret 99 ${i};`), new Uint8Array(0), ...documents]).slice(
        3,
      );
      if (isDropped) write(store, { kind: "drop", head: `step ${i}` });
      else for (const [j, seal] of seals.entries()) stored.set(`secret ${i} ${j};`, seal);
      head = isDropped ? head : `step ${i}`;
    }
    for (const [text, seal] of [...stored].filter((_, i) => i % 3 > 0)) {
      erase(store, { id: "deal", parties: [ann] }, seal);
      stored.delete(text);
    }
    t.true(purge(store));
    t.deepEqual(
      found().filter((text) => !stored.has(text) && !text.startsWith("secret 99")),
      [],
    );
    t.true(found().length > stored.size / 2 || head === "deal");
    erase(store, { id: "deal", parties: [ann] }, "deal");
    t.true(purge(store));
    t.deepEqual([found(), store.usage(ann).bytes], [[], 0]);
  });
  await fc.assert(property, seededRuns(8));
});

test("documents that are fetched in any order lie only in overflow pages, and leave no copy when they are erased", (t) => {
  using party = openParty("ann");
  // As after a crash during the first start.
  const file = `${party.file}.empty`;
  writeFileSync(file, "");
  const store = openStore(file, ann, "09", "build");
  using db = store.db;
  // With this seed and no padding, SQLite leaves a copy of one document.
  const seed = 23;
  const drawn = (i: number, purpose: string) => hash("sha256", `${seed} ${purpose} ${i}`);
  const documents = Array.from({ length: 256 }, (_, i) => ({
    seal: drawn(i, "seal"),
    content: note(`secret ${i};${".".repeat(Number.parseInt(drawn(i, "size").slice(0, 2), 16))}`),
  }));
  const items = ["key", "contract", "outcome", ...documents.map(({ seal }) => seal)].map((seal) => ({
    seal,
    opened: undefined,
  }));
  const shown = {
    deal: "deal",
    number: 0,
    head: "deal",
    before: undefined,
    by: ann,
    time: 1,
    root: "",
    payments: noPayments,
  };
  write(store, {
    kind: "hold",
    parties: [ann],
    steps: [{ ...shown, state: "fetched", key: undefined, command: undefined, items }],
  });
  const shuffled = documents.toSorted((a, b) => a.seal.localeCompare(b.seal));
  for (const { seal, content } of shuffled) addDocument(store, "deal", seal, { salt, content });
  saveSnapshot(store, "deal", "deal", bytes("secret 0;"));
  const secretsIn = (part: Buffer) => part.toString("latin1").match(/secret \d+;/g) ?? [];
  t.true(purge(store));
  const whole = readFileSync(file);
  const treePages = db.prepare("SELECT pgoffset, pgsize FROM dbstat WHERE pagetype != 'overflow'").all();
  const inTrees = treePages.flatMap(({ pgoffset, pgsize }) =>
    secretsIn(whole.subarray(Number(pgoffset), Number(pgoffset) + Number(pgsize))),
  );
  t.true(secretsIn(whole).length > documents.length / 2);
  for (const { seal } of shuffled) erase(store, { id: "deal", parties: [ann] }, seal);
  t.true(purge(store));
  t.deepEqual(secretsIn(readFileSync(file)), ["secret 0;"], "only the snapshot is left");
  t.deepEqual(inTrees, []);
});

test("a machine starts from its snapshot, and a recovery of the cluster undoes the steps that its log lacks", (t) => {
  using party = openParty("ann");
  const { store, machines, file } = party;
  const stateOf = (opened: Store, cache = new Map()) =>
    exportContracts(machineAt(cache, opened, opened.deal("deal") as Deal).contracts);
  hold(store, "deal", undefined, [tab.item, new Uint8Array(0)]);
  follow(party, "deal", 1);
  const states = [stateOf(store, machines)];
  const payload = tab.call("give", { u: usd, by: ann, to: bob, n: 1 });
  const last = snapshotSteps + 2;
  for (let i = 1; i <= last; i++) {
    const deal = store.deal("deal") as Deal;
    hold(store, `step ${i}`, deal.head, [
      payload,
      accepted(party.own.tryCall(deal, { payload, by: ann, time: 1 })).outcome,
    ]);
    follow(party, `step ${i}`, 1 + i);
    states.push(stateOf(store, machines));
  }
  t.is(snapshotOf(store, "deal")?.head, `step ${snapshotSteps}`);
  t.deepEqual(stateOf(store), states[last]);
  follow(party, "step 3", 4);
  t.is(store.deal("deal")?.steps, last, "a replica that lags undoes nothing");

  store.db.close();
  t.throws(() => openStore(file, bob, "09", "build"), { message: /another party/ });
  const successor = openStore(file, ann, "0a", "build");
  using _ = successor.db;
  follow({ ...party, store: successor }, "step 3", 4);
  t.deepEqual([stateOf(successor), stateOf(successor, machines)], [states[3], states[3]]);
  t.is(stepsFrom(successor, "deal", "lost", 0, 1000).length, last - 3);
});

test("a store of version 0.4 keeps the contracts of its deals, also those that are no longer allowed", (t) => {
  using party = openParty("ann");
  hold(party.store, "deal", undefined, [tab.item, new Uint8Array(0)]);
  follow(party, "deal", 1);
  party.store.db.exec("DROP TABLE receipt; DROP TABLE contract");
  party.store.db.close();
  const store = openStore(party.file, ann, "09", "build");
  using _ = store.db;
  t.is(machineAt(new Map(), store, store.deal("deal") as Deal).module.path, "tab");
});

test("a deal keeps the rules of its opening when its contract is allowed again, and a new one has the newest", (t) => {
  using party = openParty("ann");
  const { own, store } = party;
  const under = (rules: number) => encodeContract({ ...(decodeContract(tab.item) as DealContract), rules });
  hold(store, "deal", undefined, [under(4), new Uint8Array(0)]);
  follow(party, "deal", 1);
  t.is(store.allowed(store.deal("deal")?.contract?.hash ?? "")?.rules, newestRules);
  t.is(machineAt(new Map(), store, store.deal("deal") as Deal).contracts.machine.rules.number, 4);
  const answers = [4, newestRules - 1, newestRules, newestRules + 1].map((rules) => {
    const proposal = opening([]);
    const items = proposal.items.with(1, { salt, content: under(rules) });
    return answerTo(own, store, { ...proposal, items });
  });
  t.deepEqual(answers, ["refused", "refused", "signed", "refused"]);
});

test("only the standard std/deal can move to another std/money, and only from rules 5 on", (t) => {
  const first = { path: "std/deal", hash: dealModuleHash, source: standard("std/deal") };
  const pinned = first.source.replace("use std/money", `$& #"${"a".repeat(64)}"`);
  t.deepEqual([rebindsDeal(4, first, pinned), rebindsDeal(5, first, pinned)], [false, true]);
  t.false(rebindsDeal(5, { ...first, hash: "b".repeat(64) }, pinned));
});

test("a gateway without a card, and every node, imports nothing of deals but their routes", (t) => {
  const entries = [
    "gateway/start-gateway.ts",
    "gateway/replica/replica-thread.ts",
    "cli/gateway/gateway.ts",
    "cluster/run-node.ts",
  ];
  const found = new Set(entries.map((file) => new URL(`../../${file}`, import.meta.url).href));
  for (const url of found)
    for (const [, path = ""] of readFileSync(new URL(url), "utf8").matchAll(
      /^(?:import|export) (?!type )(?:[^";]* )?"(\.[^"]+\.ts)"/gm,
    ))
      found.add(new URL(path, url).href);
  const root = new URL("../..", import.meta.url).href;
  const files = [...found].map((url) => url.slice(root.length));
  t.deepEqual(
    files.filter((file) => dirname(file).endsWith("deals")).sort(),
    ["deal-routes", "deal-schemas", "deals-link"].map((name) => `gateway/deals/${name}.ts`),
  );
});
