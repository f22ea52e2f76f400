/** The simulator notices each broken rule, by the schedule that noticed it before. */
import { readFileSync } from "node:fs";
import { setImmediate } from "node:timers/promises";
import test from "ava";
import { faultyRules } from "../chaos/faulty-rules.ts";
import * as batchSizes from "../sim/batch-sizes.ts";
import { runBusy } from "./busy-run.ts";
import { allMutants } from "./catalogue/all.ts";
import { type Hunted, hunt, runOf, seedsFrom } from "./hunt.ts";
import { runLinks } from "./links-run.ts";
import { importWith, soundSimulator } from "./load-mutant.ts";
import { mutated } from "./mutant.ts";
import { readResults, readTable, renderTable, writeResults } from "./results.ts";

const results = readResults();
/** A change of the program may shift the schedules: then these are tried. */
const moreMax = 600;
const found: Hunted[] = [];

// A hunt never yields to the event loop. Without this, ava could report no test before the whole file has ended.
test.afterEach.always(() => setImmediate());

test.after.always(() => {
  if (process.env.UPDATE_GOLDEN === "1") writeResults(found);
});

test("there are at least 40 mutants with different names, and each replaced text occurs once in its file", (t) => {
  t.true(allMutants.length >= 40);
  t.is(new Set(allMutants.map(({ name }) => name)).size, allMutants.length);
  for (const mutant of [...allMutants, ...faultyRules]) {
    const source = readFileSync(new URL(`../../${mutant.file}`, import.meta.url), "utf8");
    t.notThrows(() => mutated(mutant, source), mutant.name);
  }
});

test("the table in README.md matches caught.json", (t) => {
  t.is(readTable(), renderTable(results));
});

test("clients of a busy cluster stay with the leader, and ask spare validators again", (t) => {
  t.is(runBusy(), undefined);
});

test("the runs with broken links pass if no rule is broken", (t) => {
  t.is(runLinks(), undefined);
});

test("the threshold of the batching rule alone decides the size of batches", async (t) => {
  const edit = { file: "consensus/pacing/batching.ts", find: "batchCommandsMax / 2", replace: "16" };
  const edited = await importWith<typeof batchSizes>(
    { name: "batches-of-16", breaks: "", ...edit },
    "test/sim/batch-sizes.ts",
  );
  t.true(batchSizes.medianBatch() > 30);
  t.true([16, 17].includes(edited.medianBatch()));
});

test("commands repeated with the second form of their signature take effect once", async (t) => {
  const simulate = await soundSimulator();
  const mutant = allMutants.find(({ malleable }) => malleable === true);
  if (mutant === undefined) throw new Error("no mutant with malleable signatures");
  // The seed by which the broken rule shows, and a few more.
  for (const seed of [results[mutant.name]?.seed ?? 1, ...seedsFrom(1, 5)]) {
    t.is(simulate(runOf(mutant, seed)).failure?.message, undefined, `seed ${seed}`);
  }
});

test("a follower that holds a liar's repeats of committed commands agrees with the others after the next command", async (t) => {
  const simulate = await soundSimulator();
  const mutant = allMutants.find(({ name }) => name === "answers-itself");
  if (mutant === undefined) throw new Error("no such mutant");
  t.is(simulate(runOf({ ...mutant, options: {} }, 70)).failure?.message, undefined);
});

for (const mutant of allMutants) {
  test.serial(`${mutant.name}: ${mutant.breaks}`, async (t) => {
    const known = results[mutant.name];
    if (known === undefined) {
      t.fail("it was never caught: npm run mutants -- --write");
      return;
    }
    const hunted = await hunt(mutant, [known.seed, ...seedsFrom(1, moreMax)]);
    const { caught } = hunted;
    found.push(hunted);
    if (caught !== undefined && caught.seed !== known.seed) {
      t.log(`found by a search, at seed ${caught.seed}: save it with UPDATE_GOLDEN=1`);
    }
    t.not(caught, undefined, "the simulator does not notice it any more: npm run mutants -- --write");
  });
}
