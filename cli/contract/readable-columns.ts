/** The columns of a table for people: records spread over columns, times as dates, members by name, and amounts of books with decimals. */
import type { CsvCell } from "../../gateway/csv.ts";
import { type Column, constructorsOf, type JsonRow } from "../../hopper/json/columns.ts";
import { fieldsOf, type JsonValue, type ModuleInterface, memberOf } from "../../hopper/json/interface.ts";
import type { NamedMember } from "../../hopper/json/member-names.ts";
import { readable, type Style } from "../../hopper/json/readable.ts";
import { booksModule, booksOf } from "../../sdk/books.ts";
import type { Gateway } from "../../sdk/http.ts";
import { styleFor } from "../../sdk/readable-outcome.ts";
import { cellOf, numericCellOf } from "../mirror/cell.ts";

export type CsvColumn = { readonly name: string; readonly read: (row: JsonRow) => CsvCell };

/** Types can be recursive, and a record of records can have very many fields. Beyond these limits, a cell has JSON. */
const depthMax = 4;
const columnsMax = 1000;

/** `atLeast` is the index of the rows. */
export async function readableColumns(
  gateway: Gateway,
  module: ModuleInterface,
  columns: readonly Column[],
  atLeast: number,
): Promise<CsvColumn[]> {
  const { members } = await gateway.json<{ members: NamedMember[] }>("/v1/members");
  const { books } = module.path === booksModule ? await booksOf(gateway).list({ atLeast }) : { books: [] };
  const keyOf = (name: JsonValue | undefined, keeper: JsonValue | undefined) => JSON.stringify([name, keeper]);
  const currencies = new Map(books.map((book) => [keyOf(book.name, book.keeper), book]));
  const styleOf = ({ key: [book] }: JsonRow): Style => {
    const currency = currencies.get(keyOf(memberOf(book, "name"), memberOf(book, "keeper")));
    return styleFor({ members, currency }, module.path);
  };
  let spread = columns;
  for (let depth = 0; depth < depthMax; depth++) {
    const wider = spread.flatMap((column) => partsOf(column, module));
    if (wider.length <= columnsMax) spread = wider;
  }
  return spread.map((column) => ({ name: column.name, read: (row) => cellFor(column, module, row, styleOf(row)) }));
}

/** A `Maybe` becomes its value, or an empty cell. */
function partsOf(column: Column, { shapes }: ModuleInterface): readonly Column[] {
  const constructors = constructorsOf(column.shape, shapes);
  const part = (name: string) => (row: JsonRow) => memberOf(column.read(row), name);
  const [only, other] = constructors;
  if (only !== undefined && other === undefined && only.fields.length > 0)
    return fieldsOf(only).map(({ name, shape }) => ({ name: `${column.name}.${name}`, shape, read: part(name) }));
  const signature = constructors.map(({ name, labels }) => `${name}${JSON.stringify(labels)}`).sort();
  const shape = constructors.find(({ name }) => name === "Just")?.fields[0];
  if (signature.join() !== "Just[null],Nothing[]" || shape === undefined) return [column];
  // In a Maybe of a Maybe, an empty cell would have two meanings.
  const isNested = constructorsOf(shape, shapes).some(({ name }) => name === "Nothing");
  return isNested ? [column] : [{ name: column.name, shape, read: part("0") }];
}

function cellFor({ shape, read }: Column, { shapes }: ModuleInterface, row: JsonRow, style: Style): CsvCell {
  const value = read(row);
  if (value === undefined) return null;
  if (shape.of === "Rat") return numericCellOf(value, shape, shapes);
  const shown = readable(value, shape, shapes, style);
  if (shape.of === "Int" && typeof shown === "string" && /^-?[\d.]+$/.test(shown)) return { decimal: shown };
  // A spreadsheet would take a leading @ for a formula.
  return shape.of === "Principal" && typeof shown === "string" ? shown.replace(/^@/, "") : cellOf(shown, shape);
}
