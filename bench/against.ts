/**
 * Compares this checkout with another one: clusters of both run at the same time and get their commands in turn, so that load from
 * other processes affects both alike. A machine may be half as fast an hour later; the ratio hardly changes.
 *
 * Loads bench-cluster.ts, measure-flood.ts and measure-one-by-one.ts of the other checkout: renaming them ends comparisons with older versions.
 */
import { existsSync } from "node:fs";
import { join, resolve } from "node:path";
import { fileURLToPath, pathToFileURL } from "node:url";
import { balancedTimes, type TransfersJob, type TransferTimes } from "./harness/against-transfers.ts";
import type { BenchCluster } from "./harness/bench-cluster.ts";
import { askProcess } from "./harness/measuring-process.ts";
import type { Benchmark, CommonFlags, Session } from "./harness/session.ts";
import { commitOf } from "./harness/setup.ts";
import { type Panel, type Picture, picture, pointsOf } from "./report/charts.ts";
import type { Measured, RunFile } from "./report/run-file.ts";
import type { Row } from "./report/series.ts";

export type AgainstFlags = CommonFlags & { readonly checkout: string; readonly nodes: number };

/**
 * In each run: `commands` in each flood, `alone` one at a time, `blocks` of a thousand transfers. Runs are many and short, because other
 * processes' load changes within seconds. The warm-ups are those of `first`.
 */
const full = { runs: 100, commands: 2000, alone: 40, blocks: 3, accounts: 10_000, warmUp: 40_000, warmUpAlone: 8000 };
const quick = { runs: 2, commands: 500, alone: 20, blocks: 2, accounts: 1000, warmUp: 500, warmUpAlone: 20 };

const transfersPart = fileURLToPath(new URL("harness/against-transfers.ts", import.meta.url));

export const againstBenchmark: Benchmark<AgainstFlags> = { name: "against", measure, pictures };

/** Of two versions: `this` is the checkout that measures. */
type Side = "this" | "other";
type Checkouts = Readonly<Record<Side, string>>;
type Figure = { readonly metric: string; readonly unit: string; readonly value: number };
/** Measures one run of one side. */
type Measure = () => Promise<readonly Figure[]>;

async function measure(flags: AgainstFlags, session: Session): Promise<Measured> {
  const sizes: Sizes = { ...(flags.quick ? quick : full), nodes: flags.nodes };
  const runs = flags.runs ?? sizes.runs;
  const other = resolve(flags.checkout);
  requireCheckout(other);
  const checkouts = { this: fileURLToPath(new URL("..", import.meta.url)), other };
  const rows = [
    ...(await measureClusters(checkouts, sizes, runs, session)),
    ...(await measureMachines(checkouts, sizes, { runs, seed: flags.seed }, session)),
  ];
  const commits = { this: commitOf(checkouts.this), other: commitOf(other) };
  const notes = [
    `this: commit ${commits.this}; other: commit ${commits.other}. Both ran at the same time and were measured in turn; ratios are of neighbouring runs.`,
  ];
  return { settings: { ...sizes, runs, other: commits.other }, rows, samples: [], errors: [], notes };
}

async function measureClusters(checkouts: Checkouts, sizes: Sizes, runs: number, session: Session): Promise<Row[]> {
  await using ours = await clusterOf(checkouts.this, sizes, session);
  await using theirs = await clusterOf(checkouts.other, sizes, session);
  session.say("warming up both clusters");
  // In turn as well: otherwise the cluster that warms up last answers a few percent faster.
  for (let part = 0; part < warmUpParts; part++)
    for (const one of session.random.shuffled([ours, theirs])) await one.warmUp(1 / warmUpParts);
  const rows: Row[] = [];
  const bar = session.bar("runs", runs);
  for (let run = 1; run <= runs; run++) {
    const figures: Partial<Record<Side, readonly Figure[]>> = {};
    for (const side of session.random.shuffled(["this", "other"] as const))
      figures[side] = await (side === "this" ? ours : theirs).measure();
    rows.push(...rowsOf(run, figures.this ?? [], figures.other ?? []));
    bar(run);
  }
  return rows;
}

