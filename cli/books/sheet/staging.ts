/** A temporary database for one import, so that its memory does not grow with the file. The system removes it even if the process is killed. */
import { DatabaseSync } from "node:sqlite";
import { bytesOf } from "../../../ledger/sqlite.ts";
import type { NewPosting } from "../../../sdk/books.ts";
import type { Role } from "./roles.ts";

/** A row of the file. `isContinued` means that its reference is empty, and is taken from the row above. */
export type StagedRow = {
  readonly line: number;
  readonly ref: string;
  readonly isContinued: boolean;
  /** Counts the stretches of adjacent rows with the same reference. */
  readonly stretch: number;
  readonly cells: Readonly<Partial<Record<Role, string>>>;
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
  /** Remembers an account's name. Returns the first name that has the same `key`, unless this one is known to be right. */
  readonly firstSpelling: (key: string, name: string, isRight: boolean) => string;
  readonly addPosting: (posting: CheckedPosting) => void;
  readonly postings: () => Iterable<CheckedPosting>;
};

export function openStaging(): Staging {
  const db = new DatabaseSync("");
  db.exec(`PRAGMA journal_mode = OFF; PRAGMA temp_store = FILE; BEGIN;
    CREATE TABLE piece (bytes BLOB); CREATE TABLE row (line INTEGER PRIMARY KEY, ref TEXT, json TEXT);
    CREATE TABLE account (key TEXT, name TEXT, UNIQUE (key, name)); CREATE TABLE posting (json TEXT)`);
  const [addBytes, addRow, addAccount, spellings, addPosting] = [
    db.prepare("INSERT INTO piece VALUES (?)"),
    db.prepare("INSERT INTO row VALUES (?, ?, ?)"),
    db.prepare("INSERT OR IGNORE INTO account VALUES (?, ?)"),
    db.prepare("SELECT name FROM account WHERE key = ? ORDER BY name = ? DESC LIMIT 1"),
    db.prepare("INSERT INTO posting VALUES (?)"),
  ];
  function* parsed<T>(sql: string): Generator<T> {
    for (const { json } of db.prepare(sql).iterate()) yield JSON.parse(String(json));
  }
  return {
    addBytes: (piece) => void addBytes.run(piece),
    *bytes() {
      for (const { bytes } of db.prepare("SELECT bytes FROM piece ORDER BY rowid").iterate())
        yield bytesOf(bytes) ?? new Uint8Array(0);
    },
    addRow: (row) => void addRow.run(row.line, row.ref, JSON.stringify(row)),
    rows: () => {
      db.exec("CREATE INDEX of_ref ON row (ref)");
      const isFirst = "first.line = (SELECT min(line) FROM row WHERE ref = first.ref)";
      return parsed(
        `SELECT row.json FROM row AS first CROSS JOIN row ON row.ref = first.ref WHERE ${isFirst} ORDER BY first.line, row.line`,
      );
    },
    firstSpelling: (key, name, isRight) => {
      const known = isRight ? undefined : spellings.get(key, name)?.name;
      if (known === undefined) addAccount.run(key, name);
      return String(known ?? name);
    },
    addPosting: (posting) => void addPosting.run(JSON.stringify(posting)),
    postings: () => parsed("SELECT json FROM posting ORDER BY rowid"),
    [Symbol.dispose]: () => db.close(),
  };
}
