/** Reads the rows of a contract's table page by page, in the order of their keys' bytes. */

import { hash } from "node:crypto";
import { setImmediate as nextTurn } from "node:timers/promises";
import { isDeepStrictEqual } from "node:util";
import { bytesToHex } from "@noble/hashes/utils.js";
import { interfaceOfModule } from "../../client/contracts/written-call.ts";
import type { Stages } from "../../hopper/core/stages.ts";
import { type Column, columnOfField, columnsOf, constructorsOf, type JsonRow } from "../../hopper/json/columns.ts";
import { encodeJson } from "../../hopper/json/encode-json.ts";
import {
  fieldsOf,
  keyColumnsOf,
  type ModuleInterface,
  memberOf,
  type TableInterface,
} from "../../hopper/json/interface.ts";
import type { NamedMember } from "../../hopper/json/member-names.ts";
import { readColumns, readValue } from "../../hopper/json/read-value.ts";
import { bytesOfText, head } from "../../hopper/run/codec/canonical.ts";
import { decode } from "../../hopper/run/codec/decode.ts";
import type { Machine } from "../../hopper/run/machine.ts";
import { showKeyUpTo, showUpTo } from "../../hopper/run/print/show.ts";
import type { Table } from "../../hopper/run/tables/table.ts";
import type { Contracts } from "../../state-machine/contracts.ts";
import { jsonOfBytes, splitTable } from "../../state-machine/typed-call.ts";
import type { Checked } from "../../wire/types.ts";
import { runInSlices } from "../in-slices.ts";
import { applyMs, pageBytesMax, rowsLookedMax, turnBytesMax } from "../limits.ts";
import { catchUp, type KeyedValue, type PastRows, rowsAt, type View, viewOf } from "./past-rows.ts";

export type FoundTable = {
  readonly machine: Machine;
  readonly module: ModuleInterface;
  readonly declared: TableInterface;
  readonly table: Table;
  /** Those whom a key or a condition may name. */
  readonly members: readonly NamedMember[];
};

export type PageRequest = {
  /** The whole key, or its first columns. */
  readonly key?: readonly unknown[] | undefined;
  /** Columns or fields, and the values that they must have. */
  readonly where?: Readonly<Record<string, unknown>> | undefined;
  /** The `next` of the page before. */
  readonly after?: string | undefined;
  readonly limit: number;
};

export type Page = { readonly index: number; readonly rows: readonly JsonRow[]; readonly next: string | null };

/** An index that has been applied. */
export type Moment = { readonly past: PastRows; readonly at: number };

/** The table's state at the index of a `Moment` is no longer known. */
export class Forgotten extends Error {}

/** The rows from a key on, to be read in one turn. */
type RowsFrom = (from: string) => Iterable<KeyedValue>;

type Condition = (row: JsonRow) => boolean;

/** A row as show.ts prints it. */
type Printed = { readonly columns: string; readonly text: string };

type Scan = {
  readonly prefix: string;
  readonly conditions: readonly Condition[];
  readonly limit: number;
  readonly rows: JsonRow[];
  /** The next row has this key, or a higher one; undefined at the end. */
  from: string | undefined;
  /** A large row that is printed, and is read in the next turn. */
  large?: Printed | undefined;
  looked: number;
  letters: number;
};

/** `name` is written as `std/money.purse`. */
export function findTable(
  { machine, checked }: Contracts,
  name: string,
  members: readonly NamedMember[] = [],
): Checked<FoundTable> {
  const { path, name: own } = splitTable("", name);
  const { current = "", lineage } = machine.names.get(path) ?? {};
  const source = checked.get(current);
  if (source === undefined)
    return refuse(`no module ${JSON.stringify(path)} is published; name a table as in std/money.purse`);
  const module = interfaceOfModule(source);
  const [declared, table] = [module.tables.find((one) => one.name === own), machine.tables.get(`${lineage}/${own}`)];
  if (declared !== undefined && table !== undefined)
    return { ok: true, value: { machine, module, declared, table, members } };
  return refuse(
    `${path} has no table ${JSON.stringify(own)}; it has: ${module.tables.map((one) => one.name).join(", ")}`,
  );
}

