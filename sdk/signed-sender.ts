/**
 * Sends commands that are signed here, and believes only results that f+1 validators signed.
 *
 * Rule  a key's command is signed again only if f+1 validators have signed that its last envelope can never take effect
 */

import { base64 } from "@scure/base";
import type { ModuleInterface } from "../hopper/json/interface.ts";
import { maySignAgain } from "../wire/claim.ts";
import { createCommandReader } from "../wire/command-reader.ts";
import type { Refusal } from "../wire/refusal.ts";
import { sameBytes } from "../wire/types.ts";
import { checkAnswers, refusalOf } from "./check-answers.ts";
import { GatewayError } from "./errors.ts";
import type { GenesisFile } from "./genesis.ts";
import { changesOf, currentChangesOf, type Gateway } from "./http.ts";
import { type Members, membersOf, validatorsOf } from "./members.ts";
import { type ListedMember, namedMembersOf } from "./named-members.ts";
import { payloadOf } from "./payloads.ts";
import { isCheckDue, numbersOf, openNumber, type RequestNumbers, skipRefused, skipUsed } from "./request-numbers.ts";
import {
  beginSending,
  persist,
  refusedResult,
  type Sending,
  type SendOptions,
  sendOnce,
  stillPending,
} from "./send.ts";
import { type Signer, signCommand, signGreeting } from "./sign.ts";
import type { CommandBody, Result } from "./types.ts";
import { isSigned } from "./verify.ts";

/** The cluster's members as far as this sender knows. */
type Known = {
  readonly genesis: GenesisFile;
  readonly members: Members;
  readonly changes: readonly string[];
  readonly greetings: readonly string[];
  readonly numbers: RequestNumbers;
};

type Signed = { readonly request: number; readonly envelope: Promise<Uint8Array> };

/** The command of one key. */
type Keyed = { readonly key: string; readonly payload: Uint8Array; signed: Signed | undefined };

export type SignedSender = {
  readonly gateway: Gateway;
  readonly signer: Signer;
  readonly genesis: GenesisFile;
  known: Known | undefined;
  /** By key: the commands without a result, and the newest ones with one. The gateway remembers the others. */
  readonly open: Map<string, Keyed>;
  readonly settled: Map<string, Keyed>;
  /** When the last result came. */
  busyAt: number;
};

const settledMax = 1_000;
/** After this long without a result, another program may have used the client's numbers. */
const restMs = 1_000;

export function createSignedSender(gateway: Gateway, signer: Signer, genesis: GenesisFile): SignedSender {
  return {
    gateway,
    signer,
    genesis,
    known: undefined,
    open: new Map(),
    settled: new Map(),
    busyAt: Number.NEGATIVE_INFINITY,
  };
}

/** Sends the commands one after the other. Nothing is sent if one of them is mistaken. */
export async function sendSigned(
  sender: SignedSender,
  commands: readonly CommandBody[],
  sending: Sending,
  own: SendOptions["interface"],
): Promise<Result[]> {
  const payloads = await payloadsOf(sender, commands, sending, own);
  const results: Result[] = [];
  for (const [i, payload] of payloads.entries()) {
    try {
      results.push(
        await sendKeyed(sender, keyedOf(sender, i === 0 ? sending.key : `${sending.key}\n${i}`, payload), sending),
      );
    } catch (error) {
      // Of a batch, the others are done or still to be sent.
      const isOfAll =
        !(error instanceof GatewayError) ||
        payloads.length === 1 ||
        (error.code === "key-reused" && error.effect !== "never") ||
        (i === 0 && error.effect !== "done");
      throw isOfAll ? error : stillPending(sending, error);
    }
  }
  return results;
}

