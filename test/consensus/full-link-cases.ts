/** The core's rules for full links, as plain functions that throw: parts.test.ts runs them, and so do the mutants. */
import assert from "node:assert/strict";
import { snapshotFormat } from "../../actors/applier/snapshot.ts";
import { reportPayload } from "../../cluster/replica/report-codec.ts";
import { answerBytesMin } from "../../consensus/answers.ts";
import { catchUp, createCatchUp, sessionOf } from "../../consensus/catch-up/catch-up.ts";
import { syncMs } from "../../consensus/catch-up/limits.ts";
import { removeBatch } from "../../consensus/pacing/command-pool.ts";
import type { Effect, Event } from "../../consensus/protocol.ts";
import { unrelayedClients } from "../../consensus/relay.ts";
import { nothingMore, type State } from "../../consensus/state.ts";
import { step } from "../../consensus/step.ts";
import { hashAtHand, lastHash, lastIndex } from "../../consensus/tail.ts";
import type { Entries } from "../../wire/entries.ts";
import { batchBytesMax } from "../../wire/limits.ts";
import type { Certificate, ClientId, LogIndex, NodeId } from "../../wire/types.ts";
import {
  append,
  certificate,
  chainAfter,
  commands,
  config,
  core,
  elect,
  following,
  genesis,
  greetAll,
  leading,
  messages,
  none,
  ticks,
  validatorsOf,
} from "./bench.ts";

const largeBytes = 60_000;

function large(entries: Entries): Entries {
  const starts = entries.starts.map((_, row) => row * largeBytes);
  const ends = starts.map((start) => start + largeBytes);
  return { ...entries, starts, ends, data: new Uint8Array(entries.count * largeBytes) };
}

/** The ticks that a batch's two rounds take, and the lag of each tick in the first one. */
type Rounds = { readonly first: number; readonly second?: number; readonly lag?: number };

const quick: Rounds = { first: 1 };
const slow: Rounds = { first: 20 };
const distant: Rounds = { first: 10, second: 5 };

function times<Item>(count: number, item: Item): Item[] {
  return Array(count).fill(item);
}

/** The leader commits a large batch. Returns true if the batch went in parts. */
function commitLarge(state: State, { first, second = 0, lag = 0 }: Rounds): boolean {
  const effects = step(state, { kind: "commands", entries: large(commands([lastIndex(state.tail) + 1])) });
  const certified = certificate(state.term, lastIndex(state.tail), lastHash(state.tail));
  for (let tick = 0; tick < first; tick++) step(state, { kind: "tick", lag });
  step(state, { kind: "replicated", certificate: certified });
  ticks(state, second);
  step(state, { kind: "committed", certificate: certified });
  return effects.some((effect) => effect.kind === "send" && "holders" in effect.message && effect.message.holders);
}

/** How a new leader's batches travel, such as "3 whole, 1 parts". */
function routesOf(batches: readonly Rounds[], validators = 4): string {
  const state = core({ batchBytesMax, tickMs: 10 }, validatorsOf(...Array(validators).keys()));
  elect(state, validators);
  greetAll(state);
  const groups: { route: string; count: number }[] = [];
  for (const rounds of batches) {
    const route = commitLarge(state, rounds) ? "parts" : "whole";
    const last = groups.at(-1);
    if (last?.route === route) last.count++;
    else groups.push({ route, count: 1 });
  }
  return groups.map(({ route, count }) => `${count} ${route}`).join(", ");
}

/** A leader that has committed so many large batches, and has one more in flight. Its link window is the smallest. */
function leaderAfter(count: number): State {
  const state = greetAll(leading({ batchBytesMax }));
  for (let batch = 0; batch < count; batch++) commitLarge(state, { first: 0 });
  step(state, { kind: "commands", entries: large(commands([count + 1])) });
  state.carriedBytes = 0;
  return state;
}

