/** Queries are believed when f+1 validators say the same of one place, whatever the others say and however fast the log grows. */
import test from "ava";
import { createNumbering, type Numbering } from "../../client/core/numbering.ts";
import {
  type Answer,
  continueQueries,
  createQueries,
  createQuery,
  fillWindow,
  forgetQuery,
  type Query,
  receiveAnswer,
} from "../../client/core/queries.ts";
import type { QueryOptions } from "../../client/queries.ts";
import { sha256 } from "../../pools/sha256.ts";
import { encodeEnvelope, encodeSigned, open } from "../../wire/envelope.ts";
import { bindOutcome, innerQuestionOf } from "../../wire/receipt-question.ts";
import { signatureInput } from "../../wire/signature-input.ts";
import {
  type Body,
  type ClientId,
  type LogIndex,
  type NodeId,
  type RequestId,
  sameBytes,
  type Query as WireQuery,
} from "../../wire/types.ts";
import { numbersQuestion } from "../../wire/used-numbers.ts";
import fc from "../properties.ts";
import { cases } from "../search-size.ts";
import { createSchedule } from "../sim/schedule.ts";
import { cluster, engine, members, seedOfClient, seedOfNode } from "../wire/cluster.ts";

const client = 7 as ClientId;
const question = Uint8Array.of(1, 2, 3);
const ids = [0, 1, 2, 3] as const;

/** How a validator answers: at the place it is asked for if that is ahead of it, else where it is. */
type Validator = {
  /** The last entry applied at this time. */
  readonly at: (now: number) => number;
  readonly said: (index: number) => Uint8Array | undefined;
  readonly key?: number;
  readonly node?: number;
  /** It answers only the first round, once it has been asked again. */
  readonly isLate?: boolean;
  /** It first sends the answer to another process's question with the same number. */
  readonly answersOthers?: boolean;
  readonly delayMs?: number;
};

const honest = (at: Validator["at"]): Validator => ({ at, said: (index) => Uint8Array.of(index % 251) });

/** Queries and their validators on virtual time. */
function setUp(validators: readonly Validator[]) {
  const schedule = createSchedule();
  const { now } = schedule;
  const asked: number[][] = validators.map(() => []);
  const answers = new Map<Query, Answer>();

  function when(holds: () => boolean, act: () => void): void {
    if (holds()) act();
    else schedule.after(1, () => when(holds, act));
  }
  function receive(id: number, frame: Uint8Array): void {
    const validator = validators[id];
    const opened = open(frame, cluster);
    if (validator === undefined || !opened.ok || opened.value.body.$case !== "query") throw new Error("not a query");
    const query = opened.value.body.value;
    if (sameBytes(query.question, numbersQuestion)) return;
    asked[id]?.push(query.index);
    if (validator.isLate && asked[id]?.length !== 1) return;
    const isDue = (): boolean => !validator.isLate || asked[id]?.length !== 1;
    schedule.after(validator.delayMs ?? 0, () => when(isDue, () => awaitIndex(id, validator, query)));
  }
  function awaitIndex(id: number, validator: Validator, query: WireQuery): void {
    const hasIndex = (): boolean => validator.at(now()) >= query.index;
    const isAhead = query.index > validator.at(now());
    const until = now() + 100;
    when(
      () => hasIndex() || now() >= until,
      () => answer(id, validator, query, isAhead && hasIndex() ? query.index : validator.at(now())),
    );
  }
  function answer(id: number, validator: Validator, { request, question: given }: WireQuery, place: number): void {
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
      receiveAnswer(queries, id as NodeId, encodeEnvelope(signed, signature), now());
    }
    fillWindow(queries, now());
  }
  const queries = createQueries({
    config: { cluster, client, validators: members.validators, verify: engine.verify, hash: sha256 },
    numbering: numberingWith(receive),
    timeoutScale: 1,
    emit: (effect) => effect.kind === "answered" && answers.set(effect.query, effect.answer),
  });
  function tick(): void {
    queries.numbering.isReady = true;
    continueQueries(queries, now());
    fillWindow(queries, now());
    schedule.after(5, tick);
  }
  tick();

  function runUntil(holds: () => boolean): void {
    for (const end = now() + 60_000; !holds(); schedule.step()) if (now() > end) throw new Error("a minute has passed");
  }
  function begin({ atLeast, isCurrent }: QueryOptions = {}): Query {
    const query = createQuery(question, atLeast, false, isCurrent);
    queries.waiting.add(query);
    fillWindow(queries, now());
    return query;
  }
  function answerTo(query: Query): Answer {
    runUntil(() => answers.has(query));
    return answers.get(query) as Answer;
  }
  const ask = (options?: QueryOptions): Answer => answerTo(begin(options));
  return { queries, asked, now, runUntil, begin, answerTo, ask };
}

