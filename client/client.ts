/**
 * The client below `ledger.ts`, which the package exports: it sends signed commands to a cluster, and believes a result once f+1 validators agree on it.
 *
 *     import { connect } from "./client/client.ts";
 *     import { readClientConfig } from "./config/client-config.ts";
 *     import { readClientIdentity } from "./config/identity.ts";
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

import { checkMs } from "../config/links.ts";
import { signingThreads, usableProcessors } from "../config/processors.ts";
import { countOnThisMachine } from "../config/this-machine.ts";
import { checksFor } from "../pools/change-checks.ts";
import { type Engine, type EngineName, loadEngine } from "../pools/engine.ts";
import { publicKeyOf } from "../pools/public-key.ts";
import { type Curve, loadCurve, saltedSigner } from "../pools/salted-signer.ts";
import { sha256 } from "../pools/sha256.ts";
import { openSignerPool, type SignerPool } from "../pools/signer-pool.ts";
import type { OutsideKey } from "../pools/signing-key.ts";
import { checkOptions, commandGuards, kinds, queryNames, type Warned, warned } from "../sdk/check-options.ts";
import type { Receipt as ProvingReceipt } from "../sdk/check-receipt.ts";
import { copyOf } from "../sdk/copy-of.ts";
import { type ListedMember, namedMembersOf } from "../sdk/named-members.ts";
import type { Fits, Names } from "../sdk/unknown-names.ts";
import type { TlsOptions } from "../transport/credentials.ts";
import { helloIdOf } from "../wire/answer-tree.ts";
import { type InForce, inForceAtFirst } from "../wire/configuration.ts";
import { clusterIdOf } from "../wire/genesis.ts";
import { helloIdOfKeepAlives } from "../wire/keep-alive.ts";
import { plural } from "../wire/plural.ts";
import { faultyMax } from "../wire/quorum.ts";
import {
  type Checked,
  type ClientId,
  type Configuration,
  type Digest,
  type Genesis,
  type NodeId,
  sameBytes,
} from "../wire/types.ts";
import { urlsOf } from "./addresses.ts";
import { type ClientStatus, statusOf } from "./client-status.ts";
import { signersWith } from "./core/drafts.ts";
import { createIdentity, type Identity } from "./core/identity.ts";
import { restMs } from "./core/numbering.ts";
import type { SignedRoots } from "./core/signed-roots.ts";
import { stuckMs } from "./core/spare-nodes.ts";
import { answeringNodes, type Config, type Limits, newestOf } from "./core/state.ts";
import type { AgreedResult, OnSigned } from "./job.ts";
import { encodePayload, encodeQuestion } from "./payload.ts";
import { type Answer, ask, type QueryOptions } from "./queries.ts";
import { completeReceipt } from "./receipts/complete-receipt.ts";
import {
  closeSession,
  currentConfiguration,
  type JobHandlers,
  openSession,
  runJob,
  type Session,
  type SessionConfig,
  type Work,
} from "./session.ts";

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
  readonly trust?: number | undefined;
  /** For `tls+tcp` URLs. */
  readonly tls?: TlsOptions | undefined;
  /** Default: `simd`. */
  readonly engine?: EngineName | undefined;
  readonly limits?: Partial<Limits> | undefined;
  /**
   * The most worker threads that sign large jobs; with 0, the caller's thread signs everything. The clients of a process share them.
   * Default: up to 3, if the nodes on this machine leave processors free.
   */
  readonly signingThreads?: number | undefined;
  /**
   * The newest configuration that this client has verified, to begin with; without it, that of the genesis. `onChange` gets each newer
   * one that f+1 of its validators confirm, to be stored: while a client knows only an old configuration, stolen keys of removed validators can deceive it.
   */
  readonly configuration?:
    | { readonly newest: InForce | undefined; readonly onChange: (newest: InForce) => void }
    | undefined;
};