/** Node 2 tells the leader that it has, and has committed, only the first entry. */
function complain(state: State): Effect[] {
  const first = 1 as LogIndex;
  const position = { lastIndex: first, lastHash: hashAtHand(state.tail, first) ?? genesis, commitIndex: first };
  return step(state, { kind: "nack", value: { term: state.term, node: 2 as NodeId, ...position } });
}

/** The time after which a validator that makes no progress with SYNC opens a learner's session. */
function learnerAfterMs(lackingBytes: number): number {
  const checks = { cluster: genesis, verify: () => true, flawOfKey: () => undefined };
  const ids = { client: 0 as ClientId, self: 0 as NodeId, peers: [1, 2, 3] as NodeId[] };
  const state = createCatchUp({ ...ids, hash: config.hash, checks, reportMs: 1000, snapshotFormat, reportPayload });
  const indexes = { appliedIndex: 0 as LogIndex, syncIndex: 100 };
  const position = {
    ...indexes,
    committed: none.origin,
    inForce: none,
    hasRoom: true,
    needsLearner: false,
    lackingBytes,
  };
  for (let now = 0; now < 60_000; now += 100) {
    catchUp(state, { kind: "tick", position }, now);
    if (sessionOf(state) !== undefined) return now;
  }
  throw new Error("no session");
}

/** Node 1 leads term 1, and its entry at each index has that number. */
function requestsUpTo(index: number): Entries {
  return commands(
    Array.from({ length: index }, (_, at) => at + 1),
    1,
  );
}

function commitAt(state: State, index: number): Certificate {
  return certificate(1, index, chainAfter(state, 0, genesis, requestsUpTo(index)));
}

function appendAt(state: State, index: number): Event {
  return append(state, 1, 1, [index], { prevIndex: index - 1, prevHash: commitAt(state, index - 1).hash });
}

/** A follower whose commit certificates have overtaken all entries. */
function overtaken(...indexes: number[]): State {
  const state = greetAll(following(1, 1));
  for (const index of indexes) step(state, { kind: "committed", certificate: commitAt(state, index) });
  return state;
}

function askedIn(effects: readonly Effect[]): NodeId[] {
  return messages(effects)
    .filter((text) => text.startsWith("SYNC?"))
    .map((text) => Number(text.split(" to ")[1]) as NodeId);
}

/** Ticks until the next SYNC request, and returns its receiver. */
function nextAsked(state: State): NodeId {
  for (let tick = 0; tick < 1000; tick++) {
    const [node] = askedIn(ticks(state, 1));
    if (node !== undefined) return node;
  }
  throw new Error("no peer is asked");
}

/** A follower that has asked for entries 1 and 2, and holds the leader's AE of entry 3. Entry 4 is committed too. */
function fetchingGap(): { state: State; node: NodeId } {
  const state = overtaken(4);
  const node = nextAsked(state);
  step(state, appendAt(state, 3));
  return { state, node };
}

