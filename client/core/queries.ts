/**
 * Asks validators for their state, and accepts an answer that f+1 of them give for one log index, since one is honest.
 * A round asks all validators for the same index; a validator that is past it answers with its current state. If no f+1
 * agree, the next round asks for an index that all of them have yet to reach. While other queries are under way, a query first
 * asks only the f+1 validators that answered quickest, which spares the others their work.
 *
 * Those f+1 may both lag, and miss a command that another client has a result for. A *current* query therefore hears n-f validators, of
 * which one is among the f+1 that gave that result.
 *
 * Another process with this client's key may use the same number, so questions have the form whose answers name them.
 *
 * Rule  docs/internals/requests.md, Queries
 */

import { open } from "../../wire/envelope.ts";
import { queryWindow, questionBytesMax } from "../../wire/limits.ts";
import { faultyMax, receiptSignersOf } from "../../wire/quorum.ts";
import { bindOutcome, bindQuestion, innerQuestionOf } from "../../wire/receipt-question.ts";
import { signatureInput } from "../../wire/signature-input.ts";
import { beginsWith, signedPrefix } from "../../wire/signed-prefix.ts";
import { type LogIndex, type NodeId, type RequestId, sameBytes } from "../../wire/types.ts";
import type { MatchingConfig } from "./matching.ts";
import { addUsedNumbers, type Numbering, nextQueryNumber, renewNumbers } from "./numbering.ts";
import type { Emit } from "./protocol.ts";

export type Query = {
  readonly question: Uint8Array;
  /** The answer is from this log index or a later one. */
  atLeast: number;
  readonly withFrames: boolean;
  readonly isCurrent: boolean;
  /** How far ahead the next round asks. */
  margin: number;
  round: Round | undefined;
  /** The last rounds that ended while answers were missing. These still count when they come. */
  readonly earlier: Round[];
};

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

type Said = { readonly index: LogIndex; readonly outcome: Uint8Array; readonly frame: Uint8Array | undefined };

type Round = {
  readonly query: Query;
  readonly request: RequestId;
  readonly frame: Uint8Array;
  /** The first bytes of an outcome that names this round's question; undefined if it was asked in the plain form. */
  readonly head: Uint8Array | undefined;
  /** The index that it has asked for. */
  readonly asked: number;
  /** True if it has asked only the quickest validators. */
  readonly isNarrow: boolean;
  readonly said: Map<NodeId, Said>;
  /** When the next round begins. */
  end: number;
};

type QueryParts = {
  readonly config: MatchingConfig;
  readonly numbering: Numbering;
  readonly emit: Emit;
  readonly timeoutScale: number;
};

export type Queries = QueryParts & {
  /** The first bytes of an answer's frame. */
  readonly prefix: Uint8Array;
  readonly rounds: Map<RequestId, Round>;
  /** The earlier rounds of all queries. */
  readonly late: Map<RequestId, Round>;
  /** Queries beyond the window, the oldest first. */
  readonly waiting: Set<Query>;
  /** The f+1 validators that agreed first when all were last asked. */
  quickest: readonly NodeId[];
  /** After a narrow round has failed, every round asks all validators until this time. */
  wideUntil: number;
  /** The highest log index of an agreed result or answer. f+1 validators that lag could otherwise agree on an older state. */
  seenIndex: number;
};

/** Frames may be lost, and validators may have no answer: after this time all are asked again. */
const roundMs = 1000;
/** How long the last f answers may take after the others. */
const stragglerMs = 20;
/** How long the quickest validators may take before all are asked. */
const narrowMs = 200;
/** A narrow round fails while the log grows, or if a validator lies or is silent. That then delays few queries. */
const widePauseMs = 5000;
/** So an answer counts if it takes up to half a minute, at `timeoutScale` 1. */
const earlierMax = 30;
/** More entries than a cluster applies while a validator lets a query wait. */
const marginMax = 65_536;

export function createQueries(parts: QueryParts): Queries {
  const never = Number.NEGATIVE_INFINITY;
  const prefix = signedPrefix("queryResponse", parts.config.cluster);
  return {
    ...parts,
    prefix,
    rounds: new Map(),
    late: new Map(),
    waiting: new Set(),
    quickest: [],
    wideUntil: never,
    seenIndex: 0,
  };
}

export function createQuery(question: Uint8Array, atLeast = 0, withFrames = false, isCurrent = false): Query {
  return { question, atLeast, withFrames, isCurrent, margin: 0, round: undefined, earlier: [] };
}

/** Its answer will not be older than anything that this client has seen by now. */
export function addQuery(queries: Queries, query: Query): void {
  query.atLeast = Math.max(query.atLeast, queries.seenIndex);
  queries.waiting.add(query);
}

