/**
 * The package `juno-bft`: a client of a Juno cluster, with decoded results.
 *
 *     import { connect } from "juno-bft";
 *
 *     const ledger = await connect("juno-data/client1/config.toml");
 *     const { index, text } = await ledger.send("CreateAccount Acct1");
 *     console.log(index, text);
 *     await ledger.close();
 *
 * `send` rejects with `Refused` if the ledger refuses the command, and with `StillPending` if its signal ends the waiting.
 */

export type { JsonValue } from "../hopper/json/interface.ts";
export { checkReceipt, type EntryReceipt, type Receipt, type Verified } from "../sdk/check-receipt.ts";
export { withConfiguration } from "../sdk/members.ts";
export type { Trust } from "../sdk/trust.ts";
export type {
  Application,
  ApplicationContext,
  ApplicationResult,
  CreateApplication,
} from "../state-machine/application.ts";
export type { Change } from "../state-machine/outcome.ts";
export type { ChangedRow, ContractEvent } from "../state-machine/typed-outcome.ts";
export type { ConfigurationFile } from "../wire/configuration-json.ts";
export type { ConnectOptions, SendOptions } from "./client.ts";
export type { ClientStatus } from "./client-status.ts";
export type { ContractCall } from "./contracts/encode-call.ts";
export { ClusterReplaced, ConflictingChanges, ReadOnly, RequestTaken, StillPending, TooOldToTell } from "./job.ts";
export {
  type CallOptions,
  type Command,
  connect,
  type Ledger,
  type QueryResult,
  Refused,
  type Result,
} from "./ledger.ts";
export type { AskOptions } from "./queries.ts";
export type { Workload } from "./workload.ts";
