/**
 * A cluster's ledger for programs. Compared with client.ts, it reads configuration files, decodes results, and throws if the ledger
 * refuses a command.
 *
 *     const ledger = await connect("juno-data/client1/config.toml");
 *     await ledger.send("CreateAccount Acct1");
 *     const { text, changes } = await ledger.send("AdjustAccount Acct1 100%1", { signal: AbortSignal.timeout(10_000) });
 *     const balance = await ledger.query("std/coin", 'get purse[Unit(key("..."), "USD"), main(key("..."))].amount');
 *     await ledger.close();
 */

import { namesUsedIn, resolveNames, warningsOfNames } from "../hopper/json/member-names.ts";
import { unlessAborted } from "../pools/unless-aborted.ts";
import {
  checkCommand,
  checkOptions,
  checkText,
  commandGuards,
  kinds,
  knownPart,
  noReceipts,
  queryNames,
  spreadable,
  type Warned,
  warned,
} from "../sdk/check-options.ts";
import { copyOf } from "../sdk/copy-of.ts";
import { namedMembersOf, principalOfMember } from "../sdk/named-members.ts";
import { toJson } from "../sdk/native-values.ts";
import type { Fits, Names } from "../sdk/unknown-names.ts";
import { contractsOffText } from "../state-machine/application.ts";
import { encodeContractCommand, type SignedCommand } from "../state-machine/contract-command.ts";
import { demoPath } from "../state-machine/demo/front.ts";
import type { Change } from "../state-machine/outcome.ts";
import { readSignedFile, type SignedFile, signedCommandOf } from "../state-machine/proposal.ts";
import { adviceOnAnswer } from "../state-machine/query-advice.ts";
import type { CallCommand } from "../state-machine/typed-call.ts";
import { type TypedOutcome, typedAnswer } from "../state-machine/typed-outcome.ts";
import type { Checked } from "../wire/types.ts";
import { type ConnectOptions, connect as connectClient, type JunoClient, type SendOptions } from "./client.ts";
import type { ClientStatus } from "./client-status.ts";
import { type ContractCall, mayNameMembers } from "./contracts/encode-call.ts";
import { createKnownModules, type KnownModules, resolveCall } from "./contracts/known-modules.ts";
import { publishedModules } from "./contracts/published-modules.ts";
import { inGivenOrder } from "./in-given-order.ts";
import { type AgreedResult, ConflictingChanges, errorOfJob, RequestTaken, StillPending, withDetails } from "./job.ts";
import { withTypedOutcome } from "./lazy-rows.ts";
import { tooOldNode } from "./node-version.ts";
import { openClientOf } from "./open-client.ts";
import { encodeQuestion } from "./payload.ts";
import type { AskOptions } from "./queries.ts";
import { queryWithReceipt, receiptOfResult, type WithReceipt } from "./receipts/with-receipt.ts";
import { showOutcome } from "./shown-outcome.ts";

/** A command's result, as f+1 validators agree on it. */
export type Result = TypedOutcome &
  WithReceipt &
  Warned & {
    /** The number that this client gave the command. */
    readonly request: number;
    /** The command's log index. */
    readonly index: number;
    /** False if the ledger refused the command, which then changed nothing. */
    readonly ok: boolean;
    /** For people. */
    readonly text: string;
    /** Each row that the command changed, before and after. */
    readonly changes: readonly Change[];
    /** Present with the option `short`: `changes` is empty then, and there are no `rows` and `events`. */
    readonly short?: true;
    /** The validators that agree. */
    readonly nodes: readonly number[];
  };

export type QueryResult = Pick<
  Result,
  "index" | "ok" | "text" | "nodes" | "gas" | "value" | "fault" | "cut" | "warnings"
> &
  WithReceipt;

/** With `receipt`, the result has one that anyone can check offline. */
type ReceiptOption = { readonly receipt?: boolean };

export type CallOptions = SendOptions & ReceiptOption & Omit<ContractCall, "module" | "command">;

/** A command of the demo, the bytes of any command, a call of a contract, or one that others have signed. */
export type Command = string | Uint8Array | ContractCall | { readonly signed: SignedFile };

/** The ledger refused the command: it is in the log and changed nothing. */
export class Refused extends Error {
  readonly result: Result;

  constructor(result: Result) {
    super(result.text);
    this.name = "Refused";
    this.result = result;
  }
}

