/** The protocol of deals holds in its seeded simulation, and the simulation notices each broken rule. */
import test from "ava";
import { importWith } from "../mutants/load-mutant.ts";
import type { Mutant } from "../mutants/mutant.ts";
import { cases, isLongForm, searchSeed } from "../search-size.ts";
import { simulate } from "./simulation.ts";

test.serial("all honest parties reach the public head, each key pays once, and every answer is true", (t) => {
  const seen = new Set<string>();
  for (let seed = searchSeed; seed < searchSeed + cases(isLongForm ? 30 : 10); seed++) {
    const report = simulate(seed);
    t.is(report.failure, undefined, `seed ${seed}`);
    for (const one of report.seen) seen.add(one);
  }
  const wanted = [
    ...[
      "done",
      "never: stale",
      "never: no-partner",
      "never: refused",
      "never: behind",
      "unknown: behind",
      "several steps",
    ],
    ...["Stale", "TooLate", "Insufficient", "run before"].map((fault) => `the ledger says ${fault}`),
    ...["a crash before a write", "a crash after a write", "a false outcome is refused", "a stranger is refused"],
    ...["steps are fetched", "false steps are fetched"],
  ];
  // Other seeds, or fewer, need not meet all of these.
  if (searchSeed === 1 && isLongForm)
    t.deepEqual(
      wanted.filter((one) => !seen.has(one)),
      [],
    );
});

/** `breaks` is the invariant that notices, and `seed` the first run in which it does. */
const mutants: readonly (Mutant & { readonly seed: number })[] = [
  {
    name: "sign before the step is on disk",
    breaks: "the ledger accepts a step that an honest party does not have",
    file: "deals/step.ts",
    find: "return [write, reply({ ok: true, value: own.sign(signingBytes(own.cluster, command)) })];",
    replace: "return [reply({ ok: true, value: own.sign(signingBytes(own.cluster, command)) }), write];",
    seed: 3,
  },
  {
    name: "skip comparing the outcome",
    breaks: "the ledger accepts a step that does not replay",
    file: "deals/step.ts",
    find: "!sameBytes(outcome, contentAt(drafted.items, positions.outcome))",
    replace: "false",
    seed: 6,
  },
  {
    name: "accept a step from one who is no party",
    breaks: "a party signs the step of a stranger",
    file: "deals/step.ts",
    find: "parties.includes(from) && ",
    replace: "",
    seed: 1,
  },
  {
    name: "drop a pending step too early",
    breaks: "the ledger accepts a step that an honest party does not have",
    file: "deals/follow.ts",
    find: "view.now > time + stepLifeMs",
    replace: "view.now > time + stepLifeMs / 2",
    seed: 5,
  },
  {
    name: "believe a refusal without a later view",
    breaks: "the answer never is false",
    file: "deals/step.ts",
    find: "view.index < index || ",
    replace: "",
    seed: 2,
  },
  {
    name: "take a fetched call for an erased document",
    breaks: "the private rows differ from the public payments",
    file: "deals/follow.ts",
    find: "? position >= positions.documents",
    replace: "? position > 0",
    seed: 10,
  },
  {
    name: "run a call after a partner's later step",
    breaks: "a call runs on a step that its caller has not seen",
    file: "deals/step.ts",
    find: "last?.by === own.me && ",
    replace: "last !== undefined && ",
    seed: 3,
  },
];

for (const mutant of mutants) {
  test.serial(`the simulation notices the mutant: ${mutant.name}`, async (t) => {
    const broken = await importWith<{ simulate: typeof simulate }>(mutant, "test/deals/simulation.ts");
    // A change of the protocol may shift the runs; the search then goes on.
    let seed = mutant.seed;
    while (seed < mutant.seed + 500 && broken.simulate(seed).failure !== mutant.breaks) seed++;
    if (seed !== mutant.seed) t.log(`found at seed ${seed}`);
    t.true(seed < mutant.seed + 500);
    t.is(simulate(seed).failure, undefined);
  });
}
