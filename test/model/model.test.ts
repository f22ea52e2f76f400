/** A short search: every invariant holds, the rare events are reached, and broken rules are found. */
import test, { type ExecutionContext } from "ava";
import { addCommands, removeBatch } from "../../consensus/pacing/command-pool.ts";
import { allMutants } from "../mutants/catalogue/all.ts";
import { explorerWith } from "../mutants/load-mutant.ts";
import type { Mutant } from "../mutants/mutant.ts";
import { assertReached, findBySeed } from "../sim/seed-search.ts";
import { configurations } from "./configurations.ts";
import { explore, type Plan } from "./explore.ts";
import { replay, shorten } from "./replay.ts";
import { cloneCore, entriesOf, firstWorld } from "./world.ts";

const order = { depthMax: 60, restartEvery: 300 };
/** The limit is low, because one seed explores thousands of worlds. */
const seedMax = 8;

for (const { name, about, bounds, quick, quickSeeds, goals } of configurations) {
  test(`${name}: ${quick} worlds of ${about}`, (t) => {
    const run = (seed: number): Iterable<string> => {
      const found = explore({ bounds, statesMax: quick, ...order, seed });
      t.deepEqual(found.counterexample, undefined, `seed ${seed}`);
      t.is(found.distinct, quick);
      return found.goals.keys();
    };
    assertReached(t, goals, [{ name: `the configuration ${name}`, saved: quickSeeds, seedMax, run }]);
  });
}

test("the same seed explores the same worlds, another seed others", (t) => {
  const [configuration] = configurations;
  if (configuration === undefined) throw new Error("no configuration");
  const goalsBy = (seed: number) =>
    [...explore({ bounds: configuration.bounds, statesMax: 1500, ...order, seed }).goals].join();
  t.is(goalsBy(1), goalsBy(1));
  t.not(goalsBy(1), goalsBy(2));
});

/** As the rule once was: where a SYNC brings nothing new, its end was taken for a difference. The explorer found it. */
const prefixSilences: Mutant = {
  name: "prefix-silences",
  breaks: "an honest node acknowledges nothing more under an honest leader",
  file: "consensus/catch-up/sync.ts",
  find: "from <= Math.min(certificate.index, state.acknowledged, lastIndex(state.tail))",
  replace: "from <= Math.min(state.acknowledged, lastIndex(state.tail))",
};

/** Explores a broken core until it shows the expected flaw, and returns the path. Any other flaw must be due to the broken rule too. */
function pathToFlaw(
  t: ExecutionContext,
  exploreBroken: typeof explore,
  plan: Pick<Plan, "bounds" | "statesMax" | "seed">,
  expected: RegExp,
): readonly string[] {
  return findBySeed(t, `a flaw like ${expected}`, { saved: plan.seed, seedMax }, (seed) => {
    const { counterexample } = exploreBroken({ ...plan, ...order, seed });
    if (counterexample === undefined || expected.test(counterexample.flaw)) return counterexample?.path;
    t.is(replay(plan.bounds, counterexample.path).flaw, undefined, `seed ${seed}`);
    return undefined;
  });
}

const canaries = [
  { name: "two-votes", within: "liar", flaw: "VoteOnce", seed: 1 },
  { name: "vote-not-written", within: "liar", flaw: "DurableBeforeSent", seed: 1 },
  { name: "second-log-taken", within: "liar", flaw: "SignOnce", seed: 1 },
  { name: "late-append-cuts", within: "liar", flaw: "NoFraming", seed: 1 },
  { name: prefixSilences.name, within: "honest", flaw: "SilencedByLies", seed: 1 },
];

