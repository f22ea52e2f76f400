/** Results kept for repeats: none is lost when memory is short, and a snapshot has those from the moment it began. */
import test from "ava";
import {
  addResult,
  createResultsKept,
  queueResultAgain,
  type ResultsKept,
  removeAnswers,
} from "../../actors/applier/results-kept.ts";
import { createResultsMemory, type ResultsMemory } from "../../actors/applier/results-memory.ts";
import { type Client, decodeSnapshot, freezeSnapshot } from "../../actors/applier/snapshot.ts";
import { createRequestWindow, mark, requestWindowWidth, standingOf } from "../../consensus/request-window.ts";
import { tagAt } from "../../wire/answer-trailer.ts";
import { putResult, resultBytesOver } from "../../wire/results.ts";
import type { Digest, LogIndex, RequestId } from "../../wire/types.ts";
import { seeded } from "../chaos/seeded.ts";
import { fileInMemory, frozen } from "./echo-machine.ts";

const memoryMax = 100_000;

type Bench = { readonly memory: ResultsMemory; readonly clients: Map<number, Client>; index: number };

const leafOf = (request: number): Digest => new Uint8Array(32).fill(request % 251) as Digest;

function bench(): Bench {
  return { memory: createResultsMemory(fileInMemory(), memoryMax), clients: new Map(), index: 0 };
}

function clientOf({ memory, clients }: Bench, id: number): Client {
  const client = clients.get(id) ?? { window: createRequestWindow(), results: createResultsKept(memory) };
  clients.set(id, client);
  return client;
}

/** A result whose bytes show its client and request. */
function run(one: Bench, id: number, request: number, size: number): void {
  const { window, results } = clientOf(one, id);
  if (standingOf(window, request as RequestId) !== "fresh") return;
  mark(window, request as RequestId);
  const outcome = new Uint8Array(size).fill((id * 31 + request) % 256);
  addResult(results, request as RequestId, tagAt(leafOf(request), 0), ++one.index as LogIndex, outcome);
  removeAnswers(results);
}

const again = (results: ResultsKept, request: number): string => {
  queueResultAgain(results, request as RequestId, leafOf(request));
  return Buffer.concat(
    removeAnswers(results).flatMap(({ runs }) => runs.map(({ chunk, start, end }) => chunk.subarray(start, end))),
  ).toString("hex");
};

function bytesOf({ memory, clients, index }: Bench): () => Uint8Array {
  const moment = { index: index as LogIndex, logHash: leafOf(0), clients, results: memory };
  const { pieces } = freezeSnapshot({ ...moment, machine: frozen(Uint8Array.of(1, 2, 3)) });
  const read: Uint8Array[] = [];
  return () => {
    let next = pieces.next();
    for (; next.done !== true; next = pieces.next()) read.push(next.value);
    const all = new Uint8Array(Buffer.concat(read));
    all.set(next.value);
    return all;
  };
}

test("results of many clients stay within the memory limit, and each is repeated unchanged", (t) => {
  const random = seeded(7);
  const one = bench();
  let largest = 0;
  for (let i = 0; i < 12_000; i++) {
    const id = random.between(1, 9);
    // Out of order, like commands that were sent at the same time.
    const highest = one.clients.get(id)?.window.highest ?? 0;
    run(one, id, Math.max(1, highest + random.between(-20, 30)), random.chance(0.01) ? 5_000 : random.between(0, 60));
    largest = Math.max(largest, one.memory.bytes);
  }
  t.true(largest <= memoryMax, `${largest} bytes in memory`);
  t.true(one.memory.end > 3 * memoryMax, "the rest is in the file");

  const whole = bytesOf(one)();
  const other = bench();
  const source = { length: whole.length, read: (at: number, length: number) => whole.subarray(at, at + length) };
  const { clients, machine } = decodeSnapshot(source, other.memory);
  t.deepEqual(machine, Uint8Array.of(1, 2, 3));
  t.true(other.memory.bytes <= memoryMax);
  for (const [id, { window, results }] of one.clients) {
    const restored = clients.get(id)?.results;
    for (let request = Math.max(1, window.highest - requestWindowWidth + 1); request <= window.highest; request += 37) {
      const told = again(results, request);
      t.is(told !== "", standingOf(window, request as RequestId) === "repeat");
      if (told !== again(restored ?? results, request)) t.fail(`client ${id}, request ${request}`);
    }
  }
  t.is(Buffer.compare(bytesOf({ ...other, clients: new Map(clients), index: one.index })(), whole), 0);
});

