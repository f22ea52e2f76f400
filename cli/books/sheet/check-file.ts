/** Reads and checks a whole file of postings, before anything is sent. */
import { createReadStream } from "node:fs";
import { because, unreadable } from "../../../config/files/because.ts";
import { resultCodeOf } from "../../../ledger/sqlite.ts";
import type { Book } from "../../../sdk/types.ts";
import { exitCodes } from "../../exit-codes.ts";
import { Stop } from "../stop.ts";
import { currencyOf, type DecimalMark } from "./amounts.ts";
import { checkPostings, spellingKey, type Totals } from "./check-postings.ts";
import type { ColumnChoice } from "./columns.ts";
import { decoded, encodingOf } from "./decode.ts";
import { addMistake, type Mistakes, quoted, showMistakes, Unreadable } from "./mistakes.ts";
import { findTable, type Table } from "./read-table.ts";
import { isRefusedFile } from "./refused-file.ts";
import { type RowOptions, stageRows } from "./stage-rows.ts";
import type { Staging } from "./staging.ts";

export type FileOptions = RowOptions & {
  readonly encoding?: string;
  readonly keepReferences?: boolean;
  readonly column?: readonly ColumnChoice["named"][];
};

/** `accounts` are the names that the book has already. */
export type Target = Pick<Book, "code" | "decimals"> & { readonly accounts: readonly string[] };

/** `notes` say how the file was read, where the user might expect something else. */
export type CheckedFile = Totals & { readonly mark: DecimalMark; readonly notes: readonly string[] };

/** Leaves the postings in `staging`. Throws `Stop` with all mistakes. The file `-` is the standard input. */
export async function checkFile(
  staging: Staging,
  file: string,
  target: Target,
  options: FileOptions,
): Promise<CheckedFile> {
  const mistakes: Mistakes = { first: [], count: 0 };
  try {
    await copyFile(staging, file);
    const checked = await checkCopy(staging, mistakes, target, options);
    if (checked !== undefined && mistakes.count === 0) return checked;
  } catch (error) {
    if (resultCodeOf(error) !== undefined)
      throw new Stop(
        `a temporary file cannot be written (${because(error)}); set TMPDIR to a folder with free space`,
        exitCodes.failed,
      );
    if (!(error instanceof Unreadable)) throw error;
    addMistake(mistakes, error.mistake);
  }
  throw new Stop(showMistakes(file, mistakes));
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
  const named = Object.assign({}, ...(options.column ?? []));
  const table = await findTable(text, { named, currency, isNumbered: options.numberRows !== undefined });
  const { account, amount, side } = table.columns;
  const hasSides = account !== undefined && amount !== undefined && side === undefined;
  const sheet = { ...table, style: { currency, hasSides }, staging, mistakes };
  const notation = await stageRows(sheet, text, options);
  if (notation === undefined) return undefined;
  for (const name of accounts) staging.firstSpelling(spellingKey(name), name, true);
  const totals = checkPostings({ ...sheet, ...notation, decimals, keepsReferences: options.keepReferences === true });
  return { ...totals, mark: notation.mark, notes: [encoding.note ?? [], ignoredColumns(table)].flat() };
}

function ignoredColumns({ titles: { cells }, columns }: Table): string[] {
  const used = new Set(Object.values(columns).map(({ position }) => position));
  const ignored = cells.filter((title, position) => title !== "" && !used.has(position));
  if (ignored.length === 0 || isRefusedFile(cells)) return [];
  return [`These columns are not imported: ${ignored.map(quoted).join(", ")}. --column memo=TITLE makes one the memo.`];
}
