/** Measures a load together with the use of each resource that could limit it. */

import { availableProcessors } from "../../config/available-processors.ts";
import { heldCounterOf, type WorkBound, workBounds } from "../../consensus/pacing/batching.ts";
import { at } from "../data/at.ts";
import { type Journal, recordRefusals, type Usage } from "../data/journal.ts";
import type { Regions } from "../data/regions.ts";
import type { Figure } from "../data/series.ts";
import { nameOf, type Traits } from "../data/traits.ts";
import type { Offer } from "../load/generator.ts";
import { type FloodFigures, type Generated, measureFlood } from "../load/measure-flood.ts";
import { isSaturated } from "../load/saturation.ts";
import type { BenchCluster } from "../testbed/bench-cluster.ts";
import { linkBytes } from "../testbed/links/network-namespace.ts";
import { type NodeReading, watchOtherPrograms } from "../testbed/machine.ts";
import type { OtherProgramsByHost } from "../testbed/remote/host-usage.ts";
import { batchCosts } from "./batch-costs.ts";
import { leaderFigures } from "./leader-figures.ts";
import { regionFigures } from "./region-figures.ts";
import { type Counted, countedBetween } from "./stages.ts";

export type Observable = Generated &
  Pick<BenchCluster, "readings"> & {
    /** With `--hosts`. Its result gives the use since the call. */
    readonly watchHosts?: () => Promise<() => Promise<OtherProgramsByHost>>;
    readonly hasRelays?: boolean;
    /** With `--regions`. */
    readonly placed?: { readonly regions: Regions; readonly nodes: number; readonly hasOnlyQueries: boolean };
    /** The processor time so far of the gateway that the load goes through; 0 where it cannot be read. */
    readonly gatewayUs?: (() => number) | undefined;
    /** The latency up to which it sustains a steady rate. */
    readonly p99MsMax?: number;
    /** The rate of each node's link. */
    readonly mbit?: number | undefined;
    /** The cores that the nodes are confined to, and whether the generator uses them too. */
    readonly mask?: { readonly cores: number; readonly isShared: boolean };
  };

export type Observed = FloodFigures & {
  /** Commands a second that the busiest sequential thread of any node could handle on a core of its own. */
  readonly ceiling: number;
  /** Bytes that the leader has sent to the other nodes, for each command. */
  readonly leaderBytes: number;
  /** With limited links: all that the busiest node has sent for each command, with answers and the headers of packets. */
  readonly linkBytes: number;
  /** The bytes of one command in a whole AE. */
  readonly entryBytes: number;
  readonly ofLeader: readonly Figure[];
  readonly ofBatch: readonly Figure[];
  /** Of each node. */
  readonly durations: readonly Counted[];
  /** Empty without `--regions`. */
  readonly regional: readonly Figure[];
};

/** Like `measureFlood`, and adds an observation of this measurement to the journal. */
export async function observe(
  cluster: Observable,
  offer: Offer,
  traits: Traits | undefined,
  journal: Journal,
): Promise<Observed> {
  const before = await cluster.readings();
  const linksBefore = cluster.mbit ? before.map(({ status }) => linkBytes(status.pid)) : [];
  const hostsSince = await cluster.watchHosts?.();
  const startedAt = performance.now();
  const helpersBeforeMs = helperThreadsMs();
  const otherProgramsSince = watchOtherPrograms();
  const gatewayBeforeUs = cluster.gatewayUs?.() ?? 0;
  const figures = await measureFlood(cluster, offer);
  // A flood's rate leaves out the pauses in which a generator signs ahead.
  const ms = "rate" in offer ? performance.now() - startedAt : (1000 * figures.commands) / figures.commandsPerSecond;
  const helpers = (helperThreadsMs() - helpersBeforeMs) / ms;
  // A single generator runs on the main thread. Several are among the helpers, as are the threads that sign for them.
  const isThreaded = cluster.generators.length > 1;
  const relays = cluster.hasRelays ? Math.max(0, helpers - (isThreaded ? (figures.busySum ?? 0) : 0)) : 0;
  const clients = helpers + (isThreaded ? 0 : figures.busy);
  const [after, byHost] = await Promise.all([cluster.readings(), hostsSince?.()]);
  const spans = after.map((reading, node) => spanBetween(at(before, node), reading));
  const threads = spans.flatMap((span) => span.threads).sort((a, b) => b.ms - a.ms);
  const sequential = threads.filter((thread) => !thread.name.startsWith("verif"));
  const sentBytes = Math.max(...spans.map((span) => span.sentBytes));
  const onLinks = Math.max(0, ...linksBefore.map((bytes, node) => linkBytes(at(after, node).status.pid) - bytes));
  // Under a quota or a mask, the machine's other cores are idle but of no use.
  const { cores, isShared } = cluster.mask ?? { cores: availableProcessors(), isShared: true };
  const ownCores = (figures.cpuUsPerCommand * figures.commands) / 1000 / ms + (isShared ? clients : relays);
  const usage: Usage = {
    cores: Math.max(byHost === undefined ? ownCores / cores : 0, ...spans.map((span) => span.machineBusy)),
    generator: figures.busy,
    thread: at(threads, 0).ms / ms,
    disk: longestSyncMs(spans) / ms,
    relays,
    link: cluster.mbit ? (8 * onLinks) / (1000 * cluster.mbit * ms) : 0,
  };
  const gatewayUs = (cluster.gatewayUs?.() ?? 0) - gatewayBeforeUs;
  const otherPrograms = otherProgramsSince((figures.cpuUsPerCommand * figures.commands + gatewayUs) / 1000);
  const steadyLoad = "rate" in offer && isSaturated(figures, offer, cluster.p99MsMax) ? "saturating" : "sustained";
  recordRefusals(journal, figures);
  journal.observations.push({
    name: nameOf(traits),
    traits,
    usage,
    otherPrograms: byHost === undefined ? otherPrograms : Math.max(...Object.values(byHost)),
    ...(byHost && { otherProgramsByHost: byHost }),
    isGatewayDeducted: gatewayUs > 0,
    omitsWaits: true,
    held: Object.fromEntries(workBounds.map((bound) => [bound, (heldMs(after, bound) - heldMs(before, bound)) / ms])),
    threadName: at(threads, 0).name,
    load: "rate" in offer ? steadyLoad : "flood",
    leaderChanges: Math.max(...spans.map((span) => span.endedTerms)),
    cpuUsPerCommand: figures.cpuUsPerCommand,
  });
  return {
    ...figures,
    ceiling: (1000 * figures.commands) / at(sequential, 0).ms,
    leaderBytes: sentBytes / figures.commands,
    linkBytes: onLinks / figures.commands,
    entryBytes: spans.reduce((sum, span) => sum + span.batchBytes, 0) / figures.commands,
    ofLeader: leaderFigures(before, after, figures.commands),
    ofBatch: batchCosts(before, after),
    durations: after.map(({ status }, node) => countedBetween(at(before, node).status, status)),
    regional: regionalOf(cluster, figures, [...before, ...after]),
  };
}

