/**
 * A benchmark's cluster that suffers one fault.
 *
 *     await using faulty = await startFaultyCluster(faultKinds.forge, variant, { workload }, session);
 *     const { begin, audit } = await faulty.prepareRun();
 *     const fault = await begin();
 *     const { commands } = await measureFlood(faulty, flood);
 *     await audit(commands, await fault.end());
 */

import type { ClusterLayout } from "../../config/files/cluster-layout.ts";
import { readNodeConfig } from "../../config/node-config.ts";
import { electionTimeoutMsDefault } from "../../config/settings/node-keys.ts";
import { at } from "../data/at.ts";
import type { Fault } from "../data/axes.ts";
import { moduleFile } from "../data/installation.ts";
import { victimMetric } from "../data/metrics.ts";
import { mustHave } from "../data/must-have.ts";
import type { Figure } from "../data/series.ts";
import type { Session } from "../experiment/session.ts";
import { startVariant, type Use, type VariantCluster } from "../experiment/start-variant.ts";
import { type Variant, withMoreTraits } from "../experiment/sweep.ts";
import type { ClusterSource } from "../experiment/treatment.ts";
import { longestWaitMs } from "../load/open-loop.ts";
import { timeText } from "../report/story-words.ts";
import { type CallThread, startCalledThread } from "../testbed/called-thread.ts";
import { freshStatuses } from "../testbed/fresh-statuses.ts";
import { rerouteLinks } from "../testbed/links/reroute-links.ts";
import { watchOtherPrograms } from "../testbed/machine.ts";
import { auditLogs, untilAgreed } from "./audit-logs.ts";
import { checkGrowth, readBalance } from "./demo-balance.ts";
import { type FaultKind, type FaultReport, momentMetrics, programMetric, type Scene, type Stage } from "./fault.ts";
import { faultKinds } from "./fault-kinds.ts";
import type { FaultyCalls } from "./faulty-thread.ts";
import { withCause } from "./with-cause.ts";

const unscaledSettleMsMax = 60_000;

export type EndedFault = FaultReport & { readonly culprit: number | undefined; readonly figures: readonly Figure[] };
export type BegunFault = {
  /** On the clock of `performance.now`. */
  readonly at: number;
  readonly isSettled: () => boolean;
  readonly end: () => Promise<EndedFault>;
};

/** It has no last audit, since each fault ends with its own. */
export type FaultyCluster = Omit<VariantCluster, "finish"> & {
  readonly kind: FaultKind;
  readonly patience: Stage["patience"];
  /** The load goes on for at most so long until the fault is settled. It grows with the cluster's timeouts. */
  readonly settleMsMax: number;
  /** To be called after the warm-up, while no command is in flight. */
  readonly prepareRun: () => Promise<FaultRun>;
};

export type FaultRun = {
  readonly begin: () => Promise<BegunFault>;
  /** Gets the number of commands answered since `prepareRun`. If the audit passes, it adds the fault's story to the journal. */
  readonly audit: (answered: number, ended: EndedFault) => Promise<void>;
};

/** The part of a treatment that gives it a new cluster for each run, which then suffers the fault. */
export function faultyCluster(fault: Fault, of: Variant, use: Use, session: Session): ClusterSource<FaultyCluster> {
  const variant = withMoreTraits(of, { fault });
  const start = (): Promise<FaultyCluster> => startFaultyCluster(faultKinds[fault], variant, use, session);
  return { variant, workload: use.workload, lifetime: "one run", start };
}

