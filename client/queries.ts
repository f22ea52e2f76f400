/**
 * Asks validators for their state, and accepts an answer that f+1 of them give for one log index, since one is honest.
 * A round asks all validators for the same index; a validator that is past it answers with its current state. If no f+1
 * agree, the next round asks for an index that all of them have yet to reach. While other queries are under way, a query first
 * asks only the f+1 validators that answered quickest, which spares the others their work.
 *
 * Rule  docs/internals/requests.md, Queries
 */

import { open } from "../wire/envelope.ts";
import { queryWindow } from "../wire/limits.ts";
import { faultyMax, receiptSignersOf } from "../wire/quorum.ts";
import { signatureInput } from "../wire/signature-input.ts";
import { beginsWith, signedPrefix } from "../wire/signed-prefix.ts";
import { type LogIndex, type NodeId, type RequestId, sameBytes } from "../wire/types.ts";
import type { MatchingConfig } from "./core/matching.ts";

/** An answer that f+1 validators agree on. */
export type Answer = {
  /** The last log entry that had taken effect. */
  readonly index: number;
  /** In memory of its own. */
  readonly outcome: Uint8Array;
  /** The validators that agree. */
  readonly nodes: readonly number[];
  /** Their signed answers, with `withFrames`. */
  readonly frames?: readonly Uint8Array[];
};

export type AskOptions = {
  /** The answer is from this log index or a later one. With a receipt's index, it shows what that command did. */
  readonly atLeast?: number;
  /** Ends the waiting: the promise rejects with the signal's reason. */
  readonly signal?: AbortSignal;
  readonly withFrames?: boolean;
};

/** The numbers of queries, and the answers to questions for used numbers, which are queries too. */
type QueryNumbers = {
  next(): RequestId;
  /** Calls back once queries can be numbered. */
  whenReady(callback: () => void): void;
  /** Whether this query asked for used numbers. */
  hasAsked(request: RequestId): boolean;
  addAnswer(from: NodeId, outcome: Uint8Array): void;
};

type QueryParts = {
  readonly config: MatchingConfig;
  /** The signed frame of a query. */
  readonly query: (request: RequestId, index: LogIndex, question: Uint8Array) => Uint8Array;
  /** To one validator, or to every validator that is connected. */
  readonly send: (frame: Uint8Array, node?: NodeId) => void;
  readonly numbers: QueryNumbers;
};

type Said = { readonly index: LogIndex; readonly outcome: Uint8Array; readonly frame: Uint8Array | undefined };

type Round = {
  readonly question: Uint8Array;
  readonly atLeast: number;
  readonly withFrames: boolean;
  request: RequestId;
  frame: Uint8Array;
  readonly said: Map<NodeId, Said>;
  /** The index that this round has asked for. */
  asked: number;
  /** True if it has asked only the quickest validators. */
  isNarrow: boolean;
  /** How far ahead the next round asks. */
  margin: number;
  timer: NodeJS.Timeout | undefined;
  readonly resolve: (answer: Answer) => void;
  readonly reject: (reason: unknown) => void;
};

export type Queries = QueryParts & {
  /** The first bytes of an answer's frame. */
  readonly prefix: Uint8Array;
  readonly rounds: Map<RequestId, Round>;
  /** Queries beyond the window, the oldest first. */
  readonly waiting: Set<Round>;
  /** The f+1 validators that agreed first when all were last asked. */
  quickest: readonly NodeId[];
  /** Runs after a narrow round has failed: until then, every round asks all validators. */
  widePause: NodeJS.Timeout | undefined;
  stopReason: Error | undefined;
};

/** Frames may be lost, and validators may have no answer: after this time all are asked again. */
const roundMs = 1000;
/** How long the last f answers may take after the others. */
const stragglerMs = 20;
/** How long the quickest validators may take before all are asked. */
const narrowMs = 200;
/** A narrow round fails while the log grows, or if a validator lies or is silent. That then delays few queries. */
const widePauseMs = 5000;
/** More entries than a cluster applies while a validator lets a query wait. */
const marginMax = 65_536;

export function createQueries(parts: QueryParts): Queries {
  const prefix = signedPrefix("queryResponse", parts.config.cluster);
  return {
    ...parts,
    prefix,
    rounds: new Map(),
    waiting: new Set(),
    quickest: [],
    widePause: undefined,
    stopReason: undefined,
  };
}

/** Resolves once f+1 validators agree on an answer; rejects with the signal's reason. */
export function ask(
  queries: Queries,
  question: Uint8Array,
  { atLeast = 0, signal, withFrames = false }: AskOptions,
): Promise<Answer> {
  if (queries.stopReason !== undefined) return Promise.reject(queries.stopReason);
  if (signal?.aborted === true) return Promise.reject(signal.reason);
  const { promise, resolve, reject } = Promise.withResolvers<Answer>();
  const round: Round = {
    question,
    atLeast,
    withFrames,
    request: 0 as RequestId,
    frame: question,
    said: new Map(),
    asked: 0,
    isNarrow: false,
    margin: 0,
    timer: undefined,
    resolve,
    reject,
  };
  const onAbort = () => {
    queries.waiting.delete(round);
    endRound(queries, round);
    fillWindow(queries);
    reject(signal?.reason);
  };
  signal?.addEventListener("abort", onAbort, { once: true });
  queries.waiting.add(round);
  fillWindow(queries);
  return promise.finally(() => signal?.removeEventListener("abort", onAbort));
}

