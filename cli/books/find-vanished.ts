/**
 * Finds the payments that only one of two overlapping exports has. Booking a pending payment can change its identifier, its day and its amount,
 * and the bank may cancel it.
 *
 * Rule  either export may be the older one: the book's, or the file
 */
import { dayMs } from "./days.ts";
import { settlingMs } from "./limits.ts";
import {
  amountOf,
  type BankMatch,
  type BookLine,
  beyondChance,
  countAmounts,
  hasSameIdentifier,
  isStanding,
  lastImportedDay,
  mayBeImported,
} from "./match-bank.ts";
import { isDerived, withoutRevision } from "./references.ts";
import type { CheckedFile } from "./sheet/check-file.ts";
import type { CheckedPosting } from "./sheet/staging.ts";
import { areOtherMemos } from "./similar.ts";

type Pairs = ReadonlyMap<CheckedPosting, BookLine>;

export type Vanished = {
  /** New rows, each with a line of its amount that the file lacks, on a day close to its own. */
  readonly moved: Pairs;
  /** The same for the others that have the line's text. */
  readonly changed: Pairs;
  /** The remaining lines that the file should have. */
  readonly lines: readonly BookLine[];
  /** The remaining new rows that the book should have. */
  readonly rows: readonly CheckedPosting[];
};

/** The closest days come first. */
const shiftsMs = Array.from({ length: settlingMs / dayMs }, (_, i) => (i + 1) * dayMs).flatMap((ms) => [ms, -ms]);

/** The rows that probably are a line of the book under a new identifier. Neither a cut nor a second card explains why the file lacks that line. */
export function findRebooked(checked: CheckedFile, match: BankMatch): Pairs {
  if (!match.lines.some((line) => hasSameIdentifier(checked, line))) return new Map();
  const vanished = lackingImports(match).filter(({ posting }) => !isDerived(withoutRevision(posting.ref)));
  const isCutOff = (line: BookLine): boolean => match.cutOff.has(line);
  const cutOffLast = vanished.toSorted((a, b) => Number(isCutOff(a)) - Number(isCutOff(b)));
  const pairs = pairAcrossDays(newRows(match), cutOffLast, "amount");
  const suggestsOtherCard = countAmounts(without(vanished, pairs.values())) >= beyondChance;
  return new Map(suggestsOtherCard ? [] : pairs.entries().filter(([, line]) => !isCutOff(line)));
}

/** `isProven` says that the file's balances fit the book, and so that the file lacks nothing. They cannot show that a row was cancelled later. */
export function findVanished(checked: CheckedFile, match: BankMatch, isProven: boolean): Vanished {
  const fresh = newRows(match);
  // A file that brings nothing new is often a page or an earlier export, which ends within its outer days.
  const isInner = ({ posting: { day } }: BookLine): boolean => checked.firstDay < day && day < checked.lastDay;
  const lacking = isProven ? [] : lackingImports(match).filter((line) => fresh.length > 0 || isInner(line));
  const shared = match.lines.filter((line) => line.row !== undefined && mayBeImported(match, line));
  const [firstShared] = shared.map(({ posting }) => posting.day).sort();
  // Without a shared row, the file may be from another card or statement.
  if (firstShared === undefined)
    return { moved: rareMoves(match, fresh, lacking), changed: new Map(), lines: [], rows: [] };

  const lastDay = lastImportedDay(match);
  const unlisted = lastDay < checked.lastDay ? [] : fresh.filter(({ day }) => firstShared <= day && day < lastDay);
  const pairBy = (likeness: Likeness, taken: Pairs): Pairs => {
    const within = pairAcrossDays(without(fresh, taken.keys()), without(lacking, taken.values()), likeness);
    const rest = without(unlisted, [...taken.keys(), ...within.keys()]);
    return new Map([...within, ...pairAcrossDays(rest, without(match.later, taken.values()), likeness)]);
  };
  const movedWithin = pairBy("amount", new Map());
  // The book's export should have had these rows. It may have had them on a day before the file begins.
  const late = isProven ? [] : without(fresh, movedWithin.keys()).filter(({ day }) => day < lastDay);
  const moved = new Map([...movedWithin, ...rareMoves(match, late, match.earlier)]);
  const changed = pairBy("memo", moved);
  return {
    moved,
    changed,
    lines: without(lacking, [...moved.values(), ...changed.values()]),
    rows: without(unlisted, [...moved.keys(), ...changed.keys()]),
  };
}

/** For lines that the file need not have. Only a row with a fitting text, and an amount that the file has once, is a sign then. */
function rareMoves(match: BankMatch, rows: readonly CheckedPosting[], lines: readonly BookLine[]): Pairs {
  const byAmount = Map.groupBy(match.rows, amountOf);
  const rare = rows.filter((row) => byAmount.get(amountOf(row))?.length === 1);
  const pairs = pairAcrossDays(rare, lines, "amount");
  return new Map(pairs.entries().filter(([row, { posting }]) => !areOtherMemos(row.memo, posting.memo)));
}

/** New rows that may be postings by hand of another day, as when a cheque is cleared. */
export function findCleared(match: BankMatch): Pairs {
  const byHand = lackingLines(match).filter((line) => !mayBeImported(match, line));
  return pairAcrossDays(newRows(match), byHand, "amount");
}

function newRows({ rows, matched }: BankMatch): readonly CheckedPosting[] {
  return rows.filter(({ line }) => !matched.has(line));
}

function lackingLines({ lines }: BankMatch): readonly BookLine[] {
  return lines.filter((line) => line.row === undefined && isStanding(line));
}

function lackingImports(match: BankMatch): readonly BookLine[] {
  return lackingLines(match).filter((line) => mayBeImported(match, line));
}

function without<Item>(items: readonly Item[], taken: Iterable<Item>): readonly Item[] {
  const gone = new Set(taken);
  return items.filter((item) => !gone.has(item));
}

type Likeness = "amount" | "memo";

function pairAcrossDays(rows: readonly CheckedPosting[], lines: readonly BookLine[], likeness: Likeness): Pairs {
  const pairs = new Map<CheckedPosting, BookLine>();
  if (lines.length === 0) return pairs;
  const free = Map.groupBy(rows, (row) => `${Date.parse(row.day)} ${likeness === "memo" ? row.memo : amountOf(row)}`);
  for (const line of lines) {
    const time = Date.parse(line.posting.day);
    const wanted = likeness === "memo" ? line.posting.memo : line.amount;
    if (wanted === "") continue;
    const row = [0, ...shiftsMs]
      .map((shiftMs) => free.get(`${time + shiftMs} ${wanted}`))
      .find((equal) => equal !== undefined && equal.length > 0)
      ?.pop();
    if (row !== undefined) pairs.set(row, line);
  }
  return pairs;
}
