/** Reads a configuration file and its overrides, and says for every mistake where it is and how to correct it. */
import { dirname, resolve } from "node:path";
import { parse, TomlError } from "smol-toml";
import type { Checked } from "../../wire/types.ts";
import { didYouMean } from "./closest-word.ts";
import { expandHome } from "./home-path.ts";
import {
  type Environment,
  type Given,
  givenFor,
  isTable,
  type Origin,
  type Overrides,
  ownValue,
  type Table,
  unknownNames,
} from "./layers.ts";
import { matchesSchema } from "./matches-schema.ts";
import type { AnySection, AnySections, SectionsOf, Setting } from "./setting.ts";

type Sources = {
  /** The file's path, from which its relative paths start. */
  readonly file: string;
  readonly text: string;
  readonly env: Environment;
  readonly overrides: Overrides;
};

/** A contradiction between settings that are valid on their own; `reason` says what the value must be. */
export type Contradiction = {
  readonly section: string;
  readonly key: string;
  /** Which one of a list, from 0. */
  readonly item?: number;
  readonly reason: string;
};

/** Where each `section.key` of a table came from. */
export type Origins = ReadonlyMap<string, Origin>;

type Reading = { readonly sources: Sources; readonly flaws: string[]; readonly origins: Map<string, Origin> };

/** The reason has one line for each mistake, so that all of them can be corrected at once. */
export function readSettings<T>(
  sections: SectionsOf<T>,
  sources: Sources,
  contradictions: (settings: T) => readonly Contradiction[],
): Checked<{ readonly settings: T; readonly origins: Origins }> {
  const root = parseToml(sources);
  if (!root.ok) return root;
  const owner = ownerOf(root.value);
  const wanted = Object.keys(sections)[0] ?? "";
  if (owner !== undefined && owners.has(wanted) && owner !== wanted) {
    const reason = `${sources.file}: this is the configuration of a ${owner}; give that of a ${wanted}`;
    return { ok: false, reason };
  }
  const reading: Reading = { sources, flaws: [], origins: new Map() };
  const known: AnySections = sections;
  reportUnknown(reading, known, root.value);
  const settings: Record<string, unknown> = {};
  for (const [name, section] of Object.entries(known)) {
    const value =
      section.kind === "list"
        ? readList(reading, name, section, root.value)
        : readTable(reading, name, section, root.value);
    if (value !== undefined) settings[name] = value;
  }
  if (reading.flaws.length > 0) return refuse(reading);
  // Every section and key was checked against the schemas that T is made of.
  const checked = settings as T;
  for (const { section, key, item, reason } of contradictions(checked)) {
    const where = item === undefined ? label(reading, section, key) : itemLabel(section, item, key);
    report(reading, where, reason, valueAt(settings[section], key, item));
  }
  return reading.flaws.length > 0
    ? refuse(reading)
    : { ok: true, value: { settings: checked, origins: reading.origins } };
}

/** Whose configurations there are; each has a section of that name, where a client's and a gateway's have a list of nodes. */
const owners: ReadonlySet<string> = new Set(["node", "client", "gateway"]);

function ownerOf(root: Table): string | undefined {
  const found = [...owners].filter((name) => isTable(ownValue(root, name)));
  return found.length === 1 ? found[0] : undefined;
}

function refuse({ sources, flaws }: Reading): Checked<never> {
  return { ok: false, reason: flaws.map((flaw) => `${sources.file}: ${flaw}`).join("\n") };
}

export function parseToml({ file, text }: Pick<Sources, "file" | "text">): Checked<Table> {
  try {
    return { ok: true, value: parse(text) };
  } catch (error) {
    if (!(error instanceof TomlError)) throw error;
    const what = error.message.split("\n", 1)[0]?.replace("Invalid TOML document: ", "");
    return { ok: false, reason: `${file}:${error.line}:${error.column}: not TOML: ${what}; correct that line` };
  }
}

function reportUnknown({ sources, flaws }: Reading, sections: AnySections, root: Table): void {
  for (const name of Object.keys(root)) {
    if (!Object.hasOwn(sections, name))
      flaws.push(`[${name}]: unknown section; ${didYouMean(name, Object.keys(sections))}`);
  }
  for (const { name, known } of unknownNames(sections, sources.env, sources.overrides)) {
    flaws.push(`${name}: unknown setting; ${didYouMean(name, known)}`);
  }
}

