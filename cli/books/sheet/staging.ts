/** A temporary database for one import, so that its memory does not grow with the file. The system removes it even if the process is killed. */
import { DatabaseSync } from "node:sqlite";
import { bytesOf } from "../../../ledger/sqlite.ts";
import type { NewPosting } from "../../../sdk/books.ts";
import { referenceKey } from "../references.ts";
import type { Role } from "./roles.ts";

/** A row of the file. `isContinued` means that its reference is empty, and is taken from the row above. */
export type StagedRow = {
  readonly line: number;
  readonly ref: string;
  readonly isContinued: boolean;
  /** Counts the stretches of adjacent rows with the same reference. */
  readonly stretch: number;
  /** Counts the rows of titles above it, of which joined exports have several. */
  readonly section: number;
  readonly cells: Readonly<Partial<Record<Role, string>>>;
  /** In a file about one account: the cells of `unusedColumns`. */
  readonly unused?: readonly string[];
};

/** `line` is where the posting starts in the file. */
export type CheckedPosting = Required<NewPosting> & { readonly line: number };

export type Staging = Disposable & {
  /** A copy of the file: it may be a pipe, or change while it is read. */
  readonly addBytes: (piece: Uint8Array) => void;
  readonly bytes: () => Iterable<Uint8Array>;
  readonly addRow: (row: StagedRow) => void;
  /** The rows of each reference together, in the order in which the references first occur. */
  readonly rows: () => Iterable<StagedRow>;
  /** Remembers an account's name. Returns the first name that has the same `key`; the names of an export yield only to the book's. */
  readonly firstSpelling: (key: string, name: string, source: "book" | "export" | "file") => string;
  /** Counts the rows with these contents, in the file's order. `first` is the line of the first one, if other days or titles lie between. */
  readonly countEqual: (
    contents: string,
    day: string,
    row: StagedRow,
  ) => { readonly count: number; readonly first?: number };
  /** Returns an earlier posting of the same day whose reference differs only in its spelling. */
  readonly addPosting: (posting: CheckedPosting) => CheckedPosting | undefined;
  readonly hasPosting: (ref: string) => boolean;
  readonly postings: () => Iterable<CheckedPosting>;
  /** Forgets everything but the file's bytes, so that they can be read with other flags. */
  readonly clear: () => void;
};

const schema = `PRAGMA journal_mode = OFF; PRAGMA temp_store = FILE; BEGIN;
  CREATE TABLE piece (bytes BLOB); CREATE TABLE row (line INTEGER PRIMARY KEY, ref TEXT, json TEXT);
  CREATE TABLE account (key TEXT, name TEXT, UNIQUE (key, name));
  CREATE TABLE equal (contents TEXT PRIMARY KEY, line INTEGER, run INTEGER, count INTEGER);
  CREATE TABLE posting (ref TEXT UNIQUE, key TEXT UNIQUE, json TEXT)`;

export function openStaging(): Staging {
  const db = new DatabaseSync("");
  db.exec(schema);
  const [addBytes, pieceAt, addRow, addAccount, spellings, addEqual, addPosting, withKey, withRef] = [
    db.prepare("INSERT INTO piece VALUES (?)"),
    db.prepare("SELECT bytes FROM piece WHERE rowid = ?"),
    db.prepare("INSERT INTO row VALUES (?, ?, ?)"),
    db.prepare("INSERT OR IGNORE INTO account VALUES (?, ?)"),
    db.prepare("SELECT name FROM account WHERE key = ? ORDER BY name = ? DESC LIMIT 1"),
    db.prepare("INSERT INTO equal VALUES (?, ?, ?, 1) ON CONFLICT DO UPDATE SET count = count + 1 RETURNING *"),
    db.prepare("INSERT INTO posting VALUES (?, ?, ?) ON CONFLICT (key) DO NOTHING"),
    db.prepare("SELECT json FROM posting WHERE key = ?"),
    db.prepare("SELECT 1 FROM posting WHERE ref = ?"),
  ];
  /** The adjacent rows of one day. */
  let run = { day: "", section: 0, line: 0 };
  function* parsed<T>(sql: string): Generator<T> {
    for (const { json } of db.prepare(sql).iterate()) yield JSON.parse(String(json));
  }
  return {
    addBytes: (piece) => void addBytes.run(piece),
    *bytes() {
      for (let i = 1, piece = pieceAt.get(i); piece !== undefined; piece = pieceAt.get(++i))
        yield bytesOf(piece.bytes) ?? new Uint8Array(0);
    },
    addRow: (row) => void addRow.run(row.line, row.ref, JSON.stringify(row)),
    rows: () => {
      db.exec("CREATE INDEX IF NOT EXISTS of_ref ON row (ref)");
      const isFirst = "first.line = (SELECT min(line) FROM row WHERE ref = first.ref)";
      return parsed(
        `SELECT row.json FROM row AS first CROSS JOIN row ON row.ref = first.ref WHERE ${isFirst} ORDER BY first.line, row.line`,
      );
    },
    firstSpelling: (key, name, source) => {
      const known = source === "book" ? undefined : spellings.get(key, name)?.name;
      if (known === undefined && source !== "export") addAccount.run(key, name);
      return String(known ?? name);
    },
    countEqual: (contents, day, { line, section }) => {
      if (day !== run.day || section !== run.section) run = { day, section, line };
      const found = addEqual.get(contents, line, run.line);
      return { count: Number(found?.count), ...(found?.run !== run.line && { first: Number(found?.line) }) };
    },
    addPosting: (posting) => {
      const [key, json] = [posting.day + referenceKey(posting.ref), JSON.stringify(posting)];
      if (addPosting.run(posting.ref, key, json).changes > 0) return undefined;
      addPosting.run(posting.ref, null, json);
      return JSON.parse(String(withKey.get(key)?.json));
    },
    hasPosting: (ref) => withRef.get(ref) !== undefined,
    postings: () => parsed("SELECT json FROM posting ORDER BY rowid"),
    clear: () => {
      db.exec("DELETE FROM row; DELETE FROM account; DELETE FROM equal; DELETE FROM posting");
      run = { day: "", section: 0, line: 0 };
    },
    [Symbol.dispose]: () => db.close(),
  };
}