export async function startFaultyCluster(
  kind: FaultKind,
  variant: Variant,
  use: Use,
  session: Session,
): Promise<FaultyCluster> {
  await using starting = new AsyncDisposableStack();
  const { keys } = use.workload;
  let program: CallThread<FaultyCalls> = () => Promise.reject(new Error("assert: the fault has a program"));
  const prepare = async (layout: ClusterLayout): Promise<void> => {
    if (kind.program === undefined) return;
    program = startCalledThread(moduleFile("bench/faults/faulty-thread"), "faulty program", { layout }, starting);
    if (kind.program !== "relays") return;
    const relayed = { nodes: layout.nodes, clients: layout.clients.slice(keys) };
    await rerouteLinks(relayed, (_, { id, url }) => program((calls) => calls.openRelay(id, url)));
  };
  const faulty = { spareClients: kind.spareClients ?? 0, prepare };
  const cluster = starting.use(await startVariant(variant, { ...use, faulty, splits: kind.splits }, session));
  const { record, setSplit } = cluster;
  const roundTripMsMax = Math.max(2 * (variant.delay ?? 0), ...(use.workload.regions?.roundTripMs.flat() ?? []));
  const cleaning = starting.use(new AsyncDisposableStack());
  const patience = patienceOf(cluster, variant);
  const stage: Stage = { cluster, program, setSplit, spare: keys, roundTripMsMax, patience, cleaning };
  await kind.prepare?.(stage);
  const balanceAt = (index: number): Promise<number> => readBalance(cluster, index);
  const prepareRun = async (): Promise<FaultRun> => {
    if (kind.program) await program(async (calls) => calls.readKeys(await cluster.leader()));
    const after = Math.max(...(await freshStatuses(cluster)).map(({ commitIndex }) => commitIndex));
    const balanceBefore = use.workload.name === "demo" ? await balanceAt(after) : undefined;
    const audit: FaultRun["audit"] = async (answered, { culprit, lines, checkLog }) => {
      session.say("Auditing the honest nodes' logs and states.");
      const honest = await withCause(untilAgreed(cluster, culprit, patience), cluster.signal);
      // Before the audit stops a node.
      const growth =
        balanceBefore === undefined ? undefined : (await balanceAt(at(honest, 0).appliedIndex)) - balanceBefore;
      const audited = await auditLogs(cluster, honest, { keys, after, answered });
      const effects = growth === undefined ? [] : [checkGrowth(answered, growth)];
      const checked = [...audited.lines, ...effects, ...(checkLog?.(audited.spares) ?? [])];
      record.story = { title: kind.title, lines: [...lines, ...checked] };
    };
    return { begin: () => beginFault(kind, stage, session), audit };
  };
  const kept = starting.move();
  const settleMsMax = unscaledSettleMsMax * patience;
  const { finish: _, ...unfinished } = cluster;
  return { ...unfinished, kind, patience, settleMsMax, prepareRun, [Symbol.asyncDispose]: () => kept.disposeAsync() };
}

function patienceOf({ layout, record }: VariantCluster, { set }: Variant): number {
  const overrides = Object.fromEntries(set.map((setting) => setting.split("=")));
  const { electionTimeoutMs } = mustHave(readNodeConfig(at(layout.nodes, 0).config, {}, overrides)).consensus;
  return Math.max(1, (record.timeoutScale * electionTimeoutMs[1]) / electionTimeoutMsDefault[1]);
}

async function beginFault(kind: FaultKind, stage: Stage, { say }: Session): Promise<BegunFault> {
  const { cluster, program, cleaning } = stage;
  const loadEnd = cleaning.adopt(new AbortController(), (controller) => controller.abort());
  const programMs = async (): Promise<number> => (kind.program ? program((calls) => calls.cpuMs()) : 0);
  const { record } = cluster;
  const nodesBeforeMs = await cluster.cpuMs();
  const otherProgramsSince = watchOtherPrograms();
  const programBeforeMs = await programMs();
  const leader = await cluster.leader();
  const before = await cluster.statuses();
  const follower = at(before, leader + before.length - 1);
  const scene: Scene = { ...stage, before, leader: at(before, leader), follower, loadEnd: loadEnd.signal };
  cluster.signal.throwIfAborted();
  const startedAt = performance.now();
  const { isSettled = () => true, end } = await kind.begin(scene);
  const begunAt = performance.now();
  say(`${kind.title} now.`);
  return {
    at: begunAt,
    isSettled,
    end: async () => {
      loadEnd.abort();
      const programShare = ((await programMs()) - programBeforeMs) / (performance.now() - startedAt);
      // The other faults kill or suspend a node, whose processor time then cannot be read.
      if (kind.program) {
        const share = otherProgramsSince((await cluster.cpuMs()) - nodesBeforeMs);
        record.otherPrograms = Math.max(record.otherPrograms ?? 0, share);
      }
      const report = await withCause(end(), cluster.signal);
      const figures = figuresOf(report);
      if (kind.program) figures.push([programMetric, "% of a core", 100 * programShare]);
      const lines = [...report.lines, await withCause(leaderLine(scene, report), cluster.signal)];
      return { ...report, lines, figures, culprit: kind.culprit && scene[kind.culprit].id };
    },
  };
}

function figuresOf({ moments, victim }: FaultReport): Figure[] {
  const figures: Figure[] = [];
  const times = new Map(Object.entries(moments));
  for (const [moment, metric] of Object.entries(momentMetrics)) {
    const ms = times.get(moment);
    if (ms !== undefined) figures.push([metric, "ms", ms]);
  }
  if (victim !== undefined) figures.push([victimMetric, "ms", longestWaitMs(victim)]);
  return figures;
}

async function leaderLine({ cluster, leader, before }: Scene, { moments }: FaultReport): Promise<string> {
  const { name } = at(before, await cluster.leader());
  const term = Math.max(...(await cluster.statuses()).map((status) => status.term));
  if (term === leader.term) return `The leader is still ${name}, in term ${term}.`;
  const when = moments.replaced === undefined ? "" : ` after ${timeText(moments.replaced)}`;
  return `The leader of term ${leader.term} was replaced${when}. Now ${name} leads, in term ${term}.`;
}
