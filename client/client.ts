/**
 * The client that services embed: it sends signed commands to a cluster, and believes a result once f+1 validators agree on it.
 *
 *     import { connect } from "./client/client.ts";
 *     import { readClientConfig } from "./cluster/client-config.ts";
 *     import { readClientIdentity } from "./cluster/identity.ts";
 *
 *     const config = readClientConfig("juno-data/client1/config.toml", process.env, {});
 *     if (!config.ok) throw new Error(config.reason);
 *     const identity = readClientIdentity(config.value);
 *     if (!identity.ok) throw new Error(identity.reason);
 *
 *     await using client = await connect({
 *       genesis: identity.value.genesis,
 *       client: config.value.client.id,
 *       secretSeed: identity.value.secretSeed,
 *       urls: config.value.nodes,
 *     });
 *     const { index, outcome } = await client.send("CreateAccount Acct1", { signal: AbortSignal.timeout(10_000) });
 *
 * A command goes to one validator, which passes it on to the leader; after a silence it goes to all validators. A command that is
 * cancelled may still take effect. `ledger.ts` offers the same with decoded results.
 */

import { type Engine, type EngineName, loadEngine } from "../pools/engine.ts";
import { publicKeyOf } from "../pools/public-key.ts";
import { sha256 } from "../pools/sha256.ts";
import type { Receipt as ProvingReceipt } from "../sdk/check-receipt.ts";
import type { TlsOptions } from "../transport/credentials.ts";
import { type InForce, inForceAtFirst } from "../wire/configuration.ts";
import { clusterIdOf } from "../wire/genesis.ts";
import type { Checked, ClientId, Genesis, NodeId } from "../wire/types.ts";
import { answeringNodes } from "./adopt-configuration.ts";
import { type ClientStatus, statusOf } from "./client-status.ts";
import { createIdentity } from "./core/identity.ts";
import { passCommand, startJob } from "./core/pump.ts";
import type { SignedRoots } from "./core/signed-roots.ts";
import { createJob, type OnSigned, type Receipt } from "./job.ts";
import { encodePayload, encodeQuestion } from "./payload.ts";
import { type Answer, type AskOptions, ask } from "./queries.ts";
import { completeReceipt } from "./receipts/complete-receipt.ts";
import { closeSession, openSession, type Session, type SessionLimits } from "./session.ts";

export type ConnectOptions = {
  readonly genesis: Genesis;
  /** This client's id in the genesis. */
  readonly client: number;
  /** The 32 bytes of this client's secret key. */
  readonly secretSeed: Uint8Array;
  /** Where each validator listens for clients, as far as the configuration does not say it. */
  readonly urls: readonly { readonly id: number; readonly url: string }[];
  /**
   * Connects only to this node, such as a read replica, and believes what it says. Without it, f+1 validators have to agree on each
   * answer.
   */
  readonly trust?: number;
  /** For `tls+tcp` URLs. */
  readonly tls?: TlsOptions;
  /** Default: `simd`. */
  readonly engine?: EngineName;
  readonly limits?: Partial<SessionLimits>;
  /**
   * The newest configuration that this client has verified, to begin with; without it, that of the genesis. `onChange` gets each newer
   * one that f+1 of its validators confirm, to be stored: while a client knows only an old configuration, stolen keys of removed validators can deceive it.
   */
  readonly configuration?: { readonly newest: InForce | undefined; readonly onChange: (newest: InForce) => void };
};

export type SendOptions = {
  /** Ends the waiting: the promise rejects with `StillPending`. */
  readonly signal?: AbortSignal;
  /**
   * Called with commands that got their numbers, before they are sent, and again with those that need a new number. A program that has
   * to know after a crash what it sent writes it down here. It may return a function that makes this durable: calls that return the same
   * function share one call of it. If either throws, the commands are not sent.
   */
  readonly onSigned?: OnSigned;
};

