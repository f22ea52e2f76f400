/**
 * The state that a node must never forget, as plain data. Consensus decides what to write, the ledger stores it.
 * Source: docs/internals/consensus.md, Rules.
 */
import type { InForce } from "./configuration.ts";
import type { Segment } from "./entries.ts";
import type { Certificate, ConfigurationProof, Digest, LogIndex, NodeId, Point, Term, TermProof } from "./types.ts";

/** The node's only vote in a term: for whom, and at which lock of the candidate. */
export type Vote = { readonly term: Term; readonly candidate: NodeId; readonly lock: Point };

/** How far this node has acknowledged its log in a term. It may never take that back. */
export type Acknowledged = { readonly term: Term; readonly index: LogIndex };

/** Signed messages that together prove a member's fault, as they were received. */
export type Evidence = {
  readonly kind: "equivocation" | "invalid append" | "conflicting commit";
  readonly accused: readonly NodeId[];
  readonly frames: readonly Uint8Array[];
};

/** A log index and the chain hash after its entry. */
export type ChainPoint = { readonly index: LogIndex; readonly hash: Digest };

/** One change of durable state. Its parts take effect together, in the order of this list. */
export type Write = {
  readonly term?: Term;
  /** The certificate by which the node has entered `term`. */
  readonly termProof?: TermProof;
  readonly vote?: Vote;
  /** The newest replication certificate this node holds. */
  readonly lock?: Certificate;
  /** Replaces the displaced suffix; an empty list deletes it. */
  readonly displaced?: readonly Segment[];
  /**
   * The log begins after this committed entry from now on: its state is known. Above the commit index, that came as a
   * snapshot. Entries above it stay if they follow it.
   */
  readonly base?: ChainPoint;
  /**
   * The changes of the configuration up to `base` that the store does not have, ascending. They have the effect of
   * `configured`.
   */
  readonly proofs?: readonly ConfigurationProof[];
  /** Removes all entries above this index, which is never below the commit index. */
  readonly truncateAfter?: LogIndex;
  /** Follows directly after the entries that the log then holds. */
  readonly append?: Segment;
  readonly acknowledged?: Acknowledged;
  /** A newer commit certificate, for a point the log holds. */
  readonly commit?: Certificate;
  /**
   * The configuration that the entry at `commit` created. Its votes count from zero: the term becomes that of the
   * entry; vote, lock, acknowledgement and displaced suffix of the configuration before are deleted.
   */
  readonly configured?: InForce;
  readonly evidence?: Evidence;
};

/** Durable state as a node reads it when it starts. */
export type Durable = InForce & {
  readonly term: Term;
  /** It counts only if it names `term`: a store may have entered later terms under version 0.12. */
  readonly termProof?: TermProof | undefined;
  readonly vote: Vote | undefined;
  readonly lock: Certificate | undefined;
  readonly acknowledged: Acknowledged | undefined;
  readonly commit: Certificate | undefined;
  /** The last committed entry before the log's first; absent if the log is complete. */
  readonly base?: ChainPoint;
  /** The entries above the commit index, in order. */
  readonly tail: readonly Segment[];
  readonly displaced: readonly Segment[];
};

/** The last committed entry; undefined if there is none. */
export function committedPoint({ commit, base }: Pick<Durable, "commit" | "base">): ChainPoint | undefined {
  // A store keeps no certificate below its base.
  return commit ?? base;
}