/** Its `warnings` are about the options of `connect`. */
export type Ledger = Warned & {
  /**
   * Sends a command and waits until f+1 validators agree on its result. Rejects with `Refused` if the ledger refuses it, and with
   * `StillPending` if the signal ends the waiting: the command may still take effect then.
   */
  send(command: Command, options?: SendOptions & ReceiptOption): Promise<Result>;
  /**
   * Sends many commands in a few messages. Results are in the order of the commands; a refused command has `ok: false`.
   * If a command gets no result, the error has `results`: for each command its result, or its own error.
   */
  sendAll(commands: readonly Command[], options?: SendOptions): Promise<Result[]>;
  /** Calls a command of a published contract: `call("std/money", "issue", { args })`. The module is a path or a file. */
  call(module: string, call: string, options?: CallOptions): Promise<Result>;
  /** Reads the state of contracts, without an entry in the log: `query("std/coin", "get purse[...].amount")`. With the module "application", it asks your own. */
  query(module: string, expression: string | Uint8Array, options?: AskOptions & ReceiptOption): Promise<QueryResult>;
  /** This client as contracts see it: `key:HASH`. Its name stands for the same. Only a stolen key changes it. */
  principal(): string;
  /** Connections, repeats, and validators whose answers differ from the agreed ones. */
  status(): ClientStatus;
  /** Closes the connections; commands under way reject with `StillPending`. */
  close(): Promise<void>;
  [Symbol.asyncDispose](): Promise<void>;
};

/**
 * Connects as the client of a configuration file, such as `juno-data/client1/config.toml`, or with the given options. Does not wait
 * for the cluster: commands wait until it answers. Processes may share a client.
 */
export async function connect(client: string | ConnectOptions): Promise<Ledger> {
  const tooOld = tooOldNode(process.versions.node);
  if (tooOld !== undefined) throw new Error(tooOld);
  const connected = typeof client === "string" ? await clientOf(client) : await connectClient(client);
  // Files that lack the change which brought the client's key do not show its principal.
  if (!connected.hasApplication && ownPrincipal(connected) === undefined)
    await unlessAborted(connected.currentConfiguration(), AbortSignal.timeout(ownKeyMs * connected.timeoutScale)).catch(
      () => {},
    );
  return warned(ledgerOf(connected), connected.warnings ?? []);
}

const ownKeyMs = 3000;

function ownPrincipal(client: JunoClient): string | undefined {
  return principalOfMember(client.members(), client.publicKey());
}

async function clientOf(file: string): Promise<JunoClient> {
  const opened = await openClientOf(file, process.env);
  if (!opened.ok) throw new Error(opened.reason);
  return opened.value.client;
}

const ofBatch = { signal: kinds.object, onSigned: kinds.function, short: kinds.switch } satisfies Record<
  keyof SendOptions,
  Fits
>;
const sendNames: Names = { known: { ...ofBatch, receipt: kinds.switch }, guarded: commandGuards };
const batchNames: Names = { known: ofBatch, guarded: commandGuards, elsewhere: noReceipts };

/** The ledger over a client that is connected already. */
export function ledgerOf(client: JunoClient): Ledger {
  const known = createKnownModules((question) => publishedModules(client, question).catch(throwUnsent));
  const inTurn = inGivenOrder();
  const send = async (given: Command, givenOptions?: SendOptions & ReceiptOption): Promise<Result> => {
    const options = copyOf(givenOptions);
    const { known: command, warnings } = checked(given);
    warnings.push(...checkOptions(options, sendNames));
    const encoded = isPayload(command) ? command : payloadOf(client, known, command);
    const result = await inTurn(encoded, options?.signal, (payload) =>
      options?.receipt ? sendWithReceipt(client, payload, options) : client.send(payload, options).then(resultOf),
    );
    if (!result.ok) throw new Refused(warned(result, warnings));
    return warned(result, warnings);
  };
  return {
    send,
    sendAll: async (given, givenOptions) => {
      const options = copyOf(givenOptions);
      const [read, warnings] = [given.map(checked), checkOptions(options, batchNames)];
      const commands = read.map((one) => one.known);
      const encoded = commands.every(isPayload)
        ? commands
        : Promise.all(commands.map((one) => payloadOf(client, known, one)));
      const results = await inTurn(encoded, options?.signal, (payloads) =>
        resultsOf(client.sendBatch(payloads, options)),
      );
      return results.map((result, i) => warned(result, [...(read[i]?.warnings ?? []), ...warnings]));
    },
    call: async (module, command, given = {}) => {
      const { args, gas, expect, ...options } = spreadable(given);
      const limits = { ...(gas !== undefined && { gas }), ...(expect !== undefined && { expect }) };
      return send({ module, command, ...(args !== undefined && { args }), ...limits }, options);
    },
    query: async (module, expression, options) => {
      const warnings = checkOptions(options, queryNames);
      const { receipt, ...asking } = knownPart(spreadable(options ?? {}), queryNames);
      const hasNames = typeof expression === "string" && !client.hasApplication && namesUsedIn(expression).length > 0;
      if (hasNames) await unlessAborted(client.currentConfiguration(), asking.signal);
      const question = questionOf(client, module, expression, warnings);
      const { outcome, ...answer } = await (receipt
        ? queryWithReceipt(client, question, asking)
        : client.query(question, asking));
      const { ok, text } = showOutcome(outcome);
      return warned({ ...answer, ok, text, ...typedAnswer({ ok, text }) }, [...warnings, ...adviceOnAnswer(text)]);
    },
    principal: () => {
      const principal = ownPrincipal(client);
      if (principal !== undefined) return principal;
      throw new Error(
        "no validator has confirmed this client's key yet; ask again once a command or query is answered",
      );
    },
    status: client.status,
    close: client.close,
    [Symbol.asyncDispose]: client.close,
  };
}

