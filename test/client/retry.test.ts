import test from "ava";
import type { Agreement } from "../../client/core/matching.ts";
import { addRequest, createPending, dropRequest, type Pending } from "../../client/core/pending.ts";
import {
  createRetry,
  dueRequests,
  endSilence,
  excuseStall,
  isChosenLate,
  lateRequests,
  type Retry,
  startSilence,
} from "../../client/core/retry.ts";
import type { LogIndex, RequestId } from "../../wire/types.ts";
import { repeatCases } from "./repeat-cases.ts";

const limits = { minMs: 2000, maxMs: 15_000, lateMs: 250, chunkRequestsMax: 3, chunkBytesMax: 1000 };
const id = (value: number) => value as RequestId;

type World = { readonly pending: Pending; readonly retry: Retry };

function worldAt(sends: readonly (readonly [request: number, sentAt: number])[]): World {
  const pending = createPending({ requestsMax: 10_000, bytesMax: 10_000_000 });
  const retry = createRetry(limits);
  for (const [request, sentAt] of sends) {
    if (pending.requests.size === 0) startSilence(retry, sentAt);
    addRequest(pending, id(request), new Uint8Array(100), sentAt);
  }
  return { pending, retry };
}

function settle({ pending, retry }: World, request: number, now: number): void {
  const { firstSentAt = 0 } = dropRequest(pending, id(request)) ?? {};
  const agreement: Agreement = {
    request: id(request),
    refusal: undefined,
    answers: [],
    index: 1 as LogIndex,
    outcome: new Uint8Array(),
    nodes: [],
    firstSentAt,
  };
  endSilence(retry, [agreement], now);
}

const dueAt = ({ pending, retry }: World, now: number) => dueRequests(retry, pending, now).requests.map(Number);

test("nothing is repeated before the timeout, then everything", (t) => {
  const world = worldAt([
    [1, 0],
    [2, 0],
  ]);
  t.deepEqual(dueAt(world, 1999), []);
  t.deepEqual(dueAt(world, 2000), [1, 2]);
  t.deepEqual(dueAt(world, 2050), []);
});

test("during a long silence rounds come after 2, 4, 8, 15 and 15 seconds, counted from the end of the previous one", (t) => {
  const world = worldAt([[1, 0]]);
  const rounds: number[] = [];
  for (let now = 0; now <= 62_000; now += 50) if (dueAt(world, now).length > 0) rounds.push(now);
  t.deepEqual(rounds, [2000, 6000, 14_000, 29_000, 44_000, 59_000]);
});

test("silence counts from the last answer: a flood answered in order is never repeated", (t) => {
  const world = worldAt(Array.from({ length: 400 }, (_, i) => [i + 1, 0]));
  // Ten a second: the last waits for 40 seconds.
  for (let request = 1; request <= 400; request++) {
    for (let now = (request - 1) * 100; now < request * 100; now += 50) t.deepEqual(dueAt(world, now), []);
    settle(world, request, request * 100);
  }
  t.is(world.pending.requests.size, 0);
});

test("a round goes out in chunks, oldest first, and stops when an answer comes", (t) => {
  const world = worldAt(Array.from({ length: 8 }, (_, i) => [i + 1, 0]));
  t.deepEqual(dueAt(world, 2000), [1, 2, 3]);
  t.deepEqual(dueAt(world, 2050), [4, 5, 6]);
  settle(world, 1, 2060);
  t.deepEqual(dueAt(world, 2100), []);
  t.deepEqual(dueAt(world, 8059), []);
  t.deepEqual(dueAt(world, 8060), [2, 3, 4]);
});

test("chunks are limited in bytes as well, and hold at least one", (t) => {
  const pending = createPending({ requestsMax: 100, bytesMax: 10_000_000 });
  const retry = createRetry(limits);
  startSilence(retry, 0);
  addRequest(pending, id(1), new Uint8Array(5000), 0);
  addRequest(pending, id(2), new Uint8Array(600), 0);
  addRequest(pending, id(3), new Uint8Array(600), 0);
  const chunks = [2000, 2050, 2100, 2150].map((now) => dueRequests(retry, pending, now).requests.map(Number));
  t.deepEqual(chunks, [[1], [2], [3], []]);
});

test("a round skips requests that were settled or given up meanwhile", (t) => {
  const world = worldAt(Array.from({ length: 6 }, (_, i) => [i + 1, 0]));
  t.deepEqual(dueAt(world, 2000), [1, 2, 3]);
  dropRequest(world.pending, id(4));
  t.deepEqual(dueAt(world, 2050), [5, 6]);
});

test("a request is repeated if much later ones are answered first", (t) => {
  const world = worldAt([
    [1, 0],
    [2, 1000],
    [3, 1999],
    [4, 2000],
    [5, 4100],
  ]);
  settle(world, 2, 1500);
  settle(world, 3, 2000);
  t.deepEqual(dueAt(world, 2000), [], "the frontier is 1999 after request 1");
  settle(world, 4, 2100);
  t.deepEqual(dueAt(world, 2100), [1]);
  t.deepEqual(dueAt(world, 2150), []);
  settle(world, 5, 4200);
  // Its second repeat has to wait twice as long.
  t.deepEqual(dueAt(world, 6099), []);
  t.deepEqual(dueAt(world, 6100), [1]);
});

test("the cluster's silence is reported only at the beginning of a round", (t) => {
  const { pending, retry } = worldAt(Array.from({ length: 5 }, (_, i) => [i + 1, 0]));
  t.deepEqual(
    [1000, 2000, 2050, 2100].map((now) => dueRequests(retry, pending, now).silent),
    [false, true, false, false],
  );
});

