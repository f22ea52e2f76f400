/** Finds in the log which of several books of one name was opened first. The `std/books` of version 0.4 does not record that. */
import { showOutcome } from "../../../client/shown-outcome.ts";
import type { Book } from "../../../sdk/types.ts";
import type { LogIndex } from "../../../wire/types.ts";
import { inSlices } from "../../in-slices.ts";
import { unbrokenFrom } from "../history/joined-results.ts";
import type { Results } from "../results.ts";
import { rowNameOf } from "../row-history.ts";
import { type FoundTable, namesOfRow } from "../table-pages.ts";

/** `log` includes the volumes. Undefined if it lacks entries, in which any of the books may have been opened. */
export async function firstOpened(log: Results, table: FoundTable, books: readonly Book[]): Promise<Book | undefined> {
  if (unbrokenFrom(log) > 1) return undefined;
  let first: { readonly book?: Book; readonly index: number } = { index: log.last + 1 };
  for await (const book of inSlices(books)) {
    const names = namesOfRow(table, [book.name, book.keeper]);
    if (!names.ok || unbrokenFrom(log) > 1) return undefined;
    const index = firstChange(log, names.value, first.index);
    if (index !== undefined) first = { book, index };
  }
  return first.book;
}

/** The history knows rows only by checksums, which a stranger could match, so each outcome is read too. */
function firstChange(log: Results, names: readonly string[], before: number): number | undefined {
  for (
    let index = log.nextChangeOf(names, log.cutUpTo + 1);
    index < before;
    index = log.nextChangeOf(names, index + 1)
  ) {
    const chunk = log.chunkAt(index as LogIndex);
    const outcome = chunk?.outcomes[index - chunk.first];
    if (outcome && showOutcome(outcome).diff.some(({ key }) => names.includes(rowNameOf(key)))) return index;
  }
  return undefined;
}
