/** A cluster's ledger over HTTP. */

import type { JsonRow } from "../hopper/json/columns.ts";
import type { SignedFile } from "../state-machine/proposal.ts";
import type { TypedExpectation } from "../state-machine/typed-call.ts";
import { type Books, booksOf } from "./books.ts";
import { checkCommand, checkOptions, queryNames, readChecked, type Warned, warned } from "./check-options.ts";
import type { Proof } from "./check-proof.ts";
import type { EntryReceipt } from "./check-receipt.ts";
import { type Contract, type ContractTypes, type TypedContract, typedContract } from "./contract.ts";
import { copyOf } from "./copy-of.ts";
import { type Deals, dealsOf } from "./deals.ts";
import { Refused, StillPending } from "./errors.ts";
import { type EntryFilter, type EventOptions, eventsOf, queryOf } from "./events.ts";
import type { GenesisFile } from "./genesis.ts";
import { changesOf, type Gateway, openGateway, type Token } from "./http.ts";
import { copyOfGenesis } from "./members.ts";
import type { ListedMember } from "./named-members.ts";
import { toJson } from "./native-values.ts";
import { batchNames, eventNames, filterNames, ledgerNames, resultNames, rowNames, sendNames } from "./option-names.ts";
import { type RowOptions, rowsOf } from "./rows.ts";
import { withSeenIndex } from "./seen-index.ts";
import { beginSending, refusedResult, type SendOptions, sendOnce } from "./send.ts";
import type { Signer } from "./sign.ts";
import { createSignedSender, provenMembers, type SignedSender, sendSigned } from "./signed-sender.ts";
import { withStaleReads } from "./stale-reads.ts";
import type { Account, CommandBody, Entry, Call as JsonCall, Pending, QueryResult, Result } from "./types.ts";

export type LedgerOptions = {
  /** For a gateway that asks for one. A function is called for each request, so it can renew a token that expires. */
  readonly token?: Token | undefined;
  /** Signs the commands here, and checks the validators' signatures on their results: the gateway can lose a command, but not lie. */
  readonly signer?: Signer;
  /** Your own copy of the cluster's genesis, which a `signer` needs. */
  readonly genesis?: GenesisFile;
  /** The same for the interfaces of the modules that it calls: a false one could swap two parameters. */
  readonly interface?: SendOptions["interface"];
  /** Accepts old answers from a gateway that is behind or cut off, also older ones than this ledger has seen. */
  readonly staleReads?: boolean;
};

/** A command as text, a call of a published contract, or one that end users have signed (`signCall`). */
export type Command = string | Call | { readonly signed: SignedFile };

/** Its values may also be bigints, dates, bytes and maps. */
export type Call = Omit<JsonCall, "expect"> & { readonly expect?: readonly (string | TypedExpectation)[] };

export type ResultOptions = {
  readonly wait?: number;
  /** Adds `receipt`, as long as the gateway has stored it or the validators remember the result. */
  readonly receipt?: boolean;
};

export type QueryOptions = {
  /** The answer is of this log index or a later one. It includes all that this ledger has seen anyway. */
  readonly atLeast?: number;
  /** Adds `receipt`, for `checkReceipt`. */
  readonly receipt?: boolean;
  readonly signal?: AbortSignal;
};

