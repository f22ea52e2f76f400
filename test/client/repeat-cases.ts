/** A client's repeats on a full link, as plain functions that throw: retry.test.ts runs them, and so do the mutants. */
import assert from "node:assert/strict";
import * as sender from "../../actors/sender.ts";
import { scaledLimits } from "../../client/client.ts";
import { addRequest, createPending, dropRequest, type Pending } from "../../client/core/pending.ts";
import { createRetry, dueRequests, needsCopies, type Retry, startSilence } from "../../client/core/retry.ts";
import type { ClientId, NodeId, RequestId } from "../../wire/types.ts";
import { type Client, connect, createClient, receive, sendWishes } from "../sim/client.ts";
import { nodeName, simMembers } from "../sim/cluster.ts";
import { idealCrypto, seedFor } from "../sim/crypto.ts";
import { createSchedule } from "../sim/schedule.ts";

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
function sendLarge(id: number, ms: number): { client: Client; sentTo: NodeId[] } {
  const crypto = idealCrypto();
  const members = simMembers(crypto, 4, 4);
  const schedule = createSchedule();
  const nodes = [...members.validators.keys()];
  const sentTo: NodeId[] = [];
  const payload = new Uint8Array(60_000);
  const client = createClient({
    ...{ id: id as ClientId, crypto, members, nodes, schedule, limits: scaledLimits() },
    ...{ readsPaths: false, followsMembers: false, recordMs: undefined },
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

/** A validator's sender learns of a new leader, while the client's commands have found no room in its relays. */
function nameLeader(client: Client, self: NodeId, leader: NodeId): void {
  const { members, crypto } = client;
  const sign = (input: Uint8Array): Uint8Array => crypto.engine.sign(input, seedFor(nodeName(self)));
  const config = { cluster: members.cluster, hash: members.hash, self, inForce: members, electionTimeoutMs: 1000 };
  const state = sender.start(config, { sign, transmit: () => undefined, now: () => 0 });
  for (const { mail } of sender.receive(state, { kind: "leader", leader, clients: [client.id] }))
    if (mail.kind === "reply") receive(client, self, mail.frame);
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
  "a silence begins no earlier than the first send of the oldest open request": () => {
    const { pending, retry } = waitingFor(100);
    addRequest(pending, second, new Uint8Array(100), 1500);
    // As after the answer to a late request, which ends no silence.
    dropRequest(pending, first);
    assert.deepEqual(dueRequests(retry, pending, 3499).requests, []);
    assert.deepEqual(dueRequests(retry, pending, 3500).requests, [second]);
  },
};
