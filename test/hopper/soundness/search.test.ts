/** Generated programs find no fault in the checker, and find each one that is put in. HOPPER_PROGRAMS says how many, HOPPER_SEED which ones. */
import test from "ava";
import { importWith } from "../../mutants/load-mutant.ts";
import { checkerMutants, lenientChecker } from "./mutants.ts";
import * as search from "./search.ts";
import { equalities } from "./with-assertions.ts";

const first = Number(process.env.HOPPER_SEED ?? 1);
const programs = Number(process.env.HOPPER_PROGRAMS ?? 40);
const searchFile = "test/hopper/soundness/search.ts";

function describe(seed: number, { flaw, guarded, source }: search.Finding): string {
  return `HOPPER_SEED=${seed}: ${flaw}, with guards ${guarded}\n${source}`;
}

for (const family of [
  "equalities",
  "assets",
  "spellings",
  "declarations",
  "upgrades",
  "updates",
  "passed updates",
  "debts",
  "balances",
  "scans",
] as const) {
  test.serial(`generated ${family} show no fault of the checker`, (t) => {
    let sound = 0;
    for (let seed = first; seed < first + programs; seed++) {
      const tried = search.trySeed(family, seed);
      if (typeof tried !== "string") t.fail(describe(seed, tried));
      if (tried === "sound") sound++;
    }
    t.true(sound >= Math.floor(programs / 4), `${sound} programs are accepted`);
    if (family === "equalities") t.true(equalities.asserted > 10 * equalities.skipped);
    t.log(`${sound} of ${programs} accepted; equalities so far: ${JSON.stringify(equalities)}`);
  });
}

for (const mutant of checkerMutants) {
  test.serial(`generated programs find that ${mutant.breaks}`, async (t) => {
    const { trySeed } = await importWith<typeof search>(mutant, searchFile);
    for (let seed = first; seed < first + 2000; seed++) {
      const tried = trySeed(mutant.family, seed);
      if (typeof tried === "string") continue;
      t.log(`program ${seed - first + 1}`);
      t.regex(tried.flaw ?? "", mutant.flaw, tried.source);
      t.is(tried.guarded, mutant.guarded, tried.source);
      t.is(typeof search.trySeed(mutant.family, seed), "string");
      return;
    }
    t.fail("no program shows it");
  });
}

/**
 * Guards check a record when it is passed, returned or stored. A wrong update that is undone or abandoned before that fails only the
 * assertions. Guards must then stop the same program, with the same arguments, once it passes each record to a function.
 */
function tryAtGuards(trySeed: typeof search.trySeed, family: search.Family, seed: number): search.Tried {
  const tried = trySeed(family, seed);
  const failsOnlyAssertions = typeof tried !== "string" && tried.flaw === "Unsound" && tried.guarded === undefined;
  if (family !== "updates" || !failsOnlyAssertions) return tried;
  const passed = trySeed("passed updates", seed);
  return typeof passed !== "string" && passed.guarded === "WrongUnit" ? passed : tried;
}

test.serial("with the checker's rules switched off, guards stop every generated program that goes wrong", async (t) => {
  const { trySeed } = await importWith<typeof search>(lenientChecker, searchFile);
  const expected = ["AssetCopied", "AssetDropped", "WrongUnit"];
  const faults = new Set<string | undefined>();
  for (let seed = first; seed < first + Math.max(40, programs); seed++) {
    for (const family of [seed % 4 === 0 ? "equalities" : "assets", seed % 2 === 0 ? "updates" : "balances"] as const) {
      const tried = tryAtGuards(trySeed, family, seed);
      if (typeof tried === "string") continue;
      if (!expected.includes(tried.guarded ?? "")) t.fail(describe(seed, tried));
      faults.add(tried.guarded);
    }
  }
  t.deepEqual([...faults].sort(), expected);
});

test.serial("a wrong update that is undone or abandoned meets a guard only if the record is passed", async (t) => {
  const { trySeed } = await importWith<typeof search>(lenientChecker, searchFile);
  for (const seed of [7_000_496, 7_000_774, 494]) {
    t.is(search.trySeed("updates", seed), "refused");
    t.like(trySeed("updates", seed), { flaw: "Unsound", guarded: undefined });
    t.like(tryAtGuards(trySeed, "updates", seed), { flaw: "Unsound", guarded: "WrongUnit" });
  }
});
