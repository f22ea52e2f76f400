/**
 * Encodes a machine's state at one moment, piece by piece while commands go on: a large state takes seconds, and no command should wait
 * for it. Together the pieces are the bytes of `exportState`.
 */
import { bytesOfText, encodeText, head, textOfBytes } from "../codec/canonical.ts";
import type { Machine } from "../machine.ts";
import { rowText } from "./packed.ts";
import type { FrozenTable, Table } from "./table.ts";

export type FrozenState = {
  /** A lower bound for the length of all pieces together. */
  readonly bytesMin: number;
  /** An estimate of the number of pieces left. */
  readonly piecesLeft: () => number;
  /** Each piece takes well below a millisecond; some are empty. */
  readonly pieces: Generator<Uint8Array, void>;
};

/** Format 2 added the hash of the cost table, format 3 the upgrades in progress. */
export const stateVersion = 3;

/** A piece ends after this many rows, or at the first row after this many bytes. */
const pieceRows = 128;
const pieceBytes: number = 32 * 1024;

/** Longer runs of packed rows are pieces of their own, which saves two copies. */
const runAsTextMax = 4096;

/** Freezes the current state, which ends an earlier freeze. `costTable` is the hash of the cost table in force. */
export function freezeState(machine: Machine, costTable: string): FrozenState {
  return stateOf(machine, costTable, (table) => table.freeze());
}

/** The same for a reader that takes all pieces before the next command. It does not disturb a freeze in progress. */
export function stateNow(machine: Machine, costTable: string): FrozenState {
  return stateOf(machine, costTable, (table) => table.now());
}

/** Like `stateNow`, as if all tables but this one were empty. */
export function stateOfOneTable(machine: Machine, costTable: string, only: Table): FrozenState {
  const none = { size: 0, keyBytes: 0, read: () => undefined };
  return stateOf(machine, costTable, (table) => (table === only ? table.now() : { ...table.now(), ...none }));
}

function stateOf(machine: Machine, costTable: string, read: (table: Table) => FrozenTable): FrozenState {
  const tables = byKey([...machine.tables]).map(([, table]) => read(table));
  let rows = 0;
  let bytesMin = 0;
  for (const table of tables) {
    rows += table.size;
    bytesMin += table.keyBytes + bytesOfRowMin * table.size;
  }
  const progress = { modulesLeft: machine.modules.size, rowsLeft: rows };
  return {
    bytesMin,
    piecesLeft: () => progress.modulesLeft + Math.ceil((piecesOfPage * progress.rowsLeft) / pieceRows),
    pieces: asBytes(piecesOf(machine, costTable, tables, progress)),
  };
}

/** The heads of a pair and of its two items, and a value of one byte. */
const bytesOfRowMin = 4;

/** Reading and sorting a page takes extra pieces, which are empty. */
const piecesOfPage = 1.5;

type Progress = { modulesLeft: number; rowsLeft: number };

function* asBytes(pieces: Iterable<string | Uint8Array>): Generator<Uint8Array, void> {
  for (const piece of pieces) yield typeof piece === "string" ? bytesOfText(piece) : piece;
}

function piecesOf(
  machine: Machine,
  costTable: string,
  tables: readonly FrozenTable[],
  progress: Progress,
): Iterable<string | Uint8Array> {
  // Modules never change and are never removed, so they need no copy.
  const { modules } = machine;
  const count = modules.size;
  const names = byKey([...machine.names]).map(([path, { current }]) => `\x82${encodeText(path)}${encodeText(current)}`);
  // The progress of an upgrade is given by the number of migrated rows.
  const upgrades = byKey([...machine.upgrades]).map(
    ([path, { source, among, migrated }]) =>
      `\x84${encodeText(path)}${encodeText(source)}${head(0, among)}${head(0, migrated)}`,
  );
  return (function* () {
    yield `\x86${head(0, stateVersion)}${bytesItem(costTable)}${head(4, count)}`;
    let left = count;
    for (const [hash, { source, linked, among }] of modules) {
      if (left === 0) break;
      left--;
      progress.modulesLeft--;
      yield `\x85${[hash, linked.ir.path, linked.lineage, source].map(encodeText).join("")}${head(0, among)}`;
    }
    yield list(names) + head(4, tables.length);
    for (const table of tables) yield* piecesOfTable(table, progress);
    yield list(upgrades);
  })();
}

function* piecesOfTable(
  { id, size, read, valueBytes }: FrozenTable,
  progress: Progress,
): Generator<string | Uint8Array, void> {
  let text = `\x82${encodeText(id)}${head(4, size)}`;
  let rowsInPiece = 0;
  for (let page = read(); page !== undefined; page = read()) {
    if (page.length > pieceRows) yield "";
    for (const item of page) {
      progress.rowsLeft -= "run" in item ? item.rows : 1;
      if ("run" in item && item.run.length > runAsTextMax) {
        yield text;
        yield item.run;
        text = "";
        rowsInPiece = 0;
        continue;
      }
      text += "run" in item ? textOfBytes(item.run) : rowText({ bytes: item.bytes, value: valueBytes(item.value) });
      if (++rowsInPiece < pieceRows && text.length < pieceBytes) continue;
      yield text;
      text = "";
      rowsInPiece = 0;
    }
  }
  yield text;
}

function byKey<T>(entries: [string, T][]): [string, T][] {
  return entries.sort(([a], [b]) => (a < b ? -1 : a > b ? 1 : 0));
}

function list(items: readonly string[]): string {
  return head(4, items.length) + items.join("");
}

function bytesItem(bytes: string): string {
  return head(2, bytes.length) + bytes;
}
