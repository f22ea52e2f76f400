/**
 * The state machine's state at the last agreed checkpoint, in a file next to the store: a node starts from there
 * instead of the first entry. If the file is damaged, replaying the whole log gives the same state.
 *
 *   format u32, big-endian; SHA-256 of the rest, 32 bytes; the rest
 *
 * The state may be larger than a node's memory, so it is written, hashed and read in blocks. Writing is asynchronous:
 * the applier goes on meanwhile.
 */
import { createHash } from "node:crypto";
import { closeSync, fstatSync, openSync, readdirSync, readSync, rmSync } from "node:fs";
import { type FileHandle, open, rm } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import { setImmediate as nextTurn, setTimeout as sleep } from "node:timers/promises";
import { chunkBytesMax } from "../../wire/limits.ts";
import { type Checked, sameBytes } from "../../wire/types.ts";
import { renameFile } from "../rename-file.ts";

export const headBytes = 36;
/** Bytes that are written, read and hashed at a time. */
const blockBytes: number = 1024 * 1024;
/** A part of a chunk that takes less than a millisecond to hash. */
const hashedBytes: number = chunkBytesMax / 4;
const waitingBlocksMax = 16;
const waitingBytesMax: number = waitingBlocksMax * blockBytes;
/** Bytes that are read at a time for hashing. On a busy thread, each operation on the file waits for a batch of commands. */
const readBytes: number = 16 * hashedBytes;

/** What was written, without the file's own head. */
export type Content = {
  readonly length: number;
  /** SHA-256 of the whole. */
  readonly hash: Uint8Array;
  /** SHA-256 of each chunk of 1 MiB, 32 bytes each; the last chunk may be shorter. */
  readonly chunkHashes: Uint8Array;
};

export type CheckpointWriter = {
  /** Appends a piece, which must not change afterwards. */
  readonly write: (piece: Uint8Array) => void;
  /** True while so much waits for the disk that further pieces should come later. */
  readonly isBusy: () => boolean;
  /**
   * Finishes the file and overwrites its first bytes with `start`. Resolves with the hashes of the content; rejects with
   * the system's error.
   */
  readonly end: (start: Uint8Array) => Promise<Content>;
  /**
   * After `end`: syncs the file, calls `before` with its temporary name, and replaces the previous checkpoint with it. Rejects
   * with the system's error.
   */
  readonly keep: (before?: (file: string) => Promise<void>) => Promise<void>;
  /** After `end`: deletes the file. */
  readonly discard: () => Promise<void>;
};

/** Returns the milliseconds to wait after hashing for `workedMs`, so that commands come first; undefined to go on at once. */
export type Rest = (workedMs: number) => number | undefined;

/** Starts writing a new checkpoint under a temporary name next to `path`. */
export function createCheckpointWriter(path: string, format: number, index: number, rest?: Rest): CheckpointWriter {
  const name = fileOfIndex(path, index);
  let pieces: Uint8Array[] = [];
  let gathered = 0;
  let waiting = 0;
  const blocks: Uint8Array[] = [];
  let size = headBytes;
  // The operations on the file, each after the one before.
  const opened = open(name, "w+");
  let last: Promise<FileHandle> = opened;
  // `end` reports the error.
  last.catch(() => undefined);

  function then(act: (file: FileHandle) => Promise<unknown>): void {
    last = last.then(async (file) => {
      await act(file);
      return file;
    });
    last.catch(() => undefined);
  }

  /** Writes the waiting blocks together, since a busy thread starts only one operation between two batches. */
  async function writeBlocks(file: FileHandle): Promise<void> {
    const next = blocks.splice(0, waitingBlocksMax);
    const writtenTo = size + (await file.writev(next, size)).bytesWritten;
    for (const block of next) {
      // A write may be short, as on a full disk. Writing the rest then reports the cause.
      const done = Math.max(0, writtenTo - size);
      await writeAll(file, block.subarray(done), size + done);
      size += block.length;
    }
  }

  function flush(): void {
    const block = Buffer.concat(pieces);
    pieces = [];
    gathered = 0;
    blocks.push(block);
    waiting += block.length;
    then(async (file) => blocks[0] === block && writeBlocks(file));
    // Also after a failure: otherwise the writer would stay busy, and never reach `end`.
    const release = (): void => {
      waiting -= block.length;
      if (blocks[0] === block) blocks.shift();
    };
    last.then(release, release);
  }

  return {
    write: (piece) => {
      pieces.push(piece);
      gathered += piece.length;
      if (gathered >= blockBytes) flush();
    },
    isBusy: () => waiting > waitingBytesMax,
    end: async (start) => {
      flush();
      const file = await last;
      await writeAll(file, start, headBytes);
      const content = await hashesOf(file, size - headBytes, rest);
      await writeAll(file, headOf(format, content.hash), 0);
      return content;
    },
    keep: async (before) => {
      const file = await last;
      await file.sync();
      await file.close();
      await before?.(name);
      await renameFile(name, path);
      await syncFolderOf(path);
    },
    discard: async () => {
      await last.catch(() => undefined);
      // A file that stays open after a failed write would keep its room on a full disk.
      await opened.then((file) => file.close()).catch(() => undefined);
      await rm(name, { force: true });
    },
  };
}

