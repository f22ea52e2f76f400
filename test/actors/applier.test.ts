import test from "ava";
import { usefulRepeatsMax } from "../../actors/applier/answer-repeats.ts";
import { aheadMs, repeatedBytesPerMs, repeatsTimePart, stepCostMsMax } from "../../actors/applier/large-repeats.ts";
import { answerBytesMax } from "../../actors/applier/results-kept.ts";
import { createResultsMemory, partWidth } from "../../actors/applier/results-memory.ts";
import { describe, receive, type State, start } from "../../actors/applier.ts";
import type { Post } from "../../actors/mailbox.ts";
import { clientAccountId, costs, peerAccountId } from "../../actors/receiver/accounts.ts";
import type { RepeatedCommand } from "../../consensus/protocol.ts";
import { requestWindowWidth } from "../../consensus/request-window.ts";
import { digestAt, type Entries, emptyColumns, type Segment } from "../../wire/entries.ts";
import { encodeEnvelope, open } from "../../wire/envelope.ts";
import { commandsPerMessageMax } from "../../wire/limits.ts";
import { decodeRefusal } from "../../wire/refusal.ts";
import { encodeResponse } from "../../wire/results.ts";
import type { ClientId, LogIndex, NodeId, RequestId, Result } from "../../wire/types.ts";
import { cluster, commandOf } from "../wire/cluster.ts";
import { entriesOf } from "../wire/judge.ts";
import { type EchoMachine, echoMachine, fileInMemory, idleIo } from "./echo-machine.ts";

type Bench = { readonly state: State; readonly machine: EchoMachine };

function applierAt(appliedIndex = 0): Bench {
  const machine = echoMachine();
  const results = createResultsMemory(fileInMemory());
  const restored = { index: appliedIndex as LogIndex, clients: new Map(), size: 0, results };
  return { machine, state: start({ restored, checkpointEvery: 1_000_000 }, { ...idleIo, machine }) };
}

const segmentOf = (first: number, entries: Entries): Segment => ({
  first: first as LogIndex,
  entries,
  hashes: new Uint8Array(entries.count * 32),
});

/** Signed commands, each given as client, request and one byte of payload. */
function commands(
  first: number,
  ...rows: readonly (readonly [client: number, request: number, byte: number])[]
): Segment {
  const signed = rows.map(([client, request, byte]) => commandOf(client, request, Uint8Array.of(byte)));
  return segmentOf(
    first,
    entriesOf(
      signed,
      rows.map(() => 1),
    ),
  );
}

/** Requests of client 7 with only the fields that the applier reads: signing thousands would take long. */
function numbered(first: number, requests: readonly number[], payload = new Uint8Array(0)): Segment {
  const columns = emptyColumns(requests.length);
  requests.forEach((request, row) => {
    columns.clients[row] = 7;
    columns.requests[row] = request;
    columns.payloadEnds[row] = payload.length;
  });
  return segmentOf(first, { count: requests.length, data: payload, ...columns });
}

/** The first command of a segment, as consensus reports its repetition. */
function repeated({ entries }: Segment): RepeatedCommand {
  const [client, request] = [entries.clients[0] as ClientId, entries.requests[0] as RequestId];
  return { client, request, leaf: digestAt(entries.leaves, 0) };
}

const apply = (bench: Bench, ...segments: Segment[]): readonly Post[] =>
  receive(bench.state, { kind: "apply", segments });

/** Results in their wire form, as a client reads them. */
function resultsIn(client: ClientId, results: Uint8Array): readonly Result[] {
  const signed = encodeResponse(cluster, 1 as NodeId, client, results, false);
  const opened = open(encodeEnvelope(signed, new Uint8Array(64)), cluster);
  if (!opened.ok || opened.value.body.$case !== "commandResponse") throw new Error("a response that does not open");
  return opened.value.body.value.results;
}

function lists(posts: readonly Post[]): { client: number; results: readonly Result[] }[] {
  return posts.flatMap(({ mail }) => {
    if (mail.kind === "repeatsEnd") return [];
    if (mail.kind !== "results") throw new Error(`${mail.kind} is no results`);
    const { clients, ends, results } = mail;
    return clients.map((client, at) => ({
      client,
      results: resultsIn(client, results.subarray(ends[at - 1] ?? 0, ends[at])),
    }));
  });
}