/** Transfers of std/coin by both contract machines, in a process for each order of making them. */
async function measureMachines(
  checkouts: Checkouts,
  { accounts, blocks }: Sizes,
  { runs, seed }: { readonly runs: number; readonly seed: number },
  { say, signal }: Session,
): Promise<Row[]> {
  say("measuring transfers of std/coin");
  const measureIn = (first: Side, second: Side): Promise<readonly TransferTimes[]> => {
    const job: TransfersJob = { checkouts: [checkouts[first], checkouts[second]], runs, blocks, accounts, seed };
    return askProcess([process.execPath, transfersPart], job, signal);
  };
  const thisFirst = await measureIn("this", "other");
  const otherFirst = await measureIn("other", "this");
  const figure = (value: number): Figure => ({
    metric: `transfer of std/coin, ${accounts} accounts`,
    unit: "µs",
    value,
  });
  return thisFirst.flatMap((times, i) => {
    const balanced = balancedTimes(times, otherFirst[i] ?? { first: Number.NaN, second: Number.NaN });
    return rowsOf(i + 1, [figure(balanced.this)], [figure(balanced.other)]);
  });
}

function requireCheckout(checkout: string): void {
  const lacks = ["bench", "hopper/std/coin.hop"].find((path) => !existsSync(join(checkout, path)));
  if (lacks !== undefined) throw new Error(`${checkout} is no checkout of Juno to compare with: it has no ${lacks}`);
  if (!existsSync(join(checkout, "node_modules")))
    throw new Error(`${checkout} has no packages: run npm ci there first`);
}

/** The figures of both sides and their ratio. */
function rowsOf(run: number, ours: readonly Figure[], theirs: readonly Figure[]): Row[] {
  return ours.flatMap(({ metric, unit, value }, i): Row[] => {
    const other = theirs[i]?.value ?? Number.NaN;
    const same = { xName: "", x: "", run, metric };
    return [
      { ...same, series: "this", unit, value },
      { ...same, series: "other", unit, value: other },
      { ...same, series: ratio, unit: "times", value: value / other },
    ];
  });
}

const ratio = "this / other";
const warmUpParts = 10;

type Sizes = typeof full & { readonly nodes: number };

type MeasuredCluster = AsyncDisposable & {
  /** Does this share of the warm-up. */
  readonly warmUp: (share: number) => Promise<void>;
  readonly measure: Measure;
};

/** Starts a cluster of a checkout, with that checkout's own client. */
async function clusterOf(
  checkout: string,
  { nodes, commands, alone, warmUp, warmUpAlone }: Sizes,
  { engine, signal }: Session,
): Promise<MeasuredCluster> {
  const harness = existsSync(join(checkout, "bench/harness")) ? "bench/harness" : "bench";
  const load = (name: string) => import(pathToFileURL(join(checkout, harness, name)).href);
  const { startBenchCluster }: typeof import("./harness/bench-cluster.ts") = await load("bench-cluster.ts");
  const { measureFlood, openAccounts }: typeof import("./harness/measure-flood.ts") = await load("measure-flood.ts");
  const { measureOneByOne }: typeof import("./harness/measure-one-by-one.ts") = await load("measure-one-by-one.ts");
  const cluster: BenchCluster = await startBenchCluster({ nodes, engine, signal });
  try {
    const client = await cluster.client();
    await openAccounts(client, cluster.signal);
    const warmUpPart = async (share: number): Promise<void> => {
      for (const batched of [true, false]) await measureFlood(cluster, client, { batched, count: warmUp * share });
      await measureOneByOne(cluster, client, warmUpAlone * share);
    };
    const measureOnce: Measure = async () => {
      const batch = await measureFlood(cluster, client, { batched: true, count: commands });
      const many = await measureFlood(cluster, client, { batched: false, count: commands });
      const lone = await measureOneByOne(cluster, client, alone);
      const error = batch.error ?? many.error ?? lone.error;
      if (error !== undefined) throw new Error(`${checkout}: ${error}`);
      return [
        { metric: "CPU of all nodes, batch", unit: "µs/command", value: batch.cpuUsPerCommand },
        { metric: "CPU of all nodes, many", unit: "µs/command", value: many.cpuUsPerCommand },
        { metric: "CPU of all nodes, one at a time", unit: "µs/command", value: lone.cpuUsPerCommand },
        { metric: "one command at a time, p50", unit: "ms", value: lone.p50Ms },
      ];
    };
    return { warmUp: warmUpPart, measure: measureOnce, [Symbol.asyncDispose]: cluster.stop };
  } catch (error) {
    await cluster.stop();
    throw error;
  }
}

function pictures({ setup, settings, summary }: RunFile): Picture[] {
  const shares = summary.filter(({ series }) => series === ratio).map((one) => ({ ...one, series: one.metric }));
  const axis = { title: "this / other" };
  const panel: Panel = {
    title: "Time for the same work; below 1 this one is faster",
    height: 24 + 24 * shares.length,
    x: axis,
    y: axis,
    marks: [{ kind: "bar", points: pointsOf(shares) }],
  };
  return [picture("against", setup, `Against commit ${settings.other} (median of ${settings.runs} runs)`, [panel])];
}
