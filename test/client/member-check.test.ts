/** When a call with a name has to wait for the validators. The clocks are the test's. */
import test from "ava";
import { limitsDefault } from "../../client/client.ts";
import { createIdentity } from "../../client/core/identity.ts";
import { leaseMs, renewMs } from "../../client/core/member-check.ts";
import type { Event } from "../../client/core/protocol.ts";
import { addQuery, createQuery, forgetQuery } from "../../client/core/queries.ts";
import { createState } from "../../client/core/state.ts";
import { step } from "../../client/core/step.ts";
import { encodeMembersIndex } from "../../wire/members-question.ts";
import type { ClientId, NodeId } from "../../wire/types.ts";
import { clientName, simMembers } from "../sim/cluster.ts";
import { idealCrypto, seedFor } from "../sim/crypto.ts";

/** A client whose one validator has shown its proofs. Each function returns the number of calls that may go on. */
function connectedClient() {
  const crypto = idealCrypto();
  const members = simMembers(crypto, 1, 1, true);
  const { cluster, hash, checks } = members;
  const client = 0 as ClientId;
  const node = 0 as NodeId;
  const identity = createIdentity(cluster, client, hash, (input) => crypto.engine.sign(input, seedFor(clientName(0))));
  const clock = { sleptMs: 0, now: 0 };
  const state = createState({
    ...{ cluster, client, hash, verify: crypto.engine.verify, inForce: members, trust: undefined, dialed: 1 },
    limits: limitsDefault,
    greeting: identity.hello,
    key: { identity, clockMicros: () => 1_800_000_000_000_000 + (clock.now + clock.sleptMs) * 1000 },
    poll: { checks, ask: identity.askConfiguration },
  });
  const handle = (event: Event, now: number): number => {
    clock.now = now;
    return step(state, event, now).filter(({ kind }) => kind === "membersKnown").length;
  };
  handle({ kind: "opened", node }, 0);
  state.poller?.answered.add(node);
  const answer = (now: number, index = 0): number => {
    const query = state.memberCheck.open?.query;
    if (query === undefined || state.queries === undefined) throw new Error("no question is open");
    forgetQuery(state.queries, query);
    state.queries.emit({ kind: "answered", query, answer: { index, outcome: encodeMembersIndex(index), nodes: [0] } });
    return handle({ kind: "tick" }, now);
  };
  const call = (now: number): number => handle({ kind: "members", wait: {} }, now);
  return { call, answer, clock, state, isAsking: () => state.memberCheck.open !== undefined };
}

test("an answer serves calls for the lease, which counts from the question", (t) => {
  const { call, answer } = connectedClient();
  t.is(call(0), 0);
  t.is(answer(500), 1);
  t.deepEqual([call(leaseMs - 1), call(leaseMs), call(leaseMs + 1)], [1, 0, 0]);
  t.is(answer(leaseMs + 2), 2);
});

test("a busy caller asks ahead, and does not wait", (t) => {
  const { call, answer, isAsking } = connectedClient();
  call(0);
  answer(1);
  t.deepEqual([call(renewMs - 1), isAsking()], [1, false]);
  t.deepEqual([call(renewMs), isAsking()], [1, true]);
  answer(renewMs + 1);
  t.is(call(leaseMs + 1), 1);
});

test("an answer that was held back serves only the calls that began near its question", (t) => {
  const { call, answer } = connectedClient();
  t.deepEqual([call(0), call(leaseMs - 1), call(3000)], [0, 0, 0]);
  t.is(answer(4000), 2);
  t.is(answer(4001), 1);
});

test("a sleep of the machine ends the lease, and a wall clock that is set back does not prolong it", (t) => {
  const { call, answer, clock } = connectedClient();
  call(0);
  answer(1);
  clock.sleptMs = 60_000;
  t.is(call(2), 0);
  t.is(answer(3), 1);
  clock.sleptMs = 0;
  t.is(call(2 + leaseMs), 0);
  t.is(answer(3 + leaseMs), 1);
});

test("calls wait for the proof of a change that the answer names", (t) => {
  const { call, answer } = connectedClient();
  call(0);
  t.is(answer(1, 7), 0);
  t.is(call(2), 0);
});

test("the question goes ahead of the caller's waiting queries, which keep their order", (t) => {
  const { call, state } = connectedClient();
  const { queries, memberCheck } = state;
  if (queries === undefined) throw new Error("the client has no key");
  const backlog = [1, 2, 3].map((byte) => createQuery(Uint8Array.of(byte)));
  for (const query of backlog) addQuery(queries, query);
  call(0);
  t.deepEqual([...queries.waiting], [memberCheck.open?.query, ...backlog]);
});
