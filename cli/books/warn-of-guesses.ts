/** Names the rows of a bank's export that the files do not decide, but that are too common to stop an import. */
import { commandLine } from "../../config/juno-command.ts";
import { visible } from "../print-data.ts";
import { type FileJob, wordsOf } from "./file-job.ts";
import { findCleared, findVanished } from "./find-vanished.ts";
import {
  type BankMatch,
  type BookLine,
  beyondChance,
  countAmounts,
  hasSameIdentifier,
  isRepeatedFile,
  lastImportedDay,
  mayBeImported,
} from "./match-bank.ts";
import type { CheckedFile } from "./sheet/check-file.ts";
import { quoted } from "./sheet/mistakes.ts";
import type { CheckedPosting } from "./sheet/staging.ts";

/** A payment that the book has after the import. */
type Posted = Pick<CheckedPosting, "ref" | "day">;

/** `reversible` is the posting to reverse if the import has guessed wrongly. */
type Guess = { readonly text: string; readonly reversible?: Posted };

/** Of the payments in one warning. */
const listedMax = 10;

/**
 * `isProven` says that the file's balances fit the book. That decides its first day, but only later balances could decide its last.
 * `refs` has the references that the rows get, by their lines.
 */
export function warnOfGuesses(
  job: FileJob,
  match: BankMatch,
  isProven: boolean,
  refs: ReadonlyMap<number, string>,
): void {
  const { checked, session } = job;
  const atEnd = new Set(skippedAtEdge(checked, match, "last"));
  const atStart = isProven ? [] : skippedAtEdge(checked, match, "first");
  const skipped = [...new Set([...atStart, ...atEnd])].map(
    (line): Guess => ({
      text: `line ${line.row?.line} is taken for the book's ${quoted(line.posting.ref)}, but may be another payment if the file ${atEnd.has(line) ? "ends" : "begins"} within that day`,
    }),
  );
  const postedOf = ({ line, ref, day }: CheckedPosting): Posted => ({ ref: refs.get(line) ?? ref, day });
  for (const { text, reversible } of [...skipped, ...guessesOfVanished(checked, match, isProven, postedOf)]) {
    const remedy =
      reversible === undefined ? "" : ` If it disagrees, run after the import: ${reversingCommand(job, reversible)}`;
    const warning = `warning: ${text}. Compare ${match.account} with the bank's latest balance.${remedy}`;
    session.context.process.stderr.write(`${visible(warning)}\n`);
  }
}

function guessesOfVanished(
  checked: CheckedFile,
  match: BankMatch,
  isProven: boolean,
  postedOf: (row: CheckedPosting) => Posted,
): readonly Guess[] {
  const { moved, changed, lines, rows } = findVanished(checked, match, isProven);
  const lastDay = lastImportedDay(match);
  // The older export has the pending payment. If both end on one day, that is probably the earlier of the two.
  const pendingOf = (row: CheckedPosting, { posting }: BookLine): Posted =>
    lastDay > checked.lastDay || (lastDay === checked.lastDay && row.day < posting.day) ? postedOf(row) : posting;
  const mayBe = (row: CheckedPosting, line: BookLine): string =>
    `line ${row.line} counts as new, but may be the book's ${describe(line)}, which the file lacks`;
  const cancelled = "The bank may have cancelled or changed";
  return [
    ...[...moved].map(([row, line]) => ({ text: mayBe(row, line), reversible: pendingOf(row, line) })),
    ...[...(isProven ? [] : findCleared(match))].map(([row, line]) => ({
      text: mayBe(row, line),
      reversible: postedOf(row),
    })),
    ...[...changed].map(([row, line]) => ({
      text: `the file lacks the book's ${describe(line)}, and line ${row.line} may be that payment with another amount`,
      reversible: pendingOf(row, line),
    })),
    ...listed(
      lines.map((line) => ({ name: describe(line), posted: line.posting })),
      (name) => `the file lacks the book's ${name}. ${cancelled} it`,
      (names) =>
        `the file lacks ${lines.length} of the book's payments: ${names}. ${cancelled} some, such as the first`,
    ),
    ...listed(
      rows.map((row) => ({ name: `line ${row.line}`, posted: postedOf(row) })),
      (name) => `${name} is new, although an overlapping export has brought later payments. ${cancelled} it`,
      (names) =>
        `${rows.length} rows are new, although an overlapping export has brought later payments: ${names}. ${cancelled} some, such as the first`,
    ),
  ];
}

/** Many payments share one warning, since they are probably from a second card. The latest come first, as those may have been pending. */
function listed(
  payments: readonly { readonly name: string; readonly posted: Posted }[],
  textOfOne: (name: string) => string,
  textOfMany: (names: string) => string,
): readonly Guess[] {
  const latestFirst = payments.toSorted((a, b) => Date.parse(b.posted.day) - Date.parse(a.posted.day));
  const [latest] = latestFirst;
  if (latest === undefined || payments.length < beyondChance)
    return payments.map(({ name, posted }) => ({ text: textOfOne(name), reversible: posted }));
  const names = latestFirst.slice(0, listedMax).map(({ name }) => name);
  const more = payments.length > listedMax ? ", …" : "";
  return [{ text: textOfMany(names.join(", ") + more), reversible: latest.posted }];
}

function describe({ posting, amount }: BookLine): string {
  const memo = posting.memo === "" ? "" : `${quoted(posting.memo)}, `;
  return `${quoted(posting.ref)} of ${posting.day} (${memo}${amount})`;
}

/** A reversal on the posting's own day restores past balances too. */
function reversingCommand({ book, session }: FileJob, { ref, day }: Posted): string {
  const { dir, gateway, tokenFile, ca, keeper, client, config, viaGateway } = session.flags;
  const openDay = day > (book.closed ?? "") ? day : undefined;
  const flags = wordsOf({ day: openDay, dir, gateway, tokenFile, ca, keeper, client, config, viaGateway });
  const names = [book.name, ref];
  // A bank's identifier may look like a flag.
  const words = names.some((name) => name.startsWith("-")) ? [...flags, "--", ...names] : [...names, ...flags];
  return commandLine("books", "reverse", ...words);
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
