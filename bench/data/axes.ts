/** The values that a run can vary, as its files name them. */

export const nodesMax = 64;
export const runsMax = 100;

/** Transfers of std/money, queries of its balances, or the demo's transfer between two accounts. */
export const workloadNames = ["money", "balances", "demo"] as const;

/** How commands reach the cluster: by the library, or through the gateway without or with idempotency keys. */
export const viaNames = ["library", "gateway", "keyed"] as const;
export type Via = (typeof viaNames)[number];

/** The faults of `juno bench recovery` and `flood` (faults/fault-kinds.ts). */
export const faultNames = [
  "kill",
  "freeze",
  "slow",
  "equivocate",
  "forge",
  "censor",
  "noisy-validator",
  "noisy-client",
  "restart",
  "partition",
] as const;
export type Fault = (typeof faultNames)[number];

/** The loads of `juno bench peers`, in its order. */
export const peerLoadNames = ["clients", "steady", "demo-clients", "in-flight", "batches", "alone", "store"] as const;
export type PeerLoadName = (typeof peerLoadNames)[number];

/** The parts of `juno bench all`, in its order. */
export const partNames = [
  // The README's figures.
  "peers",
  "throughput",
  "spread",
  "contracts",
  "host-sizes",
  // The other figures of docs/performance.md.
  "batches",
  "flood",
  "smallbank",
  "memory",
  "latency",
  "recovery",
  "faults",
  "regions",
  "history",
  "micro",
  // These run only if they are asked for.
  "check",
  "against",
  "separate",
  "cores",
  "sizes",
  "hopper",
  "hosts",
  "gas",
] as const;
export type PartName = (typeof partNames)[number];
export const publishedParts: readonly PartName[] = partNames.slice(0, partNames.indexOf("check"));
