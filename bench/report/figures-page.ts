/** A Markdown page with the pictures and short tables of all runs in a folder, updated after each benchmark. */

import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { RunFile } from "../data/run-file.ts";
import { setupLine } from "../data/setup.ts";
import { headingOf } from "./charts.ts";
import { verdictLines } from "./comparison-report.ts";
import { markdownTable } from "./figure-blocks.ts";
import { findingsOf } from "./findings.ts";
import { picturesOf, type Report, shownRun } from "./report.ts";
import { resultTables } from "./result-table.ts";

/** Benchmarks in the order of the page. */
const pageOrder: readonly string[] = [
  "first",
  "throughput",
  "separate",
  "smallbank",
  "cores",
  "spread",
  "contracts",
  "flood",
  "memory",
  "latency",
  "sizes",
  "recovery",
  "faults",
  "regions",
  "history",
  "micro",
  "hopper",
  "gas",
  "scaling",
  "against",
  "peers",
  "batches",
  "check",
  "hosts",
  "host-sizes",
  "cluster",
];

export function figuresPageIn(folder: string): string {
  return join(folder, "figures.md");
}

/** Replaces the run's section, after its pictures are drawn. Those of other benchmarks stay. */
export function updateFiguresPage(folder: string, file: RunFile, report: Report): void {
  const path = figuresPageIn(folder);
  const earlier = existsSync(path) ? readFileSync(path, "utf8").split(/^(?=## )/m) : [];
  const sectionOf = (name: string): string | undefined =>
    name === file.benchmark ? section(folder, file, report) : earlier.find((text) => text.startsWith(`## ${name}\n`));
  const sections = pageOrder.map((name) => sectionOf(name)?.trimEnd()).filter((text) => text !== undefined);
  const intro = "Written by `juno bench`. The run files have every single value, as JSON and CSV.";
  writeFileSync(path, `${["# Figures", intro, ...sections].join("\n\n")}\n`);
}

function section(folder: string, file: RunFile, report: Report): string {
  const { benchmark, setup, settings, notes, errors } = file;
  const asked = Object.entries(settings).map(([name, value]) => `${name} ${[value].flat().join(", ")}`);
  const drawn = picturesOf(file, report.pictures).filter(({ name }) => existsSync(join(folder, `${name}.svg`)));
  return [
    `## ${benchmark}`,
    ...errors.map((error) => `**Incomplete: ${error}**`),
    ...drawn.map((picture) => `![${headingOf(picture).question}](${picture.name}.svg)`),
    ...resultTables(shownRun(file, report), report.headline).map(markdownTable),
    ...verdictLines(file),
    ...findingsOf(file),
    ...notes.map((note) => `Note: ${note}`),
    `${setup.startedAt.slice(0, 10)}; ${setupLine(setup)}; load before ${setup.load}; ${setup.placed}.`,
    `Settings: ${asked.join("; ")}.`,
  ].join("\n\n");
}
