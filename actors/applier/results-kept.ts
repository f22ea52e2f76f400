/**
 * One client's results, kept in their wire form for as long as a request may be repeated, and the answers that it
 * gets next. Results are encoded once, one after the other, so that none is an object for the garbage collector.
 */
import { requestWindowWidth } from "../../consensus/request-window.ts";
import { tagAt } from "../../wire/answer-trailer.ts";
import { commandsPerMessageMax } from "../../wire/limits.ts";
import { encodeRefusal, type Refusal } from "../../wire/refusal.ts";
import { putResult, resultBytesOver } from "../../wire/results.ts";
import type { Digest, LogIndex, RequestId } from "../../wire/types.ts";
import {
  bytesOf,
  clearPart,
  createPart,
  dropPart,
  headNumbers,
  headsOf,
  type Part,
  type PartSize,
  partWidth,
  type ResultsMemory,
  reserve,
  spillOver,
} from "./results-memory.ts";
import { allowReuse } from "./spare-buffers.ts";

/** A run of neighbouring results that the client gets, with the tag of each one's command. */
export type Run = { readonly chunk: Uint8Array; readonly start: number; end: number; readonly tags: number[] };

/** The results kept at one moment, for a snapshot. */
export type Held = {
  readonly highest: number;
  readonly parts: readonly Part[];
  /** Number of results that each part had then. */
  readonly counts: readonly number[];
};

export type ResultsKept = {
  /** Shared by all clients. */
  readonly memory: ResultsMemory;
  /** The highest request with a result. */
  highest: number;
  /** By ascending requests; parts for the same requests are in the order of their results. */
  parts: Part[];
  /** The results when snapshot `heldFor` began; undefined after they were read. */
  held: Held | undefined;
  heldFor: number;
  /** The answers that the client gets next, in order. */
  answers: Run[];
};

/** The index of a command that has no place in the log. */
const nowhere: LogIndex = 0 as LogIndex;
/** Only a single result makes a part larger, so that writing it to the file does not take long. */
const partBytesMax: number = 256 * 1024;
/** The most bytes of results in one message, which must fit into a frame. */
export const answerBytesMax: number = 256 * 1024;
/** The trailer is a row of the message too. */
const resultsPerAnswerMax: number = commandsPerMessageMax - 1;
/**
 * The most bytes of answers to all clients together. Further ones are dropped: a client without an answer asks again.
 */
const owedBytesMax: number = 32 * 1024 * 1024;

export function createResultsKept(memory: ResultsMemory): ResultsKept {
  return { memory, highest: 0, parts: [], held: undefined, heldFor: 0, answers: [] };
}

/** Keeps the result of the command with this tag, and queues it as an answer. */
export function addResult(
  kept: ResultsKept,
  request: RequestId,
  tag: number,
  index: LogIndex,
  outcome: Uint8Array,
): void {
  const part = partFor(kept, request, outcome.length + resultBytesOver);
  const start = part.used;
  const end = putResult(part.bytes, start, request, index, outcome);
  endResult(kept, part, request, markOf(tag), end);
  queueAnswer(kept, tag, part.bytes, start, end);
}

/** Keeps a result from a snapshot, without an answer. */
export function addEncodedResult(kept: ResultsKept, request: RequestId, mark: number, written: Uint8Array): void {
  const part = partFor(kept, request, written.length);
  part.bytes.set(written, part.used);
  endResult(kept, part, request, mark, part.used + written.length);
}

/** Returns a part in memory for this request's result, with room for it. */
function partFor(kept: ResultsKept, request: RequestId, room: number): Part {
  const { memory, parts } = kept;
  holdForSnapshot(kept);
  const of = Math.floor(request / partWidth);
  const reused = parts[0];
  if (reused !== undefined && mayReuse(kept, reused, request, room)) return clearPart(memory, reused, of);
  let after = parts.length;
  while (after > 0 && (parts[after - 1]?.of ?? 0) > of) after--;
  const last = after > 0 ? parts[after - 1] : undefined;
  if (last?.of === of && last.at === undefined && last.used + room <= partBytesMax) {
    reserve(memory, last, room);
    return last;
  }
  const likely = likelySize(request, last, after > 1 ? parts[after - 2] : undefined);
  const part = createPart(memory, of, room, likely);
  parts.splice(after, 0, part);
  return part;
}