/** The answers to clients once no more mail waits: client, request, index, outcome. */
function answers(bench: Bench): string[] {
  return lists(receive(bench.state, { kind: "drained" })).flatMap(({ client, results }) =>
    results.map(({ request, index, outcome }) => `${client} ${request} ${index} ${[...outcome].join(",")}`),
  );
}

const range = (from: number, to: number): number[] => Array.from({ length: to - from + 1 }, (_, i) => from + i);

test("entries are applied in order, and each client gets its results once no more mail waits", (t) => {
  const bench = applierAt();
  t.deepEqual(apply(bench, commands(1, [7, 1, 10], [8, 1, 20]), commands(3, [7, 2, 30])), []);
  t.deepEqual(
    bench.machine.applied.map((payload) => payload[0]),
    [10, 20, 30],
  );
  t.deepEqual(answers(bench), ["7 1 1 1,10", "7 2 3 3,30", "8 1 2 2,20"]);
  t.deepEqual(answers(bench), []);
  t.is(bench.state.appliedIndex, 3 as LogIndex);
});

test("a request takes effect once, however often it is in the log; each repeat gets the stored result", (t) => {
  const bench = applierAt();
  apply(bench, commands(1, [7, 5, 1], [7, 5, 1], [8, 5, 3], [7, 4, 4]));
  t.is(bench.machine.applied.length, 3);
  t.deepEqual(answers(bench), ["7 5 1 1,1", "7 5 1 1,1", "7 4 4 3,4", "8 5 3 2,3"]);
  apply(bench, commands(5, [7, 5, 1]));
  t.is(bench.machine.applied.length, 3);
  t.deepEqual(answers(bench), ["7 5 1 1,1"]);
  t.is(bench.state.counters.repeats, 2);
  t.is(bench.state.counters.applied, 3);
});

test("of two commands with one number only the first takes effect; the answer to the second is a refusal with its leaf hash", (t) => {
  const bench = applierAt();
  const [second, third] = [commands(2, [7, 5, 2]), commands(3, [7, 5, 3])];
  const refusal = (of: Segment): string => `7 5 0 ${[...digestAt(of.entries.leaves, 0)].join(",")}`;
  apply(bench, commands(1, [7, 5, 1]), second);
  t.is(bench.machine.applied.length, 1);
  t.deepEqual(answers(bench), ["7 5 1 1,1", refusal(second)]);
  receive(bench.state, { kind: "repeat", requests: [repeated(third), repeated(commands(1, [7, 5, 1]))] });
  t.deepEqual(answers(bench), [refusal(third), "7 5 1 1,1"]);
  t.is(bench.machine.applied.length, 1);
});

test("a repeat that consensus reports gets the stored result; an unknown request gets no answer", (t) => {
  const bench = applierAt();
  apply(bench, commands(1, [7, 1, 1], [7, 2, 2]));
  answers(bench);
  const requests = [[7, 2, 2] as const, [7, 3, 3] as const, [8, 1, 1] as const, [7, 1, 1] as const].map((row) =>
    repeated(commands(1, row)),
  );
  t.deepEqual(receive(bench.state, { kind: "repeat", requests }), []);
  t.deepEqual(answers(bench), ["7 2 2 2,2", "7 1 1 1,1"]);
  t.is(bench.machine.applied.length, 2);
});

test("a change takes effect under any request number, and in read-only mode clients get a refusal", (t) => {
  const bench = applierAt();
  let readOnly = "";
  Object.assign(bench.machine, { isChange: (client: number) => client === 7, readOnly: () => readOnly });
  apply(bench, commands(1, [7, 1, 1], [7, 1, 2], [8, 1, 3], [8, 1, 4]));
  t.deepEqual(
    bench.machine.applied.map(([byte]) => byte),
    [1, 2, 3],
  );
  answers(bench);
  readOnly = "!";
  const [applied, fresh] = [commands(1, [8, 1, 3]), commands(1, [8, 2, 5])];
  receive(bench.state, { kind: "repeat", requests: [repeated(applied), repeated(fresh)] });
  const leaf = digestAt(fresh.entries.leaves, 0);
  t.deepEqual(answers(bench), ["8 1 3 3,3", `8 2 0 ${[...leaf, 2, 33].join(",")}`]);
  t.is(decodeRefusal(Uint8Array.of(...leaf, 2, 33), leaf), "readOnly");
});

