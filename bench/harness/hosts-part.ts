/**
 * Measures a cluster whose nodes are hosts of their own: each in a network namespace, with a limited link to a bridge. The clients run in
 * the bridge's namespace, so this file is also a program: it takes the job as JSON and prints the figures as JSON.
 */
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { Worker } from "node:worker_threads";
import { readClientConfig, renderClientConfig } from "../../config/client-config.ts";
import type { ClusterLayout } from "../../config/files/cluster-layout.ts";
import { readNodeConfig, renderNodeConfig } from "../../config/node-config.ts";
import type { EngineName } from "../../pools/engine.ts";
import type { Row } from "../report/series.ts";
import { type Host, mustHave, startBenchCluster } from "./bench-cluster.ts";
import { moduleFile } from "./installation.ts";
import { measureFromOutside, type OutsideSizes } from "./measure-from-outside.ts";
import { answerJob, askProcess } from "./measuring-process.ts";
import { bridgeAddress, makeHosts } from "./network-namespace.ts";
import { createRandom } from "./random.ts";
import type { RelayJob } from "./relay-thread.ts";
import type { Session } from "./session.ts";
import { startDriver, type Workload } from "./workloads.ts";

/** The rate of each node's link in each direction, and the time one way between any two nodes or clients. */
export type Network = { readonly mbit: number; readonly delayMs: number };

import { endedTerms } from "./watch-nodes.ts";

export type HostsJob = {
  readonly nodes: number;
  readonly network: Network;
  readonly workloads: readonly Workload[];
  readonly sizes: OutsideSizes;
};

/** `elections` are the terms that failed during the measurement; `handOvers` are those that ended as planned. */
export type HostsFigures = { readonly rows: readonly Row[]; readonly elections: number; readonly handOvers: number };

type InnerJob = HostsJob & { readonly hosts: readonly Host[]; readonly engine: EngineName; readonly seed: number };

if (import.meta.main) await answerJob(measureInside);

/** Makes the hosts, measures, and removes them. */
export async function measureOnHosts(job: HostsJob, { engine, random, signal }: Session): Promise<HostsFigures> {
  using made = mustHave(makeHosts(job.nodes, job.network.mbit));
  const [program = "", ...args] = [...made.bridge.enter, process.execPath, moduleFile("bench/harness/hosts-part")];
  const inner: InnerJob = { ...job, hosts: made.hosts, engine, seed: random.below(2 ** 32) };
  return await askProcess([program, ...args], inner, signal);
}

async function measureInside(job: InnerJob, signal: AbortSignal): Promise<HostsFigures> {
  const { nodes, network, workloads, sizes, hosts, engine } = job;
  await using relays = new AsyncDisposableStack();
  const clients = Math.max(...workloads.map(({ keys }) => keys));
  const prepare = async (layout: ClusterLayout): Promise<void> => {
    if (network.delayMs > 0) await delayLinks(layout, network.delayMs, relays);
  };
  await using cluster = await startBenchCluster({ nodes, clients, hosts, engine, prepare, signal });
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

/** Leads every connection through a relay on the bridge, since many kernels lack `netem`. */
async function delayLinks(layout: ClusterLayout, delayMs: number, relays: AsyncDisposableStack): Promise<void> {
  const workerData: RelayJob = { delayMs, host: bridgeAddress };
  const thread = new Worker(moduleFile("bench/harness/relay-thread"), { workerData });
  relays.defer(async () => void (await thread.terminate()));
  const ports = new Map<string, number>();
  const relayed = async <Target extends { readonly url: string }>(targets: readonly Target[]): Promise<Target[]> => {
    for (const { url } of targets.filter((target) => !ports.has(target.url))) {
      thread.postMessage(url);
      const [port] = await once(thread, "message");
      ports.set(url, port);
    }
    return targets.map((target) => ({ ...target, url: `tcp://${bridgeAddress}:${ports.get(target.url)}` }));
  };
  for (const { config: file } of layout.nodes) {
    const config = mustHave(readNodeConfig(file, {}, {}));
    writeFileSync(file, renderNodeConfig({ ...config, peers: await relayed(config.peers) }));
  }
  for (const { config: file } of layout.clients) {
    const config = mustHave(readClientConfig(file, {}, {}));
    writeFileSync(file, renderClientConfig({ ...config, nodes: await relayed(config.nodes) }));
  }
}
