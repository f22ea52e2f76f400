/** Reads the file of `--regions` (docs/benchmarking.md). */
import { readTextFile } from "../../../config/files/text-file.ts";
import { isTable, ownValue, type Table } from "../../../config/settings/layers.ts";
import { parseToml } from "../../../config/settings/read-settings.ts";
import type { Checked } from "../../../wire/types.ts";
import { nodesMax } from "../../data/axes.ts";
import type { Regions } from "../../data/regions.ts";

const section = "roundTripMs";
const example = "virginia = { frankfurt = 90 }";
/** Twice the largest `--delay`. */
const roundTripMsMax = 2000;
/** Names appear in tables and pictures. One that is a number would also lose its place in the order of a table's keys. */
const namePattern = /^\p{L}[\p{L}\p{M}\p{N} ._-]{0,31}$/u;
/** A misspelt name lacks a pair with every other region. */
const flawsMax = 10;
/** Pings from the two ends differ a little. A difference above both limits is more likely a typing error. */
const apartMsMax = 5;
const apartShareMax = 0.1;

/** `path` has the keys that lead to the mistake. */
type Flaw = { readonly path: readonly string[]; readonly reason: string };

export function readRegionsFile(file: string): Checked<Regions> {
  try {
    return parseRegions(file, readTextFile(file));
  } catch (error) {
    const { code, message } = Object(error);
    if (code === "EISDIR") return { ok: false, reason: `${file}: is a folder; give --regions a TOML file` };
    return { ok: false, reason: `${file}: ${code === "ENOENT" ? "no such file; correct --regions" : message}` };
  }
}

/** The reason has a line for each mistake. */
export function parseRegions(file: string, text: string): Checked<Regions> {
  const root = parseToml({ file, text });
  if (!root.ok) return root;
  const mentions = mentionsIn(root.value);
  const names = [...mentions.keys()];
  if (names.length === 0 || names.length > nodesMax)
    return { ok: false, reason: `${file}: list 1 to ${nodesMax} regions under [${section}], as in ${example}` };
  const shapeFlaws = flawsOfShape(root.value, mentions);
  const flaws = shapeFlaws.length > 0 ? shapeFlaws : flawsOfPairs(root.value, mentions);
  const lines = flaws.slice(0, flawsMax).map(({ path, reason }) => `${file}:${lineOf(text, path)}: ${reason}`);
  if (lines.length > 0) return { ok: false, reason: lines.join("\n") };
  const roundTripMs = names.map((from) => names.map((to) => meanOf(givenMs(root.value, from, to))));
  const warnings = farApart(root.value, names).map(({ path, reason }) => `${file}:${lineOf(text, path)}: ${reason}`);
  return { ok: true, value: { names, roundTripMs, ...(warnings.length > 0 && { warnings }) } };
}

/** The round trips that the file gives for a pair: none, one, or one for each direction. */
function givenMs(root: Table, from: string, to: string): number[] {
  return [valueAt(root, [section, from, to]), valueAt(root, [section, to, from])].filter(
    (ms) => typeof ms === "number",
  );
}

/** Rounded to microseconds, so that run files show 130.9 and not 130.89999999999998. */
function meanOf(timesMs: readonly number[]): number {
  const [there = 0, back = there] = timesMs;
  return there === back ? there : Math.round(500 * (there + back)) / 1000;
}

function farApart(root: Table, names: readonly string[]): Flaw[] {
  const flaws: Flaw[] = [];
  for (const [place, to] of names.entries()) {
    for (const from of names.slice(0, place)) {
      const [there = 0, back = there] = givenMs(root, from, to);
      if (Math.abs(there - back) <= Math.max(apartMsMax, apartShareMax * Math.max(there, back))) continue;
      const reason = `${to} to ${from} is ${back} ms, but ${from} to ${to} is ${there} ms; the run takes their mean, ${meanOf([there, back])} ms`;
      flaws.push({ path: [section, to, from], reason });
    }
  }
  return flaws.slice(0, flawsMax);
}

/** The path of each region's first mention, in their order. */
type Mentions = ReadonlyMap<string, Flaw["path"]>;

function mentionsIn(root: Table): Mentions {
  const mentions = new Map<string, Flaw["path"]>();
  for (const [from, row] of entriesOf(root[section])) {
    if (!mentions.has(from)) mentions.set(from, [section, from]);
    for (const [to] of entriesOf(row)) if (!mentions.has(to)) mentions.set(to, [section, from, to]);
  }
  return mentions;
}

function flawsOfShape(root: Table, mentions: Mentions): Flaw[] {
  const flaws: Flaw[] = Object.keys(root)
    .filter((key) => key !== section)
    .map((key) => ({ path: [key], reason: `${JSON.stringify(key)} is unknown; this file has only [${section}]` }));
  const nameRule = "must begin with a letter, and have at most 32 letters, digits, spaces, dots, dashes or underscores";
  for (const [name, path] of mentions)
    if (!namePattern.test(name)) flaws.push({ path, reason: `the name ${JSON.stringify(name)} ${nameRule}` });
  for (const [from, row] of entriesOf(root[section])) {
    if (!isTable(row))
      flaws.push({ path: [section, from], reason: `${from} must list its round trips, as in ${example}` });
    for (const [to, ms] of entriesOf(row)) {
      if (typeof ms === "number" && ms >= 0 && ms <= roundTripMsMax) continue;
      const number = typeof ms === "string" ? "an unquoted number" : "a number";
      const reason = `${from} to ${to} must be ${number} of milliseconds from 0 to ${roundTripMsMax}`;
      flaws.push({ path: [section, from, to], reason });
    }
  }
  return flaws;
}

function flawsOfPairs(root: Table, mentions: Mentions): Flaw[] {
  const flaws: Flaw[] = [];
  for (const [place, [to, mention]] of [...mentions].entries()) {
    for (const from of [...mentions.keys()].slice(0, place)) {
      if (givenMs(root, from, to).length > 0) continue;
      const reason = `the round trip between ${from} and ${to} is missing; add it, or correct a name`;
      flaws.push({ path: valueAt(root, [section, from]) === undefined ? mention : [section, from], reason });
    }
  }
  return flaws;
}

function entriesOf(value: unknown): [string, unknown][] {
  return isTable(value) ? Object.entries(value) : [];
}

function valueAt(root: Table, path: Flaw["path"]): unknown {
  return path.reduce<unknown>((value, key) => (isTable(value) ? ownValue(value, key) : undefined), root);
}

/** The parser keeps no positions, so this finds the fewest lines that define the path. */
function lineOf(text: string, path: Flaw["path"]): number {
  const lines = text.split(/(?<=\n)/);
  const index = lines.findIndex((_, last) => {
    const head = parseToml({ file: "", text: lines.slice(0, last + 1).join("") });
    return head.ok && valueAt(head.value, path) !== undefined;
  });
  return index + 1;
}
