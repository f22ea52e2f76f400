/** Files inside a copy of a log, such as the state in a backup: each in pieces, since SQLite holds at most 1 GB in one value. */
import { closeSync, fstatSync, openSync, readSync, writeSync } from "node:fs";
import { bytesOf, type Database } from "../sqlite.ts";

const pieceBytes: number = 1024 * 1024;

export function attachFile(db: Database, name: string, file: number): void {
  createTable(db);
  const insert = db.prepare("INSERT INTO attachment VALUES (?, ?, ?)");
  const { size } = fstatSync(file);
  for (let at = 0, piece = 0; at < size; piece++) {
    const bytes = new Uint8Array(Math.min(pieceBytes, size - at));
    const read = readSync(file, bytes, 0, bytes.length, at);
    if (read === 0) throw new Error(`${name} became shorter while it was copied`);
    insert.run(name, piece, bytes.subarray(0, read));
    at += read;
  }
}

export function attachBytes(db: Database, name: string, bytes: Uint8Array): void {
  createTable(db);
  db.prepare("INSERT INTO attachment VALUES (?, 0, ?)").run(name, bytes);
}

function createTable(db: Database): void {
  db.exec(
    "CREATE TABLE IF NOT EXISTS attachment (name TEXT NOT NULL, piece INTEGER NOT NULL, bytes BLOB NOT NULL, PRIMARY KEY (name, piece)) STRICT",
  );
}

/** The bytes of a small file; undefined if there is none of this name. */
export function attachedBytes(db: Database, name: string): Uint8Array | undefined {
  return bytesOf(db.prepare("SELECT bytes FROM attachment WHERE name = ? AND piece = 0").get(name)?.bytes);
}

/** Writes a file that must not exist; false if there is none of this name. */
export function writeAttached(db: Database, name: string, path: string): boolean {
  const pieces = db.prepare("SELECT bytes FROM attachment WHERE name = ? ORDER BY piece");
  let file: number | undefined;
  try {
    for (const { bytes } of pieces.iterate(name)) {
      file ??= openSync(path, "wx", 0o600);
      const piece = bytesOf(bytes) ?? new Uint8Array();
      for (let done = 0; done < piece.length;) done += writeSync(file, piece, done);
    }
    return file !== undefined;
  } finally {
    if (file !== undefined) closeSync(file);
  }
}
