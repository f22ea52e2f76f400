/** A queue of values in a temporary file, which the system removes even if the process is killed. */
import { DatabaseSync } from "node:sqlite";
import { deserialize, serialize } from "node:v8";
import { because } from "../../config/files/because.ts";
import { bytesOf } from "../../ledger/sqlite.ts";

export type Spool<T> = Disposable & {
  /** Throws `NoRoom`. `tag` is for `drop`. */
  readonly add: (value: T, tag?: string) => void;
  readonly drop: (tag: string) => void;
  readonly values: () => Iterable<T>;
};

export class NoRoom extends Error {}

/** Small contents stay in memory. */
export function openSpool<T>(): Spool<T> {
  const db = new DatabaseSync("");
  db.exec("PRAGMA journal_mode = OFF; CREATE TABLE spool (tag TEXT, value BLOB)");
  const insert = db.prepare("INSERT INTO spool VALUES (?, ?)");
  const remove = db.prepare("DELETE FROM spool WHERE tag = ?");
  const select = db.prepare("SELECT value FROM spool ORDER BY rowid");
  return {
    add: (value, tag = "") => {
      try {
        insert.run(tag, serialize(value));
      } catch (error) {
        throw new NoRoom(
          `a temporary file cannot be written (${because(error)}); set TMPDIR to a folder with free space`,
        );
      }
    },
    drop: (tag) => void remove.run(tag),
    *values() {
      for (const { value } of select.iterate()) yield deserialize(bytesOf(value) ?? new Uint8Array(0));
    },
    [Symbol.dispose]: () => db.close(),
  };
}