export const fullLinkCases: Readonly<Record<string, () => void>> = {
  "large batches go whole while their first round is quick": () => {
    assert.equal(routesOf(times(5, quick)), "5 whole");
  },
  "large batches go whole if both rounds are slow, as over a long distance": () => {
    assert.equal(routesOf(times(5, distant)), "5 whole");
  },
  "parts begin after three slow first rounds, and end only after 64 quick ones": () => {
    assert.equal(routesOf([...times(3, slow), ...times(65, quick)]), "3 whole, 64 parts, 1 whole");
  },
  "one unusual second round of three does not change the leader's choice": () => {
    assert.equal(routesOf([slow, slow, { ...slow, second: 10 }, slow]), "3 whole, 1 parts");
    assert.equal(routesOf([distant, distant, { ...distant, second: 0 }, ...times(3, distant)]), "6 whole");
  },
  "a leader of seven validators begins with parts, and ends them after three quick rounds": () => {
    assert.equal(routesOf(times(4, quick), 6), "4 whole");
    assert.equal(routesOf(times(4, quick), 7), "3 parts, 1 whole");
  },
  "parts go on while they leave room on a link that whole copies would fill": () => {
    assert.equal(routesOf(times(5, { first: 5 }), 7), "5 parts");
  },
  "late ticks count only for the leader's present choice": () => {
    const lagging = times(5, { ...quick, lag: 19 });
    assert.equal(routesOf(lagging, 4), "5 whole");
    assert.equal(routesOf(lagging, 7), "5 parts");
  },
  "of many clients' large commands, a follower relays only the one that has waited longest": () => {
    const state = following(1, 1);
    const effects = [1, 2, 3, 4].flatMap((client) => [
      ...step(state, { kind: "commands", entries: { ...large(commands([1], 0, client)), payers: [client] } }),
      ...ticks(state, 1),
    ]);
    const relaysToLeader = messages(effects).filter((text) => text.startsWith("RELAY"));
    assert.deepEqual(relaysToLeader, ["RELAY(1) to 1"]);
    assert.deepEqual(unrelayedClients(state), [2, 3, 4]);
  },
  "a client's turn has room for only one of the largest commands": () => {
    const state = following(1, 1);
    for (const client of [1, 2]) step(state, { kind: "commands", entries: large(commands([1, 2], 0, client)) });
    const unlimited = Number.POSITIVE_INFINITY;
    const { rows } = removeBatch(state.pool, {
      countMax: 4,
      bytesMax: unlimited,
      workMax: unlimited,
      isLast: () => false,
    });
    assert.equal(rows.map(({ entries, row }) => entries.clients[row]).join(), "1,2,1,2");
  },
  "each 250 committed bytes make a cluster as busy as one entry": () => {
    const state = following(1, 1);
    const event = appendAt(state, 1);
    assert(event.kind === "appendEntries" && state.role.kind === "follower");
    step(state, { ...event, entries: large(event.entries) });
    step(state, { kind: "committed", certificate: commitAt(state, 1) });
    assert.equal(state.role.suspicion.recentEntries, largeBytes / 250);
  },
  "a follower commits each batch as it comes, if its certificate has overtaken it": () => {
    const state = overtaken(1, 2, 3);
    for (const index of [1, 2, 3]) {
      step(state, appendAt(state, index));
      assert.equal(state.tail.base, index);
    }
  },
  "a commit certificate counts as progress before its entries come, but only while the leader's AEs arrive": () => {
    const asksAfter = (getsAppends: boolean): boolean => {
      const state = overtaken();
      const effects = [2, 3, 4, 5, 6, 7].flatMap((index) => [
        // The AE of entry 1 is missing, so the follower can append none of these.
        ...(getsAppends ? step(state, appendAt(state, index)) : []),
        ...step(state, { kind: "committed", certificate: commitAt(state, index) }),
        ...ticks(state, state.config.electionTimeoutTicksMin / 2),
      ]);
      return messages(effects).some((text) => text.startsWith("TO"));
    };
    assert.deepEqual([true, false].map(asksAfter), [false, true]);
  },
  "a follower that lacks the entries of three commits neither relays nor shows commands": () => {
    const relaysOf = (state: State): string[] =>
      messages([
        ...step(state, { kind: "commands", entries: commands([1], 0, 1) }),
        ...ticks(state, state.config.electionTimeoutTicksMin / 2),
      ]).filter((text) => text.startsWith("RELAY"));
    assert.deepEqual(relaysOf(overtaken(1, 2)), ["RELAY(1) to 1", "RELAY(1) to 1,2,3"]);
    assert.deepEqual(relaysOf(overtaken(1, 2, 3)), []);
  },
  "a follower that hears its leader fetches committed entries only after an election timeout": () => {
    const state = overtaken(1);
    assert.deepEqual(askedIn(ticks(state, state.config.electionTimeoutTicksMin - 1)), []);
    assert.equal(askedIn(ticks(state, 1)).length, 1);
  },
  "a follower that abstains fetches without that wait": () => {
    const state = Object.assign(overtaken(1), { acknowledged: nothingMore });
    assert.equal(askedIn(ticks(state, 2 * state.config.heartbeatTicks)).length, 1);
  },
  "a follower does not ask ahead for entries that the leader's AEs bring": () => {
    for (const [index, requests] of [
      [1, 1],
      [2, 0],
    ] as const) {
      const { state, node } = fetchingGap();
      assert.equal(askedIn(step(state, { kind: "answerArriving", node, index: index as LogIndex })).length, requests);
    }
  },
  "a follower stops fetching once the leader's AEs continue its log": () => {
    const { state, node } = fetchingGap();
    const end = { $case: "commit", value: commitAt(state, 2) } as const;
    const header = { node, prevIndex: 0 as LogIndex, prevHash: genesis, end };
    assert.deepEqual(askedIn(step(state, { kind: "syncResponse", header, entries: requestsUpTo(2) })), []);
    assert.deepEqual([state.tail.base, lastIndex(state.tail)], [2, 3]);
  },
  "the first pause between two requests grows with the bytes that a follower lacks": () => {
    const [afterSmall = 0, afterLarge = 0] = [(entries: Entries) => entries, large].map((resize) => {
      const state = overtaken(1, 20);
      const event = appendAt(state, 1);
      assert(event.kind === "appendEntries");
      step(state, { ...event, entries: resize(event.entries) });
      nextAsked(state);
      const askedTick = state.tick;
      nextAsked(state);
      return state.tick - askedTick;
    });
    assert(afterLarge > 4 * afterSmall);
  },
  "a learner leaves SYNC the time that the lacking bytes take at 2 Mbit/s": () => {
    assert.deepEqual([0, 1_000_000].map(learnerAfterMs), [syncMs, syncMs + 4000]);
  },
  "an answer with entries is no larger than the link window, unless that is small": () => {
    for (const carriedBytes of [0, 2 * answerBytesMin]) {
      const state = Object.assign(leaderAfter(2), { carriedBytes });
      const value = { node: 2 as NodeId, fromIndex: 1 as LogIndex, want: undefined };
      const serve = step(state, { kind: "syncRequest", value }).find((effect) => effect.kind === "serve");
      assert.equal(serve?.bytesMax, Math.max(answerBytesMin, carriedBytes));
    }
  },
  "a follower whose gap takes several answers gets no new batches, but heartbeats with the proof": () => {
    const state = leaderAfter(12);
    complain(state);
    const sent = messages([
      ...step(state, { kind: "commands", entries: commands([100]) }),
      ...ticks(state, state.config.heartbeatTicks),
    ]);
    assert.deepEqual(
      sent.filter((text) => /^AE.* to (2|others)$/.test(text)),
      [`AE(4, ${lastIndex(state.tail)}+0, EP) to 2`],
    );
  },
  "a slow answer is timed although the next peer has been asked": () => {
    const state = overtaken(1);
    const node = nextAsked(state);
    const askedTick = state.tick;
    assert.notEqual(nextAsked(state), node);
    step(state, { kind: "answerArriving", node, index: 1 as LogIndex });
    assert.equal(state.sync.answerTicks, Math.ceil((state.tick - askedTick) / 2));
  },
  "a peer whose connection has closed is not asked for entries": () => {
    const state = overtaken(1);
    step(state, { kind: "disconnected", node: 2 as NodeId });
    assert.deepEqual(new Set([1, 2, 3].map(() => nextAsked(state))), new Set([1, 3]));
  },
  "a follower that has asked its leader in vain asks all other peers before it asks the leader again": () => {
    for (const leader of [1, 2, 3]) {
      const state = greetAll(following(leader, leader));
      step(state, append(state, leader, leader, [1]));
      const asked = [1, 2, 3].map(() => nextAsked(state));
      assert.deepEqual([asked[0], new Set(asked).size], [leader, 3]);
    }
    const state = greetAll(following(2, 2));
    step(state, append(state, 2, 2, [1]));
    step(state, { kind: "disconnected", node: 1 as NodeId });
    assert.deepEqual([nextAsked(state), nextAsked(state)], [2, 3]);
  },
};
