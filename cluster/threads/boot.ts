/** The data that the main thread passes to each thread and actor at the start, and the calls by which it controls them. */

import type { MessagePort } from "node:worker_threads";
import type { ActorName } from "../../actors/mailbox.ts";
import type { BusyMeter } from "../../actors/runtime/busy-meter.ts";
import type { Port } from "../../actors/runtime/port.ts";
import type { EdgeStatus, Observer } from "../../actors/runtime/shell.ts";
import type { ApplicationFile } from "../../config/files/application-file.ts";
import type { Layout } from "../../config/layouts.ts";
import type { EngineName } from "../../pools/engine.ts";
import type { ThreadTime } from "../../pools/pool-times.ts";
import type { TlsOptions } from "../../transport/credentials.ts";
import type { InForce } from "../../wire/configuration.ts";
import type { ChainPoint, Durable, Write } from "../../wire/durable.ts";
import type { ConfigurationProof, Digest, LogIndex, NodeId, Origin } from "../../wire/types.ts";
import type { Health } from "../status/health.ts";
import type { TraceBacklog } from "./mail-trace.ts";
import type { SharedParts } from "./shared-parts.ts";

/** A node's setup, resolved and checked. Its actors start from it. Times are in milliseconds. */
export type NodeSetup = {
  readonly name: string;
  readonly self: NodeId;
  readonly cluster: Digest;
  /** Canonical bytes. */
  readonly genesis: Uint8Array;
  /** Where the cluster continues another one, if it does. */
  readonly origin: Origin | undefined;
  readonly application?: ApplicationFile | undefined;
  /** The folder of its store and of the state at its last checkpoint. */
  readonly dataFolder: string;
  readonly storeFile: string;
  /** The store may be new: this node's key was never used. */
  readonly createStore: boolean;
  /** Shared between threads: its one number is 1 while the store waits for the disk. */
  readonly diskWait?: Int32Array;
  /** Present if the actors log each piece of mail. */
  readonly traceBacklog?: TraceBacklog;
  /** The committed entry with which an empty log begins (files/first-start.ts). */
  readonly firstWrite: Write | undefined;
  readonly listenPeers: string;
  readonly listenClients: string;
  /** Addresses that take precedence over those in the configuration. */
  readonly peers: ReadonlyMap<NodeId, string>;
  /** The same for clients: there this node gets the log while it is no validator. */
  readonly learnFrom: ReadonlyMap<NodeId, string>;
  readonly tls: TlsOptions | undefined;
  readonly engine: EngineName;
  readonly verifierThreads: number;
  /** The threads on which calls run ahead in a flood; may be 0. */
  readonly aheadThreads: number;
  readonly layout: Layout;
  readonly layoutReason: string;
  /** The number of nodes in its process, if there are others. */
  readonly processNodes?: number;
  readonly keyFile: string;
  readonly passphraseCommand?: string | undefined;
  readonly secretSeed: Uint8Array;
  readonly tickMs: number;
  readonly heartbeatMs: number;
  readonly electionTimeoutMs: readonly [number, number];
  readonly candidateDelayMs: number;
  readonly fairnessTimeoutMs: number;
  readonly timeoutScale?: number;
  readonly throughLeaderFrom?: number;
  /** The least time between two reports that nobody has asked for; 0 for the usual one. */
  readonly reportEveryMs?: number;
  readonly windowBatches: number;
  readonly batchDelayMs: number;
  readonly batchCommandsMax: number;
  readonly batchBytesMax: number;
  readonly checkpointEntries: number;
  /** How many of the last entries the log keeps; 0 for all. */
  readonly keepEntries: number;
  /** The folder of archives, which other nodes may share. */
  readonly archiveFolder?: string | undefined;
  readonly mailboxMax: number;
  readonly commandsWaitingMax: number;
  readonly queueBytesMax: number;
  readonly servedBytesMax: number;
  /** Of each listener. */
  readonly connectionsMax: number;
};

export type Note = {
  readonly level: "trace" | "info" | "warn";
  readonly text: string;
  readonly facts: object;
  /** Stays in the node's status until the next note about the same part. */
  readonly health?: Health;
};

/** Everything that an actor needs to start on its thread. */
export type Boot = {
  readonly setup: NodeSetup;
  /** One port for each actor that it exchanges messages with. */
  readonly ports: ReadonlyMap<ActorName, Port>;
  /** For log lines. */
  readonly notes: MessagePort;
  readonly observer: Observer;
  readonly shared: SharedParts;
};

