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

/** The parts of `juno bench all`, in its order. */
export const partNames = [
  "peers",
  "check",
  "against",
  "throughput",
  "separate",
  "smallbank",
  "cores",
  "spread",
  "flood",
  "latency",
  "sizes",
  "recovery",
  "faults",
  "regions",
  "hopper",
  "micro",
  "hosts",
  "host-sizes",
  "history",
  "gas",
] as const;
export type PartName = (typeof partNames)[number];
/** The pages describe only this version. `spread` covers `cores`; `check` and `gas` are for developers. */
export const publishedParts: readonly PartName[] = partNames.filter(
  (name) => !["cores", "against", "check", "gas"].includes(name),
);