function refuse(reason: string): Checked<never> {
  return { ok: false, reason };
}

/** The bytes with which all keys begin that have these first columns. */
function prefixOf({ declared, module, members }: FoundTable, key: readonly unknown[]): Checked<string> {
  const columns = keyColumnsOf(declared);
  let prefix = declared.key.of === "tuple" ? head(4, columns.length) : "";
  for (const [i, value] of key.entries()) {
    const column = columns[i];
    if (column === undefined) return refuse(`key: its columns are ${columns.map(({ name }) => name).join(", ")}`);
    const bytes = encodeJson(value, column.shape, module.shapes, `key[${i}]`, members);
    if (!bytes.ok) return bytes;
    prefix += bytes.value;
  }
  return { ok: true, value: prefix };
}

/** Both names that the row with this whole key can have in outcomes (row-history.ts). */
export function namesOfRow(found: FoundTable, key: readonly unknown[]): Checked<readonly string[]> {
  const { machine, module, declared } = found;
  const bytes = prefixOf(found, key);
  if (!bytes.ok) return bytes;
  const value = decode(bytes.value, declared.key, module.shapes);
  if (!value.ok) return refuse(`key: a row's history needs all ${keyColumnsOf(declared).length} columns`);
  const table = `${module.path}.${declared.name}`;
  const { text } = showKeyUpTo(pageBytesMax, value.value, declared.key, module.shapes);
  const digest = bytesToHex(machine.sha256(bytesOfText(bytes.value)).subarray(0, 8));
  return { ok: true, value: [`${table}[${text}]`, `${table}#${digest}`] };
}

/** Besides columns, `where` knows the fields of each of several constructors, and `$` for a constructor's name. */
function conditionOf({ declared, module, members }: FoundTable, name: string, wanted: unknown): Checked<Condition> {
  const { shapes } = module;
  const tag: Column = { name: "$", shape: { of: "Text" }, read: ({ value }) => memberOf(value, "$") ?? value };
  const known = [
    ...columnsOf(declared, shapes),
    ...constructorsOf(declared.value, shapes).flatMap(fieldsOf).map(columnOfField),
    tag,
  ];
  let refusal = refuse(
    `where.${name}: unknown; the fields are ${[...new Set(known.map((one) => one.name))].join(", ")}`,
  );
  for (const { shape, read } of known.filter((one) => one.name === name)) {
    const bytes = encodeJson(wanted, shape, shapes, `where.${name}`, members);
    if (bytes.ok) {
      const value = jsonOfBytes(bytes.value, shape, module);
      return { ok: true, value: (row) => isDeepStrictEqual(read(row), value) };
    }
    refusal = bytes;
  }
  return refusal;
}

/** Shows the state of `moment`, however many entries take effect meanwhile, or rejects with `Forgotten`. */
export async function readPage(found: FoundTable, request: PageRequest, moment: Moment): Promise<Checked<Page>> {
  const { key = [], where = {}, after = "", limit } = request;
  const prefix = prefixOf(found, key);
  if (!prefix.ok) return prefix;
  const conditions: Condition[] = [];
  for (const [name, wanted] of Object.entries(where)) {
    const condition = conditionOf(found, name, wanted);
    if (!condition.ok) return condition;
    conditions.push(condition.value);
  }
  const { table } = found;
  await runInSlices(catchUp(moment.past, viewAt(moment, table)));
  const rowsFrom: RowsFrom = (from) => rowsAt(moment.past, viewAt(moment, table), from);
  const start = await runInSlices(startOf(rowsFrom, after.slice(after.indexOf("~") + 1)));
  const from = start > prefix.value ? start : prefix.value;
  const scan: Scan = { prefix: prefix.value, conditions, limit, rows: [], from, looked: 0, letters: 0 };
  do {
    scanSlice(table, rowsFrom, scan);
    found.machine.home.openRows.trim();
    if (scan.large !== undefined) {
      await nextTurn();
      addRow(scan, scan.large);
      scan.large = undefined;
      await nextTurn();
    } else if (!isFull(scan)) await nextTurn();
  } while (!isFull(scan));
  keepOrDrop(moment, table, { isLater: after !== "", hasMore: scan.from !== undefined });
  const next = scan.from === undefined ? null : `${moment.at}~${positionOf(scan.from)}`;
  return { ok: true, value: { index: moment.at, rows: scan.rows, next } };
}