test("a gap or an overlap in the log throws", (t) => {
  const bench = applierAt(4);
  t.throws(() => apply(bench, commands(6, [7, 1, 1])), { message: "entry 6 does not follow on 4" });
  t.throws(() => apply(bench, commands(4, [7, 1, 1])), { message: "entry 4 does not follow on 4" });
  t.is(bench.machine.applied.length, 0);
  t.notThrows(() => apply(bench, commands(5, [7, 1, 1])));
  t.throws(() => apply(bench, commands(5, [7, 1, 1])), { message: "entry 5 does not follow on 5" });
});

test("the window slides: requests below it are stale, at its edge and above they are not", (t) => {
  const bench = applierAt();
  const far = requestWindowWidth + 100;
  apply(bench, numbered(1, [100, 101, far]));
  answers(bench);
  // The window is (100, far]. Later, nobody can tell whether 100 has taken effect.
  apply(bench, numbered(4, [99, 98, 102]));
  t.is(bench.state.counters.stale, 2);
  t.deepEqual(
    answers(bench).map((line) => line.split(" ").slice(0, 3).join(" ")),
    ["7 99 0", "7 98 0", "7 102 6"],
  );
  t.is(bench.machine.applied.length, 4);
});

test("a command below the window is refused: forever if it never took effect, as too old if it may have", (t) => {
  const bench = applierAt();
  apply(bench, commands(1, [7, 5, 1]), numbered(2, [requestWindowWidth + 10]));
  answers(bench);
  const [old, other] = [commands(3, [7, 5, 1]), commands(3, [7, 6, 1])];
  const refusals = (): (string | undefined)[] =>
    lists(receive(bench.state, { kind: "drained" })).flatMap(({ results }) =>
      results.map(({ request, index, outcome }) => {
        const { leaf } = repeated(Number(request) === 5 ? old : other);
        return `${request} ${index} ${decodeRefusal(outcome, leaf)}`;
      }),
    );
  receive(bench.state, { kind: "repeat", requests: [repeated(old), repeated(other)] });
  t.deepEqual(refusals(), ["5 0 old", "6 0 void"]);
  apply(bench, old);
  t.deepEqual(refusals(), ["5 0 old"], "it stands in the log again");
  t.is(bench.machine.applied.length, 2);
});

test("results below the window are forgotten, and no request takes effect again", (t) => {
  const bench = applierAt();
  const last = 2 * requestWindowWidth + 1;
  apply(bench, numbered(1, range(1, last)));
  answers(bench);
  const { results } = bench.state.results;
  t.true(results >= requestWindowWidth && results < requestWindowWidth + 2 * partWidth, `${results} are kept`);
  const oldest = last - requestWindowWidth;
  apply(bench, numbered(last + 1, [1, oldest, oldest + 1, last]));
  t.is(bench.machine.applied.length, last, "none of them is new");
  t.deepEqual([bench.state.counters.stale, bench.state.counters.repeats], [2, 2]);
  t.deepEqual(
    answers(bench).map((line) => line.split(" ").slice(0, 3).map(Number)),
    [
      [7, 1, 0],
      [7, oldest, 0],
      [7, oldest + 1, oldest + 1],
      [7, last, last],
    ],
  );
});

test("results are split into messages by bytes", (t) => {
  const bench = applierAt();
  const payload = new Uint8Array(1000);
  apply(bench, numbered(1, range(1, 1000), payload));
  const parts = lists(receive(bench.state, { kind: "drained" }));
  t.true(parts.length > 3);
  t.deepEqual(
    parts.flatMap(({ results }) => results.map(({ request }) => Number(request))),
    range(1, 1000),
  );
  for (const { results } of parts) {
    const bytes = results.reduce((sum, { outcome }) => sum + outcome.length, 0);
    t.true(bytes <= 256 * 1024 + payload.length);
  }
});

test("results are split into messages by number", (t) => {
  const bench = applierAt();
  apply(bench, numbered(1, range(1, commandsPerMessageMax + 1)));
  const parts = lists(receive(bench.state, { kind: "drained" }));
  t.is(parts.length, 2);
  t.true(parts.every(({ results }) => results.length <= commandsPerMessageMax));
  t.deepEqual(
    parts.flatMap(({ results }) => results.map(({ request }) => Number(request))),
    range(1, commandsPerMessageMax + 1),
  );
});