/** The temporary name of the checkpoint at an index. */
export function fileOfIndex(path: string, index: number): string {
  return `${path}.${index}`;
}

async function writeAll(file: FileHandle, bytes: Uint8Array, start: number): Promise<void> {
  for (let at = 0; at < bytes.length;) {
    const { bytesWritten } = await file.write(bytes, at, bytes.length - at, start + at);
    at += bytesWritten;
  }
}

async function readAll(file: FileHandle, into: Uint8Array, start: number): Promise<void> {
  const { bytesRead } = await file.read(into, 0, into.length, start);
  // Short reads do not happen in files, except at their ends.
  if (bytesRead < into.length) throw new Error("the file is shorter than what was written");
}

/** The first bytes of a file whose content has this hash. */
export function headOf(format: number, hash: Uint8Array): Uint8Array {
  const head = new Uint8Array(headBytes);
  new DataView(head.buffer).setUint32(0, format);
  head.set(hash, 4);
  return head;
}

/** Hashes the content piece by piece, since other work of this thread waits meanwhile. */
export async function hashesOf(file: FileHandle, length: number, rest?: Rest): Promise<Content> {
  const whole = createHash("sha256");
  const chunkHashes = new Uint8Array(32 * Math.ceil(length / chunkBytesMax));
  const block = new Uint8Array(Math.min(readBytes, length));
  let chunk = createHash("sha256");
  let workedMs = 0;
  let restMs: number | undefined;
  for (let at = 0; at < length;) {
    const offset = at % readBytes;
    if (offset === 0 || restMs !== undefined) {
      const reading = offset === 0 && readAll(file, block.subarray(0, length - at), headBytes + at);
      // Both at once, since each wait may last as long as a batch of expensive commands.
      await Promise.all([reading, restMs ? sleep(restMs) : nextTurn()]);
      if (restMs !== undefined) workedMs = 0;
    }
    const bytes = block.subarray(offset, offset + Math.min(hashedBytes, length - at));
    const startedAt = performance.now();
    whole.update(bytes);
    chunk.update(bytes);
    workedMs += performance.now() - startedAt;
    restMs = rest === undefined ? 0 : rest(workedMs);
    at += bytes.length;
    if (at % chunkBytesMax !== 0 && at < length) continue;
    chunkHashes.set(chunk.digest(), 32 * (Math.ceil(at / chunkBytesMax) - 1));
    chunk = createHash("sha256");
  }
  return { length, hash: new Uint8Array(whole.digest()), chunkHashes };
}

/** Syncing a file does not make its name durable. */
async function syncFolderOf(path: string): Promise<void> {
  // Windows cannot sync folders.
  if (process.platform === "win32") return;
  const folder = await open(dirname(path), "r");
  try {
    await folder.sync();
  } finally {
    await folder.close();
  }
}

