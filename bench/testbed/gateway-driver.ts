/** Sends a workload through the gateway. The gateway signs with its own key, so it gets accounts of its own. */
import { floodCommand } from "../../client/flood.ts";
import { readGenesisFile } from "../../config/files/genesis-file.ts";
import { at } from "../data/at.ts";
import { mustHave } from "../data/must-have.ts";
import { type Accounts, balanceExpression, moneyPath, ownerOf, transferCall } from "../load/money-accounts.ts";
import type { Random } from "../load/random.ts";
import { type Driver, openMoneyAccounts } from "../load/workloads.ts";
import type { BenchCluster } from "./bench-cluster.ts";
import type { BenchGateway } from "./bench-gateway.ts";

/** Opening more would take long, and the cost of a transfer hardly depends on their number. */
const accountsMax = 10_000;

/** To be called after the driver has prepared the ledger. Half of these accounts belong to the gateway, whose client is the last one. */
export async function openGatewayAccounts(
  { layout, signal }: BenchCluster,
  { senders, workload }: Driver,
): Promise<Accounts> {
  const { clients } = mustHave(readGenesisFile(layout.genesis)).genesis;
  const { client, owner } = at(senders, 0);
  const accounts = {
    owners: [owner, ownerOf(at(clients, clients.length - 1).publicKey)],
    count: Math.min(workload.accounts, accountsMax),
  };
  if (workload.name !== "demo") await openMoneyAccounts(client, accounts, { signal });
  return accounts;
}

type Sending = { readonly accounts: Accounts; readonly random: Random; readonly isKeyed: boolean };

/** The same workload as `driver`, with each command in a request of its own. */
export function gatewayDriver(driver: Driver, gateway: BenchGateway, { accounts, random, isKeyed }: Sending): Driver {
  const sendOne = {
    demo: () => gateway.post("/v1/commands", { command: floodCommand }, isKeyed),
    money: () => gateway.post("/v1/commands", { call: transferCall(accounts, 1, random) }, isKeyed),
    balances: () =>
      gateway.post("/v1/query", {
        module: moneyPath,
        expression: balanceExpression(accounts, random.below(accounts.count)),
      }),
  }[driver.workload.name];
  if (sendOne === undefined) throw new Error("assert: only built-in workloads go through the gateway");
  return { ...driver, send: async (_, count) => void (await Promise.all(Array.from({ length: count }, sendOne))) };
}