export type FloodOptions = SendOptions & {
  /** Sends many commands in one message; otherwise each command has its own. */
  readonly batched: boolean;
  /** Called for each receipt, so that a million commands need little memory. `position` counts payloads from 0. */
  readonly onReceipt?: (receipt: Receipt, position: number) => void;
};

export type Payload = Uint8Array | string;

/**
 * Every promise waits until f+1 validators agree, however long that takes. It rejects with
 *
 * - `StillPending` if its signal or `close` ends the waiting: the command may still take effect;
 * - `ReadOnly`, a `StillPending`, while the cluster accepts no commands: try again later;
 * - `RequestTaken` if other processes with this client's key keep using its numbers;
 * - `ConflictingChanges` if validators confirm two different changes of the members: more than f of them lie;
 * - `RangeError` if a payload is longer than 64 KiB.
 */
export type JunoClient = {
  readonly id: number;
  /** The 32 bytes of the key with which this client signs. */
  publicKey(): Uint8Array;
  send(payload: Payload, options?: SendOptions): Promise<Receipt>;
  /** Sends up to a thousand commands in each message. The receipts are in the order of the payloads. */
  sendBatch(payloads: readonly Payload[], options?: SendOptions): Promise<Receipt>[];
  /** Sends each command in its own message. */
  sendMany(payloads: readonly Payload[], options?: SendOptions): Promise<Receipt>[];
  /**
   * Sends commands again that were signed with this client's key before, by an earlier process (see `SendOptions.onSigned`) or in read-only
   * mode. Best call it before anything else is sent, and send nothing until all have their receipts: a much higher number makes them too
   * old. They then get a new number, or reject with `TooOldToTell` if nobody knows whether they took effect.
   */
  pass(envelopes: readonly Uint8Array[], options?: SendOptions): Promise<Receipt>[];
  /** Reads payloads as fast as they can be sent; resolves when every command has its receipt. */
  flood(payloads: Iterable<Payload>, options: FloodOptions): Promise<void>;
  /**
   * Asks the state machine a question, without an entry in the log. The question is in the state machine's own language, up to 8 KiB.
   * Resolves once f+1 validators give the same answer for the same log index; rejects with the signal's reason.
   */
  query(question: Payload, options?: AskOptions): Promise<Answer>;
  /** Until it is disposed, commands get consecutive numbers: nodes then keep their results long enough for a receipt. */
  holdNumbers(): Disposable;
  /** Adds the proofs of the members, and of the entry at `index`, to signed answers (receipts/with-receipt.ts). */
  completeReceipt(
    draft: ProvingReceipt,
    options: { readonly index?: number; readonly signal?: AbortSignal },
  ): Promise<Checked<ProvingReceipt>>;
  status(): ClientStatus;
  /** Closes the connections; commands under way reject with `StillPending`. */
  close(): Promise<void>;
  [Symbol.asyncDispose](): Promise<void>;
};

export const limitsDefault: SessionLimits = {
  requestsMax: 8192,
  bytesMax: 8 * 1024 * 1024,
  minMs: 2000,
  maxMs: 15_000,
  lateMs: 250,
  chunkRequestsMax: 1000,
  chunkBytesMax: 1024 * 1024,
};

/** The clients of a process share an engine, and so its tables of the validators' keys, and what they know of signed roots. */
const engines: Partial<Record<EngineName, Promise<Engine>>> = {};

const roots: SignedRoots = new Map();

function engineNamed(name: EngineName): Promise<Engine> {
  engines[name] ??= loadEngine(name);
  return engines[name];
}

