/**
 * Memory for the results that are kept for repeats, limited for all clients together. Older results go to a file. It
 * is never synced, since a start makes the results again from the checkpoint and the log.
 */
import { addSpare, bufferOf, createSpareBuffers, type SpareBuffers } from "./spare-buffers.ts";

/** Results of some neighbouring requests of one client, in the order in which they took effect. */
export type Part = {
  /** The numbers of these requests divided by `partWidth`. */
  of: number;
  /** For each result `headNumbers` numbers: its request modulo `partWidth`, the mark of its command, where it ends in `bytes`. */
  heads: Uint32Array;
  count: number;
  /** Results in their wire form. */
  bytes: Uint8Array;
  /** Number of bytes in use. */
  used: number;
  /** Its offset in the file: heads, then bytes. Undefined while it is in memory. */
  at: number | undefined;
  /** Once it is in the file, its requests modulo `partWidth`. Without them, one repeat of a large result could read `partWidth` parts. */
  requestsInFile?: Uint8Array;
};

/** At most 256, since `requestsInFile` has one byte for each request. */
export const partWidth = 256;
export const headNumbers = 3;
const headBytes = headNumbers * 4;

/** A file that is never synced, or memory in tests. */
export type SpillFile = {
  readonly write: (at: number, bytes: Uint8Array) => void;
  readonly read: (at: number, length: number) => Uint8Array;
};

export type ResultsMemory = {
  readonly file: SpillFile;
  /** The limit for all parts in memory together. */
  readonly bytesMax: number;
  bytes: number;
  /** The oldest first. */
  readonly inMemory: Set<Part>;
  readonly spare: SpareBuffers;
  /** Offsets of free places in the file, by size, which is a power of two; `end` is the file's length. */
  readonly free: Map<number, number[]>;
  end: number;
  /** Number of results in all parts, including dropped ones that a snapshot may still read. */
  results: number;
  /** Bytes of queued answers to all clients. */
  owed: number;
  /** How often heads were read from the file. */
  reads: number;
  /**
   * Number of the snapshot that is being read; 0 if there is none. It may still read parts that were dropped since it
   * began.
   */
  frozen: number;
  freezes: number;
  dropped: Part[];
};

export const resultsMemoryMax: number = 32 * 1024 * 1024;

export function createResultsMemory(file: SpillFile, bytesMax: number = resultsMemoryMax): ResultsMemory {
  return {
    file,
    bytesMax,
    bytes: 0,
    inMemory: new Set(),
    spare: createSpareBuffers(bytesMax / 8),
    free: new Map(),
    end: 0,
    results: 0,
    owed: 0,
    reads: 0,
    frozen: 0,
    freezes: 0,
    dropped: [],
  };
}

const firstHeads = 4;

/** A number of results, and their bytes together. */
export type PartSize = { readonly count: number; readonly bytes: number };

/** Creates a part in memory, with room for a result of `room` bytes, and for those that are likely to follow. */
export function createPart(memory: ResultsMemory, of: number, room: number, likely: PartSize): Part {
  const heads = new Uint32Array(Math.max(firstHeads, likely.count) * headNumbers);
  const part: Part = { of, heads, count: 0, bytes: bufferOf(memory.spare, room, likely.bytes), used: 0, at: undefined };
  memory.inMemory.add(part);
  memory.bytes += sizeInMemory(part);
  return part;
}

/** Empties a part that is in memory, for other requests. */
export function clearPart(memory: ResultsMemory, part: Part, of: number): Part {
  memory.results -= part.count;
  part.of = of;
  part.count = 0;
  part.used = 0;
  return part;
}

/** Drops a part, and returns one in memory for the same requests. */
export function replacePart(memory: ResultsMemory, old: Part, heads: Uint32Array, bytes: Uint8Array): Part {
  const part: Part = { of: old.of, heads, count: old.count, bytes, used: bytes.length, at: undefined };
  dropPart(memory, old);
  memory.inMemory.add(part);
  memory.bytes += sizeInMemory(part);
  memory.results += part.count;
  return part;
}

