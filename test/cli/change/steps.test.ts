/** The steps that commands send, what they say of them, and the risks that they name. */
import { bytesToHex } from "@noble/hashes/utils.js";
import test from "ava";
import { signCard } from "../../../cli/members/change/card.ts";
import { describeChange } from "../../../cli/members/change/describe.ts";
import { risksOf } from "../../../cli/members/change/risks.ts";
import * as steps from "../../../cli/members/change/steps.ts";
import { checksFor } from "../../../pools/change-checks.ts";
import { generateKeyPair } from "../../../pools/public-key.ts";
import { sha256 } from "../../../pools/sha256.ts";
import type { Put, Role, Step } from "../../../wire/change.ts";
import { configurationOf } from "../../../wire/configuration.ts";
import { clusterIdOf } from "../../../wire/genesis.ts";
import type { Checked, Configuration, Genesis } from "../../../wire/types.ts";

const keys = new Map<string, ReturnType<typeof generateKeyPair>>();
const keyOf = (name: string) => {
  const key = keys.get(name) ?? generateKeyPair();
  keys.set(name, key);
  return key;
};
const member = (name: string, id: number) => ({ id, name, publicKey: keyOf(name).publicKey });
const genesis: Genesis = {
  name: "books",
  validators: [0, 1, 2, 3].map((id) => member(`node${id}`, id)),
  clients: [member("shop", 0)],
  admins: [member("ada", 0), member("ben", 1), member("eve", 2)],
  threshold: undefined,
};
const cluster = clusterIdOf(sha256, genesis);
const checks = checksFor(cluster);
const first = configurationOf(genesis);

const card = (role: Role, name: string, id: number): Put => {
  const at = (port: number) => (role === "standby" ? `tcp://${name}:${port}` : "");
  return signCard(cluster, role, { id, name, peers: at(1), clients: at(2) }, keyOf(name));
};
const must = <T>(checked: Checked<T>): T => {
  if (checked.ok) return checked.value;
  throw new Error(checked.reason);
};
const after = (current: Configuration, made: Checked<Step[]>) => must(steps.checkSteps(checks, current, must(made)));
const said = (current: Configuration, made: Checked<Step[]>) =>
  describeChange(current, steps.changeOf(current, must(made)));
const hex = (name: string) => bytesToHex(keyOf(name).publicKey);
const everyone = new Set([0, 1, 2, 3, 4, 5]);

test("a node is added, and becomes a validator when it is caught up", (t) => {
  const add = steps.stepsToAdd(first, [card("standby", "node4", 4)], true);
  t.deepEqual(said(first, add), [
    `adds standby node4 with id 4, key ${hex("node4")}, at tcp://node4:1 for nodes and tcp://node4:2 for clients`,
    "node4 becomes a validator when caught up",
  ]);
  const next = after(first, add);
  t.deepEqual(next.joining, { join: [4], leave: [], ready: [] });
  t.deepEqual(risksOf(first, next, everyone), []);

  // Nodes that are added one after the other join together.
  const both = after(next, steps.stepsToAdd(next, [card("standby", "node5", 5)], true));
  t.deepEqual(both.joining?.join, [4, 5]);
  const waiting = after(first, steps.stepsToAdd(first, [card("standby", "node4", 4)], false));
  t.is(waiting.joining, undefined);
  t.deepEqual(after(waiting, steps.stepsToPromote(waiting, ["node4"])).joining?.join, [4]);
  // The removal of a node that is about to join cancels that.
  const removed = after(next, steps.stepsToRemove(next, "node", "node4"));
  t.deepEqual([removed.joining, removed.standbys], [undefined, []]);
  t.is(steps.freeId(removed, "node"), 5);
});

