/**
 * The commands inside one frame, as rows of numbers. A frame holds thousands, and an object with views for each would
 * cost more than hashing it.
 */
import type { CommandReader } from "../../wire/command-reader.ts";

/** Columns of a row. Offsets count from the frame's first byte. */
export const column = {
  /** The envelope's bytes. */
  start: 0,
  end: 1,
  signedStart: 2,
  payloadStart: 3,
  payloadEnd: 4,
  client: 5,
  request: 6,
  /** The entry's term; 0 for a command that is not an entry. */
  term: 7,
} as const;

/** Eight numbers take 64 bytes, the most that V8 allocates for a typed array as fast as for an object. */
const width = 8;

/** Every command ends with its signature, and the signed bytes end before the tag and the length of that. */
export const signatureBytes = 64;
export const signatureFieldBytes = 66;

export type CommandRows = {
  readonly numbers: Float64Array;
  /** The public key of each command's client. */
  readonly keys: Uint8Array[];
};

/** Creates an empty list with room for `countMax` commands. */
export function createCommandRows(countMax: number): CommandRows {
  return { numbers: new Float64Array(countMax * width), keys: [] };
}

export const noCommands: CommandRows = createCommandRows(0);

/** Adds the command that the reader has just read from [start, end). */
export function addRow(
  { numbers, keys }: CommandRows,
  reader: CommandReader,
  start: number,
  end: number,
  term: number,
  key: Uint8Array,
): void {
  const at = keys.length * width;
  numbers[at + column.start] = start;
  numbers[at + column.end] = end;
  numbers[at + column.signedStart] = reader.signedStart;
  numbers[at + column.payloadStart] = reader.payloadStart;
  numbers[at + column.payloadEnd] = reader.payloadEnd;
  numbers[at + column.client] = reader.client;
  numbers[at + column.request] = reader.request;
  numbers[at + column.term] = term;
  keys.push(key);
}

export function rowCount(rows: CommandRows): number {
  return rows.keys.length;
}

export function numberAt(rows: CommandRows, row: number, of: (typeof column)[keyof typeof column]): number {
  return rows.numbers[row * width + of] ?? 0;
}

/** Returns rows [from, to), with offsets that count from byte `start` of the frame. */
export function sliceRows(rows: CommandRows, from: number, to: number, start: number): CommandRows {
  const numbers = rows.numbers.slice(from * width, to * width);
  for (let row = 0; row < numbers.length; row += width) {
    for (let offset: number = column.start; offset <= column.payloadEnd; offset++) {
      numbers[row + offset] = (numbers[row + offset] ?? 0) - start;
    }
  }
  return { numbers, keys: rows.keys.slice(from, to) };
}
