/** Decides which frames are bulk, and when nobody needs them any more. */
import type { Outgoing } from "../../consensus/protocol.ts";
import type { NodeId } from "../../wire/types.ts";

/**
 * Frames with commands are bulk. Bulk has a connection of its own to each peer, so that no vote, ping or election waits behind it.
 * A priority within one connection would not do: a frame can have megabytes, and the operating system queues as much again.
 */
export type Bulk = {
  /** Asked while the frame is the next one to leave. If nobody needs it any more, it is dropped. */
  readonly isStale: () => boolean;
};

export type BulkState = {
  readonly now: () => number;
  readonly electionTimeoutMs: number;
  /** The terms that this node has led, and that are over. */
  termsLed: number;
  /** The number of answers with entries that each peer was sent. */
  readonly answersTo: Map<NodeId, number>;
  /** The last time in which no parts were forwarded to each peer. */
  partPauses: Map<NodeId, Pause>;
};

type Pause = { readonly fromMs: number; readonly untilMs: number };

export function createBulkState(now: () => number, electionTimeoutMs: number): BulkState {
  return { now, electionTimeoutMs, termsLed: 0, answersTo: new Map(), partPauses: new Map() };
}

/** To be called when the leader changes. */
export function endLeadership(state: BulkState, wasOwn: boolean): void {
  if (wasOwn) state.termsLed++;
  // A faulty leader can cause pauses, which must not hinder the next one. Parts that are still queued keep the old map.
  state.partPauses = new Map();
}

/** Returns undefined for a message that travels with the votes. */
export function bulkOf(state: BulkState, message: Outgoing, to: NodeId): Bulk | undefined {
  switch (message.kind) {
    case "append": {
      // A heartbeat has to stay behind the entries. Only one with the proof of an election need not.
      if (message.entries === undefined && message.header.proof !== undefined) return undefined;
      // A follower whose queue is longer than a timeout cannot keep up. The gap makes it say so, and then it gets no more batches.
      const { termsLed } = state;
      const isOld = staleAfterTimeout(state);
      return { isStale: () => state.termsLed > termsLed || isOld() };
    }
    case "sync": {
      if (message.segments.length === 0) return undefined;
      // A peer that asks again before this answer has left gets the same entries again, or needs others by now.
      const answers = (state.answersTo.get(to) ?? 0) + 1;
      state.answersTo.set(to, answers);
      return { isStale: () => state.answersTo.get(to) !== answers };
    }
    case "relay":
      // Commands that still wait are relayed again by then.
      return { isStale: staleAfterTimeout(state) };
    default:
      return undefined;
  }
}

function staleAfterTimeout({ now, electionTimeoutMs }: BulkState): Bulk["isStale"] {
  const staleMs = now() + electionTimeoutMs;
  return () => now() > staleMs;
}

/**
 * The longest pause, in waits for parts: ten seconds by default. The first one is a single wait, since all followers may have stalled
 * together, and nobody can rebuild a batch while they pause.
 */
const pauseWaitsMax = 30;
const pauseGrowth = 4;

/**
 * A part expires in its queue once the peer has stopped waiting for it. If that happens again and again, the uplink is too slow. Further
 * parts would keep it full, where they delay TCP's acknowledgements, and so the batches that this node receives. So the peer gets none
 * during a pause that grows each time. It has the parts of others, or asks the leader.
 */
export function bulkOfPart({ now, partPauses }: BulkState, node: NodeId, waitMs: number): Bulk {
  const queuedMs = now();
  const isStale = (): boolean => {
    if (now() - queuedMs <= waitMs) return false;
    const last = partPauses.get(node);
    // Parts from before the last pause say nothing new.
    if (queuedMs >= (last?.untilMs ?? 0)) partPauses.set(node, nextPause(last, now(), waitMs));
    return true;
  };
  return { isStale };
}

/** True if the peer gets no parts for now. */
export function isPaused({ now, partPauses }: BulkState, node: NodeId): boolean {
  return now() < (partPauses.get(node)?.untilMs ?? 0);
}

function nextPause(last: Pause | undefined, nowMs: number, waitMs: number): Pause {
  const longestMs = pauseWaitsMax * waitMs;
  const isAgain = last !== undefined && nowMs - last.untilMs < longestMs;
  const ms = isAgain ? Math.min(longestMs, pauseGrowth * (last.untilMs - last.fromMs)) : waitMs;
  return { fromMs: nowMs, untilMs: nowMs + ms };
}
