/** `juno bench hosts`: a cluster whose nodes are hosts in network namespaces, over limited and delayed links. */

import type { ExtentFlags, WorkloadFlags } from "./harness/flags.ts";
import { extentsOf } from "./harness/measure-flood.ts";
import type { Benchmark, CommonFlags, Session } from "./harness/session.ts";
import { estimatedSeconds, inTurns } from "./harness/take-turns.ts";
import { demoOf, runsTitle, settingsOf, workloadOf } from "./harness/workloads.ts";
import { measureOnHosts, type Network, networkName, turnsOf } from "./links/hosts-part.ts";
import { namespacesObstacle } from "./links/network-namespace.ts";
import { dotPanel, type Picture, picture } from "./report/charts.ts";
import type { Measured, RunFile } from "./report/run-file.ts";
import { ofMetric } from "./report/series.ts";

export type HostsFlags = CommonFlags &
  WorkloadFlags &
  ExtentFlags & {
    readonly nodes: number;
    readonly mbit?: number;
    readonly delay?: number;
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
  headline: /^(rate|elections)$/,
  measure,
  pictures,
};

async function measure(flags: HostsFlags, session: Session): Promise<Measured | undefined> {
  const obstacle = namespacesObstacle();
  if (obstacle !== undefined) {
    session.say(`hosts: skipped, since ${obstacle}`);
    return undefined;
  }
  const { accounts, ...base } = flags.quick ? quick : full;
  const { nodes, mbit, delay, runs = base.runs } = flags;
  const sizes = { ...base, runs, ...extentsOf(flags).settings };
  const workload = workloadOf(
    flags.workload === "demo" ? flags : { ...flags, accounts: flags.accounts ?? Math.max(accounts, flags.keys ?? 0) },
  );
  const workloads = flags.workload === undefined ? [demoOf(1), workload] : [workload];
  const isChosen = mbit !== undefined || delay !== undefined;
  const rows = session.keptRows();
  const jobs = (isChosen ? [{ mbit: mbit ?? 1000, delayMs: delay ?? 0 }] : networks).flatMap((network) =>
    workloads.map((load) => ({
      name: `${networkName(network)}, ${load.name}`,
      nodes,
      network,
      workloads: [load],
      sizes,
    })),
  );
  const settings = { ...settingsOf(workload), nodes, ...sizes };
  session.plan(
    settings,
    jobs.reduce((sum, job) => sum + estimatedSeconds(turnsOf(job, session), session), 0),
  );
  // The terms of all workloads on one network add up.
  const addTerms = (x: string, run: number, metric: string, count: number): void => {
    const place = rows.findIndex((row) => row.x === x && row.run === run && row.metric === metric);
    rows[place < 0 ? rows.length : place] = {
      series: "",
      xName: "links",
      x,
      run,
      metric,
      unit: "terms",
      value: count + (rows[place]?.value ?? 0),
    };
  };
  // A warm-up over a narrow link takes minutes, so each cluster has all its runs in a row.
  await inTurns(jobs, 1, session, async (job, run) => {
    const x = networkName(job.network);
    session.say(`measuring ${job.name}`);
    const figures = await measureOnHosts(job, session);
    rows.push(...figures.rows.map((row) => ({ ...row, series: `${row.series}, ${row.x}`, xName: "links", x })));
    addTerms(x, run, "elections", figures.elections);
    addTerms(x, run, "planned hand-overs", figures.handOvers);
  });
  const notes = [
    "each node's link has this rate in each direction; the clients' is not limited. All hosts share this machine's processors.",
    "relays on a thread of their own delay every connection, one way by the time given; they lose nothing.",
    "elections and planned hand-overs include those of the warm-up; leader changes are those of the measured floods.",
  ];
  return { settings, rows, samples: [], errors: [], notes };
}

function pictures({ setup, settings, summary }: RunFile): Picture[] {
  const of = (metric: string, isAlone: boolean) =>
    ofMetric(summary, metric).filter(({ series }) => series.endsWith("one at a time") === isAlone);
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
