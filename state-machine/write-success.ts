/**
 * Writes the outcome of a successful call straight into its bytes (outcome-bytes.ts), if it is short and nothing in it has to be cut.
 * show-outcome.ts defines the texts, and writes all other outcomes.
 *
 * Gain: without it, a transfer takes 1.43 times as long. Test: test/state-machine/write-success.test.ts
 */
import type { IrCommand, IrEvent, IrTable } from "../hopper/ir/ir.ts";
import type { Emitted } from "../hopper/run/execution.ts";
import type { Machine } from "../hopper/run/machine.ts";
import {
  compareRanges,
  full,
  outputBuffer,
  putInteger,
  putWords,
  type Words,
  wordsOf,
} from "../hopper/run/print/output-buffer.ts";
import { keyWriterOf, putByteString, type Writer, writerOf } from "../hopper/run/print/value-writers.ts";
import type { Change } from "../hopper/run/tables/journal.ts";
import type { Value } from "../hopper/run/value.ts";
import {
  fieldLettersMax,
  nameOfTable,
  type SpentMark,
  type Success,
  sideLettersMax,
  wordingOfEvent,
} from "./show-outcome.ts";

/** Rows are sorted by insertion, and their count takes one byte. */
const rowsMax = 32;
/** The layout of an event is built at once and kept, for no gas. */
const eventFieldsMax = 32;
/** The flag for success, and a count of up to two bytes: all texts in the output buffer are shorter than 2^14. */
const headBytes = 3;

const [forWord, gasWord] = [wordsOf(" for "), wordsOf(" gas")];
const [markOpen, keyClose] = [wordsOf("spent["), wordsOf("]")];

/** The outcome's bytes, valid until the next call; undefined if it has to be written from its texts. */
export function writeSuccess(machine: Machine, success: Success): Uint8Array | undefined {
  const { value, gasUsed, events, changes, mark } = success;
  if (changes.length > rowsMax) return undefined;
  let at = resultWriterOf(success)(value, headBytes);
  at = putWords(gasWord, putInteger(gasUsed, putWords(forWord, at)));
  for (const event of events) at = putEvent(event, at);
  if (at >= full) return undefined;
  const start = putCountBefore(headBytes, at - headBytes) - 1;
  outputBuffer[start] = 1;
  const rows = changes.length + (mark === undefined ? 0 : 1);
  outputBuffer[at++] = rows;
  const most = sideLettersMax(changes.length);
  for (let row = 0; row < changes.length; row++) {
    starts[row] = at;
    at = putChange(machine, changes[row] as Change, most, at);
  }
  starts[changes.length] = at;
  if (mark !== undefined) at = putMark(mark, at);
  if (at >= full) return undefined;
  starts[rows] = at;
  sortRows(rows);
  return outputBuffer.subarray(start, at);
}

/** Writes a count that ends at `end`, and returns where it starts. */
function putCountBefore(end: number, count: number): number {
  if (count < 0x80) {
    outputBuffer[end - 1] = count;
    return end - 1;
  }
  outputBuffer[end - 2] = (count & 0x7f) | 0x80;
  outputBuffer[end - 1] = Math.floor(count / 0x80);
  return end - 2;
}

/** Puts the count in front of a text that was written from `at + room` to `end`, and returns the text's new end. */
function counted(at: number, end: number, room = 1): number {
  if (end + 1 >= full) return full;
  const length = end - at - room;
  const needed = countBytes(length);
  if (needed !== room) outputBuffer.copyWithin(at + needed, at + room, end);
  putCountBefore(at + needed, length);
  return at + needed + length;
}

function countBytes(count: number): number {
  return count < 0x80 ? 1 : 2;
}

const resultWriters = new WeakMap<IrCommand, Writer>();

function resultWriterOf({ command, shapes }: Success): Writer {
  const known = resultWriters.get(command);
  if (known !== undefined) return known;
  const put = writerOf(command.result, shapes);
  resultWriters.set(command, put);
  return put;
}

type Field = { readonly lead: Words; readonly put: Writer };
type EventLayout = { readonly open: Words; readonly fields: readonly Field[]; readonly close: Words };

const eventLayouts = new WeakMap<IrEvent, EventLayout>();

function layoutOfEvent({ module: { ir }, event }: Emitted): EventLayout {
  const shape = ir.events[event];
  if (shape === undefined) throw new Error("assert: a module has the events that it tells");
  const known = eventLayouts.get(shape);
  if (known !== undefined) return known;
  const { open, leads, close } = wordingOfEvent(ir.path, shape);
  const fields = shape.fields.map((field, i) => ({
    lead: wordsOf(leads[i] ?? ""),
    put: writerOf(field.shape, ir.shapes),
  }));
  const layout = { open: wordsOf(`\n${open}`), fields, close: wordsOf(close) };
  eventLayouts.set(shape, layout);
  return layout;
}