/** Makes room for one more result of `room` bytes in a part that is in memory. */
export function reserve(memory: ResultsMemory, part: Part, room: number): void {
  if (part.heads.length === part.count * headNumbers) {
    const heads = new Uint32Array(part.heads.length * 2);
    heads.set(part.heads);
    memory.bytes += heads.byteLength - part.heads.byteLength;
    part.heads = heads;
  }
  if (part.bytes.length - part.used < room) {
    const bytes = bufferOf(memory.spare, part.used + room, 2 * part.bytes.length);
    bytes.set(part.bytes.subarray(0, part.used));
    memory.bytes += bytes.length - part.bytes.length;
    addSpare(memory.spare, part.bytes);
    part.bytes = bytes;
  }
}

/** Moves the oldest parts to the file until the rest is within the limit. */
export function spillOver(memory: ResultsMemory): void {
  if (memory.bytes <= memory.bytesMax) return;
  for (const part of memory.inMemory) {
    if (memory.bytes <= memory.bytesMax) return;
    memory.bytes -= sizeInMemory(part);
    memory.inMemory.delete(part);
    const heads = part.heads.subarray(0, part.count * headNumbers);
    const at = placeFor(memory, sizeInFile(part));
    memory.file.write(at, new Uint8Array(heads.buffer, heads.byteOffset, heads.byteLength));
    memory.file.write(at + heads.byteLength, part.bytes.subarray(0, part.used));
    part.at = at;
    part.requestsInFile = new Uint8Array(part.count).map((_, row) => heads[row * headNumbers] ?? 0);
    addSpare(memory.spare, part.bytes);
    part.heads = noHeads;
    part.bytes = noBytes;
  }
}

const noHeads = new Uint32Array(0);
const noBytes = new Uint8Array(0);

/** Drops a part whose requests cannot be repeated any more. */
export function dropPart(memory: ResultsMemory, part: Part): void {
  if (memory.frozen > 0) {
    memory.dropped.push(part);
    return;
  }
  memory.results -= part.count;
  if (part.at === undefined) {
    memory.bytes -= sizeInMemory(part);
    memory.inMemory.delete(part);
    addSpare(memory.spare, part.bytes);
  } else {
    const size = roundedUp(sizeInFile(part));
    const free = memory.free.get(size) ?? [];
    memory.free.set(size, free);
    free.push(part.at);
  }
}

/** Keeps all current parts readable until `thaw`, also those that are dropped meanwhile. */
export function freeze(memory: ResultsMemory): void {
  thaw(memory);
  memory.frozen = ++memory.freezes;
}

export function thaw(memory: ResultsMemory): void {
  const { dropped } = memory;
  memory.frozen = 0;
  memory.dropped = [];
  for (const part of dropped) dropPart(memory, part);
}

/** The heads of a part's results. */
export function headsOf(memory: ResultsMemory, { heads, count, at }: Part): Uint32Array {
  if (at === undefined) return heads.subarray(0, count * headNumbers);
  memory.reads++;
  // A copy, since a view of numbers has to begin at a multiple of four.
  return new Uint32Array(memory.file.read(at, count * headBytes).slice().buffer);
}

/** Bytes of a part from `start` to `end`; a view if they are in memory. */
export function bytesOf({ file }: ResultsMemory, { bytes, count, at }: Part, start: number, end: number): Uint8Array {
  return at === undefined ? bytes.subarray(start, end) : file.read(at + count * headBytes + start, end - start);
}

function sizeInMemory({ heads, bytes }: Part): number {
  return heads.byteLength + bytes.length + partBytesOver;
}

/** Memory of a part's objects, about. */
const partBytesOver = 300;

function sizeInFile({ count, used }: Part): number {
  return count * headBytes + used;
}

function placeFor(memory: ResultsMemory, bytes: number): number {
  const size = roundedUp(bytes);
  const free = memory.free.get(size)?.pop();
  if (free !== undefined) return free;
  const at = memory.end;
  memory.end += size;
  return at;
}

function roundedUp(bytes: number): number {
  return 2 ** Math.ceil(Math.log2(Math.max(bytes, 256)));
}
