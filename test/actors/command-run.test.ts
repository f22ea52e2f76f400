/** A run of single commands has the effects of its frames, one by one. */
import test from "ava";
import { admitRun } from "../../actors/receiver/command-run.ts";
import { commandAt } from "../../wire/entries.ts";
import fc from "../properties.ts";
import { commandOf, digest, seedOfClient } from "../wire/cluster.ts";
import { type Bench, receiverBench } from "./receiver-bench.ts";

const connection = 1;
const payloadOf = (bytes: number) => new Uint8Array(bytes).fill(65);
const kinds = {
  valid: (request: number, bytes: number) => commandOf(7, request, payloadOf(bytes)),
  forged: (request: number, bytes: number) => commandOf(7, request, payloadOf(bytes), { seed: seedOfClient(8) }),
  "of another client": (request: number, bytes: number) => commandOf(8, request, payloadOf(bytes)),
  "of another cluster": (request: number, bytes: number) =>
    commandOf(7, request, payloadOf(bytes), { cluster: digest(1) }),
  "cut off": (request: number, bytes: number) => commandOf(7, request, payloadOf(bytes)).slice(0, -1),
};

function runOf(frames: readonly Uint8Array[]) {
  const ends: number[] = [];
  for (const { length } of frames) ends.push((ends.at(-1) ?? 0) + length);
  return { connection, data: new Uint8Array(Buffer.concat(frames)), ends };
}

/** Large commands are expensive, so that some runs are cut into parts. */
function knownClient(): Bench {
  const bench = receiverBench(100_000, 0, 0, { workOf: (_, start, end) => 20 * (end - start) });
  bench.frame("client", kinds.valid(1000, 1), connection);
  bench.answerAll();
  return bench;
}

function effectsOf(bench: Bench) {
  const { state, posts, closes } = bench;
  const { memory, room } = state.lanes.commands;
  const waitingMemory = memory.free;
  bench.mail({ kind: "drained" });
  bench.answerAll();
  const passed = posts.flatMap(({ mail }) => (mail.kind === "commands" ? [mail.entries] : []));
  return {
    commands: passed.flatMap((entries) => Array.from(entries.requests, (_, row) => commandAt(entries, row).join())),
    leaves: passed.map(({ leaves }) => leaves.join()).join(),
    accounts: [...state.accounts.byId.values()].map(({ left, wasted }) => [left.toFixed(3), wasted]),
    free: [waitingMemory, memory.free, room.free],
    closes: new Set(closes),
    counts: [state.rejects, state.counters],
  };
}

test("both paths pass on, refuse and charge the same", async (t) => {
  const command = fc.tuple(fc.nat(20), fc.integer({ min: 1, max: 30 }), fc.constantFrom(0, 30, 30, 200, 1500));
  await fc.assert(
    fc.property(fc.array(command, { minLength: 2, maxLength: 64 }), (commands) => {
      const frames = commands.map(([kind, request, bytes]) =>
        (kind === 7 ? kinds.forged : kinds.valid)(request, bytes),
      );
      const plain = knownClient();
      for (const frame of frames) plain.mail({ kind: "frame", entrance: "client", connection, frame, more: true });
      const fast = knownClient();
      const arrival = admitRun(fast.state, runOf(frames));
      if (arrival !== undefined) fast.mail({ kind: "run", arrival });
      t.deepEqual(effectsOf(fast), effectsOf(plain));
    }),
  );
});

test("any other run is left to the plain path", (t) => {
  const bench = knownClient();
  for (const kind of ["of another client", "of another cluster", "cut off"] as const)
    t.is(admitRun(bench.state, runOf([kinds.valid(1, 9), kinds[kind](2, 9), kinds.valid(3, 9)])), undefined, kind);
  const run = runOf([kinds.valid(1, 9), kinds.valid(2, 9)]);
  t.not(admitRun(bench.state, run), undefined);
  t.is(admitRun(bench.state, { ...run, connection: 2 }), undefined, "a stranger");
  const account = bench.state.clients.known.get(connection)?.account.id ?? 0;
  bench.mail({ kind: "charge", charges: [[account, 0, 10_000]] });
  t.is(admitRun(bench.state, run), undefined, "a client that has caused waste");
});
