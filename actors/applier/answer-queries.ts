/** Answers queries between commands, and at the log index that they wait for. */
import { bindOutcome, innerQuestionOf, readResultQuestion } from "../../wire/receipt-question.ts";
import { type ClientId, type LogIndex, type Query, sameBytes } from "../../wire/types.ts";
import { encodeUsedNumbers, numbersQuestion } from "../../wire/used-numbers.ts";
import { type Post, tally } from "../mailbox.ts";
import type { State } from "./applier-state.ts";
import { addQuery, isPaused, pauseAfter, removeDue, removeReady } from "./queries.ts";
import { keptResult } from "./results-kept.ts";

/** Answers the queries for this index. Those of a client that pauses, and those that find no time now, are answered at a later index. */
export function answerDue(state: State, index: LogIndex): void {
  const { queries, io } = state;
  const end = io.now() + queriesMs;
  for (const query of removeDue(queries, index)) {
    if (io.now() >= end || isPaused(queries, query.client, io.now())) queries.ready.push(query);
    else answerQuery(state, query);
  }
}

/** The most milliseconds for queries at a time, since commands come first. */
const queriesMs = 5;

export function answerQueries(state: State): readonly Post[] {
  const { queries, io } = state;
  const startedAt = io.now();
  for (let now = startedAt; now < startedAt + queriesMs; now = io.now()) {
    const query = removeReady(queries, now);
    if (query === undefined) break;
    answerQuery(state, query);
  }
  const posts = state.answered;
  state.answered = [];
  return posts;
}

function answerQuery(state: State, { client, request, question }: Query): void {
  const { io, appliedIndex: index } = state;
  const startedAt = io.now();
  const outcome = outcomeOf(state, question, client);
  pauseAfter(state.queries, client, startedAt, io.now());
  tally(state.counters, "queries answered");
  state.answered.push(
    { to: "sender", mail: { kind: "queryResponse", client, request, index, outcome } },
    { to: "receiver", mail: { kind: "queried", client } },
  );
}

/** In memory of its own. */
function outcomeOf({ io, clients }: State, question: Uint8Array, client: ClientId): Uint8Array {
  const inner = innerQuestionOf(question);
  if (inner === undefined) return io.machine.query(question, client).slice();
  const asked = readResultQuestion(inner);
  if (asked === undefined) return bindOutcome(inner, io.machine.query(inner, client));
  const results = clients.get(asked.client)?.results;
  return bindOutcome(inner, (results && keptResult(results, asked.request)) ?? new Uint8Array());
}

export function addOrDropQuery(state: State, query: Query): readonly Post[] {
  if (sameBytes(query.question, numbersQuestion)) return [answerNumbers(state, query), doneWith(query)];
  const flaw = addQuery(state.queries, query, state.appliedIndex, state.io.now());
  if (flaw === undefined) return [];
  tally(state.counters, `queries ${flaw}`);
  return [doneWith(query)];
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
