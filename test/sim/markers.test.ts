/** Simulated runs reach each rare event; otherwise the simulator would prove nothing about it. */
import test from "ava";
import { manyElections } from "../mutants/catalogue/many-elections.ts";
import { markers } from "./markers.ts";
import { calm, type Options } from "./options.ts";
import { runMarkers } from "./run-markers.ts";
import { assertReached, checked, type Scenario } from "./seed-search.ts";
import { simulate } from "./simulation.ts";

/** Validators that change often, and nodes that fall meanwhile. */
const changing = { nodes: 4, changeEveryMs: 150, formerCutEveryMs: 500, crashEveryMs: 60, downMs: 200 };

/** Changes of which only removed nodes may learn. */
const formerOnly = {
  nodes: 4,
  changeEveryMs: 150,
  formerCutEveryMs: 500,
  crashEveryMs: 0,
  coreOnly: true,
  commands: 10,
  faultMs: 2_000,
};

/** The same in shorter runs, in which frames are lost and late. */
const formerLossy = {
  ...calm,
  changeEveryMs: 100,
  formerCutEveryMs: 150,
  coreOnly: true,
  commands: 2,
  faultMs: 1_200,
  loss: 0.15,
  delayMs: 20,
};

/** One validator, which others join. */
const growing = { ...calm, nodes: 1, changeEveryMs: 150, commands: 4, faultMs: 1_000 };

/** Narrow links, and nodes that pause. */
const congested = { ...calm, linkBitsPerSecond: 50_000, burst: 60, pauseEveryMs: 200, pauseMs: 100, faultMs: 3_000 };

/** Nodes that stay down while the others prune and change the members. */
const leftBehind = {
  ...calm,
  changeEveryMs: 300,
  checkpointEvery: 12,
  keepEntries: 1,
  crashEveryMs: 400,
  downMs: 1_500,
  commands: 40,
  faultMs: 3_000,
  slowHash: 0.3,
  sourceLie: "silence",
};

/** Nodes that prune all the time. */
const pruning = { nodes: 4, checkpointEvery: 12, keepEntries: 1, coreOnly: true, commands: 60 };

/** Long runs in which few nodes see each certificate, so that locks are left behind. */
const lossy: Options = {
  ...calm,
  loss: 0.3,
  cutEveryMs: 300,
  cuts: ["halves", "leader", "oneWay"],
  faultMs: 15_000,
  commands: 40,
  clients: 3,
  clientLoss: 0.3,
};

/** The same while the members change, with a short allowance for late commands. */
const lossyChanging: Options = { ...lossy, faultMs: 6_000, changeEveryMs: 300, fairnessTicks: 30, coreOnly: true };

/** Short terms, in which changes of the members lose their place in the log. */
const displacing = { ...manyElections, nodes: 4, changeEveryMs: 100, coreOnly: true, commands: 10, faultMs: 2_000 };

const onlyRemovedKnow = "only removed nodes have the newest change when faults end";
const twoLeaders = "two nodes lead different terms at once";
const lockCarriedOver = "a lock is carried over an election and committed";

/**
 * An event that few drawn options reach is searched for in scenarios that make it likely. The limits allow for the rarest
 * one, `onlyRemovedKnow`, which about one seed in 50 reaches.
 */
const scenarios: readonly (Omit<Scenario, "run"> & { readonly options: Partial<Options> })[] = [
  { name: "drawn", options: {}, saved: [1, 57, 163, 176], seedMax: 100 },
  { name: "withoutReports", options: { checkpointEvery: 0 }, saved: [253, 682, 857], seedMax: 0 },
  { name: "changing", options: changing, saved: [3, 4, 6, 8, 12, 36, 52], seedMax: 150 },
  { name: "pruning", options: pruning, saved: [1, 5, 1143], seedMax: 50 },
  { name: "formerOnly", options: formerOnly, saved: [18, 95, 141], seedMax: 150, searchedFor: [onlyRemovedKnow] },
  { name: "formerLossy", options: formerLossy, saved: [], seedMax: 500, searchedFor: [onlyRemovedKnow] },
  {
    name: "manyElections",
    options: manyElections,
    saved: [5, 9],
    seedMax: 200,
    searchedFor: [lockCarriedOver, twoLeaders, "a locked suffix is displaced and kept aside", "a leader hands over"],
  },
  {
    name: "displacing",
    options: displacing,
    saved: [1, 9, 12],
    seedMax: 300,
    searchedFor: ["a displaced change is proposed again"],
  },
  { name: "lossy", options: lossy, saved: [38], seedMax: 100, searchedFor: [lockCarriedOver, twoLeaders] },
  { name: "lossyChanging", options: lossyChanging, saved: [112], seedMax: 100, searchedFor: [twoLeaders] },
  {
    name: "growing",
    options: growing,
    saved: [],
    seedMax: 50,
    searchedFor: ["a single validator becomes several", "a standby becomes a validator without a restart"],
  },
  {
    name: "congested",
    options: congested,
    saved: [],
    seedMax: 50,
    searchedFor: ["N11 a frame waits in links for an election timeout", "P06 a leader pauses"],
  },
  { name: "flood", options: { nodes: 4, clients: 16, floodOpen: 1, slowLink: "none" }, saved: [1], seedMax: 0 },
  {
    name: "leftBehind",
    options: leftBehind,
    saved: [1, 3],
    seedMax: 100,
    searchedFor: [
      "a node installs a snapshot",
      "a snapshot brings changes of the members",
      "a source lies to a node that catches up",
      "a node is three changes behind",
    ],
  },
];

/** Not reached by honest nodes in 800 seeds or more. */
const unreached = [
  "a command has two places in the log",
  // Takes a leader that signs two logs; reached by the liars of the mutants and by the model.
  "what was acknowledged is displaced by a commit",
  // test/consensus/rules.test.ts and the scenario "displaced suffix kept aside" lead the real core there.
  "a displaced suffix is proposed again",
];

test("simulated runs reach each rare event", (t) => {
  const names: readonly string[] = [...markers, ...runMarkers];
  t.is(new Set(names).size, names.length);
  const searched = scenarios.flatMap(({ searchedFor = [] }) => searchedFor);
  for (const name of [...unreached, ...searched]) t.true(names.includes(name), name);
  const events = names.filter((name) => !unreached.includes(name));
  t.true(events.length >= 60);
  const runnable = scenarios.map(({ options, ...scenario }) => ({
    ...scenario,
    run: (seed: number) => checked(simulate({ seed, options }), scenario.name).markers.keys(),
  }));
  assertReached(t, events, runnable);
});
