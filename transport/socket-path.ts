/** Replaces the path of a Unix socket if it is too long for the system. */
import { createHash } from "node:crypto";
import { lstatSync, mkdirSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { ipcPathBytesMax, pathTooLong } from "./ipc-path.ts";

/**
 * The path itself if it is short enough, otherwise a short one that every process derives from it in the same way: in this user's own
 * folder below the system's temporary folder. Throws one line if that folder cannot be used.
 */
export function socketPath(path: string): string {
  if (!pathTooLong(path)) return path;
  // `userInfo` throws for a user without a name, as in many containers.
  const uid = process.geteuid?.();
  const folder = join(tmpdir(), `juno-${uid}`);
  mkdirSync(folder, { recursive: true, mode: 0o700 });
  const { mode, uid: owner } = lstatSync(folder);
  // Another user may have created the folder first, and would then own our socket.
  if (owner !== uid || (mode & 0o077) !== 0) throw new Error(`${folder}: is open to others; remove it, or set TMPDIR`);
  const short = join(folder, `${createHash("sha256").update(path).digest("hex").slice(0, 24)}.sock`);
  if (pathTooLong(short))
    throw new Error(`${short}: is longer than ${ipcPathBytesMax} bytes; set TMPDIR to a shorter folder`);
  return short;
}
