/** Begins a fault under a steady load, and keeps the time of each answer until latency is calm again (calm.ts). */

import { setTimeout as sleep } from "node:timers/promises";
import { plural } from "../../wire/plural.ts";
import { recordRefusals } from "../data/journal.ts";
import { collectRefusals } from "../data/refusals.ts";
import type { Figure } from "../data/series.ts";
import { openLoopFigures } from "../experiment/region-figures.ts";
import type { Session } from "../experiment/session.ts";
import { dueAt, type LoopSoFar, type OpenLoop, runOpenLoop } from "../load/open-loop.ts";
import { p99MsMaxIn } from "../load/saturation.ts";
import type { Driver } from "../load/workloads.ts";
import type { BenchCluster } from "../testbed/bench-cluster.ts";
import { watchOtherPrograms } from "../testbed/machine.ts";
import { type Commands, calmLatencyMsOf, calmMs, endingAt, hasCalmEnd, levelMsOf, type Outage } from "./calm.ts";
import type { BegunFault, EndedFault, FaultyCluster } from "./faulty-cluster.ts";

/** With the default timeouts. */
const drainSeconds = 20;
/** The wait for calm: time for a backlog to drain, and four of the longest election timeouts, which grow with the cluster's. */
const calmWithin = { drainMs: 30_000, electionsMs: 8000 };
/** Each check reads all answers, on the thread that sends the load. */
const checkEveryMs = 200;

export type TimelinePlan = {
  readonly rate: number;
  readonly secondsBefore: number;
  /** The least length of the load after the fault. */
  readonly secondsAfterMin: number;
};

/** Times count from the start of the loop. */
export type Timeline = {
  /** Without the queries, which are only counted. */
  readonly loop: OpenLoop;
  readonly queries: number;
  /** The load before this time is not drawn. */
  readonly drawnFromMs: number;
  readonly faultMs: number;
  /** When the last command was due. */
  readonly loadEndMs: number;
  readonly beginsCalm: boolean;
  readonly endsCalm: boolean;
  readonly ended: EndedFault;
  readonly regional: readonly Figure[];
};

/** The state from which `goesOn` decides. */
type Watch = {
  readonly cluster: FaultyCluster;
  readonly plan: TimelinePlan;
  readonly drawnFromMs: number;
  readonly queriesDueMs: Set<number>;
  fault?: BegunFault;
  outage?: Outage;
  checkedMs: number;
  ending?: ReturnType<typeof endingAt> | "failed";
};

/** The cluster must be warm, and its clients must run on this thread. */
export async function runTimeline(cluster: FaultyCluster, plan: TimelinePlan, session: Session): Promise<Timeline> {
  const { rate } = plan;
  const { regions } = session;
  const { driver, signal, kind } = cluster;
  if (driver === undefined) throw new Error("assert: the clients run on this thread");
  const { begin, audit } = await cluster.prepareRun();
  const leader = await cluster.leader();
  const drawnFromMs = leadInMsOf(sustainedMsOf(cluster));
  const watch: Watch = { cluster, plan, drawnFromMs, queriesDueMs: new Set(), checkedMs: 0 };
  const inject = async (): Promise<BegunFault> => {
    try {
      await sleep(drawnFromMs, undefined, { signal });
      // After the fault, the leader's processor time cannot be read.
      cluster.record.otherPrograms = await otherProgramsDuring(cluster, plan.secondsBefore);
      watch.fault = await begin();
      return watch.fault;
    } catch (error) {
      watch.ending = "failed";
      throw error;
    }
  };
  const send: Driver["send"] = (number, count) =>
    driver.send(number, count, (part) => {
      if (part === "queries") watch.queriesDueMs.add(dueAt(rate, number));
    });
  const lastsUntil = (soFar: LoopSoFar): number => (goesOn(watch, soFar) ? performance.now() + 2000 / rate : 0);
  const options = { rate, seconds: 1, lastsUntil, drainSeconds: Math.ceil(cluster.patience * drainSeconds), signal };
  const [fault, all] = await Promise.all([inject(), runOpenLoop({ send }, options)]);
  if (all.answers.length < all.sent) throw new Error(errorOf(all, options.drainSeconds));
  recordRefusals(session.journal, collectRefusals(driver.refusals, all.sent));
  const queries = watch.queriesDueMs.size;
  const loop = { ...all, ...withoutQueries(all, watch), sent: all.sent - queries };
  const ended = await fault.end();
  if (!kind.onlyStops) await audit(loop.sent, ended);
  const faultMs = ended.beganAt - loop.startedAt;
  const before = loop.answers.filter(({ answeredMs }) => answeredMs >= drawnFromMs && answeredMs < faultMs);
  const loadEndMs = dueAt(rate, all.sent - 1);
  const { outage, ending } = watch;
  if (outage === undefined) throw new Error("assert: the load ends only after the fault");
  return {
    loop,
    queries,
    drawnFromMs,
    faultMs,
    loadEndMs,
    beginsCalm: outage.calmLatencyMs !== undefined,
    endsCalm: ending === "calm" && hasCalmEnd(loop, loadEndMs, outage),
    ended,
    regional: regions ? openLoopFigures(regions, before, { rate, nodes: cluster.layout.nodes.length, leader }) : [],
  };
}

