/** A single command waits for a few batches of another client's flood, not for all of it. Whole nodes in virtual time. */
import test from "ava";
import { encodeContractCommand } from "../../state-machine/contract-command.ts";
import { type ClosedLoopCluster, createClosedLoopCluster } from "./closed-loop-cluster.ts";

const [flooding, single] = [0, 1];
const text = (command: string): Uint8Array => new TextEncoder().encode(command);
const transfer = text("transfer(Acct1->Acct2, 1%1)");
const observation = text("ObserveAccounts");
const heavyCall = encodeContractCommand({
  kind: "call",
  module: "heavy",
  command: "go",
  args: [],
  gasLimit: 10_000_000,
  expect: [],
});

/** Time that a node needs for these commands, in milliseconds. */
const costs = new Map([
  [transfer.length, 0.012],
  [observation.length, 2],
  [heavyCall.length, 43],
]);
const newCluster = (): ClosedLoopCluster => createClosedLoopCluster(2, ({ length }) => costs.get(length) ?? 0.012);

/** Sends `count` single commands to the leader, one after the other; returns the latency of each. */
function waitsOf(cluster: ClosedLoopCluster, count: number): number[] {
  return Array.from({ length: count }, () => {
    const sentAt = cluster.now();
    cluster.send(single, cluster.leader(), [transfer], false);
    cluster.until(() => cluster.open(single) === 0, 60_000);
    return cluster.now() - sentAt;
  });
}

for (const [name, payload, count, mostMs] of [
  ["300 heavy calls", heavyCall, 300, 200],
  ["6,000 ObserveAccounts", observation, 6000, 200],
  ["8,000 transfers", transfer, 8000, 200],
] as const) {
  test(`${name} in few messages hold up nobody else`, (t) => {
    const cluster = newCluster();
    const term = cluster.term();
    for (let sent = 0; sent < count; sent += 1000) {
      cluster.send(flooding, cluster.leader(), Array(Math.min(1000, count - sent)).fill(payload), true);
    }
    const waits = waitsOf(cluster, 5);
    t.true(Math.max(...waits) < mostMs, `${waits}`);
    t.is(cluster.term(), term);
  });
}

/** The longest of 1,000 waits of 64 clients. After each answer, a client pauses for as many milliseconds as its number. */
function longestWaitInClosedLoopCluster(cluster: ClosedLoopCluster): number {
  const dueAt = Array.from({ length: 64 }, (_, client) => cluster.now() + client);
  const sentAt = dueAt.map((): number | undefined => undefined);
  let [answers, longestMs] = [0, 0];
  cluster.until(() => {
    for (const [client, since] of sentAt.entries()) {
      if (since !== undefined && cluster.open(client) === 0) {
        longestMs = Math.max(longestMs, cluster.now() - since);
        answers++;
        sentAt[client] = undefined;
        dueAt[client] = cluster.now() + client;
      } else if (since === undefined && cluster.now() >= (dueAt[client] ?? 0)) {
        sentAt[client] = cluster.now();
        cluster.send(client, cluster.leader(), [transfer], false);
      }
    }
    return answers >= 1000;
  }, 60_000);
  return longestMs;
}

test("a command of one among many clients waits for three batch delays at most", (t) => {
  const cluster = createClosedLoopCluster(64, () => 0.012);
  const term = cluster.term();
  const longestMs = longestWaitInClosedLoopCluster(cluster);
  t.true(longestMs < 60, `${longestMs}`);
  t.is(cluster.term(), term);
});
