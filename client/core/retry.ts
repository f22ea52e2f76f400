/**
 * Decides when a client sends a command again, to every validator: after a silence, and when the cluster has skipped the command.
 * Pure: the caller passes the time, in milliseconds on any clock.
 *
 * Silence counts from the last agreement, not from the send, so that a flood in progress is never sent twice. A request was skipped if
 * requests that were first sent long after it are settled. Repeats go out in chunks. They stop as soon as answers come again,
 * unless the requests are probably lost.
 *
 * Gain: repeating only the oldest command at first gives 1.26 times the rate at 5 Mbit/s (one run). Test:
 * test/client/retry.test.ts
 */
import type { RequestId } from "../../wire/types.ts";
import type { Agreement } from "./matching.ts";
import type { Pending, Request } from "./pending.ts";

export type RetryLimits = {
  /** Milliseconds of silence before the first repeat; each further silent round doubles it, up to `maxMs`. */
  readonly minMs: number;
  readonly maxMs: number;
  /** A command that has had no answer for this long is shown to a witness (witnesses.ts). */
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
  /** How long the last settled request took. */
  answerMs: number;
  /** The oldest and the newest of the requests that were last shown to a new witness, and when. */
  lateRequest: RequestId;
  lateUpTo: number;
  lateAt: number;
  /** The newest request that the witnesses have got since, and when. */
  shownUpTo: number;
  shownAt: number;
  /** The first request for which there was no room when several were shown. */
  unshown: RequestId | undefined;
  /** Late requests in a row. */
  lateInRow: number;
};

/** From this number on the chosen validator may be the reason. */
const lateInRowMax = 4;
/** The most commands, and bytes of them, that are shown at once. */
const shownRequestsMax = 256;
export const shownBytesMax: number = 64 * 1024;
/**
 * So many rounds of a silence repeat only the late request, as TCP does: if the cluster is overloaded, more copies make it slower.
 * Later rounds repeat all requests, since that one may never get an answer.
 */
const probesMax = 2;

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
    answerMs: 0,
    lateUpTo: 0,
    shownUpTo: 0,
    shownAt: never,
    lateRequest: 0 as RequestId,
    lateAt: never,
    unshown: undefined,
    lateInRow: 0,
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
 * Agreements end the silence, except those on late requests: these succeeded because a witness got them, and the
 * others may be lost.
 */
