/**
 * The commands that were sent with an Idempotency-Key, on disk. A command is written down before it is sent, so a gateway that was killed
 * knows what to send again, and a repeated request gets the first one's result.
 *
 * Rule  a row with an envelope may take effect at any time
 * Rule  a key is removed as a whole, and only when its time is over
 * Rule  that time is the gateway's running time: the machine's clock may jump, in either direction and also at a start
 */
import { join } from "node:path";
import type { AgreedResult, SignedCommand } from "../../client/job.ts";
import { because } from "../../config/files/because.ts";
import {
  backUpDatabase,
  bytesOf,
  type Columns,
  type Database,
  integerOf,
  openDatabase,
  type Statement,
  textOf,
} from "../../ledger/sqlite.ts";
import type { LogIndex, NodeId, RequestId } from "../../wire/types.ts";
import { applyMs, clockSaveMs, expireMs, keyGraceMs } from "../limits.ts";
import { migrateKeys } from "../migrations/migrate-keys.ts";
import { rowChecksum } from "../row-checksum.ts";
import { disownKeys } from "./key-owners.ts";

export type KeyedCommand = {
  readonly key: string;
  /** Its position in the request's batch, from 0. */
  readonly position: number;
  /** The hash of the request's commands; in rows of version 0.2, that of the body's bytes. */
  readonly body: Uint8Array;
  readonly request: RequestId;
  /** The bytes that were sent; empty once there is a result, or will be none. */
  readonly envelope: Uint8Array;
  readonly receipt: AgreedResult | undefined;
  /** Why there will be no result, or, if there is an envelope, why it waits until its caller asks again. */
  readonly failure: string | undefined;
};

export type KeyLimits = { readonly keyHours: number; readonly keyBytesMax: number };

const unlimited: KeyLimits = { keyHours: Number.POSITIVE_INFINITY, keyBytesMax: Number.POSITIVE_INFINITY };

/** Texts kept with a key: a relayed client's first envelope and its result, a receipt, and with an envelope's hash its first key. */
type NoteName = "signed" | "result" | "receipt" | "key";

export type Keys = KeyLimits & {
  readonly db: Database;
  readonly statements: Readonly<Record<keyof typeof queries, Statement>>;
  /** Writes that share the next transaction, with their keys. */
  queue: (readonly [key: string, write: () => void])[];
  /** Writes the queue with a sync, or throws and writes nothing. Always the same function: see `SendOptions.onSigned`. */
  readonly makeDurable: () => void;
  readonly ticker: NodeJS.Timeout;
  /** By `performance.now`. Until then, keys expire only to make room. */
  readonly graceEnd: number;
  /** The keys' clock is this plus `performance.now`. It stands still while no gateway has the file open. */
  readonly clockOffset: number;
  /** The last time of that clock that was written down. */
  savedMs: number;
  nextSync: Promise<void> | undefined;
  /** Why a write has failed, until one with a sync succeeds. */
  failure: string | undefined;
  /** Of the file, without its free pages. */
  bytes: number;
  /** When `bytes` was read, by `performance.now`. */
  measuredAt: number;
  /** SQLite's present setting. */
  synchronous: Synchronous;
};

type Synchronous = "FULL" | "NORMAL";

/** Reading the size costs as much as writing a row. While the file has much room, it is read only this often. */
const measureMs = 20;
const muchRoomBytes: number = 256 * 1024 * 1024;

const schema = `
  CREATE TABLE IF NOT EXISTS command (
    id INTEGER PRIMARY KEY AUTOINCREMENT,
    key TEXT NOT NULL,
    position INTEGER NOT NULL,
    body BLOB NOT NULL,
    request INTEGER NOT NULL,
    envelope BLOB NOT NULL,
    log_index INTEGER,
    outcome BLOB,
    nodes TEXT,
    failure TEXT,
    UNIQUE (key, position)
  ) STRICT;
  CREATE INDEX IF NOT EXISTS by_request ON command (request);
  CREATE INDEX IF NOT EXISTS unfinished ON command (request) WHERE outcome IS NULL AND failure IS NULL;
`;

