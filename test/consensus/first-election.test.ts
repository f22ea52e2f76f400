/** docs/internals/elections.md, Asking, Waiting: the first election of a cluster, of a configuration, and after a restart. */
import test from "ava";
import { step } from "../../consensus/step.ts";
import type { NodeId, Term } from "../../wire/types.ts";
import { append, core, genesis, greetAll, messages, ping, point, proof, ticks, timeout } from "./bench.ts";

/** The tick at which the validator of rank 1 stands in the first election of a configuration. All peers answer its pings. */
function rivalTick(originTerm: number, originIndex: number): number {
  const origin = point(originTerm, originIndex, genesis);
  const term = originTerm + 1;
  const state = greetAll(core({ self: ((term + 1) % 4) as NodeId }, { origin, term: origin.term }));
  for (const rank of [0, 1, 2]) step(state, timeout(term, (term + rank) % 4));
  while (state.role.kind !== "candidate" && state.tick < 100) {
    for (const rank of [0, 2, 3]) step(state, ping(term, (term + rank) % 4, { hears: true, hub: true }));
    ticks(state, 1);
  }
  return state.tick;
}

test("rank 0 has more than an election timeout for the first election of any configuration, while its peers hear it", (t) => {
  // A turn of 12.5 ticks until the rival seeks. Then one turn, and one for the hub before it, both twice as long after a failed term.
  t.deepEqual([rivalTick(0, 0), rivalTick(1, 1), rivalTick(2, 9)], [63, 63, 63]);
});

/** The ticks at which a node sends its TO in a new configuration. Validators that have not entered it yet lose these TOs. */
function firstTimeoutTicks(scale: number): number[] {
  const timers = { heartbeatTicks: 10, electionTimeoutTicksMin: 100 * scale, electionTimeoutTicksMax: 200 * scale };
  const origin = point(1, 1, genesis);
  const state = core(timers, { term: origin.term, origin });
  const sent: number[] = [];
  while (state.tick < 70 * scale) if (messages(ticks(state, 1)).includes("TO(2) to everyone")) sent.push(state.tick);
  return sent;
}

test("a new configuration asks at once, and repeats its TO like pings: less often with a higher timeoutScale", (t) => {
  t.deepEqual(firstTimeoutTicks(1), [1, 26, 46, 66]);
  t.deepEqual(firstTimeoutTicks(16), [1, 401, 721, 1041]);
});

test("a restarted node asks for a term early only if all validators have greeted it and none leads", (t) => {
  const askedAt = (greeters: readonly number[], hasLeader = false): number => {
    const timers = { electionTimeoutTicksMin: 80, electionTimeoutTicksMax: 80, firstLeaderTicks: 10 };
    const state = core(timers, { term: 1 as Term });
    if (hasLeader) step(state, append(state, 1, 1, [], { proof: proof(1, 1) }));
    ticks(state, 5);
    for (const node of greeters) step(state, { kind: "greeted", node: node as NodeId, throughLeaderFrom: 0 });
    while (state.tick < 100) if (messages(ticks(state, 1)).includes("TO(2) to everyone")) break;
    return state.tick;
  };
  t.is(askedAt([1, 2, 3]), 15);
  t.is(askedAt([2, 3]), 80);
  t.is(askedAt([1, 2, 3], true), 80);
});