test("a snapshot has the results from the moment it began, whatever clients do before it is read", (t) => {
  const fill = (one: Bench, from: number, to: number): void => {
    for (let request = from; request <= to; request++) for (const id of [3, 1]) run(one, id, request, 20);
  };
  const [one, calm] = [bench(), bench()];
  for (const each of [one, calm]) fill(each, 1, 3_000);
  const expected = bytesOf(calm)();
  const read = bytesOf(one);
  // All kept results leave the window, and a new client appears.
  fill(one, 3_001, 3_000 + 2 * requestWindowWidth);
  run(one, 2, 1, 20);
  t.deepEqual(read(), expected);
  const { end } = one.memory;
  fill(one, 3_001 + 2 * requestWindowWidth, 3_000 + 4 * requestWindowWidth);
  t.true(one.memory.end < 1.1 * end, "what is dropped makes room in the file");
});

test("a flood's results take little more memory than their bytes, whatever their size", (t) => {
  for (const size of [100, 700, 1000, 1150, 2500, 9000]) {
    const one = { ...bench(), memory: createResultsMemory(fileInMemory()) };
    for (let request = 1; request <= 2047; request++) run(one, 1, request, size);
    const used = clientOf(one, 1).results.parts.reduce((sum, part) => sum + part.used + part.heads.byteLength, 0);
    t.true(one.memory.bytes < 1.3 * used, `results of ${size} bytes: ${one.memory.bytes} for ${used}`);
  }
});

test("a request beyond the window reuses the memory of the last result, unless an answer or a snapshot still reads it", (t) => {
  const one = bench();
  const { results } = clientOf(one, 1);
  const far = (step: number): number => step * 2 * requestWindowWidth + step;
  run(one, 1, far(1), 100);
  const [first] = results.parts;
  run(one, 1, far(2), 100);
  t.is(results.parts[0], first);
  t.deepEqual([results.parts.length, one.memory.results, again(results, far(1))], [1, 1, ""]);
  const second = again(results, far(2));
  t.true(second.endsWith(((31 + far(2)) % 256).toString(16).repeat(100)));

  const before = bytesOf(one)();
  const read = bytesOf(one);
  run(one, 1, far(3), 100);
  t.deepEqual(read(), before);

  const third = again(results, far(3));
  queueResultAgain(results, far(3) as RequestId, leafOf(far(3)));
  addResult(results, far(4) as RequestId, 0, 9 as LogIndex, new Uint8Array(100));
  t.true(third.length > 200 && again(results, far(4)).startsWith(third));
});

test("a flood reuses the memory of results that went to the file, but not while an answer refers to it", (t) => {
  const one = { ...bench(), memory: createResultsMemory(fileInMemory(), 2 ** 21) };
  const { results } = clientOf(one, 1);
  const buffers = new Set<Uint8Array>();
  for (let request = 1; request <= 256 * 100; request++) {
    run(one, 1, request, 200);
    buffers.add(results.parts.at(-1)?.bytes ?? new Uint8Array());
  }
  t.true(buffers.size < 60, `${buffers.size} buffers for 100 parts`);
  t.true(one.memory.spare.bytes <= 2 ** 18);

  const outcomeOf = (request: number): Uint8Array => new Uint8Array(200).fill(request % 251);
  const expected: Uint8Array[] = [];
  for (let request = 256 * 100 + 1; request <= 256 * 200; request++) {
    addResult(results, request as RequestId, 0, 1 as LogIndex, outcomeOf(request));
    const written = new Uint8Array(200 + resultBytesOver);
    expected.push(written.subarray(0, putResult(written, 0, request as RequestId, 1 as LogIndex, outcomeOf(request))));
  }
  const runs = removeAnswers(results).flatMap((answer) => answer.runs);
  t.true(
    Buffer.concat(runs.map(({ chunk, start, end }) => chunk.subarray(start, end))).equals(Buffer.concat(expected)),
  );
});
