/** A log replayed under two sets of rules gives the results and hashes of each, and under rules 1 always the same ones. */
import { createHash } from "node:crypto";
import { readFileSync } from "node:fs";
import test from "ava";
import { type Rules, rules1, rulesOf } from "../../hopper/ir/rules.ts";
import { encodeInt } from "../../hopper/run/codec/canonical.ts";
import type { Evaluator } from "../../hopper/run/machine.ts";
import { sha256 } from "../../pools/sha256.ts";
import { encodeContractCommand } from "../../state-machine/contract-command.ts";
import { decodeOutcome } from "../../state-machine/outcome-bytes.ts";
import { createStateMachine, type StateMachine } from "../../state-machine/state-machine.ts";
import { demoSource } from "./demo/start-front.ts";
import { signatures } from "./step-contracts.ts";

/** Rules with other prices. */
const costs = Object.fromEntries(Object.entries(rules1.costs).map(([name, cost]) => [name, cost + 1]));
const rules2: Rules = { ...rules1, number: 2, costs: costs as typeof rules1.costs };

const lib = `module lib
pub fn adder (by : Nat) -> (Nat) -> Nat = (n) => n + by * 3
pub fn twice (n : Nat) -> Nat = 2 * n
`;
const till = `module till
use lib (adder, twice)
table kept : Nat => (Nat) -> Nat
table sums : Nat => Nat
command keep (n : Nat) = put kept[n] = adder(n)
command add (n : Nat) =
  let f = get kept[n] else None
  let all = [1, 2, n]
  let sum = for i in all, sum = 0 { sum + f(twice(i)) }
  put sums[n] = match all { [] => 0, [first, ..rest] => sum + first + size(rest) }
`;
const publish = (path: string, source: string) => encodeContractCommand({ kind: "publish", path, source });
const call = (command: string, n: number) =>
  encodeContractCommand({ kind: "call", module: "till", command, args: [encodeInt(n)], gasLimit: 9_000, expect: [] });
const log = [
  Buffer.from("CreateAccount Acct1"),
  publish("lib", lib),
  publish("till", till),
  call("keep", 1),
  call("add", 1),
  call("keep", 2),
  call("add", 2),
  call("add", 3),
  Buffer.from("AdjustAccount Acct1 100%3"),
];

const clientKey = new Uint8Array(32).fill(1);
const wide = (migration: string) => `module wide upgrade by key("${Buffer.from(sha256(clientKey)).toString("hex")}")
table rows : Nat => Nat
fn slowly (n : Nat) -> Nat = for i in range(4000), sum = n { sum + 1 }
command fill () = for i in range(40), acc = () { put rows[i] = i }
${migration}`;

type Begin = { readonly rules?: Rules; readonly evaluator?: Evaluator; readonly state?: Uint8Array };

function start(begin: Begin): StateMachine {
  const members = { clients: new Map([[1, clientKey]]), validators: new Map(), faulty: 0 };
  return createStateMachine({ sha256, demo: demoSource, signatures, rules: rules1, ...members, ...begin });
}

/** The texts of the outcomes from index `from` on. */
function replay(stateMachine: StateMachine, from = 1, to = log.length): string[] {
  return log.slice(from - 1, to).map((payload, i) => {
    const decoded = decodeOutcome(stateMachine.apply(payload, 1, from + i));
    return decoded.ok ? decoded.outcome.text : decoded.reason;
  });
}

const hashOf = (stateMachine: StateMachine): string => Buffer.from(stateMachine.stateHash()).toString("hex");
const resultsHash = (texts: readonly string[]): string => createHash("sha256").update(texts.join("\n")).digest("hex");
const question = Buffer.from("till\nget sums[2]");
const ask = (stateMachine: StateMachine): string => {
  const decoded = decodeOutcome(stateMachine.query(question));
  return decoded.ok ? decoded.outcome.text : decoded.reason;
};

const known = [
  {
    rules: rules1,
    results: "f832ebfa51484d4fa0ee5bb8795206311057eb52c0a8484b5edb2dd7926e888d",
    state: "7fcc8f0666a41f6e49032e5234ed15aca86a16435304244ffa708bfb4221c4fc",
    answer: "31 for 143 gas",
  },
  {
    rules: rules2,
    results: "05d4d9fd220205cfbdc5ec6766789507d9be4e0ea9664b9fec6dedb29065998e",
    state: "1e5090d6efaabaa65b63ac4f5a4f8066c98e21bd9bfdbd3b2e36c7d0cccc3031",
    answer: "31 for 146 gas",
  },
] as const;

