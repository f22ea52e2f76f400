/** Queries at the applier: answered once, at the log index that they name or after a timeout, and never before commands. */

import test from "ava";
import { numbersMax, waitMs } from "../../actors/applier/queries.ts";
import { receive, type State, start } from "../../actors/applier.ts";
import type { Post } from "../../actors/mailbox.ts";
import { emptyColumns, type Segment } from "../../wire/entries.ts";
import type { ClientId, LogIndex, RequestId } from "../../wire/types.ts";
import { decodeUsedNumbers, numbersQuestion } from "../../wire/used-numbers.ts";
import { bodyOf } from "../wire/bodies.ts";
import { echoMachine, idleIo } from "./echo-machine.ts";

/** A bench with a clock; each answer takes `tookMs`. */
function bench(tookMs = 0) {
  const echo = echoMachine();
  const clock = { now: 1000, later: [] as number[] };
  const query = (question: Uint8Array): Uint8Array => {
    clock.now += tookMs;
    return echo.query(question);
  };
  const machine = { ...echo, query };
  const io = { ...idleIo, machine, now: () => clock.now, later: (ms: number) => clock.later.push(ms) };
  const state = start({ checkpointEvery: 1_000_000 }, io);
  return { state, clock };
}

function segment(first: number, count: number): Segment {
  const columns = emptyColumns(count);
  for (let row = 0; row < count; row++) {
    columns.clients[row] = 7;
    columns.requests[row] = first + row;
  }
  const entries = { count, data: new Uint8Array(0), ...columns };
  return { first: first as LogIndex, entries, hashes: new Uint8Array(count * 32) };
}

const ask = (state: State, client: number, request: number, index: number): void => {
  const query = {
    client: client as ClientId,
    request: request as RequestId,
    index: index as LogIndex,
    question: Uint8Array.of(request),
  };
  receive(state, { kind: "query", query });
};

const apply = (state: State, first: number, count: number): readonly Post[] =>
  receive(state, { kind: "apply", segments: [segment(first, count)] });

/** Client, request, index, and the machine's answer: its number of commands, and the question. */
const answers = (state: State): string[] =>
  receive(state, { kind: "drained" }).flatMap(({ to, mail }) =>
    mail.kind === "queryResponse"
      ? [`${to}: ${mail.client} ${mail.request} at ${mail.index}: ${[...mail.outcome].join(",")}`]
      : [],
  );

test("a query for a past index is answered at once, with the current index", (t) => {
  const { state } = bench();
  apply(state, 1, 5);
  ask(state, 7, 1, 0);
  ask(state, 8, 1, 5);
  ask(state, 8, 2, 3);
  t.deepEqual(answers(state), ["sender: 7 1 at 5: 5,1", "sender: 8 1 at 5: 5,1", "sender: 8 2 at 5: 5,2"]);
  t.deepEqual(answers(state), []);
});

test("a query for a future index is answered exactly there, even inside a batch", (t) => {
  const { state, clock } = bench();
  apply(state, 1, 5);
  ask(state, 7, 1, 8);
  ask(state, 8, 1, 7);
  t.deepEqual(answers(state), []);
  t.deepEqual(clock.later, [waitMs]);
  apply(state, 6, 10);
  t.deepEqual(answers(state), ["sender: 8 1 at 7: 7,1", "sender: 7 1 at 8: 8,1"]);
  t.is(state.counters["queries answered"], 2);
});

test("a query for an index that is not reached expires", (t) => {
  const { state, clock } = bench();
  apply(state, 1, 5);
  ask(state, 7, 1, 1_000_000);
  clock.now += waitMs - 1;
  t.deepEqual(answers(state), []);
  clock.now += 1;
  receive(state, { kind: "later" });
  t.deepEqual(answers(state), ["sender: 7 1 at 5: 5,1"]);
  apply(state, 6, 1);
  t.deepEqual(answers(state), []);
});

test("the receiver learns once that a query is finished", (t) => {
  const { state } = bench();
  const done = (posts: readonly Post[]): number => posts.filter(({ mail }) => mail.kind === "queried").length;
  ask(state, 7, 1, 0);
  ask(state, 7, 2, 3);
  t.is(done(receive(state, { kind: "drained" })), 1);
  apply(state, 1, 3);
  t.is(done(receive(state, { kind: "drained" })), 1);
  const again = { ...bodyOf("query").value, client: 7 as ClientId, request: 2 as RequestId };
  t.is(done(receive(state, { kind: "query", query: again })), 1);
});

