/** Migrates a `configuration.json` of version 0.14, which lacks the names of removed members. Admins could give such a name again. */
import { connectOperator, type OperatorOptions } from "../../../client/operator.ts";
import { configurationIn, writeKnownConfiguration } from "../../../config/files/known-configuration.ts";
import type { MemberFolders } from "../../../config/files/member-folders.ts";
import { type InForce, inForceAtFirst } from "../../../wire/configuration.ts";
import { originIndexOf } from "../../../wire/genesis.ts";
import { type Configuration, textOfBytes } from "../../../wire/types.ts";

/** Follows the changes from the genesis on. Stolen keys of former validators could forge those, so it takes only the names. */
export async function withRemovedNames(
  { genesis, clusterId, dir }: MemberFolders,
  known: InForce,
  options: Omit<OperatorOptions, "inForce">,
  waitMs: number,
): Promise<InForce> {
  if (!lacksNames(known.configuration, originIndexOf(genesis))) return known;
  const operator = connectOperator({ ...options, inForce: inForceAtFirst(genesis, clusterId) });
  const { inForce } = await operator.survey(waitMs).finally(() => operator.close());
  const names = new Map(inForce.configuration.retired.map(({ publicKey, name }) => [textOfBytes(publicKey), name]));
  const retired = known.configuration.retired.map((key) => ({
    ...key,
    name: key.name ?? names.get(textOfBytes(key.publicKey)),
  }));
  const completed = { ...known, configuration: { ...known.configuration, retired } };
  writeKnownConfiguration(configurationIn(dir), clusterId, completed);
  return completed;
}

/** The log has only the removals after `originIndex`. */
function lacksNames({ clients, admins, retired }: Configuration, originIndex: number): boolean {
  const holders = Map.groupBy(retired, ({ role, id }) => `${role} ${id}`);
  for (const { id } of clients) holders.delete(`client ${id}`);
  for (const { id } of admins) holders.delete(`admin ${id}`);
  return holders
    .values()
    .some(
      (keys) =>
        keys.every(({ role, name }) => role !== "node" && name === undefined) &&
        keys.some(({ lastIndex }) => lastIndex > originIndex),
    );
}
