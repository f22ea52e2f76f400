/**
 * One client floods a cluster whose nodes have a link each. As a program, it compares whole AEs with the leader's choice.
 *
 *   node test/sim/link-floods.ts [TITLE]     only the rows whose title contains TITLE, such as "16 nodes"
 */
import {
  type ClosedLoopCluster,
  type ClosedLoopClusterOptions,
  createClosedLoopCluster,
} from "./closed-loop-cluster.ts";
import { crash, type SimNode } from "./sim-node.ts";

const transfer = new TextEncoder().encode("transfer(Acct1->Acct2, 1%1)");

export type Flood = ClosedLoopClusterOptions & {
  readonly nodes: number;
  /** Commands in flight. */
  readonly open: number;
  /** The number of followers that have crashed. */
  readonly down?: number;
  /** The links between followers that are broken: all, or those of one follower. */
  readonly broken?: "star" | "one follower";
};

export type Flooded = { readonly cluster: ClosedLoopCluster; answered: number };

/** Returns as the flood begins. */
export function startLinkFlood({ open, down = 0, broken, ...options }: Flood): Flooded {
  let isBroken = (_from: number, _to: number): boolean => false;
  const cluster = createClosedLoopCluster(1, () => 0.012, { isBroken: (from, to) => isBroken(from, to), ...options });
  const leader = cluster.leader();
  const followers = cluster.nodes.map(({ id }) => id).filter((id) => id !== leader);
  const isCutOff = (node: number): boolean => broken === "star" || (broken === "one follower" && node === followers[0]);
  isBroken = (from, to) => from !== leader && to !== leader && (isCutOff(from) || isCutOff(to));
  for (const id of followers.slice(followers.length - down)) crash(cluster.nodes[id] as SimNode);
  const flooded = { cluster, answered: 0 };
  let free = open;
  const refill = (): void => {
    const count = free;
    free = 0;
    cluster.send(0, undefined, Array(count).fill(transfer), false, () => {
      flooded.answered++;
      if (free++ === 0) cluster.after(0, refill);
    });
  };
  refill();
  return flooded;
}

/** Answers a second. */
export function rateFor(flooded: Flooded, ms: number): number {
  const { cluster, answered: before } = flooded;
  const endMs = cluster.now() + ms;
  cluster.until(() => cluster.now() >= endMs, 2 * ms);
  return (1000 * (flooded.answered - before)) / ms;
}

export function measureLinkFlood(flood: Flood, warmUpMs: number, ms: number): { rate: number; failedTerms: number } {
  const flooded = startLinkFlood(flood);
  const before = flooded.cluster.ended().failed;
  rateFor(flooded, warmUpMs);
  return { rate: Math.round(rateFor(flooded, ms)), failedTerms: flooded.cluster.ended().failed - before };
}

/** The leader cuts no batch. */
export const whole: ClosedLoopClusterOptions = { savedBytesMin: Number.POSITIVE_INFINITY };
/** The leader cuts each large batch, whether or not its link is full. */
export const alwaysCut: ClosedLoopClusterOptions = { savedBytesMin: 32 * 1024 };

if (import.meta.main) {
  const wide = { linkBitsPerSecond: 40e6, open: 4096 };
  const narrow = { nodes: 7, linkBitsPerSecond: 10e6, open: 1024 };
  const rows: Record<string, Flood> = {
    ...Object.fromEntries([4, 7, 16, 31].map((nodes) => [`40 Mbit/s, ${nodes} nodes`, { ...wide, nodes }])),
    "10 Mbit/s, seven nodes": narrow,
    "10 Mbit/s, two of seven down": { ...narrow, down: 2 },
    "10 Mbit/s, two down and one cut off": { ...narrow, down: 2, broken: "one follower" },
    "10 Mbit/s, a star of seven": { ...narrow, broken: "star" },
    "1 Gbit/s, round trips of 80 ms": { ...narrow, linkBitsPerSecond: 1e9, roundTripMs: 80 },
  };
  for (const [title, flood] of Object.entries(rows)) {
    if (!title.includes(process.argv[2] ?? "")) continue;
    const ms = flood.linkBitsPerSecond === wide.linkBitsPerSecond ? 2000 : 10_000;
    const before = measureLinkFlood({ ...flood, ...whole }, 3000, 10_000);
    const after = measureLinkFlood(flood, 3000, ms);
    const failed = `${before.failedTerms} and ${after.failedTerms} failed terms`;
    console.log(
      `${title}: whole ${before.rate}/s, chosen ${after.rate}/s, ${(after.rate / before.rate).toFixed(2)} times; ${failed}`,
    );
  }
}
