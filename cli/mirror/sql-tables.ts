/**
 * The tables of a mirror's file: one for each table and each event of a contract, with a column for each field. Tables are never made
 * again, so people's own indexes and views stay.
 */
import type { SQLInputValue, StatementSync } from "node:sqlite";
import { type Cell, titleOf } from "./cell.ts";
import type { SqlFile } from "./sql-file.ts";

export type Kind = "table" | "event";
export type SqlTable = { readonly kind: Kind; readonly name: string };

/** The two columns before the fields. */
const ownColumns: Readonly<Record<Kind, Record<"names" | "key" | "declared", string>>> = {
  table: { names: "_index, _key", key: "_key", declared: "_index INTEGER NOT NULL, _key TEXT PRIMARY KEY" },
  event: {
    names: "_index, _position",
    key: "_index, _position",
    declared: "_index INTEGER, _position INTEGER, PRIMARY KEY (_index, _position)",
  },
};
const reserved = /^(sqlite_|_index$|_key$|_position$)/i;
/** SQLite allows 2,000. Further fields are left out, so that no module can stop a mirror. */
const columnsMax = 1000;

function quoted(name: string): string {
  return `"${name.replaceAll('"', '""')}"`;
}

/** The SQL names in a scope: "" for tables, and a table's SQL name for its columns. */
function namesIn({ db }: SqlFile, scope: string): Map<string, string> {
  const rows = db.prepare("SELECT name, sql_name FROM juno_names WHERE scope = ?").all(scope);
  return new Map(rows.map((row) => [String(row.name), quoted(String(row.sql_name))]));
}

function addName({ db }: SqlFile, scope: string, name: string, wanted: string): string {
  const insert = db.prepare("INSERT OR IGNORE INTO juno_names VALUES (?, ?, ?)");
  const stem = reserved.test(wanted) ? `_${wanted}` : wanted;
  let free = stem;
  for (let number = 2; insert.run(scope, name, free).changes === 0; number++) free = `${stem}_${number}`;
  return quoted(free);
}

/** Creates what is missing. Returns the quoted names of the table, and of each column for which there was room. */
export function ensureTable(
  file: SqlFile,
  { kind, name }: SqlTable,
  fields: readonly string[],
): { readonly table: string; readonly columns: Map<string, string> } {
  const table = namesIn(file, "").get(`${kind} ${name}`) ?? addName(file, "", `${kind} ${name}`, name);
  file.db.exec(`CREATE TABLE IF NOT EXISTS ${table} (${ownColumns[kind].declared}) STRICT`);
  const columns = namesIn(file, table);
  for (const field of fields) {
    if (columns.has(field) || columns.size >= columnsMax) continue;
    columns.set(field, addName(file, table, field, titleOf(field)));
    file.db.exec(`ALTER TABLE ${table} ADD COLUMN ${columns.get(field)} ANY`);
  }
  return { table, columns };
}

/** Removes all rows, and the columns that a migration has dropped. One that a person's index or view needs stays, empty. */
export function resetTable(file: SqlFile, name: string, fields: readonly string[]): void {
  const { db, statements } = file;
  const { table, columns } = ensureTable(file, { kind: "table", name }, fields);
  db.exec(`DELETE FROM ${table}`);
  statements.clear();
  for (const [field, column] of columns) {
    if (fields.includes(field)) continue;
    try {
      db.exec(`ALTER TABLE ${table} DROP COLUMN ${column}`);
      db.prepare("DELETE FROM juno_names WHERE scope = ? AND name = ?").run(table, field);
    } catch (error) {
      if (!/error in (index|view|trigger)/.test(String(error))) throw error;
    }
  }
}

function statementOf({ db, statements }: SqlFile, key: string, write: () => string): StatementSync {
  const known = statements.get(key);
  if (known !== undefined) return known;
  const statement = db.prepare(write());
  statement.setAllowUnknownNamedParameters(true);
  statements.set(key, statement);
  return statement;
}

/** `id` is a row's key in JSON, or an event's position in its entry. */
export function putRow(
  file: SqlFile,
  into: SqlTable,
  index: number,
  id: string | number,
  cells: ReadonlyMap<string, Cell>,
): void {
  const fields = [...cells.keys()];
  const insert = statementOf(file, `put ${into.kind} ${into.name} ${fields}`, () => {
    const { table, columns } = ensureTable(file, into, fields);
    const names = [ownColumns[into.kind].names, ...fields.flatMap((field) => columns.get(field) ?? [])];
    const values = ["$index", "$id", ...fields.flatMap((field, i) => (columns.has(field) ? `$v${i}` : []))];
    // Not `OR REPLACE`, which would delete every row that collides in a person's own unique index.
    const key = ownColumns[into.kind].key;
    return `INSERT INTO ${table} (${names}) VALUES (${values}) ON CONFLICT (${key}) DO UPDATE SET (${names}) = (${values})`;
  });
  insert.run({ index, id, ...Object.fromEntries(cells.values().map((cell, i) => [`v${i}`, sqlValueOf(cell)])) });
}

export function removeRow(file: SqlFile, name: string, key: string): void {
  const write = (): string => `DELETE FROM ${ensureTable(file, { kind: "table", name }, []).table} WHERE _key = ?`;
  statementOf(file, `remove ${name}`, write).run(key);
}

/** A number beyond 64 bits stays exact, as text. */
function sqlValueOf(cell: Cell): SQLInputValue {
  if (typeof cell === "boolean") return BigInt(cell);
  return typeof cell === "bigint" && BigInt.asIntN(64, cell) !== cell ? String(cell) : cell;
}