for (const { name, within, flaw, seed } of canaries) {
  test(`canary: the broken rule ${name} has a counterexample, shown move by move`, async (t) => {
    const mutant = [...allMutants, prefixSilences].find((one) => one.name === name);
    const bounds = configurations.find((one) => one.name === within)?.bounds;
    if (mutant === undefined || bounds === undefined) throw new Error(`no mutant ${name}`);
    const { explore: exploreIt, shorten: shortenIt, replay: replayIt } = await explorerWith(mutant);
    const longPath = pathToFlaw(t, exploreIt, { bounds, statesMax: 60_000, seed }, new RegExp(`^${flaw}`));
    const path = shortenIt(bounds, longPath);
    t.true(path.length > 3 && path.length < longPath.length);
    t.true(replayIt(bounds, path).flaw?.startsWith(flaw));
    // No move of the short path can be left out, and with the rule as it is nothing breaks on it.
    t.true(path.every((_, at) => replayIt(bounds, path.toSpliced(at, 1)).flaw?.startsWith(flaw) !== true));
    t.is(replay(bounds, path).flaw, undefined);
    t.deepEqual(shorten(bounds, []), []);
  });
}

test("canary: the search finds a commit that leaves overtaken entries in the displaced suffix", async (t) => {
  const bounds = configurations.find(({ name }) => name === "recovery")?.bounds;
  if (bounds === undefined) throw new Error("no configuration");
  const broken = await explorerWith({
    name: "overtaken-suffix-kept",
    breaks: "a candidate restores entries below its commit index",
    file: "consensus/log.ts",
    find: "state.displaced = usableDisplaced(state);",
    replace: "if ((endOfSegments(state.displaced) ?? 0) <= certificate.index) state.displaced = [];",
  });
  const expected = /^NeverThrows: Error: would truncate to \d, below the commit index/;
  const path = pathToFlaw(t, broken.explore, { bounds, statesMax: 60_000, seed: 1 }, expected);
  t.is(replay(bounds, path).flaw, undefined);
});

test("canary: the search finds nodes that never commit again", async (t) => {
  const bounds = configurations.find(({ name }) => name === "recovery")?.bounds;
  const mutant = allMutants.find(({ name }) => name === "quorum-of-timeouts-plus-one");
  if (bounds === undefined || mutant === undefined) throw new Error("no configuration or mutant");
  const broken = await explorerWith(mutant);
  pathToFlaw(t, broken.explore, { bounds, statesMax: 1000, seed: 1 }, /^CommitsAgain/);
});

test("canary: a leader that stands with its stored proof after a crash signs two logs in one term", async (t) => {
  const bounds = configurations.find(({ name }) => name === "torn")?.bounds;
  const mutant = allMutants.find(({ name }) => name === "stands-with-stored-proof");
  if (bounds === undefined || mutant === undefined) throw new Error("no configuration or mutant");
  const origin = "010101010101";
  const ownGrant = `node 1: RVR of 1 grants at (0, 0, ${origin})`;
  const grants = [ownGrant, `node 1: RVR of 0 grants at (0, 0, ${origin})`, "node 1: the liar grants"];
  // A short search does not find so long a path.
  const path = [
    "node 0: timer",
    "node 1: timer",
    "node 1: PING t1 with timeout proof",
    "node 0: RV t1 of 1 at none",
    ...grants,
    "node 1: command 0, and crashes with 0 of its writes on the disk",
    `node 0: AE t1 of 1 behind 0 (${origin}) to ${origin}, with proof`,
    `node 0: AE t1 of 1 behind 0 (${origin}) to 2ff6e7c3aae3`,
    "node 1: ranks are due",
    ...grants,
    "node 1: command 1",
    `node 0: AE t1 of 1 behind 0 (${origin}) to b5bf786970e9`,
  ];
  t.regex((await explorerWith(mutant)).replay(bounds, path).flaw ?? "", /^NoFraming/);
  const { flaw, played, stuckAt } = replay(bounds, path);
  t.deepEqual([flaw, played.at(-1), stuckAt], [undefined, "node 1: ranks are due", ownGrant]);
});

test("a command that is ordered in one world still waits in the others", (t) => {
  const [{ core }] = firstWorld().nodes;
  addCommands(core.pool, entriesOf(0, 0), 0, () => true);
  const limits = { countMax: 1, bytesMax: 1000, workMax: 1000, isLast: () => false };
  const order = () => removeBatch(cloneCore(core).pool, limits).rows.length;
  t.deepEqual([order(), order()], [1, 1]);
});
