/**
 * Finds out which numbers this client has used. A process asks all validators before it numbers its first command, and again when a
 * number turns out to be used. It believes the (f+1)-th highest answer: an honest validator has seen that number or a higher one,
 * so f liars cannot raise it.
 *
 * If too few validators answer, as during an outage, numbers follow the clock.
 */
import { faultyMax } from "../../wire/quorum.ts";
import type { LogIndex, NodeId, RequestId } from "../../wire/types.ts";
import { decodeUsedNumbers, numbersQuestion, type UsedNumbers } from "../../wire/used-numbers.ts";
import { nextNumber } from "./next-number.ts";

type NumberingParts = {
  /** The present validators. */
  readonly validators: ReadonlyMap<NodeId, unknown>;
  readonly connected: ReadonlySet<NodeId>;
  /** The signed frame of a query. */
  readonly query: (request: RequestId, index: LogIndex, question: Uint8Array) => Uint8Array;
  readonly send: (node: NodeId, frame: Uint8Array) => void;
  /** Microseconds since 1970. */
  readonly clockMicros: () => number;
  readonly restMs: number;
};

export type Numbering = NumberingParts & {
  /** Validators' answers; undefined for one that does not know the question. */
  readonly answers: Map<NodeId, UsedNumbers | undefined>;
  /** Queries that asked for used numbers. */
  readonly asked: Set<RequestId>;
  /** When the wait for answers ends; undefined until a validator is asked. */
  waitEnd: number | undefined;
  /** False while validators are asked. */
  isReady: boolean;
  /** Validators that are not connected by now may be away for long: numbering does not wait for them. */
  isGraceOver: boolean;
  /** The highest number of a command that took effect; undefined if the cluster does not say. */
  usedByCommands: number | undefined;
  /** When a command was last numbered or answered. */
  busyAt: number;
  lastQuery: number;
  lastAsked: number;
};

/** Milliseconds to wait for answers: a first command must not wait long for validators that are down. */
const patienceMs = 300;
/** After this many milliseconds without a command, other processes may have used many numbers; at `timeoutScale` 1. */
export const restMs = 4000;

export function createNumbering(parts: NumberingParts): Numbering {
  return {
    ...parts,
    answers: new Map(),
    asked: new Set(),
    waitEnd: undefined,
    isReady: false,
    isGraceOver: false,
    usedByCommands: undefined,
    busyAt: 0,
    lastQuery: 0,
    lastAsked: 0,
  };
}

/** The number for a new query. */
export function nextQueryNumber(numbering: Numbering): RequestId {
  const { answers, lastQuery, lastAsked, clockMicros } = numbering;
  // Validators that do not know the question counted its number as that of a query.
  const last = answers.size === 0 || [...answers.values()].includes(undefined) ? lastAsked : 0;
  numbering.lastQuery = nextNumber(Math.max(lastQuery, last), usedBy(numbering, "query"), clockMicros());
  return numbering.lastQuery as RequestId;
}

/** Asks all validators again; no command is numbered until they have answered. */
export function renewNumbers(numbering: Numbering, now: number): void {
  const { connected, answers, asked } = numbering;
  numbering.isReady = false;
  answers.clear();
  asked.clear();
  if (connected.size > 0) ask(numbering, connected, now);
}

/** To be called before commands are numbered: asks again if this process has sent none for a while. */
export function renewNumbersAfterRest(numbering: Numbering, now: number): void {
  const { isReady, usedByCommands, busyAt } = numbering;
  if (isReady && usedByCommands !== undefined && now - busyAt > numbering.restMs) renewNumbers(numbering, now);
  numbering.busyAt = now;
}

/**
 * Waiting for a slow answer is no rest: asking all validators after each would add to their load. A very late answer may be an old one,
 * and shows nothing about the numbers in use.
 */
export function countAnswer(numbering: Numbering, sentAt: number, now: number): void {
  numbering.busyAt = Math.max(numbering.busyAt, Math.min(now, sentAt + numbering.restMs));
}

/** A connection to this node has opened. */
export function addNumberSource(numbering: Numbering, node: NodeId, now: number): void {
  if (!numbering.isReady) ask(numbering, [node], now);
}

export function endNumberingGrace(numbering: Numbering): void {
  numbering.isGraceOver = true;
}

/** Handles a validator's answer, whose signature was checked. */
export function addUsedNumbers(numbering: Numbering, from: NodeId, outcome: Uint8Array): void {
  numbering.answers.set(from, decodeUsedNumbers(outcome));
  numbering.usedByCommands = usedBy(numbering, "command") ?? numbering.usedByCommands;
}

/** Ends the asking if enough validators have answered, or the wait is over. True if it ends now. */
export function finishNumbering(numbering: Numbering, now: number): boolean {
  const { answers, connected, validators, isReady, isGraceOver, waitEnd = Number.POSITIVE_INFINITY } = numbering;
  if (isReady) return false;
  const haveAllAnswered = isGraceOver && connected.size > 0 && [...connected].every((node) => answers.has(node));
  if (answers.size < validators.size - faultyMax(validators.size) && !haveAllAnswered && now < waitEnd) return false;
  numbering.waitEnd = undefined;
  numbering.isReady = true;
  numbering.busyAt = now;
  return true;
}

/** The highest number that an honest validator can have seen; undefined if too few report one. */
function usedBy({ answers, validators }: Numbering, kind: keyof UsedNumbers): number | undefined {
  const numbers = [...answers.values()].flatMap((one) => one?.[kind] ?? []).sort((a, b) => b - a);
  return numbers[faultyMax(validators.size)];
}

function ask(numbering: Numbering, nodes: Iterable<NodeId>, now: number): void {
  const { lastQuery, lastAsked, asked, query, send, clockMicros } = numbering;
  numbering.lastAsked = nextNumber(Math.max(lastQuery, lastAsked), undefined, clockMicros());
  const request = numbering.lastAsked as RequestId;
  asked.add(request);
  const frame = query(request, 0 as LogIndex, numbersQuestion);
  for (const node of nodes) send(node, frame);
  numbering.waitEnd ??= now + patienceMs;
}
