/** Which invariant caught each mutant, by which seed: as JSON for the tests, and as the table in README.md. */
import { readFileSync, writeFileSync } from "node:fs";
import { allMutants } from "./catalogue/all.ts";
import type { Hunted } from "./hunt.ts";

const jsonFile = new URL("caught.json", import.meta.url);
const tableFile = new URL("README.md", import.meta.url);

/** By name: a seed that caught the mutant, and what it broke. If that seed fails to catch it, the test searches on. */
export type Results = Readonly<Record<string, { seed: number; invariant: string; message: string }>>;

export function readResults(): Results {
  return JSON.parse(readFileSync(jsonFile, "utf8"));
}

/** Merges new results into the old ones, and drops mutants that no longer exist. */
export function writeResults(hunted: readonly Pick<Hunted, "name" | "caught">[]): void {
  const before = readResults();
  const now = new Map(hunted.map((one) => [one.name, one]));
  const results = Object.fromEntries(
    allMutants.flatMap(({ name }) => {
      const entry = now.get(name)?.caught ?? before[name];
      return entry === undefined ? [] : [[name, entry]];
    }),
  );
  writeFileSync(jsonFile, `${JSON.stringify(results, null, 2)}\n`);
  writeFileSync(tableFile, renderTable(results));
}

export function readTable(): string {
  return readFileSync(tableFile, "utf8");
}

export function renderTable(results: Results): string {
  const rows = allMutants.map(({ name, breaks, file, liars = "up to f" }) => {
    const invariant = results[name]?.invariant ?? "**got away**";
    const columns = [name, breaks, `\`${file}\``, liars === false ? "none" : liars, invariant];
    return `| ${columns.join(" | ")} |`;
  });
  return [
    "# Mutants",
    "",
    "<!-- Written by `npm run mutants -- --write`. -->",
    "",
    "Each mutant breaks one rule of the program: it replaces one text in one place of one file, and only tests can load it",
    "([load-mutant.ts](load-mutant.ts)). The simulator has to notice. Liars are those of [rogue.ts](rogue.ts), which try everything at",
    "random.",
    "",
    "    npm run mutants                                             all mutants, on all cores",
    "    npm run mutants -- --only two-votes --schedules 2000 --write",
    "",
    'After a change of the consensus rules this has to end with "0 got away". If a mutant gets away, first see whether another rule now',
    "does its work; if not, an invariant or a fault is missing in the simulator.",
    "",
    "[The test](mutants.test.ts) starts with the seed in [caught.json](caught.json), and searches on if that seed no longer catches the",
    "mutant. A change of timing therefore needs no change of that file or of this page. To make the test quick again, run it with",
    "`UPDATE_GOLDEN=1`, which saves the new seeds.",
    "",
    "There are no mutants for rules that another rule backs up, since nobody could notice: a follower that does not compare the hash",
    "that a leader claims for its entries (it computes its own), and a node that follows a leader but votes for another candidate of the",
    "same term (no second quorum can form).",
    "",
    "In the column *liars*, an id such as A17 is a row of [the liars' table](../liars/README.md). *Two-faced* liars are those of",
    "[two-faced.ts](../sim/two-faced.ts), which also forge pings. A real store has to notice the last two mutants, since",
    "the simulator has disks of its own. Those of spare validators and of the choice of the leader need a [busy cluster](busy-run.ts).",
    "Most mutants of pings and broken links only make a cluster slower, so they have [fixed runs](links-run.ts) and scenarios.",
    "Those of full links need a [flood](../sim/README.md#narrow-links-and-floods), or the [cases of single rules](parts-run.ts).",
    "",
    "| mutant | what is broken | file | liars | invariant that noticed |",
    "|---|---|---|---|---|",
    ...rows,
    "",
  ].join("\n");
}