/**
 * True if this request makes the client's only part obsolete, nothing else reads it, and it has about the right size. A client that waits
 * for each answer numbers its requests by the time, so each one may leave the window of the one before.
 */
function mayReuse({ memory, parts, answers }: ResultsKept, part: Part, request: RequestId, room: number): boolean {
  if (parts.length > 1 || !isBelowWindow(part, request) || answers.length > 0 || memory.frozen > 0) return false;
  return part.at === undefined && room <= part.bytes.length && part.bytes.length <= 4 * room;
}

function isBelowWindow({ of }: Part, highest: number): boolean {
  return (of + 1) * partWidth - 1 <= highest - requestWindowWidth;
}

/** The expected size of a new part, since growing means copying. It takes two parts to tell: the last may be the rest of a full one. */
function likelySize(request: RequestId, last?: Part, before?: Part): PartSize {
  if (last === undefined) return { bytes: 0, count: 0 };
  const count = last.count + (before?.count ?? 0);
  const bytes = last.used + (before?.used ?? 0);
  const share = Math.min(1, (partWidth - (request % partWidth)) / count);
  return { bytes: Math.min(Math.ceil((bytes * share * 9) / 8), partBytesMax), count: Math.round(count * share) };
}

function endResult(kept: ResultsKept, part: Part, request: RequestId, mark: number, end: number): void {
  const head = part.count * headNumbers;
  part.heads[head] = request % partWidth;
  part.heads[head + 1] = mark;
  part.heads[head + 2] = end;
  part.count++;
  part.used = end;
  kept.memory.results++;
  if (request > kept.highest) {
    kept.highest = request;
    forgetOld(kept);
  }
  spillOver(kept.memory);
}

/** Drops parts whose requests have all left the window. */
function forgetOld({ memory, parts, highest }: ResultsKept): void {
  for (let first = parts[0]; first !== undefined && isBelowWindow(first, highest); first = parts[0]) {
    dropPart(memory, first);
    parts.shift();
  }
}

/** Frees all results. `kept` takes no more, but a snapshot in progress can still read it. */
export function dropResults({ memory, parts }: ResultsKept): void {
  for (const part of parts) dropPart(memory, part);
}

/** To be called before a client's results change. */
export function holdForSnapshot(kept: ResultsKept): void {
  const { memory } = kept;
  if (memory.frozen !== kept.heldFor && memory.frozen > 0) holdNow(kept);
}

/** Saves the current results for the snapshot in progress, before they change. */
function holdNow(kept: ResultsKept): void {
  const { highest, parts } = kept;
  kept.held = { highest, parts: [...parts], counts: parts.map(({ count }) => count) };
  kept.heldFor = kept.memory.frozen;
}

/** The results when the snapshot in progress began; may be called once for each snapshot. */
export function readHeld(kept: ResultsKept): Held {
  if (kept.memory.frozen !== kept.heldFor) holdNow(kept);
  const { held } = kept;
  if (held === undefined) throw new Error("assert: a snapshot reads each client once");
  kept.held = undefined;
  return held;
}

export type Place = {
  readonly request: number;
  readonly mark: number;
  readonly part: Part;
  readonly start: number;
  readonly end: number;
};

/** The first `count` results of a part. */
export function placesIn(memory: ResultsMemory, part: Part, count: number): Place[] {
  const heads = headsOf(memory, part);
  const places: Place[] = [];
  let start = 0;
  for (let at = 0; at < count * headNumbers; at += headNumbers) {
    const end = heads[at + 2] ?? 0;
    places.push({ request: part.of * partWidth + (heads[at] ?? 0), mark: heads[at + 1] ?? 0, part, start, end });
    start = end;
  }
  return places;
}

