/**
 * deals.sqlite: a party's deals, their steps and their items. It is not encrypted.
 *
 * Rule  after `erase` and a `purge` that returns true, no label, salt or content of the erased items is in the file or its write-ahead log
 */
import { closeSync, openSync, statSync } from "node:fs";
import { join } from "node:path";
import { contentAt, decodeDocument, type Item, type Label, type Opened, positions } from "../../deals/items.ts";
import { stepLifeMs } from "../../deals/limits.ts";
import { type DealContract, decodeContract, encodeContract } from "../../deals/private-machine.ts";
import type { Deal, Disk, Held, Write } from "../../deals/protocol.ts";
import { inheritOwner } from "../../ledger/inherit-owner.ts";
import {
  backUpDatabase,
  bytesOf,
  type Columns,
  type Database,
  inWriteTransaction,
  openDatabase,
  pragma,
  type Statement,
  statementOf,
  textOf,
  type Value,
} from "../../ledger/sqlite.ts";
import { migrateDeals } from "../migrations/deals.ts";

export type Store = Omit<Disk, "deal" | "held"> & {
  readonly deal: (id: string) => (Deal & { readonly changed: number }) | undefined;
  readonly held: (head: string) => StoredStep | undefined;
  readonly db: Database;
  readonly statements: Map<string, Statement>;
  /** By deal. Read from the opening's item, so that an erasure leaves no copy in another row. */
  readonly contracts: Map<string, Pick<DealContract, "path" | "hash" | "rules"> | undefined>;
  /** The copy of a contract that this party allows now. */
  allowed: (hash: string) => DealContract | undefined;
  /** Deleted bytes may be in the write-ahead log. */
  needsPurge: boolean;
};

/** A done or lost step, with a log index at which it had taken effect. */
export type StoredStep = Held & { readonly index: number };

/** A document that has no label is erased, or not fetched yet. */
export type StoredDocument = { readonly seal: string; readonly bytes: number; readonly label: Label | undefined };

const format = 1;

/**
 * When SQLite rebalances a table, it now and then leaves a copy of a row in the unused part of a page, which `secure_delete` does not
 * wipe later. Labels, salts, contents and snapshots therefore follow a page of padding. That puts them into overflow pages, which
 * rebalancing does not copy. The rows of `step` have no padding: they hold public data, and the hashes of idempotency keys.
 */
const pageBytes = 1024;
const padding = `zeroblob(${pageBytes})`;

