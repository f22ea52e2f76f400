/** A reader that knows only the genesis meets two sequences of changes, since old validators' keys were stolen. */
import test from "ava";
import { signCard } from "../../cli/members/change/card.ts";
import { approve } from "../../cli/members/change/change-file.ts";
import { changeOf, stepsToAdd } from "../../cli/members/change/steps.ts";
import { renderGenesis } from "../../config/files/genesis-file.ts";
import { checksFor } from "../../pools/change-checks.ts";
import { loadEngine } from "../../pools/engine.ts";
import { generateKeyPair } from "../../pools/public-key.ts";
import { sha256 } from "../../pools/sha256.ts";
import { membersByProofs, membersOf, withConfiguration } from "../../sdk/members.ts";
import { encodeChange, type Step } from "../../wire/change.ts";
import { commandWriter } from "../../wire/command-writer.ts";
import { changerIdOf, inForceAtFirst } from "../../wire/configuration.ts";
import { configurationFileOf } from "../../wire/configuration-json.ts";
import { encodeSigned } from "../../wire/envelope.ts";
import { ConfigurationProof } from "../../wire/gen/juno.ts";
import { clusterIdOf } from "../../wire/genesis.ts";
import {
  addCommitted,
  askFrom,
  conflictText,
  createProvenChanges,
  followPassedProofs,
  newestConfirmed,
  receiveProofs,
  successorOf,
} from "../../wire/proven-changes.ts";
import { seal } from "../../wire/signature-input.ts";
import type { Genesis, LogIndex, NodeId, RequestId } from "../../wire/types.ts";
import { type ChangeLog, createChangeLog } from "../client/change-log.ts";

const engine = await loadEngine("sodium");
const keys = new Map([0, 1, 2, 3, 4, 5, 6].map((id) => [id as NodeId, generateKeyPair()]));
const keyOf = (id: number) => keys.get(id as NodeId) ?? generateKeyPair();
const admin = generateKeyPair();
const genesis: Genesis = {
  name: "two-logs",
  validators: [0, 1, 2, 3].map((id) => ({ id, name: `node${id}`, publicKey: keyOf(id).publicKey })),
  clients: [],
  admins: [{ id: 0, name: "ada", publicKey: admin.publicKey }],
};
const cluster = clusterIdOf(sha256, genesis);

function signed(log: ChangeLog, steps: readonly Step[]): Uint8Array {
  const write = commandWriter(cluster, changerIdOf(0), (message) => engine.sign(message, admin.secretSeed));
  return write(1 as RequestId, encodeChange(approve(cluster, changeOf(log.newest().configuration, steps), [])));
}

function submit(log: ChangeLog, ...commands: Uint8Array[]): void {
  for (const command of commands) {
    const refusal = log.submit(command);
    if (refusal !== undefined) throw new Error(refusal);
  }
}

const readOnly = (value: string): Step => ({ $case: "readOnly", value });

/** New nodes take the place of three of the four validators. */
function replaceThree(log: ChangeLog): void {
  const cards = [4, 5, 6].map((id) => {
    const member = { id, name: `node${id}`, peers: "tcp://127.0.0.1:1", clients: "tcp://127.0.0.1:2" };
    return signCard(cluster, "standby", member, keyOf(id));
  });
  const added = stepsToAdd(log.newest().configuration, cards, false);
  if (!added.ok) throw new Error(added.reason);
  submit(
    log,
    signed(log, [...added.value, { $case: "join", value: { join: [4, 5, 6], leave: [0, 1, 2], ready: [] } }]),
  );
  for (const id of [4, 5, 6]) {
    const refusal = log.ready(id as NodeId, keyOf(id));
    if (refusal !== undefined) throw new Error(refusal);
  }
}

/** What a node that has this log answers. */
function answer(log: ChangeLog, id: number, fromIndex: number): Uint8Array {
  const node = id as NodeId;
  const index = fromIndex as LogIndex;
  const value = {
    ...{ node, fromIndex: index, proofs: log.proofsAfter(index), configurationIndex: log.newest().configuration.index },
    ...{ commitIndex: 99 as LogIndex, version: "0.2.0", rules: 1 },
  };
  const text = encodeSigned(cluster, node, { $case: "configurationResponse", value });
  return seal(sha256, "configurationResponse", text, (input) => engine.sign(input, keyOf(id).secretSeed));
}

