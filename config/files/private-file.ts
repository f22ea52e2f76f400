/** Files that only their owner may read, because they hold a secret. */
import {
  accessSync,
  closeSync,
  constants,
  fchmodSync,
  fstatSync,
  fsyncSync,
  openSync,
  statSync,
  unlinkSync,
  writeFileSync,
} from "node:fs";
import { dirname, resolve } from "node:path";
import { inheritOwner } from "../../ledger/inherit-owner.ts";
import type { Checked } from "../../wire/types.ts";
import { juno, shellWord } from "../juno-command.ts";
import { because, unreadable } from "./because.ts";
import { readTextFile } from "./text-file.ts";

/** No key file is larger. */
const bytesMax = 64 * 1024;
const withoutModes =
  "on a Windows drive in WSL, where chmod has no effect, move the folder to the Linux file system, such as your home folder; elsewhere ";

/** Reads a file; refuses it if other users can read it, since its secret may be known then. */
export function readPrivateFile(path: string, platform: NodeJS.Platform = process.platform): Checked<string> {
  let file: number | undefined;
  try {
    // Without NONBLOCK a pipe would hang here.
    file = openSync(path, constants.O_RDONLY | constants.O_NONBLOCK);
    // Of the open file: the path may name another file by now.
    const { mode, size } = fstatSync(file);
    if ((mode & constants.S_IFMT) !== constants.S_IFREG) return refuse(`${path}: is not a file; correct the path`);
    // Windows protects files by access lists, and reports the same mode for the owner and for others.
    if (platform !== "win32" && (mode & 0o077) !== 0) {
      const shown = (mode & 0o777).toString(8);
      // A file system without modes shows every file as executable.
      const advice = (mode & constants.S_IXUSR) === 0 ? "" : withoutModes;
      return refuse(
        `${path}: other users can read this secret (mode ${shown}); ${advice}run: chmod 600 ${shellWord(path)}`,
      );
    }
    if (size > bytesMax)
      return refuse(`${path}: is not a key file, since it is larger than ${bytesMax} bytes; correct the path`);
    return { ok: true, value: readTextFile(file) };
  } catch (error) {
    return refuse(
      foreignOwnerOf(path) ?? unreadable(error, path, `correct the path, or make the file with ${juno} init`),
    );
  } finally {
    if (file !== undefined) closeSync(file);
  }
}

/** If this user may not read a file since it, or a folder around it, belongs to another user: one line that says so, with the remedy. */
export function foreignOwnerOf(path: string): string | undefined {
  const user = process.geteuid?.();
  let closed: string | undefined;
  // Inside a closed folder, the system refuses every path, whether or not it exists.
  for (let at = resolve(path); isRefused(at, closed === undefined ? constants.R_OK : constants.X_OK); at = dirname(at))
    closed = at;
  const owner = closed === undefined ? user : statSync(closed, { throwIfNoEntry: false })?.uid;
  if (closed === undefined || owner === user) return undefined;
  const subject = closed === resolve(path) ? "it" : `its folder ${closed}`;
  const remedy = `run this as that user, or as root: chown ${user} ${shellWord(closed)}`;
  return `${path}: this user may not read it, since ${subject} belongs to ${owner === 0 ? "root" : `user ${owner}`}; ${remedy}`;
}

function isRefused(path: string, mode: number): boolean {
  try {
    accessSync(path, mode);
    return false;
  } catch (error) {
    return Object(error).code === "EACCES" && path !== dirname(path);
  }
}

/** Writes a new file, mode 600, and syncs it to the disk; refuses to overwrite a file. */
export function writePrivateFile(path: string, text: string): Checked<void> {
  let file: number | undefined;
  try {
    file = openSync(path, "wx", 0o600);
    fchmodSync(file, 0o600);
    inheritOwner(path);
    writeFileSync(file, text);
    fsyncSync(file);
    return { ok: true, value: undefined };
  } catch (error) {
    if (file !== undefined) unlinkSync(path);
    return refuse(`${because(error, path)}; choose another path`);
  } finally {
    if (file !== undefined) closeSync(file);
  }
}

function refuse(reason: string): Checked<never> {
  return { ok: false, reason };
}