const schema = `
  CREATE TABLE owner (party TEXT NOT NULL, cluster TEXT NOT NULL, is_backup INTEGER NOT NULL) STRICT;
  CREATE TABLE deal (id TEXT PRIMARY KEY, parties TEXT NOT NULL, steps INTEGER NOT NULL, head TEXT, time INTEGER NOT NULL,
    log_index INTEGER NOT NULL, is_erased INTEGER NOT NULL, doubt_until INTEGER NOT NULL, changed INTEGER NOT NULL UNIQUE) STRICT;
  CREATE TABLE step (head TEXT PRIMARY KEY, deal TEXT NOT NULL, number INTEGER NOT NULL, state TEXT NOT NULL, previous TEXT,
    taker TEXT NOT NULL, time INTEGER NOT NULL, root TEXT NOT NULL, payments TEXT NOT NULL, parties TEXT, key TEXT, command BLOB,
    bytes INTEGER NOT NULL, log_index INTEGER) STRICT;
  CREATE INDEX step_of_deal ON step (deal, state, number);
  CREATE INDEX step_of_key ON step (key) WHERE key NOT NULL;
  CREATE INDEX pending_step ON step (taker) WHERE state = 'pending';
  CREATE TABLE item (head TEXT NOT NULL REFERENCES step ON DELETE CASCADE, position INTEGER NOT NULL, seal TEXT NOT NULL,
    padding BLOB, label TEXT, salt BLOB, content BLOB, PRIMARY KEY (head, position)) STRICT;
  CREATE INDEX item_of_seal ON item (seal);
  CREATE TABLE erasure (deal TEXT NOT NULL, seal TEXT NOT NULL, is_declared INTEGER NOT NULL, PRIMARY KEY (deal, seal)) STRICT;
  CREATE INDEX undeclared ON erasure (deal) WHERE is_declared = 0;
  CREATE TABLE snapshot (deal TEXT PRIMARY KEY, head TEXT NOT NULL, padding BLOB, state BLOB NOT NULL) STRICT;
  CREATE TABLE usage (taker TEXT PRIMARY KEY, bytes INTEGER NOT NULL) STRICT;
  CREATE TRIGGER step_added AFTER INSERT ON step BEGIN
    INSERT INTO usage VALUES (new.taker, new.bytes) ON CONFLICT DO UPDATE SET bytes = bytes + new.bytes; END;
  CREATE TRIGGER step_resized AFTER UPDATE OF bytes ON step BEGIN
    UPDATE usage SET bytes = bytes + new.bytes - old.bytes WHERE taker = new.taker; END;
  CREATE TRIGGER step_deleted AFTER DELETE ON step BEGIN
    UPDATE usage SET bytes = bytes - old.bytes WHERE taker = old.taker; END;
  CREATE TABLE receipt (deal TEXT REFERENCES step ON DELETE CASCADE, cluster TEXT, head TEXT, json TEXT, PRIMARY KEY (deal, cluster)) STRICT;
  CREATE TABLE contract (deal TEXT PRIMARY KEY REFERENCES step ON DELETE CASCADE, padding BLOB, content BLOB) STRICT;
  CREATE TABLE card_names (deal TEXT PRIMARY KEY) STRICT;
  PRAGMA user_version = ${format}`;

/** What an item takes on disk apart from its content. */
const itemOverheadBytes = 2 * pageBytes;

export function dealsFileIn(folder: string): string {
  return join(folder, "deals.sqlite");
}

/** `cluster` is its id in hex. Throws SQLite's errors, or one line that says what to correct. */
export function openStore(file: string, party: string, cluster: string, mode: "write" | "build" = "write"): Store {
  // A crash during the first start can leave an empty file.
  if (!statSync(file, { throwIfNoEntry: false })?.size) {
    closeSync(openSync(file, "a", 0o600));
    inheritOwner(file);
    // The size of pages is fixed before the write-ahead log begins.
    using empty = openDatabase(file, "lock");
    empty.exec(`PRAGMA page_size = ${pageBytes}; VACUUM`);
  }
  using opened = new DisposableStack();
  const db = opened.use(openDatabase(file, mode));
  db.exec("PRAGMA secure_delete = ON; PRAGMA temp_store = MEMORY; PRAGMA foreign_keys = ON");
  const store: Store = {
    db,
    statements: new Map(),
    contracts: new Map(),
    allowed: () => undefined,
    needsPurge: true,
    deal: (id) => all(store, "SELECT * FROM deal WHERE id = ?", id).map((row) => readDeal(store, row))[0],
    held: (head) => stepsWhere(store, "head = ?", head)[0],
    pending: (deal) => stepsWhere(store, "deal = ? AND state = 'pending'", deal),
    stepOfKey: (key) => stepsWhere(store, "key = ? AND state IN ('done', 'pending') ORDER BY state", key)[0],
    usage: (party) => usageOf(store, party),
  };
  inWriteTransaction(store.db, () => adopt(store, party, cluster));
  opened.move();
  return store;
}