/** Returns whether the frame is an answer to a query, valid or not. */
export function receiveAnswer(queries: Queries, from: NodeId, frame: Uint8Array): boolean {
  const { prefix, config, rounds, numbers } = queries;
  if (!beginsWith(frame, prefix)) return false;
  const opened = open(frame, config.cluster);
  if (!opened.ok || opened.value.body.$case !== "queryResponse") return true;
  const { body, signed, signature } = opened.value;
  const { node, client, request, index, outcome } = body.value;
  const round = rounds.get(request);
  const key = config.validators.get(from);
  if (key === undefined || node !== from || client !== config.client) return true;
  if (round === undefined ? !numbers.hasAsked(request) : round.said.has(from)) return true;
  if (!config.verify(signature, signatureInput(config.hash, body.$case, signed), key)) return true;
  if (round === undefined) {
    numbers.addAnswer(from, outcome);
    return true;
  }
  const said = { index, outcome: outcome.slice(), frame: round.withFrames ? Uint8Array.from(frame) : undefined };
  round.said.set(from, said);
  settleRound(queries, round, said);
  return true;
}

/** Asks a validator whose connection has just opened. */
export function askNewcomer({ rounds, send }: Queries, node: NodeId): void {
  for (const round of rounds.values()) if (!round.said.has(node)) send(round.frame, node);
}

/** The validators have changed: asks the present ones, since answers of removed ones do not count. */
export function askAgain(queries: Queries): void {
  queries.quickest = [];
  for (const round of [...queries.rounds.values()]) beginRound(queries, round, round.atLeast);
}

/** Rejects all queries under way, and accepts no more. */
export function stopQueries(queries: Queries, reason: Error = new Error("the client is closed")): void {
  queries.stopReason ??= reason;
  clearTimeout(queries.widePause);
  for (const round of [...queries.rounds.values(), ...queries.waiting]) {
    clearTimeout(round.timer);
    round.reject(reason);
  }
  queries.rounds.clear();
  queries.waiting.clear();
}

/** Validators drop the queries of a client beyond its window. */
function fillWindow(queries: Queries): void {
  const { waiting, rounds, numbers } = queries;
  if (waiting.size === 0) return;
  numbers.whenReady(() => {
    for (const round of waiting) {
      if (rounds.size >= queryWindow) return;
      waiting.delete(round);
      const isNarrow = rounds.size > 0 && queries.quickest.length > 0 && queries.widePause === undefined;
      beginRound(queries, round, round.atLeast, isNarrow);
    }
  });
}

function beginRound(queries: Queries, round: Round, index: number, isNarrow = false): void {
  const { rounds, numbers, query, send } = queries;
  endRound(queries, round);
  round.request = numbers.next();
  round.asked = index;
  round.isNarrow = isNarrow;
  round.said.clear();
  round.frame = query(round.request, index as LogIndex, round.question);
  rounds.set(round.request, round);
  round.timer = setTimeout(isNarrow ? widenRound : beginNextRound, isNarrow ? narrowMs : roundMs, queries, round);
  if (isNarrow) for (const node of queries.quickest) send(round.frame, node);
  else send(round.frame);
}

/** Under a new number, since validators drop a query whose number is below one that they have seen. */
function widenRound(queries: Queries, round: Round): void {
  queries.widePause ??= setTimeout(() => {
    queries.widePause = undefined;
  }, widePauseMs).unref();
  beginRound(queries, round, round.atLeast);
}

/** Asks for an index just ahead of one that f+1 validators, and so an honest one, have reached. */
function beginNextRound(queries: Queries, round: Round): void {
  const reachedBy = [...round.said.values()].map(({ index }) => index).sort((a, b) => b - a);
  const reached = reachedBy[Math.min(faultyOf(queries), reachedBy.length - 1)] ?? 0;
  if (reached < round.atLeast && queries.waiting.size > 0) {
    // Its index may never come, so it gives its place to the others.
    endRound(queries, round);
    queries.waiting.add(round);
    fillWindow(queries);
    return;
  }
  const spread = reached - (reachedBy.at(-1) ?? reached);
  // Too far ahead, validators give up waiting; too near, it takes another round.
  round.margin = reached < round.asked ? Math.ceil(round.margin / 4) : Math.max(2 * round.margin, 2 * spread, 1);
  round.margin = Math.min(round.margin, marginMax);
  const ahead = reachedBy.length === 0 ? 0 : Math.min(reached + round.margin, Number.MAX_SAFE_INTEGER);
  beginRound(queries, round, Math.max(round.atLeast, ahead));
}

function endRound({ rounds }: Queries, round: Round): void {
  clearTimeout(round.timer);
  rounds.delete(round.request);
}

/** Resolves the round if f+1 validators agree with the newest answer; else the next round begins once enough have answered. */
function settleRound(queries: Queries, round: Round, newest: Said): void {
  const validators = queries.config.validators.size;
  const faulty = faultyOf(queries);
  const equal = [...round.said].filter(
    ([, one]) => one.index === newest.index && sameBytes(one.outcome, newest.outcome),
  );
  const needed = round.withFrames ? receiptSignersOf(validators) : faulty + 1;
  if (equal.length >= needed && newest.index >= round.atLeast) {
    endRound(queries, round);
    const frames = round.withFrames ? { frames: equal.flatMap(([, { frame }]) => frame ?? []) } : {};
    const nodes = equal.map(([node]) => node);
    if (!round.isNarrow) queries.quickest = nodes;
    round.resolve({ index: newest.index, outcome: newest.outcome, nodes: [...nodes], ...frames });
    fillWindow(queries);
    return;
  }
  if (round.isNarrow) {
    if (round.said.size > faulty) widenRound(queries, round);
    return;
  }
  // Where none may lie, one may still have crashed.
  if (round.said.size < (needed > faulty + 1 ? needed : validators - faulty)) return;
  clearTimeout(round.timer);
  round.timer = setTimeout(beginNextRound, round.said.size < validators ? stragglerMs : 0, queries, round);
}

function faultyOf({ config }: Queries): number {
  return faultyMax(config.validators.size);
}