function numberingWith(send: (node: NodeId, frame: Uint8Array) => void): Numbering {
  return createNumbering({
    validators: members.validators,
    connected: new Set(ids.map((id) => id as NodeId)),
    clockMicros: () => 0,
    query: (request: RequestId, index: LogIndex, asking: Uint8Array) => {
      const body: Body = { $case: "query", value: { client, request, index, question: asking } };
      const signed = encodeSigned(cluster, client, body);
      return encodeEnvelope(signed, engine.sign(signed, seedOfClient(client)));
    },
    send,
  });
}

const four = (at: () => number): Validator[] => ids.map(() => honest(at));

test("one round is enough while the log does not grow", (t) => {
  const { asked, now, runUntil, ask } = setUp(four(() => 42));
  const { index, outcome, nodes } = ask();
  t.is(index, 42);
  t.deepEqual([...outcome], [42]);
  t.is(nodes.length, 2);
  runUntil(() => now() > 5000);
  t.deepEqual(asked, [[0], [0], [0], [0]]);
});

test("one validator that lies, is silent or forges answers changes nothing", (t) => {
  const others: readonly Partial<Validator>[] = [
    { said: () => Uint8Array.of(99) },
    { said: () => undefined },
    { key: 3 },
    { node: 1 },
    { at: () => 1_000_000_000 },
    { at: () => 1 },
  ];
  for (const other of others) {
    const { ask } = setUp([{ ...honest(() => 42), ...other }, ...four(() => 42).slice(1)]);
    const { index, outcome, nodes } = ask();
    t.is(index, 42);
    t.deepEqual([...outcome], [42]);
    t.false(nodes.includes(0));
  }
});

test("while the log grows, validators answer at a common future index", (t) => {
  // Some thousand entries a second, and validators that are up to 30 apart; one says that it is far ahead.
  const at = (behind: number) => (now: number) => now * 2 + 1000 - behind;
  const validators = [0, 10, 20, 30].map((behind) => honest(at(behind)));
  validators[3] = { ...honest(() => 10_000_000), said: () => Uint8Array.of(1) };
  const { now, ask } = setUp(validators);
  for (let i = 0; i < 5; i++) {
    const { index, outcome } = ask();
    t.deepEqual([...outcome], [index % 251]);
    t.true(index <= at(0)(now()));
  }
});

test("no answer is for an earlier index than requested", (t) => {
  let applied = 10;
  const { now, runUntil, begin, answerTo } = setUp(four(() => applied));
  const query = begin({ atLeast: 12 });
  runUntil(() => now() > 150);
  applied = 12;
  t.is(answerTo(query).index, 12);
});

test("answers to another process's question with the same number do not count", (t) => {
  const { ask } = setUp(four(() => 42).map((one) => ({ ...one, answersOthers: true })));
  t.deepEqual([...ask().outcome], [42]);
});

test("answers count although later rounds have begun", (t) => {
  const { queries, asked, ask } = setUp(four(() => 42).map((one) => ({ ...one, isLate: true })));
  t.is(ask().index, 42);
  t.true((asked[0]?.length ?? 0) >= 2);
  t.is(queries.rounds.size + queries.late.size + queries.waiting.size, 0);
});

test("frames that are no query answers are ignored", (t) => {
  const { queries } = setUp(four(() => 10));
  const body: Body = {
    $case: "commandResponse",
    value: { node: 0 as NodeId, client, results: [], leading: false },
  };
  const signed = encodeSigned(cluster, 0, body);
  t.false(receiveAnswer(queries, 0 as NodeId, encodeEnvelope(signed, new Uint8Array(64)), 0));
  t.false(receiveAnswer(queries, 0 as NodeId, new Uint8Array(0), 0));
});

