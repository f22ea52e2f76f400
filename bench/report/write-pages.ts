/**
 * Updates the blocks of figures in this checkout's pages from the run files in docs/benchmarks.
 *
 * Usage: node bench/report/write-pages.ts
 *
 * A benchmark whose files go to that folder does the same when it ends.
 */

import { existsSync, readFileSync, realpathSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { ownRoot } from "../harness/installation.ts";
import { setupLine } from "../harness/setup.ts";
import { scalingBlocks } from "../scaling/tables.ts";
import { fillBlocks, markdownTable } from "./figure-blocks.ts";
import { shown, titleOf } from "./result-table.ts";
import type { RunFile } from "./run-file.ts";
import { ofMetric, type Summary } from "./series.ts";

/** The run files that the pages show. */
export const publishedFolder: string = join(ownRoot, "docs", "benchmarks");
/** Pages that may have blocks. */
export const pages: readonly string[] = ["README.md", "docs/performance.md", "docs/hopper/machine.md"].map((name) =>
  join(ownRoot, name),
);

if (import.meta.main) {
  for (const path of writePages(publishedFolder)) process.stdout.write(`${path}\n`);
}

/** Writes the pages' blocks from the published run files and returns the pages that changed; does nothing for another folder. */
export function writePages(folder: string): string[] {
  if (realpathSync(folder) !== publishedFolder) return [];
  return pages.filter((path) => {
    const before = readFileSync(path, "utf8");
    const after = fillBlocks(before, writeBlock);
    if (after !== before) writeFileSync(path, after);
    return after !== before;
  });
}

/** A block of a run file: `setup`, `medians` (all of them), the name of one metric, or one of `scalingBlocks`. */
export function writeBlock(run: string, block: string): string {
  const path = join(publishedFolder, `${run}.json`);
  if (!existsSync(path)) throw new RangeError(`no run file ${path} for the block ${block}`);
  // Written by run-file.ts.
  const file = JSON.parse(readFileSync(path, "utf8")) as RunFile;
  if (block === "setup") return setup(file);
  if (block === "medians") return medians(file);
  const writer = run === "scaling" ? scalingBlocks[block] : undefined;
  if (writer !== undefined) return writer(file);
  const summaries = ofMetric(file.summary, block);
  if (summaries.length === 0) throw new RangeError(`no block ${block} of ${run}`);
  return metricTable(summaries);
}

function setup({ setup: own }: RunFile): string {
  return `Measured ${own.startedAt.slice(0, 10)}: ${setupLine(own)}; load of the machine before: ${own.load}.`;
}

function medians({ summary }: RunFile): string {
  const lines = summary.map((one) => [
    titleOf(one),
    `${shown(one.median)} ${one.unit}`,
    `${shown(one.min)} to ${shown(one.max)}`,
  ]);
  return markdownTable([["what", "median", "min to max"], ...lines]);
}

/** Medians of one metric: a line for each x, a column for each series. */
function metricTable(summaries: readonly Summary[]): string {
  const series = [...new Set(summaries.map((one) => one.series))];
  const xs = [...new Set(summaries.map(({ x }) => x))];
  const medianAt = (x: Summary["x"], name: string): string => {
    const found = summaries.find((one) => one.x === x && one.series === name);
    return found === undefined ? "-" : shown(found.median);
  };
  return markdownTable([
    [`${summaries[0]?.unit} by ${summaries[0]?.xName}`, ...series],
    ...xs.map((x) => [typeof x === "number" ? x.toLocaleString("en") : x, ...series.map((name) => medianAt(x, name))]),
  ]);
}
