/** A validator that fetches far more than its state machine applies. */
import test from "ava";
import { catchUp, createCatchUp } from "../../consensus/catch-up/catch-up.ts";
import { behindMs } from "../../consensus/catch-up/limits.ts";
import { appliedIndexOf } from "../../consensus/pacing/backlog.ts";
import type { Effect } from "../../consensus/protocol.ts";
import { step } from "../../consensus/step.ts";
import { lastHash, lastIndex } from "../../consensus/tail.ts";
import { lastOf } from "../../wire/entries.ts";
import type { LogIndex } from "../../wire/types.ts";
import { append, certificate, core, proof } from "./bench.ts";

/** The first and last index of each part that goes to the applier. */
function passedBy(effects: readonly Effect[]): number[][] {
  return effects.flatMap((effect) => {
    if (effect.kind === "applyStored") return [[effect.first, effect.last]];
    return effect.kind === "apply" ? effect.segments.map((segment) => [segment.first, lastOf(segment)]) : [];
  });
}

test("the applier holds a bounded part of any gap, and gets every entry once and in order", (t) => {
  // Each command has 10 bytes.
  const state = core({ applierBytesMax: 320, workOf: () => 50_000 });
  step(state, append(state, 1, 1, [], { proof: proof(1, 1) }));
  const held: number[][] = [];
  let [applied, most] = [0, 0];
  const applyNext = (): void => {
    const [first, last = 0] = held.shift() ?? [];
    t.is(first, applied + 1);
    applied = last;
    held.push(...passedBy(step(state, { kind: "applied", index: last as LogIndex, spent: [] })));
  };
  const commit = (request: number): void => {
    step(state, append(state, 1, 1, [request]));
    const point = certificate(1, lastIndex(state.tail), lastHash(state.tail));
    held.push(...passedBy(step(state, { kind: "committed", certificate: point })));
    most = Math.max(most, (held.at(-1)?.[1] ?? 0) - applied);
  };
  for (let request = 1; request <= 1000; request++) {
    commit(request);
    if (request % 10 === 0) applyNext();
  }
  t.is<number, number>(state.tail.base, 1000);
  t.is<number, number>(appliedIndexOf(state.backlog, state.tail.base), applied);
  t.true(applied < 300 && most <= 34, `${applied} applied, ${most} held`);
  while (held.length > 0) applyNext();
  t.is(applied, 1000);
  step(state, append(state, 1, 1, [1001]));
  const point = certificate(1, 1001, lastHash(state.tail));
  t.true(
    step(state, { kind: "committed", certificate: point }).some(({ kind }) => kind === "apply"),
    "from memory again",
  );
});

test("a commit of seconds of work goes by the store, after a report on what came from memory", (t) => {
  const state = core({ workOf: () => 50_000 });
  step(state, append(state, 1, 1, [], { proof: proof(1, 1) }));
  const commit = (from: number, count: number): Effect[] => {
    step(
      state,
      append(
        state,
        1,
        1,
        Array.from({ length: count }, (_, i) => from + i),
      ),
    );
    return step(state, { kind: "committed", certificate: certificate(1, lastIndex(state.tail), lastHash(state.tail)) });
  };
  t.deepEqual(passedBy(commit(1, 1)), [[1, 1]]);
  t.deepEqual(
    commit(2, 41).filter(({ kind }) => kind.startsWith("apply")),
    [{ kind: "apply", segments: [], tell: true }],
  );
  t.deepEqual(passedBy(step(state, { kind: "applied", index: 1 as LogIndex, spent: [] })), [[2, 42]]);
});

test("a node that has fetched all entries is behind until it has applied them", (t) => {
  const state = createCatchUp(Object({}));
  const { configuration, origin } = core();
  const notesAt = (applied: number, now: number): string[] => {
    const index = 5000 as LogIndex;
    const position = {
      ...{ committed: { index, hash: origin.hash }, inForce: { configuration, origin } },
      ...{
        appliedIndex: applied as LogIndex,
        fetchedIndex: index,
        syncIndex: index,
        hasRoom: true,
        needsLearner: false,
      },
    };
    return catchUp(state, { kind: "tick", position }, now).map((effect) => (effect.kind === "note" ? effect.text : ""));
  };
  t.deepEqual(notesAt(0, 0), []);
  t.deepEqual(notesAt(10, behindMs), [
    "behind the cluster: at index 10 of 5000; entries up to 5000 are fetched and wait to be applied",
  ]);
  t.deepEqual(notesAt(4999, 2 * behindMs), []);
  t.deepEqual(notesAt(5000, 3 * behindMs), ["caught up at index 5000"]);
});
