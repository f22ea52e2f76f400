/** A plain `juno bench recovery` names its figures as the first release did: without a series, and after "the kill". */
import type { RunFile } from "./run-file.ts";

function isKillOnly({ benchmark, summary }: RunFile): boolean {
  return benchmark === "recovery" && summary.every(({ series }) => series === "");
}

/** If the runs name those figures in both ways, they all get the names of a run with several faults. */
export function withKillNames(run: RunFile, all: readonly RunFile[]): RunFile {
  if (!isKillOnly(run) || all.every(isKillOnly)) return run;
  const summary = run.summary.map((figure) => ({
    ...figure,
    series: "kill",
    metric: figure.metric.replace("the kill", "the fault"),
  }));
  return { ...run, summary };
}
