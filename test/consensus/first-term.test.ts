/** The first term of a configuration has no leader to wait for, so its TO is sent at once and repeated often. */
import test from "ava";
import type { LogIndex, Term } from "../../wire/types.ts";
import { core, messages, ticks } from "./bench.ts";

function repeatsIn(count: number, scale: number): number {
  const timers = { heartbeatTicks: 10, electionTimeoutTicksMin: 100 * scale, electionTimeoutTicksMax: 200 * scale };
  const origin = { ...core().origin, term: 1 as Term, index: 1 as LogIndex };
  const state = core(timers, { term: origin.term, origin });
  return messages(ticks(state, count)).filter((text) => text.startsWith("TO(")).length;
}

test("nodes that share processors repeat their first TO less often, by their timeoutScale", (t) => {
  t.deepEqual([repeatsIn(160, 1), repeatsIn(160, 16)], [32, 2]);
});