export type SendOptions = {
  /** Ends the waiting: the promise rejects with `StillPending`. */
  readonly signal?: AbortSignal;
  /**
   * Called with commands that got their numbers, before they are sent, and again with those that need a new number. A program that has
   * to know after a crash what it sent writes it down here. It may return a function that makes this durable: calls that return the same
   * function share one call of it. If either throws, these commands and the call's later ones are not sent, and end with the thrown error.
   * Earlier ones that have no result yet end with `StillPending`; `flood` lists them in the error's `requests`.
   * Both functions must be synchronous, like `fsyncSync`: the client does not wait for a promise, and warns once if it gets one.
   */
  readonly onSigned?: OnSigned;
  /** The results come without rows and events, which is faster. A receipt still has them. */
  readonly short?: boolean;
};

export type FloodOptions = SendOptions & {
  /** Sends many commands in one message; otherwise each command has its own. */
  readonly batched: boolean;
  /** Called for each receipt, so that a million commands need little memory. `position` counts payloads from 0. */
  readonly onReceipt?: (receipt: AgreedResult, position: number) => void;
  /** Called for each command that validators refuse, with the error of `send`. Without it, the first refusal ends the flood. */
  readonly onRefusal?: (error: Error, position: number) => void;
};

export type Payload = Uint8Array | string;

/**
 * Every promise waits until f+1 validators agree, however long that takes. It rejects with
 *
 * - `StillPending` if its signal or `close` ends the waiting: the command may still take effect;
 * - `ReadOnly`, a `StillPending`, while the cluster accepts no commands: try again later;
 * - `TooOldToTell`, a `StillPending`, if its answers were lost and validators no longer know the command;
 * - `RequestTaken` if other processes with this client's key keep using its numbers: the command took no effect;
 * - `ConflictingChanges` if validators confirm two different changes of the members: more than f of them lie;
 * - `RangeError` if a payload is longer than 64 KiB.
 */
export type JunoClient = Warned & {
  readonly id: number;
  /** True if the cluster runs its own application instead of contracts. */
  readonly hasApplication: boolean;
  /** The factor of this client's waits for slow validators. */
  readonly timeoutScale: number;
  /** The 32 bytes of the key with which this client signs. */
  publicKey(): Uint8Array;
  send(payload: Payload, options?: SendOptions): Promise<AgreedResult>;
  /** Sends up to a thousand commands in each message. The receipts are in the order of the payloads, and each command has its own end. */
  sendBatch(payloads: readonly Payload[], options?: SendOptions): Promise<AgreedResult>[];
  /** Sends each command in its own message. */
  sendMany(payloads: readonly Payload[], options?: SendOptions): Promise<AgreedResult>[];
  /**
   * Sends commands again that were signed with this client's key before, by an earlier process (see `SendOptions.onSigned`) or in read-only
   * mode. Best call it before anything else is sent, and send nothing until all have their receipts: a much higher number makes them too
   * old. They then get a new number, or reject with `TooOldToTell` if nobody knows whether they took effect.
   */
  pass(envelopes: readonly Uint8Array[], options?: SendOptions): Promise<AgreedResult>[];
  /** Copies a list at once, and reads any other iterable as fast as it can send; resolves when every command has its receipt. */
  flood(payloads: Iterable<Payload>, options: FloodOptions): Promise<void>;
  /**
   * Asks the state machine a question, without an entry in the log. The question is in the state machine's own language, up to 8 KiB.
   * Resolves once f+1 validators give the same answer for the same log index; rejects with the signal's reason.
   */
  query(question: Payload, options?: QueryOptions): Promise<Answer & Warned>;
  /** Until it is disposed, commands get consecutive numbers: nodes then keep their results long enough for a receipt. */
  holdNumbers(): Disposable;
  /** Adds the proofs of the members, and of the entry at `index`, to signed answers (receipts/with-receipt.ts). */
  completeReceipt(
    draft: ProvingReceipt,
    options: { readonly index?: number; readonly signal?: AbortSignal },
  ): Promise<Checked<ProvingReceipt>>;
  /** The members of the newest configuration that this client has verified. */
  members(): readonly ListedMember[];
  /** That configuration, once it has each change that was answered a second ago. Waits while the validators do not answer. */
  currentConfiguration(): Promise<Configuration>;
  /** The highest log index of a result or an answer that this client has accepted. */
  seenIndex(): number;
  status(): ClientStatus;
  /** Closes the connections; commands under way reject with `StillPending`. */
  close(): Promise<void>;
  [Symbol.asyncDispose](): Promise<void>;
};

