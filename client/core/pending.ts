/**
 * The requests of this client that are under way: their numbers, their signed commands, and the results that validators claim.
 * Pure: the caller passes the time.
 *
 * Rule  docs/internals/requests.md, Request ids: numbers are used once, and the cluster remembers a window of them, so numbers under way must be
 *       close together.
 */
import type { Digest, LogIndex, NodeId, RequestId } from "../../wire/types.ts";
import { nextNumber } from "./next-number.ts";

export type PendingLimits = {
  /** Requests under way, and the largest distance between their numbers; the cluster's window is 16384 wide. */
  readonly requestsMax: number;
  /** Bytes of all signed commands under way; a single command may exceed it. */
  readonly bytesMax: number;
};

/** A result that some validators claim for a request. */
export type Claim = {
  readonly index: LogIndex;
  readonly outcomeBytes: number;
  /** The outcome itself if it is short, otherwise its hash. */
  readonly fingerprint: Uint8Array;
  /** These validators, in the order of their answers. */
  readonly nodes: NodeId[];
  /** Their signed answers, if the client keeps them. */
  readonly frames: Uint8Array[];
};

export type Request = {
  /** The envelope, kept for sending it again. */
  readonly command: Uint8Array;
  /** Its result is wanted without rows and events. */
  readonly isShort: boolean;
  /** The envelope may still lack its signature. No answer can be for it yet, and its hash would be wrong. */
  isDraft: boolean;
  /** Its leaf hash, from the first answer on at the latest. */
  leaf: Digest | undefined;
  /** Milliseconds on the caller's clock. */
  readonly firstSentAt: number;
  lastSentAt: number;
  /** How often it was sent again. */
  repeats: number;
  readonly claims: Claim[];
};

export type Pending = {
  readonly limits: PendingLimits;
  /** By ascending number. */
  readonly requests: Map<RequestId, Request>;
  lastRequest: number;
  bytes: number;
  /** For each hold of the numbers, the last number before it. Later ones follow each other, so that nodes keep their results. */
  readonly holds: Set<{ readonly after: number }>;
};

export function createPending(limits: PendingLimits): Pending {
  return { limits, requests: new Map(), lastRequest: 0, bytes: 0, holds: new Set() };
}

/**
 * The number for a new request. While others are under way and no other process has used a higher number, it is the next one;
 * otherwise one that other processes are unlikely to choose. `used` is the highest number that took effect.
 */
export function numberFor({ lastRequest, requests, holds }: Pending, used: number, clockMicros: number): RequestId {
  const isBusy = requests.size > 0 || holds.values().some(({ after }) => lastRequest > after);
  const follows = isBusy && lastRequest >= used;
  return (follows ? lastRequest + 1 : nextNumber(lastRequest, used, clockMicros)) as RequestId;
}

/** How many more requests may start now, if each command has `commandBytes`. */
export function roomFor(pending: Pending, commandBytes: number): number {
  const { requests, limits, lastRequest, bytes } = pending;
  const oldest = requests.keys().next().value;
  if (oldest === undefined)
    return Math.max(1, Math.min(limits.requestsMax, Math.floor(limits.bytesMax / commandBytes)));
  // An old request must not fall out of the cluster's window: it would never be answered.
  const byNumber = oldest + limits.requestsMax - (lastRequest + 1);
  const byBytes = Math.floor((limits.bytesMax - bytes) / commandBytes);
  return Math.max(0, Math.min(byNumber, byBytes));
}

export function addRequest(
  pending: Pending,
  request: RequestId,
  command: Uint8Array,
  now: number,
  isShort = false,
  isDraft = false,
): void {
  if (request <= pending.lastRequest) throw new Error(`request ${request} after ${pending.lastRequest}`);
  pending.lastRequest = request;
  pending.bytes += command.length;
  pending.requests.set(request, {
    command,
    isShort,
    isDraft,
    leaf: undefined,
    firstSentAt: now,
    lastSentAt: now,
    repeats: 0,
    claims: [],
  });
}

/** The same for a command that was signed before others that may have been sent since. */
export function addEarlierRequest(pending: Pending, request: RequestId, command: Uint8Array, now: number): void {
  const { requests, lastRequest } = pending;
  if (requests.has(request)) throw new Error(`request ${request} is under way`);
  const later = request > lastRequest ? [] : [...requests].filter(([id]) => id > request);
  for (const [id] of later) requests.delete(id);
  pending.lastRequest = request - 1;
  addRequest(pending, request, command, now);
  for (const [id, one] of later) requests.set(id, one);
  pending.lastRequest = Math.max(lastRequest, request);
}

/** Forgets a request that is settled or cancelled; further answers to it are late. */
export function dropRequest(pending: Pending, request: RequestId): Request | undefined {
  const known = pending.requests.get(request);
  if (known === undefined) return undefined;
  pending.requests.delete(request);
  pending.bytes -= known.command.length;
  return known;
}
