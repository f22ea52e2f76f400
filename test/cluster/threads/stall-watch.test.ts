/** When a validator reports that commands wait and nothing commits. */
import test from "ava";
import { createStallWatch } from "../../../cluster/status/stall.ts";
import { stallFacts, watchStall } from "../../../cluster/threads/consensus/stall-watch.ts";
import { step } from "../../../consensus/step.ts";
import { lastHash } from "../../../consensus/tail.ts";
import { append, certificate, commands, core, proof } from "../../consensus/bench.ts";

const tickMs = 10;

/** A follower with one uncommitted entry, unless it is idle. `wait` returns the stall that it reports after more ticks. */
function follower({ electionTimeoutTicksMax = 200, isIdle = false } = {}) {
  const state = core({ electionTimeoutTicksMax });
  step(state, append(state, 1, 1, isIdle ? [] : [1], { proof: proof(1, 1) }));
  const watch = createStallWatch();
  const wait = (ticks: number): number | undefined => {
    watchStall(watch, state, ticks, 0);
    return stallFacts(watch, state, tickMs, 0).stalledMs;
  };
  return { state, watch, wait };
}

test("a stall takes 30 seconds, and 15 of the longest election timeouts", (t) => {
  for (const [electionTimeoutTicksMax, ticks] of [
    [60, 3000],
    [800, 12_000],
  ]) {
    const { wait } = follower({ electionTimeoutTicksMax });
    t.deepEqual([wait(ticks - 1), wait(1), wait(1)], [undefined, ticks * tickMs, (ticks + 1) * tickMs]);
  }
});

test("idle time does not count", (t) => {
  const { state, wait } = follower({ isIdle: true });
  t.is(wait(100_000), undefined);
  step(state, { kind: "commands", entries: commands([1]) });
  t.deepEqual([wait(2999), wait(1)], [undefined, 30_000]);
});

test("a commit ends a stall, although other commands still wait", (t) => {
  const { state, watch, wait } = follower();
  step(state, { kind: "commands", entries: commands([2]) });
  t.is(wait(3000), 30_000);
  t.is(stallFacts(watch, state, tickMs, 0).sinceCommitMs, undefined);
  step(state, { kind: "committed", certificate: certificate(1, 1, lastHash(state.tail)) });
  t.deepEqual([wait(1), wait(2999), wait(1)], [undefined, undefined, 30_000]);
  t.is(stallFacts(watch, state, tickMs, 700).sinceCommitMs, 700);
});

test("the wait for a slow contract is no stall, also when it has just ended", (t) => {
  const { state, wait } = follower();
  state.backlog.committedWork = 1_000_000;
  t.is(wait(100_000), undefined);
  state.backlog.committedWork = 0;
  t.is(wait(1), undefined);
});