function reader() {
  const changes = createProvenChanges(sha256, checksFor(cluster), inForceAtFirst(genesis, cluster));
  /** Asks a node as readers do. */
  const ask = (log: ChangeLog, id: number) => {
    for (let from: LogIndex | undefined = askFrom(changes); from !== undefined;)
      from = receiveProofs(changes, id as NodeId, answer(log, id, from))?.askAgainFrom;
  };
  const newest = () => changes.newest.inForce;
  return { changes, ask, newest };
}

test("a reader follows the longest sequence, and may store what f+1 present validators have", (t) => {
  const log = createChangeLog(genesis, keys, engine);
  submit(log, signed(log, [readOnly("why")]));
  const early = log.newest();
  const late = createChangeLog(genesis, keys, engine);
  for (const { entry } of log.proofsAfter(0 as LogIndex)) submit(late, entry?.command ?? new Uint8Array());
  replaceThree(log);
  const { changes, ask, newest } = reader();
  ask(late, 0);
  t.deepEqual(newest(), early);
  for (const id of [4, 4, 1]) ask(log, id);
  t.deepEqual(newest(), log.newest());
  t.is(newestConfirmed(changes), changes.trusted, "one validator may lie, and another one is none any more");
  ask(late, 3);
  t.deepEqual(newest(), log.newest(), "a node that is behind takes nothing back");
  ask(log, 5);
  t.deepEqual(newestConfirmed(changes).inForce, log.newest());
});

test("an answer that is passed on confirms only with its node's signature, which is checked once", (t) => {
  const log = createChangeLog(genesis, keys, engine);
  const checks = checksFor(cluster);
  let checkCount = 0;
  const verify: typeof checks.verify = (...given) => {
    checkCount++;
    return checks.verify(...given);
  };
  const changes = createProvenChanges(sha256, { ...checks, verify }, inForceAtFirst(genesis, cluster));
  followPassedProofs(changes, answer(log, 0, 0));
  t.is(checkCount, 0, "an answer without changes confirms nothing");

  submit(log, signed(log, [readOnly("why")]));
  const first = answer(log, 0, 0);
  const second = answer(log, 1, 0);
  const forged = Uint8Array.from(second).fill(0, -32);
  for (const frame of [first, first, forged, forged]) followPassedProofs(changes, frame);
  t.is(newestConfirmed(changes), changes.trusted);
  followPassedProofs(changes, second);
  t.deepEqual(newestConfirmed(changes).inForce, log.newest());

  checkCount = 0;
  for (const frame of [first, second]) followPassedProofs(changes, frame);
  t.is(checkCount, 0);
  const { report } = receiveProofs(changes, 1 as NodeId, forged) ?? t.fail();
  t.is(report, undefined, "a report needs the signature of a node that has confirmed, too");
});

test("of two successors the one counts that its own validators confirm, whichever comes first", (t) => {
  // The same signed changes after other entries: present validators have not signed this log.
  const [log, stolen] = [0, 1].map((history) => createChangeLog(genesis, keys, engine, history));
  if (log === undefined || stolen === undefined) return t.fail();
  replaceThree(log);
  submit(stolen, ...log.proofsAfter(0 as LogIndex).map(({ entry }) => entry?.command ?? new Uint8Array()));
  t.notDeepEqual(stolen.newest().origin.hash, log.newest().origin.hash);
  const { changes, ask, newest } = reader();
  for (const id of [0, 1, 2]) ask(stolen, id);
  t.deepEqual(newest(), stolen.newest(), "nothing contradicts it yet");
  t.is(newestConfirmed(changes), changes.trusted);
  for (const id of [4, 5]) ask(log, id);
  t.deepEqual(newest(), log.newest());
  for (const id of [0, 1, 2]) ask(stolen, id);
  t.deepEqual(newest(), log.newest());
  t.is(changes.conflict, undefined);
});

test("a reader of the log learns where a configuration ends, and that its log is not the cluster's", (t) => {
  const [log, stolen] = [0, 1].map((history) => createChangeLog(genesis, keys, engine, history));
  if (log === undefined || stolen === undefined) return t.fail();
  submit(log, signed(log, [readOnly("why")]));
  submit(stolen, signed(stolen, [readOnly("why")]));
  const first = inForceAtFirst(genesis, cluster);
  const { changes, ask } = reader();
  // The last entry that this reader has got from the log.
  const [proof] = stolen.proofsAfter(0 as LogIndex);
  if (proof === undefined) return t.fail();
  addCommitted(changes, first, proof);
  t.is(successorOf(changes, stolen.newest()), undefined, "nothing contradicts it yet");
  for (const id of [0, 1]) ask(log, id);
  t.deepEqual(successorOf(changes, first), log.newest());
  t.is(successorOf(changes, stolen.newest()), "other");
  return undefined;
});

