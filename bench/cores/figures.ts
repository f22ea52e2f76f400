/** The rows, notes and pictures of `juno bench cores`. */
import { aloneSeries, type CoresFigure, poolSeries } from "../harness/cores-part.ts";
import { serialThreads, type ThreadTimes, threadNames } from "../harness/thread-times.ts";
import { workloadTitle } from "../harness/workloads.ts";
import { barPanel, type Panel, type Picture, picture, pointsOf } from "../report/charts.ts";
import type { RunFile } from "../report/run-file.ts";
import { ofMetric, type Row, type Summary, summarize } from "../report/series.ts";

export const validatorSeries = "one validator";
export const threadsName = "verifying threads";
const threadMetric = "time of a thread";
const shareMetric = "share of a thread";
/** Work that scales perfectly is measured a little above the ideal in half of all runs. */
const noiseShare = 0.1;

/** Each thread's time for a command, its share of all threads' time, and the rate that the busiest serial one allows. */
export function threadRows(same: Pick<Row, "series" | "run">, us: ThreadTimes, commands: number): Row[] {
  const total = threadNames.reduce((sum, name) => sum + us[name], 0);
  const ceiling = (1e6 * commands) / Math.max(...serialThreads.map((name) => us[name]));
  return [
    ...threadNames.flatMap((x) => [
      { ...same, xName: "thread", x, metric: threadMetric, unit: "µs/command", value: us[x] / commands },
      { ...same, xName: "thread", x, metric: shareMetric, unit: "%", value: (100 * us[x]) / total },
    ]),
    { ...same, xName: "layout", x: "spread", metric: "ceiling", unit: "commands/s", value: ceiling },
  ];
}

export function limitNotes(rows: readonly Row[]): string[] {
  const summary = summarize(rows);
  return ofMetric(summary, "ceiling").map(({ series, median }) => {
    const shares = ofMetric(summary, shareMetric)
      .filter((one) => one.series === series)
      .sort((a, b) => b.median - a.median);
    const limit = shares.find(({ x }) => serialThreads.some((name) => name === x));
    const verifiers = Math.ceil((shares.find(({ x }) => x === "verifier")?.median ?? 0) / (limit?.median ?? 1));
    const condition = verifiers > 1 ? `, if verifier.threads is at least ${verifiers}` : "";
    const all = shares.map((one) => `${one.x} ${Math.round(one.median)} %`).join(", ");
    return `${series}: the ${limit?.x} thread allows ${Math.round(median).toLocaleString("en")}/s on any number of cores${condition}. Shares: ${all}.`;
  });
}

export function aboveIdealNotes(summary: readonly Summary[]): string[] {
  const speedUps = ofMetric(summary, "speed-up");
  const fewest = Math.min(...speedUps.map(({ x }) => Number(x)));
  if (!speedUps.some(({ x, median }) => median > ((1 + noiseShare) * Number(x)) / fewest)) return [];
  return [
    "a speed-up above the ideal is not scaling: the fewest cores were overloaded, or the machine's speed varied.",
  ];
}

/** Rates, speed-ups over the fewest cores, and the pool's rate relative to independent processes. */
export function rowsOf(rates: ReadonlyMap<number, readonly CoresFigure[]>, run: number): Row[] {
  const counts = [...rates.keys()].sort((a, b) => a - b);
  const fewest = counts[0] ?? 1;
  const rateOf = (count: number, series: string) =>
    rates.get(count)?.find((figure) => figure.series === series)?.value ?? Number.NaN;
  return counts.flatMap((x) => {
    const at = { xName: "cores", x, run };
    const measured = (rates.get(x) ?? []).flatMap(({ series, unit, value, cpuUs }): Row[] => [
      { series, ...at, metric: "rate", unit, value },
      { series, ...at, metric: "speed-up", unit: "times", value: value / rateOf(fewest, series) },
      ...(cpuUs === undefined ? [] : [{ series, ...at, metric: "CPU per signature", unit: "µs", value: cpuUs }]),
    ]);
    const value = rateOf(x, poolSeries) / rateOf(x, aloneSeries);
    if (Number.isNaN(value)) return measured;
    return [...measured, { series: poolSeries, ...at, metric: "rate / independent processes", unit: "times", value }];
  });
}