async function payloadsOf(
  sender: SignedSender,
  commands: readonly CommandBody[],
  sending: Sending,
  own: SendOptions["interface"],
): Promise<readonly Uint8Array[]> {
  const interfaces = new Map([own ?? []].flat().map((one) => [one.path, one]));
  const interfaceOf = (path: string): ModuleInterface => {
    const found = interfaces.get(path);
    if (found !== undefined) return found;
    // The gateway's could swap two parameters, such as payer and payee.
    throw new TypeError(`interface: a signer needs your own copy of that of ${path}; juno hopper types writes it`);
  };
  const rulesOf = (known: Known | undefined): number => known?.members.configurations.at(-1)?.configuration.rules ?? 0;
  const rules = async (): Promise<number> =>
    rulesOf(rulesOf(sender.known) < 3 ? await refresh(sender, sending) : sender.known);
  // Once for all commands, so that a name never stands for a key that was replaced before they were sent.
  let refreshed: Promise<Known> | undefined;
  const members = async (): Promise<readonly ListedMember[]> => {
    refreshed ??= refresh(sender, sending, currentChangesOf);
    return newestMembers(await refreshed);
  };
  const knownMembers = async (): Promise<readonly ListedMember[]> =>
    newestMembers(sender.known ?? (await refresh(sender, sending)));
  const payloads: Uint8Array[] = [];
  for (const command of commands)
    payloads.push(await payloadOf(command, { interfaceOf, rules, members, knownMembers }));
  return payloads;
}

/** The members in force, as far as the proofs of their changes show. */
export async function provenMembers(sender: SignedSender): Promise<readonly ListedMember[]> {
  return newestMembers(await refresh(sender, beginSending(), currentChangesOf));
}

function newestMembers({ members }: Known): readonly ListedMember[] {
  const newest = members.configurations.at(-1);
  return newest === undefined ? [] : namedMembersOf(newest.configuration);
}

/** On a copy of `sending`: a read that fails raises no doubt about the command. */
function persistInReading<T>(sending: Sending, attempt: (signal: AbortSignal) => Promise<T>): Promise<T> {
  return persist({ ...sending }, (signal) =>
    attempt(signal).catch((error: unknown) => {
      const isUnsent = sending.isNew && error instanceof GatewayError && error.code === "behind";
      throw isUnsent ? new GatewayError(error.status, { ...error.problem, effect: "never" }, error.retryAfter) : error;
    }),
  );
}

function keyedOf({ open, settled }: SignedSender, key: string, payload: Uint8Array): Keyed {
  const keyed = open.get(key) ?? settled.get(key) ?? { key, payload, signed: undefined };
  if (!sameBytes(keyed.payload, payload)) {
    const effect = settled.has(key) ? "done" : "unknown";
    throw new GatewayError(
      409,
      { code: "key-reused", detail: "this key was first sent with another command", effect },
      undefined,
    );
  }
  open.set(key, keyed);
  return keyed;
}

async function sendKeyed(sender: SignedSender, keyed: Keyed, sending: Sending): Promise<Result> {
  let known = sender.known ?? (await refresh(sender, sending));
  const { numbers, members } = known;
  if (performance.now() - sender.busyAt > restMs || isCheckDue(numbers)) await askForNumbers(sender, numbers, sending);
  for (let refusals = 0; ; refusals++) {
    if (keyed.signed === undefined) {
      const request = openNumber(numbers);
      keyed.signed = { request, envelope: signCommand(members.cluster, sender.signer, request, keyed.payload) };
    }
    const { signed } = keyed;
    const envelope = await signed.envelope.catch((error: unknown) => {
      forget(sender, numbers, keyed);
      throw error;
    });
    try {
      const body = { signed: base64.encode(envelope), greetings: known.greetings, key: keyed.key, exclusive: true };
      const given = await sendOnce<Result>(sender.gateway, "/v1/signed", body, sending).catch(refusedResult);
      sending.isInDoubt = true;
      const earlier = sending.isNew ? undefined : earlierCommandOf(sender, known, keyed, given);
      const command = earlier ?? { request: signed.request, signed: body.signed };
      const result = await checkResult(sender, known, { ...given, ...command }, sending);
      settle(sender, numbers, keyed);
      return result;
    } catch (error) {
      const { configuration, answers } = problemOf(error);
      const refusal = (): Refusal | undefined =>
        refusalOf(known.members, { client: sender.signer.client, request: signed.request, envelope }, answers);
      const before = newestIndexOf(known);
      if (Number(configuration) > before || (problemOf(error).mayHaveTakenEffect === false && refusal() !== "void"))
        known = await refresh(sender, sending);
      if (maySignAgain(refusal(), refusals)) {
        await askForNumbers(sender, numbers, sending);
        skipRefused(numbers, signed.request, refusals);
        if (keyed.signed === signed) keyed.signed = undefined;
      } else if (newestIndexOf(known) === before) {
        if (error instanceof GatewayError && (sending.isNew || error.code === "key-reused"))
          forget(sender, numbers, keyed);
        throw error;
      }
    }
  }
}

