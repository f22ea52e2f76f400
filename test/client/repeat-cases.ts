/** A client's repeats on a full link, as plain functions that throw: retry.test.ts runs them, and so do the mutants. */
import assert from "node:assert/strict";
import * as sender from "../../actors/sender.ts";
import { approve } from "../../cli/members/change/change-file.ts";
import { changeOf } from "../../cli/members/change/steps.ts";
import { scaledLimits } from "../../client/client.ts";
import { addRequest, createPending, dropRequest, type Pending } from "../../client/core/pending.ts";
import { createRetry, dueRequests, needsCopies, type Retry, startSilence } from "../../client/core/retry.ts";
import { newestOf } from "../../client/core/state.ts";
import { dueWitness } from "../../client/core/witnesses.ts";
import { newestRules } from "../../hopper/ir/rules.ts";
import { nobleEngine } from "../../pools/noble.ts";
import { type KeyPair, publicKeyOf } from "../../pools/public-key.ts";
import { encodeTrailer, tagAt } from "../../wire/answer-trailer.ts";
import { leafHash } from "../../wire/chain.ts";
import { encodeChange, type Step } from "../../wire/change.ts";
import { commandWriter } from "../../wire/command-writer.ts";
import { changerIdOf } from "../../wire/configuration.ts";
import { encodeSigned } from "../../wire/envelope.ts";
import { seal } from "../../wire/signature-input.ts";
import type { Body, ClientId, LogIndex, NodeId, RequestId } from "../../wire/types.ts";
import { type Client, connect, createClient, receive, sendWishes } from "../sim/client.ts";
import { adminName, nodeName, simGenesis, simMembers } from "../sim/cluster.ts";
import { idealCrypto, realCrypto, type SimCrypto, seedFor } from "../sim/crypto.ts";
import { createSchedule } from "../sim/schedule.ts";
import { createChangeLog } from "./change-log.ts";

const first = 1 as RequestId;
const second = 2 as RequestId;

/** A client that has sent one command of this size at time 0. */
function waitingFor(bytes: number, maxMs = 2000): { pending: Pending; retry: Retry } {
  const pending = createPending({ requestsMax: 10, bytesMax: 1e6 });
  const retry = createRetry({ minMs: 2000, maxMs, lateMs: 250, chunkRequestsMax: 10, chunkBytesMax: 1e6 });
  startSilence(retry, 0);
  addRequest(pending, first, new Uint8Array(bytes), 0);
  return { pending, retry };
}

/** A client of four validators sends two large commands, and gets no answer for `ms`. `sentTo` has the receiver of each copy. */
function sendLarge(id: number, ms: number, crypto: SimCrypto = idealCrypto()): { client: Client; sentTo: NodeId[] } {
  const members = simMembers(crypto, 4, 4, true);
  const schedule = createSchedule();
  const nodes = [...members.validators.keys()];
  const sentTo: NodeId[] = [];
  const payload = new Uint8Array(60_000);
  const client = createClient({
    ...{ id: id as ClientId, crypto, members, nodes, schedule, limits: scaledLimits() },
    ...{ readsPaths: false, followsMembers: true, recordMs: undefined },
    transmit: (node, frame) => sentTo.push(...Array(Math.floor(frame.length / payload.length)).fill(node)),
  });
  for (const node of nodes) connect(client, node);
  // As if the validators had said which numbers are used.
  Object.assign(client.core.pump.signing?.numbering ?? {}, { isReady: true });
  sendWishes(
    client,
    [1, 2].map(() => ({ payload, onEnd: () => undefined })),
    false,
  );
  while (schedule.now() < ms) schedule.step();
  return { client, sentTo };
}

/** The first witnesses of four late commands, sorted. All followers are skipped, and those with higher ids for longer. */
function nextWitnesses({ core }: Client): (NodeId | undefined)[] {
  const { witnesses } = core;
  for (const node of [1, 2, 3] as NodeId[]) witnesses.skippedUntil.set(node, 10_000 * node);
  const chosen = [1, 2, 3, 4].map(() => {
    witnesses.nodes = [];
    return dueWitness(witnesses, core, 300);
  });
  return chosen.toSorted();
}

/** A validator's sender learns of a new leader, while the client's commands have found no room in its relays. */
function nameLeader(client: Client, self: NodeId, leader: NodeId): void {
  const { members, crypto } = client;
  const sign = (input: Uint8Array): Uint8Array => crypto.engine.sign(input, seedFor(nodeName(self)));
  const config = { cluster: members.cluster, hash: members.hash, self, inForce: members, electionTimeoutMs: 1000 };
  const state = sender.start(config, { sign, transmit: () => undefined, now: () => 0 });
  for (const { mail } of sender.receive(state, { kind: "leader", leader, clients: [client.id] }))
    if (mail.kind === "reply") receive(client, self, mail.frame);
}

function receiveFrom(client: Client, node: NodeId, body: Body): void {
  const { members, crypto } = client;
  const sign = (input: Uint8Array): Uint8Array => crypto.engine.sign(input, seedFor(nodeName(node)));
  receive(client, node, seal(members.hash, body.$case, encodeSigned(members.cluster, node, body), sign));
}

