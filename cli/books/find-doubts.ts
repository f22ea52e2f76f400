/**
 * The six rules that a bank's export has to meet before its new rows are posted. docs/books.md has them as a table.
 *
 * Rule  if the file and the book allow two readings, the import stops
 *
 * The rules rest on assumptions, which a file or a book can break:
 * - Rule 1: if most amounts are negative and no column of sides disagrees, a minus marks money that leaves the account
 *   (`hasBankSigns` in sheet/stage-rows.ts).
 * - A book does not record where a posting came from. A posting counts as imported if its legs and its reference look
 *   like those of an import (`originTest` in match-bank.ts).
 * - A pending payment settles within `settlingDays`, and keeps its amount or a word of its memo. A posting by hand
 *   reaches the bank within `clearingDays`.
 */
import { daysBetween, shiftDay } from "./days.ts";
import type { FileJob } from "./file-job.ts";
import { negated } from "./look-up.ts";
import {
  amountOf,
  type BankMatch,
  type BookLine,
  clearingDays,
  correctionsOf,
  hasDerivedReference,
  hasSameReference,
  isStanding,
  newRowsOf,
  type Surroundings,
  settlingDays,
  sumOf,
} from "./match-bank.ts";
import { spellingKey } from "./references.ts";
import type { CheckedFile } from "./sheet/check-file.ts";
import type { CheckedPosting } from "./sheet/staging.ts";

export type Pair = BookLine & { readonly row: CheckedPosting };

/** At the end of the file's last day, with its new rows. */
export type Balances = { readonly inFile: bigint; readonly inBook: bigint };

export type Doubts = {
  /** Rule 1. */
  readonly lacksDirection: boolean;
  /** Rule 2. */
  readonly differing: Balances | undefined;
  /** Rule 3: the imported lines that the file should have. */
  readonly lacking: readonly BookLine[];
  /** No doubt: the imported lines on the file's days that rule 3 counts as those of the neighbouring statement. */
  readonly neighbouring: readonly BookLine[];
  /** Rule 4: the new rows that the book may have dropped, because they are reversed or a newer export lacks them. */
  readonly outdated: readonly CheckedPosting[];
  /** Rule 5: the rows that may only be equal to their lines. */
  readonly unproven: readonly Pair[];
  /** Rule 6: the new rows that may be postings by hand. */
  readonly entered: readonly Twins[];
  /** Rule 6 for the counterparts: the new rows that may be transfers of which the book has the other side. */
  readonly received: readonly Twins[];
};

/** A new row, and the lines of which it may be a repeat. */
export type Twins = { readonly row: CheckedPosting; readonly lines: readonly BookLine[] };

/** The file next to the book. */
type Facts = Surroundings & {
  readonly checked: CheckedFile;
  readonly lines: readonly BookLine[];
  readonly fresh: readonly CheckedPosting[];
  /** The pairs with an imported line. A posting by hand shows no overlap. */
  readonly shared: readonly Pair[];
  /** How far the book's imports reach; empty if they end before the file begins. */
  readonly lastImported: string;
  /** The first day of which the file has all payments. For a card's statement, that is its first day of posting. */
  readonly coveredFrom: string;
};

/** A word in fewer different memos may be a shop's name, even if most rows of a short file have it. */
const stockMemosMin = 5;

export function pairsOf({ lines }: BankMatch): readonly Pair[] {
  return lines.filter((line): line is Pair => line.row !== undefined);
}

function hasSameIdentifier(checked: CheckedFile, { row, posting }: Pair): boolean {
  return checked.hasIdentifiers && hasSameReference(checked, row, posting);
}

/** Undefined if the file has no running balance. */
export function balancesOf(job: FileJob, match: BankMatch, { later }: Surroundings): Balances | undefined {
  const { balance } = job.checked;
  if (balance === undefined) return undefined;
  // The bank still lists a paired posting, so its later reversal is no correction.
  const corrections = correctionsOf([...pairsOf(match), ...later]);
  return {
    inFile: balance.opening + sumOf(job, match.rows),
    inBook: match.opening + sumOf(job, [...match.lines, ...corrections, ...newRowsOf(match)]),
  };
}

