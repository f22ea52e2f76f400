/**
 * Consecutive log entries with their outcomes, as the gateway keeps them on disk. Outcomes are not in the log, so the gateway computes
 * them once and stores them with the commands.
 *
 *   body = end of each command, u32 || end of each outcome, u32 || terms, u64 || commands || outcomes       big-endian
 */
import { constants, zstdCompressSync, zstdDecompressSync } from "node:zlib";
import type { Certificate, Digest, LogIndex, Term } from "../../wire/types.ts";

export type Chunk = {
  readonly first: LogIndex;
  /** Chain hashes before the first entry and after the last one. */
  readonly prevHash: Digest;
  readonly hash: Digest;
  readonly terms: readonly Term[];
  /** As their clients signed them. */
  readonly commands: readonly Uint8Array[];
  /** Undefined for a request that was repeated or came too late, and had no effect. */
  readonly outcomes: readonly (Uint8Array | undefined)[];
  /** For the last entry. */
  readonly certificate: Certificate | undefined;
};

export function lastIndexOf({ first, commands }: Chunk): LogIndex {
  return (first + commands.length - 1) as LogIndex;
}

/** Of its commands and outcomes, without compression. */
export function bytesOfChunk({ commands, outcomes }: Chunk): number {
  return [...commands, ...outcomes].reduce((sum, part) => sum + (part?.length ?? 0), 0);
}

const headBytes = 16;
/** Smaller ones are not worth the compression. They are joined later. */
const compressedMin = 4096;
const compression = { params: { [constants.ZSTD_c_compressionLevel]: 1, [constants.ZSTD_c_checksumFlag]: 1 } };

/** Begins with 1 if the rest is compressed, otherwise with 0. */
export function packBody({ terms, commands, outcomes }: Pick<Chunk, "terms" | "commands" | "outcomes">): Uint8Array {
  const parts = [...commands, ...outcomes.map((outcome) => outcome ?? new Uint8Array(0))];
  const count = commands.length;
  const body = new Uint8Array(headBytes * count + parts.reduce((sum, part) => sum + part.length, 0));
  const view = new DataView(body.buffer);
  let at = headBytes * count;
  for (const [i, part] of parts.entries()) {
    body.set(part, at);
    at += part.length;
    view.setUint32(4 * i, at);
  }
  for (const [i, term] of terms.entries()) view.setBigUint64(8 * count + 8 * i, BigInt(term));
  const isLarge = body.length >= compressedMin;
  return Buffer.concat([Uint8Array.of(isLarge ? 1 : 0), isLarge ? zstdCompressSync(body, compression) : body]);
}

/** Throws if the bytes were damaged. */
export function unpackBody(packed: Uint8Array, count: number): Pick<Chunk, "terms" | "commands" | "outcomes"> {
  const rest = packed.subarray(1);
  const body = packed[0] === 1 ? zstdDecompressSync(rest) : rest;
  const view = new DataView(body.buffer, body.byteOffset, body.byteLength);
  const part = (i: number): Uint8Array =>
    body.subarray(i === 0 ? headBytes * count : view.getUint32(4 * i - 4), view.getUint32(4 * i));
  const rows = Array.from({ length: count }, (_, i) => i);
  return {
    terms: rows.map((i) => Number(view.getBigUint64(8 * count + 8 * i)) as Term),
    commands: rows.map(part),
    outcomes: rows.map((i) => {
      const outcome = part(count + i);
      return outcome.length === 0 ? undefined : outcome;
    }),
  };
}