function adopt(store: Store, party: string, cluster: string): void {
  const version = pragma(store.db, "user_version");
  if (version === 0) {
    store.db.exec(schema);
    run(store, "INSERT INTO owner VALUES (?, ?, 0)", party, cluster);
  } else if (version !== format) throw new Error("a newer version of Juno has written it; use that version");
  const [owner] = all(store, "SELECT * FROM owner");
  if (owner?.party !== party) throw new Error(`it has the deals of another party, ${owner?.party}; move it away`);
  migrateDeals(store.db);
  // The log of a recovered cluster may end before these indexes, and lack these declarations.
  if (owner.cluster !== cluster) store.db.exec("UPDATE deal SET log_index = 0; UPDATE erasure SET is_declared = 0");
  if (Number(owner.is_backup) === 1) run(store, "UPDATE deal SET doubt_until = ?", Date.now() + stepLifeMs);
  run(store, "UPDATE owner SET cluster = ?, is_backup = 0", cluster);
}

/** Copies the deals of a gateway, running or not, into a new file. Throws SQLite's errors. */
export function backUpDeals(folder: string, target: string): void {
  backUpDatabase(dealsFileIn(folder), target, "UPDATE owner SET is_backup = 1");
}

function all(store: Store, sql: string, ...values: Value[]): Columns[] {
  return statementOf(store, sql).all(...values);
}

function run(store: Store, sql: string, ...values: Value[]): number {
  return Number(statementOf(store, sql).run(...values).changes);
}

function readDeal(store: Store, row: Columns): Deal & { readonly changed: number } {
  const id = String(row.id);
  const isErased = Number(row.is_erased) === 1;
  const contract = isErased ? undefined : contractOf(store, id);
  return {
    id,
    parties: String(row.parties).split(" "),
    steps: Number(row.steps),
    head: textOf(row.head),
    time: Number(row.time),
    index: Number(row.log_index),
    contract: contract && { path: contract.path, hash: contract.hash },
    isErased,
    doubtUntil: Number(row.doubt_until),
    changed: Number(row.changed),
  };
}

function contractOf(store: Store, id: string): ReturnType<Store["contracts"]["get"]> {
  if (!store.contracts.has(id)) {
    const contract = decodeContract(contentOf(store, id, positions.action));
    store.contracts.set(id, contract && { path: contract.path, hash: contract.hash, rules: contract.rules });
  }
  return store.contracts.get(id);
}

/**
 * The party's own copy of a deal's contract: the one that it allows, or the one that it allowed at the opening. The rules are
 * always those of the opening, since a contract has the same hash under several rules.
 */
export function sourcesOf(store: Store, id: string): DealContract | undefined {
  const opened = contractOf(store, id);
  if (opened === undefined) return undefined;
  const allowed = store.allowed(opened.hash);
  if (allowed?.rules === opened.rules) return allowed;
  // Sources that were checked under newer rules may not compile under those of the deal.
  const kept = bytesOf(all(store, "SELECT * FROM contract WHERE deal = ?", id)[0]?.content);
  const copy = (kept && decodeContract(kept)) ?? allowed;
  return copy && { ...copy, rules: opened.rules };
}

/** True for a deal that came from a store of version 0.4. */
export function hasCardNames(store: Store, deal: string): boolean {
  return all(store, "SELECT 1 FROM card_names WHERE deal = ?", deal).length > 0;
}

/** The head of a party's last call or opening. Documents alone do not count, since a party can attach them without reading. */
export function headOfLastCall(store: Store, deal: string, party: string): string | undefined {
  const sql = `SELECT head FROM step CROSS JOIN item USING (head) WHERE deal = ? AND state = 'done' AND taker = ?
    AND position = ${positions.action} AND (number = 0 OR length(content) > 0) ORDER BY number DESC LIMIT 1`;
  return textOf(all(store, sql, deal, party)[0]?.head);
}

/** Keeps the validators' receipt for this head, if the party has all steps up to it. */
export function saveReceipt(store: Store, head: string, json: string): void {
  const sql = "REPLACE INTO receipt SELECT deal, cluster, head, ? FROM step, owner WHERE head = ? AND state = 'done'";
  run(store, sql, json, head);
}

