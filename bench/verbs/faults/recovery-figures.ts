/** The figures and the samples of one run of `juno bench recovery`. */

import { waitMetric } from "../../data/metrics.ts";
import { type Figure, labelled, type Row } from "../../data/series.ts";
import { calmMs, levelMsOf } from "../../faults/calm.ts";
import { type FaultKind, othersMetric } from "../../faults/fault.ts";
import type { EndedFault } from "../../faults/faulty-cluster.ts";
import type { Timeline } from "../../faults/timeline.ts";
import { type Answer, longestWaitMs, type OpenLoop } from "../../load/open-loop.ts";
import { calmFigures } from "./calm-report.ts";
import { victimSeries } from "./recovery-pictures.ts";

export const binMs = 50;

export type Recovery = {
  /** From the kill to the first answer to a command that was due after it, which only a new leader can commit. */
  readonly gapMs: number;
  /** The longest time without any answer that ends after the kill. */
  readonly silenceMs: number;
  /** Commands that were due before the kill and answered after it. */
  readonly caught: number;
  /** The longest latency of a command that was answered after the kill. */
  readonly longestMs: number;
};

export function recoveryFigures(timeline: Timeline, recovery: Recovery, kind: FaultKind): Figure[] {
  const { ended, regional } = timeline;
  const own = kind.culprit === "leader" || kind.splits ? gapFigures(recovery) : [rateFigure(timeline)];
  const longestMs = Math.max(recovery.longestMs, longestWaitMs(ended.victim ?? { answers: [] }));
  const others: Figure[] = ended.victim === undefined ? [] : [[othersMetric, "ms", recovery.longestMs]];
  return [
    ...own,
    [waitMetric, "ms", longestMs],
    ...others,
    ...ended.figures,
    ...levelFigures(timeline),
    ...calmFigures(timeline),
    ...regional,
  ];
}

export function recoverySamples({ loop, drawnFromMs, faultMs, ended }: Timeline, run: number): Row[] {
  const rows = [...binRows(loop, faultMs, run), ...latencyRows(loop.answers, faultMs, run)];
  return [...rows.filter(({ x }) => Number(x) >= drawnFromMs - faultMs), ...victimRows(ended, run)];
}

function gapFigures({ gapMs, silenceMs, caught }: Recovery): Figure[] {
  return [
    ["gap from the fault to the next commit", "ms", gapMs],
    ["longest silence", "ms", silenceMs],
    ["commands caught by the fault", "commands", caught],
  ];
}

function rateFigure({ loop, faultMs, loadEndMs }: Timeline): Figure {
  const during = loop.answers.filter(({ answeredMs }) => answeredMs > faultMs && answeredMs <= loadEndMs);
  return ["honest rate during the fault", "commands/s", (1000 * during.length) / (loadEndMs - faultMs)];
}

/** They show by how much latency has stayed higher. */
function levelFigures({ loop, drawnFromMs, faultMs, loadEndMs }: Timeline): Figure[] {
  const beforeMs = levelMsOf(loop.answers, drawnFromMs, faultMs);
  const last = loop.answers.filter(({ dueMs }) => dueMs >= loadEndMs - calmMs);
  const lastMs = levelMsOf(last, 0, loop.endedMs);
  if (beforeMs === undefined || lastMs === undefined) return [];
  return [
    ["p90 latency before the fault", "ms", beforeMs],
    ["p90 latency at the end", "ms", lastMs],
  ];
}

function victimRows({ victim, beganAt }: EndedFault, run: number): Row[] {
  if (victim === undefined) return [];
  const rows = latencyRows(victim.answers, beganAt - victim.startedAt, run);
  return rows.map((row) => ({ ...row, series: labelled(row.series, victimSeries), traits: { isVictim: true } }));
}

/** Undefined if no command that was due after the kill was answered. */
export function recoveryOf(answers: readonly Answer[], killedMs: number): Recovery | undefined {
  const times = answers.map(({ answeredMs }) => answeredMs).sort((a, b) => a - b);
  const next = answers.filter(({ dueMs }) => dueMs > killedMs).map(({ answeredMs }) => answeredMs);
  if (next.length === 0) return undefined;
  const afterKill = answers.filter(({ answeredMs }) => answeredMs > killedMs);
  let silenceMs = 0;
  for (const [i, time] of times.entries()) {
    if (time > killedMs) silenceMs = Math.max(silenceMs, time - (times[i - 1] ?? 0));
  }
  return {
    gapMs: least(next) - killedMs,
    silenceMs,
    caught: afterKill.filter(({ dueMs }) => dueMs <= killedMs).length,
    longestMs: longestWaitMs({ answers: afterKill }),
  };
}

/** Works for any number of values, where `Math.min(...values)` overflows the stack. */
function least(values: readonly number[]): number {
  return values.reduce((a, b) => Math.min(a, b), Number.POSITIVE_INFINITY);
}

/** Answers a second in bins of 50 ms; time 0 is the kill. */
export function binRows(loop: Pick<OpenLoop, "answers" | "endedMs">, killedMs: number, run: number): Row[] {
  const first = Math.floor(-killedMs / binMs);
  const last = Math.floor((loop.endedMs - killedMs) / binMs);
  const bins = new Map(Array.from({ length: last - first + 1 }, (_, i) => [first + i, 0]));
  for (const { answeredMs } of loop.answers) {
    const bin = Math.floor((answeredMs - killedMs) / binMs);
    bins.set(bin, (bins.get(bin) ?? 0) + 1);
  }
  return [...bins].map(([bin, count]) => ({
    series: `run ${run}`,
    xName: "time from the fault (ms)",
    x: bin * binMs,
    run,
    metric: "throughput",
    unit: "commands/s",
    value: count * (1000 / binMs),
  }));
}

/** The longest latency of the commands that were due in each bin; time 0 is the fault. */
export function latencyRows(answers: readonly Answer[], faultMs: number, run: number): Row[] {
  const bins = Map.groupBy(answers, ({ dueMs }) => Math.floor((dueMs - faultMs) / binMs));
  return [...bins].map(([bin, due]) => ({
    series: `run ${run}`,
    xName: "time from the fault (ms)",
    x: bin * binMs,
    run,
    metric: "latency",
    unit: "ms",
    value: longestWaitMs({ answers: due }),
  }));
}
