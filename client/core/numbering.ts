/**
 * Finds out which numbers this client has used. A process asks all validators before it numbers its first command, and again when a
 * number turns out to be used. It believes the (f+1)-th highest answer: an honest validator has seen that number or a higher one,
 * so f liars cannot raise it.
 *
 * Validators of earlier versions do not know the question. If too few answer it, numbers follow the clock.
 */
import { faultyMax } from "../../wire/quorum.ts";
import type { LogIndex, NodeId, RequestId } from "../../wire/types.ts";
import { decodeUsedNumbers, numbersQuestion, type UsedNumbers } from "../../wire/used-numbers.ts";
import { clockMicros, nextNumber } from "./next-number.ts";

type NumberingParts = {
  /** Number of present validators. */
  validators: number;
  readonly query: (request: RequestId, index: LogIndex, question: Uint8Array) => Uint8Array;
  readonly send: (node: NodeId, frame: Uint8Array) => void;
};

export type Numbering = NumberingParts & {
  readonly connected: Set<NodeId>;
  /** Validators' answers; undefined for one that does not know the question. */
  readonly answers: Map<NodeId, UsedNumbers | undefined>;
  /** Queries that asked for used numbers. */
  readonly asked: Set<RequestId>;
  /** Called once commands can be numbered. */
  waiting: (() => void)[];
  timer: NodeJS.Timeout | undefined;
  /** False while validators are asked. */
  isReady: boolean;
  /** Validators that are not connected by now may be away for long: numbering does not wait for them. */
  isGraceOver: boolean;
  /** The highest number of a command that took effect; undefined if the cluster does not say. */
  usedByCommands: number | undefined;
  /** When a command was last numbered. */
  busyAt: number;
  lastQuery: number;
  lastAsked: number;
};

/** Milliseconds to wait for answers: validators of earlier versions do not answer if the clock was set back. */
const patienceMs = 300;
/** After this many milliseconds without a command, other processes may have used many numbers. */
const restMs = 4000;

export function createNumbering(parts: NumberingParts): Numbering {
  return {
    ...parts,
    connected: new Set(),
    answers: new Map(),
    asked: new Set(),
    waiting: [],
    timer: undefined,
    isReady: false,
    isGraceOver: false,
    usedByCommands: undefined,
    busyAt: 0,
    lastQuery: 0,
    lastAsked: 0,
  };
}

/** Calls back once commands can be numbered: at once if they can be now. */
export function whenNumbered(numbering: Numbering, callback: () => void): void {
  if (numbering.isReady) callback();
  else numbering.waiting.push(callback);
}

/** The number for a new query. */
export function nextQueryNumber(numbering: Numbering): RequestId {
  const { answers, lastQuery, lastAsked } = numbering;
  // Validators that do not know the question counted its number as that of a query.
  const last = answers.size === 0 || [...answers.values()].includes(undefined) ? lastAsked : 0;
  numbering.lastQuery = nextNumber(Math.max(lastQuery, last), usedBy(numbering, "query"), clockMicros());
  return numbering.lastQuery as RequestId;
}

/** Asks all validators again; no command is numbered until they have answered. */
export function renewNumbers(numbering: Numbering): void {
  const { connected, answers, asked } = numbering;
  numbering.isReady = false;
  answers.clear();
  asked.clear();
  if (connected.size > 0) ask(numbering, connected);
}

/** To be called before commands are numbered: asks again if this process has sent none for a while. */
export function renewNumbersAfterRest(numbering: Numbering): void {
  const { isReady, usedByCommands, busyAt } = numbering;
  const now = performance.now();
  if (isReady && usedByCommands !== undefined && now - busyAt > restMs) renewNumbers(numbering);
  numbering.busyAt = now;
}

export function addNumberSource(numbering: Numbering, node: NodeId): void {
  numbering.connected.add(node);
  if (!numbering.isReady) ask(numbering, [node]);
}

export function removeNumberSource(numbering: Numbering, node: NodeId): void {
  numbering.connected.delete(node);
  finishIfAnswered(numbering);
}

export function endNumberingGrace(numbering: Numbering): void {
  numbering.isGraceOver = true;
  finishIfAnswered(numbering);
}

/** Handles a validator's answer, whose signature was checked. */
export function addUsedNumbers(numbering: Numbering, from: NodeId, outcome: Uint8Array): void {
  numbering.answers.set(from, decodeUsedNumbers(outcome));
  numbering.usedByCommands = usedBy(numbering, "command") ?? numbering.usedByCommands;
  finishIfAnswered(numbering);
}

export function stopNumbering(numbering: Numbering): void {
  clearTimeout(numbering.timer);
  numbering.waiting = [];
}

/** The highest number that an honest validator can have seen; undefined if too few report one. */
function usedBy({ answers, validators }: Numbering, kind: keyof UsedNumbers): number | undefined {
  const numbers = [...answers.values()].flatMap((one) => one?.[kind] ?? []).sort((a, b) => b - a);
  return numbers[faultyMax(validators)];
}

function ask(numbering: Numbering, nodes: Iterable<NodeId>): void {
  const { lastQuery, lastAsked, asked, query, send } = numbering;
  numbering.lastAsked = nextNumber(Math.max(lastQuery, lastAsked), undefined, clockMicros());
  const request = numbering.lastAsked as RequestId;
  asked.add(request);
  const frame = query(request, 0 as LogIndex, numbersQuestion);
  for (const node of nodes) send(node, frame);
  numbering.timer ??= setTimeout(finish, patienceMs, numbering);
}

function finishIfAnswered(numbering: Numbering): void {
  const { answers, connected, validators, isReady, isGraceOver } = numbering;
  const haveAllAnswered = isGraceOver && connected.size > 0 && [...connected].every((node) => answers.has(node));
  if (!isReady && (answers.size >= validators - faultyMax(validators) || haveAllAnswered)) finish(numbering);
}

function finish(numbering: Numbering): void {
  clearTimeout(numbering.timer);
  numbering.timer = undefined;
  numbering.isReady = true;
  numbering.busyAt = performance.now();
  const callbacks = numbering.waiting;
  numbering.waiting = [];
  for (const callback of callbacks) callback();
}
