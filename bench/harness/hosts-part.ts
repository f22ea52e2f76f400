import type { ClusterLayout } from "../../config/files/cluster-layout.ts";
import type { EngineName } from "../../pools/engine.ts";
import type { Row } from "../report/series.ts";
import { type Host, mustHave, startBenchCluster } from "./bench-cluster.ts";
import { delayLinks } from "./delay-links.ts";
import { moduleFile } from "./installation.ts";
import { measureFromOutside, type OutsideSizes } from "./measure-from-outside.ts";
import { answerJob, askProcess } from "./measuring-process.ts";
import { bridgeAddress, makeHosts } from "./network-namespace.ts";
import { createRandom } from "./random.ts";
import type { Session } from "./session.ts";
import { endedTerms } from "./watch-nodes.ts";
import { startDriver, type Workload } from "./workloads.ts";

/** The rate of each node's link in each direction, and the time one way between any two nodes or clients. */
export type Network = { readonly mbit: number; readonly delayMs: number };

export type HostsJob = {
  readonly nodes: number;
  readonly network: Network;
  readonly workloads: readonly Workload[];
  readonly sizes: OutsideSizes;
};

/** `elections` are the terms that failed during the measurement; `handOvers` are those that ended as planned. */
export type HostsFigures = { readonly rows: readonly Row[]; readonly elections: number; readonly handOvers: number };

type InnerJob = HostsJob &
  Pick<Session, "set"> & { readonly hosts: readonly Host[]; readonly engine: EngineName; readonly seed: number };

if (import.meta.main) await answerJob(measureInside);

/** Makes the hosts, measures, and removes them. */
export async function measureOnHosts(job: HostsJob, { engine, set, random, signal }: Session): Promise<HostsFigures> {
  using made = mustHave(makeHosts(job.nodes, job.network.mbit));
  const [program = "", ...args] = [...made.bridge.enter, process.execPath, moduleFile("bench/harness/hosts-part")];
  const inner: InnerJob = { ...job, hosts: made.hosts, engine, set, seed: random.below(2 ** 32) };
  return await askProcess([program, ...args], inner, signal);
}

async function measureInside(job: InnerJob, signal: AbortSignal): Promise<HostsFigures> {
  const { nodes, network, workloads, sizes, hosts, engine, set } = job;
  await using relays = new AsyncDisposableStack();
  const clients = Math.max(...workloads.map(({ keys }) => keys));
  const prepare = (layout: ClusterLayout): Promise<void> =>
    delayLinks(layout, { delayMs: network.delayMs, host: bridgeAddress }, relays);
  await using cluster = await startBenchCluster({
    application: workloads[0]?.application,
    nodes,
    clients,
    hosts,
    engine,
    set,
    prepare,
    signal,
  });
  const before = await cluster.statuses();
  const senders = await cluster.senders(clients);
  const options = { random: createRandom(job.seed), signal: cluster.signal };
  const rows: Row[] = [];
  for (const workload of workloads)
    rows.push(...(await measureFromOutside(await startDriver(senders, workload, options), sizes, options)));
  const after = await cluster.statuses();
  const ended = (how: "planned" | "failed"): number => endedTerms(after, how) - endedTerms(before, how);
  return { rows, elections: ended("failed"), handOvers: ended("planned") };
}