/** Validators 0 and 1 send the result of the client's oldest command. */
function answerOldest(client: Client, leader: NodeId): void {
  const [oldest] = client.core.pending.requests;
  assert(oldest !== undefined);
  const [request, { command }] = oldest;
  const trailer = encodeTrailer(leader, [tagAt(leafHash(client.members.hash, command), 0)]);
  const results = [
    { request, index: 1 as LogIndex, outcome: Uint8Array.of(1) },
    { request: 0 as RequestId, index: 0 as LogIndex, outcome: trailer },
  ];
  for (const node of [0, 1] as NodeId[])
    receiveFrom(client, node, {
      $case: "commandResponse",
      value: { node, client: client.id, results, leading: false },
    });
}

function keyOf(name: string): KeyPair {
  const secretSeed = seedFor(name);
  return { secretSeed, publicKey: publicKeyOf(secretSeed) };
}

/** The validators to which a client repeats its open commands when it learns of this change. */
function repeatsAfter(step: Step): NodeId[] {
  const { client, sentTo } = sendLarge(0, 10, realCrypto(nobleEngine));
  const { cluster, configuration } = client.members;
  const keys = new Map(client.nodes.map((node) => [node, keyOf(nodeName(node))]));
  const log = createChangeLog(simGenesis(client.crypto, 4, 4, true), keys, nobleEngine);
  const approvers = [{ id: 1, name: adminName(1), key: keyOf(adminName(1)) }];
  const payload = encodeChange(approve(cluster, changeOf(configuration, [step]), approvers));
  const write = commandWriter(cluster, changerIdOf(0), (input) => nobleEngine.sign(input, seedFor(adminName(0))));
  assert.equal(log.submit(write(first, payload)), undefined);
  const node = 0 as NodeId;
  const fromIndex = client.members.origin.index;
  const { index } = log.newest().origin;
  const report = { configurationIndex: index, commitIndex: index, version: "0.2.0", rules: newestRules };
  sentTo.length = 0;
  receiveFrom(client, node, {
    $case: "configurationResponse",
    value: { node, fromIndex, proofs: log.proofsAfter(fromIndex), ...report },
  });
  assert.equal(newestOf(client.core).configuration.index, index);
  return [...new Set(sentTo)];
}

export const repeatCases: Readonly<Record<string, () => void>> = {
  "only the first repeat of a large command leaves out the validators that have it": () => {
    for (const [bytes, copies] of [
      [4096, [true, true]],
      [4097, [false, true]],
    ] as const) {
      const { pending, retry } = waitingFor(bytes);
      const due = [2000, 4000].flatMap((now) =>
        dueRequests(retry, pending, now).requests.map((request) => needsCopies(pending, request)),
      );
      assert.deepEqual(due, copies);
    }
  },
  "the silence before a repeat grows with the size of the command": () => {
    const { pending, retry } = waitingFor(32 * 1024, 15_000);
    assert.deepEqual(dueRequests(retry, pending, 2999).requests, []);
    assert.deepEqual(dueRequests(retry, pending, 3000).requests, [first]);
  },
  "different clients begin with different validators": () => {
    assert.deepEqual(
      [0, 1, 2, 3].map((id) => sendLarge(id, 10).sentTo[0]),
      [0, 1, 2, 3],
    );
  },
  "a client sends its late command to a new leader as soon as f+1 validators name it": () => {
    const { client, sentTo } = sendLarge(0, 500);
    const leader = 3 as NodeId;
    sentTo.length = 0;
    for (const node of [0, 1] as NodeId[]) nameLeader(client, node, leader);
    assert.deepEqual(sentTo, [leader]);
  },
  "the client's other open commands go to that leader at the next agreement": () => {
    const { client, sentTo } = sendLarge(0, 500);
    const leader = 3 as NodeId;
    for (const node of [0, 1] as NodeId[]) nameLeader(client, node, leader);
    sentTo.length = 0;
    answerOldest(client, leader);
    assert.equal(client.open.size, 1);
    assert.deepEqual(sentTo, [leader]);
  },
  "after a change, a client repeats its commands only if the validators differ": () => {
    assert.deepEqual(repeatsAfter({ $case: "remove", value: { role: "client", id: 3 } }), []);
    assert.deepEqual(repeatsAfter({ $case: "remove", value: { role: "validator", id: 3 } }), [0, 1, 2, 3]);
  },
  "a silence begins no earlier than the first send of the oldest open request": () => {
    const { pending, retry } = waitingFor(100);
    addRequest(pending, second, new Uint8Array(100), 1500);
    // As after the answer to a late request, which ends no silence.
    dropRequest(pending, first);
    assert.deepEqual(dueRequests(retry, pending, 3499).requests, []);
    assert.deepEqual(dueRequests(retry, pending, 3500).requests, [second]);
  },
  "if all followers were slow witnesses, a flood goes to the f+1 that were the least slow": () => {
    assert.deepEqual(nextWitnesses(sendLarge(0, 300).client), [1, 1, 2, 2]);
  },
  "without a flood, only the least slow witness keeps its turn": () => {
    const { client } = sendLarge(0, 300);
    dropRequest(client.core.pending, client.core.pending.lastRequest as RequestId);
    assert.deepEqual(nextWitnesses(client), [1, 1, 1, 1]);
  },
};
