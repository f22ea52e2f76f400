/** Records whether a timeline begins and ends calm, and says so if it does not. */

import type { Figure, Row } from "../../data/series.ts";
import type { Timeline } from "../../faults/timeline.ts";

export const calmMetrics = { start: "calm before the fault", end: "calm at the end" } as const;

const flaws = {
  [calmMetrics.start]: "the cluster did not sustain the rate even before the fault; use a lower --rate",
  [calmMetrics.end]: "the load ended before latency was back near its level before the fault",
};

export function calmFigures({ beginsCalm, endsCalm }: Timeline): Figure[] {
  return [
    [calmMetrics.start, "0 or 1", Number(beginsCalm)],
    [calmMetrics.end, "0 or 1", Number(endsCalm)],
  ];
}

/** A sentence for each series and flaw. A run that does not begin calm cannot end calm, so it is named once. */
export function calmWarnings(rows: readonly Row[]): string[] {
  const flawed = rows.filter(({ metric, value }) => metric in flaws && value === 0);
  return [...Map.groupBy(flawed, ({ series }) => series)].flatMap(([series, own]) => {
    const firstFlaws = own.filter((row) => row === own.find(({ run }) => run === row.run));
    return Object.entries(flaws)
      .map(([metric, flaw]) => ({ flaw, runs: firstFlaws.filter((row) => row.metric === metric) }))
      .filter(({ runs }) => runs.length > 0)
      .map(({ flaw, runs }) => {
        const numbers = new Intl.ListFormat("en-GB").format(runs.map(({ run }) => String(run)));
        return `In ${runs.length === 1 ? "run" : "runs"} ${numbers} (${series}), ${flaw}.`;
      });
  });
}