function readTable(reading: Reading, name: string, section: AnySection, root: Table): Table | undefined {
  const raw = ownValue(root, name);
  const table = raw ?? {};
  if (!isTable(table)) {
    reading.flaws.push(`[${name}]: must be a section; write [${name}] on a line of its own`);
    return undefined;
  }
  reportUnknownKeys(reading, `[${name}]`, section, table);
  const { env, overrides } = reading.sources;
  const given = Object.entries(section.settings).map(
    ([key, setting]) => [key, setting, givenFor(name, key, setting, table, env, overrides)] as const,
  );
  const asked = raw !== undefined || given.some(([, , it]) => it !== undefined && it.origin !== "default");
  if (section.kind === "optional" && !asked) return undefined;
  const values: Record<string, unknown> = {};
  for (const [key, setting, it] of given) {
    if (it === undefined && setting.isOptional) continue;
    if (it !== undefined) reading.origins.set(`${name}.${key}`, it.origin);
    values[key] = checked(reading, label(reading, name, key), key, setting, it);
  }
  return values;
}

function readList(reading: Reading, name: string, section: AnySection, root: Table): readonly Table[] | undefined {
  const items = ownValue(root, name) ?? [];
  if (!Array.isArray(items) || !items.every(isTable)) {
    reading.flaws.push(`[[${name}]]: must be a list; write [[${name}]], with two brackets, before each item`);
    return undefined;
  }
  return items.map((item, i) => {
    reportUnknownKeys(reading, `[[${name}]] number ${i + 1}:`, section, item);
    const entries = Object.entries(section.settings).flatMap(([key, setting]) => {
      const value = ownValue(item, key);
      if (value === undefined && setting.isOptional) return [];
      const given: Given | undefined = value === undefined ? undefined : { value, origin: "file" };
      return [[key, checked(reading, itemLabel(name, i, key), key, setting, given)]];
    });
    return Object.fromEntries(entries);
  });
}

function reportUnknownKeys({ flaws }: Reading, where: string, section: AnySection, table: Table): void {
  const known = Object.keys(section.settings);
  for (const key of Object.keys(table)) {
    if (!known.includes(key)) flaws.push(`${where} ${key}: unknown key; ${didYouMean(key, known)}`);
  }
}

function checked(
  reading: Reading,
  where: string,
  key: string,
  setting: Setting<unknown>,
  given: Given | undefined,
): unknown {
  if (given === undefined) {
    const write =
      "type" in setting.schema && setting.schema.type === "integer" ? `${key} = ${setting.sample}` : `${key} = "..."`;
    reading.flaws.push(`${where}: is missing; must be ${setting.expects}; write ${write}`);
    return undefined;
  }
  const { value, origin } = given;
  const reason = matchesSchema(setting.schema, value) ? setting.check?.(value) : `must be ${setting.expects}`;
  if (reason !== undefined) report(reading, where, reason, value);
  if (reason !== undefined || setting.isPath === undefined || typeof value !== "string") return value;
  const path = expandHome(value);
  return origin === "file" || origin === "default" ? resolve(dirname(reading.sources.file), path) : resolve(path);
}

function report({ flaws }: Reading, where: string, reason: string, value: unknown): void {
  const shown = JSON.stringify(value) ?? "nothing";
  flaws.push(`${where}: ${reason}; is ${shown.length > 80 ? `${shown.slice(0, 77)}...` : shown}`);
}

/** Names the key as in the file, and the flag or variable that has set it. */
function label({ origins }: Reading, section: string, key: string): string {
  const origin = origins.get(`${section}.${key}`);
  if (origin === "flag") return `[${section}] ${key} (set by a flag)`;
  return typeof origin === "object" ? `[${section}] ${key} (set by ${origin.variable})` : `[${section}] ${key}`;
}

function itemLabel(section: string, item: number, key: string): string {
  return `[[${section}]] number ${item + 1}: ${key}`;
}

function valueAt(section: unknown, key: string, item: number | undefined): unknown {
  const table: unknown = Array.isArray(section) ? section[item ?? -1] : section;
  return isTable(table) ? table[key] : undefined;
}