function heldMs(readings: readonly NodeReading[], bound: WorkBound): number {
  return readings.reduce((sum, { status }) => sum + (status.counters.consensus?.[heldCounterOf(bound)] ?? 0), 0);
}

function regionalOf({ placed }: Observable, figures: FloodFigures, readings: readonly NodeReading[]): Figure[] {
  // With unanswered commands, latencies are only lower bounds.
  if (placed === undefined || figures.byRegion === undefined || figures.unanswered > 0) return [];
  const statuses = readings.map(({ status }) => status);
  // A query needs no leader and no votes.
  const hasQueries = placed.hasOnlyQueries || Boolean(figures.kinds?.queries.commands);
  const leaders = hasQueries ? [] : statuses.filter(({ role }) => role === "leader").map(({ id }) => id);
  const running = [...new Set(statuses.map(({ id }) => id))];
  return regionFigures(placed.regions, figures.byRegion, { nodes: placed.nodes, running, leaders });
}

/** Nodes of one process wait for each other's syncs. */
function longestSyncMs(spans: readonly Span[]): number {
  const processes = Map.groupBy(spans, (span, node) => span.sharedProcess ?? -node);
  return Math.max(...processes.values().map((group) => group.reduce((sum, { syncMs }) => sum + syncMs, 0)));
}

type Span = {
  /** The id of its process, if that has other nodes too. */
  readonly sharedProcess: number | undefined;
  readonly threads: readonly { readonly name: string; readonly ms: number }[];
  readonly machineBusy: number;
  readonly syncMs: number;
  readonly sentBytes: number;
  readonly batchBytes: number;
  readonly endedTerms: number;
};

function spanBetween(before: NodeReading, after: NodeReading): Span {
  const growth = (read: (reading: NodeReading) => number | undefined): number =>
    (read(after) ?? 0) - (read(before) ?? 0);
  const busyMs = growth(({ coresBusyMs }) => coresBusyMs);
  return {
    sharedProcess: after.status.processNodes && after.status.pid,
    threads: Object.keys(after.threadsMs).map((name) => ({ name, ms: growth(({ threadsMs }) => threadsMs[name]) })),
    machineBusy: busyMs / Math.max(1, busyMs + growth(({ coresIdleMs }) => coresIdleMs)),
    syncMs: 1000 * growth(({ status }) => status.durations?.log_sync_duration?.sum),
    sentBytes: growth(({ status }) => status.peers.reduce((sum, { sentBytes = 0 }) => sum + sentBytes, 0)),
    batchBytes: growth(({ status }) => status.counters.sender?.["bytes of batches"]),
    endedTerms:
      growth(({ status }) => status.counters.endedTerms?.failed) +
      growth(({ status }) => status.counters.endedTerms?.planned),
  };
}

/** Processor time of this process outside its main thread. */
function helperThreadsMs(): number {
  const all = process.cpuUsage();
  const main = process.threadCpuUsage();
  return (all.user + all.system - main.user - main.system) / 1000;
}
