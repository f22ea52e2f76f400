/** Writes the result of a contract command as the text and the rows of its outcome. */

import type { IrEvent, IrTable, NamedShape, Shape } from "../hopper/ir/ir.ts";
import { bytesOfText, encode, textOfBytes } from "../hopper/run/canonical.ts";
import type { Emitted } from "../hopper/run/execution.ts";
import type { Change, Form } from "../hopper/run/journal.ts";
import type { Machine, Outcome as Ran } from "../hopper/run/machine.ts";
import { hexOf, type Printer, showKeyUpTo, showUpTo, smallKeyPrinterOf, smallPrinterOf } from "../hopper/run/show.ts";
import { utf8Size } from "../hopper/run/utf8.ts";
import type { Value } from "../hopper/run/value.ts";
import { compareCodePoints } from "./code-points.ts";
import type { Outcome } from "./outcome.ts";

export function faultText({ failure, gasUsed }: Ran): string {
  if (failure === undefined) throw new Error("assert: only failures have this text");
  const { name, where } = failure;
  return `Fault ${name}${where === undefined ? "" : ` in ${where}`}, for ${gasUsed} gas`;
}

/** Line and column, both from 1. */
export function placeOf(source: string, offset: number): string {
  const before = source.slice(0, offset).split("\n");
  return `${before.length}:${(before.at(-1) ?? "").length + 1}`;
}

/** The limit for an outcome's value, and again for all its events together. */
export const textLettersMax = 100_000;
/** The limit for all rows of an outcome, unless each has only `sideLettersMin`. With both limits an outcome fits into a wire frame. */
const rowsLettersMax = 300_000;
const sideLettersMin = 80;
/** From rules 3 on, rows with more bytes than this are shortened again: they have long names, or letters of three bytes. */
const rowsBytesMax = 2_300_000;
const shortSideLetters = 24;
/** Fewer rows never have that many bytes. */
const manyRows = 1000;

/** A command's result in the text of its outcome. */
export function shownValue(machine: Machine, value: Value, shape: Shape, shapes: readonly NamedShape[]): string {
  return shown(machine, textLettersMax, value, shape, shapes);
}

/** A shortened value ends with the hash of its canonical bytes, so that different values look different. */
function shown(
  machine: Machine,
  most: number,
  value: Value,
  shape: Shape,
  shapes: readonly NamedShape[],
  showing = showUpTo,
): string {
  const { text, whole } = showing(most, value, shape, shapes);
  return whole ? text : `${text}#${shortHash(machine, value, shape, shapes)}`;
}

function shortHash(machine: Machine, value: Value, shape: Shape, shapes: readonly NamedShape[]): string {
  const hash = machine.sha256(bytesOfText(encode(value, shape, shapes)));
  return hexOf({ bytes: textOfBytes(hash.subarray(0, 8)) });
}

/** Letters of fields that were printed and then left out. They count against the limit, which also bounds the work. */
type Omitted = { letters: number };

/** From rules 3 on, a long field is left out as a whole, so that no quote stays open. */
function shownField(
  machine: Machine,
  omitted: Omitted,
  most: number,
  value: Value,
  shape: Shape,
  shapes: readonly NamedShape[],
): string {
  if (machine.rules.number < 3) return shown(machine, most, value, shape, shapes);
  const { text, whole } = showUpTo(most, value, shape, shapes);
  if (whole) return text;
  omitted.letters += most;
  return `<cut #${shortHash(machine, value, shape, shapes)}>`;
}

export function shownEvents(machine: Machine, events: readonly Emitted[]): string {
  let text = "";
  const omitted: Omitted = { letters: 0 };
  for (const [i, event] of events.entries()) {
    if (text.length + omitted.letters > textLettersMax) return `${text}\nand ${events.length - i} more`;
    text += `\n${shownEvent(machine, omitted, event)}`;
  }
  return text;
}