test("idle time is no silence: the wait begins with the next send", (t) => {
  const world = worldAt([[1, 0]]);
  settle(world, 1, 100);
  startSilence(world.retry, 60_000);
  addRequest(world.pending, id(2), new Uint8Array(1), 60_000);
  t.deepEqual(dueAt(world, 61_999), []);
  t.deepEqual(dueAt(world, 62_000), [2]);
});

test("time in which this process was blocked does not count as silence", (t) => {
  const world = worldAt([[1, 0]]);
  excuseStall(world.retry, 1500);
  t.deepEqual(dueAt(world, 3499), []);
  t.deepEqual(dueAt(world, 3500), [1]);
});

/** Ticks like a session. `answer` returns the requests that settle at a tick, given the one that was shown at the tick before. */
function run(world: World, untilMs: number, answer: (now: number, shown?: number) => number[]) {
  const seen = { shown: [] as number[][], repeated: [] as number[][] };
  let late: RequestId | undefined;
  for (let now = 0; now <= untilMs; now += 10) {
    for (const request of answer(now, late)) settle(world, request, now);
    [late] = lateRequests(world.retry, world.pending, now);
    if (late !== undefined) seen.shown.push([now, late]);
    for (const request of dueAt(world, now)) seen.repeated.push([now, request]);
  }
  return seen;
}

const sentTogether = (count: number) => worldAt(Array.from({ length: count }, (_, i) => [i + 1, 0]));

test("late requests are shown only once", (t) => {
  t.deepEqual(run(sentTogether(3), 1900, () => []).shown, [[250, 1]]);
});

test("the first two rounds of a silence repeat only the late request", (t) => {
  const { repeated } = run(sentTogether(3), 14_000, () => []);
  t.deepEqual(repeated.map(String), ["2000,1", "6000,1", "14000,1", "14000,2", "14000,3"]);
});

test("when that request is answered, those that are still open are repeated at once", (t) => {
  const repeatsIf = (answered: number[]) =>
    run(sentTogether(3), 3000, (now) => (now === 2500 ? answered : [])).repeated.map(String);
  t.deepEqual(repeatsIf([1]), ["2000,1", "2500,2", "2500,3"]);
  t.deepEqual(repeatsIf([1, 2, 3]), ["2000,1"]);
});

test("a request that the leader leaves out is shown while later ones are answered", (t) => {
  t.deepEqual(run(sentTogether(20), 1000, (now) => (now % 100 === 0 ? [now / 100 + 2] : [])).shown, [[250, 1]]);
});

test("a client that gets its turn within each second repeats nothing, and shows its requests once", (t) => {
  for (let turnMs = 20; turnMs < 1000; turnMs += 10) {
    const answer = (now: number) => (now > 0 && now % turnMs === 0 ? [now / turnMs] : []);
    const { shown, repeated } = run(sentTogether(16), 16 * turnMs, answer);
    t.deepEqual([repeated, shown.length], [[], 1], `${turnMs} ms`);
  }
});

test("a long queue is shown part by part, unless the leader serves it faster than that", (t) => {
  const showingsAt = (perTick: number) => {
    let answered = 0;
    const answer = () => Array.from({ length: perTick }, () => ++answered);
    return run(sentTogether(8000), 2000, answer).shown.length;
  };
  t.deepEqual([1, 12, 30].map(showingsAt), [1, 8, 1]);
});

test("the chosen validator is in doubt after four late requests in a row", (t) => {
  const { retry } = worldAt([[1, 0]]);
  retry.lateRequest = id(1);
  const late = (count: number): boolean[] => Array.from({ length: count }, () => isChosenLate(retry, id(1)));
  t.deepEqual(late(3), [false, false, false]);
  t.false(isChosenLate(retry, id(2)));
  t.deepEqual(late(4), [false, false, false, true]);
});

test("after slow answers the first repeat waits longer, from two to six seconds", (t) => {
  const repeatedAfter = (answerMs: number): number => {
    const world = worldAt([[1, 0]]);
    settle(world, 1, answerMs);
    addRequest(world.pending, id(2), new Uint8Array(1), answerMs);
    let waitedMs = 0;
    while (dueAt(world, answerMs + waitedMs).length === 0) waitedMs += 50;
    return waitedMs;
  };
  t.deepEqual([10, 600, 1000, 2000, 60_000].map(repeatedAfter), [2000, 2000, 3000, 6000, 6000]);
});

test("commands that were lost together are all repeated once the answers stop where the shown ones ended", (t) => {
  const firstShown = Array.from({ length: 256 }, (_, at) => at + 1);
  const { repeated } = run(sentTogether(259), 1000, (_, late) => (late === 1 ? firstShown : []));
  t.deepEqual(
    repeated,
    [257, 258, 259].map((request) => [500, request]),
  );
});

test("a command is late by its age alone, however slow earlier answers were", (t) => {
  const lateAfter = (latencyMs: number) => {
    const world = worldAt([]);
    for (let request = 1; request < 50; request++) {
      addRequest(world.pending, id(request), new Uint8Array(1), request * latencyMs);
      settle(world, request, (request + 1) * latencyMs);
    }
    addRequest(world.pending, id(100), new Uint8Array(1), 1e7);
    let waitedMs = 0;
    while (lateRequests(world.retry, world.pending, 1e7 + waitedMs).length === 0) waitedMs += 50;
    return waitedMs;
  };
  t.deepEqual([10, 300, 60_000].map(lateAfter), [250, 250, 250]);
});

for (const [title, run] of Object.entries(repeatCases)) test(title, (t) => t.notThrows(run));
