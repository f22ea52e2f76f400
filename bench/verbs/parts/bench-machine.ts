/** The state machine of a node with the accounts that floods use. */

import { createNodeStateMachine } from "../../../cluster/replica/node-state-machine.ts";
import { newestRules } from "../../../hopper/ir/rules.ts";
import { generateKeyPair } from "../../../pools/public-key.ts";
import { configurationOf } from "../../../wire/configuration.ts";
import {
  type Accounts,
  moneyPath,
  openerPath,
  openingCommands,
  ownerOf,
  publication,
} from "../../load/money-accounts.ts";
import { requireOk } from "../../load/workloads.ts";
import { benchCluster, benchPayload } from "./signed-commands.ts";
import { yieldToSignals } from "./yield-to-signals.ts";

const nobody = configurationOf({ name: "bench", validators: [], clients: [], admins: [] });

/** Returns a function that applies a transfer and returns the outcome's bytes, which are valid until its next call. */
export function startBenchMachine(): () => Uint8Array {
  const stateMachine = createNodeStateMachine(benchCluster, nobody);
  let index = 0;
  for (const text of ["CreateAccount Acct1", "CreateAccount Acct2", "AdjustAccount Acct1 1000000000%1"]) {
    stateMachine.apply(new TextEncoder().encode(text), 1, ++index);
  }
  return () => stateMachine.apply(benchPayload, 1, ++index);
}

export type MoneyMachine = {
  readonly accounts: Accounts;
  /** Applies a command of the owner with this number; the outcome's bytes are valid until the next call. */
  readonly apply: (payload: Uint8Array, owner: number) => Uint8Array;
};

const ownersMax = 256;

/** A state machine under the newest rules, with `count` accounts of std/money. */
export async function startMoneyMachine(count: number, signal: AbortSignal): Promise<MoneyMachine> {
  const clients = Array.from({ length: Math.min(count, ownersMax) }, (_, id) => ({
    id,
    name: `client${id}`,
    publicKey: generateKeyPair().publicKey,
  }));
  const stateMachine = createNodeStateMachine(benchCluster, { ...nobody, clients, rules: newestRules });
  let index = 0;
  const apply: MoneyMachine["apply"] = (payload, owner) => stateMachine.apply(payload, owner, ++index);
  const accounts = { owners: clients.map(({ publicKey }) => ownerOf(publicKey)), count };
  for (const payload of [publication(moneyPath), publication(openerPath), ...openingCommands(accounts)]) {
    await yieldToSignals(signal);
    requireOk({ outcome: apply(payload, 0) });
  }
  return { accounts, apply };
}
