/**
 * Finds the book's lines that an overlapping export may lack only because of where it was cut: within a day, or by the day of posting.
 * A new row with such a line's amount is no sign of a rebooking if that price recurs anyway.
 */
import { dayMs, msBetween } from "./days.ts";
import { settlingMs } from "./limits.ts";

/** `isShared` says that both the file and the book have it. */
export type Payment = { readonly day: string; readonly amount: string; readonly isShared: boolean };

export type Overlap = {
  readonly firstDay: string;
  readonly lastDay: string;
  /** True if the book's imports reach at least as far as the file. */
  readonly isOlder: boolean;
  readonly inFile: readonly Payment[];
  /** Includes those within `recurringMs` of the file's days. */
  readonly inBook: readonly Payment[];
};

/** Less than a month, so that a rebooked rent does not count as a recurring price. */
export const recurringMs: number = 21 * dayMs;

/** Returns a test for a line that the file lacks. */
export function cutOffTest({ firstDay, lastDay, isOlder, inFile, inBook }: Overlap): (line: Payment) => boolean {
  const rowsByAmount = Map.groupBy(inFile, ({ amount }) => amount);
  const linesByAmount = Map.groupBy(inBook, ({ amount }) => amount);
  // An account can have thousands of equal fares on a day.
  const answers = new Map<string, boolean>();
  return ({ day, amount }) => {
    const isAtEdge = msBetween(day, firstDay) <= settlingMs || (isOlder && msBetween(day, lastDay) <= settlingMs);
    if (!isAtEdge) return false;
    const near = (payments: readonly Payment[] = []): readonly Payment[] =>
      payments.filter((payment) => msBetween(day, payment.day) <= recurringMs);
    const key = `${day} ${amount}`;
    const answer = answers.get(key) ?? recurs(near(rowsByAmount.get(amount)), near(linesByAmount.get(amount)));
    answers.set(key, answer);
    return answer;
  };
}

/** For the payments of one amount. False if they may all be one day's purchase, such as two tickets, before and after its booking. */
function recurs(rows: readonly Payment[], lines: readonly Payment[]): boolean {
  const isPurchase = (payments: readonly Payment[]): boolean =>
    payments.every(({ day, isShared }) => !isShared && day === payments[0]?.day);
  return rows.length !== lines.length || !isPurchase(rows) || !isPurchase(lines);
}

/** A line's index in the log, and the line in the file of a row with its day and amount. */
export type Places = { readonly day: string; readonly index: number; readonly line: number };

/**
 * Returns a test for a line that the file lacks, and a new row of its day. If a cut explains them, the shared payments lie between the two.
 * A rebooked payment usually keeps its place among those.
 */
export function acrossTest(shared: readonly Places[]): (pair: Places) => boolean {
  const inLog = shared.toSorted((a, b) => a.index - b.index);
  // One export may list the newest payment first, and the other the oldest.
  const direction = (inLog[0]?.line ?? 0) > (inLog.at(-1)?.line ?? 0) ? -1 : 1;
  const byDay = Map.groupBy(inLog, ({ day }) => day);
  return ({ day, index, line }) => {
    // An export that is sorted by day shows the bank's order only within each day.
    const between = byDay.get(day) ?? inLog;
    const ends = [between[0], between.at(-1)].filter((end) => end !== undefined);
    const sidesOf = (end: Places): readonly number[] => [end.index - index, direction * (line - end.line)];
    return new Set(ends.flatMap(sidesOf).map(Math.sign)).size === 1;
  };
}
