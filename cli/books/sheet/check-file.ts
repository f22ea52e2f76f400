/** Reads and checks a whole file of postings, before anything is sent. */
import { createReadStream } from "node:fs";
import { isDeepStrictEqual } from "node:util";
import { unreadable } from "../../../config/files/because.ts";
import { journalTitles } from "../../../gateway/replica/books/books-csv.ts";
import { resultCodeOf } from "../../../ledger/sqlite.ts";
import type { Book } from "../../../sdk/types.ts";
import { visible } from "../../print-data.ts";
import { Stop } from "../../stop.ts";
import { spellingKey } from "../references.ts";
import { currencyOf, type DecimalMark } from "./amounts.ts";
import { checkPostings, type Totals } from "./check-postings.ts";
import { hasFreeText, moneyInByTitles, positionsOf } from "./columns.ts";
import { decoded, encodingOf } from "./decode.ts";
import { askDirection, namedDirection } from "./find-sides.ts";
import {
  addMistake,
  type Column,
  type Mistake,
  type Mistakes,
  quoted,
  showMistake,
  showMistakes,
  Unreadable,
} from "./mistakes.ts";
import { type FileOptions, withFlags } from "./options.ts";
import { flawOfAccount } from "./read-row.ts";
import { findTable } from "./read-table.ts";
import { readingsOf } from "./readings.ts";
import { isRefusedFile } from "./refused-file.ts";
import { type Sheet, stageRows } from "./stage-rows.ts";
import type { Staging } from "./staging.ts";

/** `accounts` are the names that the book has already. */
export type Target = Pick<Book, "code" | "decimals"> & { readonly accounts: readonly string[] };

/** `notes` say how the file was read, where the user might expect something else. */
export type CheckedFile = Totals & {
  readonly mark: DecimalMark;
  readonly notes: readonly string[];
  /** Number, title and meaning of each column. */
  readonly readings: readonly (readonly string[])[];
  /** `made`: derived from the rows' contents. */
  readonly references: "given" | "made";
  /** The one account that the file is about. */
  readonly account: string | undefined;
  /** True if a flag or the file itself says which way the money goes. */
  readonly showsDirection: boolean;
  /** In a file about one account: true if an amount has a minus. */
  readonly hasSigns: boolean;
  /** The opposite account of the rows that name none. */
  readonly counterpart: string | undefined;
  /** True if a column gives each posting a reference that no other file uses for another one. */
  readonly hasIdentifiers: boolean;
  /** Where to report a mistake of a whole posting. */
  readonly referenceColumn: Column | undefined;
};

const accountFlags = ["account", "counterpart", "split"] as const;

/** Throws `Stop` if flags contradict each other. Names get the form that they would have in a cell. */
function checkedOptions(options: FileOptions): FileOptions {
  const { account, counterpart, moneyIn, moneyOut, column = [] } = options;
  const hasCounterpart = counterpart !== undefined || column.some((one) => one.counterpart !== undefined);
  if (account === undefined && (hasCounterpart || (moneyIn ?? moneyOut) !== undefined))
    throw new Stop(
      "a counterpart, --money-in and --money-out are for a file about one account; name that with --account",
    );
  const twice = moneyOut?.split(",").find((value) => namedDirection(options, value) === 1);
  if (twice !== undefined)
    throw new Stop(visible(`--money-in and --money-out both have ${quoted(twice)}; remove it from one`));
  if (account !== undefined && (!hasCounterpart || counterpart === account))
    throw new Stop(
      "--account needs another account for the opposite legs; add --counterpart NAME, or --column counterpart=TITLE",
    );
  const names = accountFlags.flatMap((flag) =>
    options[flag] === undefined ? [] : [[flag, options[flag].trim().normalize("NFC")]],
  );
  return { ...options, ...Object.fromEntries(names) };
}

/**
 * Leaves the postings in `staging`. Throws `Stop` with all mistakes and all missing flags. The file `-` is the standard input.
 * `previewWith` gives the user's command line with other flags, and with `--check`.
 */
export async function checkFile(
  staging: Staging,
  file: string,
  target: Target,
  given: FileOptions,
  previewWith: (options: FileOptions) => string,
): Promise<CheckedFile> {
  await copyFile(staging, file);
  let attempt = await attemptWith(staging, target, given);
  if (attempt.checked !== undefined && attempt.mistakes.count === 0) return attempt.checked;
  // An undo that lacks flags gets the questions that its import has got.
  const { isUndo, ...options } = given;
  if (isUndo) attempt = await attemptWith(staging, target, options);
  if (attempt.checked !== undefined && attempt.mistakes.count === 0) return attempt.checked;
  // One missing flag hides the next, so the file is read again with each proposal. Nothing that is read so is imported.
  const questions: Mistake[] = [];
  let proposed = options;
  for (;;) {
    const question = nextQuestion(attempt, questions);
    if (question?.proposal === undefined) break;
    questions.push(question);
    proposed = withFlags(proposed, question.proposal);
    attempt = await attemptWith(staging, target, proposed);
  }
  if (questions.length === 0) throw new Stop(showMistakes(file, attempt.mistakes));
  const { opposite } = questions.findLast((question) => question.opposite !== undefined) ?? {};
  const balance = opposite && attempt.checked?.balance;
  if (opposite !== undefined && balance?.isDebt) proposed = withFlags(proposed, opposite);
  const lines = [
    ...questions.map((question) => showMistake(file, question)),
    ...(attempt.mistakes.count === 0
      ? ["Nothing was sent."]
      : ["With the flags below, these mistakes remain:", showMistakes(file, attempt.mistakes)]),
    ...(balance === undefined
      ? []
      : [
          `Below, money comes in if it raises ${quoted(balance.column.title)}. If that column is a debt, as on a card, choose the other direction.`,
        ]),
    "This command has one possible answer to each question, which may be wrong, so it only shows the result. Compare its columns and totals with the file, change the flags that do not fit, and only then remove --check:",
    `  ${visible(previewWith(proposed))}`,
  ];
  throw new Stop(lines.join("\n"));
}

