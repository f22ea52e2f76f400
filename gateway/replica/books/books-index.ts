/** Keeps `books.sqlite` level with the replica's log. A ledger without `std/books` gets no such file, and costs nothing here. */
import { join } from "node:path";
import { because } from "../../../config/files/because.ts";
import { isStandard } from "../../../hopper/ir/standard-versions.ts";
import { booksModule } from "../../../sdk/books.ts";
import type { LogIndex } from "../../../wire/types.ts";
import { applyMs, chunkEntriesMax, restartMs } from "../../limits.ts";
import { lastIndexOf } from "../chunk.ts";
import type { Replica } from "../replica.ts";
import { Damaged, damageIn } from "../results-file.ts";
import {
  addPostings,
  type BooksFile,
  DamagedBooks,
  openBooksFile,
  type Range,
  rangeOf,
  removeBooksFile,
} from "./books-file.ts";
import { postedIn } from "./read-outcome.ts";
import { signersIn } from "./signers.ts";

export type BooksIndex = {
  readonly replica: Pick<Replica, "results" | "state" | "onNews">;
  readonly path: string;
  /** The cluster id in hex. */
  readonly cluster: string;
  readonly warn: (text: string) => void;
  /** Undefined before the first posting is possible, and after a failure. */
  file: BooksFile | undefined;
  /** The entries that have been read. The file may not know yet that the last ones have no postings. */
  range: Range;
  savedLast: number;
  /** Damage that returns after the file was computed again is a fault of the program, which another attempt would not fix. */
  wasRebuilt: boolean;
  /** Why the file cannot be used at present. */
  failure: string | undefined;
  timer: NodeJS.Timeout | undefined;
  stopListening: () => void;
};

const nothingRead: Range = { first: 1, last: 0 };

export function openBooksIndex(parts: Pick<BooksIndex, "replica" | "cluster" | "warn">, folder: string): BooksIndex {
  const index: BooksIndex = {
    ...parts,
    path: join(folder, "books.sqlite"),
    file: undefined,
    range: nothingRead,
    savedLast: 0,
    wasRebuilt: false,
    failure: undefined,
    timer: undefined,
    // At once, so that a flood of postings cannot leave the file ever further behind.
    stopListening: parts.replica.onNews(() => {
      if (index.failure === undefined) catchUp(index);
    }),
  };
  // A replica that has discarded its results may have computed them wrongly.
  if (parts.replica.results.last === 0) removeBooksFile(index.path);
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
  removeBooksFile(index.path);
  catchUpLater(index, 0);
  return true;
}

function closeFile(index: BooksIndex): void {
  index.file?.[Symbol.dispose]();
  index.file = undefined;
  index.range = nothingRead;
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
    if (repairBooks(index, error)) return;
    if (index.failure === undefined) index.warn(`statements are not available: books.sqlite: ${because(error)}`);
    index.failure = because(error);
    closeFile(index);
    catchUpLater(index, restartMs);
  }
}

function readChunk(index: BooksIndex): void {
  const { results } = index.replica;
  let file = index.file ?? resume(index);
  // The log has moved on without the entries in between, as after a transfer of the state.
  if (index.range.last + 1 < results.first) file = startEmpty(index, { first: results.first, last: results.first - 1 });
  const { first, last } = index.range;
  const chunk = results.chunkAt((last + 1) as LogIndex);
  if (chunk === undefined) return;
  const signersAt = signersIn(index.replica);
  const posted = chunk.outcomes.flatMap((outcome, i) =>
    chunk.first + i > last ? (postedIn(chunk.first + i, outcome, () => signersAt(chunk, chunk.first + i)) ?? []) : [],
  );
  const range = { first, last: lastIndexOf(chunk) };
  if (posted.length > 0 || range.last - index.savedLast >= chunkEntriesMax) {
    addPostings(file, index.cluster, range, posted);
    index.savedLast = range.last;
  }
  index.range = range;
}

function resume(index: BooksIndex): BooksFile {
  const { range } = index;
  index.file = openBooksFile(index.path);
  const saved = rangeOf(index.file, index.cluster);
  // If the replica has just seen the module's publication, no earlier entry has a posting.
  if (saved === undefined || (range.last > 0 && saved.first > 1)) return startEmpty(index, range);
  index.range = saved.last < range.last ? range : saved;
  index.savedLast = saved.last;
  return index.file;
}

function startEmpty(index: BooksIndex, range: Range): BooksFile {
  closeFile(index);
  removeBooksFile(index.path);
  index.file = openBooksFile(index.path);
  addPostings(index.file, index.cluster, range, []);
  index.range = range;
  index.savedLast = range.last;
  return index.file;
}
