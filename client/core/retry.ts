/**
 * Decides when a client sends a command again, to every validator: after a silence, and when the cluster has skipped the command.
 * Pure: the caller passes the time, in milliseconds on any clock.
 *
 * Silence counts from the last agreement, not from the send, so that a flood in progress is never sent twice. A request was skipped if
 * requests that were first sent long after it are settled. Repeats go out in chunks. They stop as soon as answers come again,
 * unless the requests are probably lost.
 */
import type { NodeId, RequestId } from "../../wire/types.ts";
import type { Agreement } from "./matching.ts";
import type { Pending, Request } from "./pending.ts";

export type RetryLimits = {
  /** Milliseconds of silence before the first repeat; each further silent round doubles it, up to `maxMs`. */
  readonly minMs: number;
  readonly maxMs: number;
  /**
   * A command that has been the oldest for this long is shown to all validators. While agreements are usually further apart,
   * this wait grows, up to `lateFactorMax` times.
   */
  readonly lateMs: number;
  /** The most commands, and bytes of them, that one call of `dueRequests` returns. */
  readonly chunkRequestsMax: number;
  readonly chunkBytesMax: number;
};

type RoundKind =
  /** Repeats only the oldest request. The others follow at the next agreement, unless it settles them. */
  | "probe"
  /** Repeats all requests, until an agreement ends the silence. */
  | "silence"
  /** Repeats lost requests. Agreements do not end it, since they come from its own first chunks. */
  | "loss";

export type Retry = {
  readonly limits: RetryLimits;
  /** When the silence began: at the last agreement, the end of the last round, or the first send after a rest. */
  quietSince: number;
  silentRounds: number;
  /** When the latest of all settled requests was first sent. */
  frontier: number;
  /** Requests that are still to be repeated in this round. */
  round: RequestId[];
  /** The requests are probably lost: the next round begins without a silence. */
  isRoundDue: boolean;
  /** Of the present round, or of the last one. */
  roundKind: RoundKind;
  agreedAt: number;
  /** The oldest request under way, and since when it is the oldest. */
  oldest: { readonly request: RequestId; readonly since: number } | undefined;
  /** The oldest request is late after this time: about twice the usual wait for the next agreement. */
  patienceMs: number;
  /** The newest request that was shown to all validators because it was late. */
  lateRequest: RequestId;
  lateAt: number;
  /** The first request for which there was no room when several were shown. */
  unshown: RequestId | undefined;
  /** Late requests in a row, apart from those that the leader was the first to answer. */
  lateInRow: number;
  /** By how much the waits for agreements have exceeded `lateMs`, less what they fell short of it, under this leader and validator. */
  excessMs: number;
};

/** From this number on the chosen validator may be the reason. */
const lateInRowMax = 4;
/** So it may from this excess on, in units of `minMs`. That is longer than a leader stays whose followers see the waits. */
const excessMax = 4;
/** The most commands, and bytes of them, that are shown at once. */
const shownRequestsMax = 256;
const shownBytesMax = 64 * 1024;
/** A leader that delays all commands can make clients this much more patient, and no more. */
const lateFactorMax = 4;
/** The oldest request is also late after this many times `lateMs` in all, if no other was late meanwhile. */
const overdueFactor = 8;
/**
 * So many rounds of a silence repeat only the late request, as TCP does: if the cluster is overloaded, more copies make it slower.
 * Later rounds repeat all requests, since that one may never get an answer.
 */
const probesMax = 2;
/** The weight of the newest agreement in `patienceMs`. */
const newestWeight = 0.25;

export function createRetry(limits: RetryLimits): Retry {
  const never = Number.NEGATIVE_INFINITY;
  return {
    limits,
    quietSince: never,
    silentRounds: 0,
    frontier: never,
    round: [],
    isRoundDue: false,
    roundKind: "silence",
    agreedAt: never,
    oldest: undefined,
    patienceMs: limits.lateMs,
    lateRequest: 0 as RequestId,
    lateAt: never,
    unshown: undefined,
    lateInRow: 0,
    excessMs: 0,
  };
}

