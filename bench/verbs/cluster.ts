/** `juno bench cluster`: drives a running cluster as the clients whose configurations it gets. Its commands stay in that ledger. */

import { statSync } from "node:fs";
import { confirm } from "../../cli/confirm.ts";
import { type Context, fail } from "../../cli/context.ts";
import { exitCodes } from "../../cli/exit-codes.ts";
import { openClientOf } from "../../client/open-client.ts";
import { readClientConfig } from "../../config/client-config.ts";
import { findMembers } from "../../config/files/cluster-layout.ts";
import { readGatewayConfig } from "../../config/gateway-config.ts";
import { readClientIdentity } from "../../config/identity.ts";
import { plural } from "../../wire/plural.ts";
import { at } from "../data/at.ts";
import { recordRefusals } from "../data/journal.ts";
import { mustHave } from "../data/must-have.ts";
import type { Measured, RunFile } from "../data/run-file.ts";
import { ofMetric } from "../data/series.ts";
import { floodSecondsOf } from "../experiment/durations.ts";
import { floodsOfRun, sendingTraits } from "../experiment/flood-treatment.ts";
import { runExperiment } from "../experiment/run-experiment.ts";
import type { CommonFlags, Session } from "../experiment/session.ts";
import type { Subject, Treatment } from "../experiment/treatment.ts";
import { generatorOf } from "../load/generator.ts";
import type { ExtentFlags, WorkloadFlags } from "../load/load-flags.ts";
import { floodSeconds, generatorNotes, measureFlood } from "../load/measure-flood.ts";
import { ownerOf } from "../load/money-accounts.ts";
import { p99MsMaxIn } from "../load/saturation.ts";
import { preparationOf, type Sender, settingsOf, startDriver, type Workload, workloadOf } from "../load/workloads.ts";
import { barPanel, type Picture, picture } from "../report/charts.ts";
import { figureLines } from "../report/result-table.ts";
import { workloadTitle } from "../report/titles.ts";
import { readNodeSettings } from "../testbed/node-settings.ts";
import { boundNotes } from "./latency/rate-bounds.ts";
import { latencyNotes, latencyTable } from "./latency/rate-table.ts";
import { latencyBenchmark, measureWay, warmUpSeconds } from "./latency.ts";
import { commandsSent, type OutsideSizes, outsideFigures, outsideFloods, sendingNames } from "./outside-floods.ts";
import { requireCompatible } from "./refused-flags.ts";
import { type Benchmark, runBenchmark } from "./run-benchmark.ts";

export type ClusterFlags = Omit<CommonFlags, "set"> &
  WorkloadFlags &
  ExtentFlags &
  Pick<OutsideSizes, "open" | "batch"> & {
    readonly rates?: readonly number[];
    readonly yes: boolean;
  };

type Plan = {
  /** The configurations of the clients that send. */
  readonly files: readonly string[];
  readonly name: string;
  readonly urls: readonly string[];
  readonly workload: Workload;
  readonly sizes: OutsideSizes;
  readonly p99MsMax: number;
  /** Steady rates, which replace the floods. */
  readonly steady: { readonly rates: readonly number[]; readonly seconds: number; readonly runs: number } | undefined;
};

/** Numbers of commands, not times: they stay in the ledger, however fast the cluster is. */
const full = { commands: 5000, alone: 100, runs: 3, warmUp: 10_000 };
const quick = { commands: 200, alone: 10, runs: 1, warmUp: 0 };
const answerWithinMs = 15_000;

export const clusterReport: Omit<Benchmark<ClusterFlags>, "measure"> = {
  name: "cluster",
  headline: (summary) =>
    ofMetric(summary, "rate").length > 0 ? figureLines(summary, /^(rate|latency)/) : latencyTable(summary),
  nodes: "none",
  pictures,
};

