/**
 * Stops the import of a bank's export if a row equals a line of the book, but is not shown to be that payment.
 *
 * Rule  a row is in the book if it has the same identifier, if the file has all imported lines of its day, or if the book has the whole file
 * Rule  it is also in the book if an earlier import has posted it and its neighbours in the same order
 * Rule  a derived reference is no identifier: two statements of a card can each have an equal fare of one day
 */
import type { FileJob } from "./file-job.ts";
import { findRebooked } from "./find-vanished.ts";
import {
  amountOf,
  type BankMatch,
  type BookLine,
  beyondChance,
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
export function checkOverlap(
  { checked, mistakes }: FileJob,
  match: BankMatch,
  prefix: string | undefined,
  allowSimilar: boolean,
): void {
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
  const keyOf = (row: CheckedPosting): string => `${row.day} ${amountOf(row)}`;
  const equalRows = Map.groupBy(doubts.size > 0 ? match.rows : [], keyOf);
  for (const [{ row, posting }, reason] of doubts) {
    // An equal row that stayed in the file would take the place of the deleted one.
    const others =
      equalRows.get(keyOf(row))?.length === 1
        ? ""
        : " and all others with its day and amount, and enter those that the book lacks with juno books post --allow-similar after the import";
    addMistake(mistakes, {
      line: row.line,
      column: checked.referenceColumn,
      text: `the book has this amount on this day as ${quoted(posting.ref)}, but ${reason}. If it is the same payment, delete the row${others}. If it is another one, ${remedy}`,
    });
  }
  if (allowSimilar) return;
  for (const [row, { posting }] of findRebooked(checked, match))
    addMistake(mistakes, {
      line: row.line,
      column: checked.referenceColumn,
      text: `the book has this amount on ${posting.day} as ${quoted(posting.ref)}, which the file lacks, so the bank may have changed its identifier and its day. If it is the same payment, delete the row, or reverse that posting with juno books reverse. If it is another one, ${remedy}`,
    });
}

function isPaired(line: BookLine): line is BookLine & { row: CheckedPosting } {
  return line.row !== undefined;
}

/** With the reason for each. */
function findDoubts(checked: CheckedFile, match: BankMatch, pairs: readonly Pair[]): ReadonlyMap<Pair, string> {
  const lacking = findLacking(checked, match, pairs);
  const lackingByDay = Map.groupBy(lacking, ({ posting }) => posting.day);
  const hasSameText = ({ isSameReference, row, posting }: Pair): boolean =>
    isSameReference || (row.memo !== "" && row.memo === posting.memo);
  const repeatedDays = new Set(isRepeatedFile(checked, match) ? daysInOrder(pairs) : []);
  const inRuns = new Set(findRuns(checked, match).flatMap((run) => run.map(({ row }) => row)));
  const onWholeDays = pairs.filter((pair) => hasSameText(pair) && !lackingByDay.has(pair.row.day));
  const overlapsInPart = inRuns.size > 0 || showsOverlap(onWholeDays, lacking);
  const hasOneAmount = countAmounts(pairs) === 1;
  const whyDoubtful = (pair: Pair): string | undefined => {
    const { row, posting } = pair;
    if (pair.isSameReference && (checked.hasIdentifiers || repeatedDays.has(row.day) || inRuns.has(row)))
      return undefined;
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

/** The lines that the file lacks, although they may have come from the same export as a paired one. */
function findLacking(checked: CheckedFile, match: BankMatch, pairs: readonly Pair[]): readonly BookLine[] {
  const lacking = match.lines.filter((line) => !isPaired(line) && isStanding(line) && mayBeImported(match, line));
  const hasDerivedReference = ({ posting }: BookLine): boolean => isDerived(withoutRevision(posting.ref));
  const areAllDerived =
    checked.references === "made" &&
    pairs.every((pair) => !pair.isImported || (pair.isSameReference && hasDerivedReference(pair)));
  return areAllDerived ? lacking.filter(hasDerivedReference) : lacking;
}

/** The days whose lines have the order of their rows. A fare that the bank has posted later stands elsewhere than the book's equal one. */
function daysInOrder(pairs: readonly Pair[]): Iterable<string> {
  const inLog = pairs.toSorted((a, b) => a.posting.index - b.posting.index);
  return Map.groupBy(inLog, ({ row }) => row.day)
    .entries()
    .filter(([, ofDay]) => ofDay.every(({ row }, i) => row.line > (ofDay[i - 1]?.row.line ?? 0)))
    .map(([day]) => day);
}

/** Two cards can share a fare and a subscription. So two amounts show an overlap only if the file lacks nothing from their days on. */
function showsOverlap(shared: readonly Pair[], lacking: readonly BookLine[]): boolean {
  const amounts = countAmounts(shared);
  if (amounts >= beyondChance) return true;
  const lastLacking = lacking.reduce((last, { posting }) => (posting.day > last ? posting.day : last), "");
  return amounts > 1 && shared.every(({ row }) => row.day > lastLacking);
}

/** Lines that follow each other in the log as their rows do in the file. An interrupted import leaves such a run, and so does a shorter export. */
function findRuns(checked: CheckedFile, { rows, lines }: BankMatch): readonly (readonly BookLine[])[] {
  const following = new Map(rows.map((row, i) => [row, rows[i + 1]]));
  const inLog = lines.toSorted((a, b) => a.posting.index - b.posting.index);
  const runs: BookLine[][] = [];
  let expected: CheckedPosting | undefined;
  for (const line of inLog) {
    const isOwn = isPaired(line) && hasSameReference(checked, line.row, line.posting);
    if (isOwn && line.row === expected) runs.at(-1)?.push(line);
    else if (isOwn) runs.push([line]);
    expected = isOwn ? following.get(line.row) : undefined;
  }
  // Where the file goes on, the line at a run's end may be an equal fare of the next import.
  const withoutEnds = (run: readonly BookLine[]): readonly BookLine[] => {
    const first = run[0];
    const last = run.at(-1);
    const from = first?.row === rows[0] ? 0 : run.findIndex(({ amount }) => amount !== first?.amount);
    const isAtEnd = last?.row === rows.at(-1) || last === inLog.at(-1);
    return run.slice(from, isAtEnd ? undefined : 1 + run.findLastIndex(({ amount }) => amount !== last?.amount));
  };
  return runs.filter((run) => countAmounts(run) >= beyondChance).map(withoutEnds);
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
