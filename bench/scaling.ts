/** `juno bench scaling`: `throughput` with a thread for each actor, whose ceiling estimates nodes on large machines of their own. */
import type { Benchmark, CommonFlags, Session } from "./harness/session.ts";
import { type Panel, type Picture, picture, pointsOf } from "./report/charts.ts";
import type { Measured, RunFile } from "./report/run-file.ts";
import { ofMetric } from "./report/series.ts";
import { throughputBenchmark } from "./throughput.ts";

export type ScalingFlags = CommonFlags & { readonly check: boolean };

export const scalingBenchmark: Benchmark<ScalingFlags> = {
  name: "scaling",
  headline: /^(throughput|estimated ceiling|leader's bytes|predicted throughput)/,
  measure,
  pictures,
};

function measure(flags: ScalingFlags, session: Session): Promise<Measured | undefined> {
  if (flags.check) session.say("--check has no effect: each estimate is shown next to its measurement");
  const sizes = flags.quick ? { nodes: [1, 2], commands: 200 } : { nodes: [1, 4, 7, 10], seconds: 5 };
  const settings = new Map([["threads.layout", ["spread"]], ...session.settings]);
  return throughputBenchmark.measure({ ...flags, ...sizes, workload: "demo" }, { ...session, settings });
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
  return [picture("scaling", file.setup, "Predicted from the costs measured here, for machines of their own", panels)];
}
