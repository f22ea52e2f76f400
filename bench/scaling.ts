/** `juno bench scaling`: `throughput` with a thread for each actor, whose ceiling estimates nodes on large machines of their own. */
import type { Benchmark, CommonFlags, Session } from "./harness/session.ts";
import { type Panel, type Picture, picture, pointsOf } from "./report/charts.ts";
import type { Measured, RunFile } from "./report/run-file.ts";
import { ofMetric, type Row } from "./report/series.ts";
import { throughputBenchmark } from "./throughput.ts";

export type ScalingFlags = CommonFlags & { readonly check: boolean };

export const scalingBenchmark: Benchmark<ScalingFlags> = {
  name: "scaling",
  headline: /^(throughput|estimated ceiling|leader's bytes|predicted throughput)/,
  measure,
  pictures,
};

async function measure(flags: ScalingFlags, session: Session): Promise<Measured | undefined> {
  if (flags.check) session.say("--check has no effect: each estimate is shown next to its measurement");
  const sizes = flags.quick ? { nodes: [1, 2], commands: 200 } : { nodes: [1, 4, 7, 10], seconds: 5 };
  const settings = new Map([["threads.layout", ["spread"]], ...session.settings]);
  const measured = await throughputBenchmark.measure(
    { ...flags, ...sizes, workload: "demo" },
    { ...session, settings },
  );
  if (measured === undefined) return undefined;
  return {
    ...measured,
    rows: [...measured.rows, ...predictedRows(measured.rows)],
    notes: [...measured.notes, predictedNote],
  };
}

const predictedNote =
  "the predicted throughput is the ceiling with batches, or what the leader's link carries if that is less; it assumes enough cores for all threads.";

/** The metrics and series that scripts for version 0.5 read, as far as the ceiling and the leader's bytes supply them. */
function predictedRows(rows: readonly Row[]): Row[] {
  const batched = rows.filter(({ series }) => series.includes("client batching"));
  const sent = batched.filter(({ metric }) => metric === "leader's bytes per command");
  const ceilings = batched.filter(({ metric }) => metric === "estimated ceiling");
  const places = [16, 64].flatMap((cores) => [1, 25].map((gigabits) => ({ cores, gigabits })));
  const predicted = places.flatMap(({ cores, gigabits }) =>
    ceilings.map((ceiling) => {
      const bytes = sent.find(({ x, run }) => x === ceiling.x && run === ceiling.run)?.value ?? 0;
      const value = Math.min(ceiling.value, (gigabits * 1e9) / (8 * bytes));
      return {
        ...ceiling,
        metric: "predicted throughput, one site",
        series: `${cores} cores, ${gigabits} Gbit/s`,
        value,
      };
    }),
  );
  return [
    ...predicted,
    ...sent.map((row) => ({ ...row, metric: "bytes out of the leader for a command", series: "" })),
  ];
}

function pictures(file: RunFile): readonly Picture[] {
  if (ofMetric(file.summary, "throughput").length > 0) return throughputBenchmark.pictures(file);
  // Run files before version 0.6 have the predictions of a cost model.
  const panels = ["one site", "regions"].map(
    (site): Panel => ({
      title: `Throughput, ${site}`,
      x: { title: "nodes, each a machine", scale: "log" },
      y: { title: "commands/s", scale: "log" },
      marks: [{ kind: "line", dots: true, points: pointsOf(ofMetric(file.summary, `predicted throughput, ${site}`)) }],
    }),
  );
  return [
    picture(
      "scaling",
      file.setup,
      { question: "How fast would nodes be on machines of their own?", load: "predicted from the costs measured here" },
      panels,
    ),
  ];
}
