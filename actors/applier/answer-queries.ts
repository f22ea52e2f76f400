/** Answers queries between commands, and at the log index that they wait for. */
import { encodeMembersIndex, membersQuestion } from "../../wire/members-question.ts";
import { bindOutcome, innerQuestionOf, readResultQuestion } from "../../wire/receipt-question.ts";
import { type ClientId, type LogIndex, type Query, sameBytes } from "../../wire/types.ts";
import { encodeUsedNumbers, numbersQuestion } from "../../wire/used-numbers.ts";
import { type Post, tally } from "../mailbox.ts";
import type { QueryLimit, State, StateMachine } from "./applier-state.ts";
import { mayAnswer } from "./disagreement.ts";
import { addQuery, comesAgain, isLong, isPaused, pauseAfter, releaseLate, removeDue } from "./queries.ts";
import { keptResult } from "./results-kept.ts";

type Answer = {
  readonly query: Query;
  readonly outcome: Uint8Array;
  readonly startedAt: number;
  readonly endedAt: number;
};

/** A time limit may stop a turn at any point. So a turn writes only to this, and the applier's state changes afterwards. */
type Turn = {
  readonly answers: Answer[];
  /** The query that began last. */
  begun: Pick<Answer, "query" | "startedAt"> | undefined;
};

/** The most milliseconds for queries at a time, since commands come first. */
const queriesMs = 5;

/** Answers the queries for this index. Those of a client that pauses, and those that find no time now, are answered at a later index. */
export function answerDue(state: State, index: LogIndex): void {
  state.queries.ready.push(...answerSome(state, removeDue(state.queries, index)));
}

export function answerQueries(state: State): readonly Post[] {
  const { queries, io } = state;
  releaseLate(queries, io.now());
  if (queries.ready.length > 0) queries.ready = answerSome(state, queries.ready);
  const posts = state.answered;
  state.answered = [];
  return posts;
}

/** Returns the queries that still wait. Those that need a time limit get a turn of their own, under one limit. */
function answerSome(state: State, waiting: readonly Query[]): Query[] {
  const { queryLimit } = state.io.machine;
  const isCovered = ({ question }: Query): boolean =>
    queryLimit?.covers(innerQuestionOf(question) ?? question) === true;
  const { covered = [], others = [] } = Object.groupBy(waiting, (query) => (isCovered(query) ? "covered" : "others"));
  const answered = new Set([...answerTurn(state, others), ...answerTurn(state, covered, queryLimit)]);
  const now = state.io.now();
  const { dropped = [], left = [] } = Object.groupBy(
    waiting.filter((query) => !answered.has(query)),
    (query) => (comesAgain(state.queries, query, now) ? "dropped" : "left"),
  );
  for (const query of dropped) state.answered.push(drop(state, query, "dropped"));
  return left;
}

/** Returns the queries that it has answered. */
function answerTurn(state: State, waiting: readonly Query[], limit?: QueryLimit): Query[] {
  const now = state.io.now();
  const queries = waiting.filter(({ client }) => !isPaused(state.queries, client, now));
  if (queries.length === 0) return [];
  const turn: Turn = { answers: [], begun: undefined };
  const run = (): void => runTurn(state, queries, turn);
  if (limit === undefined) run();
  const isSpared = limit?.run(run) === "spared";
  const { answers, begun } = turn;
  // The limit has stopped this query. Asking again gives the machine's refusal, and the client pauses for the whole time.
  if (begun !== undefined && begun.query !== answers.at(-1)?.query)
    answers.push(answerOf(state, isSpared ? { ...begun, startedAt: state.io.now() } : begun));
  const repeats = answers.flatMap((answer) => repeatsOf(answer, queries));
  for (const { query, startedAt, endedAt } of answers) pauseAfter(state.queries, query.client, startedAt, endedAt);
  for (const answer of [...answers, ...repeats]) postAnswer(state, answer);
  return [...answers, ...repeats].map(({ query }) => query);
}

/** A long query is its client's last one in a turn. Its outcome also answers the later ones with the same question. */
function repeatsOf(answer: Answer, queries: readonly Query[]): Answer[] {
  const { query: first, outcome, startedAt, endedAt } = answer;
  if (!isLong(endedAt - startedAt)) return [];
  return queries
    .slice(queries.indexOf(first) + 1)
    .filter(({ client, question }) => client === first.client && sameBytes(question, first.question))
    .map((query) => ({ ...answer, query, outcome: outcome.slice() }));
}

function runTurn(state: State, queries: readonly Query[], turn: Turn): void {
  const { io } = state;
  const end = io.now() + queriesMs;
  const pausing = new Set<ClientId>();
  for (const query of queries) {
    if (pausing.has(query.client)) continue;
    turn.begun = { query, startedAt: io.now() };
    const answer = answerOf(state, turn.begun);
    turn.answers.push(answer);
    if (answer.endedAt >= end) return;
    if (isLong(answer.endedAt - answer.startedAt)) pausing.add(query.client);
  }
}

function answerOf(state: State, { query, startedAt }: Pick<Answer, "query" | "startedAt">): Answer {
  const outcome = outcomeOf(state, query.question, query.client);
  return { query, outcome, startedAt, endedAt: state.io.now() };
}

function postAnswer(state: State, { query, outcome }: Answer): void {
  const { client, request } = query;
  if (!mayAnswer(state.comparisons, client) && !sameBytes(query.question, membersQuestion)) {
    state.answered.push(doneWith(query));
    return;
  }
  tally(state.counters, "queries answered");
  state.answered.push(
    { to: "sender", mail: { kind: "queryResponse", client, request, index: state.appliedIndex, outcome } },
    doneWith(query),
  );
}

/** In memory of its own. */
function outcomeOf({ io, clients }: State, question: Uint8Array, client: ClientId): Uint8Array {
  const inner = innerQuestionOf(question);
  if (inner === undefined) return stateOutcomeOf(io.machine, question, client).slice();
  const asked = readResultQuestion(inner);
  if (asked === undefined) return bindOutcome(inner, stateOutcomeOf(io.machine, inner, client));
  const results = clients.get(asked.client)?.results;
  return bindOutcome(inner, (results && keptResult(results, asked.request)) ?? new Uint8Array());
}

function stateOutcomeOf(machine: StateMachine, question: Uint8Array, client: ClientId): Uint8Array {
  const configuration = sameBytes(question, membersQuestion) ? machine.configuration?.() : undefined;
  return configuration === undefined ? machine.query(question, client) : encodeMembersIndex(configuration.index);
}

export function addOrDropQuery(state: State, query: Query): readonly Post[] {
  if (sameBytes(query.question, numbersQuestion)) return [answerNumbers(state, query), doneWith(query)];
  const flaw = addQuery(state.queries, query, state.appliedIndex, state.io.now());
  return flaw === undefined ? [] : [drop(state, query, flaw)];
}

function drop(state: State, query: Query, reason: string): Post {
  tally(state.counters, `queries ${reason}`);
  return doneWith(query);
}

function doneWith({ client }: Query): Post {
  return { to: "receiver", mail: { kind: "queried", client } };
}

/** Answers whatever the query's own number is, since the client asks which numbers are free. */
function answerNumbers({ clients, queries, appliedIndex: index }: State, { client, request }: Query): Post {
  const command = clients.get(client)?.window.highest ?? 0;
  const outcome = encodeUsedNumbers({ command, query: queries.highestOf.get(client)?.at(-1) ?? 0 });
  return { to: "sender", mail: { kind: "queryResponse", client, request, index, outcome } };
}