/** Only contracts know members by their names. */
function questionOf(
  client: JunoClient,
  module: string,
  expression: string | Uint8Array,
  warnings: string[],
): string | Uint8Array {
  if (typeof expression === "string") checkText("question", expression);
  if (client.hasApplication || expression instanceof Uint8Array)
    return Buffer.concat([`${module}\n`, expression].map(encodeQuestion));
  const named = resolveNames(client.members(), expression);
  if (!named.ok) throw new Error(named.reason);
  warnings.push(...warningsOfNames(client.members(), expression));
  return `${module}\n${named.value}`;
}

async function sendWithReceipt(
  client: JunoClient,
  payload: string | Uint8Array,
  options: SendOptions,
): Promise<Result> {
  using _hold = client.holdNumbers();
  const result = resultOf(await client.send(payload, options));
  return { ...result, ...(await receiptOfResult(client, { ...result, client: client.id }, options.signal)) };
}

/** Waits for the end of every command, so that an error can say what became of each. */
async function resultsOf(receipts: readonly Promise<AgreedResult>[]): Promise<Result[]> {
  const begunAt = performance.now();
  const ends = await Promise.all(receipts.map((receipt) => receipt.then(resultOf, (error: Error) => error)));
  const errors = [...new Set(ends.filter((end) => end instanceof Error))];
  if (errors.length === 0) return ends.filter((end): end is Result => !(end instanceof Error));
  const ofAll = errors.find((error) => !(error instanceof StillPending || error instanceof RequestTaken));
  throw withDetails(ofAll ?? errorOfJob(errors, [], ends.length), { results: ends }, begunAt);
}

function resultOf({ request, index, nodes, outcome, short }: AgreedResult): Result {
  const { ok, text, diff: changes } = showOutcome(outcome);
  if (short) return { request, index, ok, text, changes, nodes, ...typedAnswer({ ok, text }), short };
  return withTypedOutcome({ request, index, ok, text, changes, nodes });
}

function isPayload(command: Command): command is string | Uint8Array {
  return typeof command === "string" || command instanceof Uint8Array;
}

function checked(command: Command): { readonly known: Command; readonly warnings: string[] } {
  return isPayload(command) ? { known: copyOf(command), warnings: [] } : checkCommand(command);
}

async function payloadOf(client: JunoClient, known: KnownModules, command: Command): Promise<string | Uint8Array> {
  if (isPayload(command)) return command;
  if (client.hasApplication) throw new Error(contractsOffText);
  const call = await ("signed" in command ? relayed(known, command.signed) : resolved(client, known, toJson(command)));
  if (!call.ok) throw new Error(call.reason);
  return encodeContractCommand(call.value);
}

function resolved(client: JunoClient, known: KnownModules, call: ContractCall): Promise<Checked<CallCommand>> {
  if (!mayNameMembers(call)) return resolveCall(known, call, client.members());
  return client
    .currentConfiguration()
    .then((configuration) => resolveCall(known, call, namedMembersOf(configuration)), throwUnsent);
}

/** The client was closed while a command waited for an answer of the validators. */
function throwUnsent(error: unknown): never {
  throw error instanceof StillPending || error instanceof ConflictingChanges ? error : new StillPending([], error);
}

/** Before rules 3, a relayed command could use all that this client owns. */
async function relayed(known: KnownModules, file: SignedFile): Promise<Checked<SignedCommand>> {
  const proposal = readSignedFile(file);
  if (!proposal.ok) return proposal;
  const command = signedCommandOf(proposal.value);
  if (command === undefined) return { ok: false, reason: "signatures: some of the keys have not signed yet" };
  const published = known.rules < 3 ? await known.watch.ask({ path: demoPath }) : undefined;
  if (published !== undefined) known.rules = published.rules;
  return known.rules < 3
    ? { ok: false, reason: "relaying a signed command needs rules 3" }
    : { ok: true, value: command };
}
