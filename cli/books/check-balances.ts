/**
 * Compares a bank's balances with those that the book would have after the import.
 *
 * Rule  the two change by the same amount on each day. They may differ by a constant, since a book can lack the account's earlier history
 */
import { readAmount, showAmount } from "../../sdk/decimals.ts";
import { visible } from "../print-data.ts";
import { isGone } from "../with-gateway.ts";
import { shiftDay } from "./days.ts";
import type { FileJob } from "./file-job.ts";
import { settlingMs } from "./limits.ts";
import { postingsOfAccount } from "./look-up.ts";
import { amountOf, type BankMatch, type BookLine, findMirrored, isRepeatedFile, isStanding } from "./match-bank.ts";
import { legsKey } from "./references.ts";
import type { RunningBalance } from "./sheet/bank-rows.ts";
import { addMistake, quoted } from "./sheet/mistakes.ts";
import type { CheckedPosting } from "./sheet/staging.ts";
import { skippedAtEdge } from "./warn-of-guesses.ts";

/** At the end of a day. `extra` are that day's lines in the book that the file lacks. */
type DayEnd = {
  readonly day: string;
  readonly inFile: bigint;
  readonly inBook: bigint;
  readonly extra: readonly BookLine[];
};

const yearMs = 366 * 86_400_000;

/** Adds a mistake to the job, or says how far the balances could be checked. True if they show that the paired rows are in the book. */
export async function checkBalances(job: FileJob, match: BankMatch, allowSimilar: boolean): Promise<boolean> {
  const { checked, mistakes } = job;
  const { balance } = checked;
  const ends = balance === undefined ? [] : dayEnds(job, match, balance.opening);
  const agrees = ({ inFile, inBook }: DayEnd): boolean => inFile === inBook;
  // A card payment can have a day of the previous export. The file's opening balance then includes later lines of the book.
  const agreesFrom = ends.findIndex(agrees);
  const agreesInEnd = agreesFrom >= 0 && ends.slice(agreesFrom).every(agrees);
  // Rows with the opposite sign also agree in the end if they add up to 0, as for a card that is paid off.
  const isProven = agreesInEnd && agreesFrom === 0;
  const mirrored = allowSimilar || isProven ? undefined : findMirrored(match);
  if (mirrored?.row !== undefined) {
    const flaw = `the book has this row with the opposite sign, as ${quoted(mirrored.posting.ref)}`;
    const remedy =
      "if it is a refund or another payment, add --allow-similar. Otherwise use the same --money-in as before, or first take the earlier import back with juno books undo";
    addMistake(mistakes, { line: mirrored.row.line, column: checked.referenceColumn, text: `${flaw}; ${remedy}` });
  } else if (balance === undefined)
    say(
      job,
      `The import could not check the balance of ${match.account}, since it reads no running balance in the file. Compare it with the bank's statement.`,
    );
  else if (agreesInEnd) say(job, describeAgreement(job, match, balance, ends));
  else await checkDifference(job, match, balance, ends);
  return agreesInEnd;
}

function say({ session }: FileJob, text: string): void {
  session.context.process.stderr.write(`${visible(text)}\n`);
}

/** Equal figures prove less if the import had to turn a sign or to leave out a line to get them. */
function describeAgreement(job: FileJob, match: BankMatch, balance: RunningBalance, ends: readonly DayEnd[]): string {
  const { checked } = job;
  const { account, lines } = match;
  if (balance.isTurned)
    return `The file's balances fit ${account} only with the opposite sign, as a card's debt does. Check the direction of one payment.`;
  const counted = new Set(ends.flatMap(({ extra }) => extra));
  const leftOut = lines.find((line) => line.row === undefined && isStanding(line) && !counted.has(line));
  const advice = `Compare ${account} with the bank's latest balance.`;
  if (leftOut !== undefined)
    return `The file's balances fit ${account} only without ${quoted(leftOut.posting.ref)}, which may be from later on ${checked.lastDay}. ${advice}`;
  if (skippedAtEdge(checked, match, "last").length > 0)
    return `The file's balances fit ${account}, but cannot show whether the file has all of ${checked.lastDay}.`;
  return `With these rows, ${account} agrees with the file's balances.`;
}

