/** Queries are believed when f+1 validators say the same of one place, whatever the others say and however fast the log grows. */
import { setTimeout as delay } from "node:timers/promises";
import test, { type ExecutionContext } from "ava";
import { createNumbering } from "../../client/core/numbering.ts";
import {
  type Answer,
  continueQueries,
  createQueries,
  createQuery,
  fillWindow,
  forgetQuery,
  type Queries,
  type Query,
  receiveAnswer,
} from "../../client/core/queries.ts";
import type { QueryOptions } from "../../client/queries.ts";
import { sha256 } from "../../pools/sha256.ts";
import { encodeEnvelope, encodeSigned, open } from "../../wire/envelope.ts";
import { bindOutcome, innerQuestionOf } from "../../wire/receipt-question.ts";
import { signatureInput } from "../../wire/signature-input.ts";
import { type Body, type ClientId, type LogIndex, type NodeId, type RequestId, sameBytes } from "../../wire/types.ts";
import { numbersQuestion } from "../../wire/used-numbers.ts";
import fc from "../properties.ts";
import { cases } from "../search-size.ts";
import { cluster, engine, members, seedOfClient, seedOfNode } from "../wire/cluster.ts";

const client = 7 as ClientId;
const question = Uint8Array.of(1, 2, 3);
const ids = [0, 1, 2, 3] as const;

/** How a validator answers: at the place it is asked for if that is ahead of it, else where it is. */
type Validator = {
  /** The last entry applied. */
  readonly at: () => number;
  readonly said: (index: number) => Uint8Array | undefined;
  readonly key?: number;
  readonly node?: number;
  /** It answers only the first round, once it has been asked again. */
  readonly isLate?: boolean;
  /** It first sends the answer to another process's question with the same number. */
  readonly answersOthers?: boolean;
  readonly delayMs?: number;
};

const honest = (at: () => number): Validator => ({ at, said: (index) => Uint8Array.of(index % 251) });

const waiting = new Map<Query, (answer: Answer) => void>();

function ask(queries: Queries, asked: Uint8Array, { atLeast, signal, isCurrent }: QueryOptions): Promise<Answer> {
  return new Promise((resolve, reject) => {
    const query = createQuery(asked, atLeast, false, isCurrent);
    waiting.set(query, resolve);
    signal?.addEventListener("abort", () => {
      forgetQuery(queries, query);
      reject(signal.reason);
    });
    queries.waiting.add(query);
    fillWindow(queries, performance.now());
  });
}

function setUp(t: ExecutionContext, validators: readonly Validator[]): { queries: Queries; asked: number[][] } {
  const asked: number[][] = validators.map(() => []);
  const answer = async (id: number, frame: Uint8Array): Promise<void> => {
    const validator = validators[id];
    const opened = open(frame, cluster);
    if (validator === undefined || !opened.ok || opened.value.body.$case !== "query") throw new Error("not a query");
    const { request, index, question: given } = opened.value.body.value;
    if (sameBytes(given, numbersQuestion)) return;
    asked[id]?.push(index);
    if (validator.isLate && asked[id]?.length !== 1) return;
    do await (validator.isLate && delay(5));
    while (validator.isLate && asked[id]?.length === 1);
    if (validator.delayMs !== undefined) await delay(validator.delayMs);
    const isAhead = index > validator.at();
    const until = performance.now() + 100;
    while (validator.at() < index && performance.now() < until) await delay(1);
    const place = isAhead && validator.at() >= index ? index : validator.at();
    const said = validator.said(place);
    if (said === undefined) return;
    const inner = innerQuestionOf(given);
    const own = inner === undefined ? said : bindOutcome(inner, said);
    const others = validator.answersOthers ? [bindOutcome(Uint8Array.of(9), said), Uint8Array.of(1, 9)] : [];
    for (const outcome of [...others, own]) {
      const node = (validator.node ?? id) as NodeId;
      const value = { node, client, request, index: place as LogIndex, outcome };
      const body: Body = { $case: "queryResponse", value };
      const signed = encodeSigned(cluster, node, body);
      const signature = engine.sign(signatureInput(sha256, body.$case, signed), seedOfNode(validator.key ?? id));
      receiveAnswer(queries, id as NodeId, encodeEnvelope(signed, signature), performance.now());
    }
    fillWindow(queries, performance.now());
  };
  const queries = createQueries({
    config: {
      cluster,
      client,
      validators: members.validators,
      verify: engine.verify,
      hash: sha256,
    },
    numbering: createNumbering({
      validators: members.validators,
      connected: new Set(ids.map((id) => id as NodeId)),
      clockMicros: () => 0,
      query: (request: RequestId, index: LogIndex, asking: Uint8Array) => {
        const body: Body = { $case: "query", value: { client, request, index, question: asking } };
        const signed = encodeSigned(cluster, client, body);
        return encodeEnvelope(signed, engine.sign(signed, seedOfClient(client)));
      },
      send: (node, frame) => void answer(node, frame),
    }),
    timeoutScale: 1,
    emit: (effect) => effect.kind === "answered" && waiting.get(effect.query)?.(effect.answer),
  });
  const tick = (): void => {
    queries.numbering.isReady = true;
    continueQueries(queries, performance.now());
    fillWindow(queries, performance.now());
  };
  tick();
  const ticker = setInterval(tick, 5);
  t.teardown(() => clearInterval(ticker));
  return { queries, asked };
}

