/**
 * A lane in which peers take turns: a message waits for at most one turn of each other peer, however many messages
 * that peer sent.
 */
import { addItem, createTurns, keepItems, nextItem, removeItem, type Turns } from "../../consensus/pacing/turns.ts";
import type { Admitted } from "./admission.ts";
import { rowCount } from "./command-rows.ts";
import { type Running, tasksPerLaneMax } from "./lanes.ts";
import type { Peer } from "./peers.ts";
import type { Arrival } from "./verification.ts";

export type PeerArrival = Arrival & { readonly peer: Peer };

export type PeerLane = {
  readonly waiting: Turns<PeerArrival>;
  /** Number of waiting frames, and of signatures in them. */
  frames: number;
  checks: number;
  readonly running: Running[];
};

/** The most signatures in one peer's turn. */
const turnChecks = 64;

export function createPeerLane(): PeerLane {
  return { waiting: createTurns(turnChecks), frames: 0, checks: 0, running: [] };
}

function checksOf({ checks, commands }: Admitted): number {
  return checks.length + rowCount(commands);
}

export function addToLane(lane: PeerLane, arrival: PeerArrival): void {
  addItem(lane.waiting, arrival.peer.turn, arrival);
  count(lane, arrival, 1);
}

function count(lane: PeerLane, { admitted, peer }: PeerArrival, by: 1 | -1): void {
  lane.frames += by;
  lane.checks += by * checksOf(admitted);
  peer.waitingFrames += by;
  peer.waitingBytes += by * admitted.frame.length;
}

/** True if the verifier may get another batch of this lane. */
export function mayStartPeers({ frames, running }: PeerLane): boolean {
  return frames > 0 && running.length < tasksPerLaneMax;
}

/** Removes the next batch from the queue: up to `checksMax` signatures, but at least one frame. */
export function removePeerBatch(lane: PeerLane, checksMax: number): readonly PeerArrival[] {
  const batch: PeerArrival[] = [];
  let checks = 0;
  for (let next = nextItem(lane.waiting); next !== undefined; next = nextItem(lane.waiting)) {
    checks += checksOf(next.admitted);
    if (batch.length > 0 && checks > checksMax) break;
    removeItem(lane.waiting, Math.max(1, checksOf(next.admitted)));
    count(lane, next, -1);
    batch.push(next);
  }
  return batch;
}

/** Removes the waiting frames of this connection; returns their number. */
export function dropPeers(lane: PeerLane, connection: number): number {
  let dropped = 0;
  keepItems(lane.waiting, (arrival) => {
    if (arrival.connection !== connection) return true;
    count(lane, arrival, -1);
    dropped++;
    return false;
  });
  return dropped;
}