test("replayed commands are not answered again, but their results are kept", (t) => {
  const log = [commands(1, [7, 1, 10], [8, 1, 20]), commands(3, [7, 2, 30], [7, 1, 10])];
  const before = applierAt();
  apply(before, ...log);
  const after = applierAt();
  for (const segment of log) receive(after.state, { kind: "replay", segments: [segment] });
  t.deepEqual(answers(after), []);
  t.deepEqual(describe(after.state), describe(before.state), "the same state by replay");
  apply(after, commands(5, [7, 1, 10]));
  t.deepEqual(answers(after), ["7 1 1 1,10"]);
  t.is(after.machine.applied.length, 3);
});

/** The clients' results that leave now, as "client/request". */
function leaving(state: State, whileSigning = () => undefined): string[] {
  const posts = receive(state, { kind: "drained" });
  const left = lists(posts).flatMap(({ client, results }) => results.map(({ request }) => `${client}/${request}`));
  if (!posts.some(({ mail }) => mail.kind === "repeatsEnd")) return left;
  whileSigning();
  receive(state, { kind: "repeatsSigned" });
  return [...left, ...leaving(state, whileSigning)];
}

test("many repeats of a large result get one answer and are waste, and only a client gets them answered", (t) => {
  const { state } = applierAt();
  const segment = numbered(1, [1], new Uint8Array(64_000));
  const repeatAs = (payer: number): readonly Post[] =>
    receive(state, { kind: "repeat", requests: Array(1000).fill({ ...repeated(segment), payer }) });
  receive(state, { kind: "apply", segments: [segment] });
  t.deepEqual(leaving(state), ["7/1"]);

  const payer = clientAccountId(7 as ClientId, true);
  const charges = repeatAs(payer).flatMap(({ mail }) => (mail.kind === "charge" ? mail.charges : []));
  t.deepEqual(
    charges.map(([id, cost, waste]) => [id, cost, waste > 900 * 64_000 * costs.byteAnswered]),
    [[payer, 1000 * costs.repeat, true]],
  );
  t.deepEqual(leaving(state), ["7/1"]);

  repeatAs(peerAccountId(2 as NodeId, true));
  receive(state, { kind: "apply", segments: [numbered(2, Array(1000).fill(1))] });
  t.deepEqual(leaving(state), []);
});

test("a repeat reads one part of the file, however many large results its neighbours have", (t) => {
  const { state } = applierAt();
  state.io.machine.apply = () => new Uint8Array(140_000);
  const segments = range(1, 520).map((request) => numbered(request, [request]));
  for (const segment of segments) {
    receive(state, { kind: "apply", segments: [segment] });
    leaving(state);
  }
  const payer = clientAccountId(7, true);
  const asked = [1, 128, 255, 256];
  receive(state, { kind: "repeat", requests: asked.map((request) => ({ ...repeated(segments[request - 1]), payer })) });
  t.is(state.results.reads, asked.length);
  t.deepEqual(
    leaving(state),
    asked.map((request) => `7/${request}`),
  );
});

test("a client's first repeats are no waste in any order, even if another has repeated its commands", (t) => {
  for (const bytes of [10, 2000]) {
    const { state } = applierAt();
    const segments = [1, 2, 3].map((request) => numbered(request, [request], new Uint8Array(bytes)));
    receive(state, { kind: "apply", segments });
    for (const payer of [8, 7].map((client) => clientAccountId(client, true))) {
      const requests = segments.toReversed().map((segment) => ({ ...repeated(segment), payer }));
      const isWaste = () => receive(state, { kind: "repeat", requests })[0].mail.charges[0][2] > 0;
      t.deepEqual(Array.from({ length: usefulRepeatsMax + 1 }, isWaste), [
        ...Array(usefulRepeatsMax).fill(false),
        true,
      ]);
    }
  }
});

test("repeats that are on their way when a client is stopped get no further large answers", (t) => {
  const { state } = applierAt();
  const segment = numbered(1, [1], new Uint8Array(64_000));
  receive(state, { kind: "apply", segments: [segment] });
  const requests = Array(5).fill({ ...repeated(segment), payer: clientAccountId(7, true) });
  for (let mail = 0; mail < 100; mail++) receive(state, { kind: "repeat", requests });
  t.true(state.counters["repeats dropped"] > 450);
});

test("first repeats of requests far below the window are no waste", (t) => {
  const { state } = applierAt();
  const segments = Array.from({ length: 20 }, (_, at) => numbered(at + 1, [1 + 100_000 * at]));
  receive(state, { kind: "apply", segments });
  const requests = segments.toReversed().map((segment) => ({ ...repeated(segment), payer: clientAccountId(7, true) }));
  t.is(receive(state, { kind: "repeat", requests })[0].mail.charges[0][2], 0);
});

