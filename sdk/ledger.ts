/** A cluster's ledger over HTTP. */
import type { JsonRow } from "../hopper/json/columns.ts";
import type { SignedFile } from "../state-machine/proposal.ts";
import { callMembers, type TypedExpectation } from "../state-machine/typed-call.ts";
import type { Proof } from "./check-proof.ts";
import { type Contract, type ContractTypes, type TypedContract, typedContract } from "./contract.ts";
import { Refused, StillPending } from "./errors.ts";
import { type EntryFilter, type EventOptions, eventsOf, queryOf } from "./events.ts";
import type { GenesisFile } from "./genesis.ts";
import { changesOf, openGateway } from "./http.ts";
import { toJson } from "./native-values.ts";
import { type RowOptions, rowsOf } from "./rows.ts";
import { beginSending, refusedResult, type SendOptions, sendOnce } from "./send.ts";
import type { Signer } from "./sign.ts";
import { createSignedSender, sendSigned } from "./signed-sender.ts";
import { refuseMisspelt, refuseStrays } from "./stray-names.ts";
import type { Account, CommandBody, Entry, Call as JsonCall, Pending, QueryResult, Result } from "./types.ts";

export type LedgerOptions = {
  /** For a gateway that is open to other machines. */
  readonly token?: string;
  /** Signs the commands here, and checks the validators' signatures on their results: the gateway can lose a command, but not lie. */
  readonly signer?: Signer;
  /** Your own copy of the cluster's genesis, for `signer`. Without it, the gateway's is believed. */
  readonly genesis?: GenesisFile;
  /** The same for the interfaces of the modules that you call: a false one could swap two parameters. */
  readonly interface?: SendOptions["interface"];
};

/** A command as text, a call of a published contract, or one that end users have signed (`signCall`). */
export type Command = string | Call | { readonly signed: SignedFile };

/** Its values may also be bigints, dates, bytes and maps. */
export type Call = Omit<JsonCall, "expect"> & { readonly expect?: readonly (string | TypedExpectation)[] };

export type QueryOptions = {
  /** The answer is of this log index or a later one. It includes this gateway's own commands anyway. */
  readonly atLeast?: number;
  /** Adds `receipt`, for `checkReceipt`. */
  readonly receipt?: boolean;
  readonly signal?: AbortSignal;
};

export type HttpLedger = {
  /**
   * Sends a command. Rejects with `Refused` if the ledger refuses it, with `StillPending` if its effect is unknown, and with
   * `GatewayError`, which has the `effect`, if the gateway refuses the request.
   */
  readonly send: (command: Command, options?: SendOptions) => Promise<Result>;
  /** Sends up to 1,000 commands in one request. Results are in their order; a refused command has `ok: false`. */
  readonly batch: (commands: readonly Command[], options?: SendOptions) => Promise<Result[]>;
  /** The result of an earlier request; rejects with `StillPending` if there is none after `wait` seconds. */
  readonly result: (client: number, request: number, wait?: number) => Promise<Result>;
  /** Evaluates an expression over a contract's state. A number stands for `atLeast`. */
  readonly query: (module: string, expression: string, options?: number | QueryOptions) => Promise<QueryResult>;
  /** All rows of a table such as `std/money.purse`. Later ones may be of a later state. */
  readonly rows: (table: string, options?: RowOptions) => AsyncGenerator<JsonRow, void, undefined>;
  /** Typed calls, rows and events of a module, from the output of `juno hopper types`. */
  readonly contract: <Types extends ContractTypes>(module: Contract<Types>) => TypedContract<Types>;
  /** The demo's accounts, the first 256 by name. */
  readonly accounts: () => Promise<Account[]>;
  /** Every committed entry from an index on, without end, across interruptions. */
  readonly events: (options?: EventOptions) => AsyncGenerator<Entry, void, undefined>;
  /** A page of at most 1,000 entries; a negative `from` counts from the end. */
  readonly entries: (from: number, limit?: number, filter?: EntryFilter) => Promise<Entry[]>;
  /** For `checkProof`. */
  readonly proof: (index: number) => Promise<Proof>;
  readonly genesis: () => Promise<GenesisFile>;
};

/** Opens no connection yet. */
export function openLedger(url: string, settings: LedgerOptions = {}): HttpLedger {
  // Without its `signer` or `genesis`, a ledger would trust the gateway unnoticed.
  refuseMisspelt(settings, ["token", "signer", "genesis", "interface"]);
  const { token, signer, genesis: own, interface: trusted } = settings;
  const gateway = openGateway(url, token);
  const { json } = gateway;
  const genesis = () => json<GenesisFile>("/v1/genesis");
  const sender = signer && createSignedSender(gateway, signer, own);
  const ledger: HttpLedger = {
    send: async (command, options) => {
      const [body, sending] = [bodyOf(command), beginSending(options)];
      const [result] =
        sender === undefined
          ? [await sendOnce<Result>(gateway, "/v1/commands", body, sending).catch(refusedResult)]
          : await sendSigned(sender, [body], sending, options?.interface ?? trusted);
      if (result === undefined) throw new Error("assert: a command has a result");
      if (!result.ok) throw new Refused(result);
      return result;
    },
    batch: async (given, options) => {
      const [commands, sending] = [given.map(bodyOf), beginSending({ ...options, receipt: false })];
      return sender === undefined
        ? (await sendOnce<{ results: Result[] }>(gateway, "/v1/batch", { commands }, sending)).results
        : sendSigned(sender, commands, sending, options?.interface ?? trusted);
    },
    result: async (client, request, wait = 0) => {
      const path = `/v1/commands/${client}/${request}?wait=${wait}`;
      const answer = await json<Result | Pending>(path).catch(refusedResult);
      if ("pending" in answer) throw new StillPending(undefined, client, request);
      return answer;
    },
    query: async (module, expression, options) => {
      const given: QueryOptions = typeof options === "number" ? { atLeast: options } : { ...options };
      refuseMisspelt(given, ["atLeast", "receipt", "signal"]);
      const { atLeast, receipt, signal } = given;
      return json(`/v1/query${receipt ? "?receipt=1" : ""}`, {
        method: "POST",
        body: { module, expression, atLeast },
        signal,
      });
    },
    rows: (table, options) => rowsOf(gateway, table, options),
    contract: (module) =>
      typedContract(
        gateway,
        (call, options) => ledger.send(call, { interface: [module, trusted ?? []].flat(), ...options }),
        module,
      ),
    accounts: async () => (await json<{ accounts: Account[] }>("/v1/accounts")).accounts,
    events: (options = {}) => eventsOf(gateway, options),
    entries: async (from, limit, filter = {}) =>
      (await json<{ entries: Entry[] }>(`/v1/entries${queryOf({ from, limit }, filter)}`)).entries,
    proof: async (index) => {
      const proof = await json<Proof>(`/v1/entries/${index}/proof`);
      return proof.configuration === undefined ? proof : { ...proof, changes: await changesOf(gateway) };
    },
    genesis,
  };
  return ledger;
}

function bodyOf(command: Command): CommandBody {
  if (typeof command === "string") return { command };
  refuseStrays(command, "signed" in command ? ["signed"] : callMembers);
  return "signed" in command ? command : { call: toJson(command) as JsonCall };
}
