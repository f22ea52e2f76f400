/** docs/internals/catching-up.md: SYNC and the learner do not fetch the same entries. */
import test from "ava";
import { chainEntries } from "../../consensus/log.ts";
import { step } from "../../consensus/step.ts";
import { certificate, chainAfter, commands, config, following, genesis, messages, ticks } from "./bench.ts";

/** A follower that lacks a thousand entries gets the first from its learner. Returns the ticks until its next SYNC request. */
function ticksUntilSync(isFar) {
  const state = following(1, 1);
  step(state, { kind: "committed", certificate: certificate(1, 1000, genesis) });
  // As after a heartbeat at that index.
  state.sync.aheadIndex = 1000;
  const entries = commands([1], 1);
  const segments = [chainEntries(state, 0, genesis, entries)];
  let effects = step(state, {
    kind: "learned",
    segments,
    certificate: certificate(1, 1, chainAfter(state, 0, genesis, entries)),
    isFar,
  });
  const from = state.tick;
  while (state.tick < from + 1000 && !messages(effects).some((text) => text.startsWith("SYNC?(2)")))
    effects = ticks(state, 1);
  return state.tick - from;
}

test("SYNC pauses while a learner that is far behind gets entries, and continues if it gets no more", (t) => {
  t.deepEqual([false, true].map(ticksUntilSync), [0, config.electionTimeoutTicksMin]);
});
