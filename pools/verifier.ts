/** The verifier checks batches of signatures. */
import type { BatchVerdict, SignatureBatch } from "./signature-batch.ts";

/** Priority of a batch: lower lanes are always served first. */
export type Lane = 0 | 1 | 2;

/** The lanes by name. The cluster's own messages never wait behind a flood of commands. */
export const lanes: { readonly votes: Lane; readonly entries: Lane; readonly commands: Lane } = {
  votes: 0,
  /** Append entries, and entries for nodes that catch up. */
  entries: 1,
  /** Commands, also relayed ones, and the other messages of clients. */
  commands: 2,
};

export type VerifierStats = {
  /** Number of threads; 0 if the caller's thread checks. */
  readonly threads: number;
  /** Tasks waiting for a thread. */
  readonly queued: number;
  /** Tasks waiting for a thread, by lane. */
  readonly queuedByLane: readonly [number, number, number];
  /** Tasks running now. */
  readonly running: number;
  /** Finished tasks; a batch takes one or more. */
  readonly tasks: number;
  /** Signatures checked. */
  readonly checks: number;
  /** Signatures found invalid. */
  readonly invalid: number;
  /** Leaves hashed. */
  readonly leaves: number;
  /** Time spent on tasks, over all threads, in milliseconds. */
  readonly busyMs: number;
};

export type Verifier = {
  /**
   * Checks a batch, whose arrays must not change meanwhile; the default lane is that of commands. The queue has no
   * bound, so callers must limit what they submit. Rejects if the verifier is closed or lost a thread, or if the batch
   * is inconsistent, but never because of a signature.
   */
  readonly verify: (batch: SignatureBatch, lane?: Lane) => Promise<BatchVerdict>;
  readonly stats: () => VerifierStats;
  /**
   * Finishes the submitted batches, refuses new ones, and resolves when its own threads have ended. May be called again.
   */
  readonly close: () => Promise<void>;
};
