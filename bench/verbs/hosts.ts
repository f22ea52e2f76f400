/** `juno bench hosts`: a cluster whose nodes are hosts in network namespaces, over limited and delayed links. */

import { Stop } from "../../cli/stop.ts";
import { at } from "../data/at.ts";
import type { Measured, RunFile } from "../data/run-file.ts";
import { ofMetric, type Row } from "../data/series.ts";
import type { CommonFlags, Session } from "../experiment/session.ts";
import { requireQuorum } from "../experiment/sweep.ts";
import { estimatedSeconds, inTurns } from "../experiment/take-turns.ts";
import type { ExtentFlags, WorkloadFlags } from "../load/load-flags.ts";
import { extentsOf } from "../load/measure-flood.ts";
import { demoOf, settingsOf, workloadOf } from "../load/workloads.ts";
import { dotPanel, type Panel, type Picture, picture, pointsOf } from "../report/charts.ts";
import { runsTitle } from "../report/titles.ts";
import { namespacesObstacle, usualTcp } from "../testbed/links/network-namespace.ts";
import { busiestMetric, limitMetric, measureOnHosts, type Network, networkName, turnsOf } from "./hosts/hosts-part.ts";
import type { Benchmark } from "./run-benchmark.ts";

export type HostsFlags = CommonFlags &
  WorkloadFlags &
  ExtentFlags & {
    readonly nodes?: readonly number[];
    readonly down?: number;
    readonly open?: number;
    readonly mbit?: number;
    readonly delay?: number;
    readonly tcp?: string;
  };

/** Each differs from the first in either bandwidth or delay. */
const networks: readonly Network[] = [
  { mbit: 0, delayMs: 0 },
  { mbit: 100, delayMs: 0 },
  { mbit: 10, delayMs: 0 },
  { mbit: 0, delayMs: 40 },
];
/** Few accounts, since the outcomes of opening them pass the narrow links too. */
const full = { alone: 30, runs: 3, accounts: 2000 };
const quick = { alone: 3, runs: 1, accounts: 100 };

export const hostsBenchmark: Benchmark<HostsFlags> = {
  name: "hosts",
  headline: /^(rate|elections|limit|busiest)/,
  measure,
  pictures,
};

/** `juno bench all` saves its run over several sizes under this name. */
export const hostSizesBenchmark: Benchmark<HostsFlags> = { ...hostsBenchmark, name: "host-sizes" };

/** Enough for several large batches at once, whose parts then keep the links full. */
const openBySize = 2048;