/** With `allowSimilar`, the user has answered rules 3, 4 and 6. */
export function findDoubts(job: FileJob, match: BankMatch, around: Surroundings, allowSimilar: boolean): Doubts {
  const { checked } = job;
  const facts = factsOf(checked, match, around);
  const balances = balancesOf(job, match, around);
  const agrees = balances !== undefined && balances.inBook === balances.inFile;
  // Later exports may have added to the days of such a file, and it changes nothing.
  const isOldRepeat = facts.fresh.length === 0 && facts.lastImported > checked.lastDay;
  const differing = agrees || isOldRepeat || isFirstFile(job, match, around) ? undefined : balances;
  const unlisted = allowSimilar || isOldRepeat ? [] : findUnlisted(facts);
  const overlaps = mayOverlap(facts, unlisted);
  const unnamed = facts.shared.filter((pair) => !hasSameIdentifier(checked, pair));
  const fitsAsNew = differing !== undefined && differing.inFile - differing.inBook === sumOf(job, unnamed);
  return {
    lacksDirection: !(
      checked.showsDirection ||
      (agrees && checked.balance?.opening !== 0n) ||
      sharesDirection(match, facts)
    ),
    differing,
    // Balances say nothing about lines that add up to 0, as on a card that is paid off.
    lacking: !overlaps || (agrees && sumOf(job, unlisted) !== 0n) ? [] : unlisted,
    neighbouring: overlaps ? [] : unlisted,
    outdated: allowSimilar ? [] : findOutdated(match, facts),
    unproven: agrees ? [] : fitsAsNew ? unnamed : findUnproven(facts, unnamed),
    entered: allowSimilar ? [] : findEntered(facts, agrees),
    received: allowSimilar ? [] : findReceived(match, facts),
  };
}

function factsOf(checked: CheckedFile, match: BankMatch, around: Surroundings): Facts {
  const { lines } = match;
  const shared = pairsOf(match).filter((pair) => pair.origin !== "hand" || hasSameIdentifier(checked, pair));
  const imported = [...lines, ...around.later].filter(isImported);
  const firstPosted = checked.postedOn.values().reduce((first, day) => (day < first ? day : first), "9999");
  return {
    ...around,
    checked,
    lines,
    fresh: newRowsOf(match),
    shared,
    lastImported: latest(imported.map(({ posting }) => posting.day)),
    coveredFrom: checked.postedOn.size === 0 ? checked.firstDay : firstPosted,
  };
}

function latest(days: readonly string[]): string {
  return days.reduce((last, day) => (day > last ? day : last), "");
}

/** True if the account has nothing but rows of this file. Its difference is then exactly the file's opening balance. */
function isFirstFile(job: FileJob, match: BankMatch, { earlier }: Surroundings): boolean {
  if (match.opening !== 0n || earlier.some(isStanding)) return false;
  const standing = match.lines.filter(isStanding);
  const balance = job.plan.before.get(match.account) ?? 0n;
  return standing.every(({ row }) => row !== undefined) && balance === sumOf(job, standing);
}

/** True if a row that the book has would not pair up in the other direction, as a charge and its refund on one day do. */
function sharesDirection(match: BankMatch, { checked, lines, fresh }: Facts): boolean {
  const listed = lines.filter((line) => line.row !== undefined || isStanding(line));
  const payments = new Set([
    ...listed.map(({ posting, amount }) => `${posting.day} ${amount}`),
    ...fresh.map((row) => `${row.day} ${amountOf(row)}`),
  ]);
  return pairsOf(match).some((pair) => {
    const { row, amount, origin } = pair;
    if (hasSameIdentifier(checked, pair)) return amount !== negated(amount);
    // People repay a card's large charge on the same day.
    const mayRepayCharge = origin !== "import" && !amount.startsWith("-");
    return !mayRepayCharge && !payments.has(`${row.day} ${negated(amount)}`);
  });
}

function findUnlisted(facts: Facts): readonly BookLine[] {
  const { checked, lines, fresh, lastImported, coveredFrom } = facts;
  const { firstDay } = checked;
  // The payments of that day were no longer pending when the book got them.
  const mayBeginLate = lastImported >= shiftDay(firstDay, settlingDays) && fresh.every(({ day }) => day > firstDay);
  const from = latest([coveredFrom, shiftDay(firstDay, mayBeginLate ? 1 : 0)]);
  return lines.filter((line) => line.row === undefined && isImported(line) && line.posting.day >= from);
}

