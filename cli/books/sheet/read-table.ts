/** Finds the delimiter and the titles of a CSV file, below any rows of a heading, and reads its rows with their line numbers. */
import { pipeline, Readable } from "node:stream";
import { CsvError, type Options, parse } from "csv-parse";
import { type ColumnChoice, type Columns, columnsOf, knownTitles } from "./columns.ts";
import { lineEndsIn } from "./decode.ts";
import { Unreadable } from "./mistakes.ts";

/** Returns the file's text from the start, each time it is called. */
export type Text = () => Iterable<string>;

/** `line` is the row's first line. */
export type Row = { readonly line: number; readonly cells: readonly string[] };

export type Table = { readonly delimiter: string; readonly titles: Row; readonly columns: Columns };

const delimiters = [",", ";", "\t", "|"];
const headingLinesMax = 50;
const rowBytesMax = 1024 * 1024;

/** A quote inside a cell is a plain character, as in `12" pizza`. */
const options: Options = {
  record_delimiter: ["\r\n", "\n", "\r"],
  relax_column_count: true,
  relax_quotes: true,
  trim: true,
  max_record_size: rowBytesMax,
};

/** Calls `onRow` for each row, up to the line `lastLine`. Throws `Unreadable` for broken quotes. */
export async function readRows(
  text: Text,
  delimiter: string,
  onRow: (row: Row) => void,
  lastLine?: number,
): Promise<void> {
  let line = 1;
  // A callback, since a stream drops the rows that precede an error.
  const onRecord = (cells: string[]): undefined => {
    onRow({ line, cells });
    line += 1 + lineEndsIn(cells.join());
  };
  const parser = parse({
    ...options,
    delimiter,
    on_record: onRecord,
    ...(lastLine !== undefined && { to_line: lastLine }),
  });
  try {
    for await (const _ of pipeline(Readable.from(text(), { objectMode: false }), parser, () => undefined));
  } catch (error) {
    if (!(error instanceof CsvError)) throw error;
    const column = typeof error.column === "number" ? { position: error.column, title: "in quotes" } : undefined;
    const flaw = /CLOSING_QUOTE/.test(error.code) ? "text follows a closing quote" : "a quote is not closed";
    throw new Unreadable({
      line,
      column,
      text: `${flaw}; put the whole cell in quotes, and double each quote inside it`,
    });
  }
}

/** The row of titles is the first one that names the most kinds of columns. */
export async function findTable(text: Text, choice: ColumnChoice): Promise<Table> {
  let best: { readonly delimiter: string; readonly titles: Row; readonly rank: number } | undefined;
  let broken: Unreadable | undefined;
  for (const delimiter of delimiters) {
    const onRow = (titles: Row): void => {
      const filled = titles.cells.filter((cell) => cell !== "").length;
      if (filled === 0 || /^sep=/i.test(titles.cells[0] ?? "")) return;
      // Without a known title, the message should show the widest row.
      const known = filled < 3 ? 0 : knownTitles(titles.cells, choice);
      const rank = known > 1 ? 1000 * known : Math.min(filled, 999);
      if (rank > (best?.rank ?? 0)) best = { delimiter, titles, rank };
    };
    await readRows(text, delimiter, onRow, headingLinesMax).catch((error: unknown) => {
      if (!(error instanceof Unreadable)) throw error;
      broken ??= error;
    });
  }
  if (best === undefined)
    throw broken ?? new Unreadable({ line: 1, text: "the file is empty; export the table again" });
  const { delimiter, titles } = best;
  const columns = columnsOf(titles.cells, titles.line, choice);
  if ("text" in columns) throw new Unreadable(columns);
  return { delimiter, titles, columns };
}
