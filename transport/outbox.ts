/** The queue of outgoing frames for one peer, limited in frames and bytes. Its first frames are the batch that is being written. */
import assert from "node:assert/strict";

/** Which frame a full queue drops: the new one (for replies) or the oldest (for messages that later ones replace). */
type WhenFull = "refuseNew" | "dropOldest";

export type OutboxLimits = {
  /** Bytes of all frames that wait or are being written, headers not counted. */
  readonly queueBytesMax: number;
  /** Frames that wait or are being written. */
  readonly queueFramesMax: number;
};

type OutboxStats = {
  readonly queuedFrames: number;
  readonly queuedBytes: number;
  /** Frames handed to the operating system whole. */
  readonly sent: number;
  readonly sentBytes: number;
  /** Frames that a full queue dropped or refused, and frames that were too old or stale. */
  readonly dropped: number;
};

export type Outbox = {
  /**
   * Queues a frame, which must not change until it is sent; returns false if it is refused, which counts as dropped. `isStale` is asked
   * while the frame is the first that waits, and can drop it.
   */
  offer(frame: Uint8Array, isStale?: () => boolean): boolean;
  /** Returns the next batch: up to `bytesMax` bytes, but at least one frame if any waits. It counts as queued until `confirm`. */
  take(bytesMax: number): readonly Uint8Array[];
  /** To be called when the last batch is written. */
  confirm(): void;
  /** Puts the last batch back to the front, since it may not have been written; its frames may arrive twice. */
  rewind(): void;
  /** Drops the frames that were already waiting at the last call. */
  dropOld(): void;
  dropAll(): void;
  empty(): boolean;
  stats(): OutboxStats;
};

type Queue = {
  readonly limits: OutboxLimits;
  readonly whenFull: WhenFull;
  waiting: Uint8Array[];
  /** Position of the oldest waiting frame: shifting a long array would copy it each time. */
  head: number;
  /** How many of the waiting frames, the oldest ones, were there at the last call of `dropOld`. */
  old: number;
  /** For the frames that can become stale. Most queues never have one. */
  staleTests: WeakMap<Uint8Array, () => boolean> | undefined;
  /** The batch that is being written. */
  taken: Uint8Array[];
  queuedBytes: number;
  sent: number;
  sentBytes: number;
  dropped: number;
};

export function createOutbox(limits: OutboxLimits, whenFull: WhenFull): Outbox {
  const counts = { queuedBytes: 0, sent: 0, sentBytes: 0, dropped: 0 };
  const queue: Queue = { limits, whenFull, waiting: [], head: 0, old: 0, staleTests: undefined, taken: [], ...counts };
  return {
    offer: (frame, isStale) => offer(queue, frame, isStale),
    take: (bytesMax) => takeBatch(queue, bytesMax),
    confirm: () => confirm(queue),
    rewind: () => rewind(queue),
    dropOld: () => dropOld(queue),
    dropAll: () => {
      while (dropOldest(queue));
    },
    empty: () => queuedFrames(queue) === 0,
    stats: () => {
      const { queuedBytes, sent, sentBytes, dropped } = queue;
      return { queuedFrames: queuedFrames(queue), queuedBytes, sent, sentBytes, dropped };
    },
  };
}

function queuedFrames({ waiting, head, taken }: Queue): number {
  return waiting.length - head + taken.length;
}

function offer(queue: Queue, frame: Uint8Array, isStale?: () => boolean): boolean {
  dropStale(queue);
  // A frame that can never fit must not displace others.
  const possible = queue.whenFull === "dropOldest" && frame.length <= queue.limits.queueBytesMax;
  while (possible && isFullFor(queue, frame) && dropOldest(queue));
  if (isFullFor(queue, frame)) {
    queue.dropped++;
    return false;
  }
  queue.waiting.push(frame);
  queue.queuedBytes += frame.length;
  if (isStale !== undefined) {
    queue.staleTests ??= new WeakMap();
    queue.staleTests.set(frame, isStale);
  }
  return true;
}

function dropStale(queue: Queue): void {
  while (queue.staleTests?.get(queue.waiting[queue.head] ?? noFrame)?.()) dropOldest(queue);
}

function isFullFor(queue: Queue, frame: Uint8Array): boolean {
  const { queueFramesMax, queueBytesMax } = queue.limits;
  return queuedFrames(queue) + 1 > queueFramesMax || queue.queuedBytes + frame.length > queueBytesMax;
}

function takeBatch(queue: Queue, bytesMax: number): readonly Uint8Array[] {
  const { taken } = queue;
  assert(taken.length === 0, "a batch was taken before the last one was confirmed or rewound");
  let bytes = 0;
  for (;;) {
    dropStale(queue);
    const next = queue.waiting[queue.head];
    if (next === undefined || (taken.length > 0 && bytes + next.length > bytesMax)) return taken;
    bytes += next.length;
    taken.push(next);
    removeFirst(queue);
  }
}

function removeFirst(queue: Queue): Uint8Array | undefined {
  const frame = queue.waiting[queue.head];
  if (frame === undefined) return undefined;
  queue.head++;
  queue.old = Math.max(0, queue.old - 1);
  if (queue.waiting.length === 1) {
    queue.waiting.pop();
    queue.head = 0;
  } else if (queue.head === queue.waiting.length || (queue.head >= 1024 && queue.head * 2 >= queue.waiting.length)) {
    queue.waiting = queue.waiting.slice(queue.head);
    queue.head = 0;
  } else {
    // The array still has this slot, which must not keep the frame's memory.
    queue.waiting[queue.head - 1] = noFrame;
  }
  return frame;
}

function dropOldest(queue: Queue): boolean {
  const oldest = removeFirst(queue);
  if (oldest === undefined) return false;
  queue.queuedBytes -= oldest.length;
  queue.dropped++;
  return true;
}

function dropOld(queue: Queue): void {
  while (queue.old > 0) dropOldest(queue);
  queue.old = queue.waiting.length - queue.head;
}

function confirm(queue: Queue): void {
  queue.sent += queue.taken.length;
  for (const frame of queue.taken) {
    queue.sentBytes += frame.length;
    queue.queuedBytes -= frame.length;
  }
  queue.taken = [];
}

function rewind(queue: Queue): void {
  const { taken } = queue;
  if (taken.length === 0) return;
  queue.waiting = taken.concat(queue.waiting.slice(queue.head));
  queue.head = 0;
  if (queue.old > 0) queue.old += taken.length;
  queue.taken = [];
}

const noFrame = new Uint8Array(0);
