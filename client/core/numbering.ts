/**
 * Finds out which numbers this client has used. A process asks all validators before it numbers its first command, and again when a
 * number turns out to be used. It believes the (f+1)-th highest answer: an honest validator has seen that number or a higher one,
 * so f liars cannot raise it.
 *
 * Rule  no command or query is numbered before the answers prove a number, however late they are. A guess from a wrong
 *       clock would move the client's request window for good.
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
  readonly patienceMs: number;
  /** The time without a proof after which the question is repeated. */
  readonly repeatMs: number;
};

/** The highest numbers that a validator has reported since the asking began, and the lowest for commands. */
type Reported = UsedNumbers & { readonly lowestCommand: number };

export type Numbering = NumberingParts & {
  readonly answers: Map<NodeId, Reported>;
  /** Queries that asked for used numbers. */
  readonly asked: Set<RequestId>;
  /** When the wait for n-f answers ends, and when the question is repeated; undefined until a validator is asked. */
  waitEnd: number | undefined;
  repeatAt: number | undefined;
  /** False while validators are asked. */
  isReady: boolean;
  /** Validators that are not connected by now may be away for long: numbering does not wait for them. */
  isGraceOver: boolean;
  /** The highest numbers in use, by the latest f+1 or more answers. */
  used: UsedNumbers;
  /** When a command was last numbered or answered. */
  busyAt: number;
  lastQuery: number;
  lastAsked: number;
};

/** The wait for n-f answers if fewer prove a number, at `timeoutScale` 1: the other validators may be down. */
export const patienceMs = 300;
/** After this many milliseconds without a command, other processes may have used many numbers; at `timeoutScale` 1. */
export const restMs = 4000;

export function createNumbering(parts: NumberingParts): Numbering {
  return {
    ...parts,
    answers: new Map(),
    asked: new Set(),
    waitEnd: undefined,
    repeatAt: undefined,
    isReady: false,
    isGraceOver: false,
    used: { command: 0, query: 0 },
    busyAt: 0,
    lastQuery: 0,
    lastAsked: 0,
  };
}

/** The number for a new query. */
export function nextQueryNumber(numbering: Numbering): RequestId {
  const { lastQuery, used, clockMicros } = numbering;
  numbering.lastQuery = nextNumber(lastQuery, used.query, clockMicros());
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
  const { isReady, busyAt } = numbering;
  if (isReady && now - busyAt > numbering.restMs) renewNumbers(numbering, now);
  numbering.busyAt = now;
}

/**
 * Waiting for a slow answer is no rest: asking all validators after each would add to their load. A very late answer may be an old one,
 * and shows nothing about the numbers in use.
 */
export function countAnswer(numbering: Numbering, sentAt: number, now: number): void {
  numbering.busyAt = Math.max(numbering.busyAt, Math.min(now, sentAt + numbering.restMs));
}

/** A validator or its key is gone, so answers that have come may no longer count. */
export function distrustAnswers(numbering: Numbering, now: number): void {
  if (!numbering.isReady) renewNumbers(numbering, now);
}

/** A connection to this node has opened. */
export function addNumberSource(numbering: Numbering, node: NodeId, now: number): void {
  if (!numbering.isReady) ask(numbering, [node], now);
}

/** True if the question or its answers may be lost, or the answers have contradicted each other. */
export function isQuestionDue({ repeatAt = Number.POSITIVE_INFINITY }: Numbering, now: number): boolean {
  return now >= repeatAt;
}

/** Answers to the earlier questions still count: they may only be late. */
export function repeatQuestion(numbering: Numbering, now: number): void {
  numbering.repeatAt = undefined;
  if (numbering.connected.size > 0) ask(numbering, numbering.connected, now);
}

export function endNumberingGrace(numbering: Numbering): void {
  numbering.isGraceOver = true;
}

/** Handles a validator's answer, whose signature was checked. */
export function addUsedNumbers(numbering: Numbering, from: NodeId, outcome: Uint8Array): void {
  const answer = decodeUsedNumbers(outcome);
  if (answer === undefined) return;
  const earlier = numbering.answers.get(from) ?? { ...answer, lowestCommand: answer.command };
  numbering.answers.set(from, {
    command: Math.max(earlier.command, answer.command),
    query: Math.max(earlier.query, answer.query),
    lowestCommand: Math.min(earlier.lowestCommand, answer.command),
  });
  const command = usedBy(numbering, "command");
  const query = usedBy(numbering, "query");
  if (command !== undefined && query !== undefined) numbering.used = { command, query };
}

/** Ends the asking if the answers prove a number, and no further ones are worth a wait. True if it ends now. */
export function finishNumbering(numbering: Numbering, now: number): boolean {
  const { answers, connected, validators, isReady, isGraceOver, waitEnd = Number.POSITIVE_INFINITY } = numbering;
  if (isReady || !isProven(numbering)) return false;
  const haveAllAnswered = isGraceOver && connected.size > 0 && [...connected].every((node) => answers.has(node));
  if (answers.size < validators.size - faultyMax(validators.size) && !haveAllAnswered && now < waitEnd) return false;
  numbering.waitEnd = undefined;
  numbering.repeatAt = undefined;
  numbering.isReady = true;
  numbering.busyAt = now;
  return true;
}

/**
 * True if liars cannot have lowered the number for commands either: f+1 validators, and so an honest one, have reported
 * no higher one. That holds for any 2f+1 answers, and for f+1 equal ones. Earlier answers count too, since the latest
 * ones may never be equal while another process uses the key. A low number for queries costs only a repeat.
 */
function isProven({ answers, validators, used }: Numbering): boolean {
  const notHigher = [...answers.values()].filter(({ lowestCommand }) => lowestCommand <= used.command);
  return notHigher.length > faultyMax(validators.size);
}

/** The highest number that an honest validator can have seen; undefined if too few report one. */
function usedBy({ answers, validators }: Numbering, kind: keyof UsedNumbers): number | undefined {
  const numbers = [...answers.values()].map((answer) => answer[kind]).sort((a, b) => b - a);
  return numbers[faultyMax(validators.size)];
}

function ask(numbering: Numbering, nodes: Iterable<NodeId>, now: number): void {
  const { lastQuery, lastAsked, asked, query, send, clockMicros } = numbering;
  // Validators do not count this number as used. The clock only keeps it apart from those of earlier processes.
  numbering.lastAsked = Math.max(lastQuery + 1, lastAsked + 1, clockMicros());
  const request = numbering.lastAsked as RequestId;
  asked.add(request);
  const frame = query(request, 0 as LogIndex, numbersQuestion);
  for (const node of nodes) send(node, frame);
  numbering.waitEnd ??= now + numbering.patienceMs;
  numbering.repeatAt ??= now + numbering.repeatMs;
}
