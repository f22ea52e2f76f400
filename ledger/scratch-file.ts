/**
 * A temporary file for data that does not fit into memory. It belongs to this process, is never synced, and is deleted
 * when the process ends.
 */
import { closeSync, openSync, readSync, rmSync, writeSync } from "node:fs";

type ScratchFile = {
  readonly write: (at: number, bytes: Uint8Array) => void;
  /** Reads bytes that were written before. */
  readonly read: (at: number, length: number) => Uint8Array;
  readonly close: () => void;
};

/** Creates the file at the first write. All calls throw the system's errors. */
export function createScratchFile(path: string): ScratchFile {
  // A file of an earlier process is left over where open files cannot be deleted.
  rmSync(path, { force: true });
  let file: number | undefined;
  const opened = (): number => {
    if (file !== undefined) return file;
    file = openSync(path, "w+", 0o600);
    if (process.platform !== "win32") rmSync(path);
    return file;
  };
  return {
    write: (at, bytes) => {
      for (let done = 0; done < bytes.length;) {
        done += writeSync(opened(), bytes, done, bytes.length - done, at + done);
      }
    },
    read: (at, length) => {
      const bytes = new Uint8Array(length);
      for (let done = 0; done < length;) {
        const read = readSync(opened(), bytes, done, length - done, at + done);
        if (read === 0) throw new Error(`${path}: ${length} bytes at ${at} were never written`);
        done += read;
      }
      return bytes;
    },
    close: () => {
      if (file !== undefined) closeSync(file);
      file = undefined;
    },
  };
}