export const limitsDefault: Limits = {
  requestsMax: 8192,
  bytesMax: 8 * 1024 * 1024,
  minMs: 2000,
  maxMs: 15_000,
  lateMs: 250,
  chunkRequestsMax: 1000,
  chunkBytesMax: 1024 * 1024,
  stuckMs,
  restMs,
  checkMs,
  timeoutScale: 1,
};

/** The waits of a client whose cluster has this `timeoutScale`. */
export function scaledLimits(scale = 1): Limits {
  const { minMs, maxMs, lateMs } = limitsDefault;
  return {
    ...limitsDefault,
    minMs: scale * minMs,
    maxMs: scale * maxMs,
    lateMs: scale * lateMs,
    stuckMs: scale * stuckMs,
    restMs: scale * restMs,
    checkMs: scale * checkMs,
    timeoutScale: scale,
  };
}

const { object, number } = kinds;
const connectNames: Names = {
  known: {
    genesis: object,
    client: number,
    secretSeed: object,
    urls: object,
    trust: number,
    tls: object,
    engine: kinds.text,
    limits: object,
    signingThreads: number,
    configuration: object,
  } satisfies Record<keyof ConnectOptions, Fits>,
};
const limitNames: Names = {
  known: Object.fromEntries([...Object.keys(limitsDefault), "idleCheckMs"].map((name) => [name, number])),
};
const sendNames: Names = {
  known: { signal: object, onSigned: kinds.function, short: kinds.switch },
  guarded: commandGuards,
};
const floodNames: Names = {
  ...sendNames,
  known: { ...sendNames.known, batched: kinds.switch, onReceipt: kinds.function, onRefusal: kinds.function },
};
const askNames: Names = {
  ...queryNames,
  known: { atLeast: number, signal: object, withFrames: kinds.switch, isCurrent: kinds.switch },
};

/** The clients of a process share an engine, and so its tables of the validators' keys, and what they know of signed roots. */
const engines: Partial<Record<EngineName, Promise<Engine>>> = {};

const roots: SignedRoots = new Map();

function engineNamed(name: EngineName): Promise<Engine> {
  engines[name] ??= loadEngine(name);
  return engines[name];
}

/** Microseconds since 1970. `Date.now` counts milliseconds; another clock provides the finer digits. */
function clockMicros(): number {
  return Date.now() * 1000 + (Math.floor(performance.now() * 1000) % 1000);
}

/** `setInterval` turns 0, NaN and intervals above 24 days into one millisecond. */
function checkIdleInterval(ms: number | undefined): void {
  const dayMs = 86_400_000;
  if (ms === undefined || (typeof ms === "number" && ms >= 1 && ms <= dayMs)) return;
  throw new RangeError(`limits.idleCheckMs must be a number from 1 to ${dayMs}; leave it out for no checks`);
}

/** Starts to dial all validators, and does not wait for them. Rejects with one line if a URL or the engine cannot be used. */
export async function connect(options: ConnectOptions): Promise<JunoClient> {
  const secretSeed = copyOf(options.secretSeed);
  return connectWith(options, (curve) => ({
    publicKey: publicKeyOf(secretSeed),
    sign: saltedSigner(curve, secretSeed),
    secretSeed,
  }));
}

/** Other threads can sign only if the seed is in this process. */
type ClientKey = OutsideKey & { readonly secretSeed?: Uint8Array };

