// @ts-nocheck
/** When calls run ahead, and on how many threads. */
import test from "ava";
import {
  createAttempts,
  firstCallsMin,
  isAttemptDue,
  isWorthwhile,
  verdictUs,
} from "../../../cluster/threads/applier/ahead/attempts.ts";
import { aheadThreads } from "../../../config/processors.ts";

/** The calls until the next attempt; undefined if a million bring none. */
function callsUntilDue(attempts, { revisionAt = () => 0, rowsAt = () => 0 } = {}) {
  for (let calls = 128; calls <= 2 ** 20; calls += 128)
    if (isAttemptDue(attempts, 128, revisionAt(calls), () => rowsAt(calls))) return calls;
  return undefined;
}

test("a node has threads for calls from four processors on", (t) => {
  t.deepEqual(
    [1, 2, 3, 4, 6, 8, 64].map((processors) => aheadThreads(1, processors)),
    [0, 0, 0, 2, 3, 4, 4],
  );
  t.deepEqual(
    [2, 8, 16, 32].map((processors) => aheadThreads(4, processors)),
    [0, 0, 2, 4],
  );
});

test("attempts that fail become rare, and one that succeeds makes the next one early again", (t) => {
  const attempts = createAttempts();
  t.deepEqual(
    [1, 2, 3].map(() => callsUntilDue(attempts) / firstCallsMin),
    [1, 4, 16],
  );
  for (let verdict = 0; verdict < 3; verdict++) t.true(isWorthwhile(Object.assign(attempts, { usedUs: verdictUs })));
  t.is(callsUntilDue(attempts), firstCallsMin);
});

test("no attempt begins while calls add rows, or while the contracts keep changing", (t) => {
  t.is(callsUntilDue(createAttempts(), { rowsAt: (calls) => calls }), undefined);
  t.is(callsUntilDue(createAttempts(), { revisionAt: (calls) => Math.floor(calls / 10_000) }), undefined);
  t.is(callsUntilDue(createAttempts(), { rowsAt: (calls) => calls / 10 }), firstCallsMin);
});

test("threads stop when more than a third of their time is wasted, but not before a verdict is due", (t) => {
  const verdictOn = (used, wasted) =>
    isWorthwhile({ ...createAttempts(), usedUs: used * verdictUs, wastedUs: wasted * verdictUs });
  t.deepEqual(
    [verdictOn(0, 0.9), verdictOn(0.7, 0.3), verdictOn(0.6, 0.4), verdictOn(0, 1)],
    [true, true, false, false],
  );
});
