/** The part of a benchmark that shows a run file, and needs nothing else. */

import type { RunFile } from "../data/run-file.ts";
import type { Summary } from "../data/series.ts";
import type { Picture } from "./charts.ts";
import { comparisonPictures } from "./comparison-report.ts";
import { refusalPictures } from "./refusal-report.ts";
import { regionPictures } from "./region-report.ts";
import type { Headline } from "./result-table.ts";

export type Report = {
  readonly name: string;
  /** The figures that answer its question. Only these are printed. */
  readonly headline: Headline;
  /** Adjusts the figures that are printed or plotted. The run's files keep the plain medians. */
  readonly shownSummary?: (summary: readonly Summary[]) => Summary[];
  /** Whether it compares lists of the nodes' settings, or starts no nodes. Otherwise each setting has one value. */
  readonly nodes?: "swept" | "none";
  readonly pictures: (file: RunFile) => readonly Picture[];
};

export function shownRun(file: RunFile, { shownSummary }: Report): RunFile {
  return { ...file, summary: shownSummary?.(file.summary) ?? file.summary };
}

/** The benchmark's own pictures, and then those that a run of any benchmark may have. */
export function picturesOf(file: RunFile, own: Report["pictures"]): Picture[] {
  return [...own(file), ...regionPictures(file), ...refusalPictures(file), ...comparisonPictures(file)];
}
