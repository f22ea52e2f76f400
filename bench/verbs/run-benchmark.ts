/** Runs one benchmark: reads the setup, shows progress, writes files and pictures, and cleans up after Ctrl-C. */

import { existsSync, mkdtempSync, rmdirSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, dirname, join, resolve } from "node:path";
import { type Context, fail } from "../../cli/context.ts";
import { exitCodes } from "../../cli/exit-codes.ts";
import { createProgress, type Progress } from "../../cli/progress.ts";
import { Stop } from "../../cli/stop.ts";
import { listenToStopSignals } from "../../cluster/ops/launch/stop-signals.ts";
import { nodeDefaults } from "../../config/node-config.ts";
import { engineNames } from "../../pools/engine.ts";
import { comparisonOf } from "../data/comparison.ts";
import { isCheckout, ownRoot } from "../data/installation.ts";
import { mergeRefusals } from "../data/refusals.ts";
import type { Regions } from "../data/regions.ts";
import { type Measured, type RunFile, runFileOf, type Settings } from "../data/run-file.ts";
import type { Row } from "../data/series.ts";
import { commitText, type Revision, type Setup } from "../data/setup.ts";
import { readStorage } from "../data/storage.ts";
import { durationText, usualMinutes } from "../experiment/durations.ts";
import { type CommonFlags, reasonOf, type Session, silentSession } from "../experiment/session.ts";
import type { SweepFlags } from "../load/load-flags.ts";
import { downSettings, regionSettings } from "../report/region-report.ts";
import { type Report, shownRun } from "../report/report.ts";
import { renderResult } from "../report/result-table.ts";
import { type Destination, drawingAdvice, folderForIncomplete, saveRun, writeLogs } from "../report/save-run.ts";
import { writePages } from "../report/write-pages.ts";
import { readRegionsFile } from "../testbed/links/regions-file.ts";
import { type NodeSettings, readNodeSettings, settingTexts } from "../testbed/node-settings.ts";
import { otherRevisionOf, packageNote, sharedNote } from "../testbed/other-checkout.ts";
import { readSetup, sharedPlacement } from "../testbed/read-setup.ts";
import { requireCompatible } from "./refused-flags.ts";

export type Benchmark<Flags extends CommonFlags> = Report & {
  /** Where nodes and clients run, unless all are on this machine. */
  readonly placed?: string;
  /** Undefined if the benchmark cannot run on this machine; it has printed the reason. */
  readonly measure: (flags: Flags, session: Session) => Promise<Measured | undefined>;
};

/** Drawing takes a second or two, which a shorter run spends only once. */
const redrawAfterMs = 30_000;

/**
 * Measures, prints, writes and draws; sets the exit code. Returns false after an error or Ctrl-C, and if the benchmark cannot run here,
 * unless it `maySkip`.
 */
export function runBenchmark<Flags extends CommonFlags>(
  context: Context,
  benchmark: Benchmark<Flags> & { readonly maySkip?: boolean },
  flags: Flags & Pick<SweepFlags, "regions" | "against" | "otherClient" | "processes" | "hosts">,
): Promise<boolean> {
  const { name, placed, measure } = benchmark;
  return openSession(context, benchmark, flags, async (session) => {
    const regions = regionsOf(flags);
    for (const warning of regions?.warnings ?? []) session.say(`Warning: ${warning}`);
    const other = otherRevisionOf(flags);
    const { processes } = flags;
    const own = {
      ...readSetup(session.engine, flags.seed),
      ...(placed === undefined ? readStorage(tmpdir()) : { placed }),
      ...(processes && { placed: sharedPlacement(processes) }),
    };
    const folder = outFolder(flags.out, name, own.startedAt);
    requireWritable(folder);
    const advice = drawingAdvice();
    if (advice !== undefined) session.say(advice);
    await using hosts =
      flags.hosts === undefined
        ? undefined
        : await (await import("../testbed/remote/remote-hosts.ts")).openHosts(flags.hosts, session);
    const setup = { ...own, ...hosts?.setup };
    const storage = setup.storage === undefined ? "" : `; storage ${setup.storage}, sync ${setup.syncMs} ms`;
    session.say(`${name}: ${setup.placed}${storage}; load before ${setup.load}`);
    const { logs } = session.journal;
    const fileOf = (measured: Measured): RunFile =>
      completeRun(measured, { name, setup, other }, flags, { ...session, regions });
    const destination: Destination = { folder, report: benchmark, written: [] };
    const { soFar, ...keeping } = keepResults(flags, session);
    const saveSoFar = async (): Promise<void> => {
      const file = fileOf(soFar("the run had not ended when this was written"));
      if (file.rows.length === 0 || Date.now() - Date.parse(own.startedAt) < redrawAfterMs) return;
      await saveRun(destination, file, logs, destination.written.length === 0 ? session.say : () => undefined);
    };
    const measured = await measure(flags, { ...session, ...keeping, hosts, regions, saveSoFar }).catch(
      (error: unknown) => {
        const partial = soFar(session.signal.aborted ? stopReasonOf(session.signal, "interrupted") : reasonOf(error));
        if (error instanceof Stop && partial.rows.length === 0) throw error;
        return partial;
      },
    );
    session.endBar();
    if (measured === undefined && benchmark.maySkip) return true;
    const file = measured && fileOf(measured);
    if (file === undefined || file.rows.length === 0) {
      if (!session.signal.aborted && logs.some(({ text }) => text !== ""))
        session.say(`The nodes' logs: ${writeLogs(folderForIncomplete(folder, name), name, logs)}`);
      throw new Error(file?.errors.join("\n") || "nothing was measured");
    }
    const shown = shownRun(file, benchmark);
    context.process.stdout.write(flags.json ? `${JSON.stringify(file)}\n` : renderResult(shown, benchmark.headline));
    await saveRun(destination, file, logs, session.say);
    for (const page of writePages(folder)) session.say(`Updated: ${page}`);
    if (file.errors.length === 0) return true;
    fail(context, exitCodes.failed, `${name}: the run is incomplete: ${file.errors.join("; ")}`);
    return false;
  });
}

