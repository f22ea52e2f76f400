import { crc32 } from "node:zlib";
import type { Value } from "../ledger/sqlite.ts";

/** A checksum of a row's columns, against damage on the disk. An integer has the same one as a number and as a bigint. */
export function rowChecksum(...values: readonly Value[]): number {
  const head = values.map((value) => (value instanceof Uint8Array ? `x${value.length}` : value)).join();
  return values.reduce<number>((sum, value) => (value instanceof Uint8Array ? crc32(value, sum) : sum), crc32(head));
}