/** To be called before requests are sent while none is under way. */
export function startSilence(retry: Retry, now: number): void {
  retry.quietSince = now;
  retry.silentRounds = 0;
  retry.round = [];
  retry.isRoundDue = false;
  retry.roundKind = "silence";
}

/** The requests are probably lost, for example with the connection that carried them. */
export function repeatAll(retry: Retry): void {
  retry.isRoundDue = true;
}

/**
 * Agreements end the silence, except those on late requests: these succeeded because all validators got them, and the
 * others may be lost.
 */
export function endSilence(retry: Retry, agreements: readonly Agreement[], now: number): void {
  if (agreements.length === 0) return;
  for (const { firstSentAt } of agreements) retry.frontier = Math.max(retry.frontier, firstSentAt);
  adaptPatience(retry, agreements, now);
  retry.agreedAt = now;
  if (retry.roundKind === "probe") retry.isRoundDue = true;
  if (agreements.every(({ request }) => request === retry.lateRequest)) return;
  retry.quietSince = now;
  retry.silentRounds = 0;
  if (retry.roundKind !== "loss") retry.round = [];
}

/**
 * A late request may have waited for its turn, or may have been lost: only its wait after it was shown is surely the cluster's. Without
 * that part, a client of a busy cluster would show each command, and would take the answers for silence.
 */
function adaptPatience(retry: Retry, agreements: readonly Agreement[], now: number): void {
  const { patienceMs, limits } = retry;
  const waitedMs = now - Math.max(agreements[0]?.firstSentAt ?? now, retry.agreedAt);
  retry.excessMs = Math.max(0, retry.excessMs + Math.min(waitedMs, limits.minMs) - limits.lateMs);
  const nextMs = agreements.some(({ request }) => request === retry.lateRequest)
    ? patienceMs + 2 * (now - retry.lateAt)
    : (1 - newestWeight) * patienceMs + newestWeight * 2 * waitedMs;
  retry.patienceMs = Math.min(Math.max(nextMs, limits.lateMs), lateFactorMax * limits.lateMs);
}

/** This process was stalled for `ms`, and may not have read answers that have come. */
export function excuseStall(retry: Retry, ms: number): void {
  retry.quietSince += ms;
}

type Due = {
  /** To be sent now to every validator, oldest first; they count as sent. */
  readonly requests: readonly RequestId[];
  /** The cluster has been silent: another validator may be a better choice. */
  readonly silent: boolean;
};

/**
 * A late request, to be shown to all validators now: they replace a leader that ignores commands only if they know such a command.
 * This does not count as a repeat.
 */
export function lateRequest(retry: Retry, pending: Pending, now: number): RequestId | undefined {
  const [first] = pending.requests;
  if (first === undefined) return undefined;
  const [id, { firstSentAt, repeats }] = first;
  // Leaders give clients turns, so the time behind this client's own requests says little about the leader.
  if (id !== retry.oldest?.request) retry.oldest = { request: id, since: Math.max(firstSentAt, retry.agreedAt) };
  // Otherwise a leader could release a long queue slowly, and no follower would know of it.
  const isOverdue = now - Math.max(firstSentAt, retry.lateAt) >= overdueFactor * retry.limits.lateMs;
  const isStalled = now - retry.oldest.since >= retry.patienceMs;
  if (id === retry.lateRequest || !(isStalled || isOverdue)) return undefined;
  // Answers have stopped exactly where the shown requests ended, so the cluster lacks the others.
  if (isStalled && id === retry.unshown && repeats === 0) repeatAll(retry);
  retry.lateRequest = id;
  retry.lateAt = now;
  return id;
}