/** Adds what the session knows to a benchmark's result. `other` is the checkout of `--against`. */
function completeRun(
  measured: Measured,
  { name, setup, other }: { readonly name: string; readonly setup: Setup; readonly other: Revision | undefined },
  { processes, quick, otherClient = false }: CommonFlags & Pick<SweepFlags, "processes" | "otherClient">,
  { set, regions, journal: { errors, turns, refusals: counted, logs: _, ...conditions } }: Session,
): RunFile {
  const settings = {
    ...measured.settings,
    ...(regions && { ...regionSettings(regions), ...downSettings(regions, measured.settings) }),
    ...(processes && { processes }),
    ...(other && { against: commitText(other) }),
    ...(otherClient && { otherClient }),
    ...(set.length > 0 && { set }),
    ...(quick && { quick }),
  };
  const comparison = comparisonOf(turns, settings, other && [other, { commit: setup.commit, dirty: setup.dirty }]);
  const refusals = mergeRefusals(counted);
  return runFileOf(name, setup, {
    ...measured,
    settings,
    errors: [...errors, ...measured.errors],
    notes: [
      ...measured.notes,
      ...(other ? [sharedNote({ otherClient })] : []),
      ...(other && !isCheckout ? [packageNote] : []),
    ],
    conditions,
    ...(comparison && { comparison }),
    ...(refusals && { refusals }),
  });
}

function regionsOf({ regions }: Pick<SweepFlags, "regions">): Regions | undefined {
  if (regions === undefined) return undefined;
  const read = readRegionsFile(regions);
  if (!read.ok) throw new Stop(read.reason);
  return read.value;
}

/** Collects the rows and settings from which `soFar` makes an incomplete run. */
function keepResults(
  flags: CommonFlags,
  { say }: Session,
): Pick<Session, "keptRows" | "kept" | "plan"> & { readonly soFar: (reason: string) => Measured } {
  const kept: Record<"rows" | "samples", Row[][]> = { rows: [], samples: [] };
  let planned: Settings = {};
  const all = (): Pick<Measured, "rows" | "samples"> => ({ rows: kept.rows.flat(), samples: kept.samples.flat() });
  return {
    kept: all,
    keptRows: (kind = "rows") => {
      const rows: Row[] = [];
      kept[kind].push(rows);
      return rows;
    },
    plan: (settings, seconds) => {
      planned = settings;
      say(`Estimated duration: ${durationText(seconds)}. Ctrl-C keeps the figures measured until then.`);
    },
    soFar: (reason) => ({
      settings: { ...planned, flags: givenFlags(flags) },
      ...all(),
      errors: [reason],
      notes: [],
    }),
  };
}

/** A promise that the user's workload has not awaited was rejected. */
class UnhandledError extends Error {}

function stopReasonOf({ reason }: AbortSignal, afterCtrlC: string): string {
  return reason instanceof UnhandledError ? reason.message : afterCtrlC;
}

