/** Twins: a share of all small scenarios, and drawn ones, are safe and heal; with one twin too many some are not. */
import test from "ava";
import type { NodeId } from "../../../wire/types.ts";
import { isLongForm } from "../../search-size.ts";
import { findBySeed } from "../../sim/seed-search.ts";
import { playTwins } from "./play.ts";
import { allSmall, drawnScenario, smallCount } from "./scenario.ts";

const stride = isLongForm ? 7_001 : 3 * 7_001;

test(`one in ${stride} of the small scenarios is safe, and its three terms are played`, (t) => {
  let number = 0;
  for (const scenario of allSmall()) {
    if (number++ % stride !== 0) continue;
    const { failure, terms } = playTwins(scenario);
    t.is(failure, undefined, JSON.stringify(scenario));
    t.true(terms > 3);
  }
  t.is(number, smallCount);
});

test("drawn scenarios of up to ten nodes and twelve terms are safe", (t) => {
  for (let seed = 1; seed <= (isLongForm ? 6 : 2); seed++) {
    const scenario = drawnScenario(seed);
    t.is(playTwins(scenario).failure, undefined, JSON.stringify(scenario));
  }
});

test("a commit displaces what a node has acknowledged before its acknowledgement has left", (t) => {
  // Found by the full enumeration: the acknowledgement leaves after the sync that displaced its entry, and must count for nothing.
  const leaders = [1, 0, 1].map((leader) => leader as NodeId);
  const groups = [
    [0, 0, 0, 0, 0],
    [0, 1, 1, 0, 1],
    [0, 0, 0, 1, 0],
  ];
  const rounds = groups.map((group, i) => ({ leader: leaders[i] ?? (0 as NodeId), groups: group }));
  const scenario = { nodes: 4, twins: [1 as NodeId], rounds, seed: 72_449 };
  t.is(playTwins(scenario).failure, undefined);
});

test("canary: with two twins of four nodes some scenario breaks an invariant", (t) => {
  // Each honest node with one copy of both twins: a quorum on either side.
  const rounds = [{ leader: 1 as NodeId, groups: [0, 0, 0, 1, 1, 1] }];
  const run = (seed: number) => playTwins({ nodes: 4, twins: [1 as NodeId, 2 as NodeId], rounds, seed }).failure;
  findBySeed(t, "an invariant breaks", { saved: 1, seedMax: 39 }, run);
});
