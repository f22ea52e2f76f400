/** Migrates a `configuration.json` that lacks the names of removed members. Such a name could otherwise pass to another member. */
import { writeKnownConfiguration } from "../config/files/known-configuration.ts";
import { type InForce, inForceAtFirst } from "../wire/configuration.ts";
import { originIndexOf } from "../wire/genesis.ts";
import { namelessKeys, withNamesFrom } from "../wire/removed-names.ts";
import type { Genesis } from "../wire/types.ts";
import { connectOperator, type OperatorOptions, surveyMs } from "./operator.ts";

/** Follows the changes from the genesis on. Stolen keys of former validators could forge those, so it takes only the names. */
export async function withRemovedNames(
  known: InForce,
  { genesis, file }: { readonly genesis: Genesis; readonly file: string },
  options: Omit<OperatorOptions, "inForce">,
): Promise<InForce> {
  // The log has only the removals after its origin.
  if (namelessKeys(known.configuration).every(({ lastIndex }) => lastIndex <= originIndexOf(genesis))) return known;
  const operator = connectOperator({ ...options, inForce: inForceAtFirst(genesis, options.cluster) });
  const { inForce } = await operator.survey(surveyMs * (options.timeoutScale ?? 1)).finally(() => operator.close());
  const completed = { ...known, configuration: withNamesFrom(known.configuration, () => inForce.configuration) };
  writeKnownConfiguration(file, options.cluster, completed);
  return completed;
}