/** Like `connect`, for a key that may be outside of this process. Its signatures need not be salted, so such a client only reads. */
export async function connectWith(
  given: Omit<ConnectOptions, "secretSeed">,
  keyOf: (curve: Curve) => ClientKey,
): Promise<JunoClient> {
  const warnings = [...checkOptions(given, connectNames), ...checkOptions(given.limits, limitNames, "limits.")];
  checkIdleInterval(given.limits?.idleCheckMs);
  const cluster = clusterIdOf(sha256, given.genesis);
  const options = copyOfOptions(given, cluster);
  const { genesis } = options;
  const [engine, curve] = await Promise.all([engineNamed(options.engine ?? "simd"), loadCurve()]);
  // The one place where a member's id becomes a client's.
  const client = options.client as ClientId;
  const key = keyOf(curve);
  const identity = createIdentity(cluster, client, sha256, key.sign);
  const members = { cluster, client, verify: engine.verify };
  const session = openSession(sessionConfigOf(options, members, identity, signerOf(options, key)));
  const { pending } = session.core;
  let lastReceipt: Promise<unknown> = Promise.resolve();
  const close = () => closeSession(session);
  const sendEach = (payloads: readonly Payload[], batched: boolean, sendOptions: SendOptions = {}) =>
    receiptsOf(payloads.length, (each) =>
      // All are encoded first, so that nothing is sent if one is too long.
      run(session, { payloads: payloads.map(encodePayload), batched }, sendOptions, sendNames, each),
    );
  return {
    ...warned({}, warnings),
    id: client,
    hasApplication: genesis.application !== undefined,
    timeoutScale: session.core.config.limits.timeoutScale ?? 1,
    publicKey: () => key.publicKey.slice(),
    async send(payload, sendOptions) {
      const receipt = await sendEach([payload], false, sendOptions)[0];
      if (receipt === undefined) throw new Error("a command without receipt");
      return receipt;
    },
    sendBatch: (payloads, sendOptions) => sendEach(payloads, true, sendOptions),
    sendMany: (payloads, sendOptions) => sendEach(payloads, false, sendOptions),
    pass: (envelopes, sendOptions) => {
      const commands = copyOf(envelopes).map((envelope, position) => ({
        position,
        envelope,
        ...identity.read(envelope),
      }));
      return receiptsOf(commands.length, (each) => run(session, { commands }, sendOptions, sendNames, each));
    },
    flood: (payloads, floodOptions) =>
      run(
        session,
        {
          payloads: encodeAll(Array.isArray(payloads) ? copyOf(payloads) : payloads),
          batched: floodOptions.batched,
          isStream: true,
        },
        floodOptions,
        floodNames,
        { onReceipt: floodOptions.onReceipt, onRefusal: floodOptions.onRefusal },
      ),
    query: async (question, askOptions = {}) => {
      const ignored = checkOptions(askOptions, askNames);
      return warned(await ask(session, encodeQuestion(question), askOptions), ignored);
    },
    holdNumbers: () => {
      const hold = { after: pending.lastRequest };
      pending.holds.add(hold);
      return { [Symbol.dispose]: () => void pending.holds.delete(hold) };
    },
    completeReceipt: (...args) => {
      const [draft, wanted] = copyOf(args);
      // One after the other: a node keeps only a client's newest request for the log.
      const receipt = lastReceipt.then(() => completeReceipt(session, identity, genesis, draft, wanted));
      lastReceipt = receipt.catch(() => undefined);
      return receipt;
    },
    members: () => namedMembersOf(newestOf(session.core).configuration),
    currentConfiguration: () => currentConfiguration(session),
    seenIndex: () => session.core.queries?.seenIndex ?? 0,
    status: () => statusOf(session),
    close,
    [Symbol.asyncDispose]: close,
  };
}

/** The clients of one cluster share a copy of its genesis, which lists every one of them. */
let lastCopied: { readonly cluster: Digest; readonly genesis: Genesis } | undefined;

function copyOfOptions(given: Omit<ConnectOptions, "secretSeed">, cluster: Digest): Omit<ConnectOptions, "secretSeed"> {
  const { genesis, client, urls, trust, tls, engine, limits, signingThreads, configuration } = given;
  if (lastCopied === undefined || !sameBytes(lastCopied.cluster, cluster))
    lastCopied = { cluster, genesis: copyOf(genesis) };
  return {
    ...copyOf({ client, urls, trust, tls, engine, limits, signingThreads, configuration }),
    genesis: lastCopied.genesis,
  };
}

