/**
 * The type of a module that `juno bench --workload` runs.
 *
 *     export const next: Workload["next"] = ({ key, principals, random }) =>
 *       scoresCall("report", { player: principals[key], game: 1n, points: BigInt(random(1000)) });
 */
import type { ContractCall } from "./contracts/encode-call.ts";
import type { Ledger } from "./ledger.ts";

/** `Data` is the result of `setup`, which reaches `next` as JSON. */
export type Workload<Data = unknown> = {
  /** Refused commands and queries are counted, and do not end the run. */
  readonly allowRefusals?: boolean;
  /** Runs once on each new cluster, before anything is measured. */
  readonly setup?: (given: WorkloadSetup) => Data | Promise<Data>;
  readonly next: (turn: WorkloadTurn<Data>) => WorkloadRequest | Promise<WorkloadRequest>;
};

export type WorkloadSizes = {
  /** The values of `--accounts` and `--payload`. */
  readonly accounts: number;
  readonly payload?: number | undefined;
  /** One for each client that sends, as `key:HASH`. */
  readonly principals: readonly string[];
};

export type WorkloadSetup = WorkloadSizes & {
  /** Sends as the first client. */
  readonly ledger: Ledger;
  /** Publishes a standard module, or a file relative to the workload's. */
  readonly publish: (module: string) => Promise<void>;
};

export type WorkloadTurn<Data = unknown> = WorkloadSizes & {
  /** The sending client's position in `principals`. */
  readonly key: number;
  /** Counts that client's requests from 0. */
  readonly number: number;
  /** Returns a whole number from 0 to `limit - 1`. The sequence depends on `--seed`. */
  readonly random: (limit: number) => number;
  readonly data: Data;
};

/** As for `query` of the library. */
export type WorkloadQuery = { readonly module: string; readonly query: string | Uint8Array };

export type WorkloadRequest = string | Uint8Array | ContractCall | WorkloadQuery;
