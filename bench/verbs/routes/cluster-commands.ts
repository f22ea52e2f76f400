/** The verbs of `juno bench` that measure whole clusters, with their flags. */

import { buildCommand, type Command } from "@stricli/core";
import type { Context } from "../../../cli/context.ts";
import { textOf, wholeNumberIn } from "../../../cli/flags.ts";
import { faultNames, nodesMax, viaNames } from "../../data/axes.ts";
import type { ClusterFlags } from "../cluster.ts";
import type { CoresFlags } from "../cores.ts";
import type { FirstFlags } from "../first.ts";
import type { FloodFlags } from "../flood.ts";
import type { HistoryFlags } from "../history.ts";
import type { HostsFlags } from "../hosts.ts";
import type { LatencyFlags } from "../latency.ts";
import type { RecoveryFlags } from "../recovery.ts";
import type { ThroughputFlags } from "../throughput.ts";
import {
  clientFlags,
  commandsFlag,
  commonFlags,
  coresPartNames,
  countFlag,
  extentFlags,
  listFlag,
  namesFlag,
  nodeFlags,
  nodesFlag,
  secondsFlag,
  shortCoresFlags,
  sweepFlags,
  threadsFlag,
  toggle,
  workloadFlags,
} from "./flags.ts";
import { loaderOf } from "./load-benchmark.ts";

export const firstCommand: Command<Context> = buildCommand<FirstFlags, [], Context>({
  loader: loaderOf<FirstFlags>(async () => (await import("../first.ts")).firstBenchmark),
  parameters: {
    flags: { nodes: nodesFlag, commands: commandsFlag("5000"), threads: threadsFlag, ...nodeFlags },
    aliases: { n: "nodes" },
  },
  docs: {
    brief: "First figures of the demo: floods, latency, processor time",
    customUsage: [{ input: "--nodes 4 --commands 5000 --runs 5", brief: "the defaults; about two minutes" }],
  },
});

export const throughputCommand: Command<Context> = buildCommand<ThroughputFlags, [], Context>({
  loader: loaderOf<ThroughputFlags>(async () => (await import("../throughput.ts")).throughputBenchmark),
  parameters: {
    flags: {
      ...sweepFlags,
      nodes: listFlag("Sizes of clusters (4,7,10,13,16,20)", 1, nodesMax),
      ...extentFlags,
      ...clientFlags,
      open: { ...clientFlags.open, brief: "Commands in flight, singly or in batches (256)" },
      ...workloadFlags,
      ...nodeFlags,
    },
    aliases: { n: "nodes" },
  },
  docs: {
    brief: "Throughput against cluster size, by client batching and leader batching",
    customUsage: [
      { input: "--nodes 4,7,10 --runs 3", brief: "three sizes" },
      {
        input: "--workload demo --nodes 4,8,16,32,64 --processes auto --seconds 5",
        brief: "up to 64 nodes, in a few processes",
      },
    ],
  },
});

export const coresCommand: Command<Context> = buildCommand<CoresFlags, [], Context>({
  loader: loaderOf<CoresFlags>(async () => (await import("../cores.ts")).coresBenchmark),
  parameters: {
    flags: {
      nodes: nodesFlag,
      only: namesFlag("Only these parts", coresPartNames),
      audit: sweepFlags.audit,
      cores: listFlag("How many cores (1, 2, 3, 4, 8, ... and all); without taskset, verifying threads", 1, 1024),
      processors: countFlag("The lone validator starts the threads that it would have with so many", 1, 1024),
      ...extentFlags,
      ...workloadFlags,
      ...nodeFlags,
    },
    aliases: { n: "nodes" },
  },
  docs: {
    brief: "Measured speed-up on 1 to all cores, and each thread's time for a command",
    customUsage: [
      { input: shortCoresFlags, brief: "how far one node scales, in five minutes" },
      { input: "--only validator", brief: "in each layout of threads" },
    ],
  },
});