test("a node replaces a dead one", (t) => {
  const replace = steps.stepsToReplace(first, "node2", card("standby", "node4", 4));
  t.is(said(first, replace)[1], "node4 becomes a validator when caught up; node2 leaves then");
  const next = after(first, replace);
  t.deepEqual(risksOf(first, next, new Set([0, 1, 3])), []);
  t.deepEqual(risksOf(first, next, new Set([0, 1])), [
    "node2 and node3 do not answer: there is no quorum. Start node2",
  ]);
});

test("a removal names its risks", (t) => {
  const remove = steps.stepsToRemove(first, "node", "node0");
  t.deepEqual(said(first, remove), ["removes validator node0: its key is no longer accepted"]);
  const three = after(first, remove);
  t.deepEqual(risksOf(first, three, new Set([0, 2])), [
    "3 validators would remain: none of them may lie, instead of 1",
    "node1 and node3 do not answer: without node0 there is no quorum. Start node1",
  ]);
  const two = after(three, steps.stepsToRemove(three, "node", "node1"));
  t.deepEqual(risksOf(three, two, everyone), ["2 validators would remain: both are needed, and none may lie"]);
});

test("addresses of the genesis' validators are recorded, and can change", (t) => {
  const known = new Map([[1, { peers: "tcp://one:1", clients: "tcp://one:2" }]]);
  const recorded = after(first, { ok: true, value: steps.stepsForAddresses(first, known) });
  t.is(recorded.validators[1]?.peers, "tcp://one:1");
  t.deepEqual(steps.stepsForAddresses(recorded, known), []);
  t.deepEqual(said(recorded, steps.stepsToUpdate(recorded, "node1", { peers: "tcp://uno:1" })), [
    "validator node1 is at tcp://uno:1 for nodes",
  ]);
});

test("a rotated key needs its owner's consent to keep the owner's policies", (t) => {
  const put = (old?: string) =>
    signCard(
      cluster,
      "client",
      { id: 0, name: "shop", peers: "", clients: "" },
      keyOf("new"),
      old === undefined ? undefined : keyOf(old),
    );
  const say = (value: Put) => said(first, { ok: true, value: [{ $case: "put", value }] });
  t.deepEqual(say(put("shop")), [`client shop gets the key ${hex("new")} (the old key agreed)`]);
  t.deepEqual(say(put()), [`client shop gets the key ${hex("new")} (without the old key's consent)`]);
  t.like(steps.checkSteps(checks, first, [{ $case: "put", value: put("ada") }]), {
    reason: 'the old key of "shop" did not sign this replacement',
  });
});

test("a card with a new key does not undo a later change of its member", (t) => {
  const put = (role: Role, name: string) =>
    signCard(cluster, role, { id: 1, name, peers: "", clients: "" }, keyOf("new"), keyOf("node1"));
  const rotated = after(first, steps.stepsToRotate(first, put("validator", "node1")));
  t.deepEqual(rotated.validators[1]?.publicKey, keyOf("new").publicKey);
  const moved = after(first, steps.stepsToUpdate(first, "node1", { peers: "tcp://uno:1" }));
  for (const made of [
    steps.stepsToRotate(moved, put("validator", "node1")),
    steps.stepsToRotate(first, put("standby", "node1")),
    steps.stepsToRotate(first, put("validator", "node0")),
  ])
    t.regex(made.ok ? "" : made.reason, /name or address\. For a new card, on its machine: juno keys rotate node1$/);
});

for (const [what, made, reason] of [
  ["a name with a typo", steps.stepsToRemove(first, "node", "nod2"), /the names are node0, node1, node2, node3/],
  ["a name that is taken", steps.stepsToAdd(first, [card("client", "shop", 4)], true), /another --name/],
  ["a name that no folder can have", steps.stepsToAdd(first, [card("client", "../x", 4)], true), /must be 1 to 63/],
  ["the promotion of a validator", steps.stepsToPromote(first, ["node1"]), /node1 is a validator already/],
] as const)
  test(`refused with a way out: ${what}`, (t) => t.regex(made.ok ? "" : made.reason, reason));