/** The late request, and the next ones that have waited for `lateMs`: a leader must not satisfy its followers by ordering just one. */
export function shownRequests(retry: Retry, pending: Pending, now: number): RequestId[] {
  const shown: RequestId[] = [];
  let bytes = 0;
  for (const [id, { command, firstSentAt }] of pending.requests) {
    bytes += command.length;
    const isFull = shown.length === shownRequestsMax || bytes > shownBytesMax;
    if (shown.length > 1 && isFull) retry.unshown = id;
    if (shown.length > 0 && (isFull || now - firstSentAt < retry.limits.lateMs)) break;
    shown.push(id);
  }
  return shown;
}

/**
 * True if another validator may be a better choice. After several late requests in a row, they may have succeeded only because all
 * validators got them; `leader` is the chosen validator if it leads, and then it is only busy if it answers first. After a large excess,
 * a leader may be holding commands back where no follower sees them.
 */
export function isChosenLate(
  retry: Retry,
  { request, nodes: [first] }: Agreement,
  leader: NodeId | undefined,
): boolean {
  if (request !== retry.lateRequest || first === leader) retry.lateInRow = 0;
  else retry.lateInRow++;
  if (retry.lateInRow < lateInRowMax && retry.excessMs < excessMax * retry.limits.minMs) return false;
  retry.lateInRow = 0;
  retry.excessMs = 0;
  return true;
}

/** The requests to repeat now; to be called often, some twenty times a second. */
export function dueRequests(retry: Retry, pending: Pending, now: number): Due {
  if (pending.requests.size === 0) return { requests: [], silent: false };
  const silent = retry.round.length === 0 && now - retry.quietSince >= delayMs(retry.limits, retry.silentRounds);
  if (silent || retry.isRoundDue) {
    retry.roundKind = nextRoundKind(retry, pending);
    retry.round = retry.roundKind === "probe" ? [retry.lateRequest] : [...pending.requests.keys()];
  }
  if (silent) retry.silentRounds++;
  retry.isRoundDue = false;
  if (retry.round.length > 0) {
    const requests = nextChunk(retry, pending, retry.round, now);
    retry.round = retry.round.slice(requests.seen);
    if (retry.round.length === 0) retry.quietSince = now;
    return { requests: requests.taken, silent };
  }
  return { requests: nextChunk(retry, pending, skippedRequests(retry, pending, now), now).taken, silent: false };
}

function nextRoundKind(retry: Retry, pending: Pending): RoundKind {
  // If there were agreements during the silence, the cluster works, but only for the requests that were shown.
  if (retry.isRoundDue || retry.agreedAt > retry.quietSince) return "loss";
  return retry.silentRounds < probesMax && pending.requests.has(retry.lateRequest) ? "probe" : "silence";
}

function* skippedRequests(retry: Retry, pending: Pending, now: number): Generator<RequestId> {
  for (const [id, request] of pending.requests) {
    // Numbers ascend with the time of the first send, so nothing behind this one is overdue.
    if (retry.frontier - request.firstSentAt < retry.limits.minMs) return;
    if (now - request.lastSentAt >= delayMs(retry.limits, request.repeats)) yield id;
  }
}

function nextChunk(
  retry: Retry,
  pending: Pending,
  ids: Iterable<RequestId>,
  now: number,
): { taken: RequestId[]; seen: number } {
  const { chunkRequestsMax, chunkBytesMax } = retry.limits;
  const taken: RequestId[] = [];
  let bytes = 0;
  let seen = 0;
  for (const id of ids) {
    const request = pending.requests.get(id);
    if (request !== undefined) {
      bytes += request.command.length;
      if (taken.length > 0 && (taken.length === chunkRequestsMax || bytes > chunkBytesMax)) break;
      repeat(request, now);
      taken.push(id);
    }
    seen++;
  }
  return { taken, seen };
}

function repeat(request: Request, now: number): void {
  request.lastSentAt = now;
  request.repeats++;
}

function delayMs({ minMs, maxMs }: RetryLimits, before: number): number {
  return Math.min(maxMs, minMs * 2 ** Math.min(before, 30));
}