export const floodCommand: Command<Context> = buildCommand<FloodFlags, [], Context>({
  loader: loaderOf<FloodFlags>(async () => (await import("../flood.ts")).floodBenchmark),
  parameters: {
    flags: {
      ...sweepFlags,
      ...extentFlags,
      seconds: secondsFlag("Seconds of each flood (10; under a fault 20)"),
      ...clientFlags,
      ...workloadFlags,
      fault: namesFlag("Rates under these faults", faultNames),
      quietClient: {
        kind: "boolean",
        brief: "Also measure the latency of a further client, which sends ten cheap commands a second",
        optional: true,
        withNegated: false,
      },
      batched: {
        kind: "boolean",
        brief: "Send client batches, not single commands",
        default: false,
        withNegated: false,
      },
      every: {
        kind: "parsed",
        parse: wholeNumberIn(10, 60_000),
        brief: "Milliseconds between two samples of the nodes; frequent ones slow them down",
        placeholder: "ms",
        default: "500",
      },
      ...nodeFlags,
    },
    aliases: { n: "nodes" },
  },
  docs: {
    brief: "Throughput, batch sizes, queues and memory during a flood",
    customUsage: [
      { input: "--seconds 300 --every 1000 --runs 1", brief: "a long one" },
      { input: "--workload demo --against ../juno-before", brief: "whether a change of the code has helped" },
      { input: "--fault censor,noisy-client --runs 1", brief: "the rate that honest clients keep" },
      {
        input: "--batched --workload load.mjs --set consensus.batchCommandsMax=16,128,1024",
        brief: "three batch limits",
      },
    ],
  },
});

export const latencyCommand: Command<Context> = buildCommand<LatencyFlags, [], Context>({
  loader: loaderOf<LatencyFlags>(async () => (await import("../latency.ts")).latencyBenchmark),
  parameters: {
    flags: {
      ...sweepFlags,
      rates: listFlag("Offered commands per second, up to the first saturating rate (50 to 16000)", 1, 1_000_000),
      via: namesFlag("Only these ways of sending; keyed is the gateway with idempotency keys", viaNames),
      seconds: secondsFlag("Seconds at each rate (10)"),
      warmUp: extentFlags.warmUp,
      ...workloadFlags,
      ...nodeFlags,
    },
    aliases: { n: "nodes" },
  },
  docs: {
    brief: "Latency against throughput, at steady rates up to saturation",
    customUsage: [
      { input: "--rates 100,1000,3000 --seconds 10", brief: "three rates" },
      { input: "--via gateway,keyed", brief: "only through the gateway" },
    ],
  },
});

export const recoveryCommand: Command<Context> = buildCommand<RecoveryFlags, [], Context>({
  loader: loaderOf<RecoveryFlags>(async () => (await import("../recovery.ts")).recoveryBenchmark),
  parameters: {
    flags: {
      nodes: sweepFlags.nodes,
      rate: {
        kind: "parsed",
        parse: wholeNumberIn(1, 1_000_000),
        brief: "Commands per second during the run",
        placeholder: "count",
        default: "500",
      },
      fault: namesFlag("Faults (kill)", faultNames),
      payload: sweepFlags.payload,
      delay: sweepFlags.delay,
      regions: sweepFlags.regions,
      warmUp: extentFlags.warmUp,
      threads: threadsFlag,
      ...workloadFlags,
      workload: { ...workloadFlags.workload, brief: "demo (the default), money, or your own FILE.mjs" },
      keys: { ...workloadFlags.keys, brief: "Clients that send, each with its own key (256; for the demo, one)" },
      ...nodeFlags,
    },
    aliases: { n: "nodes" },
  },
  docs: {
    brief: "Latency over time when a member fails or lies, or the network splits",
    customUsage: [
      { input: "--fault equivocate --runs 1", brief: "watch a lying leader being caught, in about a minute" },
      { input: "--fault partition --runs 1", brief: "five seconds without a quorum, and the recovery" },
      { input: "--nodes 4,7 --rate 200", brief: "two sizes, with less load" },
      { input: "--workload load.mjs --keys 8", brief: "with your own commands" },
      { input: "--fault kill,freeze,slow --runs 3", brief: "three ways in which a leader can fail" },
    ],
  },
});