function problemOf(error: unknown): GatewayError["problem"] {
  if (error instanceof GatewayError) return error.problem;
  return error instanceof Error ? problemOf(error.cause) : {};
}

function newestIndexOf({ members }: Known): number {
  return members.configurations.at(-1)?.origin.index ?? 0;
}

function forget({ open }: SignedSender, numbers: RequestNumbers, { key, signed }: Keyed): void {
  open.delete(key);
  numbers.open.delete(signed?.request ?? 0);
}

function settle(sender: SignedSender, numbers: RequestNumbers, keyed: Keyed): void {
  const { settled } = sender;
  forget(sender, numbers, keyed);
  sender.busyAt = performance.now();
  const [oldest = ""] = settled.set(keyed.key, keyed).keys();
  if (settled.size > settledMax) settled.delete(oldest);
}

/** Only a hint, so a failure does not stop the command. */
async function askForNumbers(
  { gateway, signer }: SignedSender,
  numbers: RequestNumbers,
  { signal }: Sending,
): Promise<void> {
  const used = await gateway
    .json<{ request: number }>(`/v1/clients/${signer.client}`, { signal })
    .catch(() => undefined);
  skipUsed(numbers, used?.request ?? 0);
}

/** The envelope in which an earlier run of the program signed this key's command, with its number, if the gateway shows one. */
function earlierCommandOf(
  { signer }: SignedSender,
  { members }: Known,
  { payload }: Keyed,
  { signed }: Result,
): Pick<Result, "request" | "signed"> | undefined {
  if (signed === undefined) return undefined;
  const envelope = base64.decode(signed);
  const reader = createCommandReader(members.cluster);
  if (!reader.read(envelope, 0, envelope.length) || reader.client !== signer.client) return undefined;
  const signature = envelope.subarray(reader.signatureStart, reader.signatureStart + 64);
  const message = envelope.subarray(reader.signedStart, reader.signedEnd);
  const clients = members.configurations.flatMap(({ configuration }) => configuration.clients);
  const isOwn = clients.some(({ id, publicKey }) => id === signer.client && isSigned(signature, message, publicKey));
  return isOwn && sameBytes(envelope.subarray(reader.payloadStart, reader.payloadEnd), payload)
    ? { request: reader.request, signed }
    : undefined;
}

async function checkResult(sender: SignedSender, known: Known, given: Result, sending: Sending): Promise<Result> {
  const { answers = [], receipt, noReceipt } = given;
  const check = ({ genesis, changes }: Known) =>
    checkAnswers(genesis, { ...given, client: sender.signer.client }, answers, changes);
  const first = check(known);
  // The members may have changed since.
  const checked = first.ok ? first : check(await refresh(sender, sending));
  if (!checked.ok) throw stillPending(sending, new Error(`the gateway's result is false: ${checked.reason}`));
  return {
    ...checked.value,
    ...(receipt === undefined ? {} : { receipt }),
    ...(noReceipt === undefined ? {} : { noReceipt }),
  };
}

/** A validator sends a client's results only where it got the client's greeting. */
async function refresh(
  sender: SignedSender,
  sending: Sending,
  ask: typeof currentChangesOf = changesOf,
): Promise<Known> {
  const { gateway, signer, genesis } = sender;
  const changes = await persistInReading(sending, (signal) => ask(gateway, signal));
  const members = membersOf(genesis, changes);
  if (!members.ok) throw new Error(members.reason);
  const validators = [...validatorsOf(members.value).keys()];
  const greetings = await Promise.all(validators.map((node) => signGreeting(members.value.cluster, signer, node)));
  const numbers = numbersOf(genesis.clusterId, signer.client);
  sender.known = { genesis, members: members.value, changes, greetings: greetings.map(base64.encode), numbers };
  return sender.known;
}