type Attempt = { readonly checked: CheckedFile | undefined; readonly mistakes: Mistakes };

async function attemptWith(staging: Staging, target: Target, options: FileOptions): Promise<Attempt> {
  const mistakes: Mistakes = { first: [], count: 0 };
  staging.clear();
  try {
    return { checked: await checkCopy(staging, mistakes, target, checkedOptions(options)), mistakes };
  } catch (error) {
    if (!(error instanceof Unreadable)) throw error;
    addMistake(mistakes, error.mistake);
    return { checked: undefined, mistakes };
  }
}

/** The book may show the direction, so that is asked here only if the import stops for other flags anyway. */
function nextQuestion({ checked, mistakes }: Attempt, asked: readonly Mistake[]): Mistake | undefined {
  const isNew = ({ proposal }: Mistake): boolean =>
    proposal !== undefined && !asked.some((earlier) => isDeepStrictEqual(earlier.proposal, proposal));
  const question = mistakes.first.find(isNew);
  if (question !== undefined || asked.length === 0) return question;
  if (checked?.account === undefined || checked.showsDirection) return undefined;
  const text = `the file does not show which way the money goes. ${askDirection(checked.account, checked.hasSigns)}`;
  return { line: 1, text, proposal: { moneyIn: "positive" }, opposite: { moneyIn: "negative" } };
}

async function copyFile(staging: Staging, file: string): Promise<void> {
  try {
    for await (const piece of file === "-" ? process.stdin : createReadStream(file)) staging.addBytes(piece);
  } catch (error) {
    throw resultCodeOf(error) === undefined ? new Stop(unreadable(error, file, "correct the path")) : error;
  }
}

async function checkCopy(
  staging: Staging,
  mistakes: Mistakes,
  { code, decimals, accounts }: Target,
  options: FileOptions,
): Promise<CheckedFile | undefined> {
  const encoding = encodingOf(staging.bytes, options.encoding);
  const text = () => decoded(staging.bytes, encoding);
  const currency = currencyOf(code);
  const table = await findTable(text, { options, currency });
  const { account, amount, side, reference, date } = table.columns;
  const { moneyIn } = options;
  const hasSides =
    (account !== undefined || moneyIn === "debit" || moneyIn === "credit") &&
    amount !== undefined &&
    side === undefined;
  const { cells } = table.titles;
  const writer = journalTitles.every((title) => cells.includes(title))
    ? "export"
    : isRefusedFile(cells)
      ? "refusal"
      : undefined;
  const sheet: Sheet = { ...table, options, writer, style: { currency, hasSides }, staging, mistakes };
  for (const name of accounts) staging.firstSpelling(spellingKey(name), name, "book");
  for (const flag of accountFlags) {
    const flaw = options[flag] === undefined ? undefined : flawOfAccount(sheet, options[flag]);
    if (flaw !== undefined) throw new Stop(visible(`--${flag}: ${flaw}`));
  }
  const notation = await stageRows(sheet, text);
  if (notation === undefined) return undefined;
  const titled = moneyInByTitles(table.columns, currency);
  const checking = {
    ...sheet,
    ...notation,
    decimals,
    options: { ...options, ...(titled && { moneyIn: titled }) },
  };
  const totals = checkPostings(checking);
  return {
    ...totals,
    account: options.account,
    showsDirection: moneyIn !== undefined || amount === undefined || side !== undefined || notation.hasBankSigns,
    hasSigns: notation.hasSigns,
    counterpart: options.counterpart,
    hasIdentifiers: reference !== undefined && !hasFreeText(sheet),
    mark: notation.mark,
    notes: notesOn(sheet, totals.balance?.column),
    readings: readingsOf(checking, totals.balance?.column),
    references: reference === undefined ? "made" : "given",
    referenceColumn: reference ?? date,
  };
}

function notesOn({ titles: { cells }, columns, writer }: Sheet, balance: Column | undefined): string[] {
  const used = positionsOf(columns);
  const ignored = cells.filter(
    (title, position) => title !== "" && !used.has(position) && position !== balance?.position,
  );
  return [
    ignored.length > 0 &&
      writer === undefined &&
      `These columns are not imported: ${ignored.map(quoted).join(", ")}. --column memo=TITLE makes one the memo.`,
    columns.reference === undefined && "References are derived from each row's day, account, amount and memo.",
  ].filter((note) => note !== false);
}