/** Its `warnings` are about the options of `openLedger`. */
export type HttpLedger = Warned & {
  /**
   * Sends a command. Rejects with `Refused` if the ledger refuses it, with `StillPending` if its effect is unknown, and with
   * `GatewayError`, which has the `effect`, if the gateway refuses the request.
   */
  readonly send: (command: Command, options?: SendOptions) => Promise<Result>;
  /** Sends up to 1,000 commands in one request. Results are in their order; a refused command has `ok: false`. */
  readonly batch: (commands: readonly Command[], options?: SendOptions) => Promise<Result[]>;
  /** The result of an earlier request; rejects with `StillPending` if there is none after `wait` seconds. A number stands for `wait`. */
  readonly result: (client: number, request: number, options?: number | ResultOptions) => Promise<Result>;
  /** Evaluates an expression over a contract's state. A number stands for `atLeast`. */
  readonly query: (module: string, expression: string, options?: number | QueryOptions) => Promise<QueryResult>;
  /** All rows of a table such as `std/money.purse`. They show the state at one log index. */
  readonly rows: (table: string, options?: RowOptions) => AsyncGenerator<JsonRow & Warned, void, undefined>;
  /** Typed calls, rows and events of a module, from the output of `juno hopper types`. */
  readonly contract: <Types extends ContractTypes>(module: Contract<Types>) => TypedContract<Types>;
  /** Who signs this ledger's commands, as contracts see it: `key:HASH`. That is the `signer`, or else the gateway's client. */
  readonly principal: () => Promise<string>;
  /** Balances, statements and postings of `std/books`. */
  readonly books: Books;
  /** Private deals. The gateway signs their steps, also for a ledger with a `signer`. */
  readonly deals: Deals;
  /** The demo's accounts, the first 256 by name. */
  readonly accounts: () => Promise<(Account & Warned)[]>;
  /** Every committed entry from an index on, without end, across interruptions. */
  readonly events: (options?: EventOptions) => AsyncGenerator<Entry & Warned, void, undefined>;
  /** A page of at most 1,000 entries; a negative `from` counts from the end. */
  readonly entries: (from: number, limit?: number, filter?: EntryFilter) => Promise<(Entry & Warned)[]>;
  /** For `checkProof`. */
  readonly proof: (index: number) => Promise<Proof>;
  /** The receipt of any past entry, with its result and its time, for `checkReceipt`. For a new entry it takes up to a second. */
  readonly receipt: (index: number) => Promise<EntryReceipt>;
  readonly genesis: () => Promise<GenesisFile>;
};

/** Opens no connection yet. */
export function openLedger(url: string, settings: LedgerOptions = {}): HttpLedger {
  const warnings = checkOptions(settings, ledgerNames);
  const plain = openGateway(url, settings.token);
  return warned(ledgerAt(settings.staleReads ? withStaleReads(plain) : withSeenIndex(plain), settings), warnings);
}

