import type { ExecutionContext } from "ava";
import fc, { type Property } from "../../properties.ts";
import { cases, searchSeed, seededRuns } from "../../search-size.ts";

/** Checks a property. If it fails, the report has the counterexample and the command that repeats the run. */
export async function hold<Values>(t: ExecutionContext, property: Property<Values>, runs = 300): Promise<void> {
  const repeat = `JUNO_SEARCH=${cases(1)} JUNO_SEED=${searchSeed} npx ava --match='${t.title}'`;
  await t.notThrowsAsync(fc.assert(property, seededRuns(runs)), repeat);
}
