/** A verifier without threads. */
import type { Engine } from "../../pools/engine.ts";
import {
  assertBatch,
  type BatchVerdict,
  checkCount,
  leafCount,
  type SignatureBatch,
} from "../../pools/signature-batch.ts";
import type { Verifier, VerifierStats } from "../../pools/verifier.ts";
import { verifyBatch } from "../../pools/verify-batch.ts";

export type InlineVerifier = Verifier & {
  /** Checks a batch synchronously; throws if `verify` rejects. */
  readonly verifySync: (batch: SignatureBatch) => BatchVerdict;
};

/** Creates a verifier that works on the caller's thread, one batch at a time. Lanes have no effect, and `busyMs` stays 0. */
export function createInlineVerifier(engine: Engine): InlineVerifier {
  let closed = false;
  let stats: VerifierStats = {
    threads: 0,
    queued: 0,
    queuedByLane: [0, 0, 0],
    running: 0,
    tasks: 0,
    checks: 0,
    invalid: 0,
    leaves: 0,
    busyMs: 0,
  };

  function verifySync(batch: SignatureBatch): BatchVerdict {
    if (closed) throw new Error("verifier is closed");
    assertBatch(batch);
    const verdict = verifyBatch(engine, batch);
    stats = {
      ...stats,
      tasks: stats.tasks + 1,
      checks: stats.checks + checkCount(batch),
      invalid: stats.invalid + verdict.valid.filter((valid) => valid === 0).length,
      leaves: stats.leaves + leafCount(batch),
    };
    return verdict;
  }

  return {
    verifySync,
    verify: async (batch) => verifySync(batch),
    stats: () => stats,
    close: async () => {
      closed = true;
    },
  };
}
