/**
 * Keeps the tables and events of all contracts in an SQLite file, as an ordinary reader of a gateway.
 *
 * Rule  every committed transaction leaves the file equal to the ledger's state at its position. The pages of a table show different
 *       states, so the entries from the first page's index to the last one's are applied before the commit.
 */
import { type Column, columnsOf, type JsonRow } from "../../hopper/json/columns.ts";
import type { ModuleInterface } from "../../hopper/json/interface.ts";
import { GatewayError } from "../../sdk/errors.ts";
import type { Gateway } from "../../sdk/http.ts";
import { pagesOf } from "../../sdk/rows.ts";
import type { Entry } from "../../sdk/types.ts";
import { demoPath } from "../../state-machine/demo/front.ts";
import { cellOf } from "./cell.ts";
import { ensureTable, putRow, removeRow, resetTable, type SqlFile } from "./sql-tables.ts";

export type Mirror = {
  readonly file: SqlFile;
  readonly gateway: Gateway;
  readonly cluster: string;
  readonly warn: (text: string) => void;
  /** By path, as of `index`. */
  readonly modules: Map<string, Described>;
};

type Described = {
  readonly index: number;
  readonly module: ModuleInterface;
  readonly columns: ReadonlyMap<string, readonly Column[]>;
};

/** One transaction. */
type Round = Mirror & {
  position: number;
  /** The newest state that a page has shown. */
  until: number;
  /** By path: the tables that were read in this round show this index or a later one. */
  readonly readAt: Map<string, number>;
  /** The same for all modules. */
  allReadAt: number;
};

const pageSize = 1000;

/** Applies the next entries in one transaction. Returns the new position, and the gateway's last index. After an error, nothing has changed. */
export async function advance(mirror: Mirror): Promise<{ readonly position: number; readonly last: number }> {
  const { db, statements } = mirror.file;
  db.exec("BEGIN IMMEDIATE");
  try {
    const stored = db.prepare("SELECT cluster, position FROM juno_mirror").get();
    if (stored !== undefined && stored.cluster !== mirror.cluster)
      throw new Error("it mirrors another cluster; choose another file");
    const round: Round = {
      ...mirror,
      position: Number(stored?.position ?? 0),
      until: 0,
      readAt: new Map(),
      allReadAt: 0,
    };
    if (stored === undefined) await readAllTables(round);
    let last = await applyPage(round);
    while (round.position < round.until) last = await applyPage(round);
    if (round.position !== stored?.position)
      db.prepare("INSERT OR REPLACE INTO juno_mirror (rowid, cluster, position) VALUES (1, ?, ?)").run(
        mirror.cluster,
        round.position,
      );
    db.exec("COMMIT");
    return { position: round.position, last };
  } catch (error) {
    if (db.isTransaction) db.exec("ROLLBACK");
    statements.clear();
    throw error;
  }
}

/** Returns the gateway's last index. */
async function applyPage(round: Round): Promise<number> {
  try {
    const path = `/v1/entries?typed=1&limit=${pageSize}&from=${round.position + 1}`;
    const { entries, last } = await round.gateway.json<{ entries: Entry[]; last: number }>(path);
    for (const entry of entries) await applyEntry(round, entry);
    return last;
  } catch (error) {
    if (!(error instanceof GatewayError) || error.code !== "gone") throw error;
    const lost = Number(error.problem.first) - 1;
    round.warn(`the gateway no longer has entries ${round.position + 1} to ${lost}: their events are missing here`);
    round.position = lost;
    if (round.allReadAt < lost) await readAllTables(round);
    return round.until;
  }
}

async function applyEntry(round: Round, { index, published, cut, events = [], rows = [] }: Entry): Promise<void> {
  const isNews = (path: string): boolean => path !== demoPath && index > (round.readAt.get(path) ?? 0);
  if (published !== undefined) {
    if (isNews(published)) await readTables(round, published);
  } else if (cut) {
    round.warn(`the outcome of entry ${index} is shortened: some of its events may be missing here`);
    if (index > round.allReadAt) await readAllTables(round);
  }
  for (const { module, table, key, after } of rows) {
    if (!isNews(module)) continue;
    const described = await describe(round, module);
    // Its types may be those of a later version, whose publication has to be part of this round.
    round.until = Math.max(round.until, described.index);
    if (after === null) removeRow(round.file, `${module}.${table}`, JSON.stringify(key));
    else writeRow(round, described, table, index, { key, value: after });
  }
  for (const [position, { module, name, fields }] of events.entries()) {
    const declared = (await describe(round, module)).module.events.find((one) => one.name === name)?.fields;
    const cells = Object.entries(fields).map(
      ([field, value]) => [field, cellOf(value, declared?.find((one) => one.name === field)?.shape)] as const,
    );
    putRow(round.file, { kind: "event", name: `${module}.${name}` }, index, position, new Map(cells));
  }
  round.position = index;
}

async function describe({ gateway, modules }: Mirror, path: string): Promise<Described> {
  const known = modules.get(path);
  if (known !== undefined) return known;
  const { index, interface: module } = await gateway.json<{ index: number; interface?: ModuleInterface }>(
    `/v1/modules/${path}`,
  );
  if (module === undefined) throw new Error("a mirror needs a gateway of version 0.3");
  const columns = new Map(module.tables.map((table) => [table.name, columnsOf(table, module.shapes)]));
  const described = { index, module, columns };
  modules.set(path, described);
  return described;
}

/** The outcomes of the demo's commands list no rows of its module, so that is left out. */
async function readAllTables(round: Round): Promise<void> {
  const { index, modules } = await round.gateway.json<{ index: number; modules: { path: string }[] }>("/v1/modules");
  for (const { path } of modules) if (path !== demoPath) await readTables(round, path);
  round.allReadAt = index;
  round.until = Math.max(round.until, index);
}

async function readTables(round: Round, path: string): Promise<void> {
  round.modules.delete(path);
  const described = await describe(round, path);
  const namesOf = (fields: readonly { readonly name: string }[]): string[] => fields.map(({ name }) => name);
  round.readAt.set(path, described.index);
  for (const [table, columns] of described.columns) {
    resetTable(round.file, `${path}.${table}`, namesOf(columns));
    for await (const { index, rows } of pagesOf(round.gateway, `${path}.${table}`, {
      limit: pageSize,
      atLeast: described.index,
    })) {
      for (const row of rows) writeRow(round, described, table, index, row);
      round.until = Math.max(round.until, index);
    }
  }
  for (const { name, fields } of described.module.events)
    ensureTable(round.file, { kind: "event", name: `${path}.${name}` }, namesOf(fields));
}

function writeRow({ file }: Mirror, { module, columns }: Described, table: string, index: number, row: JsonRow): void {
  const cells = columns.get(table)?.map(({ name, shape, read }) => [name, cellOf(read(row), shape)] as const);
  putRow(file, { kind: "table", name: `${module.path}.${table}` }, index, JSON.stringify(row.key), new Map(cells));
}
