/**
 * A temporary file for data that does not fit into memory. It belongs to this process, is never synced, and is deleted
 * when the process ends.
 */
import { closeSync, openSync, readSync, rmSync, writeSync } from "node:fs";

export type ScratchFile = {
  readonly write: (at: number, bytes: Uint8Array) => void;
  /** Reads bytes that were written before. */
  readonly read: (at: number, length: number) => Uint8Array;
  /** For `writeWhole` on another thread; valid until `close`. */
  readonly descriptor: () => number;
  readonly close: () => void;
};

export function writeWhole(file: number, at: number, bytes: Uint8Array): void {
  for (let done = 0; done < bytes.length;) done += writeSync(file, bytes, done, bytes.length - done, at + done);
}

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
    descriptor: opened,
    write: (at, bytes) => writeWhole(opened(), at, bytes),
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
