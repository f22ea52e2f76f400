/** `juno contract rows`: prints all rows of a table, page by page. */
import { once } from "node:events";
import { stringify } from "csv-stringify/sync";
import { type Column, columnsOf, type JsonRow } from "../../hopper/json/columns.ts";
import { GatewayError } from "../../sdk/errors.ts";
import type { Gateway } from "../../sdk/http.ts";
import { pagesOf, type RowOptions } from "../../sdk/rows.ts";
import type { PublishedModule } from "../../sdk/types.ts";
import { splitTable } from "../../state-machine/typed-call.ts";
import { type Context, fail } from "../context.ts";
import { exitCodes } from "../exit-codes.ts";
import { type Cell, cellOf } from "../mirror/cell.ts";
import { type GatewayFlags, gatewayOf, Unavailable } from "../mirror/gateway-flags.ts";
import { type OutputForm, visible } from "../print-data.ts";

export type RowsFlags = GatewayFlags & {
  readonly key?: { readonly columns: readonly unknown[] };
  readonly where?: NonNullable<RowOptions["where"]>;
  readonly atLeast?: number;
  readonly bom: boolean;
  readonly output: OutputForm | "csv";
};

const pageSize = 1000;
/** A longer value pushes the rest of its own line aside, and no other. */
const widthMax = 120;

export async function contractRows(this: Context, flags: RowsFlags, table: string): Promise<void> {
  const { stdout } = this.process;
  const gateway = gatewayOf(flags);
  if (!gateway.ok) return fail(this, exitCodes.usage, gateway.reason);
  try {
    for await (const text of piecesOf(gateway.value, flags, table)) {
      stdout.write(text);
      if (stdout.writableNeedDrain) await once(stdout, "drain");
    }
  } catch (error) {
    if (!(error instanceof GatewayError || error instanceof Unavailable)) throw error;
    fail(this, error instanceof Unavailable ? exitCodes.failed : exitCodes.usage, error.message);
  }
}

async function* piecesOf(
  gateway: Gateway,
  { key, where, atLeast, output, bom }: RowsFlags,
  table: string,
): AsyncGenerator<string> {
  let columns: readonly Column[] | undefined;
  let count = 0;
  for await (const { rows } of pagesOf(gateway, table, { key: key?.columns, where, atLeast, limit: pageSize })) {
    if (output === "ndjson") yield rows.map((row) => `${JSON.stringify(row)}\n`).join("");
    else if (output === "json")
      yield rows.map((row) => `${count++ === 0 ? "[" : ","}\n${JSON.stringify(row)}`).join("");
    else {
      const isFirst = columns === undefined;
      columns ??= await columnsAt(gateway, table);
      const lines = linesOf(columns, rows, isFirst);
      yield output === "csv" ? csvOf(lines, bom && isFirst) : aligned(lines);
    }
  }
  if (output === "json") yield count === 0 ? "[]\n" : "\n]\n";
}

async function columnsAt(gateway: Gateway, table: string): Promise<readonly Column[]> {
  const { path, name } = splitTable("", table);
  const { tables, shapes } = (await gateway.json<PublishedModule>(`/v1/modules/${path}`)).interface;
  return tables.flatMap((one) => (one.name === name ? columnsOf(one, shapes) : []));
}

function linesOf(columns: readonly Column[], rows: readonly JsonRow[], withTitles: boolean): Cell[][] {
  const lines = rows.map((row) => columns.map(({ read, shape }) => cellOf(read(row), shape)));
  return withTitles ? [columns.map(({ name }) => name), ...lines] : lines;
}

/** A text that a spreadsheet would run gets a leading `'`. Some spreadsheets also split at semicolons and tabs, unless these are in quotes. */
function csvOf(lines: Cell[][], bom: boolean): string {
  const cast = { bigint: (value: bigint) => ({ value: String(value), escape_formulas: false }), boolean: String };
  return stringify(lines, { bom, cast, escape_formulas: true, quoted_match: /[;\t\r\n]|^\s/ });
}

function aligned(lines: readonly Cell[][]): string {
  const texts = lines.map((line) => line.map((cell) => visible(String(cell ?? ""))));
  const widths = texts[0]?.map((_, i) => Math.min(widthMax, Math.max(...texts.map((line) => line[i]?.length ?? 0))));
  return texts
    .map(
      (line) =>
        `${line
          .map((text, i) => text.padEnd(widths?.[i] ?? 0))
          .join("  ")
          .trimEnd()}\n`,
    )
    .join("");
}
