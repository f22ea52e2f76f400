/** Stalls the disks of real nodes in `spread`, whose clocks go on meanwhile: `node test/chaos/stalled-disks.ts [SECONDS...]`. */
import { rmSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { makeCluster } from "../e2e/cluster-processes.ts";
import { builtShim, faultyEnvironment, writeFault } from "../ledger/faults/shim.ts";

/** The leader is the first of the `count` stalled nodes. */
type Stall = { readonly count: number; readonly seconds: number };

/** `terms` began during the stall, and `waitMs` lasts from its end to the answer for a new command. */
type Measured = Stall & { readonly isAnswered: boolean; readonly terms: number; readonly waitMs: number };

export const shim: string | undefined = builtShim("failing-calls.c");
const nodes = [0, 1, 2, 3];

export async function* measureStalls(stalls: readonly Stall[]): AsyncGenerator<Measured> {
  if (shim === undefined) throw new Error("stalling a disk needs Linux and cc");
  await using stack = new AsyncDisposableStack();
  const cluster = stack.adopt(await makeCluster(nodes.length), (made) => made.dispose());
  const faultOf = (node: number): string => join(cluster.layout.dir, `fault-${node % nodes.length}`);
  for (const node of nodes)
    cluster.start(node, { ...faultyEnvironment(shim, faultOf(node)), JUNO_THREADS_LAYOUT: "spread" });
  const client = stack.use(await cluster.client());
  const termsSoFar = (): number =>
    new Set(cluster.processes.flatMap((node) => node?.output.match(/entered term \d+/g) ?? [])).size;
  for (const stall of stalls) {
    await client.send("ObserveAccounts");
    await cluster.agreement();
    const leader = await cluster.leader();
    const before = termsSoFar();
    const faults = nodes.slice(0, stall.count).map((offset) => faultOf(leader + offset));
    for (const fault of faults) writeFault(fault, { call: "hung", path: "*/ledger.sqlite*" });
    const sent = client.send("ObserveAccounts");
    // The three other nodes are a quorum.
    if (stall.count === 1) await sent;
    await sleep(1000 * stall.seconds);
    const during = { terms: termsSoFar() - before, isAnswered: client.status().inFlight === 0 };
    for (const fault of faults) rmSync(fault);
    const returnedAt = performance.now();
    await Promise.all([sent, client.send("ObserveAccounts")]);
    yield { ...stall, ...during, waitMs: Math.round(performance.now() - returnedAt) };
  }
  await cluster.agreement();
}

if (import.meta.main) {
  const durations = process.argv.length > 2 ? process.argv.slice(2).map(Number) : [10, 30, 120];
  const stalls = durations.flatMap((seconds) => [1, 2, 4].map((count) => ({ count, seconds })));
  for await (const { count, seconds, terms, waitMs } of measureStalls(stalls))
    console.log(`${count} of 4 disks stalled for ${seconds} s: ${terms} new terms, an answer after ${waitMs} ms`);
}
