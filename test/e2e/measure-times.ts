/**
 * Measures what times and roots cost: `node test/e2e/measure-times.ts applier` for the hashing in the applier, and `lone` for the latency
 * of one command at a time under rules 3 and 4. Both sides take turns, which cancels out load from other processes.
 */
import type { LeafQueue } from "../../actors/applier/leaf-queue.ts";
import { recentRoot } from "../../actors/applier/recent-tree.ts";
import { receive, start } from "../../actors/applier.ts";
import { payloadOf, transferCall } from "../../bench/load/money-accounts.ts";
import { createRandom } from "../../bench/load/random.ts";
import { startBenchMachine, startMoneyMachine } from "../../bench/verbs/parts/bench-machine.ts";
import { benchPayload } from "../../bench/verbs/parts/signed-commands.ts";
import { startHasher } from "../../cluster/threads/applier/start-hasher.ts";
import { type Entries, emptyColumns } from "../../wire/entries.ts";
import type { LogIndex } from "../../wire/types.ts";
import { echoMachine, idleIo } from "../actors/echo-machine.ts";
import { threadMicros } from "../speed/processor-time.ts";
import { makeCluster } from "./cluster-processes.ts";

const batchCommands = 2_000;
const turns = 150;

const quantile = (values: readonly number[], part: number): number =>
  values.toSorted((a, b) => a - b)[Math.floor(part * values.length)] ?? 0;

function batchOf(payloads: readonly Uint8Array[], firstRequest: number): Entries {
  const columns = emptyColumns(payloads.length);
  let at = 0;
  for (const [row, { length }] of payloads.entries()) {
    [columns.payloadStarts[row], columns.payloadEnds[row], columns.requests[row]] = [
      at,
      at + length,
      firstRequest + row,
    ];
    at += length;
  }
  return { count: payloads.length, data: Uint8Array.from(Buffer.concat(payloads)), ...columns };
}

function measureApplier(name: string, apply: (payload: Uint8Array) => Uint8Array, payload: () => Uint8Array): void {
  const sides = [undefined, 3, 3].map((quorum, side) => {
    const machine = { ...echoMachine(), apply, rootQuorum: () => quorum };
    return {
      state: start(
        { checkpointEvery: 1e9 },
        {
          ...idleIo,
          machine,
          ...(side === 2 && { startHasher: (queue: LeafQueue) => void startHasher("bench", queue, console.warn) }),
        },
      ),
      times: [] as number[],
    };
  });
  for (let turn = 0; turn < turns; turn++) {
    for (const { state, times } of turn % 2 === 0 ? sides : sides.toReversed()) {
      const first = (state.appliedIndex + 1) as LogIndex;
      const entries = batchOf(Array.from({ length: batchCommands }, payload), first);
      const before = threadMicros();
      receive(state, { kind: "apply", segments: [{ first, entries, hashes: entries.leaves }], tell: true });
      const micros = threadMicros() - before;
      if (turn >= turns / 10) times.push(micros / batchCommands);
      // The hashing thread must not take a processor from the next side.
      if (state.tree !== undefined) recentRoot(state.tree, state.appliedIndex);
    }
  }
  // The mean, since the kernel counts processor time in coarse steps.
  const [plain = 0, ...others] = sides.map(({ times }) => times.reduce((sum, us) => sum + us) / times.length);
  const [here, there] = others.map((us) => `${us.toFixed(2)} µs (${(us / plain).toFixed(2)})`);
  console.log(`${name}: ${plain.toFixed(2)} µs; hashing itself ${here}; with the hashing thread ${there}`);
}

async function measureLone(): Promise<void> {
  const sides = [];
  for (const rules of [3, 4]) {
    const cluster = await makeCluster(4, 1, 1, rules);
    for (const node of [0, 1, 2, 3])
      cluster.start(node, { JUNO_THREADS_LAYOUT: "single", JUNO_CONSENSUS_TICK_MS: "10" });
    await cluster.leader();
    sides.push({ rules, cluster, client: await cluster.client(), times: [] as number[] });
  }
  for (let turn = 0; turn < 22; turn++) {
    for (const { client, times } of turn % 2 === 0 ? sides : sides.toReversed()) {
      for (const until = performance.now() + 1_000; performance.now() < until;) {
        const before = performance.now();
        await client.send("ObserveAccounts");
        if (turn >= 2) times.push(performance.now() - before);
      }
    }
  }
  for (const { rules, cluster, client, times } of sides) {
    const [p50, p99] = [0.5, 0.99].map((part) => quantile(times, part).toFixed(2));
    console.log(`rules ${rules}: ${times.length} commands, median ${p50} ms, 99 % within ${p99} ms`);
    await client.close();
    await cluster.dispose();
  }
}

if (process.argv[2] === "lone") await measureLone();
else {
  const money = await startMoneyMachine(100_000, new AbortController().signal);
  const random = createRandom(1);
  measureApplier(
    "std/money",
    (payload) => money.apply(payload, 0),
    () => payloadOf(transferCall(money.accounts, 0, random)),
  );
  measureApplier("demo", startBenchMachine(), () => benchPayload);
}
