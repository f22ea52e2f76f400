/** Writes a run's files: everything as JSON, and the rows as CSV with the setup in each line. */

import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { type CsvCell, csvOf } from "../../gateway/csv.ts";
import type { Comparison } from "./comparison.ts";
import { type Conditions, noConditions } from "./journal.ts";
import { stageNames } from "./metrics.ts";
import type { Refusals } from "./refusals.ts";
import { type Row, type Summary, summarize } from "./series.ts";
import type { Setup } from "./setup.ts";
import type { Traits } from "./traits.ts";

export type Settings = Readonly<Record<string, number | string | boolean | readonly number[] | readonly string[]>>;

/** The result of a benchmark. */
export type Measured = {
  /** Settings of the run, from flags and defaults. */
  readonly settings: Settings;
  readonly rows: readonly Row[];
  /** Values over time; the summary leaves them out. */
  readonly samples: readonly Row[];
  /** Reasons why the run is incomplete; empty for a good run. */
  readonly errors: readonly string[];
  /** Facts that a reader of the figures needs. */
  readonly notes: readonly string[];
  /** Added from the journal when the run ends. */
  readonly conditions?: Conditions;
  /** Of a sweep with two sides. */
  readonly comparison?: Comparison;
  /** Of all measurements together, if the workload allows refusals. */
  readonly refusals?: Refusals;
};

export type RunFile = Measured & {
  readonly format: 1;
  readonly benchmark: string;
  readonly setup: Setup;
  readonly conditions: Conditions;
  readonly summary: readonly Summary[];
};

export function runFileOf(benchmark: string, setup: Setup, measured: Measured): RunFile {
  const { conditions = noConditions() } = measured;
  return { format: 1, benchmark, setup, ...measured, conditions, summary: summarize(measured.rows) };
}

/** Writes `NAME.json`, `NAME.csv` and, where there are samples, `NAME-samples.csv`; returns their paths. */
export function writeRunFile(folder: string, file: RunFile): string[] {
  mkdirSync(folder, { recursive: true });
  const json = join(folder, `${file.benchmark}.json`);
  const csv = join(folder, `${file.benchmark}.csv`);
  writeFileSync(json, renderJson(file));
  writeFileSync(csv, renderCsv(file.rows, file.setup, file.settings));
  if (file.samples.length === 0) return [json, csv];
  const samples = join(folder, `${file.benchmark}-samples.csv`);
  // Thousands of samples: they name only the run, whose setup is in the JSON.
  writeFileSync(samples, renderCsv(file.samples, file.setup, undefined, ["startedAt", "commit"]));
  return [json, csv, samples];
}

/** Indented JSON with each row and summary on one line, which keeps diffs short. */
export function renderJson({ rows, samples, summary, ...head }: RunFile): string {
  const list = (items: readonly object[]) => items.map((item) => `\n    ${JSON.stringify(item)}`).join(",");
  const lists = Object.entries({ summary, rows, samples }).map(
    ([name, items]) => `  ${JSON.stringify(name)}: [${list(items)}${items.length > 0 ? "\n  " : ""}]`,
  );
  return `${JSON.stringify(head, null, 2).slice(0, -2)},\n${lists.join(",\n")}\n}\n`;
}

type Fact = Exclude<keyof Setup, "hosts" | "physicalCores" | "storage" | "syncMs">;

const columns = ["series", "xName", "x", "run", "metric", "unit", "value"] as const;
const setupColumns: readonly Fact[] = [
  "startedAt",
  "commit",
  "dirty",
  "engine",
  "cpu",
  "cores",
  "memoryGiB",
  "governor",
  "system",
  "node",
  "juno",
  "seed",
  "load",
  "placed",
  "packages",
];

/** Also for the file of samples, which lacks most of them: a trait has the same heading in both files. */
const fixedColumns: readonly string[] = [...columns, ...setupColumns, "workload", "settings"];

/** CSV with a header. Each line has the setup, so that the lines of several runs can be joined, and ends with its traits. */
export function renderCsv(
  rows: readonly Row[],
  setup: Setup,
  settings?: Settings,
  facts: readonly Fact[] = setupColumns,
): string {
  const values = facts.map((column) => factText(setup[column]));
  // In a run with several workloads, the settings name only the main one.
  const hasSeveral = rows.some(({ traits }) => traits?.workload !== undefined);
  const asked = settings === undefined ? [] : ["workload", "settings"];
  const askedOf = ({ traits }: Row): string[] =>
    settings === undefined ? [] : [String((hasSeveral ? traits : settings)?.workload ?? ""), JSON.stringify(settings)];
  const swept = traitColumns(
    rows.map(({ traits }) => traits?.swept ?? {}),
    "swept",
    fixedColumns,
  );
  const taken = [...fixedColumns, ...swept.map(({ heading }) => heading)];
  const traits = [
    ...swept,
    ...traitColumns(
      rows.map((row) => traitCells(row.traits)),
      "trait",
      taken,
    ),
  ];
  const header = [...columns, ...facts, ...asked, ...traits.map(({ heading }) => heading)];
  const lines = rows.map((row, line) => [
    ...columns.map((column) => row[column]),
    ...values,
    ...askedOf(row),
    ...traits.map(({ cells }) => cells[line] ?? null),
  ]);
  return csvOf([header, ...lines], false);
}

type Cells = Readonly<Record<string, CsvCell | undefined>>;

/** A column for each name that has a value in some line. A name that is taken gets the prefix, as in `trait_cores`. */
function traitColumns(
  lines: readonly Cells[],
  prefix: string,
  taken: readonly string[],
): { readonly heading: string; readonly cells: readonly (CsvCell | undefined)[] }[] {
  const names = new Set(lines.flatMap((line) => Object.keys(line).filter((name) => line[name] !== undefined)));
  return [...names].map((name) => ({
    heading: taken.includes(name) ? `${prefix}_${name}` : name,
    cells: lines.map((line) => line[name]),
  }));
}

function traitCells({ swept: _, workload: _hasColumn, ...traits }: Traits = {}): Cells {
  return { ...traits, stage: traits.stage === undefined ? undefined : stageNames[traits.stage] };
}

function factText(fact: Setup[Fact]): string | number | boolean {
  if (typeof fact !== "object") return fact;
  return Object.entries(fact)
    .map(([name, version]) => `${name} ${version}`)
    .join(" ");
}