test("all clients share one budget for large results in turns, and each result leaves without another repeat", (t) => {
  const { state } = applierAt();
  const bytes = 64_000;
  let now = 0;
  let dueAt: number | undefined;
  state.io.now = () => now;
  state.io.later = (ms) => {
    dueAt = now + ms;
  };
  const segments = range(1, 202).map((request) =>
    numbered(request, [request], new Uint8Array(request < 202 ? bytes : 10)),
  );
  now = -1000;
  receive(state, { kind: "apply", segments });
  leaving(state);
  now = 0;
  const repeatAs = (client, asked) =>
    receive(state, {
      kind: "repeat",
      requests: asked.map((segment) => ({ ...repeated(segment), payer: clientAccountId(client, true) })),
    });
  repeatAs(7, segments.slice(0, 200));
  const left = leaving(state);
  const atOnce = left.length;
  repeatAs(8, segments.slice(200));
  t.deepEqual(leaving(state), ["7/202"], "a small result does not wait");
  while (dueAt !== undefined) {
    now = dueAt;
    dueAt = undefined;
    left.push(...leaving(state));
    const bytesMax = (now + aheadMs) * repeatedBytesPerMs + answerBytesMax;
    t.true(left.length * bytes <= bytesMax, `${left.length} results after ${now} ms`);
  }
  t.deepEqual(
    left.toSorted(),
    range(1, 201)
      .map((request) => `7/${request}`)
      .toSorted(),
  );
  t.true(left.indexOf("7/201") <= atOnce + 5, "the second client waits for one turn of the first");
  t.true(now <= (201 * bytes) / repeatedBytesPerMs);
});

const savedBytes = 64_000;

/** An applier that has been asked for 300 saved results, and its clock. */
function askedForSavedResults() {
  const { state } = applierAt();
  const clock = { now: 0 };
  state.io.now = () => clock.now;
  state.io.machine.apply = () => new Uint8Array(savedBytes);
  const saved = range(1, 300).map((request) => numbered(request, [request]));
  receive(state, { kind: "apply", segments: saved });
  leaving(state);
  const requests = saved.map((segment) => ({ ...repeated(segment), payer: clientAccountId(7, true) }));
  receive(state, { kind: "repeat", requests });
  return { state, clock };
}

test("a slow sender gets one step of large repeats at a time, and fresh results do not wait for it", (t) => {
  const { state, clock } = askedForSavedResults();
  const posts = receive(state, { kind: "drained" });
  t.is(posts.at(-1).mail.kind, "repeatsEnd");
  t.is(lists(posts).flatMap(({ results }) => results).length, Math.floor(answerBytesMax / savedBytes));
  clock.now += 60_000;
  receive(state, { kind: "apply", segments: [numbered(301, [301])] });
  t.deepEqual(leaving(state), ["7/301"]);
  receive(state, { kind: "repeatsSigned" });
  t.not(leaving(state).length, 0, "a long pause costs no further wait");
});

test("large repeats take a fixed part of the time on a slow machine, even if no command gets through", (t) => {
  for (const stepMs of [10, 40, 100]) {
    const { state, clock } = askedForSavedResults();
    let spentMs = 0;
    const sign = () => {
      clock.now += stepMs;
      spentMs += stepMs;
    };
    for (; clock.now < 4000; clock.now++) leaving(state, sign);
    const allowedMs = (clock.now + aheadMs) * repeatsTimePart;
    t.true(Math.abs(spentMs - allowedMs) <= stepMs, `${spentMs} of ${clock.now} ms in steps of ${stepMs} ms`);
  }
});

test("large repeats go on even if each step takes very long", (t) => {
  const { state, clock } = askedForSavedResults();
  const stepMs = 900;
  let steps = 0;
  const sign = () => {
    clock.now += stepMs;
    steps++;
  };
  for (; clock.now < 20 * stepCostMsMax; clock.now++) leaving(state, sign);
  t.true(steps >= 20, `${steps} steps`);
});

test("the time of slow commands does not count against large repeats", (t) => {
  const { state, clock } = askedForSavedResults();
  state.io.machine.apply = () => {
    clock.now += 100;
    return new Uint8Array(1);
  };
  let next = 301;
  const left = leaving(state, () => receive(state, { kind: "apply", segments: [numbered(next, [next++])] }));
  t.is(left.filter((name) => Number(name.slice(2)) <= 300).length, 300);
});
