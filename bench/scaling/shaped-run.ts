/**
 * Measures one cluster: processor time by thread for batches of chosen sizes, a flood, and single commands. Runs as its own process, so
 * that it can be inside a network namespace: takes the job as JSON and prints the figures as JSON.
 */

import { setTimeout as sleep } from "node:timers/promises";
import { floodCommand, runFlood } from "../../client/flood.ts";
import type { NodeStatus } from "../../cluster/status/node-status.ts";
import type { Layout } from "../../config/layouts.ts";
import type { EngineName } from "../../pools/engine.ts";
import { type BenchCluster, startBenchCluster } from "../harness/bench-cluster.ts";
import { delayLinks } from "../harness/delay-links.ts";
import { createLatencyHistogram, percentileMs, recordMs } from "../harness/hdr.ts";
import { answerJob } from "../harness/measuring-process.ts";
import { loopbackBytes } from "../harness/network-namespace.ts";
import { readThreadTimes, type ThreadTimes, timesBetween } from "../harness/thread-times.ts";
import { at, openDemoAccounts, type Sender } from "../harness/workloads.ts";
import { byThread, type Sample, threadNames } from "./model.ts";

type ShapedCluster = BenchCluster & Sender;

export type ShapedJob = {
  readonly nodes: number;
  readonly engine: EngineName;
  readonly set?: readonly string[];
  readonly layout: Layout;
  readonly batchCommands?: number;
  readonly delayMs?: number;
  /** Commands that the client may have under way; on a slow network, more would time out after 2 s and be sent again. */
  readonly openMax?: number;
  /** No other process uses the loopback, so its byte count is this cluster's. */
  readonly ownNetwork: boolean;
  /** `count` batches of `size` commands, each sent after the answer to the one before; the whole list runs `rounds` times. */
  readonly waves: readonly { readonly size: number; readonly count: number }[];
  readonly rounds: number;
  /** Time for measuring the idle cluster, whose work is subtracted from that of the batches; 2 s unless given. */
  readonly idleMs?: number;
  /** Warm-up commands of each kind; `warmUpMin` unless given. */
  readonly warmUp?: number;
  /** Commands in a flood of single ones, and commands one at a time; 0 for none. */
  readonly flood: number;
  readonly alone: number;
};

export type FloodCost = {
  readonly commands: number;
  /** Number of batches that the leader made. */
  readonly batches: number;
  readonly seconds: number;
  readonly commandsPerSecond: number;
  readonly p50Ms: number;
  /** Processor microseconds for each command: the leader's, a follower's, the client's. */
  readonly leaderUs: number;
  readonly followerUs: number;
  readonly clientUs: number;
  /** For each command; undefined if other processes share the network. */
  readonly wireBytes?: number;
};

export type ShapedFigures = {
  /** Two for each size and round: the leader's, and the mean of all followers. */
  readonly samples: readonly Sample[];
  readonly flood?: FloodCost;
  readonly aloneP50Ms?: number;
};

/**
 * Warm-up commands of each kind, or as many as the measured flood has: V8 needs some ten thousand commands to compile most of the hot
 * paths.
 */
const warmUpMin = 1000;

if (import.meta.main) await answerJob(runShaped);

/** Rejects if a node crashes or the leader changes during a measurement. */
export async function runShaped(job: ShapedJob, given: AbortSignal): Promise<ShapedFigures> {
  const { nodes, engine, layout, batchCommands, delayMs, openMax, waves, rounds, idleMs = 2000 } = job;
  await using relays = new AsyncDisposableStack();
  await using started = await startBenchCluster({
    ...{ nodes, engine, layout, openMax, set: job.set ?? [], signal: given },
    // Under later rules, validators add batches of their own with reports.
    rules: 3,
    // A hand-over during a measurement would mix the costs of leaders and followers.
    settings: [
      "consensus.electionTimeoutMs=[3000,3500]",
      ...(batchCommands ? [`consensus.batchCommandsMax=${batchCommands}`] : []),
    ],
    prepare: (files) => delayLinks({ ...files, clients: [] }, { delayMs: delayMs ?? 0, host: "127.0.0.1" }, relays),
  });
  const cluster = { ...started, ...at(await started.senders(1), 0) };
  const { client, signal } = cluster;
  await openDemoAccounts(client, signal);
  for (const batched of [true, false]) {
    await runFlood(client, { batched, count: Math.max(job.flood, job.warmUp ?? warmUpMin) }, signal, () => undefined);
  }
  const samples: Sample[] = [];
  if (waves.length > 0) {
    // The client needs only f+1 answers, so the other nodes may still be applying the warm-up.
    while (new Set((await cluster.statuses()).map(({ appliedIndex }) => appliedIndex)).size > 1)
      await sleep(50, undefined, { signal });
    const idle = await spanOf(cluster, () => sleep(idleMs, undefined, { signal }));
    for (let round = 0; round < rounds; round++) {
      for (const { size, count } of waves) samples.push(...(await measureWaves(cluster, size, count, idle)));
    }
  }
  return {
    samples,
    ...(job.alone > 0 ? { aloneP50Ms: await measureAlone(cluster, job.alone) } : {}),
    ...(job.flood > 0 ? { flood: await measureFloodCost(cluster, job) } : {}),
  };
}

