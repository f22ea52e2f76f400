/** docs/internals/elections.md, Slow leaders: one follower, and how long its commands wait. Timers are the defaults: a tick is 10 ms. */
import test from "ava";
import { uncommittedWorkMax } from "../../consensus/pacing/limits.ts";
import type { Effect } from "../../consensus/protocol.ts";
import type { State } from "../../consensus/state.ts";
import { step } from "../../consensus/step.ts";
import { hashAt, lastHash, lastIndex } from "../../consensus/tail.ts";
import type { LogIndex, NodeId, Term } from "../../wire/types.ts";
import { append, certificate, commands, core, leading, messages, proof, signature, ticks } from "./bench.ts";

const timers = {
  heartbeatTicks: 10,
  electionTimeoutTicksMin: 100,
  electionTimeoutTicksMax: 200,
  fairnessTimeoutTicks: 1500,
};

function follower(changes = {}): State {
  const state = core({ ...timers, ...changes });
  step(state, append(state, 1, 1, [], { proof: proof(1, 1) }));
  return state;
}

function commit(state: State): void {
  step(state, { kind: "committed", certificate: certificate(state.term, lastIndex(state.tail), lastHash(state.tail)) });
}

function ask(state: State, nodes: number[]): Effect[] {
  const term = (state.term + 1) as Term;
  return nodes.flatMap((node) => step(state, { kind: "timeout", value: { term, node: node as NodeId }, signature }));
}

const asks = (effects: Effect[]): boolean => messages(effects).some((text) => text.startsWith("TO("));

/** Ticks until the follower asks for a term, if it does within a minute. Commands come one after the other, and `act` handles each. */
function ticksUntilAsking(state: State, act: (request: number, wait: (count: number) => void) => void) {
  const from = state.tick;
  let askedTick: number | undefined;
  const wait = (count: number): void => {
    for (let i = 0; i < count; i++) if (asks(ticks(state, 1))) askedTick ??= state.tick;
  };
  while (askedTick === undefined && state.tick - from < 6000) act(lastIndex(state.tail) + 1, wait);
  return askedTick === undefined ? undefined : askedTick - from;
}

/** Each command waits so many ticks for its place in the log, and so many for its commit. Then the cluster rests. */
function underLeader(state: State, inPool: number, inLog: number, rest = 0) {
  return ticksUntilAsking(state, (request, wait) => {
    step(state, { kind: "commands", entries: commands([request]) });
    wait(inPool);
    step(state, append(state, state.term, 1, [request]));
    wait(inLog);
    commit(state);
    for (let left = rest; left > 0; left -= 10) {
      step(state, append(state, state.term, 1, []));
      wait(10);
    }
  });
}

test("a command is late after a tenth of the election timeout, wherever it has waited", (t) => {
  for (const inPool of [0, 5, 10]) {
    t.is(underLeader(follower(), inPool, 10 - inPool), undefined);
    t.not(underLeader(follower(), inPool, 12 - inPool), undefined);
  }
});

test("a leader that holds its commit votes for half a second is given up after a few seconds", (t) => {
  t.is(underLeader(follower(), 0, 50), 328);
});

test("a quiet cluster keeps a leader whose commands are late", (t) => {
  t.is(underLeader(follower(), 0, 30, 160), undefined);
  t.not(underLeader(follower(), 0, 30, 80), undefined);
});

/** The leader commits its own filler at each tick, and leaves out a command that the follower knows. */
function whileLeftOut(state: State) {
  step(state, { kind: "commands", entries: commands([1], 0, 8) });
  return ticksUntilAsking(state, (request, wait) => {
    step(state, append(state, state.term, 1, [request]));
    commit(state);
    wait(1);
  });
}

test("the allowance doubles once after hand-overs, and stays within the fairness timeout", (t) => {
  const state = follower();
  const waits = [1, 2, 3].map((term) => {
    const waited = whileLeftOut(state);
    ask(state, [0, 2, 3]);
    step(state, append(state, term + 1, 1, [], { proof: proof(term + 1, 1) }));
    return waited;
  });
  // From tick 400 on, the command is overdue and counts twice.
  t.deepEqual(waits, [260, 455, 455]);
  t.deepEqual(state.endedTerms, { planned: 3, failed: 0 });
  t.is(whileLeftOut(follower({ fairnessTimeoutTicks: 210 })), 220);
});

