/** A gateway's own files as sources of entries, next to nodes' ledgers. The gateway may be running. */
import { join } from "node:path";
import { certificateReader, type LogCopy, unlessDamaged } from "../../../cluster/replica/log-copy.ts";
import { bytesOf, integerOf, openDatabase } from "../../../ledger/sqlite.ts";
import { sliced } from "../../../ledger/store/log-rows.ts";
import { createCommandReader } from "../../../wire/command-reader.ts";
import { digestAt, lastOf, type Segment } from "../../../wire/entries.ts";
import { type Digest, sameBytes } from "../../../wire/types.ts";
import { type Chunk, lastIndexOf } from "../chunk.ts";
import { Damaged, isIntact } from "../results-file.ts";
import { checkedSegment, chunkOf, inForceOf, soundEndsOf } from "../results-rows.ts";
import { eraFolder, markOf, resultsName, volumesIn } from "./volume-files.ts";

/** The entries after `timedUpTo` need later ones for their times and receipts. */
export type ResultsCopy = LogCopy & { readonly folder: string; readonly timedUpTo: number };

/** Those of one cluster in a gateway's data folder. `opened` closes them. */
export function openResultsCopies(data: string, cluster: Digest, opened: DisposableStack): readonly ResultsCopy[] {
  return [data, ...volumesIn({ folder: eraFolder(data, cluster) })]
    .filter((folder) => markOf(folder, "unused") === undefined)
    .flatMap((folder) => unlessDamaged(() => openCopy(folder, cluster, opened)) ?? []);
}

function openCopy(folder: string, cluster: Digest, opened: DisposableStack): ResultsCopy | undefined {
  const file = join(folder, resultsName);
  const db = opened.use(openDatabase(file, "read"));
  db.exec("BEGIN");
  if (!sameBytes(bytesOf(db.prepare("SELECT id FROM cluster").get()?.id) ?? cluster, cluster)) return undefined;
  const [reader, { first, last }] = [createCommandReader(cluster), soundEndsOf(db)];
  const select = db.prepare("SELECT * FROM chunk WHERE first <= ? ORDER BY first DESC LIMIT 1");
  const chunkAt = (index: number): Chunk => {
    const chunk = chunkOf(select.get(index) ?? {});
    if (lastIndexOf(chunk) < index) throw new Damaged(`entry ${index} is missing`);
    return chunk;
  };
  const rows = unlessDamaged(() => db.prepare("SELECT * FROM configuration ORDER BY origin").all()) ?? [];
  const timed = unlessDamaged(() => integerOf(db.prepare("SELECT max(last) AS last FROM time").get()?.last));
  return {
    file,
    folder,
    base: Math.max(0, first - 1),
    last,
    timedUpTo: Math.min(last, timed ?? last),
    // The gateway has checked their proofs.
    changes: rows.every((row) => isIntact("configuration", row)) ? rows.flatMap((row) => inForceOf(row) ?? []) : [],
    proofs: [],
    read: (from, to) => {
      const segments: Segment[] = [];
      let hash: Digest | undefined;
      for (let next: number = from; next <= to;) {
        const chunk = chunkAt(next);
        if (!sameBytes(hash ?? chunk.prevHash, chunk.prevHash)) throw new Damaged(`at entry ${next}`);
        const segment = checkedSegment(chunk, reader);
        segments.push(sliced(segment, from, to));
        [hash, next] = [chunk.hash, lastOf(segment) + 1];
      }
      return segments;
    },
    hashAt: (index) => {
      const chunk = unlessDamaged(() => chunkAt(index + 1)) ?? chunkAt(index);
      return chunk.first > index ? chunk.prevHash : digestAt(checkedSegment(chunk, reader).hashes, index - chunk.first);
    },
    certificates: certificateReader(
      db,
      "SELECT certificate FROM chunk WHERE first BETWEEN ? - 1024 AND ? ORDER BY first DESC",
    ),
    stateFolder: () => ({ path: folder }),
  };
}
