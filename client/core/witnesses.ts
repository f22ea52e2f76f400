/**
 * Chooses the followers to which a client shows its late commands. One honest witness is enough, since it shows them to the others.
 * Showing them to all would multiply the load just when the cluster is slow.
 *
 * Rule  docs/internals/requests.md, Clients
 */
import type { NodeId } from "../../wire/types.ts";
import type { Pending } from "./pending.ts";
import type { Preference } from "./preference.ts";
import type { Retry } from "./retry.ts";

export type Witnesses = {
  /** Counts all witnesses so far, so that followers take turns. */
  turn: number;
  /** Witnesses of the requests that were shown last. */
  nodes: (NodeId | undefined)[];
};

/** The time from one witness to the next, in multiples of `lateMs`: a second by default. */
const pauseFactor = 4;

/** Different clients begin with different followers. */
export function createWitnesses(client: number): Witnesses {
  return { turn: client, nodes: [] };
}

type Parts = { readonly retry: Retry; readonly pending: Pending; readonly preference: Preference };

/** The follower that gets the shown requests now, if any. There are up to f+1, since a leader can hide from f followers. */
export function dueWitness(
  witnesses: Witnesses,
  { retry, pending, preference }: Parts,
  now: number,
): NodeId | undefined {
  const [oldest] = pending.requests.keys();
  if (oldest === undefined || oldest > retry.lateUpTo || witnesses.nodes.length >= preference.needed) return undefined;
  if (now < retry.lateAt + witnesses.nodes.length * pauseFactor * retry.limits.lateMs) return undefined;
  const others = [...preference.connected].filter((node) => node !== preference.chosen).sort((a, b) => a - b);
  witnesses.nodes.push(others[witnesses.turn++ % others.length]);
  return witnesses.nodes.at(-1);
}
