/**
 * Decides which validators may leave their answers out. An agreement needs f+1 answers, and with many clients the others take a tenth
 * of all processor time. So a client of a busy cluster calls them spare, until an answer is missing. Pure: the caller passes the time.
 *
 * Rule  docs/internals/requests.md, Spare validators
 */
import type { NodeId, RequestId } from "../wire/types.ts";
import type { Pending } from "./pending.ts";
import type { Preference } from "./preference.ts";

export type SpareNodes = {
  nodes: readonly NodeId[];
  /** While there are spare nodes: when all are asked again. Otherwise: the earliest time to choose some. */
  until: number;
  /** The oldest request that has some answers but too few, and when that was first seen. */
  stuck: { readonly request: RequestId; readonly since: number } | undefined;
  /** How long all validators answer after the next missing answer. */
  pauseMs: number;
};

/** A validator that has become slow, or delays its answers on purpose, is replaced within this time. */
export const spareMs = 30_000;
/** The longest wait for further answers after the first one. */
export const stuckMs = 250;
/** After a missing answer, all validators answer for so long. It doubles each time, since a liar may be chosen again. */
export const pauseMsMin = 2_000;
const pauseMsMax = 600_000;
/** With more requests under way, sending them all again would cost more than spare nodes save. */
export const sparingRequestsMax = 64;

export function createSpareNodes(): SpareNodes {
  return { nodes: [], until: 0, stuck: undefined, pauseMs: pauseMsMin };
}

/**
 * To be called with the validators of an agreement in a busy cluster, the fastest first. Returns those that become spare now. The one
 * that gets the commands is kept: most likely it leads, and a leader answers anyway.
 */
export function chooseSpare(
  spare: SpareNodes,
  agreeing: readonly NodeId[],
  { chosen, connected }: Pick<Preference, "chosen" | "connected">,
  now: number,
): readonly NodeId[] {
  if (spare.nodes.length > 0 || now < spare.until || chosen === undefined) return [];
  const kept = [chosen, ...agreeing.filter((node) => node !== chosen)].slice(0, agreeing.length);
  if (!kept.every((node) => connected.has(node))) return [];
  spare.nodes = [...connected].filter((node) => !kept.includes(node));
  if (spare.nodes.length > 0) spare.until = now + spareMs;
  return spare.nodes;
}

/** `missing`: the spare nodes have to answer requests under way, which they may have left out. `over`: only later ones. */
export type SpareEnd = "missing" | "over";

/** Whether all validators should answer again; to be called often. */
export function endOfSpare(spare: SpareNodes, { requests }: Pending, now: number): SpareEnd | undefined {
  if (spare.nodes.length === 0) return undefined;
  if (now >= spare.until || requests.size > sparingRequestsMax) return "over";
  for (const [request, { claims }] of requests) {
    if (claims.length === 0) continue;
    if (spare.stuck?.request !== request) spare.stuck = { request, since: now };
    return now - spare.stuck.since >= stuckMs ? "missing" : undefined;
  }
  return undefined;
}

/** Returns the nodes that were spare. */
export function endSpare(spare: SpareNodes, end: SpareEnd, now: number): readonly NodeId[] {
  const { nodes } = spare;
  if (nodes.length === 0) return nodes;
  spare.nodes = [];
  // The next choice should follow an agreement that all validators took part in.
  spare.until = now + (end === "missing" ? spare.pauseMs : stuckMs);
  spare.pauseMs = end === "missing" ? Math.min(2 * spare.pauseMs, pauseMsMax) : Math.max(spare.pauseMs / 2, pauseMsMin);
  return nodes;
}