for (const evaluator of ["compiled", "reference"] as const) {
  for (const { rules, results, state, answer } of known) {
    test(`a log replays to the results and the state of rules ${rules.number} (${evaluator})`, (t) => {
      const stateMachine = start({ rules, evaluator });
      const texts = replay(stateMachine);
      t.is(texts.filter((text) => /^(Published|\(\) for|Fault None)/.test(text)).length, 7, texts.join("\n"));
      t.deepEqual([resultsHash(texts), hashOf(stateMachine), ask(stateMachine)], [results, state, answer]);
    });
  }

  test(`after a change of rules, modules and stored functions run by the new ones (${evaluator})`, (t) => {
    const whole = start({ rules: rules2, evaluator });
    const wanted = replay(whole);
    for (let at = 0; at <= log.length; at++) {
      const stateMachine = start({ evaluator });
      replay(stateMachine, 1, at);
      ask(stateMachine);
      stateMachine.changeRules(rules2);
      t.deepEqual(replay(stateMachine, at + 1), wanted.slice(at));
      t.is(ask(stateMachine), ask(whole));
      t.is(hashOf(stateMachine), hashOf(whole));
    }
  });
}

test("a state continues only under the rules that computed it", (t) => {
  const whole = start({ rules: rules2 });
  const wanted = replay(whole);
  const first = start({ rules: rules2 });
  replay(first, 1, 4);
  const state = first.snapshot();
  t.throws(() => start({ state }), { message: /^reckoned by cost table \w{64}, and this program has \w{64}$/ });
  const restored = start({ rules: rules2, state });
  t.deepEqual(replay(restored, 5), wanted.slice(4));
  t.is(hashOf(restored), hashOf(whole));
});

test("a change of rules gives up an upgrade in progress, with or without a restart", (t) => {
  const stateMachine = start({});
  let index = 0;
  const step = (one: StateMachine, payload: Uint8Array): string => {
    const decoded = decodeOutcome(one.apply(payload, 1, ++index));
    return decoded.ok ? decoded.outcome.text : decoded.reason;
  };
  const upgrade = publish("wide", wide("migrate table rows (n : Nat) = slowly(n)\n"));
  const fill = { kind: "call", module: "wide", command: "fill", args: [], gasLimit: 99_000, expect: [] } as const;
  t.regex(step(stateMachine, publish("wide", wide(""))), /^Published wide/);
  t.regex(step(stateMachine, encodeContractCommand(fill)), /^\(\) for/);
  t.regex(step(stateMachine, upgrade), /^Turned \d+ of 40 rows/);
  stateMachine.changeRules(rules2);
  const restored = start({ rules: rules2, state: stateMachine.snapshot() });
  t.regex(step(stateMachine, encodeContractCommand(fill)), /^\(\) for/, "the rows are open again");
  for (let round = 0; round < 4; round++) {
    const text = step(stateMachine, upgrade);
    t.regex(text, round < 3 ? /^Turned \d+ of 40 rows/ : /^Published wide/);
    t.is(step(restored, upgrade), text);
    t.is(hashOf(restored), hashOf(stateMachine));
  }
});

test("types name values from rules 2 on, and rules 1 refuse their modules as before", (t) => {
  let index = 0;
  const step = (one: StateMachine, payload: Uint8Array): string => {
    const decoded = decodeOutcome(one.apply(payload, 1, ++index));
    return decoded.ok ? decoded.outcome.text : decoded.reason;
  };
  const money = readFileSync(new URL("../../hopper/std/money.hop", import.meta.url), "utf8");
  const tagged = "module tagged\ndata Tag (A : Type) = Tag\nfn f (t : Tag(1)) -> Nat = 1\n";
  const evidence = "module evidence\nproc f (p : Principal, by : Auth(p)) -> () = ()\n";
  const coin = readFileSync(new URL("../../hopper/std/coin.hop", import.meta.url), "utf8");
  const stateMachine = start({});
  const refused = [
    ["std/money", money, "8:17: a type parameter is Data, Asset, Local or Type, and 21 more"],
    ["tagged", tagged, "3:15: this is not a type"],
    ["evidence", evidence, "2:29: Auth takes no arguments, not 1, and 1 more"],
  ] as const;
  for (const [path, source, text] of refused)
    t.is(step(stateMachine, publish(path, source)), `Error: module ${path} does not check at ${text}`);
  t.regex(step(stateMachine, publish("std/coin", coin)), /^Published std\/coin/);
  stateMachine.changeRules(rulesOf(2));
  t.regex(step(stateMachine, publish("std/coin", coin)), /^Fault ModuleExists/, "its hash is the same");
  t.regex(step(stateMachine, publish("std/money", money)), /^Published std\/money/);
  t.regex(step(stateMachine, publish("evidence", evidence)), /^Published evidence/);
  const decoded = decodeOutcome(stateMachine.query(Buffer.from('std/money\nmain(key("ann")).name')));
  t.regex(decoded.ok ? decoded.outcome.text : decoded.reason, /^"main" for/);
  const restored = start({ rules: rulesOf(2), state: stateMachine.snapshot() });
  const user = "module user\nuse std/money (Unit, Coin)\nfn f (u : Unit, c : Coin(u)) -> Coin(u) = c\n";
  t.is(step(restored, publish("user", user)), step(stateMachine, publish("user", user)));
  t.is(hashOf(restored), hashOf(stateMachine));
});

test("unknown rules are reported in one line", (t) => {
  t.is(rulesOf(1), rules1);
  t.throws(() => rulesOf(8), {
    message: "the log needs rules 8, and this program knows up to 7: install a newer version of Juno",
  });
});