/** An actor's ends of the channels to other threads. */
export type Seat = {
  readonly actor: ActorName;
  /** To each actor on another thread that it exchanges messages with. */
  readonly ports: ReadonlyMap<ActorName, MessagePort>;
  readonly notes: MessagePort;
  readonly meter: BusyMeter;
  /** For calls from the main thread. */
  readonly control: MessagePort;
};

/** `workerData` of a thread: the name of its owner, and its name in the layout. */
export type ThreadData = { readonly owner: string; readonly name: string };

/** The message that starts one node's actors on a thread. */
export type ThreadBoot = {
  readonly setup: NodeSetup;
  readonly seats: readonly Seat[];
  /** Pairs of its actors that exchange messages. */
  readonly localEdges: readonly (readonly [ActorName, ActorName])[];
};

export type ActorStatus = {
  readonly edges: Record<string, EdgeStatus>;
  readonly counters: Record<string, number>;
  readonly facts: object;
  /** Of the actor's thread and its helpers, by name. */
  readonly threadTimes?: Readonly<Record<string, ThreadTime>>;
};

/** The calls that the main thread makes to an actor, over Comlink. */
export type Control = {
  status(): Promise<ActorStatus>;
  /** Ends I/O and resolves when nothing is left to do. Other nodes may keep the thread, so it frees every timer, socket and file. */
  stop(): Promise<void>;
};

export type LogControl = Control & {
  /** Opens the store, and checks it from the checkpoint on; the reason is one line. */
  open(): Promise<{ ok: true; value: Durable } | { ok: false; reason: string }>;
  /** The newest configuration in the store. */
  inForce(): Promise<InForce>;
  /**
   * Lets the log begin after this entry, up to which the state came from other nodes; `proofs` are those of all changes up to it.
   * Older entries go to an archive.
   */
  beginAfter(
    point: ChainPoint,
    proofs: readonly ConfigurationProof[],
  ): Promise<{ ok: true; value: Durable } | { ok: false; reason: string }>;
  /** From now on, old entries are checked, and go to archives. To be called after the replay. */
  beginUpkeep(): Promise<void>;
  /** Posts committed entries from `from` on to applier and consensus, a bounded number; returns the last index posted. */
  replay(from: LogIndex, to: LogIndex): Promise<LogIndex>;
};

/** The last entry in a state, and the changes up to it that the store lacks. */
export type OpenedState = { readonly point: ChainPoint; readonly proofs: readonly ConfigurationProof[] };

export type ApplierControl = Control & {
  /** Opens the last certified state from which the store continues, or an empty one; undefined if the log needs one that is missing. */
  open(): Promise<OpenedState | undefined>;
  /** Tells consensus which requests have taken effect in that state. */
  begin(): Promise<void>;
  /** From now on, a validator reports its time and its checkpoints. To be called once the receiver listens. */
  beginStatements(): Promise<void>;
  /** Resolves once the entry at `index` is applied. */
  appliedThrough(index: LogIndex): Promise<void>;
  /** Hash of the state in hex, once the entry at `at` is applied; `index` is the last entry in it. */
  stateHash(at: LogIndex): Promise<{ index: LogIndex; hash: string }>;
  /** This node's public key in the configuration in force; undefined if it is no member, or still starting. */
  ownKey(): Promise<Uint8Array | undefined>;
};

export type ConsensusControl = Control & {
  /** Loads the state that the store holds; the log's replay may begin afterwards. */
  load(durable: Durable): Promise<void>;
  /** Starts the clock. */
  begin(): Promise<void>;
  /**
   * Starts catching up; to be called once the receiver listens, since a standby submits commands. Resolves if a snapshot from other
   * nodes becomes the checkpoint: the next start goes on from it.
   */
  catchUp(): Promise<LogIndex>;
};

export type ReceiverControl = Control & {
  /** Starts the verifier and opens both listeners; the addresses carry the real ports. */
  listen(
    inForce: InForce,
    commitIndex: LogIndex,
  ): Promise<{ ok: true; value: { peers: string; clients: string } } | { ok: false; reason: string }>;
};

export type SenderControl = Control & {
  /** Connects to the nodes of this configuration. */
  begin(inForce: InForce): Promise<void>;
  links(): Promise<{ id: number; connected: boolean; queuedBytes: number; dropped: number }[]>;
};

export type TrackerControl = Control & { begin(inForce: InForce, commitIndex: LogIndex): Promise<void> };

export type Controls = {
  receiver: ReceiverControl;
  consensus: ConsensusControl;
  log: LogControl;
  "commit-tracker": TrackerControl;
  applier: ApplierControl;
  sender: SenderControl;
};
