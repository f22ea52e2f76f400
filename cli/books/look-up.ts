/** Reads a book's postings by reference or by account, and follows their reversals. */
import { statementPages, usedReferences } from "../../sdk/books.ts";
import type { Book, JournalPosting, StatementLine, UsedReference } from "../../sdk/types.ts";
import { isGone } from "../with-gateway.ts";
import { reversalOf, undoOf } from "./references.ts";
import type { Session } from "./session.ts";

export type OpenBook = { readonly session: Session; readonly book: Book };

/** `isWanted` saves looking up the postings of the other lines. */
export type Period = {
  readonly from?: string;
  readonly to: string;
  readonly isWanted?: (line: StatementLine) => boolean;
};

/** The result of a posting's reversal, of the reversal of that, and so on. */
export type Fate = {
  /** True after an even number of reversals. */
  readonly isInEffect: boolean;
  /** True if `juno books undo` has made one of them. */
  readonly hasUndo: boolean;
  /** The last of them, or else the posting itself. */
  readonly last: UsedReference;
};

export async function lookUp(
  { session, book }: OpenBook,
  refs: readonly string[],
): Promise<Map<string, UsedReference>> {
  if (book.accounts === 0) return new Map();
  const used = await usedReferences(session.gateway, book, refs);
  return new Map(used.map((one) => [one.ref, one]));
}

/** By reference. */
export async function fatesOf(open: OpenBook, postings: readonly UsedReference[]): Promise<Map<string, Fate>> {
  const fates = new Map(postings.map((last) => [last.ref, { isInEffect: !last.isReversed, hasUndo: false, last }]));
  const reversed = postings.filter(({ isReversed }) => isReversed);
  if (reversed.length === 0) return fates;
  const usualRefs = ({ ref }: UsedReference): string[] => [undoOf(ref), reversalOf(ref)];
  const usual = await lookUp(open, reversed.flatMap(usualRefs));
  const reversals = new Map<string, UsedReference>();
  for (const used of reversed) {
    const named = usualRefs(used)
      .map((ref) => usual.get(ref))
      .find((other) => other?.posting === null || other?.posting.reverses === used.ref);
    const reversal = named ?? (used.posting && (await searchReversal(open, used.posting)));
    if (reversal) reversals.set(used.ref, reversal);
  }
  const later = await fatesOf(open, [...reversals.values()]);
  for (const [ref, reversal] of reversals) {
    const { isInEffect = true, hasUndo = false, last = reversal } = later.get(reversal.ref) ?? {};
    fates.set(ref, { isInEffect: !isInEffect, hasUndo: hasUndo || reversal.ref === undoOf(ref), last });
  }
  return fates;
}

export function negated(amount: string): string {
  return /[1-9]/.test(amount) ? `-${amount}`.replace("--", "") : amount;
}

/** For a reversal whose author chose its reference. Undefined if the gateway lacks it. */
async function searchReversal(
  open: OpenBook,
  { ref, day, index, legs: [leg] }: JournalPosting,
): Promise<UsedReference | undefined> {
  if (leg === undefined) return undefined;
  const { session, book } = open;
  try {
    for await (const { lines } of statementPages(session.gateway, book.name, leg.account, {
      keeper: book.keeper,
      from: day,
    })) {
      const opposite = lines.filter((line) => line.index > index && line.amount === negated(leg.amount));
      const used = await lookUp(
        open,
        opposite.map((line) => line.ref),
      );
      const found = used.values().find(({ posting }) => posting?.reverses === ref);
      if (found !== undefined) return found;
    }
  } catch (error) {
    if (!isGone(error)) throw error;
  }
  return undefined;
}

/** An account's postings in a period, page by page, with its balance before the period. Unlike the journal, this needs no other account's entries. */
export async function* postingsOfAccount(
  open: OpenBook,
  account: string,
  { from, to, isWanted = () => true }: Period,
): AsyncGenerator<{ readonly opening: string; readonly postings: readonly UsedReference[] }> {
  const { session, book } = open;
  for await (const { opening, lines } of statementPages(session.gateway, book.name, account, {
    keeper: book.keeper,
    ...(from !== undefined && { from }),
    to,
  })) {
    const used = await lookUp(
      open,
      lines.filter(isWanted).map(({ ref }) => ref),
    );
    yield { opening, postings: [...used.values()] };
  }
}
