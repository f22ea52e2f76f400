/**
 * Prevents two nodes from using the same folder. The operating system holds the lock (an exclusive SQLite transaction)
 * for the process, so it ends with the process, even after a crash.
 */
import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Checked } from "../../wire/types.ts";
import { inheritOwner, makeFolder } from "../inherit-owner.ts";
import { busy, type Database, explain, openDatabase, resultCodeOf } from "../sqlite.ts";

export type Lock = { readonly release: () => void };

/**
 * Locks a node's folder and creates it if necessary. A refusal names the process that holds the lock, if known. Nothing
 * else may open `node.lock`: closing it anywhere in the process would release the lock.
 */
export function lockFolder(dir: string): Checked<Lock> {
  const pidFile = join(dir, "node.pid");
  try {
    makeFolder(dir);
    const lock = lockFile(join(dir, "node.lock"));
    if (lock === "held") {
      return { ok: false, reason: `${dir} is in use by a running node${holder(pidFile)}; stop that one first` };
    }
    writeFileSync(pidFile, `${process.pid}\n`);
    inheritOwner(pidFile);
    const release = (): void => {
      rmSync(pidFile, { force: true });
      lock.release();
    };
    return { ok: true, value: { release } };
  } catch (error) {
    return { ok: false, reason: explain(error, dir) };
  }
}

/** Keeps the locks' databases reachable: the garbage collector would close them and release the locks. */
const databases = new Set<Database>();

/** Locks an empty file, which is created if necessary and never deleted. Throws if it cannot be opened. */
export function lockFile(file: string): Lock | "held" {
  let db: Database | undefined;
  try {
    db = openDatabase(file, "lock");
    db.exec("BEGIN EXCLUSIVE");
  } catch (error) {
    db?.close();
    if (resultCodeOf(error) === busy) return "held";
    throw error;
  }
  const held = db;
  databases.add(held);
  const release = (): void => {
    if (databases.delete(held)) held.close();
  };
  return { release };
}

/** The pid file only serves this message, so it may be stale or missing. */
function holder(pidFile: string): string {
  try {
    const pid = Number(readFileSync(pidFile, "utf8"));
    return Number.isSafeInteger(pid) && pid > 0 ? ` (process ${pid}, says ${pidFile})` : "";
  } catch {
    return "";
  }
}
