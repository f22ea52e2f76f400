/**
 * Decides which validators may leave their answers out. An agreement needs f+1 answers, and with many clients the others take a tenth
 * of all processor time. So a client of a busy cluster calls them spare, until an answer is missing. Pure: the caller passes the time.
 *
 * Rule  docs/internals/requests.md, Clients
 *
 * Gain: 1.22 times the rate of ten nodes with 256 closed-loop clients. Test: test/client/spare-nodes.test.ts
 */
import type { NodeId, RequestId } from "../../wire/types.ts";
import type { Pending } from "./pending.ts";
import type { Preference } from "./preference.ts";

export type SpareNodes = {
  readonly stuckMs: number;
  nodes: readonly NodeId[];
  /** While there are spare nodes: when all are asked again. Otherwise: the earliest time to choose some. */
  until: number;
  /** The requests that have some answers but too few, and until when they wait. */
  stuck: ReadonlyMap<RequestId, number>;
  /** How long all validators answer after the next missing answer. */
  pauseMs: number;
  /** Agreements that were passed over since the last choice, because the leader was in them. */
  passed: number;
};

/** After this time the fastest validators are chosen again. */
export const spareMs = 30_000;
/** The wait for further answers after the first one, at `timeoutScale` 1. */
export const stuckMs = 250;
/** In a slow cluster answers are further apart. So the wait is as long as the first answer took, up to this multiple of `stuckMs`. */
const stuckFactorMax = 8;
/** After a missing answer, all validators answer for so long. It doubles each time, since a liar may be chosen again. */
export const pauseMsMin = 2_000;
const pauseMsMax = 600_000;
/** With more requests under way, sending them all again would cost more than spare nodes save. */
export const sparingRequestsMax = 64;

/** After so many agreements in a row with the leader, the other validators are too slow to do without it. */
export const passedMax = 8;

export function createSpareNodes(waitMs: number = stuckMs): SpareNodes {
  return { stuckMs: waitMs, nodes: [], until: 0, stuck: new Map(), pauseMs: pauseMsMin, passed: 0 };
}

/**
 * To be called with the validators of an agreement in a busy cluster. Returns those that become spare now: all others. It prefers an
 * agreement without the one that gets the commands: most likely that one leads, and has the busiest receiver and uplink.
 */
export function chooseSpare(
  spare: SpareNodes,
  agreeing: readonly NodeId[],
  { chosen, connected }: Pick<Preference, "chosen" | "connected">,
  now: number,
): readonly NodeId[] {
  if (spare.nodes.length > 0 || now < spare.until || chosen === undefined) return [];
  if (!agreeing.every((node) => connected.has(node))) return [];
  // If one answer is enough, no other answer shows that it is missing. Then keep the leader: the cluster replaces one that hangs.
  if (agreeing.length === 1 && !agreeing.includes(chosen)) return [];
  if (agreeing.length > 1 && agreeing.includes(chosen) && spare.passed++ < passedMax) return [];
  spare.passed = 0;
  spare.nodes = [...connected].filter((node) => !agreeing.includes(node));
  if (spare.nodes.length > 0) spare.until = now + spareMs;
  return spare.nodes;
}

/** `missing` if a kept validator has failed, otherwise `over`. */
export type SpareEnd = "missing" | "over";

/** Whether all validators should answer again; to be called often. */
export function endOfSpare(spare: SpareNodes, { requests }: Pending, now: number): SpareEnd | undefined {
  if (spare.nodes.length === 0) return undefined;
  if (now >= spare.until || requests.size > sparingRequestsMax) return "over";
  const stuck = new Map<RequestId, number>();
  for (const [request, { claims, firstSentAt }] of requests) {
    if (claims.length === 0) continue;
    const waitMs = Math.min(Math.max(spare.stuckMs, now - firstSentAt), stuckFactorMax * spare.stuckMs);
    stuck.set(request, spare.stuck.get(request) ?? now + waitMs);
  }
  spare.stuck = stuck;
  return stuck.values().some((until) => now >= until) ? "missing" : undefined;
}

/** The leader has really changed, so no validator was at fault: takes back the last doubling of the pause. */
export function shortenPause(spare: SpareNodes, now: number): void {
  spare.pauseMs = Math.max(spare.pauseMs / 2, pauseMsMin);
  if (spare.nodes.length === 0 && spare.pauseMs === pauseMsMin)
    spare.until = Math.min(spare.until, now + spare.stuckMs);
}

/** Returns the nodes that were spare. */
export function endSpare(spare: SpareNodes, end: SpareEnd, now: number): readonly NodeId[] {
  const { nodes } = spare;
  if (nodes.length === 0) return nodes;
  spare.nodes = [];
  spare.stuck = new Map();
  // A liar can cause an early end, so only the full time shortens the pause.
  if (end === "over" && now >= spare.until) spare.pauseMs = Math.max(spare.pauseMs / 2, pauseMsMin);
  // The next choice should follow an agreement that all validators took part in.
  spare.until = now + (end === "missing" ? spare.pauseMs : spare.stuckMs);
  if (end === "missing") spare.pauseMs = Math.min(2 * spare.pauseMs, pauseMsMax);
  return nodes;
}