const queries = {
  begin: "BEGIN",
  commit: "COMMIT",
  saveClock: "UPDATE clock SET ms = ?",
  // SQLite reads a whole outcome to reach a column behind it.
  find: `SELECT key, position, body, request, envelope, iif(typeof(outcome) = 'blob', log_index, NULL) AS log_index,
    iif(typeof(outcome) = 'blob', NULL, failure) AS failure FROM command WHERE key = ? ORDER BY position`,
  findResult: "SELECT * FROM command WHERE key = ? AND position = ?",
  withRequest: "SELECT * FROM command WHERE request = ?",
  unfinished: "SELECT * FROM command WHERE outcome IS NULL AND failure IS NULL ORDER BY request",
  signed: `INSERT INTO command (key, position, body, request, envelope) VALUES (?, ?, ?, ?, ?)
    ON CONFLICT (key, position) DO UPDATE SET request = excluded.request, envelope = excluded.envelope, failure = NULL`,
  result:
    "UPDATE command SET log_index = ?, outcome = ?, nodes = ?, short = ?, sum = ?, envelope = x'' WHERE key = ? AND position = ?",
  failure: "UPDATE command SET failure = ? WHERE key = ? AND position = ?",
  withEnvelope: "SELECT * FROM command WHERE length(envelope) > 0 ORDER BY request",
  abandon: "UPDATE command SET failure = ?, envelope = x'' WHERE key = ? AND position = ?",
  removeLast:
    "DELETE FROM command WHERE key = $key AND position = $position AND position = (SELECT max(position) FROM command WHERE key = $key)",
  touch: "INSERT OR REPLACE INTO age VALUES (?, ?)",
  readNote: "SELECT text FROM key_note WHERE key = ? AND name = ?",
  writeNote: "INSERT OR REPLACE INTO key_note VALUES (?, ?, ?)",
  expired: "SELECT key FROM age WHERE written_ms < ? ORDER BY written_ms LIMIT 1",
  removeCommands: "DELETE FROM command WHERE key = ?",
  removeNotes: "DELETE FROM key_note WHERE key = ?",
  removeAge: "DELETE FROM age WHERE key = ?",
  hasEnvelope: "SELECT 1 FROM command WHERE key = ? AND length(envelope) > 0",
  bytes:
    "SELECT (page_count - freelist_count) * page_size AS bytes FROM pragma_page_count, pragma_freelist_count, pragma_page_size",
} as const;

export function keysFileIn(folder: string): string {
  return join(folder, "keys.sqlite");
}

/** Opens the file in this folder; throws SQLite's errors. */
export function openKeys(folder: string, limits: KeyLimits): Keys {
  const db = openDatabase(keysFileIn(folder), "write");
  db.exec(schema);
  migrateKeys(db);
  const last = db.prepare("SELECT max(ms, coalesce((SELECT max(written_ms) FROM age), 0)) AS ms FROM clock").get();
  const savedMs = numberOf(last?.ms);
  const prepared = Object.entries(queries).map(([name, text]) => [name, db.prepare(text)]);
  const keys: Keys = {
    ...limits,
    db,
    statements: Object.fromEntries(prepared),
    queue: [],
    makeDurable: () => writeQueue(keys, "FULL"),
    ticker: setInterval(() => tick(keys), expireMs),
    clockOffset: savedMs - performance.now(),
    savedMs,
    nextSync: undefined,
    graceEnd: performance.now() + Math.min(keyGraceMs, limits.keyHours * 3_600_000),
    failure: undefined,
    bytes: 0,
    measuredAt: 0,
    synchronous: "FULL",
  };
  keys.bytes = numberOf(keys.statements.bytes.get()?.bytes);
  removeExpired(keys);
  return keys;
}

export function closeKeys(keys: Keys): void {
  clearInterval(keys.ticker);
  flush(keys);
  saveClock(keys, "FULL");
  keys.db.close();
}

export function hasRoom({ bytes, keyBytesMax }: Keys): boolean {
  return bytes < keyBytesMax;
}

/** Each outcome is read when it is first used: those of one batch can have hundreds of megabytes. */
export function commandsOfKey(keys: Keys, key: string): readonly KeyedCommand[] {
  return keys.statements.find.all(key).map((row) => {
    const command = readRow(row);
    const index = integerOf(row.log_index);
    return index === undefined ? command : { ...command, receipt: receiptOnDisk(keys, command, index as LogIndex) };
  });
}

function receiptOnDisk({ statements }: Keys, { key, position, request }: KeyedCommand, index: LogIndex): AgreedResult {
  let whole: AgreedResult | undefined;
  const read = (): AgreedResult => {
    whole ??= statements.findResult.all(key, position).map(readRow)[0]?.receipt;
    if (whole?.request !== request) throw new Error("the Idempotency-Key has expired during this request");
    return whole;
  };
  return {
    request,
    index,
    latencyMs: 0,
    get outcome() {
      return read().outcome;
    },
    get nodes() {
      return read().nodes;
    },
    get short() {
      return read().short;
    },
  };
}

/** The command that was last sent under this number. */
export function commandOfRequest({ statements }: Keys, request: number): KeyedCommand | undefined {
  return statements.withRequest.all(request).map(readRow)[0];
}

/** Those that have neither result nor failure, by ascending request. */
export function unfinishedCommands({ statements }: Keys): readonly KeyedCommand[] {
  return statements.unfinished.all().map(readRow);
}

