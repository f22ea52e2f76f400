import test from "ava";
import { nextNumber } from "../../client/core/next-number.ts";
import { addRequest, createPending, dropRequest, numberFor, roomFor } from "../../client/core/pending.ts";
import type { RequestId } from "../../wire/types.ts";

const id = (value: number) => value as RequestId;
const bytes = (count: number) => new Uint8Array(count);

test("numbers are consecutive while requests are pending, unless another process has used higher ones", (t) => {
  const pending = createPending({ requestsMax: 10, bytesMax: 1000 });
  t.is(numberFor(pending, 4000, 50_000), id(50_000));
  addRequest(pending, id(50_000), bytes(1), 0);
  t.is(numberFor(pending, 4000, 90_000), id(50_001));
  t.is(numberFor(pending, 50_001, 90_000), id(90_000));
  dropRequest(pending, id(50_000));
  t.is(numberFor(pending, 4000, 90_000), id(90_000));
  t.throws(() => addRequest(pending, id(50_000), bytes(1), 0), { message: /50000 after 50000/ });
});

const now = Date.UTC(2026, 11, 18) * 1000;
const year = 365 * 24 * 3600 * 1e6;

test("numbers continue from the last used one, independent of the clock", (t) => {
  for (const [what, clock] of Object.entries({
    "is right": now,
    "is a year ahead": now + year,
    "is set back by 20 s": now - 20e6,
    "begins in 1970": 5,
    "is beyond what a number can hold": 1e19,
  })) {
    const used = now - 1000;
    const number = nextNumber(0, used, clock);
    t.true(number > used && number <= used + 2 ** 23 + 8192, `a clock that ${what} gives ${number - used}`);
    t.true(nextNumber(number, used, clock) > number, what);
  }
  t.is(nextNumber(0, now - 10_000, now), now, "with a right clock, it is that of earlier versions");
  const ahead = now + year;
  t.true(nextNumber(0, ahead, now) > ahead, "after a process whose clock was a year ahead");
});

test("two processes with slightly different clocks keep their numbers close to the time", (t) => {
  let used = now;
  for (let i = 1; i <= 1000; i++) used = nextNumber(0, used, now + i * 100_000 + (i % 2) * 8000);
  t.true(used <= now + 1001 * 100_000, `${used - now}`);
});

test("a client that has used the highest number gets an error", (t) => {
  t.throws(() => nextNumber(0, Number.MAX_SAFE_INTEGER, now), { message: /needs another id/ });
});

test("numbers of this century fit into the integers of a double", (t) => {
  t.true(Number.isSafeInteger(Date.UTC(2100, 0) * 1000 + 1_000_000));
});

test("pending numbers stay within the limit of each other, even if later ones are settled", (t) => {
  const pending = createPending({ requestsMax: 4, bytesMax: 1000 });
  for (let n = 1; n <= 4; n++) addRequest(pending, id(n), bytes(1), 0);
  t.is(roomFor(pending, 1), 0);
  for (let n = 2; n <= 4; n++) dropRequest(pending, id(n));
  t.is(roomFor(pending, 1), 0, "request 1 is still under way");
  dropRequest(pending, id(1));
  t.is(roomFor(pending, 1), 4);
});

test("pending bytes are limited, but one command can always be sent", (t) => {
  const pending = createPending({ requestsMax: 100, bytesMax: 50 });
  t.is(roomFor(pending, 200), 1);
  t.is(roomFor(pending, 20), 2);
  addRequest(pending, id(1), bytes(31), 0);
  t.is(roomFor(pending, 20), 0);
  t.is(roomFor(pending, 19), 1);
  dropRequest(pending, id(1));
  t.is(pending.bytes, 0);
});
