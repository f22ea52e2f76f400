/**
 * The applier's whole state at one log index, as bytes. They are equal on every node, whether it replayed the log or
 * started from a checkpoint.
 *
 *   index u64, the log's chain hash 32 bytes, length of the state machine's bytes u64, number of clients u32
 *   for each client that has had a request take effect, by ascending id:
 *     id u32, highest request u64, number of results u32
 *     for each request in the window that has taken effect, ascending:
 *       how far it lies below the highest u32, mark of its command u32, length u32, the result in its wire form
 *       (none if it has expired)
 *   from rules 4 on: the right edge of the outcome tree (recent-tree.ts)
 *   the state machine's own bytes, to the end
 *
 * Numbers are big-endian. Results are part of the state, since a client that repeats a request gets the same answer.
 * The bytes are written and read in pieces, since they may not fit into memory.
 */
import { createRequestWindow, mark, type RequestWindow, requestWindowWidth } from "../../consensus/request-window.ts";
import type { Source } from "../../ledger/snapshots/checkpoint-file.ts";
import type { Digest, LogIndex, RequestId } from "../../wire/types.ts";
import { decodeEdge, encodeEdge, type RecentTree } from "./recent-tree.ts";
import {
  addEncodedResult,
  createResultsKept,
  type Held,
  type Place,
  placesIn,
  type ResultsKept,
  readHeld,
} from "./results-kept.ts";
import { bytesOf, freeze, partWidth, type ResultsMemory, thaw } from "./results-memory.ts";

/** Increase it, and `reportFormat`, when the same log gives other bytes: nodes compare only hashes of the same format. */
export const snapshotFormat = 1;

/**
 * The number under which validators report the hash of such a snapshot: the root of its manifest (wire/snapshot.ts). Under
 * number 1, logs of version 0.1 have SHA-256 of all bytes.
 */
export const reportFormat = 2;

export type Client = { readonly window: RequestWindow; readonly results: ResultsKept };

/** The state machine's state at one moment, encoded while further commands are applied. */
export type FrozenStateMachine = {
  /** A lower bound of its size. */
  readonly bytesMin: number;
  /** Estimated number of remaining pieces. */
  readonly piecesLeft: () => number;
  /** Each takes well below a millisecond; some are empty. */
  readonly pieces: Iterator<Uint8Array, void>;
};

type Moment = {
  readonly index: LogIndex;
  /** The log's chain hash at that index. */
  readonly logHash: Digest;
  readonly clients: ReadonlyMap<number, Client>;
  readonly results: ResultsMemory;
  /** Absent under rules before 4, and in the first state of a recovered cluster, whose tree begins again. */
  readonly tree?: RecentTree | undefined;
  readonly machine: FrozenStateMachine;
};

export type FrozenSnapshot = {
  readonly bytesMin: number;
  readonly piecesLeft: () => number;
  /** Returns the final first bytes at the end: only then is the length of the state machine's part known. */
  readonly pieces: Iterator<Uint8Array, Uint8Array>;
};

const headBytes = 8 + 32 + 8 + 4;
const clientBytes = 4 + 8 + 4;
const resultBytes = 4 + 4 + 4;
/** A piece ends with the first result that reaches this size. */
const pieceBytes: number = 64 * 1024;
/** Number of results of usual size in a piece. */
const pieceResults = 200;

/**
 * Freezes the clients' windows and results, which ends an earlier snapshot. The state machine must be frozen at the
 * same moment.
 */
export function freezeSnapshot({ index, logHash, clients, results, tree, machine }: Moment): FrozenSnapshot {
  freeze(results);
  const edge = tree && encodeEdge(tree);
  const known = [...clients].filter(([, { results: kept }]) => kept.highest > 0).sort(([a], [b]) => a - b);
  const head = new Uint8Array(headBytes);
  const view = new DataView(head.buffer);
  view.setBigUint64(0, BigInt(index));
  head.set(logHash, 8);
  view.setUint32(48, known.length);
  const progress = { resultsLeft: results.results };
  return {
    bytesMin: headBytes + machine.bytesMin,
    piecesLeft: () => Math.ceil(progress.resultsLeft / pieceResults) + machine.piecesLeft(),
    pieces: (function* () {
      yield head.slice();
      for (const [id, { results: kept }] of known) yield* piecesOfClient(id, kept, progress);
      progress.resultsLeft = 0;
      thaw(results);
      if (edge !== undefined) yield edge;
      let length = 0;
      for (let next = machine.pieces.next(); next.done !== true; next = machine.pieces.next()) {
        length += next.value.length;
        yield next.value;
      }
      view.setBigUint64(40, BigInt(length));
      return head;
    })(),
  };
}

