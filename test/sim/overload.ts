/**
 * Loads for a cluster whose nodes share processors, and what they achieve.
 *
 *   node test/sim/overload.ts NODES KEYS [SLOWNESS]
 */
import {
  type ClosedLoopCluster,
  type ClosedLoopClusterOptions,
  createClosedLoopCluster,
} from "./closed-loop-cluster.ts";

const transfer = new TextEncoder().encode("transfer(Acct1->Acct2, 1%1)");

export type Traffic = {
  readonly cluster: ClosedLoopCluster;
  /** The keys without a command in flight. The last one sends next, so a light load uses few keys. */
  readonly idle: number[];
  /** Of all answered commands, in the order of their answers. */
  readonly waitsMs: number[];
};

export type Measured = {
  /** Answers a second. */
  readonly rate: number;
  readonly medianMs: number;
  /** Frames that nodes have received, for each answered command. */
  readonly clientFrames: number;
  readonly peerFrames: number;
};

/** Returns when all keys have connected. */
export function createTraffic(keys: number, options: ClosedLoopClusterOptions): Traffic {
  const cluster = createClosedLoopCluster(keys, () => 0.012, options);
  const traffic = { cluster, idle: Array.from({ length: keys }, (_, key) => key), waitsMs: [] };
  offer(traffic, 0, 2000);
  return traffic;
}

/** Offers so many commands a second. Each key has at most one in flight, so a command is left out while all keys wait. */
export function offer({ cluster, idle, waitsMs }: Traffic, rate: number, forMs: number): Measured {
  const endMs = cluster.now() + forMs;
  const before = { answers: waitsMs.length, ...cluster.frames() };
  const sendNext = (): void => {
    const sentAt = cluster.now();
    if (sentAt >= endMs) return;
    cluster.after(1000 / rate, sendNext);
    const key = idle.pop();
    if (key === undefined) return;
    cluster.send(key, undefined, [transfer], false, () => {
      waitsMs.push(cluster.now() - sentAt);
      idle.push(key);
    });
  };
  if (rate > 0) sendNext();
  cluster.until(() => cluster.now() >= endMs, 2 * forMs);
  const waits = waitsMs.slice(before.answers).sort((a, b) => a - b);
  const { client, peer } = cluster.frames();
  return {
    rate: (1000 * waits.length) / forMs,
    medianMs: waits[waits.length >> 1] ?? Number.POSITIVE_INFINITY,
    clientFrames: (client - before.client) / waits.length,
    peerFrames: (peer - before.peer) / waits.length,
  };
}

if (import.meta.main) {
  const [nodes = 4, keys = 1000, slowness = 4] = process.argv.slice(2).map(Number);
  const traffic = createTraffic(keys, { nodes, processors: { count: 2, slowness } });
  for (const rate of [200, 200, 400, 800, 10_000, 10_000, 10_000, 200, 200, 200]) {
    const figures = Object.entries({ ...offer(traffic, rate, 3000), term: traffic.cluster.term() });
    console.log(`offered ${rate}: ${figures.map(([name, value]) => `${name} ${+value.toFixed(1)}`).join(", ")}`);
  }
}
