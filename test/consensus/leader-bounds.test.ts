/** A follower holds its leader to the bounds that an honest leader keeps. Timers are the defaults: a tick is 10 ms. */
import test from "ava";
import { acceptedWorkMax, uncommittedWorkMax } from "../../consensus/pacing/limits.ts";
import type { Effect } from "../../consensus/protocol.ts";
import type { State } from "../../consensus/state.ts";
import { step } from "../../consensus/step.ts";
import { lastHash, lastIndex } from "../../consensus/tail.ts";
import { encodeContractCommand } from "../../state-machine/contract-command.ts";
import { expectedWork } from "../../state-machine/expected-work.ts";
import { acceptedBytesMax, frameBytesMax } from "../../wire/limits.ts";
import type { ClientId } from "../../wire/types.ts";
import {
  append,
  certificate,
  chainAfter,
  commands,
  core,
  elect,
  genesis,
  leading,
  messages,
  point,
  proof,
  ticks,
} from "./bench.ts";

/** The work of a call with the greatest gas. */
const greatestWork = 50_000;
const settings = {
  heartbeatTicks: 10,
  electionTimeoutTicksMin: 100,
  electionTimeoutTicksMax: 200,
  fairnessTimeoutTicks: 1500,
  windowBatches: 4,
  batchCommandsMax: 2000,
};
const range = (from: number, count: number): number[] => Array.from({ length: count }, (_, i) => from + i);

function follower(work: number): State {
  const state = core({ ...settings, workOf: () => work });
  step(state, append(state, 1, 1, [], { proof: proof(1, 1) }));
  return state;
}

/** The leader orders the next commands of client 7. */
function order(state: State, count: number): string[] {
  return messages(step(state, append(state, 1, 1, range(lastIndex(state.tail) + 1, count))));
}

function commit(state: State): void {
  step(state, { kind: "committed", certificate: certificate(state.term, lastIndex(state.tail), lastHash(state.tail)) });
}

function apply(state: State, took?: number): Effect[] {
  const spent = took === undefined ? [] : [[7 as ClientId, took] as const];
  return step(state, { kind: "applied", index: state.tail.base, spent });
}

/** True if the follower asks for another leader in time: by default within 8 s, which leaves 2 s for the election. */
function givesUp(state: State, atEachTick: (tick: number) => void, withinTicks = 800): boolean {
  return range(0, withinTicks).some((tick) => {
    atEachTick(tick);
    return messages(ticks(state, 1)).includes("TO(2) to everyone");
  });
}

test("a follower accepts uncommitted work up to its bound, in one AE or in many", (t) => {
  const [acknowledged, most] = [uncommittedWorkMax / greatestWork, acceptedWorkMax / greatestWork];
  for (const count of [acknowledged - 1, acknowledged]) t.regex(order(follower(greatestWork), count).join(), /^AER/);
  for (const count of [acknowledged + 1, most]) t.deepEqual(order(follower(greatestWork), count), []);
  for (const count of [most + 1, 8000]) t.regex(order(follower(greatestWork), count).join(), /^NACK/);
  const state = follower(greatestWork);
  for (let i = 0; i < 2 * most; i++) order(state, 1);
  t.is<number, number>(lastIndex(state.tail), most);
  t.true(givesUp(state, () => order(state, 1)));
});

test("a follower refuses 640 small modules in one AE: each may exhaust the checker", (t) => {
  const payload = encodeContractCommand({ kind: "publish", path: "a", source: "module a" });
  const state = follower(expectedWork(payload, 0, payload.length));
  t.regex(order(state, 640).join(), /^NACK/);
  t.regex(order(state, 10).join(), /^AER/);
});

test("the entries up to the leader's lock point are exempt, but none that follow them in the same AE", (t) => {
  const state = follower(greatestWork);
  const lock = point(1, 100, chainAfter(state, 0, genesis, commands(range(1, 100), 1)));
  const answerTo = (count: number): string =>
    messages(step(state, append(state, 2, 2, range(1, count), { proof: proof(2, 2, lock), entryTerm: 1 }))).join();
  t.regex(answerTo(8000), /^NACK/);
  t.regex(answerTo(101), /^AER/);
});

test("a new leader drops inherited work that it may not propose", (t) => {
  const state = follower(greatestWork);
  for (let i = 0; i < acceptedWorkMax / greatestWork; i++) order(state, 1);
  elect(state, 4);
  t.is(lastIndex(state.tail) * greatestWork, uncommittedWorkMax);
});

test("an AER waits while the state machine has much to do that this node acknowledged", (t) => {
  const state = follower(greatestWork);
  order(state, 32);
  commit(state);
  t.deepEqual(order(state, 1), []);
  t.deepEqual(messages(apply(state)), ["AER(1, 33) to everyone, once durable"]);
});

test("a leader that keeps ordering oversized batches is given up in the end, one with full batches is not", (t) => {
  const verdicts = [1, 2, 6, 30].map((count) => {
    const state = follower(greatestWork);
    return givesUp(
      state,
      (tick) => {
        if (tick % (5 * count) !== 0) return;
        apply(state);
        order(state, count);
        commit(state);
      },
      20_000,
    );
  });
  t.deepEqual(verdicts, [false, false, true, true]);
});

test("a client gets one oversized batch for its cheap commands, and no second one", (t) => {
  const state = leading({ ...settings, windowBatches: 1, workOf: () => greatestWork });
  const run = (count: number, tookEach: number): void => {
    step(state, { kind: "commands", entries: commands(range(lastIndex(state.tail) + 1, count)) });
    commit(state);
    apply(state, count * tookEach);
  };
  const paceAfterCheapOnes = (): number => {
    for (let i = 0; i < 20; i++) run(1, 10);
    return state.pool.clients.get(7)?.pace ?? 0;
  };
  t.true(paceAfterCheapOnes() < 0.1);
  run(15, greatestWork);
  t.true(paceAfterCheapOnes() > 0.9);
});

test("entries and commands do not keep the large frames alive in which they came", (t) => {
  const state = follower(10);
  const frame = new Uint8Array(frameBytesMax);
  for (const request of range(1, 50)) {
    const event = append(state, 1, 1, [request]);
    if (event.kind === "appendEntries") step(state, { ...event, frame, entries: { ...event.entries, data: frame } });
    step(state, { kind: "commands", entries: { ...commands([request], 0, 8), data: frame } });
  }
  const kept = [...state.tail.segments, ...(state.pool.turns.lines.get(8)?.items ?? [])];
  t.deepEqual(
    kept.map((one) => one?.entries.data.length),
    Array(100).fill(10),
  );
  t.true(state.role.kind === "follower" && (state.role.accepted.length - 1) * frameBytesMax < acceptedBytesMax);
});
