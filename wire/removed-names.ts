/** Configurations that version 0.14 has stored lack the names of removed members. Their readers take the names from other configurations. */
import { compareRetired } from "./configuration.ts";
import type { Configuration, Retired } from "./types.ts";

/** The last key of each removed client and admin whose name is missing. */
export function namelessKeys({ clients, admins, retired }: Configuration): readonly Retired[] {
  const holders = Map.groupBy(
    retired.filter(({ role }) => role !== "node"),
    ({ role, id }) => `${role} ${id}`,
  );
  for (const { id } of clients) holders.delete(`client ${id}`);
  for (const { id } of admins) holders.delete(`admin ${id}`);
  const nameless = [...holders.values()].filter((keys) => keys.every(({ name }) => name === undefined));
  return nameless.map((keys) => keys.reduce((last, key) => (compareRetired(key, last) >= 0 ? key : last)));
}

/** `sourceOf` returns a configuration that may have the key's member, or its name. */
export function withNamesFrom(
  configuration: Configuration,
  sourceOf: (key: Retired) => Configuration | undefined,
): Configuration {
  const names = new Map(namelessKeys(configuration).map((key) => [key, nameIn(sourceOf(key), key)]));
  if (names.size === 0) return configuration;
  return {
    ...configuration,
    retired: configuration.retired.map((key) => ({ ...key, name: key.name ?? names.get(key) })),
  };
}

function nameIn(source: Configuration | undefined, { role, id }: Retired): string | undefined {
  const member = (role === "client" ? source?.clients : source?.admins)?.find((one) => one.id === id);
  return member?.name ?? source?.retired.find((key) => key.role === role && key.id === id && key.name)?.name;
}
