/** Draws the run files of `scaling`, a benchmark of versions up to 0.13. */

import type { RunFile } from "../data/run-file.ts";
import { ofMetric } from "../data/series.ts";
import { type Panel, type Picture, picture, pointsOf } from "../report/charts.ts";
import type { Benchmark } from "./run-benchmark.ts";
import { throughputBenchmark } from "./throughput.ts";

export const scalingReport: Omit<Benchmark<never>, "measure"> = {
  name: "scaling",
  headline: /^(throughput|estimated ceiling|leader's bytes|predicted throughput)/,
  pictures,
};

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
