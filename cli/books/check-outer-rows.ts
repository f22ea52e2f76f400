/** Finds a first or last row of a bank's export that states the account's balance. Only the book shows this, if the file has just one such row. */
import type { FileJob } from "./file-job.ts";
import { amountOf, type BankMatch, correctionsOf, isStanding, sumOf } from "./match-bank.ts";
import { addMistake } from "./sheet/mistakes.ts";

/** Adds a mistake for each such row. */
export function checkOuterRows(job: FileJob, match: BankMatch): void {
  const { balance, firstDay, lastDay, referenceColumn } = job.checked;
  const { rows, lines, matched, account } = match;
  // A running balance shows that these rows are payments, unless the first one raises it from 0.
  if (rows.length < 2 || (balance?.opening ?? 0n) !== 0n) return;
  const opening = match.opening + sumOf(job, correctionsOf(lines));
  const extra = lines.filter((line) => line.row === undefined && isStanding(line) && line.posting.day === firstDay);
  const openings = [opening, opening + sumOf(job, extra)].filter((units) => units !== 0n);
  const change = sumOf(job, rows);
  for (const row of [rows[0], rows.at(-1)]) {
    if (row === undefined || matched.has(row.line)) continue;
    const units = sumOf(job, [row]);
    const others = change - units;
    const opens = row.day === firstDay && openings.includes(units);
    const closes = row.day === lastDay && balance === undefined && units !== 0n && openings.includes(units - others);
    if (!(opens || closes)) continue;
    addMistake(job.mistakes, {
      line: row.line,
      column: referenceColumn,
      text: `${amountOf(row)} is the balance that ${account} has without this row; if the row states that balance, delete it. If it is a payment, add --allow-repeats`,
    });
  }
}
