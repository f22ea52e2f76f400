import test from "ava";
import { scaledLimits } from "../../client/client.ts";
import { addRequest, createPending } from "../../client/core/pending.ts";
import {
  chooseSpare,
  createSpareNodes,
  endOfSpare,
  endSpare,
  passedMax,
  pauseMsMin,
  spareMs,
  sparingRequestsMax,
  stuckMs,
} from "../../client/core/spare-nodes.ts";
import type { LogIndex, NodeId, RequestId } from "../../wire/types.ts";

const ids = (...numbers: number[]) => numbers as NodeId[];
const ofSeven = { chosen: 5 as NodeId, connected: new Set(ids(0, 1, 2, 3, 4, 5, 6)) };

function pendingOf(count: number) {
  const pending = createPending({ requestsMax: 1000, bytesMax: 1000 });
  for (let request = 1; request <= count; request++) addRequest(pending, request as RequestId, new Uint8Array(1), 0);
  return pending;
}

function spareFrom(now: number, spare = createSpareNodes()) {
  chooseSpare(spare, ids(2, 4, 6), ofSeven, now);
  return spare;
}

test("the validators of an agreement are kept, and the one that gets the commands is spared", (t) => {
  t.deepEqual(chooseSpare(createSpareNodes(), ids(2, 6, 0), ofSeven, 0), ids(1, 3, 4, 5));
  t.deepEqual(chooseSpare(createSpareNodes(), ids(2, 7, 6), ofSeven, 0), [], "one of them is gone");
  t.deepEqual(chooseSpare(spareFrom(0), ids(1, 3, 6), ofSeven, 1), [], "the choice stays");
});

test("the one that gets the commands is kept only after several agreements in a row that it was in", (t) => {
  const spare = createSpareNodes();
  for (const now of [0, spareMs]) {
    for (let i = 0; i < passedMax; i++) t.deepEqual(chooseSpare(spare, ids(2, 5, 0), ofSeven, now), []);
    t.deepEqual(chooseSpare(spare, ids(2, 5, 0), ofSeven, now), ids(1, 3, 4, 6));
    endSpare(spare, "over", now);
  }
});

test("if one answer is enough, only the one that gets the commands is kept", (t) => {
  const ofThree = { chosen: 1 as NodeId, connected: new Set(ids(0, 1, 2)) };
  t.deepEqual(chooseSpare(createSpareNodes(), ids(2), ofThree, 0), [], "nothing would show that it hangs");
  t.deepEqual(chooseSpare(createSpareNodes(), ids(1), ofThree, 0), ids(0, 2));
});

const claim = { index: 1 as LogIndex, frames: [], outcomeBytes: 0, fingerprint: new Uint8Array(), nodes: ids(6) };

test("a validator that releases one answer at a time gains nothing by it", (t) => {
  const [spare, pending] = [spareFrom(0), pendingOf(8)];
  for (const { claims } of pending.requests.values()) claims.push(claim);
  t.is(endOfSpare(spare, pending, 0), undefined);
  pending.requests.delete(1 as RequestId);
  t.is(endOfSpare(spare, pending, stuckMs - 1), undefined);
  pending.requests.delete(2 as RequestId);
  t.is(endOfSpare(spare, pending, stuckMs), "missing");
});

test("a request without any answer may wait; one with too few answers only as long again", (t) => {
  const [spare, pending] = [spareFrom(0), pendingOf(2)];
  t.is(endOfSpare(spare, pending, 0), undefined);
  t.is(endOfSpare(spare, pending, 1000), undefined);
  pending.requests.get(2 as RequestId)?.claims.push(claim);
  t.deepEqual(
    [1000, 1999, 2000].map((now) => endOfSpare(spare, pending, now)),
    [undefined, undefined, "missing"],
  );
});

test("the choice ends after a while, and when many requests are under way", (t) => {
  t.is(endOfSpare(spareFrom(0), pendingOf(sparingRequestsMax), spareMs - 1), undefined);
  t.is(endOfSpare(spareFrom(0), pendingOf(0), spareMs), "over");
  t.is(endOfSpare(spareFrom(0), pendingOf(sparingRequestsMax + 1), 0), "over");
});

test("after each missing answer, all validators answer for twice as long", (t) => {
  const spare = spareFrom(0);
  let now = 0;
  for (const pauseMs of [pauseMsMin, 2 * pauseMsMin, 4 * pauseMsMin]) {
    t.is(endSpare(spare, "missing", now).length, 4);
    now += pauseMs;
    t.deepEqual(spareFrom(now - 1, spare).nodes, []);
    t.is(spareFrom(now, spare).nodes.length, 4);
  }
});

test("an early end between missing answers does not shorten the pause", (t) => {
  const spare = createSpareNodes();
  for (const end of ["missing", "over", "missing", "over"] as const) {
    const now = spare.until;
    endSpare(spareFrom(now, spare), end, now + 1);
  }
  t.is(spare.pauseMs, 4 * pauseMsMin);
});

test("timeoutScale lengthens the wait for a missing answer", (t) => {
  const spare = { ...createSpareNodes(scaledLimits(8).stuckMs), nodes: ids(7), until: spareMs };
  const pending = pendingOf(1);
  for (const { claims } of pending.requests.values()) claims.push(claim);
  t.deepEqual(
    [0, 1999, 2000].map((now) => endOfSpare(spare, pending, now)),
    [undefined, undefined, "missing"],
  );
});
