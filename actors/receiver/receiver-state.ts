/** The receiver's state, configuration and I/O, for the files that it is divided into. */
import type { ExpectedWork } from "../../consensus/pacing/command-cost.ts";
import type { SignatureBatch } from "../../pools/signature-batch.ts";
import type { LogIndex, NodeId } from "../../wire/types.ts";
import type { Counters } from "../mailbox.ts";
import type { Question } from "../reader.ts";
import type { CheckItem, LaneName } from "./admission.ts";
import type { ClientConnections } from "./client-connections.ts";
import type { CommandLane } from "./command-lane.ts";
import type { Members } from "./members.ts";
import type { OpenQueries } from "./open-queries.ts";
import type { Parts } from "./parts.ts";
import type { PeerEntrance } from "./peer-entrance.ts";
import type { PeerLane } from "./peer-lane.ts";
import type { TimeGate } from "./time-gate.ts";

export type Config = {
  /** Those of the configuration in force when the node starts. */
  readonly members: Members;
  readonly self: NodeId;
  readonly memory: "shared" | "own";
  /** Batches of up to so many signatures stay on this thread, and need no shared memory. Default: none. */
  readonly ownChecksMax?: number;
  /** The engine finds hints (wire/hints.ts); default: it does not. */
  readonly findsHints?: boolean;
  readonly commitIndex: LogIndex;
  /**
   * The most commands between the receiver and the log; large and expensive ones count several times
   * (consensus/pacing/command-cost.ts).
   */
  readonly commandsWaitingMax: number;
  /** As at consensus. Default: no limit. */
  readonly batchCommandsMax?: number;
  readonly workOf: ExpectedWork;
  /** Up to this many signatures of votes are checked on this thread instead of by the verifier. */
  readonly checksHereMax: number;
};

export type Io = {
  /** Checks one signature on this thread. */
  readonly checkHere: (check: CheckItem) => boolean;
  /** Starts a verification; its result comes back as `verdict` mail. */
  readonly verify: (task: number, batch: SignatureBatch, lane: LaneName) => void;
  /** Writes to a client's connection, or drops the frame if the client does not read. */
  readonly reply: (connection: number, frame: Uint8Array) => void;
  /** Passes a client's request for committed entries to the reader, which answers on the same connection. */
  readonly askReader: (question: Question) => void;
  /** Stops or resumes reading a connection. */
  readonly hold: (connection: number, held: boolean) => void;
  /**
   * The connection has shown that it is this member's, and keeps its place. Unknown ones may be closed for new ones.
   */
  readonly known: (connection: number, member: string) => void;
  /**
   * Delivers `later` mail after some 20 ms. The host also delivers it before a peer's frame that comes 20 ms or more
   * after the last one, so a timer is needed only while something waits.
   */
  readonly later: () => void;
  /** Milliseconds since 1970. Without it, no command waits for a fresh agreed time. */
  readonly clock?: () => number;
  /** False if this command need not wait for that time; `isAsked` is that of `TimeNews`. Default: every command waits. */
  readonly mayReadTime?: (payload: Uint8Array, isAsked: boolean) => boolean;
  /** From now on, this connection gets keep-alives (wire/keep-alive.ts). */
  readonly keepAlive?: (connection: number) => void;
  /** Closes a connection. */
  readonly close: (connection: number, reason: string) => void;
};

export type State = PeerEntrance & {
  readonly config: Config;
  readonly io: Io;
  readonly rejects: Counters;
  /** Those of the configuration in force. */
  members: Members;
  /** Ids of earlier configurations since the node started, as text. */
  readonly earlier: Set<string>;
  /** A node that has sent a valid message of a later configuration, until consensus knows. */
  ahead: NodeId | undefined;
  /** Whether such a message was checked in this interval. */
  isAheadChecked: boolean;
  readonly lanes: { readonly votes: PeerLane; readonly appends: PeerLane; readonly commands: CommandLane };
  readonly clients: ClientConnections;
  tasks: number;
  timeGate: TimeGate;
  readonly queries: OpenQueries;
  readonly parts: Parts;
};