/** Deletes checkpoints that were never finished or agreed on before the last stop. */
export function removeUnfinished(path: string): void {
  const begun = `${basename(path)}.`;
  for (const name of readdirSync(dirname(path))) {
    if (name.startsWith(begun)) rmSync(join(dirname(path), name), { force: true });
  }
}

/** Random access to stored bytes; reading past the end throws a RangeError. */
export type Source = { readonly length: number; readonly read: (at: number, length: number) => Uint8Array };

/**
 * Calls `restore` with the checkpointed state if its checksum is right; cluster/replica/open-state.ts decides whether
 * it is the true one. The state can be read only during that call. The value
 * is undefined if there is no file, and the reason says what is damaged or which format the file has.
 */
export function readCheckpoint<T>(
  path: string,
  format: number,
  restore: (state: Source, content: Content) => T,
): Checked<T | undefined> {
  let file: number;
  try {
    file = openSync(path, "r");
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "ENOENT") return { ok: true, value: undefined };
    return { ok: false, reason: error instanceof Error ? error.message : String(error) };
  }
  try {
    const content = contentOf(file, format);
    if (typeof content === "string") return { ok: false, reason: `${path} ${content}` };
    return { ok: true, value: restore(sourceOf(file, headBytes), content) };
  } finally {
    closeSync(file);
  }
}

/** The log index of a checkpoint, with which its state begins; the file is not checked. Throws the system's error. */
export function readCheckpointIndex(path: string): number {
  const file = openSync(path, "r");
  try {
    return checkpointIndexIn(file);
  } finally {
    closeSync(file);
  }
}

/** The same for an open file. */
export function checkpointIndexIn(file: number): number {
  return Number(Buffer.from(sourceOf(file, headBytes).read(0, 8)).readBigUInt64BE());
}

/** Returns the flaw if the file is damaged. */
function contentOf(file: number, format: number): Content | string {
  const source = sourceOf(file, 0);
  if (source.length < headBytes) return "is cut short";
  const head = source.read(0, headBytes);
  const found = new DataView(head.buffer, head.byteOffset).getUint32(0);
  if (found !== format) return `has format ${found}, and this program writes ${format}`;
  const length = source.length - headBytes;
  const whole = createHash("sha256");
  const chunkHashes = new Uint8Array(32 * Math.ceil(length / chunkBytesMax));
  for (let at = 0; at < length; at += chunkBytesMax) {
    const chunk = source.read(headBytes + at, Math.min(chunkBytesMax, length - at));
    whole.update(chunk);
    chunkHashes.set(createHash("sha256").update(chunk).digest(), (32 * at) / chunkBytesMax);
  }
  const hash = new Uint8Array(whole.digest());
  return sameBytes(hash, head.subarray(4, headBytes)) ? { length, hash, chunkHashes } : "is damaged";
}

/** The part of the file after `start`. Small reads are served from a cached block, since they are mostly sequential. */
function sourceOf(file: number, start: number): Source {
  const length = fstatSync(file).size - start;
  let block: Uint8Array = new Uint8Array(0);
  let blockAt = 0;
  const fill = (at: number, wanted: number): Uint8Array => {
    const bytes = new Uint8Array(wanted);
    for (let done = 0; done < wanted;) {
      const read = readSync(file, bytes, done, wanted - done, start + at + done);
      if (read === 0) throw new RangeError("the file is cut short");
      done += read;
    }
    return bytes;
  };
  return {
    length,
    read: (at, wanted) => {
      if (at + wanted > length) throw new RangeError(`${wanted} bytes at ${at} of ${length}`);
      if (wanted >= blockBytes) return fill(at, wanted);
      if (at < blockAt || at + wanted > blockAt + block.length) {
        block = fill(at, Math.min(blockBytes, length - at));
        blockAt = at;
      }
      return block.subarray(at - blockAt, at - blockAt + wanted);
    },
  };
}
