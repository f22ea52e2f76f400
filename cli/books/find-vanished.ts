/** Finds the book's lines that an export should have, but lacks. Booking a pending payment can change its identifier, its day and its amount. */
import { settlingMs } from "./limits.ts";
import {
  amountOf,
  type BankMatch,
  type BookLine,
  beyondChance,
  countAmounts,
  hasSameIdentifier,
  isStanding,
  mayBeImported,
} from "./match-bank.ts";
import { isDerived, withoutRevision } from "./references.ts";
import type { CheckedFile } from "./sheet/check-file.ts";
import type { CheckedPosting } from "./sheet/staging.ts";

export type Vanished = {
  /** New rows that have the amount of a vanished line, on a day close to its own. */
  readonly rebooked: ReadonlyMap<CheckedPosting, BookLine>;
  /** The vanished lines without such a row. */
  readonly others: readonly BookLine[];
  /** True if these are so many that they are probably from another card or statement. */
  readonly suggestsOtherCard: boolean;
};

const dayMs = 86_400_000;
/** The closest days come first. */
const shiftsMs = Array.from({ length: settlingMs / dayMs }, (_, i) => (i + 1) * dayMs).flatMap((ms) => [ms, -ms]);

/** Finds nothing unless the file has new rows, and shares an identifier with the book. */
export function findVanished(checked: CheckedFile, match: BankMatch): Vanished {
  const overlaps = match.lines.some((line) => hasSameIdentifier(checked, line));
  const lacking = overlaps && match.matched.size < match.rows.length ? lackingLines(match) : [];
  const vanished = lacking.filter(
    (line) => mayBeImported(match, line) && !isDerived(withoutRevision(line.posting.ref)),
  );
  const rebooked = pairAcrossDays(match, vanished);
  const paired = new Set(rebooked.values());
  const others = vanished.filter((line) => !paired.has(line));
  return { rebooked, others, suggestsOtherCard: countAmounts(others) >= beyondChance };
}

/** New rows that may be postings by hand of another day, as when a cheque is cleared. */
export function findCleared(match: BankMatch): ReadonlyMap<CheckedPosting, BookLine> {
  return pairAcrossDays(
    match,
    lackingLines(match).filter((line) => !mayBeImported(match, line)),
  );
}

function lackingLines({ lines }: BankMatch): readonly BookLine[] {
  return lines.filter((line) => line.row === undefined && isStanding(line));
}

function pairAcrossDays({ rows, matched }: BankMatch, lines: readonly BookLine[]): Map<CheckedPosting, BookLine> {
  const pairs = new Map<CheckedPosting, BookLine>();
  if (lines.length === 0) return pairs;
  const fresh = Map.groupBy(
    rows.filter(({ line }) => !matched.has(line)),
    (row) => `${Date.parse(row.day)} ${amountOf(row)}`,
  );
  for (const line of lines) {
    const time = Date.parse(line.posting.day);
    const row = [0, ...shiftsMs]
      .map((shiftMs) => fresh.get(`${time + shiftMs} ${line.amount}`))
      .find((equal) => equal !== undefined && equal.length > 0)
      ?.pop();
    if (row !== undefined) pairs.set(row, line);
  }
  return pairs;
}