/** Warns of a difference that the book's earlier history can explain, and adds a mistake for any other. */
async function checkDifference(
  job: FileJob,
  match: BankMatch,
  balance: RunningBalance,
  ends: readonly DayEnd[],
): Promise<void> {
  const { book, mistakes } = job;
  const [first] = ends;
  if (first === undefined) throw new Error("assert: a file has a day");
  const show = (units: bigint): string => showAmount(units, book.decimals);
  const unchecked = `To import without this check, add --ignore ${balance.column.position + 1}`;
  if (balance.opening !== 0n && correctedOpening(job, match) === -balance.opening)
    return addMistake(mistakes, {
      line: match.rows[0]?.line ?? 1,
      column: balance.column,
      text: `${match.account} has ${show(-balance.opening)} before these rows, which fits the file only in the other direction; use the opposite --money-in, or correct the sign of the opening balance. ${unchecked}`,
    });
  const offsetOf = ({ inBook, inFile }: DayEnd): bigint => inBook - inFile;
  const startsWrong =
    offsetOf(first) !== 0n &&
    (meetsOnFirstDay(job, match, balance.opening) || (await wasProvisional(job, match, offsetOf(first))));
  const settled = (offsetOf(first) !== 0n && afterLateRows(match, balance, ends)) || first;
  const wrong = startsWrong ? first : ends.find((end) => end.day > settled.day && offsetOf(end) !== offsetOf(settled));
  const {
    day,
    inBook,
    inFile,
    extra: [extra],
  } = wrong ?? settled;
  const figures = `at the end of ${day}, ${match.account} would have ${show(inBook)}, but the file gives ${show(inFile)}`;
  if (wrong === undefined)
    return say(
      job,
      `warning: ${figures}. The difference is the same on all later days: the book lacks an opening balance or an earlier export, or has a wrong posting up to that day.`,
    );
  if (isRepeatedFile(job.checked, match))
    return say(job, `warning: ${figures}. The book has all these rows; a later export may have added a late one.`);
  const remedy =
    extra === undefined
      ? "export whole days, from an earlier day on, or enter the opening balance if the book lacks it"
      : `the file lacks the book's ${quoted(extra.posting.ref)} of ${extra.amount}. Reverse that posting if it is wrong or the bank has changed it, or else export whole days`;
  addMistake(mistakes, {
    line: match.rows.filter((row) => row.day >= day).reduce((a, b) => (b.day < a.day ? b : a)).line,
    column: balance.column,
    text: `${figures}; ${remedy}. ${unchecked}`,
  });
}

/** The last day of the previous export, if the file reaches back into its days only with new rows that the bank has booked late. */
function afterLateRows(
  { rows, matched }: BankMatch,
  { openingDay }: RunningBalance,
  ends: readonly DayEnd[],
): DayEnd | undefined {
  const last = ends.findLast(({ extra }) => extra.length > 0);
  if (last === undefined || rows.some(({ line, day }) => day <= last.day && matched.has(line))) return undefined;
  if (last.day <= openingDay) return last;
  // The order of the balances does not show a late row, so a new row with the amount of such a line may have moved instead.
  const amounts = new Set(ends.flatMap(({ extra }) => extra.map(({ amount }) => amount)));
  const mayHaveMoved = rows.some((row) => !matched.has(row.line) && amounts.has(amountOf(row)));
  return mayHaveMoved || last === ends.at(-1) ? undefined : last;
}

/** Adds a mistake if the first or the last row states the account's balance. Only the book shows this, if the file has just one such row. */
export async function checkOuterRows(job: FileJob, match: BankMatch): Promise<void> {
  const { balance, firstDay, lastDay, referenceColumn } = job.checked;
  const { rows, lines, matched, account } = match;
  // A running balance shows that these rows are payments, unless the first one raises it from 0.
  if (rows.length < 2 || (balance?.opening ?? 0n) !== 0n) return;
  const opening = correctedOpening(job, match);
  const extra = lines.filter((line) => line.row === undefined && isStanding(line) && line.posting.day === firstDay);
  const openings = [
    opening,
    opening +
      sumOf(
        job,
        extra.map(({ amount }) => amount),
      ),
  ].filter((units) => units !== 0n);
  const change = sumOf(job, rows.map(amountOf));
  for (const row of [rows[0], rows.at(-1)]) {
    if (row === undefined || matched.has(row.line)) continue;
    const units = sumOf(job, [amountOf(row)]);
    const others = change - units;
    const opens = row.day === firstDay && openings.includes(units);
    const closes = row.day === lastDay && balance === undefined && units !== 0n && openings.includes(units - others);
    if (!(opens || closes) || (balance === undefined && (await isRecurring(job, match, row)))) continue;
    addMistake(job.mistakes, {
      line: row.line,
      column: referenceColumn,
      text: `${amountOf(row)} is the balance that ${account} has without this row; if the row states that balance, delete it. If it is a payment, add --allow-repeats`,
    });
  }
}