test("a late command is shown to all validators, once", (t) => {
  for (const isLogged of [false, true]) {
    const state = follower();
    step(state, isLogged ? append(state, 1, 1, [1]) : { kind: "commands", entries: commands([1]) });
    const relays = (count: number) => messages(ticks(state, count)).filter((text) => text.startsWith("RELAY"));
    t.deepEqual([relays(10), relays(1), relays(80)], [[], ["RELAY(1) to 1,2,3"], []]);
  }
});

test("a follower that is served well joins f+1 others only if they keep asking", (t) => {
  const whileOthersAsk = (nodes: number[], every: number) => {
    const state = follower();
    return ticksUntilAsking(state, (request, wait) => {
      if (request % every === 1) t.false(asks(ask(state, nodes)));
      step(state, append(state, 1, 1, [request]));
      commit(state);
      wait(1);
    });
  };
  t.deepEqual([whileOthersAsk([2], 100), whileOthersAsk([2, 3], 3000)], [undefined, undefined]);
  t.is(whileOthersAsk([2, 3], 100), 250);
});

test("a follower that has joined the others does not repeat its request for their sake", (t) => {
  const state = follower();
  let requests = 0;
  for (let tick = 0; tick < 1000; tick++) {
    if (tick % 100 === 0) ask(state, [2, 3]);
    step(state, append(state, 1, 1, []));
    if (asks(ticks(state, 1))) requests++;
  }
  t.is(requests, 1);
});

test("the time in which the leader's commands stop this node's clock counts", (t) => {
  const state = follower();
  step(state, append(state, 1, 1, [1]));
  const verdicts = Array.from({ length: 13 }, () => asks(step(state, { kind: "tick", lag: 49 })));
  t.is(verdicts.indexOf(true), 12, "after 6.5 s: in part at first, and in full once the command is overdue");
});

test("a busy leader that leaves a command out is given up after the same time, however late the ticks come", (t) => {
  for (const every of [1, 1.5, 3, 10, 25]) {
    const state = follower();
    step(state, { kind: "commands", entries: commands([1], 0, 8) });
    let waited = 0;
    do {
      const fillers = Array.from({ length: 10 * every }, (_, row) => lastIndex(state.tail) + 1 + row);
      step(state, append(state, 1, 1, fillers));
      commit(state);
      waited += every;
    } while (waited < 1000 && !asks(step(state, { kind: "tick", lag: every - 1 })));
    t.true(waited > 590 && waited <= 650, `${waited} ticks, of which one in ${every} came`);
  }
});

test("the lag of ticks counts only for commands that wait for half an election timeout", (t) => {
  const asksIfEachWaits = (count) => {
    const state = follower();
    const effects = [];
    for (let request = 1; request < 200; request++) {
      step(state, append(state, 1, 1, [request]));
      for (let left = count; left > 0; left--) effects.push(...step(state, { kind: "tick", lag: 9 }));
      commit(state);
    }
    return asks(effects);
  };
  t.deepEqual([4, 6].map(asksIfEachWaits), [false, true]);
});

test("time without a late command is forgiven, also if it passes as lag", (t) => {
  const lateTicksAfter = (count, lag) => {
    const state = follower();
    step(state, append(state, 1, 1, [1]));
    ticks(state, 60);
    commit(state);
    for (let left = count; left > 0; left--) step(state, { kind: "tick", lag });
    return state.role.suspicion.lateTicks;
  };
  t.deepEqual([lateTicksAfter(0, 0), lateTicksAfter(80, 0), lateTicksAfter(8, 9)], [50, 40, 40]);
});

test("a leader stays while few but expensive commands wait a second, though ticks come only between them", (t) => {
  const asksAfterWork = (micros) => {
    const state = follower();
    const effects = [];
    for (let round = 1; round <= 300; round++) {
      step(state, { kind: "commands", entries: commands([round]) });
      if (round > 15) step(state, append(state, 1, 1, [round - 15]));
      commit(state);
      step(state, { kind: "applied", index: state.tail.base, spent: [[7, micros]] });
      effects.push(...step(state, { kind: "tick", lag: 5 }));
    }
    return asks(effects);
  };
  t.deepEqual([50, 50_000].map(asksAfterWork), [true, false]);
});

