/** The real reader, on a simulated disk and clock. */
import * as reader from "../../actors/reader.ts";
import { sha256 } from "../../pools/sha256.ts";
import { commandAt } from "../../wire/entries.ts";
import type { Digest, LogIndex, NodeId, Term } from "../../wire/types.ts";
import type { Disk } from "./disk.ts";
import type { Schedule } from "./schedule.ts";
import { chunkOf } from "./snapshots.ts";

type Parts = Pick<reader.Io, "sign" | "reply"> &
  Pick<Schedule, "now" | "after"> & { readonly cluster: Digest; readonly self: NodeId; readonly disk: Disk };

/** As in ledger/snapshots/snapshot-files.ts. */
const offeredMax = 2;

/** Returns the function by which the receiver passes questions on. */
export function startReader({
  cluster,
  self,
  disk,
  sign,
  reply,
  now,
  after,
}: Parts): (question: reader.Question) => void {
  let timers = 0;
  const config = { cluster, self, hash: sha256, version: "", rules: 1, servedBytesMax: 32 * 1024 * 1024 };
  const state = reader.start(config, {
    commitIndex: disk.commitIndex,
    configurations: (from) => {
      const all = disk.proofs();
      const newest = all.at(-1)?.commit?.index ?? (0 as LogIndex);
      return { newest, proofs: all.filter(({ commit }) => (commit?.index ?? 0) > from) };
    },
    read: (from, entriesMax) => {
      const chunk = disk.committedChunk(from, entriesMax, Number.POSITIVE_INFINITY);
      if (chunk === undefined) return undefined;
      const entries = chunk.segments.flatMap(({ entries: rows }) =>
        Array.from({ length: rows.count }, (_, row) => ({
          term: (rows.terms[row] ?? 0) as Term,
          command: commandAt(rows, row),
        })),
      );
      return { ...chunk, entries };
    },
    readSnapshot: (wanted, part) => {
      const found = disk.snapshots.slice(0, offeredMax).find(({ index }) => wanted === 0 || index === wanted);
      if (found === undefined) return { index: wanted, content: new Uint8Array() };
      return { index: found.index, content: part === 0 ? found.head : chunkOf(found.state, part - 1) };
    },
    sign,
    reply,
    now,
    later: (ms) => {
      const timer = ++timers;
      // Real timers take a millisecond at least.
      after(Math.max(1, ms), () => timer === timers && reader.receive(state, { kind: "later" }));
    },
  });
  return (question) => reader.receive(state, { kind: "request", question });
}