/** Creates nothing, since a run may end without figures. */
export function requireWritable(folder: string): void {
  let existing = folder;
  while (!existsSync(existing)) existing = dirname(existing);
  try {
    rmdirSync(mkdtempSync(join(existing, ".juno-")));
  } catch (error) {
    throw new Stop(`cannot write to ${folder} (${Object(error).code}); name another folder with --out`);
  }
}

/** Throws if the benchmark cannot apply a setting. */
function nodeChoices(
  { nodes }: Verb,
  flags: Pick<CommonFlags, "engine" | "set">,
  env: Context["process"]["env"],
): Pick<Session, "engine" | "set" | "settings"> {
  const settings: NodeSettings = nodes === "none" ? new Map() : readNodeSettings(flags.set ?? [], env);
  for (const [key, values] of settings)
    if (values.length > 1 && nodes !== "swept")
      throw new Stop(`--set ${key}: give one value; only flood, throughput and latency compare several`);
  const named = engineNames.find((name) => name === settings.get("verifier.engine")?.[0]);
  return {
    engine: flags.engine ?? named ?? nodeDefaults(0, "node0").verifier.engine,
    set: settingTexts(settings),
    settings,
  };
}

type Verb = Pick<Benchmark<never>, "name" | "nodes">;

/** Some benchmarks report their settings only at their end, so an incomplete run records its flags too, as `name=value`; all else was default. */
function givenFlags({ out: _, ...flags }: CommonFlags): string[] {
  return Object.entries(flags).flatMap(([name, value]) => (value === undefined ? [] : `${name}=${value}`));
}

/** Time between two progress lines without a terminal. */
const logLineMs = 15_000;

/**
 * Runs `work` with a session. An error or Ctrl-C is printed and sets the exit code, and the result is false. A benchmark refuses its flags
 * with a `Stop`, which has the exit code for wrong usage.
 */
export async function openSession(
  context: Context,
  verb: Verb,
  flags: Pick<CommonFlags, "set" | "seed" | "engine"> & { readonly quick?: boolean; readonly workload?: string },
  work: (session: Session) => Promise<boolean>,
): Promise<boolean> {
  const { stderr, env } = context.process;
  const signals = listenToStopSignals();
  const unhandled = new AbortController();
  const onUnhandled = (error: unknown): void =>
    unhandled.abort(new UnhandledError(`${basename(flags.workload ?? "")}: ${reasonOf(error)} (is an await missing?)`));
  if (flags.workload?.includes(".")) process.on("unhandledRejection", onUnhandled);
  let progress: Progress | undefined;
  const endBar = (): void => {
    progress?.finish();
    progress = undefined;
  };
  const session: Omit<Session, "engine" | "set" | "settings"> = {
    ...silentSession(AbortSignal.any([signals.stop, unhandled.signal]), flags.seed),
    say: (line) => {
      progress?.finish();
      stderr.write(`${line}\n`);
    },
    bar: (unit, total) => {
      endBar();
      // A log shows no bar, and a measurement may take minutes to print its first line.
      const bar = createProgress(stderr, unit, logLineMs);
      progress = bar;
      return (done) => bar.update(done, total);
    },
    endBar,
  };
  try {
    const choices = nodeChoices(verb, flags, env);
    requireCompatible(verb.name, flags, choices.settings);
    const minutes = usualMinutes[verb.name];
    if (minutes !== undefined)
      session.say(
        `Estimated duration: ${flags.quick ? "a minute or two" : `${durationText(60 * minutes)} with the default sizes`}.`,
      );
    return await work({ ...session, ...choices });
  } catch (error) {
    const reason = session.signal.aborted
      ? stopReasonOf(session.signal, "stopped; nothing was written")
      : reasonOf(error);
    endBar();
    fail(context, error instanceof Stop ? error.code : exitCodes.failed, `${verb.name}: ${reason}`);
    return false;
  } finally {
    endBar();
    signals.dispose();
    process.off("unhandledRejection", onUnhandled);
  }
}

/** `out`, or `NAME-TIME` in `bench/results` of the checkout; for the package, in `juno-bench` of the current folder. */
export function outFolder(out: string | undefined, name: string, startedAt: string): string {
  if (out !== undefined) return resolve(out);
  const time = startedAt.slice(0, 19).replaceAll(/[-:]/g, "").replace("T", "-");
  return join(isCheckout ? join(ownRoot, "bench", "results") : resolve("juno-bench"), `${name}-${time}`);
}