const four = (at: () => number): Validator[] => ids.map(() => honest(at));

test("one round is enough while the log does not grow", async (t) => {
  const { queries, asked } = setUp(
    t,
    four(() => 42),
  );
  const { index, outcome, nodes } = await ask(queries, question, {});
  t.is(index, 42);
  t.deepEqual([...outcome], [42]);
  t.is(nodes.length, 2);
  await delay(30);
  t.deepEqual(asked, [[0], [0], [0], [0]]);
});

test("one validator that lies, is silent or forges answers changes nothing", async (t) => {
  const others: readonly Partial<Validator>[] = [
    { said: () => Uint8Array.of(99) },
    { said: () => undefined },
    { key: 3 },
    { node: 1 },
    { at: () => 1_000_000_000 },
    { at: () => 1 },
  ];
  for (const other of others) {
    const { queries } = setUp(t, [{ ...honest(() => 42), ...other }, ...four(() => 42).slice(1)]);
    const { index, outcome, nodes } = await ask(queries, question, { signal: AbortSignal.timeout(20_000) });
    t.is(index, 42);
    t.deepEqual([...outcome], [42]);
    t.false(nodes.includes(0));
  }
});

test("while the log grows, validators answer at a common future index", async (t) => {
  const startedAt = performance.now();
  // Some thousand entries a second, and validators that are up to 30 apart; one says that it is far ahead.
  const at = (behind: number) => () => Math.floor(performance.now() - startedAt) * 2 + 1000 - behind;
  const validators = [0, 10, 20, 30].map((behind) => honest(at(behind)));
  validators[3] = { ...honest(() => 10_000_000), said: () => Uint8Array.of(1) };
  const { queries } = setUp(t, validators);
  for (let i = 0; i < 5; i++) {
    const { index, outcome } = await ask(queries, question, { signal: AbortSignal.timeout(20_000) });
    t.deepEqual([...outcome], [index % 251]);
    t.true(index <= at(0)());
  }
});

test("no answer is for an earlier index than requested", async (t) => {
  let applied = 10;
  const { queries } = setUp(
    t,
    four(() => applied),
  );
  const answer = ask(queries, question, { atLeast: 12, signal: AbortSignal.timeout(20_000) });
  await delay(150);
  applied = 12;
  t.is((await answer).index, 12);
});

test("answers to another process's question with the same number do not count", async (t) => {
  const { queries } = setUp(
    t,
    four(() => 42).map((one) => ({ ...one, answersOthers: true })),
  );
  t.deepEqual([...(await ask(queries, question, {})).outcome], [42]);
});

test("answers count although later rounds have begun", async (t) => {
  const { queries, asked } = setUp(
    t,
    four(() => 42).map((one) => ({ ...one, isLate: true })),
  );
  t.is((await ask(queries, question, { signal: AbortSignal.timeout(60_000) })).index, 42);
  t.true((asked[0]?.length ?? 0) >= 2);
  t.is(queries.rounds.size + queries.late.size + queries.waiting.size, 0);
});

test("frames that are no query answers are ignored", (t) => {
  const { queries } = setUp(
    t,
    four(() => 10),
  );
  const body: Body = {
    $case: "commandResponse",
    value: { node: 0 as NodeId, client, results: [], leading: false },
  };
  const signed = encodeSigned(cluster, 0, body);
  t.false(receiveAnswer(queries, 0 as NodeId, encodeEnvelope(signed, new Uint8Array(64)), 0));
  t.false(receiveAnswer(queries, 0 as NodeId, new Uint8Array(0), 0));
});

test("keeps eight queries open, and lets none wait for an index that never comes", async (t) => {
  const { queries, asked } = setUp(
    t,
    ids.map(() => honest(() => 5)),
  );
  const stop = new AbortController();
  const never = Array.from({ length: 8 }, () => ask(queries, question, { atLeast: 99, signal: stop.signal }));
  const others = Array.from({ length: 50 }, () => ask(queries, question, {}));
  t.is(asked[0]?.length, 8);
  t.deepEqual(
    (await Promise.all(others)).map(({ index }) => index),
    Array(50).fill(5),
  );
  stop.abort();
  await t.throwsAsync(Promise.any(never));
  t.is(queries.rounds.size + queries.waiting.size, 0);
});

