/**
 * Decides from the answers when the load of a timeline ends. All times are milliseconds from the start of the load.
 *
 * Rule  the load ends when the cluster has reacted, and latency has been near its level before the fault for `calmMs`. If that does
 *       not happen in time, it ends anyway, and the timeline does not end calm
 */

import type { Answer, OpenLoop } from "../load/open-loop.ts";

/** A picture shows so much calm at its end. */
export const calmMs = 2000;
/** A latency is near a level up to twice that, as when the next leader is farther away, plus one usual batch delay and a little. */
const near = { factor: 2, slackMs: 25 };
/** A garbage collection or another program delays a few commands at any time. */
const lateShareMax = 0.05;

export type Commands = Pick<OpenLoop, "answers" | "unanswered">;

export type Outage = {
  readonly faultMs: number;
  /** When the fault was first seen to be settled (fault.ts). */
  readonly settledMs: number | undefined;
  /** Up to this latency a command is calm. Undefined if the cluster was not calm before the fault. */
  readonly calmLatencyMs: number | undefined;
  /** The least length of the load after the fault. */
  readonly afterMsMin: number;
  /** The longest waits: from the fault until it is settled, and from then until latency is calm. */
  readonly settleMsMax: number;
  readonly calmWithinMs: number;
};

/** The 90th percentile of the latencies of the answers that arrived in a span; undefined if there are none. */
export function levelMsOf(answers: readonly Answer[], fromMs: number, toMs: number): number | undefined {
  const latencies = answers
    .filter(({ answeredMs }) => answeredMs >= fromMs && answeredMs <= toMs)
    .map(({ dueMs, answeredMs }) => answeredMs - dueMs)
    .sort((a, b) => a - b);
  return latencies[Math.floor(0.9 * latencies.length)];
}

/**
 * Gets the level before the fault, and the latency up to which a rate counts as sustained. Under overload, latency grows slowly enough
 * to stay near any earlier level, so only that fixed bound shows it. At a very low rate, no answer may give a level.
 */
export function calmLatencyMsOf(levelMs: number | undefined, sustainedMs: number): number | undefined {
  if (levelMs === undefined) return sustainedMs;
  return levelMs > sustainedMs ? undefined : Math.min(sustainedMs, near.factor * levelMs + near.slackMs);
}

/** Undefined while the load must go on. */
export function endingAt(nowMs: number, commands: Commands, outage: Outage): "calm" | "not calm" | undefined {
  const { faultMs, settledMs, calmLatencyMs } = outage;
  if (nowMs < faultMs + outage.afterMsMin) return undefined;
  if (settledMs === undefined) return nowMs < faultMs + outage.settleMsMax ? undefined : "not calm";
  if (calmLatencyMs === undefined) {
    // There is no calm to return to, and more load would only add to the backlog.
    if (commands.answers.some(({ dueMs }) => dueMs > settledMs + calmMs)) return "not calm";
  } else {
    // Younger commands may still be answered in time.
    const toMs = nowMs - calmLatencyMs;
    if (toMs - calmMs >= settledMs && isCalm(commands, toMs - calmMs, toMs, calmLatencyMs)) return "calm";
  }
  return nowMs < settledMs + outage.calmWithinMs ? undefined : "not calm";
}

/** Judges a finished load again, since its last commands were too young for `endingAt`. */
export function hasCalmEnd(commands: Commands, loadEndMs: number, { calmLatencyMs }: Outage): boolean {
  return calmLatencyMs !== undefined && isCalm(commands, loadEndMs - calmMs, loadEndMs, calmLatencyMs);
}

/** Judges the commands that were due in a span. */
function isCalm({ answers, unanswered }: Commands, fromMs: number, toMs: number, latencyMs: number): boolean {
  const isInSpan = (dueMs: number): boolean => dueMs >= fromMs && dueMs <= toMs;
  const answered = answers.filter(({ dueMs }) => isInSpan(dueMs));
  const inTime = answered.filter(({ dueMs, answeredMs }) => answeredMs - dueMs <= latencyMs).length;
  const all = answered.length + unanswered.filter(isInSpan).length;
  return all > 0 && all - inTime <= lateShareMax * all;
}
