/**
 * Checks and repairs the write-ahead log that a crash left next to a database. It may be of any size, so it is read in
 * blocks.
 *
 * SQLite reads this log up to the first frame with a wrong checksum. A flipped bit would thus silently undo every later
 * commit, and the node would forget votes. A crash, however, can only harm the last transaction, since each one is
 * synced before the next begins. So a wrong frame with later commits after it means damage.
 *
 * Source: https://sqlite.org/fileformat2.html, The Write-Ahead Log.
 */
import { closeSync, fsyncSync, ftruncateSync, openSync, readSync, writeSync } from "node:fs";
import type { Checked } from "../../wire/types.ts";

const headerBytes = 32;
const frameHeaderBytes = 24;
/** Bytes that are read at a time. The largest frame of SQLite fits. */
const pieceBytes: number = 1024 * 1024;
/**
 * SQLite overwrites the log from its beginning in rounds, so frames of the previous round follow those of the current
 * one. After this many old frames the current round is over: no damage covers 16 MiB and spares what follows.
 */
const olderFramesMax = 4096;

/**
 * The length of the log up to the end of its last commit, which is all that SQLite reads; 0 if there is no log or no
 * commit. A refusal means that synced commits are damaged.
 */
export function checkWal(walFile: string): Checked<number> {
  const file = openIfThere(walFile, "r");
  if (file === undefined) return { ok: true, value: 0 };
  try {
    return checkFrames(file);
  } finally {
    closeSync(file);
  }
}

function checkFrames(file: number): Checked<number> {
  const header = read(file, 0, Buffer.alloc(headerBytes + frameHeaderBytes + 1));
  // The header is synced before the first frame is written, so a shorter log holds no promises.
  if (header.length <= headerBytes + frameHeaderBytes) return { ok: true, value: 0 };
  const magic = header.readUInt32BE(0);
  const littleEndian = magic === 0x377f0682;
  const sums: Sums = { littleEndian, first: 0, second: 0 };
  addTo(sums, header, 0, 24);
  if ((!littleEndian && magic !== 0x377f0683) || !matches(sums, header, 24)) {
    return { ok: false, reason: "its write-ahead log has a damaged header" };
  }

  let committedBytes = 0;
  let valid = true;
  let committedBehind = false;
  let olderFrames = 0;
  for (const { at, frame } of frames(file, frameHeaderBytes + header.readUInt32BE(8))) {
    const ofThisRound = frame.compare(header, 16, 24, 8, 16) === 0;
    if (valid) {
      addTo(sums, frame, 0, 8);
      addTo(sums, frame, frameHeaderBytes, frame.length);
      valid = ofThisRound && matches(sums, frame, 16);
    }
    const endsCommit = frame.readUInt32BE(4) !== 0;
    if (valid && endsCommit) committedBytes = at + frame.length;
    olderFrames = ofThisRound ? 0 : olderFrames + 1;
    if (olderFrames === olderFramesMax) break;
    if (valid || !ofThisRound) continue;
    // A crash may have cut short the first commit after the damage. Frames after that commit show that it was synced.
    if (committedBehind) {
      return {
        ok: false,
        reason: `its write-ahead log is damaged before byte ${at}, in commits that had been synced`,
      };
    }
    committedBehind = endsCommit;
  }
  return { ok: true, value: committedBytes };
}

/** The complete frames in order. Each is a view that is valid until the next one is read. */
function* frames(file: number, frameBytes: number): Generator<{ readonly at: number; readonly frame: Buffer }> {
  const piece = Buffer.alloc(Math.max(1, Math.floor(pieceBytes / frameBytes)) * frameBytes);
  for (let start = headerBytes; ; start += piece.length) {
    const bytes = read(file, start, piece);
    for (let at = 0; at + frameBytes <= bytes.length; at += frameBytes) {
      yield { at: start + at, frame: bytes.subarray(at, at + frameBytes) };
    }
    if (bytes.length < piece.length) return;
  }
}

/**
 * Rewrites a valid log with what was read from it, truncates it to `committedBytes` (see `checkWal`), and syncs it.
 * Call it before anything relies on the log. Throws the system's error if it cannot be written.
 *
 * After a failed sync and a killed process, the system may return data that is not on the disk and that no later sync
 * writes. The node would start with its last write, make promises based on it, and forget it after a power failure. The
 * frames after the last commit are the rest of a crash, and would confuse the check after the next one.
 *
 * Source: Rebello et al., Can Applications Recover from fsync Failures?, USENIX ATC 2020.
 */
export function renewWal(walFile: string, committedBytes: number): void {
  const file = openIfThere(walFile, "r+");
  if (file === undefined) return;
  try {
    copy(file, file, committedBytes);
    ftruncateSync(file, committedBytes);
    fsyncSync(file);
  } finally {
    closeSync(file);
  }
}

/** Copies a log up to `committedBytes` (see `checkWal`) into a new file. Throws the system's error. */
export function copyWal(walFile: string, target: string, committedBytes: number): void {
  const from = openSync(walFile, "r");
  try {
    const to = openSync(target, "wx");
    try {
      copy(from, to, committedBytes);
    } finally {
      closeSync(to);
    }
  } finally {
    closeSync(from);
  }
}

function copy(from: number, to: number, length: number): void {
  const piece = Buffer.alloc(pieceBytes);
  for (let at = 0; at < length;) {
    const bytes = read(from, at, piece.subarray(0, length - at));
    if (bytes.length === 0) throw new Error("the write-ahead log became shorter while it was read");
    for (let written = 0; written < bytes.length;) written += writeSync(to, bytes, written, undefined, at + written);
    at += bytes.length;
  }
}

/** Reads from an offset until the buffer is full or the file ends. Returns a view of what was read. */
function read(file: number, from: number, buffer: Buffer): Buffer {
  let count = 0;
  while (count < buffer.length) {
    const more = readSync(file, buffer, count, buffer.length - count, from + count);
    if (more === 0) break;
    count += more;
  }
  return buffer.subarray(0, count);
}

function openIfThere(path: string, flags: "r" | "r+"): number | undefined {
  try {
    return openSync(path, flags);
  } catch (error) {
    if (error instanceof Error && "code" in error && error.code === "ENOENT") return undefined;
    throw error;
  }
}

type Sums = { readonly littleEndian: boolean; first: number; second: number };

/** Adds bytes to SQLite's checksum, which continues from frame to frame. */
function addTo(sums: Sums, bytes: Buffer, start: number, end: number): void {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  let { first, second } = sums;
  for (let at = start; at < end; at += 8) {
    first = (first + view.getUint32(at, sums.littleEndian) + second) >>> 0;
    second = (second + view.getUint32(at + 4, sums.littleEndian) + first) >>> 0;
  }
  sums.first = first;
  sums.second = second;
}

function matches(sums: Sums, bytes: Buffer, at: number): boolean {
  return bytes.readUInt32BE(at) === sums.first && bytes.readUInt32BE(at + 4) === sums.second;
}