/** From rules 3 on, no text can make the other fields unreadable (typed-outcome.ts): one that looks like the older mark of a cut is escaped. */
function shownEvent(machine: Machine, omitted: Omitted, { module, event, fields }: Emitted): string {
  const { ir } = module;
  const shape = ir.events[event];
  if (shape === undefined) throw new Error("assert: a module has the events that it tells");
  const most = Math.floor(textLettersMax / (fields.length + 1));
  // Name the module too: events of two modules may have the same name, and recipients of payments rely on this text.
  let text = `${ir.path}.${shape.name} { `;
  let i = 0;
  for (const part of partsOf(shape, ir.shapes)) {
    const field = fields[i++];
    if (field === undefined) throw new Error("assert: an event has the fields of its shape");
    text += part.lead;
    text += wholeText(part.print, most, field) ?? shownField(machine, omitted, most, field, part.shape, ir.shapes);
  }
  text += " }";
  return machine.rules.number >= 3 && text.includes("…") ? text.replace(/…(?=#[\da-f]{16})/g, "\\u2026") : text;
}

/** A field of an event, with the text in front of it. */
type Part = { readonly lead: string; readonly shape: Shape; readonly print: Printer | undefined };

const eventParts = new WeakMap<IrEvent, readonly Part[]>();

function partsOf(event: IrEvent, shapes: readonly NamedShape[]): readonly Part[] {
  const known = eventParts.get(event);
  if (known !== undefined) return known;
  const parts = event.fields.map(({ name, shape }, i) => ({
    lead: [i === 0 ? "" : ", ", name, " = "].join(""),
    shape,
    print: smallPrinterOf(shape, shapes),
  }));
  eventParts.set(event, parts);
  return parts;
}

/** The text of a small record, as most values are; undefined if the value is none, or has to be cut. */
function wholeText(print: Printer | undefined, most: number, value: Value): string | undefined {
  const text = print?.(value, most);
  return text !== undefined && text.length <= most ? text : undefined;
}

type Row = Outcome["diff"][number];

/** Rows before and after the command, in the order of the outcome's keys. */
export function shownChanges(machine: Machine, changes: readonly Change[]): Row[] {
  const most = Math.max(sideLettersMin, Math.floor(rowsLettersMax / (3 * changes.length)));
  const small = smallRows(machine, changes, most);
  if (small !== undefined) return small;
  const rows = shownRows(machine, changes, most);
  if (machine.rules.number < 3) return rows;
  const fits = rows.length < manyRows || bytesOfRows(rows) <= rowsBytesMax;
  // A migration may change a row and not its text, as when it reorders constructors. Clients refuse an outcome with such a row.
  return (fits ? rows : shownRows(machine, changes, shortSideLetters)).filter(({ before, after }) => before !== after);
}

/** The same for a few rows of small records that need no cut; undefined for others. */
function smallRows(machine: Machine, changes: readonly Change[], most: number): Row[] | undefined {
  if (changes.length > smallRowsMax) return undefined;
  const rows: Row[] = [];
  for (const { table, key, before, after, forms } of changes) {
    if (forms !== undefined) return undefined;
    const { printKey, print } = printersOf(table);
    // The limit counts the parentheses of a tuple.
    const inside = wholeText(printKey, most - 2, key);
    const had = before === undefined ? null : wholeText(print, most, before);
    const has = after === undefined ? null : wholeText(print, most, after);
    if (inside === undefined || had === undefined || has === undefined) return undefined;
    if (had === has) return undefined;
    insertByKey(rows, { key: `${nameOf(machine, table)}[${inside}]`, before: had, after: has });
  }
  return rows;
}

const smallRowsMax = 8;

/** For few rows this is several times as fast as `sort`. */
function insertByKey(rows: Row[], row: Row): void {
  let at = rows.length;
  for (; at > 0; at--) {
    const other = rows[at - 1] as Row;
    if (byKey(other, row) <= 0) break;
    rows[at] = other;
  }
  rows[at] = row;
}

type RowPrinters = { readonly printKey: Printer | undefined; readonly print: Printer | undefined };

const rowPrinters = new WeakMap<IrTable, RowPrinters>();

function printersOf({ shape, shapes }: Change["table"]): RowPrinters {
  const known = rowPrinters.get(shape);
  if (known !== undefined) return known;
  const printers = {
    printKey: smallKeyPrinterOf(shape.key, shapes),
    print: smallPrinterOf(shape.value, shapes),
  };
  rowPrinters.set(shape, printers);
  return printers;
}

function bytesOfRows(rows: Outcome["diff"]): number {
  return rows.reduce((sum, { key, before, after }) => sum + utf8Size(key + (before ?? "") + (after ?? "")), 0);
}

function shownRows(machine: Machine, changes: readonly Change[], most: number): Outcome["diff"][number][] {
  const rows = changes.map(({ table, key, before, after, forms }) => {
    const { shape, shapes } = table;
    const now = { shape: shape.value, shapes };
    const side = (value: Change["before"], form: Form) =>
      value === undefined ? null : shown(machine, most, value, form.shape, form.shapes);
    const inside = shown(machine, most, key, shape.key, shapes, showKeyUpTo);
    return {
      key: `${nameOf(machine, table)}[${inside}]`,
      before: side(before, forms?.before ?? now),
      after: side(after, forms?.after ?? now),
    };
  });
  return rows.sort(byKey);
}

const tableNames = new WeakMap<Change["table"], string>();

function nameOf({ modules }: Machine, table: Change["table"]): string {
  const known = tableNames.get(table);
  if (known !== undefined) return known;
  // A lineage is named by the hash of its first version.
  const path = modules.get(table.id.slice(0, table.id.lastIndexOf("/")))?.linked.ir.path;
  // Only the rows of modules have a dot in their names.
  if (path === undefined) return table.shape.name;
  const name = `${path}.${table.shape.name}`;
  tableNames.set(table, name);
  return name;
}

/** Compares rows by the order that outcomes need. */
export function byKey(a: { readonly key: string }, b: { readonly key: string }): number {
  return compareCodePoints(a.key, b.key);
}
