/** Names the rows of a bank's export that the files do not decide, but that are too common to stop an import. */
import { visible } from "../print-data.ts";
import type { FileJob } from "./file-job.ts";
import { findCleared, findVanished } from "./find-vanished.ts";
import {
  type BankMatch,
  type BookLine,
  beyondChance,
  countAmounts,
  hasSameIdentifier,
  isRepeatedFile,
  mayBeImported,
} from "./match-bank.ts";
import type { CheckedFile } from "./sheet/check-file.ts";
import { quoted } from "./sheet/mistakes.ts";
import type { CheckedPosting } from "./sheet/staging.ts";

/** `isProven` says that the file's balances fit the book. That decides its first day, but only later balances could decide its last. */
export function warnOfGuesses({ checked, session }: FileJob, match: BankMatch, isProven: boolean): void {
  const warn = (text: string): void =>
    void session.context.process.stderr.write(
      `${visible(`warning: ${text}. Compare ${match.account} with the bank's latest balance.`)}\n`,
    );
  const atEnd = new Set(skippedAtEdge(checked, match, "last"));
  const atStart = isProven ? [] : skippedAtEdge(checked, match, "first");
  for (const line of new Set([...atStart, ...atEnd]))
    warn(
      `line ${line.row?.line} is taken for the book's ${quoted(line.posting.ref)}, but may be another payment if the file ${atEnd.has(line) ? "ends" : "begins"} within that day`,
    );
  if (isProven) return;
  const { rebooked, others, suggestsOtherCard } = findVanished(checked, match);
  for (const [row, line] of [...rebooked, ...findCleared(match)])
    warn(`line ${row.line} counts as new, but may be the book's ${describe(line)}, which the file lacks`);
  const [first] = others;
  if (first === undefined) return;
  const lacking = suggestsOtherCard
    ? `${others.length} of the book's payments, such as ${describe(first)}`
    : `the book's ${others.map(describe).join(", ")}`;
  warn(`the file lacks ${lacking}. If the bank has cancelled or changed a payment, reverse its posting`);
}

function describe({ posting }: BookLine): string {
  return `${quoted(posting.ref)} of ${posting.day}`;
}

/** The lines for which rows of the first or last day are skipped, unless the overlap is shown. A page may end between two equal fares. */
export function skippedAtEdge(checked: CheckedFile, match: BankMatch, edge: "first" | "last"): readonly BookLine[] {
  if (isRepeatedFile(checked, match)) return [];
  const byDay = [...Map.groupBy(match.rows, ({ day }) => day)].sort(([a], [b]) => (a < b ? -1 : 1));
  const [outer = [], ...inner] = (edge === "first" ? byDay : byDay.reverse()).map(([, rows]) => rows);
  const importedOf = (rows: readonly CheckedPosting[]): readonly BookLine[] =>
    rows
      .map(({ line }) => match.matched.get(line))
      .filter((line) => line !== undefined)
      .filter((line) => mayBeImported(match, line));
  const firstNew = inner.findIndex((rows) => rows.some(({ line }) => !match.matched.has(line)));
  const adjoining = importedOf(inner.slice(0, firstNew < 0 ? undefined : firstNew).flat());
  const skipped = importedOf(outer);
  if (countAmounts([...skipped, ...adjoining]) >= (adjoining.length > 0 ? 2 : beyondChance)) return [];
  return skipped.filter((line) => !hasSameIdentifier(checked, line));
}