/** True if another row has the same legs, or a posting of the year before the file does. */
async function isRecurring(job: FileJob, { account, rows }: BankMatch, row: CheckedPosting): Promise<boolean> {
  const legs = legsKey(row);
  if (rows.slice(1, -1).some((other) => legsKey(other) === legs)) return true;
  const to = job.checked.firstDay;
  try {
    for await (const { postings } of postingsOfAccount(job, account, { from: shiftDay(to, -yearMs), to }))
      if (postings.some(({ posting, isReversed }) => posting && !isReversed && legsKey(posting) === legs)) return true;
  } catch (error) {
    if (!isGone(error)) throw error;
  }
  return false;
}

function sumOf({ book }: FileJob, amounts: readonly string[]): bigint {
  return amounts.reduce((sum, amount) => sum + (readAmount(amount, book.decimals) ?? 0n), 0n);
}

/** A reversal that corrects an earlier posting counts from the start, since the bank has neither of them. */
function correctedOpening(job: FileJob, { opening, lines }: BankMatch): bigint {
  const within = new Set<string>();
  const corrections: string[] = [];
  for (const { posting, amount, row } of lines) {
    if (posting.reverses === null || within.has(posting.reverses)) within.add(posting.ref);
    else if (row === undefined) corrections.push(amount);
  }
  return opening + sumOf(job, corrections);
}

function dayEnds(job: FileJob, match: BankMatch, fileOpening: bigint): readonly DayEnd[] {
  const { rows, lines, matched } = match;
  const { lastDay } = job.checked;
  const rowsByDay = Map.groupBy(rows, ({ day }) => day);
  const cancelled = new Set<string | null>(
    matched
      .values()
      .filter(({ fate }) => !fate.isInEffect)
      .map(({ posting }) => posting.ref),
  );
  // If the book has all rows of the last day, its further lines may be from later on that day.
  const mayEndEarly = rowsByDay.get(lastDay)?.every(({ line }) => matched.has(line));
  const isExtra = (line: BookLine): boolean =>
    line.row === undefined && (isStanding(line) || cancelled.has(line.posting.reverses));
  const extraByDay = Map.groupBy(lines.filter(isExtra), ({ posting }) => posting.day);
  let inFile = fileOpening;
  let inBook = correctedOpening(job, match);
  return [...new Set([...rowsByDay.keys(), ...extraByDay.keys()])].sort().map((day) => {
    const change = sumOf(job, (rowsByDay.get(day) ?? []).map(amountOf));
    const mayBeLater = day === lastDay && mayEndEarly && (rowsByDay.size > 1 || inBook === inFile);
    const extra = (extraByDay.get(day) ?? []).filter((line) => !(mayBeLater && isStanding(line)));
    inFile += change;
    inBook +=
      change +
      sumOf(
        job,
        extra.map(({ amount }) => amount),
      );
    return { day, inFile, inBook, extra };
  });
}

/** True if the book has the file's opening balance at some point of the first day. Then it lacks no earlier history. */
function meetsOnFirstDay(job: FileJob, match: BankMatch, fileOpening: bigint): boolean {
  let balance = correctedOpening(job, match);
  for (const line of match.lines) {
    if (balance === fileOpening || line.posting.day !== job.checked.firstDay) break;
    if (isStanding(line)) balance += sumOf(job, [line.amount]);
  }
  return balance === fileOpening;
}

/** True if the difference is the amount of a new row, and the book has that amount shortly before the file begins. */
async function wasProvisional(
  { session, book, checked, plan }: FileJob,
  { account, rows, matched }: BankMatch,
  offset: bigint,
): Promise<boolean> {
  const amount = showAmount(offset, book.decimals);
  if (!plan.before.has(account) || !rows.some((row) => !matched.has(row.line) && amountOf(row) === amount))
    return false;
  const from = shiftDay(checked.firstDay, -settlingMs);
  try {
    const { lines } = await session.books.statement(book.name, account, {
      keeper: book.keeper,
      from,
      to: checked.firstDay,
    });
    return lines.some((line) => line.day < checked.firstDay && line.amount === amount);
  } catch (error) {
    if (isGone(error)) return false;
    throw error;
  }
}
