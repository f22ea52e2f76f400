/** Gives one name to figures that runs or variants name differently, for pictures and comparisons. Run files keep their names. */
import type { RunFile } from "../data/run-file.ts";

/** A node without neighbours is a process too. */
export function withSameNames(run: RunFile, all: readonly RunFile[] = [run]): RunFile {
  const metric = "greatest memory of a process";
  if (!all.some(({ summary }) => summary.some((figure) => figure.metric === metric))) return run;
  const summary = run.summary.map((figure) =>
    figure.metric === "greatest memory of a node" ? { ...figure, metric } : figure,
  );
  return { ...run, summary };
}