function isImported(line: BookLine): boolean {
  return isStanding(line) && line.origin !== "hand";
}

/**
 * A card's statements are cut by the day of posting, so a purchase that is booked late has a day of the previous statement.
 * False if the file meets the export of the `unlisted` lines only in this way: for at most `settlingDays`, and with no payment in common.
 */
function mayOverlap(facts: Facts, unlisted: readonly BookLine[]): boolean {
  const { checked, fresh, shared, lastImported } = facts;
  const { firstDay, lastDay, balance, postedOn } = checked;
  const firstUnlisted = unlisted[0]?.posting.day ?? firstDay;
  const lastUnlisted = unlisted.at(-1)?.posting.day ?? lastDay;
  const isNewer = lastImported <= lastDay;
  const common = isNewer ? { from: firstDay, to: lastUnlisted } : { from: firstUnlisted, to: lastDay };
  const hasOwnDays = firstDay < common.from || common.to < lastDay;
  const statesItsPeriod = balance !== undefined || (isNewer && postedOn.size > 0);
  if (statesItsPeriod || !hasOwnDays || daysBetween(common.from, common.to) > settlingDays) return true;
  const rows = fresh.filter(({ day }) => common.from <= day && day <= common.to);
  if (shared.length === 0) return mayBeImported(facts, rows, unlisted);
  // If such a statement is imported again, the book has its rows from the first time, after the unlisted lines.
  const newestIndex = unlisted.reduce((newest, { posting }) => Math.max(newest, posting.index), 0);
  const isRepeat = fresh.length === 0 && shared.every(({ posting }) => posting.index > newestIndex);
  return !(isRepeat && firstDay < firstUnlisted);
}

/**
 * True if a new row may be an imported payment with another identifier, sign, day, amount or text. A pending payment
 * changes within `settlingDays`, and keeps its amount or a word of its memo. `common` are the rows of the common days.
 */
function mayBeImported(facts: Facts, common: readonly CheckedPosting[], unlisted: readonly BookLine[]): boolean {
  const { earlier, lines, later, fresh } = facts;
  const imported = [...earlier, ...lines, ...later].filter(isImported);
  const stock = stockWordsOf(fresh);
  const byAmount: Marks = (_, amount) => [amount.replace("-", "")];
  const byWord: Marks = (memo) => [...wordsOf(memo).difference(stock)];
  // A memo without a word of its own fits any other.
  const byBlank: Marks = (memo, amount) => (byWord(memo, amount).length === 0 ? [""] : []);
  const byAny: Marks = () => [""];
  return (
    shareMark(imported, byAmount, common, byAmount) ||
    shareMark(unlisted, byAmount, fresh, byAmount) ||
    shareMark(unlisted, byWord, fresh, byWord) ||
    shareMark(unlisted, byBlank, fresh, byAny) ||
    shareMark(unlisted, byAny, fresh, byBlank)
  );
}

type Marks = (memo: string, amount: string) => readonly string[];

/** True if a line and a row have the same mark within `settlingDays`. */
function shareMark(lines: readonly BookLine[], ofLine: Marks, rows: readonly CheckedPosting[], ofRow: Marks): boolean {
  const marks = new Set(
    lines.flatMap(({ posting, amount }) => ofLine(posting.memo, amount).map((mark) => `${posting.day} ${mark}`)),
  );
  const shifts = Array.from({ length: 2 * settlingDays + 1 }, (_, i) => i - settlingDays);
  return (
    marks.size > 0 &&
    rows.some((row) =>
      ofRow(row.memo, amountOf(row)).some((mark) =>
        shifts.some((days) => marks.has(`${shiftDay(row.day, days)} ${mark}`)),
      ),
    )
  );
}

function wordsOf(memo: string): ReadonlySet<string> {
  return new Set(spellingKey(memo).match(/\p{L}{2,}/gu));
}

