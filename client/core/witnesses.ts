/**
 * Chooses the followers to which a client shows its late commands. One honest witness is enough, since it shows them to the others.
 * Showing them to all would multiply the load just when the cluster is slow.
 *
 * Rule  docs/internals/requests.md, Clients
 */
import type { NodeId } from "../../wire/types.ts";
import type { Pending } from "./pending.ts";
import type { Preference } from "./preference.ts";
import { type Retry, shownBytesMax } from "./retry.ts";

export type Witnesses = {
  /** Counts all turns so far, skipped ones too. */
  turn: number;
  /** Witnesses of the requests that were shown last. */
  nodes: (NodeId | undefined)[];
  /** Until when each follower misses its turns, because requests stayed unanswered after it got them. */
  readonly skippedUntil: Map<NodeId, number>;
};

/** The time from one witness to the next, in multiples of `lateMs`: a second by default. */
const pauseFactor = 4;
/**
 * A leader can keep f followers so far behind that they show only commands that are already committed. So a slow witness is skipped for
 * this multiple of the wait, and costs a client about 3 % of its time. With a fixed time, short delays could exclude the good ones too.
 */
const skipFactor = 32;

/** Different clients begin with different followers. */
export function createWitnesses(client: number): Witnesses {
  return { turn: client, nodes: [], skippedUntil: new Map() };
}

type Parts = { readonly retry: Retry; readonly pending: Pending; readonly preference: Preference };

/** The follower that gets the shown requests now, if any. There are up to f+1, since a leader can hide from f followers. */
export function dueWitness(
  witnesses: Witnesses,
  { retry, pending, preference }: Parts,
  now: number,
): NodeId | undefined {
  const [oldest] = pending.requests.keys();
  if (oldest === undefined || oldest > retry.lateUpTo) return undefined;
  const { nodes, skippedUntil } = witnesses;
  const pauseMs = pauseFactor * retry.limits.lateMs;
  const dueAt = retry.lateAt + nodes.length * pauseMs;
  const latest = nodes.at(-1);
  const waitedMs = pauseMs - Math.max(0, dueAt - now);
  if (latest !== undefined && waitedMs >= retry.limits.lateMs) skippedUntil.set(latest, now + skipFactor * waitedMs);
  if (now < dueAt || nodes.length >= preference.needed) return undefined;
  // In a flood, a single witness would get so many copies that it fell behind on a full link. Under any leader, f+1 are good.
  const turnsMin = pending.bytes > shownBytesMax ? preference.needed - nodes.length : 1;
  nodes.push(nextWitness(witnesses, preference, turnsMin, now));
  return nodes.at(-1);
}

/** The next follower in turn that is not a witness yet and is not skipped. The `turnsMin` whose time ends first keep their turns. */
function nextWitness(
  witnesses: Witnesses,
  { connected, chosen }: Preference,
  turnsMin: number,
  now: number,
): NodeId | undefined {
  const others = [...connected].filter((node) => node !== chosen).sort((a, b) => a - b);
  const readyAt = (node: NodeId): number =>
    witnesses.nodes.includes(node) ? Number.POSITIVE_INFINITY : Math.max(now, witnesses.skippedUntil.get(node) ?? now);
  const times = others.map(readyAt).sort((a, b) => a - b);
  const latest = times.slice(0, turnsMin).at(-1) ?? now;
  for (;;) {
    const node = others[witnesses.turn++ % others.length];
    if (node === undefined || readyAt(node) <= latest) return node;
  }
}
