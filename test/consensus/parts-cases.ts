/** Who gets a batch in parts, as plain functions that throw: parts.test.ts runs them, and so do the mutants. Node 0 leads four validators. */
import assert from "node:assert/strict";
import { addCarried, windowBytes } from "../../consensus/pacing/link-window.ts";
import type { Effect, Event } from "../../consensus/protocol.ts";
import type { State } from "../../consensus/state.ts";
import { step } from "../../consensus/step.ts";
import { advance, lastIndex } from "../../consensus/tail.ts";
import { uncommittedBytesMax } from "../../wire/limits.ts";
import type { LogIndex, NodeId } from "../../wire/types.ts";
import { append, chainAfter, commands, core, genesis, greetAll, leading, proof, ticks } from "./bench.ts";

const cutsAll = { savedBytesMin: Number.NEGATIVE_INFINITY, windowBatches: 16, batchDelayTicks: 0 };

function holdersIn(effects: readonly Effect[]): readonly number[] | undefined {
  const [sent] = effects.flatMap((effect) => (effect.kind === "send" ? [effect.message] : []));
  assert(sent?.kind === "append");
  return sent.holders;
}

function proposeOne(state: State): readonly number[] | undefined {
  return holdersIn(step(state, { kind: "commands", entries: commands([lastIndex(state.tail) + 1]) }));
}

function greet(state: State, node: number, throughLeaderFrom: number): void {
  step(state, { kind: "greeted", node: node as NodeId, throughLeaderFrom });
}

function nackOf({ term }: State, node: number): Event {
  const none = 0 as LogIndex;
  return { kind: "nack", value: { term, node: node as NodeId, lastIndex: none, lastHash: genesis, commitIndex: none } };
}

/** The follower has given up two batches in a row. Returns the holders of the AE that answers it. */
function complainTwice(state: State, node: number): readonly number[] | undefined {
  step(state, nackOf(state, node));
  ticks(state, state.config.heartbeatTicks);
  proposeOne(state);
  return holdersIn(step(state, nackOf(state, node)));
}

/** A leader whose link has lately carried a megabyte of commands, in parts. */
function carryingParts(): State {
  const state = greetAll(leading({ ...cutsAll, batchBytesMax: 1024 * 1024, throughLeaderFrom: 1 }));
  proposeOne(state);
  advance(state.tail, lastIndex(state.tail));
  addCarried(state, 1_000_000);
  return state;
}

/** A follower of node 1 with an empty log, and that leader's next AEs, of one entry each. */
function followerAndAppends(count: number): { state: State; appends: Event[] } {
  const state = core();
  step(state, append(state, 1, 1, [], { proof: proof(1, 1) }));
  let prevHash = genesis;
  const appends = Array.from({ length: count }, (_, prevIndex) => {
    const event = append(state, 1, 1, [prevIndex + 1], { prevIndex, prevHash });
    prevHash = chainAfter(state, prevIndex, prevHash, commands([prevIndex + 1], 1));
    return event;
  });
  return { state, appends };
}

export const routeCases: Readonly<Record<string, () => void>> = {
  "a follower that has missed a batch needs only that one again": () => {
    const { state, appends } = followerAndAppends(4);
    for (const event of appends.slice(1).reverse()) step(state, event);
    assert.equal(lastIndex(state.tail), 0);
    for (const event of appends.slice(0, 1)) step(state, event);
    assert.deepEqual([lastIndex(state.tail), state.acknowledged], [4, 4]);
  },
  "AEs after a gap are kept within a bound on their number, and one on their bytes": () => {
    for (const [bytes, kept] of [
      [1, 64],
      [uncommittedBytesMax / 2, 2],
    ] as const) {
      const { state, appends } = followerAndAppends(100);
      const sized = appends.map((event) => ({ ...event, frame: new Uint8Array(bytes) }));
      for (const event of [...sized.slice(1), ...sized.slice(0, 1)]) step(state, event);
      assert.equal(lastIndex(state.tail), 1 + kept);
    }
  },
  "in slow rounds, a repeated NACK brings no second copy while the first may be under way": () => {
    const state = greetAll(leading(cutsAll));
    proposeOne(state);
    state.rounds.usualTicks = 3 * state.config.heartbeatTicks;
    const answers = (): number => step(state, nackOf(state, 2)).length;
    assert.equal(answers(), 1);
    ticks(state, 2 * state.config.heartbeatTicks);
    assert.equal(answers(), 0);
    ticks(state, 4 * state.config.heartbeatTicks);
    assert.equal(answers(), 1);
  },
  "a NACK that gets no answer does not delay the next one's": () => {
    const state = greetAll(leading(cutsAll));
    proposeOne(state);
    state.rounds.usualTicks = 3 * state.config.heartbeatTicks;
    state.servedTick.set(2 as NodeId, state.tick + state.config.heartbeatTicks + 1);
    assert.equal(step(state, nackOf(state, 2)).length, 0);
    ticks(state, 1);
    assert.equal(step(state, nackOf(state, 2)).length, 1);
  },
  "a small batch goes whole": () => {
    assert.equal(proposeOne(greetAll(leading())), undefined);
    assert.deepEqual(proposeOne(greetAll(leading(cutsAll))), [1, 2, 3]);
  },
  "a follower that votes through the leader gets whole AEs, and so do all if more than f vote that way": () => {
    const state = greetAll(leading({ ...cutsAll, throughLeaderFrom: 1 }));
    greet(state, 3, 1);
    assert.deepEqual(proposeOne(state), [1, 2]);
    greet(state, 2, 1);
    assert.equal(proposeOne(state), undefined);
  },
  "a follower that cannot rebuild gets the next four batches whole, and then parts again": () => {
    const state = greetAll(leading(cutsAll));
    proposeOne(state);
    assert.equal(complainTwice(state, 2), undefined);
    const next = Array.from({ length: 5 }, () => proposeOne(state)?.join());
    assert.deepEqual(next, ["1,3", "1,3", "1,3", "1,3", "1,2,3"]);
  },
  "a follower that lacks parts gets half the link window at a time": () => {
    const state = greetAll(leading({ ...cutsAll, batchCommandsMax: 2000, batchBytesMax: 1024 * 1024 }));
    for (let request = 1; request < 4800; request += 400)
      step(state, { kind: "commands", entries: commands(Array.from({ length: 400 }, (_, at) => request + at)) });
    const sent = step(state, nackOf(state, 2)).flatMap((effect) => (effect.kind === "send" ? [effect.message] : []));
    const count = sent.reduce(
      (sum, message) => sum + (message.kind === "append" ? (message.entries?.count ?? 0) : 0),
      0,
    );
    assert(count > 0 && count < lastIndex(state.tail));
  },
  "the link window shrinks when the leader has to send more copies": () => {
    const state = carryingParts();
    for (const node of [2, 3]) greet(state, node, 1);
    proposeOne(state);
    assert.equal(windowBytes(state), 500_000);
  },
  "a follower that keeps leaving and joining the holders does not wear the link window down": () => {
    const state = carryingParts();
    for (const isHolder of [false, true, false, true, false, true]) {
      greet(state, 2, isHolder ? 0 : 1);
      proposeOne(state);
      assert.equal(windowBytes(state), isHolder ? 1_000_000 : 750_000);
    }
  },
};