/** For a query that commands wait for: it gets the next free place in the window. */
export function addQueryFirst(queries: Queries, query: Query): void {
  const others = [...queries.waiting];
  queries.waiting.clear();
  addQuery(queries, query);
  for (const other of others) queries.waiting.add(other);
}

export function raiseSeenIndex(queries: Queries, index: number): void {
  if (index > queries.seenIndex) queries.seenIndex = index;
}

export function forgetQuery(queries: Queries, query: Query): void {
  endRound(queries, query);
  forgetEarlier(queries, query, 0);
}

function endRound(queries: Queries, query: Query): void {
  const { round } = query;
  queries.waiting.delete(query);
  query.round = undefined;
  if (round === undefined) return;
  queries.rounds.delete(round.request);
  if (round.said.size >= queries.config.validators.size) return;
  queries.late.set(round.request, round);
  query.earlier.push(round);
  forgetEarlier(queries, query, earlierMax * queries.timeoutScale);
}

function forgetEarlier({ late }: Queries, { earlier }: Query, keptMax: number): void {
  for (const { request } of earlier.splice(0, earlier.length - keptMax)) late.delete(request);
}

/** Returns whether the frame is an answer to a query, valid or not. */
export function receiveAnswer(queries: Queries, from: NodeId, frame: Uint8Array, now: number): boolean {
  const { prefix, config, rounds, numbering } = queries;
  if (!beginsWith(frame, prefix)) return false;
  const opened = open(frame, config.cluster);
  if (!opened.ok || opened.value.body.$case !== "queryResponse") return true;
  const { body, signed, signature } = opened.value;
  const { node, client, request, index, outcome } = body.value;
  const round = rounds.get(request) ?? queries.late.get(request);
  const key = config.validators.get(from);
  if (key === undefined || node !== from || client !== config.client) return true;
  if (round === undefined ? !numbering.asked.has(request) : round.said.has(from) || isForeign(round, outcome))
    return true;
  if (!config.verify(signature, signatureInput(config.hash, body.$case, signed), key)) return true;
  if (round === undefined) {
    addUsedNumbers(numbering, from, outcome);
    return true;
  }
  const said = { index, outcome: outcome.slice(), frame: round.query.withFrames ? Uint8Array.from(frame) : undefined };
  round.said.set(from, said);
  settleRound(queries, round, said, now);
  return true;
}

/** True if the outcome answers another process's question. */
function isForeign({ head }: Round, outcome: Uint8Array): boolean {
  return head !== undefined && !sameBytes(outcome.subarray(0, head.length), head);
}

/** Asks a validator whose connection has just opened. */
export function askNewcomer({ rounds, numbering }: Queries, node: NodeId): void {
  for (const round of rounds.values()) if (!round.said.has(node)) numbering.send(node, round.frame);
}

/** The configuration is new: asks the present validators. Answers that a removed one has given do not count. */
export function askAgain(queries: Queries, now: number, isAnyRemoved: boolean): void {
  queries.quickest = [];
  for (const { query } of [...queries.rounds.values()]) beginRound(queries, query, query.atLeast, now);
  if (isAnyRemoved) for (const { query } of queries.late.values()) forgetEarlier(queries, query, 0);
}

/** Begins the queries that wait. Validators drop the queries of a client beyond its window. */
export function fillWindow(queries: Queries, now: number): void {
  const { waiting, rounds, numbering, quickest, wideUntil } = queries;
  if (waiting.size === 0 || !numbering.isReady) return;
  for (const query of waiting) {
    if (rounds.size >= queryWindow) return;
    const isNarrow = !query.isCurrent && rounds.size > 0 && quickest.length > 0 && now >= wideUntil;
    beginRound(queries, query, query.atLeast, now, isNarrow);
  }
}

/** Replaces the rounds whose time is over. */
export function continueQueries(queries: Queries, now: number): void {
  if (queries.rounds.size === 0) return;
  for (const round of [...queries.rounds.values()]) if (now >= round.end) replaceRound(queries, round, now);
}

function beginRound(queries: Queries, query: Query, index: number, now: number, isNarrow = false): void {
  const { rounds, numbering } = queries;
  endRound(queries, query);
  const isBindable = innerQuestionOf(query.question) === undefined && query.question.length < questionBytesMax;
  const question = isBindable ? bindQuestion(query.question) : query.question;
  const inner = innerQuestionOf(question);
  const request = nextQueryNumber(numbering);
  const frame = numbering.query(request, index as LogIndex, question);
  const head = inner && bindOutcome(inner, new Uint8Array());
  const end = now + (isNarrow ? narrowMs : roundMs);
  query.round = { query, request, frame, head, asked: index, isNarrow, said: new Map(), end };
  rounds.set(request, query.round);
  for (const node of isNarrow ? queries.quickest : numbering.connected) numbering.send(node, frame);
}

