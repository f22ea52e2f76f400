/** docs/internals/elections.md, Late ranks. Node 3 has rank 2 in term 1, which is due long after the election timeout. */
import test from "ava";
import type { State } from "../../consensus/state.ts";
import { step } from "../../consensus/step.ts";
import type { NodeId, Term } from "../../wire/types.ts";
import { core, genesis, point, signature, ticks, timeoutCertificate } from "./bench.ts";

const slowRanks = { candidateDelayTicks: 40 };
const term = 1 as Term;
const candidate = 3 as NodeId;

function holdingRequest(): State {
  const state = core(slowRanks);
  step(state, { kind: "requestVote", value: { term, candidate, lock: undefined, timeout: timeoutCertificate(1) } });
  return state;
}

function ticksUntilGivingUp(state: State): number {
  let count = 0;
  for (; state.askedTerm <= term && count < 1000; count++) ticks(state, 1);
  return count;
}

test("the timer waits for half a timeout and three times the candidate's doubled delay", (t) => {
  t.is(ticksUntilGivingUp(holdingRequest()), 25 + 3 * 2 * 80);
});

const candidateGivesUp = { kind: "timeout", value: { term: 2 as Term, node: candidate }, signature } as const;

test("the timer does not wait for a candidate that has this node's vote and asks for the next term", (t) => {
  const state = holdingRequest();
  ticks(state, 300);
  t.is(state.vote?.candidate, candidate);
  step(state, candidateGivesUp);
  t.is(ticksUntilGivingUp(state), 1);
});

test("a node that has its vote and knows no candidate waits for the last rank", (t) => {
  const state = holdingRequest();
  state.heldVotes.clear();
  t.is(ticksUntilGivingUp(state), 25 + 3 * 3 * 80);
});

test("the timer does not wait for a vote from before a restart", (t) => {
  const state = core(slowRanks, { term, vote: { term, candidate, lock: point(0, 0, genesis) } });
  t.true(ticksUntilGivingUp(state) <= 60);
});
