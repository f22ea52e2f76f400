/** Run files of earlier versions, which get today's form as they are read. */

import test from "ava";
import { convertRunFile } from "../../bench/data/convert-run-file.ts";
import type { Observation } from "../../bench/data/journal.ts";
import type { RunFile } from "../../bench/data/run-file.ts";
import type { Row } from "../../bench/data/series.ts";
import { findingsOf, limitLine } from "../../bench/report/findings.ts";
import { captioned } from "../../bench/report/save-run.ts";
import { hostSizesReport } from "../../bench/verbs/hosts.ts";
import { unconvertedRun } from "./sample-run.ts";

type Size = { readonly nodes: number; readonly cores: number; readonly link: number; readonly generator: number };

const sizes: readonly Size[] = [
  { nodes: 4, cores: 0.38, link: 0.99, generator: 0.157 },
  { nodes: 7, cores: 0.66, link: 0.89, generator: 0.163 },
  { nodes: 10, cores: 0.91, link: 0.68, generator: 0.148 },
  { nodes: 16, cores: 0.98, link: 0.58, generator: 0.125 },
];

/** As version 0.14 wrote it. Only the sizes in `withRows` have ended well. */
function hostSizesOf(observed: readonly Size[], withRows = observed): RunFile {
  const name = "10 Mbit/s, 0 ms, demo";
  const same = { series: "demo, singles", xName: "nodes", run: 1, metric: "load generator busy", unit: "%" };
  return unconvertedRun("host-sizes", {
    settings: { nodes: observed.map(({ nodes }) => nodes), mbit: 10 },
    rows: withRows.map(({ nodes, generator }) => ({ ...same, x: nodes, value: 100 * generator })),
    conditions: {
      clusters: observed.map(() => ({ name, layouts: ["single"], timeoutScale: 4, elections: 0, handOvers: 0 })),
      warmUps: observed.map(({ nodes }) => ({ name, commands: 9000, seconds: 12, isWarm: nodes < 16 })),
      observations: observed.map(
        ({ cores, link, generator }): Observation => ({
          name: `${name}, singles`,
          traits: { batching: "leader" },
          usage: { cores, link, generator, thread: 0.1, disk: 0, relays: 0 },
          threadName: "actors",
          otherPrograms: 0.3,
          load: "flood",
          leaderChanges: 0,
          cpuUsPerCommand: 1,
        }),
      ),
    },
  });
}

test("each size of an old run of hosts gets its own limit and warning", (t) => {
  const run = convertRunFile(hostSizesOf(sizes));
  const [picture] = hostSizesReport.pictures(run);
  t.regex(
    JSON.stringify(captioned(picture, run).spec.title),
    /With nodes=4 or nodes=7, the limit is a node's link\. With nodes=10 or nodes=16, the limit is the machine's cores/,
  );
  t.regex(findingsOf(run).join("\n"), /^Not warm \(nodes=16, 10 Mbit\/s, 0 ms, demo\)/m);
  t.deepEqual(run.conditions?.observations[1].traits, { batching: "leader", swept: { nodes: "7" } });
  t.deepEqual(convertRunFile(run), run);
});

test("a run that has counted only a part of its links' bytes names no limit", (t) => {
  const run = hostSizesOf(sizes.slice(0, 1));
  const lineIn = (juno: string) => limitLine(convertRunFile({ ...run, setup: { ...run.setup, juno } }));
  t.deepEqual(["0.9.0", "0.13.0"].map(lineIn), ["", ""]);
  t.regex(lineIn("0.14.0"), /a node's link/);
});

test("an old run of hosts names no limit for a size that it does not prove", (t) => {
  const withFailure = convertRunFile(hostSizesOf(sizes, sizes.slice(1)));
  t.is(limitLine(withFailure), "Limited by the machine's cores. With nodes=7, the limit is a node's link.");
  t.regex(findingsOf(withFailure).join("\n"), /^Not warm \(10 Mbit\/s, 0 ms, demo\)/m);
  const ambiguous = convertRunFile(hostSizesOf(sizes.with(0, { ...sizes[0], generator: sizes[1].generator })));
  t.is(limitLine(ambiguous), "");
  t.regex(findingsOf(ambiguous).join("\n"), /^Other programs used up to 30 %/m);
});

test("a plain recovery gets the names of a run with several faults", (t) => {
  const runOf = (series: string, event: string, traits?: Row["traits"]): RunFile => {
    const same = { xName: "", x: "", run: 1, unit: "ms", value: 1, ...(traits && { traits }) };
    return unconvertedRun("recovery", {
      settings: traits ? { fault: ["kill"] } : {},
      rows: [{ ...same, series, metric: `gap from the ${event} to the next commit` }],
      samples: [{ ...same, series: `${series && `${series}, `}run 1`, metric: "latency" }],
    });
  };
  const today = runOf("kill", "fault", { fault: "kill" });
  for (const run of [runOf("", "kill"), runOf("", "kill", { fault: "kill" }), today]) {
    const { settings, summary, rows, samples } = convertRunFile(run);
    t.deepEqual([settings, summary, rows, samples], [today.settings, today.summary, today.rows, today.samples]);
  }
});
