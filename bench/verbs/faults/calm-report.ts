/** Records whether a timeline begins and ends calm, and says so if it does not. */

import type { Figure, Row } from "../../data/series.ts";
import type { Timeline } from "../../faults/timeline.ts";

export const calmMetrics = { start: "calm before the fault", end: "calm at the end" } as const;

const flaws: Readonly<Record<string, string>> = {
  [calmMetrics.start]: "the cluster did not sustain the rate even before the fault; use a lower --rate",
  [calmMetrics.end]: "the load ended while latency was well above its level before the fault",
};

export function calmFigures({ beginsCalm, endsCalm }: Timeline): Figure[] {
  return [
    [calmMetrics.start, "0 or 1", Number(beginsCalm)],
    [calmMetrics.end, "0 or 1", Number(endsCalm)],
  ];
}

/** A sentence for each flaw. A run that does not begin calm cannot end calm, so it is named once. */
export function calmWarnings(rows: readonly Row[]): string[] {
  const flawed = rows.filter(({ metric, value }) => metric in flaws && value === 0);
  const firsts = flawed.filter(
    (row) => row === flawed.find(({ series, run }) => series === row.series && run === row.run),
  );
  return [...Map.groupBy(firsts, ({ metric }) => metric)].map(([metric, own]) => {
    const places = [...Map.groupBy(own, ({ series }) => series)].map(
      ([series, runs]) =>
        `${runs.length === 1 ? "run" : "runs"} ${listText(runs.map(({ run }) => String(run)))} (${series})`,
    );
    return `In ${listText(places)}, ${flaws[metric]}.`;
  });
}

function listText(items: readonly string[]): string {
  return new Intl.ListFormat("en-GB").format(items);
}