test("a replayed query is not answered again", (t) => {
  const { state } = bench();
  ask(state, 7, 5, 0);
  ask(state, 7, 5, 0);
  ask(state, 7, 4, 0);
  ask(state, 7, 4, 0);
  ask(state, 8, 4, 0);
  t.deepEqual(answers(state), ["sender: 7 5 at 0: 0,5", "sender: 7 4 at 0: 0,4", "sender: 8 4 at 0: 0,4"]);
  t.is(state.counters["queries repeated"], 2);
});

test("a query below all numbers that are remembered counts as a replay", (t) => {
  const { state } = bench();
  for (let i = 0; i < numbersMax - 1; i++) ask(state, 7, 10 + 2 * i, 0);
  for (const request of [8, 11]) ask(state, 7, request, 0);
  t.is(state.counters["queries repeated"], undefined);
  for (const request of [8, 9, 10]) ask(state, 7, request, 0);
  t.is(state.counters["queries repeated"], 3);
});

test("waiting queries are limited for each client and in total", (t) => {
  const { state } = bench();
  for (let i = 1; i <= 20; i++) ask(state, 7, i, 0);
  for (let i = 21; i <= 30; i++) ask(state, 7, i, 50);
  ask(state, 8, 1, 0);
  t.is(answers(state).length, 8 + 1);
  apply(state, 1, 60);
  t.is(answers(state).length, 8);
  t.is(state.counters["queries dropped"], 12 + 2);
  for (let client = 100; client < 700; client++) ask(state, client, 1, 0);
  for (let client = 700; client < 800; client++) ask(state, client, 1, 70);
  t.is(answers(state).length, 512);
  apply(state, 61, 20);
  t.is(answers(state).length, 64);
});

test("a slow query is followed by a pause for commands", (t) => {
  const { state, clock } = bench(10);
  for (let i = 1; i <= 3; i++) ask(state, 7, i, 0);
  t.is(answers(state).length, 1);
  t.deepEqual(clock.later, [30]);
  t.is(answers(state).length, 0);
  clock.now += 30;
  t.is(answers(state).length, 1);
  clock.now += 30;
  t.is(answers(state).length, 1);
});

test("the pause also applies to queries that wait for an index", (t) => {
  const { state, clock } = bench(10);
  for (let client = 1; client <= 5; client++) ask(state, client, 1, 3);
  apply(state, 1, 6);
  t.is(clock.now, 1010);
  ask(state, 1, 2, 7);
  apply(state, 7, 2);
  t.is(clock.now, 1010);
  t.deepEqual(answers(state), ["sender: 1 1 at 3: 3,1", "sender: 2 1 at 8: 8,1"]);
});

test("a query for a client's used request numbers is answered at once, even if its own number is used", (t) => {
  const { state } = bench();
  apply(state, 1, 5);
  ask(state, 7, 900, 0);
  const query = { client: 7 as ClientId, request: 3 as RequestId, index: 0 as LogIndex, question: numbersQuestion };
  for (const [client, expected] of [
    [7, { command: 5, query: 900 }],
    [8, { command: 0, query: 0 }],
  ] as const) {
    const [answer, done] = receive(state, { kind: "query", query: { ...query, client: client as ClientId } });
    t.true(answer?.mail.kind === "queryResponse" && answer.mail.request === 3 && answer.mail.index === 5);
    t.deepEqual(answer?.mail.kind === "queryResponse" && decodeUsedNumbers(answer.mail.outcome), expected);
    t.deepEqual(done, { to: "receiver", mail: { kind: "queried", client: client as ClientId } });
  }
});

for (const heavy of [1, 5]) {
  test(`next to ${heavy} clients with expensive queries, a cheap one waits for one turn, and commands keep most of the time`, (t) => {
    const echo = echoMachine();
    let [now, spentMs, longestMs, askedAt] = [0, 0, 0, 0];
    const query = (question: Uint8Array): Uint8Array => {
      if (question[0] === 1) [now, spentMs] = [now + 55, spentMs + 55];
      return echo.query(question);
    };
    const state = start({ checkpointEvery: 1_000_000 }, { ...idleIo, machine: { ...echo, query }, now: () => now });
    let request = 0;
    const post = (client: number, cost: number): void => {
      const asked = { client: client as ClientId, request: ++request as RequestId, index: 0 as LogIndex };
      receive(state, { kind: "query", query: { ...asked, question: Uint8Array.of(cost) } });
    };
    for (post(0, 0); now < 24_000; now += 5) {
      for (let client = 1; client <= heavy; client++) post(client, 1);
      if (!answers(state).some((text) => text.startsWith("sender: 0 "))) continue;
      longestMs = Math.max(longestMs, now - askedAt);
      askedAt = now;
      post(0, 0);
    }
    t.true(askedAt > 23_000 && longestMs <= 65 * (heavy + 1), `${longestMs} ms`);
    t.true(spentMs > 0.15 * now && spentMs < 0.3 * now, `${spentMs} ms`);
  });
}
