/** Fixed runs reach each rare event; otherwise the simulator would prove nothing about it. */
import test from "ava";
import { manyElections } from "../mutants/catalogue/many-elections.ts";
import { markers } from "./markers.ts";
import { calm, type Options } from "./options.ts";
import { runMarkers } from "./run-markers.ts";
import { simulate } from "./simulation.ts";

/** After a change of the rules, find other seeds with `--markers`. */
const seeds = [57, 163, 176, 192];
const seedsWithoutReports = [253, 682, 857];

/** Validators that change often, and nodes that fall meanwhile. */
const changing = { nodes: 4, changeEveryMs: 150, formerCutEveryMs: 500, crashEveryMs: 60, downMs: 200 };
const changingSeeds = [1, 3, 6, 7, 8, 9, 10, 12, 13, 15, 32, 36, 43, 52, 122];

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

/** Nodes that prune all the time. */
const pruning = { nodes: 4, checkpointEvery: 12, keepEntries: 1, coreOnly: true, commands: 60 };
const pruningSeeds = [1, 1006, 1143];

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
const lossySeeds = [11, 38];

/** The same while the members change, with a short allowance for late commands. */
const lossyChanging: Options = { ...lossy, faultMs: 6_000, changeEveryMs: 300, fairnessTicks: 30, coreOnly: true };
const lossyChangingSeeds = [12, 25, 29, 43, 63, 92, 112, 124];

/** Short terms, in which changes of the members lose their place in the log. */
const displacing = { ...manyElections, nodes: 4, changeEveryMs: 100, coreOnly: true, commands: 10, faultMs: 2_000 };

/** Not reached by honest nodes in 800 seeds or more. */
const unreached = [
  "a command has two places in the log",
  // Takes a leader that signs two logs; reached by the liars of the mutants and by the model.
  "what was acknowledged is displaced by a commit",
  // test/consensus/rules.test.ts and the scenario "displaced suffix kept aside" lead the real core there.
  "a displaced suffix is proposed again",
];

test("fixed runs reach each rare event", (t) => {
  const names: readonly string[] = [...markers, ...runMarkers];
  t.is(new Set(names).size, names.length);
  const missing = new Set(names);
  for (const name of unreached) t.true(missing.delete(name));
  t.true(missing.size >= 60);
  const changes = changingSeeds.map((seed) => ({ seed, options: changing }));
  const runs = [
    ...seeds.map((seed) => ({ seed })),
    ...seedsWithoutReports.map((seed) => ({ seed, options: { checkpointEvery: 0 } })),
    ...changes,
    ...[2, 15, 18, 95, 141].map((seed) => ({ seed, options: formerOnly })),
    ...[4, 9, 10, 14].map((seed) => ({ seed, options: manyElections })),
    { seed: 4, options: displacing },
    ...lossySeeds.map((seed) => ({ seed, options: lossy })),
    ...lossyChangingSeeds.map((seed) => ({ seed, options: lossyChanging })),
    ...pruningSeeds.map((seed) => ({ seed, options: pruning })),
  ];
  for (const run of runs) {
    const { failure, markers: seen } = simulate(run);
    t.is(failure, undefined);
    for (const name of seen.keys()) missing.delete(name);
  }
  t.deepEqual([...missing], []);
});
