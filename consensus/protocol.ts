/**
 * The interface of the consensus core: the events that it handles and the effects that it returns. step.ts explains the
 * loop around it. Source: docs/internals/consensus.md.
 */
import type { InForce } from "../wire/configuration.ts";
import type { Write } from "../wire/durable.ts";
import type { Entries, Segment } from "../wire/entries.ts";
import type { Greeting } from "../wire/greeting.ts";
import type {
  AppendEntries,
  Body,
  Certificate,
  ClientId,
  Digest,
  LogIndex,
  Nack,
  NodeId,
  Ping,
  RequestId,
  RequestVote,
  RequestVoteResponse,
  Signature,
  SyncRequest,
  SyncResponse,
  Term,
  Timeout,
} from "../wire/types.ts";

/** An AppendEntries without its entries, which are separate columns. */
export type AppendHeader = Omit<AppendEntries, "entries">;
/** A SyncResponse without its entries. */
export type SyncHeader = Omit<SyncResponse, "entries">;

/**
 * Every event has been verified: the signatures of the sender, of every client and in every certificate. Certificates
 * have a quorum of distinct validators. Terms that must be equal in different parts of a message are.
 */
export type Event =
  /** The node's clock has ticked, `lag` ticks late: the thread was busy, stopped or waiting for a processor. */
  | { readonly kind: "tick"; readonly lag?: number }
  /** Commands that clients sent, or that other nodes relayed. */
  | { readonly kind: "commands"; readonly entries: Entries }
  /** `frame` is the leader's signed envelope, kept as possible evidence. */
  | {
      readonly kind: "appendEntries";
      readonly header: AppendHeader;
      readonly entries: Entries;
      readonly frame: Uint8Array;
    }
  /** An AE signed by `leader`, which may not be the leader, with an entry that its client did not sign. */
  | { readonly kind: "invalidAppend"; readonly leader: NodeId; readonly term: Term; readonly frame: Uint8Array }
  | { readonly kind: "nack"; readonly value: Nack }
  | { readonly kind: "timeout"; readonly value: Timeout; readonly signature: Signature }
  | { readonly kind: "ping"; readonly value: Ping }
  | { readonly kind: "requestVote"; readonly value: RequestVote }
  | { readonly kind: "requestVoteResponse"; readonly value: RequestVoteResponse; readonly signature: Signature }
  | { readonly kind: "syncRequest"; readonly value: SyncRequest }
  | { readonly kind: "syncResponse"; readonly header: SyncHeader; readonly entries: Entries }
  /** An answer with committed entries up to `index` is here and being verified: nothing in it is known to be true yet. */
  | { readonly kind: "answerArriving"; readonly node: NodeId; readonly index: LogIndex }
  /** This node has sent a valid message of a later configuration: this one has missed a change. */
  | { readonly kind: "laterConfiguration"; readonly node: NodeId }
  /** This node has connected. */
  | ({ readonly kind: "greeted"; readonly node: NodeId } & Greeting)
  /** The last connection from this node has closed. */
  | { readonly kind: "disconnected"; readonly node: NodeId }
  /** This node's address has refused a connection: nothing listens there. */
  | { readonly kind: "refused"; readonly node: NodeId }
  /** The last event before an orderly stop. */
  | { readonly kind: "stopping" }
  /** The commit tracker formed or received a replication certificate. */
  | { readonly kind: "replicated"; readonly certificate: Certificate }
  /** The commit tracker formed or received a commit certificate. */
  | { readonly kind: "committed"; readonly certificate: Certificate }
  | Learned
  /**
   * This node's state machine has applied all entries up to `index`. `spent` is the time in microseconds that each
   * client's commands took since the last report.
   */
  | {
      readonly kind: "applied";
      readonly index: LogIndex;
      readonly spent: readonly (readonly [ClientId, number])[];
    };

/** The recipients of a message. `everyone` includes this node, whose own votes count like any other's. */
export type Recipients = "everyone" | "others" | readonly NodeId[];

/** A message to be signed and sent. */
export type Outgoing =
  | { readonly kind: "body"; readonly to: Recipients; readonly body: Body }
  | {
      readonly kind: "append";
      readonly to: Recipients;
      readonly header: AppendHeader;
      readonly entries: Entries | undefined;
      /** For followers that check signatures with them. */
      readonly hints?: Uint8Array | undefined;
      /** The recipients that get a part of it in place of the whole (parts.ts). */
      readonly holders?: readonly NodeId[] | undefined;
    }
  | { readonly kind: "relay"; readonly to: readonly NodeId[]; readonly entries: Entries }
  | {
      readonly kind: "sync";
      readonly to: readonly NodeId[];
      readonly prevIndex: LogIndex;
      readonly prevHash: Digest;
      readonly segments: readonly Segment[];
      readonly end: NonNullable<SyncHeader["end"]>;
    };

/** A command with a request number that was used before. The leaf hash shows whether it is the same command. */
export type RepeatedCommand = {
  readonly client: ClientId;
  readonly request: RequestId;
  readonly leaf: Digest;
  /** The account of the member that delivered it again, which pays for the answer. */
  readonly payer?: number;
};

export type Effect =
  | { readonly kind: "send"; readonly message: Outgoing }
  /** Make `write` durable, after all earlier writes, and only then send `release`. */
  | { readonly kind: "write"; readonly write: Write; readonly release: readonly Outgoing[] }
  /** Apply committed entries, which follow the ones applied before. With `tell`, an `applied` event must follow. */
  | { readonly kind: "apply"; readonly segments: readonly Segment[]; readonly tell?: true }
  /** Read these committed entries from the ledger, after all earlier writes, and apply them. An `applied` event must follow. */
  | { readonly kind: "applyStored"; readonly first: LogIndex; readonly last: LogIndex }
  /**
   * Requests that were sent again after they took effect: answer with the stored results, or report that the number
   * belongs to another command.
   */
  | { readonly kind: "repeat"; readonly requests: readonly RepeatedCommand[] }
  /** Send committed entries from `fromIndex` on from the ledger to this node. */
  | { readonly kind: "serve"; readonly to: NodeId; readonly fromIndex: LogIndex; readonly bytesMax: number }
  /**
   * A committed entry has created another configuration. This core is closed: once all mail of the old configuration is
   * gone, `enterNext` (change.ts) returns the next one.
   */
  | ({ readonly kind: "configured" } & InForce)
  /** The commit index has moved up to `index`: votes on entries up to there are of no more use. Their commands have `bytes`. */
  | { readonly kind: "committedUpTo"; readonly index: LogIndex; readonly bytes: number }
  /** Waiting commands have left the pool: the room that each client has back (command-cost.ts). */
  | { readonly kind: "credit"; readonly room: readonly (readonly [ClientId, number])[] }
  /** A message for the operator's log. */
  | { readonly kind: "note"; readonly level: "info" | "warn"; readonly text: string }
  /** More than f validators lie: stop the node and show why. */
  | { readonly kind: "halt"; readonly reason: string };

/** Committed entries that a learner has checked, with the certificate for the last one. `isFar` if it will fetch many more. */
export type Learned = {
  readonly kind: "learned";
  readonly segments: readonly Segment[];
  readonly certificate: Certificate;
  readonly isFar?: boolean;
};
