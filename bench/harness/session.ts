/** Runs one benchmark: reads the setup, shows progress, writes files and pictures, and cleans up after Ctrl-C. */

import { existsSync, mkdtempSync, rmdirSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { type Context, fail } from "../../cli/context.ts";
import { exitCodes } from "../../cli/exit-codes.ts";
import { createProgress, type Progress } from "../../cli/progress.ts";
import { listenToStopSignals } from "../../cluster/ops/launch/stop-signals.ts";
import { nodeDefaults } from "../../config/node-config.ts";
import { type EngineName, engineNames } from "../../pools/engine.ts";
import type { RemoteHosts } from "../remote/remote-hosts.ts";
import type { Picture } from "../report/charts.ts";
import { writeFiguresPage } from "../report/figures-page.ts";
import { type Headline, renderResult } from "../report/result-table.ts";
import { type Measured, type RunFile, runFileOf, writeRunFile } from "../report/run-file.ts";
import type { Row } from "../report/series.ts";
import { publishedFolder, publishedPictures, writePages } from "../report/write-pages.ts";
import { isCheckout, isInstalled, ownRoot } from "./installation.ts";
import { type NodeSettings, readNodeSettings, settingTexts } from "./node-settings.ts";
import { createRandom, type Random } from "./random.ts";
import { readSetup } from "./setup.ts";

/** Flags of every benchmark. */
export type CommonFlags = {
  /** Measured runs of each series. */
  readonly runs?: number;
  readonly engine?: EngineName;
  readonly set?: readonly string[];
  readonly out?: string;
  readonly seed: number;
  readonly json: boolean;
  readonly quick: boolean;
};

export type Session = {
  /** Aborts on Ctrl-C. */
  readonly signal: AbortSignal;
  /** Prints a line to standard error. */
  readonly say: (line: string) => void;
  /** Shows a progress bar for `total` of the named unit; a new bar replaces the one before. */
  readonly bar: (unit: string, total: number) => (done: number) => void;
  readonly endBar: () => void;
  /** A list for measured rows. If the benchmark is interrupted, the rows in it are still printed and written. */
  readonly keptRows: (kind?: "rows" | "samples") => Row[];
  readonly random: Random;
  /** The engine of all nodes. */
  readonly engine: EngineName;
  /** The user's settings of all nodes, as KEY=VALUE. */
  readonly set: readonly string[];
  /** The same by key, for benchmarks that sweep. */
  readonly settings: NodeSettings;
  /** With `--hosts`. */
  readonly hosts?: RemoteHosts | undefined;
};

export type Benchmark<Flags extends CommonFlags> = {
  readonly name: string;
  /** The figures that answer its question. Only these are printed. */
  readonly headline: Headline;
  /** Whether it compares lists of the nodes' settings, or starts no nodes. Otherwise each setting has one value. */
  readonly nodes?: "swept" | "none";
  /** Where nodes and clients run, unless all are on this machine. */
  readonly placed?: string;
  /** Undefined if the benchmark cannot run on this machine; it has printed the reason. */
  readonly measure: (flags: Flags, session: Session) => Promise<Measured | undefined>;
  /** Pictures depend on the run file only. */
  readonly pictures: (file: RunFile) => readonly Picture[];
};

/** Measures, prints, writes and draws; sets the exit code. Returns false after an error or Ctrl-C. */
export function runBenchmark<Flags extends CommonFlags>(
  context: Context,
  benchmark: Benchmark<Flags>,
  flags: Flags & { readonly hosts?: string },
): Promise<boolean> {
  const { name, placed, measure, pictures } = benchmark;
  return openSession(context, benchmark, flags, async (session) => {
    const own = { ...readSetup(session.engine, flags.seed), ...(placed !== undefined && { placed }) };
    const folder = outFolder(flags.out, name, own.startedAt);
    requireWritable(folder);
    await using hosts =
      flags.hosts === undefined
        ? undefined
        : await (await import("../remote/remote-hosts.ts")).openHosts(flags.hosts, session);
    const setup = { ...own, ...hosts?.setup };
    session.say(`${name}: ${setup.placed}; load before ${setup.load}`);
    const kept: Record<"rows" | "samples", Row[][]> = { rows: [], samples: [] };
    const keptRows: Session["keptRows"] = (kind = "rows") => {
      const rows: Row[] = [];
      kept[kind].push(rows);
      return rows;
    };
    const measured = await measure(flags, { ...session, hosts, keptRows }).catch((error: unknown): Measured => {
      const rows = kept.rows.flat();
      if (rows.length === 0) throw error;
      const reason = session.signal.aborted ? "interrupted" : reasonOf(error);
      return {
        settings: { flags: givenFlags(flags) },
        rows,
        samples: kept.samples.flat(),
        errors: [`${reason}; these figures were measured until then`],
        notes: [],
      };
    });
    session.endBar();
    if (measured === undefined) return true;
    const { set } = session;
    const settings = { ...measured.settings, ...(set.length > 0 && { set }), ...(flags.quick && { quick: true }) };
    const file = runFileOf(name, setup, { ...measured, settings });
    context.process.stdout.write(flags.json ? `${JSON.stringify(file)}\n` : renderResult(file, benchmark.headline));
    session.say(`All figures: ${writeRunFile(folder, file)[0]}`);
    await drawAll(folder, pictures, file, session.say);
    writeFiguresPage(folder);
    for (const page of writePages(folder)) session.say(`Updated: ${page}`);
    if (file.errors.length === 0) return true;
    fail(context, exitCodes.failed, `no pictures, because of errors: ${file.errors[0]}`);
    return false;
  });
}

/** Creates nothing, since a run may end without figures. */
export function requireWritable(folder: string): void {
  let existing = folder;
  while (!existsSync(existing)) existing = dirname(existing);
  try {
    rmdirSync(mkdtempSync(join(existing, ".juno-")));
  } catch (error) {
    throw new Error(`cannot write to ${folder} (${Object(error).code}); name another folder with --out`);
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
      throw new Error(`--set ${key}: give one value; only flood, throughput and latency compare several`);
  const named = engineNames.find((name) => name === settings.get("verifier.engine")?.[0]);
  if (named !== undefined && flags.engine !== undefined)
    throw new Error("verifier.engine is set too; leave out --engine");
  return {
    engine: flags.engine ?? named ?? nodeDefaults(0, "node0").verifier.engine,
    set: settingTexts(settings),
    settings,
  };
}

type Verb = Pick<Benchmark<never>, "name" | "nodes">;

/** A benchmark reports its settings at its end. An incomplete run records its flags instead, as `name=value`; all else was default. */
function givenFlags({ out: _, ...flags }: CommonFlags): string[] {
  return Object.entries(flags).flatMap(([name, value]) => (value === undefined ? [] : `${name}=${value}`));
}

/** Time between two progress lines without a terminal. */
const logLineMs = 15_000;

/** Runs `work` with a session. An error or Ctrl-C is printed and sets the exit code, and the result is false. */
export async function openSession(
  context: Context,
  verb: Verb,
  flags: Pick<CommonFlags, "set" | "seed" | "engine">,
  work: (session: Session) => Promise<boolean>,
): Promise<boolean> {
  const { stderr, env } = context.process;
  const signals = listenToStopSignals();
  let progress: Progress | undefined;
  const endBar = (): void => {
    progress?.finish();
    progress = undefined;
  };
  const session: Omit<Session, "engine" | "set" | "settings"> = {
    signal: signals.stop,
    say: (line) => {
      progress?.finish();
      stderr.write(`${line}\n`);
    },
    bar: (unit, total) => {
      endBar();
      // A log shows no bar, and a measurement may take minutes to print its first line.
      const bar = createProgress(stderr, unit, env.NO_COLOR, logLineMs);
      progress = bar;
      return (done) => bar.update(done, total);
    },
    endBar,
    keptRows: () => [],
    random: createRandom(flags.seed),
  };
  try {
    return await work({ ...session, ...nodeChoices(verb, flags, env) });
  } catch (error) {
    const reason = signals.stop.aborted ? "stopped; nothing was written" : reasonOf(error);
    endBar();
    fail(context, exitCodes.failed, `${verb.name}: ${reason}`);
    return false;
  } finally {
    endBar();
    signals.dispose();
  }
}

/** Draws a run's pictures. If the run had errors, draws none and removes those of an earlier run. */
export async function drawAll(
  folder: string,
  pictures: (file: RunFile) => readonly Picture[],
  file: RunFile,
  say: (line: string) => void = () => undefined,
): Promise<string[]> {
  const wanted = pictures(file).filter(({ name }) => folder !== publishedFolder || name in publishedPictures);
  if (file.errors.length > 0) {
    for (const { name } of wanted) {
      for (const end of ["vl.json", "svg", "png"]) rmSync(join(folder, `${name}.${end}`), { force: true });
    }
    return [];
  }
  if (wanted.length === 0) return [];
  if (!drawingPackages.every(isInstalled)) {
    say(`For pictures as SVG and PNG: npm install ${drawingPackages.join(" ")}`);
    say(`Then draw this run with: juno bench plot ${folder}`);
    return wanted.map(({ name, spec }) => {
      const path = join(folder, `${name}.vl.json`);
      writeFileSync(path, `${JSON.stringify(spec)}\n`);
      return path;
    });
  }
  const { drawPicture } = await import("../report/draw-picture.ts");
  const written: string[] = [];
  for (const picture of wanted) written.push(...(await drawPicture(folder, picture)));
  for (const path of written) if (path.endsWith(".png")) say(`Picture: ${path}`);
  return written;
}

/** The package does not depend on them: they are larger than all that a node needs, and take half a second to load. */
const drawingPackages: readonly string[] = ["vega", "vega-lite", "@resvg/resvg-js", "dejavu-fonts-ttf"];

/** `out`, or `NAME-TIME` in `bench/results` of the checkout; for the package, in `juno-bench` of the current folder. */
export function outFolder(out: string | undefined, name: string, startedAt: string): string {
  if (out !== undefined) return resolve(out);
  const time = startedAt.slice(0, 19).replaceAll(/[-:]/g, "").replace("T", "-");
  return join(isCheckout ? join(ownRoot, "bench", "results") : resolve("juno-bench"), `${name}-${time}`);
}

export function reasonOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}