/** A cluster competes with its clients for the cores, so its speed-up is drawn apart from that of a node. */
export function pictures(file: RunFile): Picture[] {
  const isOfCluster = (name: string): boolean => name.startsWith(`${file.settings.nodes} nodes`);
  const { cluster = [], others = [] } = Object.groupBy(file.summary, ({ series }) =>
    isOfCluster(series) ? "cluster" : "others",
  );
  if (ofMetric(others, "speed-up").length === 0) return picturesOf(file);
  return [
    ...picturesOf({ ...file, summary: others }).map((drawn) => ({
      ...drawn,
      shows: (name: string) => (drawn.name === "cores" ? !isOfCluster(name) : name.includes("spread")),
    })),
    ...picturesOf({ ...file, summary: cluster }).map((drawn) => ({
      ...drawn,
      name: "cores-cluster",
      shows: isOfCluster,
    })),
  ];
}

function picturesOf({ setup, settings, summary }: RunFile): Picture[] {
  const values = [settings.cores ?? []].flat().map(Number);
  const fewest = Math.min(...values);
  const ideal = values.map((x) => ({ series: "ideal", x, y: x / fewest }));
  const points = pointsOf(ofMetric(summary, "speed-up"));
  const x = { title: String(settings.varied ?? "cores"), values };
  const speedUp: Panel = {
    title: "Speed-up; dashed: ideal",
    x,
    y: { title: "times", min: Math.min(1, ...points.map(({ y, min = y }) => min)) },
    marks: [
      { kind: "guide", points: ideal },
      { kind: "line", dots: true, points },
    ],
  };
  const threads = ofMetric(summary, "ceiling").map(({ series, median }) =>
    barPanel(
      `${series}: ceiling ${Math.round(median).toLocaleString("en")}/s`,
      ofMetric(summary, threadMetric).filter((one) => one.series === series),
      ({ x }) => (serialThreads.some((name) => name === x) ? String(x) : `${x} (parallel)`),
    ),
  );
  const ofValidator = pointsOf(ofMetric(summary, "rate").filter(({ series }) => series.startsWith(validatorSeries)));
  const rates: Panel = {
    title: "One validator, by layout",
    x,
    y: { title: "commands/s" },
    marks: [{ kind: "line", dots: true, points: ofValidator }],
  };
  // The part `threads`, which gives a cluster's ceiling, keeps its checkpoints.
  const skipped = settings.checkpoints === "skipped" ? "; no checkpoints" : "";
  const loadsOf = (metric: string): string[] => [
    ...(x.title === threadsName
      ? ["Cores cannot be chosen on this system, so every measurement has all of them."]
      : []),
    ...(ofValidator.length > 0 ? [`${validatorSeries}: ${settings.validatorLoad}, signed beforehand${skipped}`] : []),
    ...(ofMetric(summary, metric).some(({ series }) => series === poolSeries)
      ? [`The ${poolSeries} only checks signatures; ${aloneSeries} do the same, and show what the machine allows.`]
      : []),
    ...(ofMetric(summary, metric).some(({ series }) => series.endsWith("batching"))
      ? [
          `${settings.nodes} nodes: ${workloadTitle(settings)}; nodes and clients share the cores${metric === "rate" ? skipped : ""}`,
        ]
      : []),
  ];
  const panels = ofValidator.length > 0 ? [rates, speedUp] : [speedUp];
  return [
    ...(points.length + ofValidator.length === 0
      ? []
      : [
          picture(
            "cores",
            setup,
            [`How much do more ${x.title} help?`, ...loadsOf("rate"), ...aboveIdealNotes(summary)],
            panels,
          ),
        ]),
    ...(threads.length === 0
      ? []
      : [picture("cores-threads", setup, ["Which thread limits a node?", ...loadsOf("ceiling")], threads, 2)]),
  ];
}