/** Work between two readings of all nodes. */
type Span = {
  readonly ms: number;
  readonly clientUs: number;
  readonly nodes: readonly { readonly leads: boolean; readonly batches: number; readonly us: ThreadTimes }[];
};

type Reading = { readonly atMs: number; readonly clientUs: number; readonly nodes: readonly NodeReading[] };
type NodeReading = { readonly status: NodeStatus; readonly us: ThreadTimes };

async function readAll({ statuses }: ShapedCluster): Promise<Reading> {
  const all = await statuses();
  const { user, system } = process.cpuUsage();
  const nodes = all.map((status) => ({ status, us: readThreadTimes(status.pid) }));
  return { atMs: performance.now(), clientUs: user + system, nodes };
}

/** Measures the work that all nodes do meanwhile. */
async function spanOf(cluster: ShapedCluster, work: () => Promise<unknown>): Promise<Span> {
  const before = await readAll(cluster);
  await work();
  const after = await readAll(cluster);
  const nodes = after.nodes.map(({ status, us }, i) => {
    const earlier = before.nodes[i];
    if (earlier === undefined || earlier.status.term !== status.term) throw new Error("the leader changed meanwhile");
    const leads = status.role === "leader";
    return { leads, batches: segmentsOf(status) - segmentsOf(earlier.status), us: timesBetween(earlier.us, us) };
  });
  return { ms: after.atMs - before.atMs, clientUs: after.clientUs - before.clientUs, nodes };
}

function segmentsOf({ counters }: NodeStatus): number {
  return counters.store?.segments ?? 0;
}

async function measureWaves(cluster: ShapedCluster, size: number, count: number, idle: Span): Promise<Sample[]> {
  const { client, signal } = cluster;
  const payloads = new Array<string>(size).fill(floodCommand);
  const span = await spanOf(cluster, async () => {
    for (let wave = 0; wave < count; wave++) await client.flood(payloads, { batched: true, signal });
  });
  const idlePart = span.ms / idle.ms;
  const busy = span.nodes.map((node, i) => {
    const spent = idle.nodes[i]?.us ?? node.us;
    // A thread can be busier in the idle span, for example while V8 still compiles the warm-up's code.
    return { ...node, us: byThread((thread) => Math.max(0, node.us[thread] - spent[thread] * idlePart)) };
  });
  return [true, false].flatMap((leads): Sample[] => {
    const some = busy.filter((node) => node.leads === leads);
    const us = byThread((thread) => meanOf(some.map((node) => node.us[thread])));
    const batches = meanOf(some.map((node) => node.batches));
    return some.length === 0 ? [] : [{ nodes: busy.length, leads, commands: size * count, batches, us }];
  });
}

/** 0 without values: a single node has no followers. */
function meanOf(values: readonly number[]): number {
  return values.length === 0 ? 0 : values.reduce((sum, value) => sum + value, 0) / values.length;
}

async function measureAlone({ client, signal }: ShapedCluster, count: number): Promise<number> {
  const latencies = createLatencyHistogram();
  for (let i = 0; i < count; i++) recordMs(latencies, (await client.send(floodCommand, { signal })).latencyMs);
  return percentileMs(latencies, 50);
}

async function measureFloodCost(cluster: ShapedCluster, { flood, ownNetwork }: ShapedJob): Promise<FloodCost> {
  const { client, signal } = cluster;
  const bytesBefore = ownNetwork ? loopbackBytes() : 0;
  const figures = { commandsPerSecond: 0, p50Ms: 0, seconds: 0 };
  const span = await spanOf(cluster, async () => {
    const report = await runFlood(client, { batched: false, count: flood }, signal, () => undefined);
    if (report.failed > 0) throw new Error(`${report.failed} commands were refused: ${report.firstFailure}`);
    Object.assign(figures, { ...report, commandsPerSecond: flood / report.seconds });
  });
  const { commandsPerSecond, p50Ms, seconds } = figures;
  const mean = (leads: boolean) =>
    meanOf(span.nodes.filter((node) => node.leads === leads).map(({ us }) => allOf(us))) / flood;
  const batches = span.nodes.find(({ leads }) => leads)?.batches ?? 0;
  return {
    commands: flood,
    batches,
    seconds,
    commandsPerSecond,
    p50Ms,
    leaderUs: mean(true),
    followerUs: mean(false),
    clientUs: span.clientUs / flood,
    ...(ownNetwork ? { wireBytes: (loopbackBytes() - bytesBefore) / flood } : {}),
  };
}

function allOf(times: ThreadTimes): number {
  return threadNames.reduce((sum, thread) => sum + times[thread], 0);
}
