/**
 * Opens a store for reading without changing any file. How depends on whether a node is running and on what it left
 * behind.
 */
import { constants, copyFileSync, existsSync, mkdtempSync, rmSync, statSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Checked } from "../../wire/types.ts";
import { type Database, openDatabase } from "../sqlite.ts";
import { type Lock, lockFile } from "../store/lock.ts";
import { checkWal, copyWal } from "../store/wal.ts";

type AuditSource = { readonly db: Database; readonly close: () => void };

/** The end of the refusal of a running node's store. */
export const inUseText = "is in use: stop its node first";

/**
 * Refuses a missing file or a damaged write-ahead log, and a running node's if it has to be stopped. Throws SQLite's error if the
 * file cannot be opened.
 */
export function openForAudit(file: string, node: "running" | "stopped" = "running"): Checked<AuditSource> {
  if (!existsSync(file)) return { ok: false, reason: `${file}: no such file` };
  const cleanups: (() => void)[] = [];
  const cleanUp = (): void => {
    for (const clean of cleanups) clean();
  };
  try {
    const lock: Lock | "held" | undefined = existsSync(`${file}-lock`) ? lockFile(`${file}-lock`) : undefined;
    if (lock === "held" && node === "stopped") return { ok: false, reason: `${file} ${inUseText}` };
    // A running node's write-ahead log changes all the time: let SQLite read one consistent state of it.
    if (lock === "held") return sourceOf(openDatabase(file, "read"), cleanUp);
    // No node may start while the file is read as immutable.
    if (lock !== undefined) cleanups.push(lock.release);
    const wal = `${file}-wal`;
    if ((statSync(wal, { throwIfNoEntry: false })?.size ?? 0) === 0) {
      return sourceOf(openDatabase(file, "immutable"), cleanUp);
    }
    const checked = checkWal(wal);
    if (!checked.ok) {
      cleanUp();
      return { ok: false, reason: `${file}: ${checked.reason}` };
    }
    // SQLite can only read a write-ahead log if it may write an index next to it: work on a copy in a temporary folder.
    const folder = mkdtempSync(join(tmpdir(), "juno-audit-"));
    cleanups.push(() => rmSync(folder, { recursive: true, force: true }));
    const copy = join(folder, "store");
    copyFileSync(file, copy, constants.COPYFILE_FICLONE);
    copyWal(wal, `${copy}-wal`, checked.value);
    return sourceOf(openDatabase(copy, "read"), cleanUp);
  } catch (error) {
    cleanUp();
    throw error;
  }
}

function sourceOf(db: Database, cleanUp: () => void): Checked<AuditSource> {
  const close = (): void => {
    db.close();
    cleanUp();
  };
  return { ok: true, value: { db, close } };
}
