/** Begins a fault under a steady load, and keeps the time of each answer. */

import { setTimeout as sleep } from "node:timers/promises";
import { plural } from "../../wire/plural.ts";
import { recordRefusals } from "../data/journal.ts";
import { collectRefusals } from "../data/refusals.ts";
import { advisedScale } from "../data/regions.ts";
import type { Figure } from "../data/series.ts";
import { openLoopFigures } from "../experiment/region-figures.ts";
import type { Session } from "../experiment/session.ts";
import type { OpenLoop } from "../load/open-loop.ts";
import { dueAt, runOpenLoop } from "../load/open-loop.ts";
import type { Driver } from "../load/workloads.ts";
import type { BenchCluster } from "../testbed/bench-cluster.ts";
import { watchOtherPrograms } from "../testbed/machine.ts";
import type { BegunFault, EndedFault, FaultyCluster } from "./faulty-cluster.ts";

const drainSeconds = 20;
/** The picture shows at least so much of the time after the cluster has reacted. */
const afterSettlingMs = 1000;

export type TimelinePlan = { readonly rate: number; readonly secondsBefore: number; readonly secondsAfter: number };

/** `faultMs` counts from the start of the loop. */
export type Timeline = {
  /** Without the queries, which are only counted. */
  readonly loop: OpenLoop;
  readonly queries: number;
  readonly faultMs: number;
  readonly ended: EndedFault;
  readonly regional: readonly Figure[];
};

/** The cluster must be warm, and its clients must run on this thread. */
export async function runTimeline(cluster: FaultyCluster, plan: TimelinePlan, session: Session): Promise<Timeline> {
  const { rate, secondsBefore, secondsAfter } = plan;
  const { regions } = session;
  const scale = advisedScale(regions);
  const { driver, signal, kind } = cluster;
  const nodes = cluster.layout.nodes.length;
  if (driver === undefined) throw new Error("assert: the clients run on this thread");
  const { begin, audit } = await cluster.prepareRun();
  const leader = await cluster.leader();
  // Finding the leader can take seconds on a busy machine. The load lasts `secondsAfter` from the actual fault.
  let loadEnd = (): number => performance.now() + secondsAfter * 1000;
  const inject = async (): Promise<BegunFault> => {
    try {
      // After the fault, the leader's processor time cannot be read.
      cluster.record.otherPrograms = await otherProgramsDuring(cluster, secondsBefore);
      const begun = await begin();
      const plannedEnd = begun.at + secondsAfter * 1000;
      loadEnd = () =>
        begun.isSettled()
          ? plannedEnd
          : Math.min(performance.now() + afterSettlingMs, plannedEnd + cluster.settleMsMax);
      return begun;
    } catch (error) {
      // After a failure, the loop must end too.
      loadEnd = () => 0;
      throw error;
    }
  };
  const queriesDueMs = new Set<number>();
  const send: Driver["send"] = (number, count) =>
    driver.send(number, count, (part) => {
      if (part === "queries") queriesDueMs.add(dueAt(rate, number));
    });
  const [fault, all] = await Promise.all([
    inject(),
    runOpenLoop(
      { send },
      {
        rate,
        seconds: secondsBefore + secondsAfter,
        lastsUntil: () => loadEnd(),
        drainSeconds: scale * drainSeconds,
        signal,
      },
    ),
  ]);
  if (all.answers.length < all.sent) throw new Error(errorOf(all, scale * drainSeconds));
  recordRefusals(session.journal, collectRefusals(driver.refusals, all.sent));
  const queries = queriesDueMs.size;
  const loop = {
    ...all,
    sent: all.sent - queries,
    answers: all.answers.filter(({ dueMs }) => !queriesDueMs.has(dueMs)),
  };
  const ended = await fault.end();
  if (!kind.onlyStops) await audit(loop.sent, ended);
  const faultMs = ended.beganAt - loop.startedAt;
  const calm = loop.answers.filter(({ answeredMs }) => answeredMs < faultMs);
  const regional = regions ? openLoopFigures(regions, calm, { rate, nodes, leader }) : [];
  return { loop, queries, faultMs, ended, regional };
}

async function otherProgramsDuring({ cpuMs, signal }: BenchCluster, seconds: number): Promise<number> {
  const nodesBeforeMs = await cpuMs();
  const otherProgramsSince = watchOtherPrograms();
  await sleep(seconds * 1000, undefined, { signal });
  return otherProgramsSince((await cpuMs()) - nodesBeforeMs);
}

function errorOf({ unanswered, refused, firstError }: OpenLoop, waitedSeconds: number): string {
  if (refused > 0) return `${plural(refused, "command")} failed; the first with ${firstError}`;
  return `${plural(unanswered.length, "command")} had no answer ${waitedSeconds} s after the last was sent`;
}