test("the work of ordinary entries does not make a cluster look busier than their number does", (t) => {
  const countedWith = (micros) => {
    const state = follower();
    step(state, append(state, 1, 1, [1, 2, 3, 4]));
    commit(state);
    step(state, { kind: "applied", index: state.tail.base, spent: [[7, micros]] });
    return state.role.suspicion.recentEntries;
  };
  t.deepEqual([0, 3000, 10_000].map(countedWith), [4, 4, 10]);
});

test("one long pause of a follower does not make it give up the leader", (t) => {
  const state = follower();
  step(state, append(state, 1, 1, [1]));
  t.false(asks([...step(state, { kind: "tick", lag: 100_000 }), ...ticks(state, 50)]));
});

test("a term that ends by silence, a closed connection or a lie is no hand-over", (t) => {
  const failures: ((state: State) => unknown)[] = [
    (state) => ticks(state, 100),
    (state) => step(state, { kind: "disconnected", node: 1 as NodeId }),
    (state) => step(state, { kind: "invalidAppend", leader: 1 as NodeId, term: 1 as Term, frame: new Uint8Array(1) }),
  ];
  for (const fail of failures) {
    const state = follower();
    fail(state);
    ask(state, [1, 2, 3]);
    t.deepEqual(state.endedTerms, { planned: 0, failed: 1 });
  }
});

test("a former leader relays its displaced commands before those that still wait", (t) => {
  const state = leading({ windowBatches: 1 });
  step(state, { kind: "commands", entries: commands([1, 2, 3, 4, 5]) });
  const effects = step(state, append(state, 5, 1, [], { prevIndex: 0, proof: proof(5, 1) }));
  const relayed = effects.flatMap((one) =>
    one.kind === "send" && one.message.kind === "relay" ? [...one.message.entries.requests] : [],
  );
  t.deepEqual(relayed, [1, 2, 3], "as many as one message holds");
  const credit = step(state, append(state, 5, 1, [1, 2, 3, 4, 5])).find(({ kind }) => kind === "credit");
  t.deepEqual<unknown, unknown>(
    credit,
    { kind: "credit", room: [[7, 2]] },
    "the first three gave their room back before",
  );
});

test("a leader that commits the entries of an earlier term one at a time is given up", (t) => {
  const state = follower();
  step(state, append(state, 1, 1, [1, 2, 3, 4, 5, 6, 7, 8]));
  step(state, append(state, 2, 2, [], { proof: proof(2, 2) }));
  const waited = ticksUntilAsking(state, (_, wait) => {
    wait(90);
    const index = (state.tail.base + 1) as LogIndex;
    step(state, {
      kind: "committed",
      certificate: certificate(2, index, hashAt(state.tail, index) ?? lastHash(state.tail)),
    });
  });
  t.is(waited, 455);
});

test("a leader cannot hide a waiting command behind its client's newer ones, by proposing those and taking them back", (t) => {
  const state = follower({ workOf: () => 0.6 * uncommittedWorkMax });
  step(state, { kind: "commands", entries: commands([1]) });
  const waited = ticksUntilAsking(state, (index, wait) => {
    const request = index + 1;
    step(state, append(state, 1, 1, [request]));
    commit(state);
    step(state, { kind: "applied", index: index as LogIndex, spent: [] });
    // The repeated command makes the proposal too expensive for a vote, so the leader can take it back.
    step(state, append(state, 1, 1, [request, request + 1]));
    step(state, append(state, 1, 1, [], { prevIndex: index }));
    t.is(state.pool.waitingCount, 2);
    wait(5);
  });
  t.is(waited, 260);
});

test("a witness shows all commands that it has from the client, also if a peer has relayed them first", (t) => {
  const shownAfter = (...payers: number[]) => {
    const state = follower();
    for (const payer of payers)
      step(state, { kind: "commands", entries: { ...commands([1, 2, 3]), payers: [payer, payer, payer] } });
    return messages(ticks(state, 11)).join();
  };
  t.deepEqual(
    [shownAfter(16), shownAfter(-4), shownAfter(-4, 16)],
    ["RELAY(3) to 1,2,3", "RELAY(1) to 1,2,3", "RELAY(3) to 1,2,3"],
  );
});
