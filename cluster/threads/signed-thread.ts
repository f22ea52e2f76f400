/**
 * A thread of the pool for end users' signatures (signed-pool.ts).
 *
 * In    committed entries, and the rows of them to check
 * Out   into shared memory: the `verifiedHash` of each row, and how many are done
 */
import { threadId, workerData } from "node:worker_threads";
import { type EngineName, loadEngine } from "../../pools/engine.ts";
import { nameThread } from "../../pools/name-thread.ts";
import { verifyUnderAnyKey } from "../../pools/public-key.ts";
import { sha256 } from "../../pools/sha256.ts";
import { verifiedHash } from "../../state-machine/signed-command.ts";
import { type Entries, payloadAt } from "../../wire/entries.ts";

export type SignedWorkerData = { readonly engine: EngineName; readonly cluster: Uint8Array; readonly name: string };

export type SignedTask = {
  readonly entries: Entries;
  readonly rows: readonly number[];
  /** Its one number counts the rows that are done. */
  readonly done: Int32Array;
  /** A byte for each of `rows`, which is 1 if it has a hash; then 32 bytes for each. */
  readonly found: Uint8Array;
};

/** Waking the applier for each row would cost it as much as running the command. */
const rowsPerWake = 32;

const { engine, cluster, name }: SignedWorkerData = workerData;
nameThread(`${name}-${threadId}`);

export const verifySigned: Promise<(task: SignedTask) => void> = loadEngine(engine).then((loaded) => {
  const signatures = { cluster, verify: verifyUnderAnyKey(loaded) };
  return ({ entries, rows, done, found }) => {
    for (const [i, row] of rows.entries()) {
      const hash = verifiedHash(signatures, sha256, payloadAt(entries, row));
      if (hash !== undefined) {
        found[i] = 1;
        found.set(hash, rows.length + 32 * i);
      }
      if ((i + 1) % rowsPerWake !== 0 && i + 1 < rows.length) continue;
      Atomics.store(done, 0, i + 1);
      Atomics.notify(done, 0);
    }
  };
});