/** The newest one, and the step that it proves. `isFormer`: it is from before a recovery of the cluster. */
export function receiptOf(store: Store, deal: string): { step: number; json: string; isFormer: boolean } | undefined {
  const sql = `SELECT number, json, r.cluster != owner.cluster AS former FROM receipt r CROSS JOIN step USING (head), owner
    WHERE r.deal = ? AND state = 'done' ORDER BY former, number DESC`;
  const [row] = all(store, sql, deal);
  return row && { step: Number(row.number), json: String(row.json), isFormer: Number(row.former) === 1 };
}

function stepsWhere(store: Store, condition: string, ...values: Value[]): StoredStep[] {
  return all(store, `SELECT * FROM step WHERE ${condition}`, ...values).map((row) => ({
    deal: String(row.deal),
    number: Number(row.number),
    head: String(row.head),
    state: String(row.state) as Held["state"],
    before: textOf(row.previous),
    by: String(row.taker),
    time: Number(row.time),
    root: String(row.root),
    payments: String(row.payments),
    key: textOf(row.key),
    command: bytesOf(row.command),
    index: Number(row.log_index),
  }));
}

function usageOf(store: Store, party: string): ReturnType<Disk["usage"]> {
  const sql = `SELECT count(*) AS count, total(bytes) AS pending, (SELECT bytes FROM usage WHERE taker = ?) AS stored
    FROM step WHERE taker = ? AND state = 'pending'`;
  const [row] = all(store, sql, party, party);
  return { bytes: Number(row?.stored), pending: Number(row?.count), pendingBytes: Number(row?.pending) };
}

/** Those that have changed after this time, the oldest change first. No two have the same `changed`. */
export function dealsAfter(store: Store, changed: number, limit: number): (Deal & { readonly changed: number })[] {
  const rows = all(store, "SELECT * FROM deal WHERE changed > ? ORDER BY changed LIMIT ?", changed, limit);
  return rows.map((row) => readDeal(store, row));
}

export function dealsWithPendingSteps(store: Store): string[] {
  const rows = all(store, "SELECT DISTINCT deal FROM step INDEXED BY pending_step WHERE state = 'pending'");
  return rows.map((row) => String(row.deal));
}

/** Also of a deal whose opening is pending. */
export function partiesOf(store: Store, deal: string): readonly string[] {
  return textOf(all(store, "SELECT parties FROM step WHERE head = ?", deal)[0]?.parties)?.split(" ") ?? [];
}

export function stepsFrom(
  store: Store,
  deal: string,
  state: "done" | "lost",
  from: number,
  limit: number,
): StoredStep[] {
  return stepsWhere(store, "deal = ? AND state = ? AND number >= ? ORDER BY number LIMIT ?", deal, state, from, limit);
}

/** Undefined if the item is erased, or not fetched yet. */
export function openedAt(store: Store, head: string, position: number): Opened | undefined {
  const [row] = all(store, "SELECT salt, content FROM item WHERE head = ? AND position = ?", head, position);
  const [salt, content] = [bytesOf(row?.salt), bytesOf(row?.content)];
  return salt && { salt, content: content ?? new Uint8Array(0) };
}

export function contentOf(store: Store, head: string, position: number): Uint8Array {
  return openedAt(store, head, position)?.content ?? new Uint8Array(0);
}

/** A step's items, with salt and content where `isWanted` says so. */
export function itemsOf(store: Store, head: string, isWanted: (position: number, seal: string) => boolean): Item[] {
  return all(store, "SELECT seal FROM item WHERE head = ? ORDER BY position", head).map((row, position) => {
    const seal = String(row.seal);
    return { seal, opened: isWanted(position, seal) ? openedAt(store, head, position) : undefined };
  });
}

export function documentsOf(store: Store, head: string): StoredDocument[] {
  const sql =
    "SELECT seal, label, length(content) AS size FROM item WHERE head = ? AND position >= ? ORDER BY position";
  return all(store, sql, head, positions.documents).map(({ seal, label, size }) => ({
    seal: String(seal),
    bytes: label === null ? 0 : Number(size) - Buffer.byteLength(`${label}\n`),
    label: label === null ? undefined : JSON.parse(String(label)),
  }));
}