/** Starts to dial all validators, and does not wait for them. Rejects with one line if a URL or the engine cannot be used. */
export async function connect(options: ConnectOptions): Promise<JunoClient> {
  const { genesis, secretSeed, tls, urls } = options;
  const engine = await engineNamed(options.engine ?? "simd");
  const cluster = clusterIdOf(sha256, genesis);
  // The one place where a member's id becomes a client's or a node's.
  const client = options.client as ClientId;
  const newest = options.configuration?.newest ?? inForceAtFirst(genesis, cluster);
  const trust = options.trust as NodeId | undefined;
  const validators = answeringNodes(newest.configuration, trust);
  const session = openSession({
    members: { cluster, client, validators, verify: engine.verify, hash: sha256, roots },
    identity: createIdentity(cluster, client, sha256, (message) => engine.sign(message, secretSeed)),
    urls: new Map(urls.map(({ id, url }) => [id as NodeId, url])),
    following: { ...options.configuration, newest },
    trust,
    tls,
    limits: { ...limitsDefault, ...options.limits },
  });
  let lastReceipt: Promise<unknown> = Promise.resolve();
  const close = () => closeSession(session);
  return {
    id: client,
    publicKey: () => publicKeyOf(secretSeed),
    async send(payload, sendOptions) {
      const [receipt] = await Promise.all(sendEach(session, [payload], false, sendOptions));
      if (receipt === undefined) throw new Error("a command without receipt");
      return receipt;
    },
    sendBatch: (payloads, sendOptions) => sendEach(session, payloads, true, sendOptions),
    sendMany: (payloads, sendOptions) => sendEach(session, payloads, false, sendOptions),
    pass: (envelopes, sendOptions) => pass(session, envelopes, sendOptions),
    flood: (payloads, floodOptions) => flood(session, payloads, floodOptions),
    query: async (question, askOptions = {}) => ask(session.queries, encodeQuestion(question), askOptions),
    holdNumbers: () => {
      const hold = { after: session.pending.lastRequest };
      session.pending.holds.add(hold);
      return { [Symbol.dispose]: () => void session.pending.holds.delete(hold) };
    },
    completeReceipt: (draft, wanted) => {
      // One after the other: a node keeps only a client's newest request for the log.
      const receipt = lastReceipt.then(() => completeReceipt(session, genesis, draft, wanted));
      lastReceipt = receipt.catch(() => undefined);
      return receipt;
    },
    status: () => statusOf(session),
    close,
    [Symbol.asyncDispose]: close,
  };
}

function flood(
  { pump }: Session,
  payloads: Iterable<Payload>,
  { batched, onSigned, onReceipt = () => undefined, signal }: FloodOptions,
): Promise<void> {
  return new Promise((resolve, reject) => {
    startJob(
      pump,
      createJob(encodeAll(payloads), batched, { onSigned, onReceipt, onDone: resolve, onFailed: reject }),
      signal,
    );
  });
}

function sendEach(
  session: Session,
  payloads: readonly Payload[],
  batched: boolean,
  options: SendOptions = {},
): Promise<Receipt>[] {
  const waiting = payloads.map(() => Promise.withResolvers<Receipt>());
  const onReceipt = (receipt: Receipt, position: number) => waiting[position]?.resolve(receipt);
  flood(session, payloads, { ...options, batched, onReceipt }).catch((error: unknown) => {
    for (const { reject } of waiting) reject(error);
  });
  return waiting.map(({ promise }) => promise);
}

function pass(
  { pump, identity }: Session,
  envelopes: readonly Uint8Array[],
  { signal, onSigned }: SendOptions = {},
): Promise<Receipt>[] {
  const waiting = envelopes.map(() => Promise.withResolvers<Receipt>());
  const commands = envelopes
    .map((envelope, position) => ({ request: identity.read(envelope).request, envelope, position }))
    .sort((a, b) => a.request - b.request);
  // One job for each, so that one that is too old does not end the others.
  for (const command of commands) {
    const { resolve, reject } = waiting[command.position] ?? Promise.withResolvers<Receipt>();
    const handlers = {
      onSigned: onSigned && ((signed) => onSigned(signed.map((one) => ({ ...one, position: command.position })))),
      onReceipt: resolve,
      onDone: () => undefined,
      onFailed: reject,
    } satisfies Parameters<typeof createJob>[2];
    passCommand(pump, createJob([], false, handlers), command, signal);
  }
  return waiting.map(({ promise }) => promise);
}

function* encodeAll(payloads: Iterable<Payload>): Generator<Uint8Array> {
  for (const payload of payloads) yield encodePayload(payload);
}
