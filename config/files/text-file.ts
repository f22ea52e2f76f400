/** Reads text files in UTF-8, with or without a byte-order mark, and in UTF-16, which Windows writes. */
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
    for (let bytes = 0; bytes <= bytesMax; ) {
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

/** The text without its byte-order mark; throws one line if the bytes are in neither encoding. */
export function decodeText(bytes: Uint8Array): string {
  const encoding = encodingOf(bytes);
  try {
    return new TextDecoder(encoding, { fatal: true }).decode(bytes);
  } catch {
    const before = new TextDecoder(encoding).decode(bytes).split("\ufffd", 1)[0] ?? "";
    throw new Error(`line ${before.split("\n").length} is not ${encoding.toUpperCase()}; save the file as UTF-8`);
  }
}

type Encoding = "utf-8" | "utf-16le" | "utf-16be";

/** Decides by the mark, or by a zero byte in the first letter: UTF-8 text has none there, UTF-16 has one below U+0100. */
export function encodingOf([first, second]: Uint8Array): Encoding {
  if ((first === 0xff && second === 0xfe) || (first !== 0 && first !== undefined && second === 0)) return "utf-16le";
  if ((first === 0xfe && second === 0xff) || (first === 0 && second !== 0 && second !== undefined)) return "utf-16be";
  return "utf-8";
}