/** The words that the bank puts into most memos, such as "Card payment". */
function stockWordsOf(rows: readonly CheckedPosting[]): ReadonlySet<string> {
  const memos = new Set(rows.map(({ memo }) => [...wordsOf(memo)].join(" ")));
  const byWord = Map.groupBy(
    [...memos].flatMap((memo) => memo.split(" ")),
    (word) => word,
  );
  const isStock = ({ length }: readonly string[]): boolean => length >= stockMemosMin && 2 * length > memos.size;
  return new Set(byWord.keys().filter((word) => isStock(byWord.get(word) ?? [])));
}

function findOutdated({ revived }: BankMatch, facts: Facts): readonly CheckedPosting[] {
  const passedOver = new Set(findPassedOver(facts));
  return facts.fresh.filter((row) => revived.has(row.line) || passedOver.has(row));
}

/** The new rows that a newer export should have brought. */
function findPassedOver({ checked, fresh, shared, lastImported }: Facts): readonly CheckedPosting[] {
  const [firstShared] = shared;
  if (firstShared === undefined || lastImported < checked.lastDay) return [];
  const between = fresh.filter(({ day }) => firstShared.posting.day <= day && day < lastImported);
  // Either export may be the older one. If the book has just the file's first rows, an import of it was interrupted.
  const isResumed = lastImported === checked.lastDay && shared.every(({ row }) => row.line < (fresh[0]?.line ?? 0));
  return isResumed ? [] : between;
}

/** `unnamed` are the shared rows that no identifier proves. A derived reference proves nothing: two equal fares of one day get the same one. */
function findUnproven(facts: Facts, unnamed: readonly Pair[]): readonly Pair[] {
  const { checked, fresh, shared, lastImported, coveredFrom } = facts;
  const isCovered = ({ row }: Pair): boolean => fresh.length === 0 || row.day >= coveredFrom;
  const covered = shared.filter(isCovered);
  if (unnamed.length === 0 || !showsOverlap(checked, covered)) return unnamed;
  // A row of an earlier day is in the book only if the bank has posted it before the book's export ended.
  const reached = latest([lastImported, ...covered.map(({ row }) => checked.postedOn.get(row.line) ?? "")]);
  return unnamed.filter((pair) => !isCovered(pair) && (checked.postedOn.get(pair.row.line) ?? reached) >= reached);
}

function showsOverlap(checked: CheckedFile, pairs: readonly Pair[]): boolean {
  const hasSameText = ({ row, posting }: Pair): boolean =>
    hasSameReference(checked, row, posting) || (row.memo === posting.memo && [row, posting].some(hasDerivedReference));
  return (
    new Set(pairs.map(({ row }) => row.day)).size > 1 ||
    pairs.some((pair) => hasSameIdentifier(checked, pair)) ||
    new Set(pairs.filter(hasSameText).map(amountOf)).size > 1
  );
}

/** Balances that agree include all postings by hand up to the file's last day, but none of the later ones. */
function findEntered({ earlier, lines, later, fresh }: Facts, agrees: boolean): Doubts["entered"] {
  const onFileDays = new Set(lines);
  const byHand = (agrees ? later : [...earlier, ...lines, ...later]).filter(
    (line) => line.row === undefined && isStanding(line) && line.origin !== "import",
  );
  const byAmount = Map.groupBy(byHand, amountOf);
  const linesOf = (row: CheckedPosting): readonly BookLine[] =>
    (byAmount.get(amountOf(row)) ?? []).filter(
      (line) => onFileDays.has(line) || daysBetween(line.posting.day, row.day) <= clearingDays,
    );
  return fresh.map((row) => ({ row, lines: linesOf(row) })).filter(({ lines }) => lines.length > 0);
}

/** The file's balances say nothing about its counterparts. */
function findReceived({ account }: BankMatch, { opposite, fresh }: Facts): readonly Twins[] {
  const unlinked = opposite.filter((line) => isStanding(line) && line.posting.legs[1]?.account !== account);
  const byLeg = Map.groupBy(unlinked, ({ amount, posting }) => `${amount} ${posting.legs[0]?.account}`);
  const linesOf = ({ legs, day }: CheckedPosting): readonly BookLine[] =>
    legs
      .slice(1)
      .flatMap((leg) => byLeg.get(`${leg.amount} ${leg.account}`) ?? [])
      .filter(({ posting }) => daysBetween(posting.day, day) <= settlingDays);
  return fresh.map((row) => ({ row, lines: linesOf(row) })).filter(({ lines }) => lines.length > 0);
}
