/**
 * Stops the import of a bank's export if a row equals a line of the book, but is not shown to be that payment.
 *
 * Rule  a row is in the book if it has the same identifier, if the file has all imported lines of its day, or if the book has the whole file
 * Rule  a derived reference is no identifier: two statements of a card can each have an equal fare of one day
 */
import type { FileJob } from "./file-job.ts";
import {
  type BankMatch,
  type BookLine,
  countAmounts,
  hasSameReference,
  isRepeatedFile,
  isStanding,
  mayBeImported,
} from "./match-bank.ts";
import { isDerived, legsKey, withoutRevision } from "./references.ts";
import type { CheckedFile } from "./sheet/check-file.ts";
import { addMistake, quoted } from "./sheet/mistakes.ts";
import type { CheckedPosting } from "./sheet/staging.ts";
import { areOtherMemos } from "./similar.ts";

type Pair = BookLine & {
  readonly row: CheckedPosting;
  readonly isSameReference: boolean;
  readonly isImported: boolean;
  readonly isContested: boolean;
};

/** Adds a mistake for each row in doubt. */
export function checkOverlap({ checked, mistakes }: FileJob, match: BankMatch, prefix: string | undefined): void {
  const pairs = match.lines.filter(isPaired).map(
    (line): Pair => ({
      ...line,
      isSameReference: hasSameReference(checked, line.row, line.posting),
      isImported: mayBeImported(match, line),
      isContested: match.contested.has(line),
    }),
  );
  const doubts = findDoubts(checked, match, pairs);
  const remedy = remedyFor(match, pairs, doubts, prefix);
  for (const [{ row, posting }, reason] of doubts)
    addMistake(mistakes, {
      line: row.line,
      column: checked.referenceColumn,
      text: `the book has this amount on this day as ${quoted(posting.ref)}, but ${reason}. If it is the same payment, delete the row. If it is another one, ${remedy}`,
    });
}

function isPaired(line: BookLine): line is BookLine & { row: CheckedPosting } {
  return line.row !== undefined;
}

/** With the reason for each. */
function findDoubts(checked: CheckedFile, match: BankMatch, pairs: readonly Pair[]): ReadonlyMap<Pair, string> {
  const lacking = match.lines.filter((line) => !isPaired(line) && isStanding(line) && mayBeImported(match, line));
  const lackingByDay = Map.groupBy(lacking, ({ posting }) => posting.day);
  const hasSameText = ({ isSameReference, row, posting }: Pair): boolean =>
    isSameReference || (row.memo !== "" && row.memo === posting.memo);
  const isRepeat = isRepeatedFile(checked, match);
  const overlapsInPart = countAmounts(pairs.filter((pair) => hasSameText(pair) && !lackingByDay.has(pair.row.day))) > 1;
  const hasOneAmount = countAmounts(pairs) === 1;
  const whyDoubtful = (pair: Pair): string | undefined => {
    const { row, posting } = pair;
    if (pair.isSameReference && (checked.hasIdentifiers || isRepeat)) return undefined;
    if (pair.isContested) return "the import cannot tell whether that is the identifier of another payment";
    const needsOtherDays = pair.isImported && !(overlapsInPart && hasSameText(pair));
    const missed = lackingByDay.get(row.day)?.[0] ?? (needsOtherDays ? lacking[0] : undefined);
    if (missed !== undefined)
      return `the file lacks the book's ${missed.amount} of ${missed.posting.day}, so it may be from another card or statement`;
    const isFromBank =
      pair.isImported && (isDerived(withoutRevision(posting.ref)) || legsKey(posting) === legsKey(row));
    return hasOneAmount && isFromBank && !pair.isSameReference && areOtherMemos(row.memo, posting.memo)
      ? `with the text ${quoted(posting.memo)}, and no other row shows an overlap`
      : undefined;
  };
  const doubts = new Map<Pair, string>();
  for (const pair of pairs) {
    const reason = whyDoubtful(pair);
    if (reason !== undefined) doubts.set(pair, reason);
  }
  return doubts;
}

/** The flags apply to the whole file, so they are advised only if they would post no row that is shown to be in the book. */
function remedyFor(
  { lines }: BankMatch,
  pairs: readonly Pair[],
  doubts: ReadonlyMap<Pair, string>,
  prefix: string | undefined,
): string {
  const shown = pairs.filter((pair) => !doubts.has(pair));
  const needsPrefix = doubts.keys().some(({ isSameReference }) => isSameReference);
  if (!needsPrefix && shown.every(({ isSameReference }) => isSameReference)) return "add --allow-similar";
  if (shown.length === 0 && prefix === undefined) return `add --allow-similar --prefix ${unusedPrefix(lines)}`;
  return "delete the row too, and enter it with juno books post --allow-similar after the import";
}

function unusedPrefix(lines: readonly BookLine[]): string {
  for (let number = 2; ; number++) {
    const prefix = `file${number}-`;
    if (!lines.some(({ posting }) => posting.ref.startsWith(prefix))) return prefix;
  }
}