/** Each round has a new number, since validators drop a query whose number they have seen. */
function replaceRound(queries: Queries, round: Round, now: number): void {
  const { numbering, waiting } = queries;
  const { query, said } = round;
  if (round.isNarrow) {
    if (now >= queries.wideUntil) queries.wideUntil = now + widePauseMs;
    beginRound(queries, query, query.atLeast, now);
    return;
  }
  // The next round asks for an index just ahead of one that f+1 validators, and so an honest one, have reached.
  const reachedBy = [...said.values()].map(({ index }) => index).sort((a, b) => b - a);
  const reached = reachedBy[Math.min(faultyOf(queries), reachedBy.length - 1)] ?? 0;
  // Validators may have dropped it, because another process with this client's key uses much higher numbers.
  const isUnheard = said.size <= faultyOf(queries);
  if (isUnheard && numbering.isReady) renewNumbers(numbering, now);
  // If its index never comes, it must give its place to the others.
  if (isUnheard || (reached < query.atLeast && waiting.size > 0)) {
    endRound(queries, query);
    waiting.add(query);
    return;
  }
  const spread = reached - (reachedBy.at(-1) ?? reached);
  // Too far ahead, validators give up waiting; too near, it takes another round.
  const margin = reached < round.asked ? Math.ceil(query.margin / 4) : Math.max(2 * query.margin, 2 * spread, 1);
  query.margin = Math.min(margin, marginMax);
  beginRound(queries, query, Math.max(query.atLeast, Math.min(reached + query.margin, Number.MAX_SAFE_INTEGER)), now);
}

/** Answers the query if f+1 validators agree with the newest answer; else the next round begins once enough have answered. */
function settleRound(queries: Queries, round: Round, newest: Said, now: number): void {
  const validators = queries.config.validators.size;
  const faulty = faultyOf(queries);
  const equal = [...round.said].filter(
    ([, one]) => one.index === newest.index && sameBytes(one.outcome, newest.outcome),
  );
  const needed = round.query.withFrames ? receiptSignersOf(validators) : faulty + 1;
  // Where none may lie, one may still have crashed.
  const enough = needed > faulty + 1 ? needed : validators - faulty;
  const ofOneIndex = equal.length >= needed ? { equal, index: newest.index } : undefined;
  const agreed = round.query.isCurrent ? currentAgreement(queries, round) : ofOneIndex;
  if (agreed !== undefined && agreed.index >= round.query.atLeast) finishRound(queries, round, agreed);
  else if (round !== round.query.round) return;
  else if (round.said.size >= (round.isNarrow ? faulty + 1 : validators)) replaceRound(queries, round, now);
  else if (!round.isNarrow && round.said.size >= enough) {
    round.end = now + stragglerMs;
    queries.emit({ kind: "alarm", ms: stragglerMs });
  }
}

/** Answers with the same outcome. An honest validator among them has reached `index`. */
type Agreed = { readonly equal: readonly (readonly [NodeId, Said])[]; readonly index: number };

/**
 * Finds f+1 equal outcomes that n-f validators support: each has the same outcome, or is not ahead of them. The indexes may differ, so
 * a growing log costs no further round. A client that reaches fewer validators hears all that it reaches.
 */
function currentAgreement(queries: Queries, { said }: Round): Agreed | undefined {
  const { config, numbering } = queries;
  const faulty = faultyOf(queries);
  const reachable = [...config.validators.keys()].filter((node) => numbering.connected.has(node) || said.has(node));
  const needed = Math.min(config.validators.size - faulty, numbering.isGraceOver ? reachable.length : Infinity);
  if (said.size < needed) return undefined;
  for (const { outcome } of said.values()) {
    const equal = [...said].filter(([, other]) => sameBytes(other.outcome, outcome));
    const index = equal.map(([, other]) => other.index).sort((a, b) => b - a)[faulty];
    if (index === undefined) continue;
    const behind = [...said.values()].filter((other) => other.index <= index && !sameBytes(other.outcome, outcome));
    if (equal.length + behind.length >= needed) return { equal, index };
  }
  return undefined;
}

function finishRound(queries: Queries, { query, head, isNarrow }: Round, { equal, index }: Agreed): void {
  const outcome = equal[0]?.[1].outcome ?? new Uint8Array();
  // A caller that has bound its question itself gets the outcome as it is.
  const added = innerQuestionOf(query.question) === undefined ? head : undefined;
  forgetQuery(queries, query);
  const frames = query.withFrames ? { frames: equal.flatMap(([, { frame }]) => frame ?? []) } : {};
  const nodes = equal.map(([node]) => node);
  if (!isNarrow && !query.isCurrent) queries.quickest = nodes;
  raiseSeenIndex(queries, index);
  const inner = added === undefined ? outcome : outcome.slice(added.length);
  queries.emit({ kind: "answered", query, answer: { index, outcome: inner, nodes: [...nodes], ...frames } });
}

function faultyOf({ config }: Queries): number {
  return faultyMax(config.validators.size);
}