/** Connects to nothing before the user has agreed. */
export async function cluster(context: Context, flags: ClusterFlags, paths: readonly string[]): Promise<void> {
  let plan: Plan;
  try {
    const [setting] = readNodeSettings([], context.process.env).keys();
    if (setting !== undefined)
      throw new Error(`the environment sets ${setting}, but running nodes keep their settings; unset it`);
    requireCompatible(clusterReport.name, flags, new Map());
    plan = planOf(flags, paths);
  } catch (error) {
    return fail(context, exitCodes.usage, `cluster: ${error instanceof Error ? error.message : String(error)}`);
  }
  const { stdin, stderr } = context.process;
  stderr.write(announcement(plan));
  if (!flags.yes && !(stdin.isTTY === true && (await confirm("Go on?", context.process))))
    return fail(context, exitCodes.usage, "Nothing was sent. To agree without this question, add --yes");
  const placed = `clients on this machine, nodes of "${plan.name}" wherever they run`;
  const measure = (_: ClusterFlags, session: Session) => measurePlan(plan, session);
  await runBenchmark(context, { ...clusterReport, placed, measure }, flags);
}

function planOf(flags: ClusterFlags, paths: readonly string[]): Plan {
  const given = paths.flatMap(configsAt);
  const configs = given.map((file) => mustHave(readClientConfig(file, {}, {})));
  if (given.length === 0)
    throw new Error(`${paths.join(", ")}: no client has a folder here; name a client's config.toml`);
  if (new Set(configs.map(({ client }) => client.id)).size < given.length)
    throw new Error("two configurations have the same client's id; name each client once, and all of one cluster");
  const { keys = given.length } = flags;
  if (keys > given.length)
    throw new Error(`--keys ${keys}: only ${plural(given.length, "client is", "clients are")} given; name more`);
  const base = flags.quick ? quick : full;
  const {
    rates,
    open,
    batch,
    runs = base.runs,
    seconds,
    commands = seconds === undefined ? base.commands : undefined,
  } = flags;
  const warmUpSeconds = flags.warmUp ?? (commands === undefined ? Math.min(seconds ?? 0, floodSeconds) : undefined);
  const first = at(configs, 0);
  const names = configs.map(({ client }) => client.genesis);
  const founded = [...new Set(names)].map((file) => mustHave(readClientIdentity(at(configs, names.indexOf(file)))));
  if (new Set(founded.map(({ clusterId }) => clusterId.join())).size > 1)
    throw new Error("the clients belong to different clusters; name those of one");
  return {
    files: given.slice(0, keys),
    name: at(founded, 0).genesis.name,
    urls: first.nodes.map(({ url }) => url),
    workload: workloadOf({ ...flags, keys }),
    p99MsMax: p99MsMaxIn(undefined, first.client.timeoutScale),
    sizes: {
      alone: base.alone,
      ...(warmUpSeconds === undefined ? { warmUp: base.warmUp } : { warmUpSeconds }),
      runs,
      ...(commands && { commands }),
      ...(seconds && { seconds }),
      ...(open && { open }),
      ...(batch && { batch }),
    },
    steady: rates && {
      rates: rates.toSorted((a, b) => a - b),
      seconds: seconds ?? (flags.quick ? 1 : floodSeconds),
      runs,
    },
  };
}

/** A file itself; of a cluster's folder, all clients but the gateway's, whose key is in use. */
function configsAt(path: string): string[] {
  if (statSync(path, { throwIfNoEntry: false })?.isDirectory() !== true) return [path];
  const { clients, gateway } = mustHave(findMembers(path));
  const its = readGatewayConfig(gateway, {}, {});
  return clients.map(({ config }) => config).filter((file) => !its.ok || file !== its.value.gateway.client);
}

function announcement({ name, urls, workload, sizes, steady }: Plan): string {
  const count =
    steady?.rates.reduce((sum, rate) => sum + rate * steady.runs * (steady.seconds + warmUpSeconds), workload.keys) ??
    commandsSent(sizes, workload);
  const what = workload.file === undefined ? "transfers between these accounts" : `commands of ${workload.name}`;
  const length = sizes.seconds === undefined ? `${sizes.commands} commands` : `${sizes.seconds} s`;
  const sent = Number.isFinite(count)
    ? `up to ${count.toLocaleString("en")} ${what}`
    : `as many ${what} as the cluster takes in a warm-up and ${2 * sizes.runs} floods of ${length}`;
  const transfers = workload.name === "balances" ? [] : [sent];
  return [
    `This writes to the ledger of "${name}" at ${urls.join(", ")}, and it cannot be undone:`,
    ...[...preparationOf(workload), ...transfers].map((line) => `  - ${line}`),
    `It measures ${workloadTitle(settingsOf(workload))}. Other clients wait longer meanwhile, and no other program may use these keys.`,
    "",
  ].join("\n");
}