function viewAt({ past, at }: Moment, table: Table): View {
  const view = viewOf(past, table, at);
  if (view === undefined) throw new Forgotten();
  return view;
}

/** Reads of a single page must not push out the views of long exports. */
function keepOrDrop(moment: Moment, table: Table, { isLater, hasMore }: { isLater: boolean; hasMore: boolean }): void {
  const view = viewAt(moment, table);
  view.isNeeded ||= hasMore;
  view.isContinued ||= isLater;
  if (!view.isNeeded) moment.past.views.delete(view);
}

function isFull({ from, rows, limit, looked, letters }: Scan): boolean {
  return from === undefined || rows.length >= limit || looked >= rowsLookedMax || letters >= pageBytesMax;
}

function scanSlice(table: Table, rowsFrom: RowsFrom, scan: Scan): void {
  const until = performance.now() + applyMs;
  for (const row of rowsFrom(scan.from ?? "")) {
    if (!row.bytes.startsWith(scan.prefix)) break;
    if (isFull(scan) || scan.large !== undefined) return;
    const printed = printRow(table, row);
    const letters = printed === undefined ? 0 : printed.columns.length + printed.text.length;
    scan.letters += letters;
    scan.looked++;
    // No key lies between this one and itself with a zero byte added.
    scan.from = `${row.bytes}\0`;
    if (letters > turnBytesMax) scan.large = printed;
    else if (printed !== undefined) addRow(scan, printed);
    if ((scan.looked > scan.limit || scan.letters > turnBytesMax) && performance.now() > until) return;
  }
  scan.from = undefined;
}

function printRow(table: Table, { bytes, value }: KeyedValue): Printed | undefined {
  if (value === undefined) return undefined;
  const { shape, shapes } = table;
  const key = table.keyOf(bytes);
  const columns = `[${showKeyUpTo(pageBytesMax, key, shape.key, shapes).text}]`;
  const { text } = showUpTo(2 * pageBytesMax, value, shape.value, shapes);
  return { columns, text };
}

function addRow({ conditions, rows }: Scan, { columns, text }: Printed): void {
  const row = { key: readColumns(columns) ?? [{ $cut: columns }], value: readValue(text) ?? { $cut: text } };
  if (conditions.every((holds) => holds(row))) rows.push(row);
}

/** A cursor has the index of its listing, and the position of the next row. */
export const cursorForm: RegExp = /^(\d{1,15}~[\w.-]*)?$/;

/** Undefined for a first page. */
export function indexOfCursor(cursor: string | undefined): number | undefined {
  return cursor ? Number.parseInt(cursor, 10) : undefined;
}

/** A cursor has to fit into an address. That of a longer key has the key's beginning, and the hash of all of it. */
const cursorBytesMax = 3000;

function positionOf(from: string): string {
  const start = Buffer.from(from.slice(0, cursorBytesMax), "latin1").toString("base64url");
  return from.length <= cursorBytesMax ? start : `${start}.${hash("sha256", from)}`;
}

function* startOf(rowsFrom: RowsFrom, position: string): Stages<string> {
  const [start = "", whole] = position.split(".");
  const from = Buffer.from(start, "base64url").toString("latin1");
  if (whole === undefined) return from;
  for (let next = from; ; yield) {
    // A new search for each row, since the table may change during a pause.
    const [row] = rowsFrom(next);
    if (!row?.bytes.startsWith(from)) return from;
    next = `${row.bytes}\0`;
    if (hash("sha256", next) === whole) return next;
  }
}
