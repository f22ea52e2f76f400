/** consensus/idle.ts lets a host sleep. In simulated runs, every tick that it would sleep through has to be without effect. */
import test from "ava";
import { idleTicks } from "../../consensus/idle.ts";
import type { State } from "../../consensus/state.ts";
import { step } from "../../consensus/step.ts";
import { config, following, messages, ticks } from "../consensus/bench.ts";
import { cases, isLongForm } from "../search-size.ts";
import { simulate } from "./simulation.ts";

/** Copies what a tick of an idle core changes. */
function copyOf(core: State): State {
  const { role, sync, rounds, timeouts, contacts, heldVotes } = core;
  return { ...core, ...structuredClone({ role, sync, rounds, timeouts, contacts, heldVotes }) };
}

test("ticks that count as idle have no effect, and both leaders and followers have them", (t) => {
  const sleepers = new Set<string>();
  const effects: unknown[] = [];
  const skipIdleTicks = (core: State | undefined): void => {
    if (core === undefined || idleTicks(core) === 0) return;
    sleepers.add(core.role.kind);
    const copy = copyOf(core);
    for (let left = idleTicks(core); left > 0; left--) effects.push(...step(copy, { kind: "tick" }));
  };
  for (let seed = 1; seed <= cases(isLongForm ? 12 : 2); seed++) {
    const { failure } = simulate({
      seed,
      options: { nodes: 4, commands: 5, burst: 0 },
      watch: [
        {
          name: "IdleTicks",
          onStep: (_, node, actor) => (actor === "consensus" ? skipIdleTicks(node.actors?.consensus.core) : undefined),
        },
      ],
    });
    t.is(failure, undefined);
  }
  t.deepEqual(effects, []);
  t.deepEqual([...sleepers].sort(), ["follower", "leader"]);
});

test("a follower whose leader's connection has closed does not sleep through the overdue heartbeat", (t) => {
  const state = following(1, 1);
  // A node that has just entered a term finds out at its next tick that it need not seek.
  ticks(state, 1);
  t.true(idleTicks(state) > 0);
  step(state, { kind: "disconnected", node: 1 });
  let asked = [];
  while (asked.length === 0 && state.tick < config.electionTimeoutTicksMin) {
    t.deepEqual(ticks(state, idleTicks(state)), []);
    asked = messages(ticks(state, 1));
  }
  t.deepEqual(asked, ["TO(2) to everyone"]);
});