async function measurePlan(plan: Plan, session: Session): Promise<Measured> {
  const { name, urls, workload, sizes, steady, p99MsMax } = plan;
  const rows = session.keptRows();
  const samples = session.keptRows("samples");
  const variant = { nodes: urls.length, set: [] };
  const floods = outsideFloods(sizes);
  const tried: number[] = [];
  const measure = async (target: Subject, run: number): Promise<void> => {
    if (steady)
      return measureWay({ via: "library", target, p99MsMax }, { ...steady, run, tried }, { rows, samples }, session);
    for (const { sending, flood } of floodsOfRun(floods, run, session.random)) {
      const tally = await measureFlood(target, flood);
      recordRefusals(session.journal, tally);
      const same = {
        series: workload.name,
        traits: sendingTraits[sending],
        xName: "sending",
        x: sendingNames[sending],
        run,
      };
      for (const [metric, unit, value] of outsideFigures(tally)) rows.push({ ...same, metric, unit, value });
    }
    session.say(`run ${run} of ${sizes.runs}`);
  };
  // The user has agreed to the commands of this warm-up, and to no more.
  const warmUp = { count: sizes.warmUp, seconds: sizes.warmUpSeconds };
  const treatment: Treatment<Subject> = {
    variant,
    workload,
    lifetime: "external",
    start: () => connect(plan, session),
    floods: steady === undefined && (warmUp.count || warmUp.seconds) ? [{ batched: false, open: sizes.open }] : [],
    mayBeWarm: true,
    turnSeconds: steady
      ? steady.rates.length * (steady.seconds + warmUpSeconds)
      : floodSecondsOf({ ...variant, workload }, Object.values(floods)),
    measure,
  };
  const settings = { cluster: name, nodes: urls.length, ...settingsOf(workload), ...(steady ?? sizes) };
  const measured = await runExperiment({ settings, treatments: [treatment], runs: sizes.runs, warmUp }, session);
  const notes = [
    "processor, cores and version are those of the clients' machine.",
    "the warm-up is short, since its commands stay in the ledger: nodes that have just started are still cold.",
    ...(steady
      ? [...latencyNotes(rows, ["library"]), ...boundNotes([{ label: "", p99MsMax, seconds: steady.seconds }])]
      : []),
    ...generatorNotes(rows),
  ];
  return { ...measured, notes };
}

/** Connects the clients, and prepares the ledger. */
async function connect({ files, urls, workload }: Plan, session: Session): Promise<Subject> {
  await using opened = new AsyncDisposableStack();
  const senders: Sender[] = [];
  for (const file of files) {
    session.signal.throwIfAborted();
    const client = opened.use(mustHave(await openClientOf(file, {})).client);
    senders.push({ client, owner: ownerOf(client.publicKey()) });
  }
  const signal = AbortSignal.any([session.signal, AbortSignal.timeout(answerWithinMs)]);
  await at(senders, 0)
    .client.query("demo/juno\n0", { signal })
    .catch(() => {
      throw new Error(`no answer within ${answerWithinMs / 1000} s from ${urls.join(", ")}; start the cluster first`);
    });
  const driver = await startDriver(senders, workload, session);
  const kept = opened.move();
  return {
    generators: [generatorOf(driver, session.signal)],
    signal: session.signal,
    cpuMs: async () => 0,
    [Symbol.asyncDispose]: () => kept.disposeAsync(),
  };
}

function pictures(file: RunFile): readonly Picture[] {
  const { setup, settings, summary } = file;
  if (settings.rates !== undefined) return latencyBenchmark.pictures(file);
  const panels = [
    barPanel("Rate", ofMetric(summary, "rate")),
    barPanel("Latency, p50", ofMetric(summary, "latency p50")),
  ];
  return [
    picture("cluster", setup, { question: `Cluster ${settings.cluster}`, load: workloadTitle(settings) }, panels),
  ];
}
