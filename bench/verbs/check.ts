/** `juno bench check`: fails if a ratio leaves its bounds, or in a checkout if a test of time or memory fails. */

import { type Context, fail } from "../../cli/context.ts";
import { exitCodes } from "../../cli/exit-codes.ts";
import { Stop } from "../../cli/stop.ts";
import { stepsMax } from "../../deals/limits.ts";
import { isCheckout } from "../data/installation.ts";
import type { Measured } from "../data/run-file.ts";
import { type Row, summarize } from "../data/series.ts";
import { setupLine } from "../data/setup.ts";
import type { CommonFlags, Session } from "../experiment/session.ts";
import { readSetup } from "../testbed/read-setup.ts";
import { boundsWith, judge, type Ratio, renderVerdicts } from "./check/judge.ts";
import { quickGroups, ratioGroups } from "./check/ratios/groups.ts";
import { runSpeedTests } from "./check/speed-tests.ts";
import { type RatioGroupName, ratioGroupNames } from "./routes/flags.ts";
import { type Benchmark, openSession } from "./run-benchmark.ts";

export type RatioFlags = Pick<CommonFlags, "runs" | "set" | "engine" | "seed" | "json" | "quick"> & {
  readonly bounds?: string;
  readonly commands?: number;
  readonly only?: readonly RatioGroupName[];
};

export type CheckFlags = Omit<RatioFlags, "only"> & { readonly only?: readonly (RatioGroupName | "tests")[] };

const full = { runs: 5, commands: 5000, alone: 100, dealSteps: stepsMax, ms: 300, warmUps: 3, libraryNodes: 4 };
const quick = { runs: 5, commands: 4000, alone: 40, dealSteps: 500, ms: 100, warmUps: 3, libraryNodes: 1 };

/** The ratios as a run file, for `juno bench all`. */
export const checkBenchmark: Benchmark<RatioFlags> = { name: "check", headline: /./, measure, pictures: () => [] };

export async function check(context: Context, { only, ...flags }: CheckFlags): Promise<void> {
  const hasTests = only?.includes("tests") ?? (isCheckout && !flags.quick);
  if (hasTests && !isCheckout) {
    fail(context, exitCodes.usage, "check: the package has no tests; run --only tests in a checkout");
    return;
  }
  const groups = only?.filter((name) => name !== "tests");
  const isComplete =
    groups?.length === 0 || (await checkRatios(context, { ...flags, ...(groups && { only: groups }) }));
  if (hasTests && isComplete) await runSpeedTests(context);
}

/** False if the flags are wrong, or if the run was interrupted. */
async function checkRatios(context: Context, flags: RatioFlags): Promise<boolean> {
  const bounds = boundsWith(flags.bounds);
  if (!bounds.ok) {
    fail(context, exitCodes.usage, bounds.reason);
    return false;
  }
  let isComplete = false;
  await openSession(context, checkBenchmark, flags, async (session) => {
    const setup = readSetup(session.engine, flags.seed);
    session.say(`${setupLine(setup)}; ${setup.placed}`);
    const { rows, errors } = await measure(flags, session);
    session.endBar();
    const verdicts = judge(ratiosOf(rows, flags), bounds.value);
    const { stdout } = context.process;
    stdout.write(flags.json ? `${JSON.stringify({ setup, set: session.set, verdicts })}\n` : renderVerdicts(verdicts));
    for (const error of errors) fail(context, exitCodes.failed, `check: ${error}`);
    if (!verdicts.every(({ kept }) => kept)) context.process.exitCode = exitCodes.failed;
    isComplete = !session.signal.aborted;
    return true;
  });
  return isComplete;
}

/** A group that fails becomes an error, and the others are still measured. */
async function measure(flags: RatioFlags, session: Session): Promise<Measured> {
  const base = flags.quick ? quick : full;
  const sizes = { ...base, runs: flags.runs ?? base.runs, commands: flags.commands ?? base.commands };
  const rows: Row[] = [];
  const errors: string[] = [];
  for (const name of flags.only ?? ratioGroupNames) {
    if (reasonToSkip(name, flags) !== undefined) continue;
    const group = ratioGroups[name];
    const startedAt = performance.now();
    try {
      const values = await group.measure(session, sizes);
      for (const [i, metric] of group.names.entries()) {
        const same = { series: "", xName: "", x: "", metric, unit: "times" };
        rows.push(...(values[i] ?? []).map((value, run) => ({ ...same, run: run + 1, value })));
      }
    } catch (error) {
      if (session.signal.aborted && rows.length > 0) {
        errors.push(`interrupted in ${name}; the other figures were measured until then`);
        break;
      }
      session.signal.throwIfAborted();
      if (error instanceof Stop && rows.length === 0) throw error;
      errors.push(`${name}: ${error instanceof Error ? error.message : String(error)}`);
    }
    session.say(`${name} took ${Math.round((performance.now() - startedAt) / 1000)} s`);
  }
  return { settings: sizes, rows, samples: [], errors, notes: [] };
}

function reasonToSkip(name: RatioGroupName, { only, quick: isQuick }: RatioFlags): string | undefined {
  if (only === undefined && isQuick && !quickGroups.includes(name)) return "not in the quick form";
  return ratioGroups[name].obstacle?.();
}

function ratiosOf(rows: readonly Row[], flags: RatioFlags): Ratio[] {
  const summary = summarize(rows);
  return (flags.only ?? ratioGroupNames).flatMap((group) =>
    ratioGroups[group].names.map((name): Ratio => {
      const found = summary.find(({ metric }) => metric === name);
      if (found === undefined) return { name, skipped: reasonToSkip(group, flags) ?? "not measured" };
      const values = rows.filter(({ metric }) => metric === name).map(({ value }) => value);
      return { name, median: found.median, min: found.min, max: found.max, values };
    }),
  );
}
