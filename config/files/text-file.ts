/** Reads text files in UTF-8, with or without a byte-order mark. */
import { closeSync, openSync, readSync } from "node:fs";

/** Many times the largest receipt, command or source that a cluster accepts. */
export const textBytesMax: number = 64 * 1024 * 1024;

/** Reads a file. Throws the file system's error, or one line that names the size or the encoding as the cause. */
export function readTextFile(path: string | number, bytesMax: number = textBytesMax): string {
  const bytes = readFileUpTo(path, bytesMax);
  if (bytes !== undefined) return decodeText(bytes);
  throw new Error(`is larger than ${bytesMax / 2 ** 20} MiB, the limit of a text file; correct the path`);
}

/** Undefined if the file is longer. Throws the file system's error. */
export function readFileUpTo(path: string | number, bytesMax: number): Uint8Array | undefined {
  const file = typeof path === "number" ? path : openSync(path, "r");
  try {
    // Read in pieces, since a pipe or a device reports no size.
    const pieces: Uint8Array[] = [];
    const piece = Buffer.allocUnsafe(64 * 1024);
    for (let bytes = 0; bytes <= bytesMax;) {
      const count = readSync(file, piece);
      if (count === 0) return Buffer.concat(pieces);
      pieces.push(Buffer.copyBytesFrom(piece, 0, count));
      bytes += count;
    }
    return undefined;
  } finally {
    if (file !== path) closeSync(file);
  }
}

/** The text without its byte-order mark; throws one line if the bytes are not UTF-8. */
export function decodeText(bytes: Uint8Array): string {
  try {
    return new TextDecoder("utf-8", { fatal: true }).decode(bytes);
  } catch {
    const before = new TextDecoder().decode(bytes).split("\ufffd", 1)[0] ?? "";
    throw new Error(`line ${before.split("\n").length} is not UTF-8; save the file as UTF-8`);
  }
}
