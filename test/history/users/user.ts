/** A user of the ledger: one process, which repeats several activities at once and records what it is told. */
import { readFileSync } from "node:fs";
import { connect, type Ledger } from "../../../client/index.ts";
import type { ModuleInterface } from "../../../hopper/json/interface.ts";
import { GatewayError, type GenesisFile } from "../../../sdk/index.ts";
import { seeded } from "../../chaos/seeded.ts";
import type { Random } from "../../sim/random.ts";
import { type Journal, openJournal } from "../observations.ts";

export type Setup = {
  readonly name: string;
  readonly seed: number;
  /** Payments in each `sendAll`. */
  readonly waveSize: number;
  /** The cluster's folder, and that of the journals. */
  readonly dir: string;
  readonly journals: string;
  readonly mirror: string;
  /** The clients whose keys the library, the gateways, the SDK's signer and the operator use. */
  readonly clients: Readonly<Record<"library" | "gateway" | "signer" | "operator", number>>;
  readonly gateways: readonly string[];
  /** Each connection to this address leads to either gateway. */
  readonly balancer: string;
  /** The interface of the bank's first version, which names the arguments in receipts. */
  bank?: ModuleInterface;
};

export type User = Setup & {
  readonly random: Random;
  readonly record: Journal;
  readonly library: Ledger;
  readonly genesis: GenesisFile;
  /** A name that no other order or feed of the run has. */
  readonly newName: () => string;
  /** The highest index that this process has been told. */
  known: number;
  /** The time of the last call that a feed has shown with one. */
  knownTime: string;
  /** The faults are over, and each activity needs one more answer. */
  isEnding: boolean;
};

/** One round of an activity; true if it got its answer. It may throw an error that says nothing about the ledger. */
export type Activity = { readonly restMs: number; readonly round: () => Promise<boolean> };

/** `life` counts the starts of this user. */
export async function openUser(setup: Setup, life: number): Promise<User> {
  const { name, seed, dir, journals, clients } = setup;
  let names = 0;
  return {
    ...setup,
    random: seeded(seed, `${name} ${life}`),
    record: openJournal(journals, name),
    library: await connect(`${dir}/client${clients.library}/config.toml`),
    genesis: JSON.parse(readFileSync(`${dir}/genesis.json`, "utf8")),
    newName: () => `${name}.${life}.${names++}`,
    known: 0,
    knownTime: "2000-01-01",
    isEnding: false,
  };
}

/** No fault of a run is a reason for these errors. */
export function recordIfDefect({ record }: User, via: string, error: unknown): void {
  const isOfGateway = error instanceof GatewayError && ["internal", "malformed"].includes(error.code);
  if (isOfGateway || /assert|database is locked/.test(`${error}`)) record({ kind: "defect", via, text: `${error}` });
}