export const historyCommand: Command<Context> = buildCommand<HistoryFlags, [], Context>({
  loader: loaderOf<HistoryFlags>(async () => (await import("../history.ts")).historyBenchmark),
  parameters: {
    flags: {
      entries: listFlag("Minimum lengths of the log (60000,600000)", 100, 100_000_000),
      tail: countFlag("Entries after the last checkpoint (5000)", 0, 1_000_000),
      accounts: { ...workloadFlags.accounts, brief: "Accounts of std/money (10000)" },
      ...nodeFlags,
    },
  },
  docs: {
    brief: "A node's start, an audit and a new gateway, by the length of the log",
    customUsage: [{ input: "--entries 100000,1000000 --runs 1", brief: "ten times the entries" }],
  },
});

/** Linux keeps 15 characters of such a name. */
function algorithmOf(text: string): string {
  if (/^\w{1,15}$/.test(text)) return text;
  throw new RangeError("must be the name of one algorithm, such as cubic or bbr");
}

export const hostsCommand: Command<Context> = buildCommand<HostsFlags, [], Context>({
  loader: async () => {
    const { runHosts } = await import("../hosts/run-hosts.ts");
    return async function (this: Context, flags: HostsFlags): Promise<void> {
      await runHosts(this, { name: "hosts", flags });
    };
  },
  parameters: {
    flags: {
      nodes: {
        ...sweepFlags.nodes,
        brief: "Cluster sizes (4); with several, only single commands over one kind of link",
      },
      down: countFlag("Members that are down all the time (0)", 0, 21),
      open: countFlag("Messages in flight (256; with several sizes 2048)", 1, 100_000),
      mbit: countFlag(
        "Megabits a second of each node's link (unlimited, 100 and 10 in turn; with several sizes 10)",
        1,
        10_000,
      ),
      delay: countFlag("Milliseconds one way (0 and 40 in turn)", 0, 200),
      tcp: {
        kind: "parsed",
        parse: algorithmOf,
        brief: "TCP's congestion control on all links, such as bbr (cubic)",
        placeholder: "algorithm",
        optional: true,
      },
      ...extentFlags,
      ...workloadFlags,
      workload: { ...workloadFlags.workload, brief: "Only this load (the demo's from one key, then money)" },
      accounts: { ...workloadFlags.accounts, brief: "Accounts of std/money (2000)" },
      ...nodeFlags,
    },
    aliases: { n: "nodes" },
  },
  docs: {
    brief: "Floods over narrow links that this machine emulates; the flag --hosts uses real machines",
    customUsage: [
      { input: "--mbit 10 --delay 20", brief: "needs Linux, root and iproute2" },
      { input: "-n 4,10,16", brief: "throughput by cluster size, with a link for each node" },
    ],
  },
});

export const clusterCommand: Command<Context> = buildCommand<ClusterFlags, string[], Context>({
  loader: async () => {
    const { cluster } = await import("../cluster.ts");
    return async function (this: Context, flags: ClusterFlags, ...paths: string[]): Promise<void> {
      await cluster(this, flags, paths);
    };
  },
  parameters: {
    flags: {
      ...extentFlags,
      commands: commandsFlag("5000"),
      warmUp: { ...extentFlags.warmUp, brief: "Seconds of load before the measurement, instead of 10000 commands" },
      seconds: secondsFlag("Seconds of each flood, instead of a number of commands; or at each rate (10)"),
      rates: listFlag("Steady commands per second, instead of floods", 1, 1_000_000),
      open: countFlag(clientFlags.open.brief, 1, 100_000),
      batch: countFlag(clientFlags.batch.brief, 1, 1000),
      ...workloadFlags,
      keys: { ...workloadFlags.keys, brief: "How many of the clients send (all)" },
      yes: toggle("Write to the ledger without asking"),
      ...commonFlags,
    },
    positional: {
      kind: "array",
      minimum: 1,
      parameter: {
        brief: "A client's config.toml, or a cluster's folder for its clients",
        parse: textOf,
        placeholder: "client",
      },
    },
  },
  docs: {
    brief: "Floods and latency of a running cluster; says first what it will write to its ledger",
    customUsage: [{ input: "juno-data --accounts 1000", brief: "as the clients in that folder" }],
  },
});
