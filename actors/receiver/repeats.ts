/**
 * Recognises messages that a peer sends more often than anyone needs them, before a signature is checked.
 *
 * A frame that repeats one of the current interval is dropped. Honest nodes repeat messages too, since some get lost,
 * but not that soon. A peer may report its current state a few times in a row, and then once in each interval. Of
 * further reports, only the newest is kept until the next interval, so a peer's last report always arrives.
 */
import type { PeerArrival } from "./peer-lane.ts";

/** The recent messages of one peer. */
export type Repeats = {
  /** The first 48 bits of the signature of each frame in this interval: a peer that makes two of them equal loses its own frame. */
  readonly recent: Set<number>;
  /** By kind of message; a full ration has no entry. */
  readonly rations: Map<string, Ration>;
};

type Ration = { left: number; newest: PeerArrival | undefined };

/** Consensus needs few of these: its heartbeat or its own requests limit how many it handles. */
const rationed: ReadonlySet<string> = new Set([
  "timeout",
  "ping",
  "requestVote",
  "requestVoteResponse",
  "nack",
  "syncRequest",
]);
/**
 * The most messages of one kind in a row: enough for a candidate that learns of higher locks, or a node that answers
 * several others.
 */
const inRowMax = 4;
/** The receiver's interval. One more message of each kind may pass in it, and votes that may be unnecessary wait for its end. */
export const intervalMs = 20;

export function createRepeats(): Repeats {
  return { recent: new Set(), rations: new Map() };
}

/** True if the same frame came before in this interval; otherwise remembers it. */
export function isRepeat({ recent }: Repeats, signature: Uint8Array): boolean {
  let start = 0;
  for (let i = 0; i < 6; i++) start = start * 256 + (signature[i] ?? 0);
  if (recent.has(start)) return true;
  recent.add(start);
  return false;
}

/** True if the message may go on now. Otherwise it waits, and replaces an older waiting one of its kind. */
export function hasRation({ rations }: Repeats, arrival: PeerArrival): boolean {
  const kind = arrival.admitted.opened?.body.$case ?? "";
  if (!rationed.has(kind)) return true;
  const ration = rations.get(kind) ?? { left: inRowMax, newest: undefined };
  rations.set(kind, ration);
  if (ration.left > 0) {
    ration.left--;
    return true;
  }
  ration.newest = arrival;
  return false;
}

/** One or more intervals have passed: returns the messages that waited for that. */
export function startInterval({ recent, rations }: Repeats, passedMs: number): readonly PeerArrival[] {
  // This runs for each peer, and clearing allocates a new table even for an empty set.
  if (recent.size > 0) recent.clear();
  const due: PeerArrival[] = [];
  for (const [kind, ration] of rations) {
    const gained = Math.max(1, Math.floor(passedMs / intervalMs)) - (ration.newest === undefined ? 0 : 1);
    ration.left = Math.min(inRowMax, ration.left + gained);
    if (ration.newest !== undefined) due.push(ration.newest);
    ration.newest = undefined;
    if (ration.left === inRowMax) rations.delete(kind);
  }
  return due;
}
