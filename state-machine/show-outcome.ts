/** Writes the result of a contract command as the text and the rows of its outcome. */

import type { IrCommand, IrEvent, NamedShape, Shape } from "../hopper/ir/ir.ts";
import { bytesOfText, encode, textOfBytes } from "../hopper/run/codec/canonical.ts";
import { utf8Size } from "../hopper/run/codec/utf8.ts";
import type { Emitted } from "../hopper/run/execution.ts";
import type { Machine, Outcome as Ran } from "../hopper/run/machine.ts";
import { hexOf, showKeyUpTo, showUpTo } from "../hopper/run/print/show.ts";
import type { Change, Form } from "../hopper/run/tables/journal.ts";
import type { Bytes, Value } from "../hopper/run/value.ts";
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

/** The limit for each field of an event. */
export function fieldLettersMax(fields: number): number {
  return Math.floor(textLettersMax / (fields + 1));
}

/** The limit for the key of a row, and for each of its sides. */
export function sideLettersMax(rows: number): number {
  return Math.max(sideLettersMin, Math.floor(rowsLettersMax / (3 * rows)));
}

/** The row that marks a signed command as spent. */
export type SpentMark = { readonly key: Bytes; readonly value: number };

/** A call that has succeeded, before its outcome is printed. */
export type Success = {
  readonly ok: true;
  readonly command: IrCommand;
  /** The named shapes of the command's module. */
  readonly shapes: readonly NamedShape[];
  readonly value: Value;
  readonly gasUsed: number;
  readonly events: readonly Emitted[];
  readonly changes: readonly Change[];
  readonly mark: SpentMark | undefined;
};

/** What a command has led to. It has to be printed before the next command runs. */
export type Applied = Outcome | Success;

export function outcomeOf(machine: Machine, applied: Applied): Outcome {
  if ("text" in applied) return applied;
  const { command, shapes, value, gasUsed, events, changes, mark } = applied;
  const text = `${shownValue(machine, value, command.result, shapes)} for ${gasUsed} gas${shownEvents(machine, events)}`;
  const outcome = { ok: true, text, diff: shownChanges(machine, changes) };
  return mark === undefined ? outcome : withMarkRow(outcome, mark);
}

/** Adds the mark to the rows. The outcome of a refused command lists none. */
export function withMark(applied: Applied, mark: SpentMark): Applied {
  if (!applied.ok) return applied;
  return "text" in applied ? withMarkRow(applied, mark) : { ...applied, mark };
}

function withMarkRow({ ok, text, diff }: Outcome, mark: SpentMark): Outcome {
  const key = `spent[0x"${hexOf(mark.key)}"]`;
  // Against a key in ASCII, `<` gives the order of code points.
  const place = diff.findLastIndex((change) => change.key < key) + 1;
  return { ok, text, diff: diff.toSpliced(place, 0, { key, before: null, after: String(mark.value) }) };
}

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

function shownEvents(machine: Machine, events: readonly Emitted[]): string {
  let text = "";
  const omitted: Omitted = { letters: 0 };
  for (const [i, event] of events.entries()) {
    if (text.length + omitted.letters > textLettersMax) return `${text}\nand ${events.length - i} more`;
    text += `\n${shownEvent(machine, omitted, event)}`;
  }
  return text;
}

type EventWording = { readonly open: string; readonly leads: readonly string[]; readonly close: string };

/** The text around an event's fields. It names the module too: two may have events of one name, and recipients of payments rely on it. */
export function wordingOfEvent(path: string, { name, fields }: IrEvent): EventWording {
  const leads = fields.map((field, i) => `${i === 0 ? "" : ", "}${field.name} = `);
  return { open: `${path}.${name} { `, leads, close: " }" };
}

/** From rules 3 on, no text can make the other fields unreadable (typed-outcome.ts): one that looks like the older mark of a cut is escaped. */
function shownEvent(machine: Machine, omitted: Omitted, { module, event, fields }: Emitted): string {
  const { ir } = module;
  const shape = ir.events[event];
  if (shape === undefined) throw new Error("assert: a module has the events that it tells");
  const most = fieldLettersMax(fields.length);
  const { open, leads, close } = wordingOfEvent(ir.path, shape);
  let text = open;
  for (const [i, { shape: form }] of shape.fields.entries()) {
    const field = fields[i];
    if (field === undefined) throw new Error("assert: an event has the fields of its shape");
    text += `${leads[i]}${shownField(machine, omitted, most, field, form, ir.shapes)}`;
  }
  text += close;
  return machine.rules.number >= 3 && text.includes("…") ? text.replace(/…(?=#[\da-f]{16})/g, "\\u2026") : text;
}

type Row = Outcome["diff"][number];

/** Rows before and after the command, in the order of the outcome's keys. */
export function shownChanges(machine: Machine, changes: readonly Change[]): Row[] {
  const most = sideLettersMax(changes.length);
  const rows = shownRows(machine, changes, most);
  if (machine.rules.number < 3) return rows;
  const fits = rows.length < manyRows || isWithinBytes(rows);
  // A migration may change a row and not its text, as when it reorders constructors. Clients refuse an outcome with such a row.
  return (fits ? rows : shownRows(machine, changes, shortSideLetters)).filter(({ before, after }) => before !== after);
}

function isWithinBytes(rows: Outcome["diff"]): boolean {
  const sumOf = (size: (text: string) => number): number =>
    rows.reduce((sum, { key, before, after }) => sum + size(key) + size(before ?? "") + size(after ?? ""), 0);
  // A letter has at most three bytes, and counting letters is far cheaper.
  return 3 * sumOf((text) => text.length) <= rowsBytesMax || sumOf(utf8Size) <= rowsBytesMax;
}

function shownRows(machine: Machine, changes: readonly Change[], most: number): Outcome["diff"][number][] {
  const rows = changes.map(({ table, key, before, after, forms }) => {
    const { shape, shapes } = table;
    const now = { shape: shape.value, shapes };
    const side = (value: Change["before"], form: Form) =>
      value === undefined ? null : shown(machine, most, value, form.shape, form.shapes);
    const inside = shown(machine, most, key, shape.key, shapes, showKeyUpTo);
    return {
      key: `${nameOfTable(machine, table)}[${inside}]`,
      before: side(before, forms?.before ?? now),
      after: side(after, forms?.after ?? now),
    };
  });
  return rows.sort(byKey);
}

const tableNames = new WeakMap<Change["table"], string>();

export function nameOfTable({ modules }: Machine, table: Change["table"]): string {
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
