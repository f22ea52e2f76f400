/** The checkpoint files of a simulated node. */

import { placeOf, snapshotFormat } from "../../actors/applier/snapshot.ts";
import type { Io } from "../../actors/applier.ts";
import { writeOfSnapshot } from "../../consensus/catch-up/log-base.ts";
import { sha256 } from "../../pools/sha256.ts";
import { chunkBytesMax } from "../../wire/limits.ts";
import { chunksOf, encodeManifest, encodeSnapshotHead, rootOf } from "../../wire/snapshot.ts";
import type { ConfigurationProof, LogIndex } from "../../wire/types.ts";
import { sinkInto } from "../actors/echo-machine.ts";
import type { Disk } from "./disk.ts";
import { broken } from "./world.ts";

export type Snapshot = {
  readonly index: LogIndex;
  readonly state: Uint8Array;
  readonly head: Uint8Array;
  /** Only if it came from other nodes. */
  readonly proofs?: readonly ConfigurationProof[];
};

export function chunkOf(state: Uint8Array, chunk: number): Uint8Array {
  return state.subarray(chunk * chunkBytesMax, (chunk + 1) * chunkBytesMax);
}

export function manifestOf(state: Uint8Array): Uint8Array {
  const { length } = state;
  const hashes = Array.from({ length: chunksOf(length) }, (_, chunk) => sha256(chunkOf(state, chunk)));
  return encodeManifest({ ...placeOf(state), format: snapshotFormat, length, chunkHashes: Buffer.concat(hashes) });
}

export function keepSnapshot({ snapshots }: Disk, snapshot: Snapshot): void {
  const others = snapshots.splice(0).filter(({ index }) => index !== snapshot.index);
  snapshots.push(...[snapshot, ...others].sort((a, b) => b.index - a.index));
}

/** Writes an applier's checkpoints, and keeps the agreed ones. */
export function checkpointIo(disk: Disk): Pick<Io, "checkpoint" | "agreed"> {
  let state: Uint8Array = new Uint8Array();
  return {
    checkpoint: () => {
      const sink = sinkInto((ended) => {
        state = ended;
      });
      return { ...sink, end: (head) => sink.end(head) && rootOf(sha256, manifestOf(state)) };
    },
    agreed: (index, certificate) => {
      const head = encodeSnapshotHead({ manifest: manifestOf(state), certificate });
      keepSnapshot(disk, { index: index as LogIndex, state, head });
    },
  };
}

/** The snapshot from which a node starts; if it is ahead of the log, the log goes on from there. */
export function openSnapshot(disk: Disk): Snapshot | undefined {
  const commitIndex = disk.commitIndex();
  const found = disk.snapshots.find(({ index, proofs }) => index <= commitIndex || proofs !== undefined);
  if ((found?.index ?? 0) < disk.baseIndex())
    broken("StateKept", `no state for a log that begins after ${disk.baseIndex()}`);
  if (found?.proofs !== undefined && found.index > commitIndex) {
    const base = { index: found.index, hash: placeOf(found.state).logHash };
    disk.write([writeOfSnapshot(disk.durable(), base, found.proofs)]);
  }
  return found;
}
