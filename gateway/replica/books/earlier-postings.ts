/**
 * Adds to `books.sqlite` the postings before its range: from the gateway's volumes, and then from former books, which may have the only
 * copy of pruned entries' postings. It also completes postings before their entries are pruned.
 */
import { existsSync, rmSync } from "node:fs";
import { join } from "node:path";
import { setImmediate as nextTurn, setTimeout as sleep } from "node:timers/promises";
import { unlessDamaged } from "../../../cluster/replica/log-copy.ts";
import { type Span, uncovered } from "../../../cluster/replica/spans.ts";
import { inSlices } from "../../in-slices.ts";
import { chunkEntriesMax } from "../../limits.ts";
import { lastIndexOf } from "../chunk.ts";
import { askVolumes, earlierChunkAt, spanOf } from "../history/history.ts";
import { booksName, type Era, markOf, moveDatabase, resultsName, volumesIn } from "../history/volume-files.ts";
import {
  type BooksFile,
  intactPostings,
  openSnapshot,
  rangeOf,
  removeBooksFile,
  replacePostings,
  spansOf,
} from "./books-file.ts";
import { type BooksIndex, failBooks, hasBooks, postingsIn, saveBooks } from "./books-index.ts";
import { signersAt } from "./signers.ts";

/** Does nothing unless there is a new source. */
export function readEarlierPostings(index: BooksIndex): void {
  const { file, history } = index;
  const sources = JSON.stringify([history.eras.length, history.volumes.map(spanOf)]);
  if (file === undefined || index.isFilling || sources === index.sources) return;
  index.sources = sources;
  index.isFilling = true;
  void readAll(index, file)
    .catch((error) => index.file === file && failBooks(index, error))
    .finally(() => {
      index.isFilling = false;
    });
}

async function readAll(index: BooksIndex, file: BooksFile): Promise<void> {
  const { history, replica } = index;
  for (const volume of history.volumes) {
    for (const { first, last } of lackedIn(index, spanOf(volume))) {
      for (let next = first; next <= last && index.file === file; await nextTurn()) {
        const chunk = earlierChunkAt(history, next);
        const span = { first: next, last: chunk === undefined ? next : Math.min(last, lastIndexOf(chunk)) };
        if (chunk !== undefined) saveBooks(index, file, postingsIn(index, chunk, span), [span]);
        next = span.last + 1;
      }
    }
  }
  for (const era of history.eras) {
    for (const folder of volumesIn(era).filter((one) => existsSync(join(one, booksName)))) {
      // Until then, the replica may still skip entries.
      while (index.file === file && !replica.progress().isReady) await sleep(20);
      if (index.file === file) await readFormerBooks(index, file, era, folder);
    }
  }
}

function lackedIn({ lacked }: BooksIndex, span: Span): readonly Span[] {
  return uncovered(span, uncovered(span, lacked));
}

/** Deletes them afterwards, unless they may have a posting that was not taken over. */
async function readFormerBooks(index: BooksIndex, file: BooksFile, era: Era, folder: string): Promise<void> {
  const path = join(folder, booksName);
  const end = era.end?.index ?? index.history.live.last;
  let isTaken = markOf(folder, "damaged") === undefined;
  {
    using former = unlessDamaged(() => openSnapshot(path));
    const range = former && unlessDamaged(() => rangeOf(former, Buffer.from(era.cluster).toString("hex")));
    const spans = former && range && unlessDamaged(() => [...spansOf(former), range]);
    const isForeign = isTaken && range === undefined;
    const whole = { first: 1, last: isForeign ? 0 : Math.min(end, range?.last ?? end) };
    for (const span of lackedIn(index, whole).values().flatMap(piecesOf)) {
      const read = former && unlessDamaged(() => intactPostings(former, span));
      isTaken &&= read?.isWhole === true;
      saveBooks(index, file, read?.postings ?? [], isTaken ? uncovered(span, uncovered(span, spans ?? [])) : []);
      await nextTurn();
      if (index.file !== file) return;
    }
    isTaken = (isTaken || index.lacked.length === 0) && !isForeign && (range?.last ?? 0) <= end;
  }
  makeDurable(file);
  if (!isTaken) moveDatabase(path, `${path}.kept`);
  else if (existsSync(join(folder, resultsName))) removeBooksFile(path);
  else rmSync(folder, { recursive: true });
}

function* piecesOf({ first, last }: Span): Generator<Span, undefined, undefined> {
  for (let from = first; from <= last; from += chunkEntriesMax)
    yield { first: from, last: Math.min(last, from + chunkEntriesMax - 1) };
}

/** The file is synced only at SQLite's checkpoints. */
function makeDurable({ db }: BooksFile): void {
  db.exec("PRAGMA wal_checkpoint(PASSIVE)");
}

/** Stores the times and signers of these entries' postings. False if the books still need the entries. */
export async function releaseEntries(index: BooksIndex, entries: Span): Promise<boolean> {
  const { file, history } = index;
  if (!hasBooks(index.replica)) return true;
  if (file === undefined || index.range.last < entries.last || lackedIn(index, entries).length > 0) return false;
  for await (const span of inSlices(piecesOf(entries))) {
    if (index.file !== file) break;
    const completed = intactPostings(file, span).postings.flatMap((one) => {
      const { entry, posting } = one;
      if (posting.recorded !== undefined) return [];
      const recorded = history.live.timeOf(entry) ?? askVolumes(history, entry, ({ results }) => results.timeOf(entry));
      const signers = posting.signers ?? signersAt(history, entry);
      return { ...one, posting: { ...posting, ...(recorded && { recorded }), ...(signers && { signers }) } };
    });
    replacePostings(file, completed);
  }
  if (index.file !== file) return false;
  saveBooks(index, file, []);
  makeDurable(file);
  return true;
}

/** The time of a posting whose entry was pruned. */
export function keptTimeOf({ file }: BooksIndex, entry: number): number | undefined {
  return file && intactPostings(file, { first: entry, last: entry }).postings[0]?.posting.recorded;
}