/** The log index and chain hash in the first bytes of a snapshot. */
export function placeOf(head: Uint8Array): Pick<Moment, "index" | "logHash"> {
  return { index: Number(viewOf(head).getBigUint64(0)) as LogIndex, logHash: head.slice(8, 40) as Digest };
}

function* piecesOfClient(
  id: number,
  kept: ResultsKept,
  progress: { resultsLeft: number },
): Generator<Uint8Array, void> {
  const { memory } = kept;
  const held = readHeld(kept);
  const { highest } = held;
  const runs = runsOf(held);
  let count = 0;
  for (const run of runs) count += isInWindow(run, highest) ? run.count : placesOf(memory, run, highest).length;
  const head = new Uint8Array(clientBytes);
  const view = new DataView(head.buffer);
  view.setUint32(0, id);
  view.setBigUint64(4, BigInt(highest));
  view.setUint32(12, count);
  yield head;
  for (const run of runs) {
    const places = placesOf(memory, run, highest);
    for (let from = 0; from < places.length;) {
      let to = from;
      let size = 0;
      for (let next = places[to]; next !== undefined && size < pieceBytes; next = places[++to]) {
        size += resultBytes + next.end - next.start;
      }
      yield writeResults(memory, places.slice(from, to), size, highest);
      progress.resultsLeft -= to - from;
      from = to;
    }
  }
}

/** Results of neighbouring requests, which may be in several parts. */
type Run = { readonly of: number; readonly parts: (readonly [Held["parts"][number], count: number])[]; count: number };

function runsOf({ parts, counts }: Held): readonly Run[] {
  const runs: Run[] = [];
  for (const [i, part] of parts.entries()) {
    const count = counts[i] ?? 0;
    const last = runs.at(-1);
    if (last?.of === part.of) {
      last.parts.push([part, count]);
      last.count += count;
    } else runs.push({ of: part.of, parts: [[part, count]], count });
  }
  return runs;
}

function isInWindow({ of }: Run, highest: number): boolean {
  return of * partWidth > highest - requestWindowWidth;
}

/** The results of a run whose requests are in the window, by ascending requests. */
function placesOf(memory: ResultsMemory, { parts }: Run, highest: number): readonly Place[] {
  return parts
    .flatMap(([part, count]) => placesIn(memory, part, count))
    .filter(({ request }) => request > highest - requestWindowWidth)
    .sort((a, b) => a.request - b.request);
}

function writeResults(memory: ResultsMemory, places: readonly Place[], size: number, highest: number): Uint8Array {
  const into = new Uint8Array(size);
  const view = new DataView(into.buffer);
  let at = 0;
  for (const { request, mark: known, part, start, end } of places) {
    view.setUint32(at, highest - request);
    view.setUint32(at + 4, known);
    view.setUint32(at + 8, end - start);
    into.set(bytesOf(memory, part, start, end), at + resultBytes);
    at += resultBytes + end - start;
  }
  return into;
}

export type ReadSnapshot = Pick<Moment, "index" | "logHash" | "clients" | "results" | "tree"> & {
  readonly machine: Uint8Array;
  /** Its size in bytes. */
  readonly size: number;
};

/**
 * Reads the bytes that `freezeSnapshot` made, and puts the results into `results`. The hash of the whole must have
 * been checked. Throws a RangeError if bytes are missing.
 */
export function decodeSnapshot(source: Source, results: ResultsMemory): ReadSnapshot {
  const { length: size } = source;
  const head = viewOf(source.read(0, headBytes));
  const clients = new Map<number, Client>();
  let at = headBytes;
  for (let count = head.getUint32(48); count > 0; count--) {
    const client = viewOf(source.read(at, clientBytes));
    const highest = Number(client.getBigUint64(4));
    const window = createRequestWindow(highest);
    const kept = createResultsKept(results);
    at += clientBytes;
    for (let left = client.getUint32(12); left > 0; left--) {
      const result = viewOf(source.read(at, resultBytes));
      const request = (highest - result.getUint32(0)) as RequestId;
      const length = result.getUint32(8);
      mark(window, request);
      addEncodedResult(kept, request, result.getUint32(4), source.read(at + resultBytes, length));
      at += resultBytes + length;
    }
    clients.set(client.getUint32(0), { window, results: kept });
  }
  const place = placeOf(source.read(0, headBytes));
  const machineAt = Math.max(at, size - Number(head.getBigUint64(40)));
  const tree = machineAt > at ? decodeEdge(source.read(at, machineAt - at), place.index) : undefined;
  return { ...place, clients, results, tree, machine: source.read(machineAt, size - machineAt), size };
}

function viewOf(bytes: Uint8Array): DataView {
  return new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
}