/** Where a deal has the document with this seal. */
export function placesOf(
  store: Store,
  deal: string,
  seal: string,
): { readonly head: string; readonly position: number }[] {
  const sql =
    "SELECT head, position FROM item CROSS JOIN step USING (head) WHERE seal = ? AND deal = ? AND position >= ?";
  return all(store, sql, seal, deal, positions.documents).map(({ head, position }) => ({
    head: String(head),
    position: Number(position),
  }));
}

/** The seals of the documents that this party has neither stored nor erased. */
export function missingDocuments(store: Store, deal: string): string[] {
  const sql = `SELECT DISTINCT seal FROM step CROSS JOIN item USING (head) WHERE deal = ? AND state = 'done' AND padding IS NULL
    AND seal NOT IN (SELECT seal FROM erasure WHERE deal = step.deal)`;
  return all(store, sql, deal).map(({ seal }) => String(seal));
}

export function write(store: Store, change: Write): void {
  inWriteTransaction(store.db, () => {
    if (change.kind === "hold") for (const step of change.steps) hold(store, change.parties, step);
    else if (change.kind === "drop") deleteSteps(store, "head = ?", change.head);
    else advance(store, change);
  });
}

function deleteSteps(store: Store, condition: string, value: string): void {
  if (run(store, `DELETE FROM step WHERE ${condition}`, value) > 0) store.needsPurge = true;
}

function hold(store: Store, parties: readonly string[], step: Held & { readonly items: readonly Item[] }): void {
  const { head, deal, number, state, before, by, time, root, payments, key, command, items } = step;
  if (store.held(head) !== undefined) {
    run(store, "UPDATE step SET state = ? WHERE head = ? AND state = 'lost'", state, head);
    return;
  }
  const listed = number === 0 ? parties.join(" ") : null;
  const values = [head, deal, number, state, before, by, time, root, payments, listed, key, command];
  const sql = "INSERT INTO step VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, NULL)";
  const own = number === 0 && store.allowed(decodeContract(contentAt(items, positions.action))?.hash ?? "");
  const copy = own ? encodeContract(own) : undefined;
  run(store, sql, ...values.map((one) => one ?? null), items.length * itemOverheadBytes + (copy?.length ?? 0));
  if (copy) run(store, `INSERT INTO contract VALUES (?, ${padding}, ?)`, head, copy);
  for (const [position, { seal, opened }] of items.entries()) {
    run(store, "INSERT INTO item (head, position, seal) VALUES (?, ?, ?)", head, position, seal);
    const isDocument = position >= positions.documents;
    if (opened !== undefined && !(isDocument && isErased(store, deal, seal))) fill(store, head, position, opened);
  }
}

function fill(store: Store, head: string, position: number, { salt, content }: Opened): void {
  const document = position < positions.documents ? undefined : decodeDocument(content);
  const label = document === undefined ? null : JSON.stringify({ name: document.name, type: document.type });
  const sql = `UPDATE item SET padding = ${padding}, label = ?, salt = ?, content = ? WHERE head = ? AND position = ? AND padding IS NULL`;
  if (run(store, sql, label, salt, content, head, position) > 0)
    run(store, "UPDATE step SET bytes = bytes + ? WHERE head = ?", content.length, head);
}

/** Adds a fetched document whose seal is checked, unless it has been erased meanwhile. */
export function addDocument(store: Store, deal: string, seal: string, opened: Opened): void {
  if (isErased(store, deal, seal)) return;
  inWriteTransaction(store.db, () => {
    for (const { head, position } of placesOf(store, deal, seal)) fill(store, head, position, opened);
  });
}

const nextChange = "(SELECT max(?, coalesce(max(changed), 0) + 1) FROM deal)";

