import type { ExecutionContext } from "ava";
import fc from "../../properties.ts";
import { cases, seededRuns } from "../../search-size.ts";

/** Checks a property. If it fails, the log has the counterexample and the command that repeats the run. */
export function hold<Values>(t: ExecutionContext, property: fc.IProperty<Values>, runs = 300): void {
  const details = fc.check(property, seededRuns(runs));
  if (details.failed) {
    t.log(
      `JUNO_SEARCH=${cases(1)} JUNO_SEED=${details.seed} npx ava --match='${t.title}'`,
      fc.defaultReportMessage(details),
    );
  }
  t.false(details.failed);
}
