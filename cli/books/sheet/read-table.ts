/** Finds the delimiter and the titles of a CSV file, below any rows of a heading, and reads its rows with their line numbers. */
import { finished } from "node:stream/promises";
import { CsvError, type Options, parse } from "csv-parse";
import { type ColumnChoice, type Columns, columnsOf, knownTitles } from "./columns.ts";
import { isDay } from "./dates.ts";
import { lineEndsIn } from "./decode.ts";
import { Unreadable } from "./mistakes.ts";
import { proposeColumns } from "./propose-columns.ts";

/** Returns the file's text from the start, each time it is called. */
export type Text = () => Iterable<string>;

/** `line` is the row's first line. */
export type Row = { readonly line: number; readonly cells: readonly string[] };

export type Table = { readonly delimiter: string; readonly titles: Row; readonly columns: Columns };

const delimiters = [",", ";", "\t", "|"];
const headingLinesMax = 50;
/** Enough to show what each column holds. */
const sampledRowsMax = 100;
const rowBytesMax = 1024 * 1024;
/** As many as a spreadsheet has. */
const cellsMax = 16_384;

/** A quote inside a cell is a plain character, as in `12" pizza`. */
const options: Options = {
  record_delimiter: ["\r\n", "\n", "\r"],
  relax_column_count: true,
  relax_quotes: true,
  trim: true,
  max_record_size: rowBytesMax,
};

/** Calls `onRow` for each row, until it returns true. Throws `Unreadable` for broken quotes, and for a row that is too large. */
export async function readRows(text: Text, delimiter: string, onRow: (row: Row) => boolean): Promise<void> {
  let [line, unparsed, isDone] = [1, 0, false];
  const tooWide = (): Unreadable =>
    new Unreadable({
      line,
      text: `the row has more than ${cellsMax} cells, or more than 1 MiB; delete the unused columns, and save the file again`,
    });
  // A callback, since a stream drops the rows that precede an error.
  const onRecord = (cells: string[]): undefined => {
    if (isDone) return;
    if (cells.length > cellsMax) throw tooWide();
    isDone = onRow({ line, cells });
    line += 1 + lineEndsIn(cells.join());
    unparsed = 0;
  };
  const parser = parse({ ...options, delimiter, on_record: onRecord }).resume();
  const ended = finished(parser).catch((error: unknown) => error);
  for (const piece of text()) {
    // The parser's own limit does not count delimiters.
    unparsed += piece.length;
    if (unparsed > 2 * rowBytesMax) throw tooWide();
    if ((await new Promise((resolve) => parser.write(piece, resolve))) || isDone) break;
  }
  parser.end();
  const error = await ended;
  if (error === undefined || isDone) return;
  if (!(error instanceof CsvError)) throw error;
  const isLong = error.code === "CSV_MAX_RECORD_SIZE";
  const column =
    typeof error.column === "number"
      ? { position: error.column, title: isLong ? "over 1 MiB" : "in quotes" }
      : undefined;
  if (isLong)
    throw new Unreadable({ line, column, text: "the cell is too long; shorten it, or close its quote if it has one" });
  const flaw = /CLOSING_QUOTE/.test(error.code) ? "text follows a closing quote" : "a quote is not closed";
  throw new Unreadable({
    line,
    column,
    text: `${flaw}; put the whole cell in quotes, and double each quote inside it`,
  });
}

/** Excel's `="007"` keeps leading zeros. macOS stores accents as characters of their own. */
export function plainText(cell: string): string {
  return cell
    .trim()
    .replace(/^="([^"]*)"$/, "$1")
    .replaceAll(/\r\n?/g, "\n")
    .normalize("NFC");
}

/** The row of titles is the first one that names the most kinds of columns. */
export async function findTable(text: Text, choice: ColumnChoice): Promise<Table> {
  const { titlesLine, account } = choice.options;
  let best: { readonly delimiter: string; readonly titles: Row; readonly rank: number } | undefined;
  let broken: Unreadable | undefined;
  for (const delimiter of delimiters) {
    let own: typeof best;
    let hasDay = false;
    const onRow = (titles: Row): boolean => {
      if (titles.line > (titlesLine || headingLinesMax)) return true;
      hasDay ||= titles.cells.length > 1 && titles.cells.some(isDay);
      const filled = titles.cells.filter((cell) => cell !== "").length;
      if (filled === 0 || titles.line < (titlesLine ?? 0) || /^sep=/i.test(titles.cells[0] ?? "")) return false;
      // Without a known title, the message should show the widest row.
      const known = filled < (account === undefined ? 3 : 2) ? 0 : knownTitles(titles.cells, choice);
      // Without titles, the right delimiter is the one that leaves the date in a cell of its own.
      const rank =
        titlesLine === 0
          ? (titles.cells.some(isDay) ? cellsMax : 0) + titles.cells.length
          : known > 1
            ? 1000 * known
            : Math.min(filled, 499);
      if (rank > (own?.rank ?? 0)) own = { delimiter, titles, rank };
      return false;
    };
    await readRows(text, delimiter, onRow).catch((error: unknown) => {
      if (!(error instanceof Unreadable)) throw error;
      broken ??= error;
    });
    // Decimal commas make wide rows too, but leave no date in a cell of its own.
    if (own !== undefined && own.rank < 500 && hasDay) own = { ...own, rank: own.rank + 500 };
    if ((own?.rank ?? 0) > (best?.rank ?? 0)) best = own;
  }
  const nothing = !titlesLine
    ? "the file is empty; export the table again"
    : "no row begins here; correct --titles-line";
  if (best === undefined) throw broken ?? new Unreadable({ line: titlesLine || 1, text: nothing });
  const { delimiter, titles: found } = best;
  const titles = titlesLine === 0 ? { line: 0, cells: found.cells.map((_, i) => `#${i + 1}`) } : found;
  const columns = columnsOf(titles.cells, found.line, choice);
  const date =
    "text" in columns
      ? titles.cells.map((title, position) => ({ title, position })).find(({ title }) => isDay(title))
      : columns.date;
  if (isDay(date?.title ?? "")) {
    const remedy = "add --titles-line 0, and name the columns by number, as in --column date=1 --column amount=2";
    throw new Unreadable({
      line: titles.line,
      column: date,
      text: `this is a posting, so the file has no titles; ${remedy}`,
      proposal: { titlesLine: 0 },
    });
  }
  if (!("text" in columns)) return { delimiter, titles, columns };
  if (columns.missing === undefined) throw new Unreadable(columns);
  const rows: (readonly string[])[] = [];
  await readRows(text, delimiter, ({ line, cells }) => {
    if (line > titles.line && cells.some(isDay)) rows.push(cells);
    return line > titles.line + sampledRowsMax;
  });
  throw new Unreadable({ ...columns, proposal: proposeColumns(titles.cells, rows, columns.missing, choice.currency) });
}
