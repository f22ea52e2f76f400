/** Checksums of the rows that the hash chain does not cover. */
import { sha256 } from "../../pools/sha256.ts";
import type { Value } from "../sqlite.ts";

/**
 * A 32-byte hash of a label and values. Each value is hashed with its type and length, so that no other list of values has
 * the same bytes.
 */
export function checksumOf(label: string, values: readonly Value[]): Uint8Array {
  // Hashing one joined array is several times as fast as updating a hash with each part.
  const parts: Uint8Array[] = [];
  let text = `juno/store ${label} ${values.length}\n`;
  for (const value of values) {
    if (value instanceof Uint8Array) {
      parts.push(Buffer.from(`${text}bytes ${value.length}\n`), value);
      text = "";
    } else text += `${value === null ? "null" : typeof value} ${String(value).length}\n${String(value)}`;
  }
  return sha256(Buffer.concat([...parts, Buffer.from(text)]));
}
