/** The applier's state, configuration and I/O, for the files that it is divided into. */

import type { Entries } from "../../wire/entries.ts";
import type { ClientId, Configuration, LogIndex } from "../../wire/types.ts";
import type { Counters, Post } from "../mailbox.ts";
import type { RepeatCounts } from "./answer-repeats.ts";
import type { Checkpoint, Checkpoints, Hashes, Sink } from "./checkpoints.ts";
import type { Comparisons } from "./disagreement.ts";
import type { Pace } from "./encode-state.ts";
import type { Expiry } from "./expire-results.ts";
import type { LargeRepeats } from "./large-repeats.ts";
import type { LeafQueue } from "./leaf-queue.ts";
import type { Queries } from "./queries.ts";
import type { RecentTree } from "./recent-tree.ts";
import type { Certified, ReportedStates } from "./reported-states.ts";
import type { ReportCodec } from "./reports.ts";
import type { ResultsKept } from "./results-kept.ts";
import type { ResultsMemory, SpillFile } from "./results-memory.ts";
import type { Client, FrozenStateMachine, ReadSnapshot } from "./snapshot.ts";
import type { StateHashes } from "./state-hash.ts";
import type { TimeSpent } from "./time-spent.ts";

/** A time limit for queries that no gas bounds. Starting it costs far more than a usual query, so many queries share one. */
export type QueryLimit = {
  readonly covers: (question: Uint8Array) => boolean;
  /**
   * Calls `queries`, which may ask only covered questions. If the time runs out, that function is stopped at any point,
   * and the machine refuses the question that it was answering from then on, unless it returns "spared": that question gets another run.
   */
  readonly run: (queries: () => void) => "spared" | undefined;
};

/** A deterministic state machine: equal commands in equal order give equal outcomes and hashes on every node. */
export type StateMachine = {
  readonly reportCodec: ReportCodec;
  /** For the status: the clients that are closest to their quotas. */
  readonly fullestClients?: () => readonly object[];
  /**
   * Applies a client's command at log index `index`, and returns the canonical bytes of its outcome, valid until the
   * next call. A command that fails changes nothing. Never throws. `verified` comes from `Io.verifiedIn`.
   */
  readonly apply: (payload: Uint8Array, client: ClientId, index: LogIndex, verified?: string) => Uint8Array;
  /**
   * True if this client's commands change the configuration. Such a command names the configuration that it changes, so
   * it takes effect whatever its request number. Default: there are none.
   */
  readonly isChange?: (client: ClientId) => boolean;
  /** The clients whose request numbers begin again after the change that was applied last (wire/stolen-keys.ts). */
  readonly renumbered?: () => readonly ClientId[];
  /** True under rules that bound the kept results and the distance of checkpoints. Default: false. */
  readonly boundsStorage?: () => boolean;
  /** The gas of the command that was applied last, under rules that space checkpoints by it. Default: 0. */
  readonly lastGas?: () => number;
  /** Under rules that hash outcomes into a tree: how many validators' roots must differ to stop this node. Default: no tree. */
  readonly rootQuorum?: () => number | undefined;
  /** The validators whose reports count now. Without them, no disagreement is reported. */
  readonly configuration?: () => Pick<Configuration, "validators" | "index">;
  /** Why commands of clients are refused now; "" if they are not, as by default. */
  readonly readOnly?: () => string;
  /**
   * Answers a question about the state with the canonical bytes of an outcome, valid until the next call. Changes
   * nothing and never throws. Equal questions after equal commands have equal answers on every node, except for trials of an application.
   */
  readonly query: (question: Uint8Array, client?: ClientId) => Uint8Array;
  /** Present in a cluster with an application. */
  readonly queryLimit?: QueryLimit;
  /** 32 bytes; takes time in proportion to the size of the state. */
  readonly stateHash: () => Uint8Array;
  /**
   * Freezes the current state for reading, and ends the reading of an earlier one. The bytes are equal after equal
   * commands on every node.
   */
  readonly freeze: () => FrozenStateMachine;
  /** The latest checkpoint that validators agree on, by the commands applied so far. */
  readonly agreed: () => Checkpoint | undefined;
};

export type Config = {
  /** The snapshot that the state machine starts from, with its clients. Default: no commands were applied. */
  readonly restored?: Omit<ReadSnapshot, "logHash" | "machine">;
  /** The least number of entries between two checkpoints; validators agree only on those that n-f of them make. */
  readonly checkpointEvery: number;
  /** When results expire. Only the simulator changes this, since its runs are short. */
  readonly expiry?: Expiry | undefined;
};

export type Io = {
  readonly machine: StateMachine;
  /** Other threads' checks of the signatures inside these commands, by row. For a row without a result, the state machine checks. */
  readonly verifiedIn?: (entries: Entries) => readonly (string | undefined)[] | undefined;
  /** Starts a thread that hashes the outcome tree from this queue. Without it, the applier hashes. */
  readonly startHasher?: (queue: LeafQueue) => void;
  /** True if the sender runs on this thread: answers then need no shared memory, which is slower to copy. */
  readonly isSenderNear?: boolean;
  /** The file for results that do not fit into memory. */
  readonly spill: SpillFile;
  /** Opens the destination for the state at a checkpoint. */
  readonly checkpoint: (index: LogIndex) => Sink;
  /** True if this checkpoint can still be kept. */
  readonly holdsCheckpoint: (index: number) => boolean;
  /** Opens the destination for a state whose hash was requested. */
  readonly hashState: (index: LogIndex) => Sink;
  /** Called instead if the state machine cannot write that state. Without it, the error ends the applier. */
  readonly hashFailed?: (index: LogIndex, error: unknown) => void;
  /** Called when validators agree on a checkpoint that this node holds, with the signed commands in which they report it. */
  readonly agreed: (index: number, reports: readonly Uint8Array[]) => void;
  /**
   * Called when this node's state differs from the agreed one: nothing more may be applied. `isHeld` is false if a
   * newer checkpoint has replaced it. Throws.
   */
  readonly diverged: (index: number, isHeld: boolean, hashes: Hashes) => never;
  /** Called when validators have agreed on a checkpoint at an index where this node began none. */
  readonly missed?: () => void;
  /** Called when validators begin or cease to disagree. */
  readonly warn?: (text: string) => void;
  /** A monotonic clock, in milliseconds. */
  readonly now: () => number;
  /** Delivers `later` mail after `ms` milliseconds. */
  readonly later: (ms: number) => void;
};

export type State = {
  readonly io: Io;
  readonly counters: Counters;
  readonly clients: Map<number, Client>;
  /** The clients that may have queued answers. */
  owed: Map<ClientId, ResultsKept>;
  readonly queries: Queries;
  readonly checkpoints: Checkpoints;
  readonly hashes: StateHashes;
  readonly pace: Pace;
  readonly reports: ReportedStates;
  readonly certified: Certified;
  /** Undefined before the first entry under rules that hash outcomes. */
  tree: RecentTree | undefined;
  readonly comparisons: Comparisons;
  /** The last entry after which validators have to report: any but their own reports. */
  lastToReport: number;
  /** The last of those that was a validator's request for reports. */
  lastAsked?: number;
  /** True while the receiver holds commands until the agreed time is fresh. */
  isTimeWanted: boolean;
  readonly expiry: Expiry;
  readonly results: ResultsMemory;
  spent: TimeSpent;
  /** Mail for answered queries that is not posted yet. */
  answered: Post[];
  readonly repeats: LargeRepeats;
  readonly repeatCounts: RepeatCounts;
  appliedIndex: LogIndex;
};