export function endSilence(retry: Retry, agreements: readonly Agreement[], now: number): void {
  if (agreements.length === 0) return;
  for (const { firstSentAt } of agreements) retry.frontier = Math.max(retry.frontier, firstSentAt);
  retry.agreedAt = now;
  retry.answerMs = now - retry.frontier;
  if (retry.roundKind === "probe") retry.isRoundDue = true;
  if (agreements.every(({ request }) => request === retry.lateRequest)) return;
  retry.quietSince = now;
  retry.silentRounds = 0;
  if (retry.roundKind !== "loss") retry.round = [];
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
 * The requests to show to a witness now: followers replace a leader that delays commands only if they know such commands. Once the oldest
 * request is `lateMs` old, all are shown, as far as there is room. This does not count as a repeat.
 */
export function lateRequests(retry: Retry, pending: Pending, now: number): RequestId[] {
  const [first] = pending.requests;
  if (first === undefined) return [];
  const [oldest, { firstSentAt, repeats }] = first;
  const { unshown, lateUpTo, lateAt, limits } = retry;
  if (oldest <= lateUpTo || now - Math.max(firstSentAt, lateAt) < limits.lateMs) return [];
  retry.lateAt = now;
  // In a flood the leader serves more requests than showing them could demand, so the copies would be wasted.
  if (unshown !== undefined && firstSentAt < lateAt && oldest >= unshown + shownRequestsMax) {
    retry.unshown = (oldest + shownRequestsMax) as RequestId;
    return [];
  }
  // Answers have stopped exactly where the shown requests ended, so the cluster lacks the others.
  if (oldest === unshown && repeats === 0 && now - retry.agreedAt >= limits.lateMs / 2) repeatAll(retry);
  retry.lateRequest = oldest;
  const { shown, beyond } = roomToShow(pending);
  retry.unshown = shown.length > 1 ? beyond : undefined;
  retry.lateUpTo = shown.at(-1) ?? oldest;
  retry.shownUpTo = retry.lateUpTo;
  retry.shownAt = now;
  return shown;
}

/**
 * True if the present witnesses are to get further requests, which have become late while the shown ones are open. Otherwise a leader
 * could keep each of them for a second wait, which would only begin after the first.
 */
export function showFurther(retry: Retry, pending: Pending, now: number): boolean {
  const { lateUpTo, shownUpTo, shownAt, limits } = retry;
  const [oldest = Number.POSITIVE_INFINITY] = pending.requests.keys();
  if (oldest > lateUpTo || pending.lastRequest <= shownUpTo || now - shownAt < limits.lateMs) return false;
  const further = roomToShow(pending).shown.filter((id) => id > shownUpTo);
  const first = further[0] && pending.requests.get(further[0]);
  if (!first || now - first.firstSentAt < limits.lateMs) return false;
  retry.shownUpTo = further.at(-1) ?? shownUpTo;
  retry.shownAt = now;
  return true;
}

/** The oldest requests, as far as a witness may get them, and the first one after those. */
function roomToShow({ requests }: Pending): { shown: RequestId[]; beyond: RequestId | undefined } {
  const shown: RequestId[] = [];
  let bytes = 0;
  for (const [id, { command }] of requests) {
    bytes += command.length;
    const isFull = shown.length === shownRequestsMax || bytes > shownBytesMax;
    if (isFull && shown.length > 0) return { shown, beyond: id };
    shown.push(id);
  }
  return { shown, beyond: undefined };
}

/** True if another validator may be a better choice: several late requests in a row may have succeeded only because a witness got them. */
export function isChosenLate(retry: Retry, request: RequestId): boolean {
  if (request !== retry.lateRequest) retry.lateInRow = 0;
  else retry.lateInRow++;
  if (retry.lateInRow < lateInRowMax) return false;
  retry.lateInRow = 0;
  return true;
}

/** The requests to repeat now; to be called often, some twenty times a second. */
export function dueRequests(retry: Retry, pending: Pending, now: number): Due {
  const [first] = pending.requests;
  if (first === undefined) return { requests: [], silent: false };
  const [oldest, { firstSentAt, command }] = first;
  // Large commands are shown one at a time, so on a full link no agreement ends the silence, although no request waits for that long.
  const quietMs = now - Math.max(retry.quietSince, firstSentAt);
  const silent = retry.round.length === 0 && quietMs >= silenceMs(retry, command.length);
  if (silent || retry.isRoundDue) {
    retry.roundKind = nextRoundKind(retry, oldest);
    retry.round = retry.roundKind === "probe" ? [oldest] : [...pending.requests.keys()];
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

const smallBytesMax = 4096;

/**
 * True if a due request also goes to the validators that have got it already, since their answers may be lost. A large command has more
 * probably met a full link, so its first repeat goes only to the others.
 */
export function needsCopies({ requests }: Pending, id: RequestId): boolean {
  const request = requests.get(id);
  return request !== undefined && (request.command.length <= smallBytesMax || request.repeats > 1);
}

/**
 * After slow answers, and for a large command, a silence has to last longer, up to three times: repeats would slow an overloaded cluster
 * further. The copies of many clients can fill all links, so that no vote gets through.
 */
function silenceMs({ limits, silentRounds, answerMs }: Retry, commandBytes: number): number {
  const expectedMs = Math.max(answerMs, (limits.minMs * commandBytes) / shownBytesMax);
  return Math.max(delayMs(limits, silentRounds), Math.min(3 * expectedMs, 3 * limits.minMs, limits.maxMs));
}

function nextRoundKind(retry: Retry, oldest: RequestId): RoundKind {
  // If there were agreements during the silence, the cluster works, but only for the requests that were shown.
  if (retry.isRoundDue || retry.agreedAt > retry.quietSince) return "loss";
  return retry.silentRounds < probesMax && oldest <= retry.shownUpTo ? "probe" : "silence";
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