/** Call `makeDurable` in the same turn, before the command is sent. A command with a new number replaces its earlier row. */
export function queueSigned(
  keys: Keys,
  key: string,
  body: Uint8Array,
  { position, request, envelope }: SignedCommand,
): void {
  enqueue(keys, key, () => keys.statements.signed.run(key, position, body, request, envelope));
}

/** Needs no sync: after a crash of the machine the same bytes are sent again, and have the same result. */
export function queueResult(
  keys: Keys,
  key: string,
  position: number,
  { index, outcome, nodes, short }: AgreedResult,
): void {
  const result = [index, outcome, nodes.join(" ")];
  const sum = rowChecksum(key, position, ...result, ...(short ? [1] : []));
  enqueue(keys, key, () => keys.statements.result.run(...result, short ? 1 : null, sum, key, position));
}

/** With a reason, the command is sent again only if its caller asks again; with null, it is under way. */
export function queueFailure(keys: Keys, key: string, position: number, reason: string | null): void {
  enqueue(keys, key, () => keys.statements.failure.run(reason, key, position));
}

/** Those that may be sent again, by ascending request. */
export function commandsWithEnvelope({ statements }: Keys): readonly KeyedCommand[] {
  return statements.withEnvelope.all().map(readRow);
}

/** Its envelope is never sent again. If it had no effect and is its key's last command, a repeated request signs it again. */
export function queueAbandoned(
  keys: Keys,
  { key, position }: KeyedCommand,
  effect: "never" | "unknown",
  reason: string,
): void {
  enqueue(keys, key, () => {
    keys.statements.abandon.run(reason, key, position);
    if (effect === "never") keys.statements.removeLast.run({ key, position });
  });
}

export function readNote({ statements }: Keys, key: string, name: NoteName): string | undefined {
  const [text, sum] = [name, `${name} sum`].map((one) => textOf(statements.readNote.get(key, one)?.text));
  if (sum !== undefined && sum !== String(rowChecksum(key, text ?? null))) throw damaged();
  return text;
}

/** Writes at once, without a sync; false if that fails. */
export function writeNote(keys: Keys, key: string, name: NoteName, text: string): boolean {
  enqueue(keys, key, () => {
    keys.statements.writeNote.run(key, name, text);
    // The checksum has a row of its own. Notes from before version 0.4 have none.
    if (name === "result" || name === "receipt")
      keys.statements.writeNote.run(key, `${name} sum`, String(rowChecksum(key, text)));
  });
  return flush(keys);
}

/** Resolves once all that was written is on the disk. Callers in one turn share the sync. */
export function syncKeys(keys: Keys): Promise<void> {
  keys.nextSync ??= new Promise(setImmediate).then(() => {
    keys.nextSync = undefined;
    // Any write with a sync makes the whole write-ahead log durable.
    inWrite(keys, "FULL", () => keys.db.exec("PRAGMA user_version = 1"));
  });
  return keys.nextSync;
}

function enqueue(keys: Keys, key: string, write: () => void): void {
  if (keys.queue.push([key, write]) === 1) queueMicrotask(() => flush(keys));
}

/** Writes the queue so that it survives this process, but not the machine. False if that fails: the disk may be full. */
function flush(keys: Keys): boolean {
  try {
    writeQueue(keys, "NORMAL");
    return true;
  } catch {
    return false;
  }
}

function writeQueue(keys: Keys, synchronous: Synchronous): void {
  const { queue, statements } = keys;
  if (queue.length === 0) return;
  keys.queue = [];
  inWrite(keys, synchronous, () => {
    for (const [, write] of queue) write();
    for (const key of new Set(queue.map(([one]) => one))) statements.touch.run(key, nowOf(keys));
  });
}

function inWrite(keys: Keys, synchronous: Synchronous, write: () => void): void {
  const { db, statements } = keys;
  if (keys.synchronous !== synchronous) db.exec(`PRAGMA synchronous = ${synchronous}`);
  keys.synchronous = synchronous;
  statements.begin.run();
  try {
    write();
    if (keys.keyBytesMax - keys.bytes < muchRoomBytes || performance.now() - keys.measuredAt >= measureMs) {
      keys.bytes = numberOf(statements.bytes.get()?.bytes);
      keys.measuredAt = performance.now();
    }
    statements.commit.run();
    if (synchronous === "FULL") keys.failure = undefined;
  } catch (error) {
    keys.failure = `keys.sqlite cannot be written: ${because(error)}`;
    throw error;
  } finally {
    if (db.isTransaction) db.exec("ROLLBACK");
  }
}

function nowOf({ clockOffset }: Keys): number {
  return Math.floor(clockOffset + performance.now());
}

