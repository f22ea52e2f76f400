/** Clusters with default settings on links that are slow, full or long: docs/internals/consensus.md and batching.md. */
import test from "ava";
import { isLongForm } from "../search-size.ts";
import {
  type ClosedLoopCluster,
  type ClosedLoopClusterOptions,
  createClosedLoopCluster,
} from "./closed-loop-cluster.ts";
import { alwaysCut, type Flood, rateFor, startLinkFlood, whole } from "./link-floods.ts";
import { crash, type SimNode } from "./sim-node.ts";

const applyMs = (): number => 0.012;

function runFor(cluster: ClosedLoopCluster, ms: number): void {
  const endMs = cluster.now() + ms;
  cluster.until(() => cluster.now() >= endMs, 2 * ms);
}

/** One follower can send only 1 Mbit/s. The leader crashes after five seconds of 20 Mbit/s of commands. */
function waitAfterCrashMs(options: ClosedLoopClusterOptions, isSlow: boolean): number {
  let slow = -1;
  const rateOf = (node: number, direction: string) => (node === slow && direction === "up" ? 1e6 : undefined);
  const cluster = createClosedLoopCluster(1, applyMs, { ...options, rateOf });
  const leader = cluster.leader();
  if (isSlow) slow = (leader + 3) % 4;
  for (let ms = 0; ms < 5000; ms += 100)
    cluster.after(ms, () => cluster.send(0, leader, Array(16).fill(new Uint8Array(16_000)), true));
  runFor(cluster, 5000);
  cluster.until(() => cluster.open(0) === 0, 1000);
  crash(cluster.nodes[leader] as SimNode);
  const crashedMs = cluster.now();
  cluster.send(0, (leader + 1) % 4, [new Uint8Array(1)], false);
  cluster.until(() => cluster.open(0) === 0, 200_000);
  return cluster.now() - crashedMs;
}

test("a follower that cannot forward its parts does not delay the next leader", (t) => {
  const slowMs = waitAfterCrashMs(alwaysCut, true);
  const usualMs = waitAfterCrashMs(whole, false);
  t.true(slowMs < usualMs + 1000, `${slowMs} and ${usualMs} ms`);
});

/** Closed-loop clients with commands of 60 KB, on links of 10 Mbit/s. */
function floodLarge(nodes: number, clients: number, open: number, seed: number) {
  const cluster = createClosedLoopCluster(clients, applyMs, { nodes, seed, linkBitsPerSecond: 10e6 });
  let answered = 0;
  const send = (client: number): void =>
    cluster.send(client, undefined, [new Uint8Array(60_000)], false, () => {
      answered++;
      cluster.after(0, () => send(client));
    });
  for (let sent = 0; sent < clients * open; sent++) send(sent % clients);
  runFor(cluster, isLongForm ? 60_000 : 20_000);
  const committed = cluster.nodes.map(({ actors }) => actors?.consensus.core.tail.base ?? 0);
  return { answered, failed: cluster.ended().failed, lag: Math.max(...committed) - Math.min(...committed) };
}

for (const [nodes, clients, seed] of [
  [4, 16, 1],
  [4, 16, 2],
  [4, 16, 3],
  [7, 8, 1],
] as const) {
  if (!isLongForm && (nodes > 4 || seed > 1)) continue;
  test(`${clients} clients of ${nodes} nodes get 0.7 of one client's rate, and no term fails (seed ${seed})`, (t) => {
    const many = floodLarge(nodes, clients, 2, seed);
    const one = floodLarge(nodes, 1, 2 * clients, seed);
    t.log(`${many.answered} and ${one.answered} answers`);
    t.true(many.answered >= 0.7 * one.answered);
    t.deepEqual([many.failed, one.failed], [0, 0]);
    t.true(one.lag < 2 * clients, `one client has left a follower ${one.lag} entries behind`);
  });
}

/** The rate after a warm-up, and how the leader's batches have travelled in turn. */
function routesIn(flood: Flood, ms: number): { rate: number; routes: string[] } {
  const flooded = startLinkFlood(flood);
  const { cluster } = flooded;
  const routes: string[] = [];
  const watch = (): void => {
    const role = cluster.nodes[cluster.leader()]?.actors?.consensus.core.role;
    const route = role?.kind === "leader" && role.linkLoad.isFull ? "parts" : "whole";
    if (route !== routes.at(-1)) routes.push(route);
    cluster.after(10, watch);
  };
  watch();
  rateFor(flooded, 4000);
  return { rate: rateFor(flooded, ms), routes };
}

const measuredMs = isLongForm ? 12_000 : 2000;

for (const nodes of isLongForm ? [4, 7, 16] : [4]) {
  test(`${nodes} nodes on long, wide links keep to whole copies`, (t) => {
    const flood = { nodes, linkBitsPerSecond: 1e9, roundTripMs: 80, timeoutScale: 3, open: 1024 };
    const { rate, routes } = routesIn(flood, measuredMs);
    t.deepEqual(routes, nodes < 7 ? ["whole"] : ["parts", "whole"]);
    t.true(rate >= 0.95 * routesIn({ ...flood, ...whole }, measuredMs).rate);
  });
}

for (const direction of ["up", "down"]) {
  test(`one follower's slow ${direction}link is not a full link`, (t) => {
    const rateOf = (node: number, way: string) => (node === 0 && way === direction ? 2e6 : 1e9);
    t.deepEqual(routesIn({ nodes: 4, roundTripMs: 80, timeoutScale: 3, open: 512, rateOf }, measuredMs).routes, [
      "whole",
    ]);
  });
}

for (const nodes of isLongForm ? [4, 10, 16] : [4]) {
  test(`${nodes} nodes on 10 Mbit/s keep to parts`, (t) => {
    const flood = { nodes, linkBitsPerSecond: 10e6, timeoutScale: 4, open: 2048 };
    // With either rule, the rate of four nodes varies by a fifth for seconds at a time.
    const ms = isLongForm && nodes === 4 ? 2 * measuredMs : measuredMs;
    const { rate, routes } = routesIn(flood, ms);
    const cutRate = routesIn({ ...flood, ...alwaysCut }, ms).rate;
    t.log(`${Math.round(rate)} and ${Math.round(cutRate)} commands a second`);
    t.deepEqual(routes, nodes < 7 ? ["whole", "parts"] : ["parts"]);
    t.true(rate >= 0.9 * cutRate);
  });
}

test("a leader returns to whole copies when its link has become wide", (t) => {
  let bitsPerSecond = 10e6;
  const flooded = startLinkFlood({ nodes: 4, open: 1024, rateOf: () => bitsPerSecond });
  const isFull = () => flooded.cluster.nodes[flooded.cluster.leader()]?.actors?.consensus.core.role.linkLoad.isFull;
  flooded.cluster.until(isFull, 3000);
  bitsPerSecond = 1e9;
  t.notThrows(() => flooded.cluster.until(() => !isFull(), 5000));
});