function advance(store: Store, { deal, view, kept, heads, doubtUntil }: Extract<Write, { kind: "advance" }>): void {
  const { index, row } = view;
  run(store, "UPDATE step SET state = 'lost' WHERE deal = ? AND state = 'done' AND number > ?", deal, kept);
  for (const head of heads)
    run(store, "UPDATE step SET state = 'done', command = NULL, log_index = ? WHERE head = ?", index, head);
  deleteSteps(store, "deal = ? AND state IN ('pending', 'fetched')", deal);
  const parties = (row?.parties ?? partiesOf(store, deal)).join(" ");
  const time = store.held(row?.head ?? "")?.time ?? 0;
  const values = [deal, parties, row?.steps ?? 0, row?.head ?? null, time, index, doubtUntil, Date.now()];
  run(store, `INSERT OR REPLACE INTO deal VALUES (?, ?, ?, ?, ?, ?, 0, ?, ${nextChange})`, ...values);
}

/** The deal's id stands for all its items. */
export function isErased(store: Store, deal: string, seal: string): boolean {
  return all(store, "SELECT 1 FROM erasure WHERE deal = ? AND seal IN (deal, ?)", deal, seal).length > 0;
}

/** Deletes a document's salt and content, or with the deal's id as `seal`, all but the deal's id and parties. Call `purge` afterwards. */
export function erase(store: Store, deal: Pick<Deal, "id" | "parties">, seal: string): void {
  const { id, parties } = deal;
  store.needsPurge = true;
  inWriteTransaction(store.db, () => {
    run(store, "INSERT OR IGNORE INTO erasure VALUES (?, ?, 0)", id, seal);
    for (const { head, position } of placesOf(store, id, seal)) {
      const size = "(SELECT coalesce(length(content), 0) FROM item WHERE head = step.head AND position = ?)";
      run(store, `UPDATE step SET bytes = bytes - ${size} WHERE head = ?`, position, head);
      const emptied = "padding = NULL, label = NULL, salt = NULL, content = NULL";
      run(store, `UPDATE item SET ${emptied} WHERE head = ? AND position = ?`, head, position);
    }
    if (seal === id) {
      deleteSteps(store, "deal = ?", id);
      run(store, "DELETE FROM snapshot WHERE deal = ?", id);
      const sql = `INSERT INTO deal VALUES (?, ?, 0, NULL, 0, 0, 1, -1, ${nextChange}) ON CONFLICT (id) DO UPDATE SET is_erased = 1`;
      run(store, sql, id, parties.join(" "), Date.now());
      store.contracts.delete(id);
    }
    run(store, `UPDATE deal SET changed = ${nextChange} WHERE id = ?`, Date.now(), id);
  });
}

export function undeclaredErasures(store: Store): { readonly deal: string; readonly seal: string }[] {
  const rows = all(store, "SELECT deal, seal FROM erasure WHERE is_declared = 0");
  return rows.map(({ deal, seal }) => ({ deal: String(deal), seal: String(seal) }));
}

export function setDeclared(store: Store, deal: string, seal: string): void {
  run(store, "UPDATE erasure SET is_declared = 1 WHERE deal = ? AND seal = ?", deal, seal);
}

/** Empties the write-ahead log, which has the old pages. False while another program reads the file. */
export function purge(store: Store): boolean {
  if (store.needsPurge) store.needsPurge = pragma(store.db, "wal_checkpoint(TRUNCATE)") !== 0;
  return !store.needsPurge;
}

export function snapshotOf(
  store: Store,
  deal: string,
): { readonly head: string; readonly state: Uint8Array } | undefined {
  const [row] = all(store, "SELECT head, state FROM snapshot WHERE deal = ?", deal);
  const state = bytesOf(row?.state);
  return state && { head: String(row?.head), state };
}

export function saveSnapshot(store: Store, deal: string, head: string, state: Uint8Array): void {
  run(store, `INSERT OR REPLACE INTO snapshot VALUES (?, ?, ${padding}, ?)`, deal, head, state);
}
