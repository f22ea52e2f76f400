/**
 * Moves the write-ahead log into the database once it is long (SQLite calls this a checkpoint). SQLite would do so by
 * itself, but does not report failures: on a full disk, the node would go on while its log grows without end.
 *
 * Source: https://sqlite.org/c3ref/wal_hook.html and https://sqlite.org/pragma.html, wal_checkpoint.
 */
import { type Database, integerOf } from "../sqlite.ts";

/** Length from which the log is moved, in frames of one page each. SQLite's own default. */
const framesMax = 1000;
/**
 * The length is read after this many commits or bytes of commands, since reading it costs a tenth of a small commit.
 */
const commitsPerLook = 16;
const bytesPerLook = 1024 * 1024;

/**
 * Returns a function to call after each commit with the total bytes of all commands. It throws SQLite's error if the
 * database cannot be written or synced.
 */
export function carryOver(db: Database): (commandBytes: number) => void {
  db.exec("PRAGMA wal_autocheckpoint = 0");
  // SQLite before 3.51 does not know NOOP and moves the log at each commit, which is slower but just as safe.
  const look = db.prepare("PRAGMA wal_checkpoint(NOOP)");
  let commits = 0;
  let bytesSeen = 0;
  return (commandBytes) => {
    commits++;
    if (commits < commitsPerLook && Math.abs(commandBytes - bytesSeen) < bytesPerLook) return;
    commits = 0;
    bytesSeen = commandBytes;
    const frames = integerOf(look.get()?.log) ?? framesMax;
    // Frames that a reader, such as an audit, still needs stay in the log until the next time.
    if (frames >= framesMax) db.exec("PRAGMA wal_checkpoint(PASSIVE)");
  };
}