async function measure(flags: HostsFlags, session: Session): Promise<Measured | undefined> {
  const { accounts, ...base } = flags.quick ? quick : full;
  const { nodes: counts = [4], down = 0, mbit, delay, tcp = usualTcp, runs = base.runs } = flags;
  for (const nodes of counts) requireQuorum(nodes, down);
  // Every kernel has Reno. So a machine without namespaces is skipped, and an algorithm that it lacks is refused.
  const obstacle = namespacesObstacle("reno");
  if (obstacle !== undefined) {
    session.say(`hosts: skipped, since ${obstacle}`);
    return undefined;
  }
  const refusal = namespacesObstacle(tcp);
  if (refusal !== undefined) throw new Stop(refusal);
  const isBySize = counts.length > 1;
  const open = flags.open ?? (isBySize ? openBySize : undefined);
  const sizes = { ...base, runs, ...(open && { open }), ...extentsOf(flags).settings };
  const workload = workloadOf(
    flags.workload === "demo" ? flags : { ...flags, accounts: flags.accounts ?? Math.max(accounts, flags.keys ?? 0) },
  );
  const workloads = flags.workload === undefined ? [demoOf(1), ...(isBySize ? [] : [workload])] : [workload];
  const isChosen = isBySize || mbit !== undefined || delay !== undefined;
  const chosen = { mbit: mbit ?? (isBySize ? 10 : 1000), delayMs: delay ?? 0 };
  const rows = session.keptRows();
  const jobs = (isChosen ? [chosen] : networks).flatMap((network) =>
    workloads.flatMap((load) =>
      counts.map((nodes) => ({
        name: `${isBySize ? `${nodes} nodes, ` : ""}${networkName(network)}, ${load.name}`,
        nodes,
        down,
        isBySize,
        network,
        tcp,
        workloads: [load],
        sizes,
      })),
    ),
  );
  const shape = isBySize ? { nodes: counts, ...chosen } : { nodes: at(counts, 0) };
  const settings = {
    ...settingsOf(isBySize ? at(workloads, 0) : workload),
    ...shape,
    tcp,
    ...(down && { down }),
    ...sizes,
  };
  const xName = isBySize ? "nodes" : "links";
  session.plan(
    settings,
    jobs.reduce((sum, job) => sum + estimatedSeconds(turnsOf(job, session), session), 0),
  );
  // The terms of all workloads on one network add up.
  const addTerms = (x: Row["x"], run: number, metric: string, count: number): void => {
    const place = rows.findIndex((row) => row.x === x && row.run === run && row.metric === metric);
    rows[place < 0 ? rows.length : place] = {
      series: "",
      xName,
      x,
      run,
      metric,
      unit: "terms",
      value: count + (rows[place]?.value ?? 0),
    };
  };
  // A warm-up over a narrow link takes minutes, so each cluster has all its runs in a row.
  await inTurns(jobs, 1, session, async (job, run) => {
    const x = isBySize ? job.nodes : networkName(job.network);
    session.say(`measuring ${job.name}`);
    const figures = await measureOnHosts(job, session);
    rows.push(...figures.rows.map((row) => ({ ...row, series: `${row.series}, ${row.x}`, xName, x })));
    addTerms(x, run, "elections", figures.elections);
    addTerms(x, run, "planned hand-overs", figures.handOvers);
  });
  const notes = [
    "each node's link has this rate in each direction; the clients' is not limited. All hosts share this machine's processors.",
    `TCP's congestion control was ${tcp}.`,
    "relays on a thread of their own delay every connection, one way by the time given; they lose nothing.",
    "elections and planned hand-overs include those of the warm-up; leader changes are those of the measured floods.",
  ];
  return { settings, rows, samples: [], errors: [], notes };
}

function sizePicture({ benchmark, setup, settings, summary }: RunFile): Picture {
  const x = { title: "nodes", values: [settings.nodes].flat().map(Number) };
  const line = (metric: string, series: string) => {
    const points = pointsOf(ofMetric(summary, metric)).map((point) => ({ ...point, series }));
    return { kind: "line", dots: true, points } as const;
  };
  const panels: Panel[] = [
    {
      title: "Throughput",
      x,
      y: { title: "commands/s" },
      marks: [
        line("rate", "measured"),
        { ...line(limitMetric, "limit if the leader sent whole copies"), dashed: true },
      ],
    },
    {
      title: "The busiest node's link",
      x,
      y: { title: "bytes for a command" },
      marks: [line(busiestMetric, "measured")],
    },
  ];
  const heading = {
    question: "How does throughput change with cluster size, if each node has its own link?",
    load: `single commands over links of ${settings.mbit} Mbit/s, ${settings.open} in flight; ${runsTitle(settings)}`,
  };
  return picture(benchmark, setup, heading, panels, 2);
}

function pictures(file: RunFile): Picture[] {
  const { setup, settings, summary } = file;
  if (Array.isArray(settings.nodes)) return [sizePicture(file)];
  const of = (metric: string, isAlone: boolean) =>
    ofMetric(summary, metric).filter(({ traits }) => (traits?.isAlone ?? false) === isAlone);
  const panels = [
    dotPanel("Floods", of("rate", false)),
    dotPanel("Median latency of a command alone", of("latency p50", true)),
  ];
  const heading = {
    question: `How much do slow links cost a cluster of ${settings.nodes} hosts?`,
    load: `each row gives the links' bandwidth and one-way delay, each colour a load; ${runsTitle(settings)}`,
  };
  return [picture("hosts", setup, heading, panels, 1)];
}