/** Here and below, limits for letters are applied to bytes: a text has no more letters than that. */
function putEvent(event: Emitted, at: number): number {
  if (at >= full || event.fields.length > eventFieldsMax) return full;
  const { open, fields, close } = layoutOfEvent(event);
  const most = fieldLettersMax(fields.length);
  let end = putWords(open, at);
  for (let i = 0; i < fields.length; i++) {
    const { lead, put } = fields[i] as Field;
    const start = putWords(lead, end);
    end = put(event.fields[i] as Value, start);
    if (end - start > most) return full;
  }
  return putWords(close, end);
}

/** `keyRoom` is the number of bytes that the last key's count took. Most keys of a table take the same, and then need not be moved. */
type RowLayout = { readonly open: Words; readonly putKey: Writer; readonly put: Writer; keyRoom: number };

const rowLayouts = new WeakMap<IrTable, RowLayout>();

function layoutOfRows(machine: Machine, table: Change["table"]): RowLayout {
  const { shape, shapes } = table;
  const known = rowLayouts.get(shape);
  if (known !== undefined) return known;
  const open = wordsOf(`${nameOfTable(machine, table)}[`);
  const layout = { open, putKey: keyWriterOf(shape.key, shapes), put: writerOf(shape.value, shapes), keyRoom: 1 };
  rowLayouts.set(shape, layout);
  return layout;
}

function putChange(machine: Machine, { table, key, before, after }: Change, most: number, at: number): number {
  if (at >= full) return full;
  const layout = layoutOfRows(machine, table);
  const { open, putKey, put, keyRoom } = layout;
  const keyStart = putWords(open, at + keyRoom);
  const keyEnd = putKey(key, keyStart);
  // The limit counts the parentheses of a tuple.
  if (keyEnd - keyStart > most - 2) return full;
  const beforeStart = counted(at, putWords(keyClose, keyEnd), keyRoom);
  layout.keyRoom = countBytes(keyEnd - at - keyRoom + keyClose.length);
  const afterStart = putSide(put, before, most, beforeStart);
  const end = putSide(put, after, most, afterStart);
  // Rules differ on a row whose texts are equal.
  return compareRanges(beforeStart, afterStart, afterStart, end) === 0 ? full : end;
}

function putSide(put: Writer, value: Value | undefined, most: number, at: number): number {
  if (at + 2 >= full) return full;
  outputBuffer[at] = value === undefined ? 0 : 1;
  if (value === undefined) return at + 1;
  const end = put(value, at + 2);
  return end - (at + 2) > most ? full : counted(at + 1, end);
}

function putMark({ key, value }: SpentMark, at: number): number {
  const end = counted(at, putWords(keyClose, putByteString(key, putWords(markOpen, at + 1))));
  if (end + 2 >= full) return full;
  outputBuffer[end] = 0;
  outputBuffer[end + 1] = 1;
  return counted(end + 2, putInteger(value, end + 3));
}

/** Where each row begins, and after the last one where it ends. */
const starts = new Int32Array(rowsMax + 2);
const order = new Int32Array(rowsMax + 1);

/** The order of UTF-8 bytes is that of code points, which outcomes need. Rows with equal keys keep their order. */
function sortRows(rows: number): void {
  let isSorted = true;
  for (let row = 0; row < rows; row++) {
    let place = row;
    for (; place > 0 && compareKeys(order[place - 1] ?? 0, row) > 0; place--) order[place] = order[place - 1] ?? 0;
    order[place] = row;
    if (place < row) isSorted = false;
  }
  if (isSorted) return;
  let at = starts[0] ?? 0;
  outputBuffer.copyWithin(full + at, at, starts[rows]);
  for (let place = 0; place < rows; place++) {
    const row = order[place] ?? 0;
    const start = starts[row] ?? 0;
    const end = starts[row + 1] ?? 0;
    outputBuffer.copyWithin(at, full + start, full + end);
    at += end - start;
  }
}

function compareKeys(row: number, other: number): number {
  const a = textStart(starts[row] ?? 0);
  const b = textStart(starts[other] ?? 0);
  return compareRanges(a, a + countAt(starts[row] ?? 0), b, b + countAt(starts[other] ?? 0));
}

function textStart(at: number): number {
  return at + ((outputBuffer[at] ?? 0) < 0x80 ? 1 : 2);
}

function countAt(at: number): number {
  const low = outputBuffer[at] ?? 0;
  return low < 0x80 ? low : (low & 0x7f) + 0x80 * (outputBuffer[at + 1] ?? 0);
}
