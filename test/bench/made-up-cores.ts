/** Runs of `juno bench cores` on machines that the tests do not have. The rates follow from fixed times of a node's threads. */

import { ceilingMetric } from "../../bench/data/metrics.ts";
import { traitsOfLabel } from "../../bench/data/old-labels.ts";
import type { RunFile } from "../../bench/data/run-file.ts";
import type { Row } from "../../bench/data/series.ts";
import { silentSession } from "../../bench/experiment/session.ts";
import { readNodeSettings, settingTexts } from "../../bench/testbed/node-settings.ts";
import type { CoresFigure } from "../../bench/verbs/cores/cores-part.ts";
import { baseOf, rowsOf } from "../../bench/verbs/cores/figures.ts";
import { planOf, type Schedule, scheduleOf } from "../../bench/verbs/cores/plan.ts";
import { endingThread } from "../../bench/verbs/cores/sizes.ts";
import type { Plan, Results } from "../../bench/verbs/cores/treatments.ts";
import type { CoresFlags } from "../../bench/verbs/cores.ts";
import { sampleRun } from "./sample-run.ts";

/** As in the README. */
const short: CoresFlags = {
  only: ["validator", "pool"],
  workload: "demo",
  set: ["threads.layout=spread"],
  nodes: 4,
  seed: 1,
  json: false,
  quick: false,
};

export function plannedOn(
  cores: number,
  hasMasks: boolean,
  changes: Partial<CoresFlags> = {},
): Schedule & { plan: Plan; results: Results } {
  const flags = { ...short, ...changes };
  const settings = readNodeSettings(flags.set ?? [], {});
  const silent = silentSession(new AbortController().signal, 1);
  const session = { ...silent, engine: "simd" as const, settings, set: settingTexts(settings) };
  const processors = hasMasks ? Array.from({ length: cores }, (_, i) => i) : undefined;
  const plan = planOf(flags, { cores, processors, room: { bytesMax: 8 * 2 ** 30, filesMax: 1024 } }, session);
  const results = { rows: [], notes: [], addRates: () => undefined };
  return { plan, results, ...scheduleOf(plan, results, session) };
}

/** Microseconds for a command. */
const us = { all: 53, verifier: 17.5, applier: 7.6, single: 36 };

export function madeUpRun(cores: number, hasMasks: boolean, physicalCores?: number): RunFile {
  const { plan } = plannedOn(cores, hasMasks);
  const xName = hasMasks ? "cores" : "verifying threads";
  const ceiling = 1e6 / us.applier;
  const rateOn = (count: number) => Math.min(0.95 * ceiling, (1e6 * count) / (hasMasks ? us.all : us.verifier));
  const isEnd = (count: number) =>
    endingThread(count, plan.nodeCounts, { commandsPerSecond: rateOn(count), ceiling, busy: 0 });
  const last = plan.nodeCounts.find(isEnd) ?? Math.max(...plan.nodeCounts);
  const series = "one validator, spread";
  const rows = [1, 2, 3].flatMap((run): Row[] => {
    const figuresOn = (count: number): CoresFigure[] => {
      const noise = 1 + 0.03 * Math.sin(run * count);
      const validator = (name: string, rate: number) => ({
        series: name,
        traits: traitsOfLabel(name),
        unit: "commands/s",
        value: noise * rate,
      });
      const whole = Math.min(count, physicalCores ?? count);
      const checks = 120_000 * noise * (whole + 0.25 * (count - whole));
      return [
        ...(!hasMasks && count === 1 ? [validator("one validator, single", 1e6 / us.single)] : []),
        ...(plan.nodeCounts.includes(count) && count <= last ? [validator(series, rateOn(count))] : []),
        { series: "verifier pool", unit: "signatures/s", value: checks * 0.98 ** Math.log2(count) },
        { series: "independent processes", unit: "signatures/s", value: checks },
      ];
    };
    const rates = new Map(plan.counts.map((count) => [count, figuresOn(count)]));
    return [
      ...rowsOf(rates, run, baseOf(xName, 1)).map((row) => ({ ...row, xName })),
      {
        series,
        traits: traitsOfLabel(series),
        xName,
        x: last,
        run,
        metric: ceilingMetric,
        unit: "commands/s",
        value: ceiling,
      },
    ];
  });
  const load = { validatorLoad: "the demo's transfers from 1 key", nodes: 1, checkpoints: "skipped" };
  const settings = { ...load, cores: plan.counts, varied: xName, ...(physicalCores && { physicalCores }) };
  return sampleRun("cores", { rows, settings });
}