function findResult({ memory, parts }: ResultsKept, request: RequestId): Place | undefined {
  const of = Math.floor(request / partWidth);
  for (let i = parts.length - 1; i >= 0; i--) {
    const part = parts[i];
    if (part === undefined || part.of < of) return undefined;
    if (part.of > of || part.requestsInFile?.includes(request % partWidth) === false) continue;
    const heads = headsOf(memory, part);
    for (let at = 0; at < heads.length; at += headNumbers) {
      if (heads[at] !== request % partWidth) continue;
      const start = at === 0 ? 0 : (heads[at - 1] ?? 0);
      return { request, mark: heads[at + 1] ?? 0, part, start, end: heads[at + 2] ?? 0 };
    }
  }
  return undefined;
}

/** The result of a request in its wire form; undefined if it has none, or has left the window; empty if it has expired. */
export function keptResult(kept: ResultsKept, request: RequestId): Uint8Array | undefined {
  const found = findResult(kept, request);
  return found && bytesOf(kept.memory, found.part, found.start, found.end);
}

/**
 * Queues the result of a request again that is in the window and has taken effect. If another command than the one
 * with this leaf used the request's number, queues a refusal. A result of more than `bytesMax` is left out, and its
 * size is returned; otherwise 0.
 */
export function queueResultAgain(
  kept: ResultsKept,
  request: RequestId,
  leaf: Digest,
  bytesMax: number = Number.POSITIVE_INFINITY,
): number {
  const found = findResult(kept, request);
  if (found === undefined) return 0;
  const { mark, part, start, end } = found;
  const tag = tagAt(leaf, 0);
  if (mark !== markOf(tag)) queueRefusal(kept, request, leaf, "void");
  else if (end === start) queueRefusal(kept, request, leaf, "old");
  else if (end - start > bytesMax) return end - start;
  else if (part.at === undefined) queueAnswer(kept, tag, part.bytes, start, end);
  else queueAnswer(kept, tag, bytesOf(kept.memory, part, start, end), 0, end - start);
  return 0;
}

/** Queues the answer that the command with this leaf cannot take effect any more. */
export function queueRefusal(
  kept: ResultsKept,
  request: RequestId,
  leaf: Digest,
  refusal: Refusal,
  reason?: string,
): void {
  const outcome = encodeRefusal(leaf, refusal, reason);
  const written = new Uint8Array(outcome.length + resultBytesOver);
  queueAnswer(kept, tagAt(leaf, 0), written, 0, putResult(written, 0, request, nowhere, outcome));
}

/** The first four bytes of a command's tag. The state keeps them, to tell two commands of one request apart. */
function markOf(tag: number): number {
  return Math.floor(tag / 2 ** 16);
}

function queueAnswer(
  { memory, answers }: ResultsKept,
  tag: number,
  chunk: Uint8Array,
  start: number,
  end: number,
): void {
  if (memory.owed + end - start > owedBytesMax) return;
  memory.owed += end - start;
  const last = answers.at(-1);
  const fits = last !== undefined && last.tags.length < resultsPerAnswerMax && end - last.start <= answerBytesMax;
  if (fits && last.chunk === chunk && last.end === start) {
    last.end = end;
    last.tags.push(tag);
  } else answers.push({ chunk, start, end, tags: [tag] });
}

export function dropAnswers(kept: ResultsKept): void {
  for (const { start, end } of kept.answers) kept.memory.owed -= end - start;
  kept.answers = [];
  if (kept.memory.owed === 0) allowReuse(kept.memory.spare);
}

/** The results of one message. */
type Answer = { readonly runs: Run[]; bytes: number; count: number };

/** Removes the queued answers, and returns them as messages that fit into a frame. */
export function removeAnswers(kept: ResultsKept): Answer[] {
  const { answers } = kept;
  dropAnswers(kept);
  const messages: Answer[] = [];
  for (const run of answers) {
    const bytes = run.end - run.start;
    const count = run.tags.length;
    const last = messages.at(-1);
    if (last === undefined || last.bytes + bytes > answerBytesMax || last.count + count > resultsPerAnswerMax) {
      messages.push({ runs: [run], bytes, count });
      continue;
    }
    last.runs.push(run);
    last.bytes += bytes;
    last.count += count;
  }
  return messages;
}
