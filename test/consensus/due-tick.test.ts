/** docs/internals/elections.md, Waiting. A turn is 10 ticks, and a rank is 3. One term has failed, so waits are twice as long. */
import test from "ava";
import type { Config, State } from "../../consensus/state.ts";
import { step } from "../../consensus/step.ts";
import type { NodeId } from "../../wire/types.ts";
import {
  append,
  type Claims,
  core,
  greetAll,
  ping,
  proof,
  requestVote,
  ticks,
  timeout,
  timeoutCertificate,
  validatorsOf,
} from "./bench.ts";

const timers = { electionTimeoutTicksMin: 40, electionTimeoutTicksMax: 40 };

/** A node that has been seeking, a turn after it entered term `count`, in which each node's rank is its id. The waits begin now. */
function entered(self: number, count = 7, changes: Partial<Config> = {}): State {
  const ids = Array.from({ length: count }, (_, id) => id);
  const state = greetAll(core({ ...timers, self: self as NodeId, ...changes }, validatorsOf(...ids)));
  ticks(state, 20);
  const peer = (self + 1) % count;
  step(state, ping(count, peer, { proof: { $case: "timeout", value: timeoutCertificate(count) } }));
  step(state, { kind: "disconnected", node: peer as NodeId });
  ticks(greetAll(state), 10);
  return state;
}

type Pings = Readonly<Record<number, Claims>>;

/** Ticks until the node votes, for itself or another, while these pings arrive again and again. */
function ticksUntilVote(state: State, pings: Pings): number {
  const from = state.tick;
  while (state.tick - from < 1000) {
    for (const [node, claims] of Object.entries(pings)) step(state, ping(state.term, Number(node), claims));
    if (state.vote !== undefined) break;
    ticks(state, 1);
  }
  return state.tick - from;
}

/** How long node 6 holds the request of a candidate. */
function voterWait(candidate: number, pings: Pings = {}): number {
  const state = entered(6);
  step(state, requestVote(7, candidate));
  return ticksUntilVote(state, pings);
}

const hears = { hears: true };
const hub = { hears: true, hub: true };

test("a candidate waits a short delay for each lower rank if none of them is heard, but at most a turn", (t) => {
  t.deepEqual(
    [0, 1, 2, 3, 4, 5].map((candidate) => voterWait(candidate)),
    [0, 6, 12, 18, 20, 20],
  );
  t.is(voterWait(1, { 1: hub, 2: hub }), 6, "later ranks make no difference");
});

test("a candidate waits a turn if a lower rank is heard, and another for each hub among those", (t) => {
  t.is(voterWait(1, { 0: {} }), 20);
  t.is(voterWait(3, { 0: {}, 1: {}, 2: {} }), 20);
  t.is(voterWait(3, { 0: hub, 1: {}, 2: {} }), 40);
  t.is(voterWait(3, { 0: hub, 1: {}, 2: hub }), 60);
});

test("a candidate waits as long as its voters do", (t) => {
  const later = { 3: hears, 4: hears, 5: hears, 6: hears };
  t.is(ticksUntilVote(entered(2), later), 12);
  t.is(ticksUntilVote(entered(2), { ...later, 0: {} }), 20);
  t.is(ticksUntilVote(entered(2), { ...later, 0: hub, 1: hub }), 60);
});

test("a voter counts itself as heard, and keeps its vote if it turns out to be a hub in that time", (t) => {
  const holding = (): State => {
    const state = entered(0);
    step(state, requestVote(7, 1));
    return state;
  };
  t.is(ticksUntilVote(holding(), {}), 20);
  const state = holding();
  ticks(state, 19);
  ticksUntilVote(state, { 1: hears, 2: hears, 3: hears, 4: hears });
  t.is(Number(state.vote?.candidate), 0);
});

test("a node that becomes a hub late counts its wait from then, so the ranks keep their order after a repair", (t) => {
  const state = entered(2);
  ticks(state, 70);
  t.is(ticksUntilVote(state, { 3: hears, 4: hears, 5: hears, 6: hears }), 12);
});

test("voters that started at different times agree on when rank 1 is due, so a late rank 0 cannot split their votes", (t) => {
  const waits = [1, 5, 30].map((ticksSinceStart) => {
    const state = greetAll(core({ ...timers, self: 3 as NodeId }));
    ticks(state, ticksSinceStart);
    step(state, requestVote(4, 1));
    return ticksUntilVote(state, {});
  });
  t.deepEqual(waits, [16, 16, 16]);
});

test("the only hub of 22 nodes stands long before the timer fires, although it has the last rank", (t) => {
  const state = entered(21, 22, { candidateDelayTicks: 40 });
  const others = Object.fromEntries(Array.from({ length: 21 }, (_, node) => [node, hears]));
  t.is(ticksUntilVote(state, others), 20);
  t.is(state.askedTick, undefined);
});

test("a node that has only joined the others agrees with them on when a candidate is due, term after term", (t) => {
  const follower = (silentTicks: number): State => {
    const state = greetAll(core({ ...timers, electionTimeoutTicksMax: 60 }));
    step(state, append(state, 1, 1, [], { proof: proof(1, 1) }));
    ticks(state, silentTicks);
    return state;
  };
  const timedOut = follower(60);
  const joined = follower(40);
  step(joined, timeout(2, 1));
  t.deepEqual([timedOut.stall !== undefined, joined.stall !== undefined], [true, false]);
  // Node 3 has rank 1 in these terms.
  const waits = [2, 6, 10].map((term) =>
    [timedOut, joined].map((state) => {
      step(state, requestVote(term, 3));
      return ticksUntilVote(state, {});
    }),
  );
  t.deepEqual(waits, [
    [10 + 6, 10 + 6],
    [10 + 9, 10 + 9],
    [10 + 12, 10 + 12],
  ]);
});