test("if validators confirm both, the reader stops and shows both", (t) => {
  const [log, other] = [0, 1].map((history) => createChangeLog(genesis, keys, engine, history));
  if (log === undefined || other === undefined) return t.fail();
  submit(log, signed(log, [readOnly("one")]));
  submit(other, signed(other, [readOnly("other")]));
  const { changes, ask } = reader();
  for (const id of [0, 1]) ask(log, id);
  t.is(changes.conflict, undefined);
  for (const id of [2, 3]) ask(other, id);
  t.deepEqual(changes.conflict, [log.newest(), other.newest()]);
  const text = changes.conflict === undefined ? "" : conflictText(changes.conflict);
  for (const { origin } of [log.newest(), other.newest()])
    t.true(text.includes(Buffer.from(origin.hash).toString("hex")));
});

test("stolen keys cannot fill the reader's memory, nor hide the confirmed successor", (t) => {
  const { changes, ask, newest } = reader();
  const log = createChangeLog(genesis, keys, engine);
  submit(log, signed(log, [readOnly("why")]));
  for (const id of [0, 1]) ask(log, id);
  for (let history = 1; history < 20; history++) {
    const other = createChangeLog(genesis, keys, engine, history);
    submit(other, signed(other, [readOnly("why")]));
    receiveProofs(changes, 3 as NodeId, answer(other, 3, 0));
  }
  t.deepEqual(newest(), log.newest());
  t.true(changes.all.size <= 6);
});

test("a reader with a configuration of its own refuses other changes, and follows true ones afterwards", (t) => {
  const [log, stolen] = [0, 1].map((history) => createChangeLog(genesis, keys, engine, history));
  if (log === undefined || stolen === undefined) return t.fail();
  submit(log, signed(log, [readOnly("why")]));
  const own = log.newest();
  replaceThree(log);
  for (const reason of ["forged", ""]) submit(stolen, signed(stolen, [readOnly(reason)]));
  const file = withConfiguration(JSON.parse(renderGenesis(genesis)), configurationFileOf(cluster, own));
  const newestBy = (from: ChangeLog, ids: number[]) => {
    const members = membersOf(
      file,
      ids.map((id) => Buffer.from(answer(from, id, 0)).toString("base64")),
    );
    return members.ok ? members.value.configurations.at(-1)?.origin : members.reason;
  };
  t.deepEqual(newestBy(log, []), own.origin);
  t.regex(String(newestBy(stolen, [0, 1, 2])), /contradict your configuration of entry/);
  t.deepEqual(newestBy(log, [4, 5]), log.newest().origin);
  t.deepEqual(newestBy(log, [4, 5]), log.newest().origin);
});

test("bare proofs can neither hide nor replace the changes that a reader knows", (t) => {
  const [log, stolen] = [createChangeLog(genesis, keys, engine), createChangeLog(genesis, keys, engine, 1)];
  for (const one of [log, stolen]) replaceThree(one);
  const base64Of = (bytes: Uint8Array) => Buffer.from(bytes).toString("base64");
  const proofsOf = (from: ChangeLog) =>
    from.proofsAfter(0 as LogIndex).map((one) => base64Of(ConfigurationProof.encode(one).finish()));
  const reused = JSON.parse(renderGenesis(genesis));
  membersOf(
    reused,
    [4, 5].map((id) => base64Of(answer(log, id, 0))),
  );
  for (const file of [reused, withConfiguration(reused, configurationFileOf(cluster, log.newest()))]) {
    const newestBy = (proofs: string[]) => {
      const members = membersByProofs(file, proofs);
      return members.ok ? members.value.configurations.at(-1)?.origin : members.reason;
    };
    for (const count of [0, 1, undefined]) t.deepEqual(newestBy(proofsOf(log).slice(0, count)), log.newest().origin);
    t.regex(String(newestBy(proofsOf(stolen))), /contradict your configuration/);
  }
});