function tick(keys: Keys): void {
  // A gateway that is not ready gets no requests, so it has to find out by itself that the disk works again.
  if (keys.failure !== undefined) saveClock(keys, "FULL");
  else if (nowOf(keys) - keys.savedMs >= clockSaveMs) saveClock(keys, "NORMAL");
  removeExpired(keys);
}

function saveClock(keys: Keys, synchronous: "FULL" | "NORMAL"): void {
  keys.savedMs = nowOf(keys);
  try {
    inWrite(keys, synchronous, () => keys.statements.saveClock.run(keys.savedMs));
  } catch {
    // The disk may be full. After a restart, keys then hold longer.
  }
}

/** Works for a few milliseconds, and goes on after other work has had its turn. */
function removeExpired(keys: Keys): void {
  if (performance.now() < keys.graceEnd && hasRoom(keys)) return;
  const until = performance.now() + applyMs;
  let isMore = true;
  try {
    inWrite(keys, "NORMAL", () => {
      do isMore = removeOldest(keys);
      while (isMore && performance.now() < until);
    });
    if (isMore) setImmediate(removeExpired, keys);
  } catch {
    // The disk may be full, or the file closed. Keys then hold longer.
  }
}

function removeOldest(keys: Keys): boolean {
  const { expired, hasEnvelope, touch, removeCommands, removeNotes, removeAge } = keys.statements;
  const key = textOf(expired.get(nowOf(keys) - keys.keyHours * 3_600_000)?.key);
  if (key === undefined) return false;
  if (hasEnvelope.get(key) !== undefined) touch.run(key, nowOf(keys));
  else for (const remove of [removeCommands, removeNotes, removeAge]) remove.run(key);
  return true;
}

/** For a gateway without named callers, which would not find their keys. */
export function forgetOwners(keys: Keys): void {
  inWrite(keys, "FULL", () => disownKeys(keys.db));
}

/** Copies the keys of a gateway, running or not, into a new file. Throws SQLite's errors. */
export function backUpKeys(folder: string, target: string): void {
  // After the backup, such a command may take effect under a new number. The copy must not send it once more.
  const giveUp =
    "UPDATE command SET envelope = x'', failure = 'it had no result yet when the keys were backed up' WHERE length(envelope) > 0";
  backUpDatabase(keysFileIn(folder), target, giveUp);
}

/**
 * Copies the keys for the gateway of a successor, which has the log up to `lastIndex`. Commands after it are lost, so their keys take
 * effect again. Returns the number of those commands.
 */
export function carryKeysOver(from: string, to: string, lastIndex: number): number {
  backUpKeys(from, keysFileIn(to));
  const keys = openKeys(to, unlimited);
  try {
    const lost = keys.db
      .prepare("SELECT * FROM command WHERE log_index > ? ORDER BY position DESC")
      .all(lastIndex)
      .map(readRow);
    keys.db.prepare("UPDATE command SET log_index = NULL, outcome = NULL WHERE log_index > ?").run(lastIndex);
    for (const row of lost) {
      keys.statements.removeNotes.run(row.key);
      queueAbandoned(keys, row, "never", "it was lost when the cluster was recovered");
    }
    keys.makeDurable();
    return lost.length;
  } finally {
    closeKeys(keys);
  }
}

function readRow(row: Columns): KeyedCommand {
  const request = numberOf(row.request) as RequestId;
  const outcome = bytesOf(row.outcome);
  const summed = [row.key, row.position, row.log_index, row.outcome, row.nodes].map((value) => value ?? null);
  const isShort = (row.short ?? null) !== null;
  if (isShort) summed.push(row.short ?? null);
  if (outcome !== undefined && row.sum !== null && integerOf(row.sum) !== rowChecksum(...summed)) throw damaged();
  const nodes = (textOf(row.nodes) ?? "").split(" ").flatMap((id) => (id === "" ? [] : [Number(id) as NodeId]));
  return {
    key: textOf(row.key) ?? "",
    position: numberOf(row.position),
    body: bytesOf(row.body) ?? new Uint8Array(0),
    request,
    envelope: bytesOf(row.envelope) ?? new Uint8Array(0),
    receipt:
      outcome === undefined
        ? undefined
        : {
            request,
            index: numberOf(row.log_index) as LogIndex,
            outcome,
            nodes,
            latencyMs: 0,
            ...(isShort && { short: true }),
          },
    failure: textOf(row.failure),
  };
}

function numberOf(value: Columns[string] | undefined): number {
  const number = integerOf(value);
  if (number === undefined) throw damaged();
  return number;
}

function damaged(): Error {
  return new Error("keys.sqlite is damaged: restore its backup, or remove it if no caller will repeat a request");
}