/** Counted once, since that reads several files, and a process may open hundreds of clients. */
let processors: number | undefined;

function signerOf(
  options: Omit<ConnectOptions, "secretSeed">,
  { sign, secretSeed }: ClientKey,
): SignerPool | undefined {
  processors ??= usableProcessors();
  const threads = options.signingThreads ?? signingThreads(countOnThisMachine(options.urls), processors);
  if (!Number.isInteger(threads) || threads < 0 || threads > 64)
    throw new RangeError(`signingThreads must be a whole number from 0 to 64; is ${threads}`);
  return threads === 0 || secretSeed === undefined ? undefined : openSignerPool({ sign, secretSeed, threads });
}

/** Throws one line if too few validators are listed. */
function sessionConfigOf(
  options: Omit<ConnectOptions, "secretSeed">,
  members: Pick<Config, "cluster" | "client" | "verify">,
  identity: Identity,
  signer: SignerPool | undefined,
): SessionConfig {
  const inForce = options.configuration?.newest ?? inForceAtFirst(options.genesis, members.cluster);
  const trust = options.trust as NodeId | undefined;
  const given = new Map(options.urls.map(({ id, url }) => [id as NodeId, url]));
  const listed = urlsOf(inForce.configuration, given, trust).size;
  const agreeing = faultyMax(answeringNodes(inForce.configuration, trust).size) + 1;
  if (listed < agreeing)
    throw new Error(
      `urls lists ${plural(listed, "validator")}, but ${agreeing} must agree on each answer; list all validators`,
    );
  return {
    core: {
      ...{ ...members, hash: sha256, roots, inForce, trust },
      limits: { ...limitsDefault, ...options.limits },
      greeting: (node) => identity.hello(helloIdOf("paths", node)),
      key: { identity, clockMicros, signers: signer && signersWith(signer.threads) },
      poll: { checks: checksFor(members.cluster), ask: identity.askConfiguration },
    },
    urlsOf: (configuration) => urlsOf(configuration, given, trust),
    given,
    tls: options.tls,
    hello: identity.hello,
    keepAliveHello: (node) => identity.hello(helloIdOfKeepAlives(node)),
    signer,
    onConfirmed: options.configuration?.onChange,
  };
}

type Each = Pick<JobHandlers, "onRefusal" | "onPending"> & { readonly onReceipt: FloodOptions["onReceipt"] };

async function run(
  session: Session,
  work: Work,
  options: SendOptions | undefined,
  names: Names,
  { onReceipt, onRefusal, onPending }: Each,
): Promise<void> {
  const warnings = checkOptions(options, names);
  const { signal, onSigned } = options ?? {};
  const isShort = "payloads" in work && Boolean(options?.short);
  const onResult: JobHandlers["onResult"] = ({ request, index, outcome, nodes, firstSentAt }, position) =>
    onReceipt?.(
      warned<AgreedResult>(
        { request, index, outcome, nodes, latencyMs: performance.now() - firstSentAt, ...(isShort && { short: true }) },
        warnings,
      ),
      position,
    );
  return runJob(session, isShort ? { ...work, isShort } : work, { signal, onSigned, onResult, onRefusal, onPending });
}

/** A promise for each command of a job. A refusal rejects only its own; an error of the job rejects all that have no end yet. */
function receiptsOf(count: number, start: (each: Each) => Promise<void>): Promise<AgreedResult>[] {
  const waiting = Array.from({ length: count }, () => Promise.withResolvers<AgreedResult>());
  const runAll = async (): Promise<void> =>
    start({
      onReceipt: (receipt, position) => waiting[position]?.resolve(receipt),
      onRefusal: (error, position) => waiting[position]?.reject(error),
      onPending: (error, position) => waiting[position]?.reject(error),
    });
  runAll().catch((error: unknown) => {
    for (const { reject } of waiting) reject(error);
  });
  return waiting.map(({ promise }) => promise);
}

function* encodeAll(payloads: Iterable<Payload>): Generator<Uint8Array> {
  for (const payload of payloads) yield encodePayload(payload);
}
