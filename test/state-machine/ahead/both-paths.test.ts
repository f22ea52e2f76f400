// @ts-nocheck
/** Calls that run ahead give the same bytes as calls that the applier runs, and each check that ensures it is needed. */
import test from "ava";
import { importWith } from "../../mutants/load-mutant.ts";
import { cases } from "../../search-size.ts";
import { runBothPaths } from "./both-paths.ts";
import { aheadMutants } from "./mutants.ts";
import { rareCases } from "./rare-cases.ts";

test("random programs with conflicts, policies, quotas, upgrades and freezes give the same bytes on both paths", (t) => {
  const counts = {};
  for (let seed = 1; seed <= cases(24); seed++) t.notThrows(() => runBothPaths(seed, counts), `seed ${seed}`);
  t.log(counts);
  const taken = ["shop", "a"].flatMap((path) =>
    ["changes", "no change", "refused"].map((kind) => `taken, ${path}, ${kind}`),
  );
  for (const name of [...taken, "conflicts", "Policy set", "NotSigned", "QuotaExceeded", "upgrades", "freezes"])
    t.true(counts[name] > 0, name);
});

for (const [title, run] of Object.entries(rareCases)) test(title, (t) => t.notThrows(run));

for (const mutant of aheadMutants) {
  test.serial(`a mutant is caught: ${mutant.breaks}`, async (t) => {
    const broken = await importWith(mutant, "test/state-machine/ahead/both-paths.ts");
    const rare = await importWith(mutant, "test/state-machine/ahead/rare-cases.ts");
    const error = t.throws(() => {
      for (const run of Object.values(rare.rareCases)) run();
      for (let seed = 1; seed <= 20; seed++) broken.runBothPaths(seed);
    });
    t.log(error?.message.replaceAll(/[^ -~]/g, " ").slice(0, 100));
  });
}