/** The usual length of the load, for estimates. A fault lasts for about five seconds. */
export function usualSecondsOf({ secondsBefore, secondsAfterMin }: TimelinePlan): number {
  return leadInMsOf(p99MsMaxIn(undefined)) / 1000 + secondsBefore + Math.max(secondsAfterMin, 5 + calmMs / 1000);
}

/** The first commands are slow: a client that has rested asks for its request numbers, and the nodes compile other code than in a flood. */
function leadInMsOf(sustainedMs: number): number {
  return 2 * sustainedMs;
}

function sustainedMsOf({ p99MsMax }: FaultyCluster): number {
  return p99MsMax ?? p99MsMaxIn(undefined);
}

function goesOn(watch: Watch, soFar: LoopSoFar): boolean {
  const { fault } = watch;
  const nowMs = performance.now() - soFar.startedAt;
  if (watch.ending !== undefined || soFar.refused > 0) return false;
  if (fault === undefined || nowMs < watch.checkedMs + checkEveryMs) return true;
  watch.checkedMs = nowMs;
  const commands = withoutQueries({ answers: soFar.answers, unanswered: soFar.unanswered() }, watch);
  watch.outage ??= outageOf(watch, commands, fault.at - soFar.startedAt);
  if (watch.outage.settledMs === undefined && fault.isSettled()) watch.outage = { ...watch.outage, settledMs: nowMs };
  watch.ending = endingAt(nowMs, commands, watch.outage);
  return watch.ending === undefined;
}

function outageOf({ cluster, plan, drawnFromMs }: Watch, { answers }: Commands, faultMs: number): Outage {
  return {
    faultMs,
    settledMs: undefined,
    calmLatencyMs: calmLatencyMsOf(levelMsOf(answers, drawnFromMs, faultMs), sustainedMsOf(cluster)),
    afterMsMin: 1000 * plan.secondsAfterMin,
    settleMsMax: cluster.settleMsMax,
    calmWithinMs: calmWithin.drainMs + cluster.patience * calmWithin.electionsMs,
  };
}

/** Queries need no leader, so they stay quick in an outage. */
function withoutQueries({ answers, unanswered }: Commands, { queriesDueMs }: Watch): Commands {
  if (queriesDueMs.size === 0) return { answers, unanswered };
  return {
    answers: answers.filter(({ dueMs }) => !queriesDueMs.has(dueMs)),
    unanswered: unanswered.filter((dueMs) => !queriesDueMs.has(dueMs)),
  };
}

async function otherProgramsDuring({ cpuMs, signal }: BenchCluster, seconds: number): Promise<number> {
  const nodesBeforeMs = await cpuMs();
  const otherProgramsSince = watchOtherPrograms();
  await sleep(seconds * 1000, undefined, { signal });
  return otherProgramsSince((await cpuMs()) - nodesBeforeMs);
}

function errorOf({ unanswered, refused, firstError }: OpenLoop, waitedSeconds: number): string {
  if (refused > 0) return `${plural(refused, "command")} failed; the first with ${firstError}`;
  return `${plural(unanswered.length, "command")} had no answer ${waitedSeconds} s after the last was sent; try a lower --rate`;
}