test("keeps eight queries open, and lets none wait for an index that never comes", (t) => {
  const { queries, asked, begin, answerTo } = setUp(ids.map(() => honest(() => 5)));
  const never = Array.from({ length: 8 }, () => begin({ atLeast: 99 }));
  const others = Array.from({ length: 50 }, () => begin());
  t.is(asked[0]?.length, 8);
  t.deepEqual(
    others.map((query) => answerTo(query).index),
    Array(50).fill(5),
  );
  for (const query of never) forgetQuery(queries, query);
  t.is(queries.rounds.size + queries.waiting.size, 0);
});

test("the index that is asked for stays near, however many rounds fail", (t) => {
  let applied = 10;
  // They reach each index that is asked for, and disagree until the end.
  const differing = ids.map((id) => ({ at: () => applied, said: () => Uint8Array.of(applied < 1e9 ? id : 0) }));
  const { asked, runUntil, begin, answerTo } = setUp(differing);
  const query = begin();
  for (let rounds = 1; rounds < 80; rounds = asked[0]?.length ?? 0) {
    const wanted = asked[0]?.at(-1) ?? 0;
    t.true(wanted - applied <= 65_536);
    applied = Math.max(applied, wanted);
    runUntil(() => asked[0]?.length !== rounds);
  }
  applied = 1e9;
  t.deepEqual([...answerTo(query).outcome], [0]);
});

test("queries at once ask only the f+1 quickest validators, and all when one of those fails", (t) => {
  for (const failure of [Uint8Array.of(99), undefined]) {
    let isHonest = true;
    const first = { at: () => 5, said: () => (isHonest ? Uint8Array.of(5) : failure) };
    const { asked, begin, answerTo, ask } = setUp([first, ...four(() => 5).slice(1)]);
    const askMany = () => Array.from({ length: 20 }, () => begin()).flatMap((query) => [...answerTo(query).outcome]);
    ask();
    // These validators answer at once. This query stays under way, so that no other is alone.
    begin({ atLeast: 99 });
    t.deepEqual(askMany(), Array(20).fill(5));
    t.deepEqual(
      asked.map(({ length }) => length),
      [22, 22, 2, 2],
    );
    isHonest = false;
    t.deepEqual(askMany(), Array(20).fill(5));
    t.true((asked[3]?.length ?? 0) >= 22);
  }
});

const upgradeIndex = 50;
const versionAt = (index: number) => Uint8Array.of(index < upgradeIndex ? 1 : 2);
const atIndex = (index: number, delayMs: number): Validator => ({ at: () => index, said: versionAt, delayMs });

test("two quick validators that lag decide a plain query, but not a current one", (t) => {
  const lagging = [atIndex(49, 0), atIndex(49, 0)];
  const silent = { ...atIndex(50, 0), said: () => undefined };
  const plain = setUp([...lagging, silent, silent]);
  t.deepEqual([...plain.ask().outcome], [1]);
  const current = setUp([...lagging, atIndex(50, 30), atIndex(51, 60)]);
  const { index, outcome } = current.ask({ isCurrent: true });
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
  const sees = fc.property(fc.tuple(fresh, fresh, any, fc.oneof(any, liar)), (validators) => {
    const { index, outcome } = setUp(validators).ask({ isCurrent: true });
    t.deepEqual([...outcome], [2]);
    t.true(index >= upgradeIndex && index <= 53);
  });
  await fc.assert(sees, { numRuns: cases(40) });
});

test("a current query takes one round while the log grows, and hears all validators that a client reaches", (t) => {
  const growing = setUp([50, 60, 70, 80].map((index) => atIndex(index, 0)));
  growing.ask({ isCurrent: true });
  t.deepEqual(growing.asked, [[0], [0], [0], [0]]);
  const { queries, ask } = setUp([atIndex(50, 0), atIndex(50, 0)]);
  for (const node of [2, 3]) (queries.numbering.connected as Set<number>).delete(node);
  queries.numbering.isGraceOver = true;
  t.like(ask({ isCurrent: true }), { index: 50 });
});