export function ledgerAt(
  gateway: Gateway,
  settings: Pick<LedgerOptions, "signer" | "genesis" | "interface"> = {},
): HttpLedger {
  const { signer, genesis: own } = settings;
  const trusted = copyOf(settings.interface);
  if (signer === undefined && (own ?? trusted) !== undefined)
    throw new TypeError("genesis and interface need a signer: without one, the gateway's answers are not checked");
  if (signer !== undefined && own === undefined)
    throw new TypeError("genesis: a signer needs your own copy of genesis.json, to check the gateway's answers");
  const { json } = gateway;
  const genesis = () => json<GenesisFile>("/v1/genesis");
  const sender =
    signer && own && createSignedSender(gateway, { client: signer.client, sign: signer.sign }, copyOfGenesis(own));
  const ledger: HttpLedger = {
    send: async (command, options) => {
      const { body, warnings } = bodyOf(command);
      warnings.push(...checkOptions(options, sendNames));
      const sending = beginSending(options);
      const [result] =
        sender === undefined
          ? [await sendOnce<Result>(gateway, "/v1/commands", body, sending).catch(refusedResult)]
          : await sendSigned(sender, [body], sending, copyOf(options?.interface) ?? trusted);
      if (result === undefined) throw new Error("assert: a command has a result");
      gateway.onAnswer?.(result);
      if (!result.ok) throw new Refused(warned(result, warnings));
      return warned(result, warnings);
    },
    batch: async (given, options) => {
      const [read, warnings] = [given.map(bodyOf), checkOptions(options, batchNames)];
      const [commands, sending] = [read.map(({ body }) => body), beginSending({ ...options, receipt: false })];
      const results =
        sender === undefined
          ? (await sendOnce<{ results: Result[] }>(gateway, "/v1/batch", { commands }, sending)).results
          : await sendSigned(sender, commands, sending, copyOf(options?.interface) ?? trusted);
      gateway.onAnswer?.({ results });
      return results.map((result, i) => warned(result, [...(read[i]?.warnings ?? []), ...warnings]));
    },
    result: async (client, request, options = 0) => {
      const given = typeof options === "object" ? options : { wait: options };
      checkOptions(given, resultNames);
      const path = `/v1/commands/${client}/${request}?wait=${given.wait ?? 0}${given.receipt ? "&receipt=1" : ""}`;
      const answer = await json<Result | Pending>(path).catch(refusedResult);
      if ("pending" in answer) throw new StillPending(undefined, client, request);
      gateway.onAnswer?.(answer);
      return answer;
    },
    query: async (module, expression, options) => {
      const given: QueryOptions = typeof options === "number" ? { atLeast: options } : (options ?? {});
      const { atLeast, receipt, signal } = given;
      checkOptions(given, queryNames);
      checkFinite("atLeast", atLeast);
      return await json<QueryResult>(`/v1/query${receipt ? "?receipt=1" : ""}`, {
        method: "POST",
        body: { module, expression, atLeast },
        signal,
      });
    },
    rows: (table, options) => readChecked(options, rowNames, (known) => rowsOf(gateway, table, known)),
    contract: (given) => {
      const module = copyOf(given);
      return typedContract(
        gateway,
        (call, options) => ledger.send(call, { interface: [module, trusted ?? []].flat(), ...options }),
        module,
      );
    },
    principal: () => ownPrincipal(gateway, sender),
    books: booksOf(gateway),
    deals: dealsOf(gateway),
    accounts: async () => {
      const { accounts, warnings = [] } = await json<{ accounts: Account[] } & Warned>("/v1/accounts");
      return accounts.map((account) => warned(account, warnings));
    },
    events: (options) => readChecked(options, eventNames, (known) => eventsOf(gateway, known)),
    entries: async (from, limit, filter = {}) => {
      checkOptions(filter, filterNames);
      const page = await json<{ entries: Entry[] } & Warned>(`/v1/entries${queryOf({ from, limit }, filter)}`);
      return page.entries.map((entry) => warned(entry, page.warnings ?? []));
    },
    proof: async (index) => {
      const proof = await json<Proof>(`/v1/entries/${index}/proof`);
      if (proof.configuration === undefined) return proof;
      // The next request may reach another gateway, which is late.
      return { ...proof, changes: await changesOf(gateway, undefined, proof.configuration) };
    },
    receipt: (index) => json<EntryReceipt>(`/v1/entries/${index}/receipt`),
    genesis,
  };
  return ledger;
}

async function ownPrincipal(gateway: Gateway, sender: SignedSender | undefined): Promise<string> {
  const client =
    sender?.signer.client ?? (await gateway.json<{ gateway: { client: number } }>("/v1/cluster")).gateway.client;
  const members =
    sender === undefined
      ? (await gateway.json<{ members: ListedMember[] }>("/v1/members")).members
      : await provenMembers(sender);
  const own = members.find(({ role, id }) => role === "client" && id === client);
  if (own === undefined) throw new Error(`the cluster has no client ${client}; juno members lists its clients`);
  return own.principal;
}

function bodyOf(command: Command): { readonly body: CommandBody; readonly warnings: string[] } {
  if (typeof command === "string") return { body: { command }, warnings: [] };
  const { known, warnings } = checkCommand(command);
  if ("signed" in known) return { body: copyOf(known), warnings };
  checkFinite("gas", known.gas);
  return { body: { call: toJson(known) as JsonCall }, warnings };
}

/** JSON writes NaN and Infinity as null, which the gateway reads as an absent field. */
function checkFinite(name: string, value: unknown): void {
  if (typeof value === "number" && !Number.isFinite(value))
    throw new TypeError(`${name}: expected a whole number, not ${value}`);
}
