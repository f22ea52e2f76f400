/** The files of a node's checkpoints: `checkpoint` is the last agreed one, next to the newest one until validators agree on that. */
import { existsSync, renameSync, rmSync } from "node:fs";
import { dirname, join } from "node:path";
import type { Sink } from "../../actors/applier/checkpoints.ts";
import { placeOf, snapshotFormat } from "../../actors/applier/snapshot.ts";
import { because } from "../../config/files/because.ts";
import {
  type CheckpointWriter,
  createCheckpointWriter,
  fileOfIndex,
  type Rest,
  readCheckpointIndex,
  removeUnfinished,
} from "../../ledger/snapshots/checkpoint-file.ts";
import { keepSnapshot, snapshotsIn } from "../../ledger/snapshots/snapshot-files.ts";
import { sha256 } from "../../pools/sha256.ts";
import { encodeManifest, encodeSnapshotHead, rootOf } from "../../wire/snapshot.ts";
import type { Checked, LogIndex } from "../../wire/types.ts";

export type CheckpointFiles = {
  /** Writes the state at a checkpoint, and drops an earlier one that was not agreed on. */
  readonly begin: (index: number) => Sink;
  /** True from `begin` until the newest checkpoint has its hash, or has failed. */
  readonly isHashing: () => boolean;
  /**
   * To be called when validators agree on the newest checkpoint: the next start begins with it. With the signed commands in which they
   * report it, other nodes can get it as a snapshot.
   */
  readonly keep: (index: number, certificate?: readonly Uint8Array[]) => void;
  /** Keeps the newest checkpoint for inspection if validators agree on a different state; returns its file, or why it is lost. */
  readonly setAside: (index: number) => Checked<string>;
  /** Drops a checkpoint that was not agreed on. Its open file would otherwise fail the thread at a garbage collection. */
  readonly close: () => Promise<void>;
};

export function createCheckpointFiles(
  path: string,
  hashed: (index: number, hash: Uint8Array, plainHash: Uint8Array) => void,
  warn: (text: string) => void,
  rest?: Rest,
): CheckpointFiles {
  let newest: CheckpointWriter | undefined;
  /** The last writer that has ended, with or without a hash. */
  let ended: CheckpointWriter | undefined;
  let manifest: Uint8Array | undefined;
  let keeping: Promise<void> | undefined;
  removeUnfinished(path);
  return {
    begin: (index) => {
      void newest?.discard();
      const writer = createCheckpointWriter(path, snapshotFormat, index, rest);
      newest = writer;
      return {
        write: writer.write,
        isBusy: writer.isBusy,
        end: (head) => {
          writer.end(head).then(
            (content) => {
              if (newest !== writer) return;
              manifest = encodeManifest({ ...placeOf(head), format: snapshotFormat, ...content });
              const root = rootOf(sha256, manifest);
              // Outside of the promise, an actor's error ends the node.
              setImmediate(() => {
                if (newest !== writer) return;
                ended = writer;
                hashed(index, root, content.hash);
              });
            },
            (error) => {
              if (newest !== writer) return;
              ended = writer;
              warn(`the state at index ${index} is not compared: ${because(error)}`);
            },
          );
          return undefined;
        },
      };
    },
    isHashing: () => newest !== undefined && newest !== ended,
    keep: (index, certificate) => {
      const writer = newest;
      newest = undefined;
      if (writer === undefined) return;
      const head = manifest && certificate?.length && encodeSnapshotHead({ manifest, certificate });
      const offer = async (file: string): Promise<void> => {
        if (!head) return;
        await keepSnapshot(file, index as LogIndex, head).catch((error) =>
          warn(`other nodes do not get the state at index ${index} here: ${because(error)}`),
        );
      };
      // The certificate comes first, so that no crash leaves a checkpoint without its proof.
      keeping = writer.keep(offer).catch((error) => {
        warn(`the state at index ${index} is not kept: ${because(error)}; the next start takes longer`);
        return writer.discard();
      });
    },
    close: async () => {
      const writer = newest;
      newest = undefined;
      await Promise.allSettled([writer?.discard(), keeping]);
    },
    setAside: (index) => {
      const aside = join(dirname(path), `diverged-${index}`);
      try {
        renameSync(fileOfIndex(path, index), aside);
        return { ok: true, value: aside };
      } catch (error) {
        return { ok: false, reason: because(error) };
      }
    },
  };
}

/** The indexes of the agreed checkpoints from which a start can go on, the newest first. */
export function keptCheckpoints(dataFolder: string): readonly number[] {
  const path = join(dataFolder, "checkpoint");
  if (!existsSync(path)) return [];
  const newest = readCheckpointIndex(path);
  return [newest, ...snapshotsIn(dataFolder).filter((index) => index < newest)];
}

/** Deletes a checkpoint that may have led to a wrong state. */
export function forgetCheckpoint(path: string): void {
  rmSync(path, { force: true });
}
