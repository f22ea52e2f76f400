/** Keeps `books.sqlite` level with the replica's log. A ledger without `std/books` gets no such file, and costs nothing here. */

import { existsSync } from "node:fs";
import { join } from "node:path";
import { uncovered } from "../../../cluster/replica/spans.ts";
import { because } from "../../../config/files/because.ts";
import { isStandard } from "../../../hopper/ir/standard-versions.ts";
import { booksModule } from "../../../sdk/books.ts";
import type { LogIndex } from "../../../wire/types.ts";
import { applyMs, chunkEntriesMax, restartMs } from "../../limits.ts";
import { type Chunk, lastIndexOf } from "../chunk.ts";
import type { History } from "../history/history.ts";
import { booksName, eraFolder, moveDatabase, newVolume, setMark } from "../history/volume-files.ts";
import type { Replica } from "../replica.ts";
import { Damaged, damageIn } from "../results-file.ts";
import {
  addPostings,
  type BooksFile,
  DamagedBooks,
  forgetEarlierDays,
  openBooksFile,
  type Range,
  rangeOf,
  spansOf,
} from "./books-file.ts";
import { type PostedEntry, postedIn } from "./read-outcome.ts";
import { signersAt } from "./signers.ts";

export type BooksIndex = {
  readonly replica: Pick<Replica, "results" | "state" | "onNews" | "progress">;
  readonly history: History;
  readonly path: string;
  /** The cluster id in hex. */
  readonly cluster: string;
  readonly warn: (text: string) => void;
  /** Undefined before the first posting is possible, and after a failure. */
  file: BooksFile | undefined;
  /** The entries that have been read. The file may not know yet that the last ones have no postings. */
  range: Range;
  savedLast: number;
  /** The entries before the range that have not been read. */
  lacked: readonly Range[];
  /** Of earlier-postings.ts: whether it is at work, and the sources that it has seen. */
  isFilling: boolean;
  sources: string;
  /** Damage that returns after the file was computed again is a fault of the program, which another attempt would not fix. */
  wasRebuilt: boolean;
  /** Why the file cannot be used at present. */
  failure: string | undefined;
  timer: NodeJS.Timeout | undefined;
  stopListening: () => void;
};

const nothingRead: Range = { first: 1, last: 0 };

export function openBooksIndex(parts: Pick<BooksIndex, "replica" | "history" | "cluster" | "warn">): BooksIndex {
  const index: BooksIndex = {
    ...parts,
    path: join(parts.history.data, booksName),
    file: undefined,
    range: nothingRead,
    savedLast: 0,
    lacked: [],
    isFilling: false,
    sources: "",
    wasRebuilt: false,
    failure: undefined,
    timer: undefined,
    // At once, so that a flood of postings cannot leave the file ever further behind.
    stopListening: parts.replica.onNews(() => {
      if (index.failure === undefined) catchUp(index);
    }),
  };
  // A replica that begins again computes its postings again, as far as it can.
  if (parts.replica.results.last === 0) setBooksAside(index);
  catchUpLater(index, 0);
  return index;
}

export function closeBooksIndex(index: BooksIndex): void {
  index.stopListening();
  clearTimeout(index.timer);
  closeFile(index);
}

/** Under rules 3, anyone could publish other code under this path. */
export function hasBooks({ state }: Pick<Replica, "state">): boolean {
  const hash = state.machine.contracts.machine.names.get(booksModule)?.lineage;
  return hash !== undefined && isStandard({ path: booksModule, hash });
}

/** Computes a damaged file again, once. Returns false if the error has another cause, or the file was computed again before. */
export function repairBooks(index: BooksIndex, error: unknown): boolean {
  const isDamage = error instanceof DamagedBooks || (!(error instanceof Damaged) && damageIn(error) !== undefined);
  if (!isDamage || index.wasRebuilt) return false;
  index.warn(`books.sqlite is damaged (${because(error)}); it is computed again. If this recurs, check the disk`);
  index.wasRebuilt = true;
  closeFile(index);
  setBooksAside(index, because(error));
  catchUpLater(index, 0);
  return true;
}