test("the index that is asked for stays near, however many rounds fail", async (t) => {
  let applied = 10;
  // They reach each index that is asked for, and disagree until the end.
  const differing = ids.map((id) => ({ at: () => applied, said: () => Uint8Array.of(applied < 1e9 ? id : 0) }));
  const { queries, asked } = setUp(t, differing);
  const answer = ask(queries, question, { signal: AbortSignal.timeout(60_000) });
  while ((asked[0]?.length ?? 0) < 80) {
    const wanted = asked[0]?.at(-1) ?? 0;
    t.true(wanted - applied <= 65_536);
    applied = Math.max(applied, wanted);
    await delay(1);
  }
  applied = 1e9;
  t.deepEqual([...(await answer).outcome], [0]);
});

test("queries at once ask only the f+1 quickest validators, and all when one of those fails", async (t) => {
  for (const failure of [Uint8Array.of(99), undefined]) {
    let isHonest = true;
    const first = { at: () => 5, said: () => (isHonest ? Uint8Array.of(5) : failure) };
    const { queries, asked } = setUp(t, [first, ...four(() => 5).slice(1)]);
    const askMany = async (): Promise<readonly number[]> => {
      const answers = await Promise.all(Array.from({ length: 20 }, () => ask(queries, question, {})));
      return answers.flatMap(({ outcome }) => [...outcome]);
    };
    await ask(queries, question, {});
    const stop = new AbortController();
    // These validators answer at once. This query stays under way, so that no other is alone.
    const waiting = ask(queries, question, { atLeast: 99, signal: stop.signal });
    t.deepEqual(await askMany(), Array(20).fill(5));
    t.deepEqual(
      asked.map(({ length }) => length),
      [22, 22, 2, 2],
    );
    isHonest = false;
    t.deepEqual(await askMany(), Array(20).fill(5));
    t.true((asked[3]?.length ?? 0) >= 22);
    stop.abort();
    await t.throwsAsync(waiting);
  }
});

const upgradeIndex = 50;
const versionAt = (index: number) => Uint8Array.of(index < upgradeIndex ? 1 : 2);
const atIndex = (index: number, delayMs: number): Validator => ({ at: () => index, said: versionAt, delayMs });

test("two quick validators that lag decide a plain query, but not a current one", async (t) => {
  const lagging = [atIndex(49, 0), atIndex(49, 0)];
  const silent = { ...atIndex(50, 0), said: () => undefined };
  const plain = setUp(t, [...lagging, silent, silent]);
  t.deepEqual([...(await ask(plain.queries, question, {})).outcome], [1]);
  const current = setUp(t, [...lagging, atIndex(50, 30), atIndex(51, 60)]);
  const { index, outcome } = await ask(current.queries, question, { isCurrent: true });
  t.deepEqual([index, ...outcome], [50, 2]);
});

test("a current query sees what two honest validators have applied, whatever the others do", async (t) => {
  const delayMs = fc.integer({ min: 0, max: 8 });
  const fresh = fc.tuple(fc.integer({ min: upgradeIndex, max: 53 }), delayMs).map((pair) => atIndex(...pair));
  const any = fc.tuple(fc.integer({ min: 47, max: 53 }), delayMs).map((pair) => atIndex(...pair));
  const word = fc.constantFrom(undefined, Uint8Array.of(1), Uint8Array.of(2), Uint8Array.of(3));
  const liar = fc
    .tuple(fc.constantFrom(0, 49, 50, 1e9), word, delayMs)
    .map(([index, said, ms]) => ({ ...atIndex(index, ms), said: () => said }));
  const sees = fc.property(fc.tuple(fresh, fresh, any, fc.oneof(any, liar)), async (validators) => {
    const { index, outcome } = await ask(setUp(t, validators).queries, question, { isCurrent: true });
    t.deepEqual([...outcome], [2]);
    t.true(index >= upgradeIndex && index <= 53);
  });
  await fc.assert(sees, { numRuns: cases(40) });
});

test("a current query takes one round while the log grows, and hears all validators that a client reaches", async (t) => {
  const growing = setUp(
    t,
    [50, 60, 70, 80].map((index) => atIndex(index, 0)),
  );
  await ask(growing.queries, question, { isCurrent: true });
  t.deepEqual(growing.asked, [[0], [0], [0], [0]]);
  const { queries } = setUp(t, [atIndex(50, 0), atIndex(50, 0)]);
  for (const node of [2, 3]) (queries.numbering.connected as Set<number>).delete(node);
  queries.numbering.isGraceOver = true;
  t.like(await ask(queries, question, { isCurrent: true }), { index: 50 });
});
