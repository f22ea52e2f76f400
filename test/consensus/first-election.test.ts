/** docs/internals/elections.md, Candidates: the favourite of a new cluster. */
import test from "ava";
import { step } from "../../consensus/step.ts";
import type { NodeId, Term } from "../../wire/types.ts";
import { config, core, genesis, point, signature, ticks } from "./bench.ts";

/** Ticks for which the validator of rank 1 waits in the first election of a configuration that begins at this term and index. */
function rivalDelay(originTerm: number, originIndex: number): number {
  const origin = point(originTerm, originIndex, genesis);
  const term = (originTerm + 1) as Term;
  const state = core({ self: ((term + 1) % 4) as NodeId }, { origin, term: origin.term });
  for (const node of state.validators) step(state, { kind: "timeout", value: { term, node }, signature });
  while (state.role.kind !== "candidate" && state.tick < 100) ticks(state, 1);
  return state.tick;
}

test("rank 0 has a head start in a new cluster, also after the entry that `init` commits, but not after later changes", (t) => {
  const { candidateDelayTicks, electionTimeoutTicksMin } = config;
  t.is(rivalDelay(0, 0), candidateDelayTicks + electionTimeoutTicksMin / 2);
  t.is(rivalDelay(1, 1), candidateDelayTicks + electionTimeoutTicksMin / 2);
  t.is(rivalDelay(2, 9), candidateDelayTicks);
});