/** The file may have the only copy of pruned entries' postings, which earlier-postings.ts takes over. */
function setBooksAside({ path, history, cluster }: BooksIndex, damage?: string): void {
  if (!existsSync(path)) return;
  const volume = newVolume(eraFolder(history.data, Buffer.from(cluster, "hex")));
  if (damage !== undefined) setMark(volume, "damaged", damage);
  moveDatabase(path, join(volume, booksName));
}

function closeFile(index: BooksIndex): void {
  index.file?.[Symbol.dispose]();
  index.file = undefined;
  index.range = nothingRead;
  index.sources = "";
}

function catchUpLater(index: BooksIndex, ms: number): void {
  clearTimeout(index.timer);
  index.timer = setTimeout(catchUp, ms, index);
}

function catchUp(index: BooksIndex): void {
  const { results, state } = index.replica;
  try {
    if (!hasBooks(index.replica)) {
      index.range = { first: 1, last: Math.min(state.appliedIndex(), results.last) };
      return;
    }
    const until = performance.now() + applyMs;
    do readChunk(index);
    while (index.range.last < results.last && performance.now() < until);
    index.failure = undefined;
    if (index.range.last < results.last) catchUpLater(index, 0);
  } catch (error) {
    failBooks(index, error);
  }
}

export function failBooks(index: BooksIndex, error: unknown): void {
  if (repairBooks(index, error)) return;
  if (index.failure === undefined) index.warn(`statements are not available: books.sqlite: ${because(error)}`);
  index.failure = because(error);
  closeFile(index);
  catchUpLater(index, restartMs);
}

function readChunk(index: BooksIndex): void {
  const { results } = index.replica;
  const file = index.file ?? resume(index);
  // The log has moved on without the entries in between, as after a transfer of the state.
  if (index.range.last + 1 < results.first) {
    forgetEarlierDays(file);
    index.lacked = [...index.lacked, { first: index.range.last + 1, last: results.first - 1 }];
    index.range = { first: results.first, last: results.first - 1 };
    saveBooks(index, file, [], []);
  }
  const { first, last } = index.range;
  const chunk = results.chunkAt((last + 1) as LogIndex);
  if (chunk === undefined) return;
  const posted = postingsIn(index, chunk, { first: last + 1, last: lastIndexOf(chunk) });
  index.range = { first, last: lastIndexOf(chunk) };
  if (posted.length > 0 || index.range.last - index.savedLast >= chunkEntriesMax) saveBooks(index, file, posted);
}

export function postingsIn({ history }: BooksIndex, chunk: Chunk, { first, last }: Range): PostedEntry[] {
  return chunk.outcomes
    .slice(first - chunk.first, last - chunk.first + 1)
    .flatMap((outcome, i) => postedIn(first + i, outcome, () => signersAt(history, first + i) ?? []) ?? []);
}

/** Postings from before the range come with `earlier`, the entries that have been read completely for them. */
export function saveBooks(
  index: BooksIndex,
  file: BooksFile,
  posted: readonly PostedEntry[],
  earlier?: readonly Range[],
): void {
  let spans: readonly Range[] | undefined;
  if (earlier !== undefined) {
    const before = { first: 1, last: index.range.first - 1 };
    index.lacked = uncovered(before, [...uncovered(before, index.lacked), ...earlier]);
    index.range = { ...index.range, first: (index.lacked.at(-1)?.last ?? 0) + 1 };
    spans = uncovered({ first: 1, last: index.range.first - 1 }, index.lacked);
  }
  addPostings(file, index.cluster, index.range, posted, spans);
  index.savedLast = index.range.last;
}

function resume(index: BooksIndex): BooksFile {
  // If the replica has just seen the module's publication, no entry in this range has a posting.
  const { range } = index;
  const isNew = !existsSync(index.path);
  index.file = openBooksFile(index.path);
  const saved = isNew ? range : rangeOf(index.file, index.cluster);
  if (saved === undefined) {
    closeFile(index);
    setBooksAside(index);
    return resume(index);
  }
  index.range = saved.last < range.last ? range : saved;
  index.lacked = uncovered({ first: 1, last: index.range.first - 1 }, spansOf(index.file));
  saveBooks(index, index.file, [], [range]);
  return index.file;
}
