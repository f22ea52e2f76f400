/** The state of the code generator: lines, variables, places of faults, and rows that are already looked up. */
import type { CostTable } from "../../ir/cost-table.ts";
import type { IrFunction, Place } from "../../ir/ir.ts";
import type { Linked } from "../execution.ts";

export type Module = {
  readonly linked: Linked;
  readonly costs: CostTable;
  readonly constants: unknown[];
  readonly named: Map<unknown, string>;
  /** The place for each `p`, with the name of its function. The first stands for none. */
  readonly places: (readonly [place: Place, where: string])[];
  readonly callThemselves: ReadonlySet<number>;
  /** How much code may still be inlined. */
  room: number;
};

/** One JavaScript function under construction. */
export type Text = {
  readonly lines: string[];
  /** Temporaries in use, and the largest number of them so far. */
  used: number;
  most: number;
  /** Slots of the function and of those inlined into it. */
  slots: number;
  labels: number;
  loops: boolean;
  /** How often each slot was assigned. */
  readonly sets: Map<string, number>;
  /** By table and key: the number of the variables `r` and `q` that hold a row and its key. */
  rows: Map<string, number>;
  rowsMost: number;
  /** The number of calls that are not inlined. */
  calls: number;
  /** The most arguments of one call. Like variables, they use the platform's stack. */
  argumentsMost: number;
};

/** A function of the module whose code is being generated, by itself or inlined into another. */
export type Body = {
  readonly module: Module;
  readonly text: Text;
  readonly lines: string[];
  readonly of: IrFunction;
  readonly index: number;
  /** The names of its first slots: those of the arguments, if it is inlined. */
  readonly names: readonly string[];
  /** The number of its first other slot. */
  readonly firstSlot: number;
  /** `p` of the call that it is inlined for; 0 for a function by itself. */
  readonly called: number;
  /** The functions that it is inlined into, and itself last. */
  readonly within: readonly number[];
  /** Generates the guard of its result, if it has one. */
  readonly guardResult?: ((value: string) => void) | undefined;
};

export function newText({ slots }: IrFunction): Text {
  return {
    lines: [],
    used: 0,
    most: 0,
    slots,
    labels: 0,
    rowsMost: 0,
    calls: 0,
    argumentsMost: 0,
    loops: false,
    sets: new Map(),
    rows: new Map(),
  };
}

export function constant(module: Module, value: unknown): string {
  if (typeof value === "number" && Number.isSafeInteger(value)) return `(${value})`;
  if (typeof value === "boolean" || value === null) return String(value);
  const known = module.named.get(value);
  if (known !== undefined) return known;
  const name = `k${module.constants.push(value) - 1}`;
  module.named.set(value, name);
  return name;
}

export function temporary({ text }: Body): string {
  const name = `t${text.used++}`;
  text.most = Math.max(text.most, text.used);
  return name;
}

export function slotName({ names, firstSlot }: Body, slot: number): string {
  return names[slot] ?? `s${firstSlot + slot}`;
}

/** Has to be called after each assignment to a slot. */
export function wasSet({ text: { sets } }: Body, slot: string): void {
  sets.set(slot, (sets.get(slot) ?? 0) + 1);
}

/** Sets the place that faults of the next lines report; returns its `p`. */
export function placeNext({ module, lines, of }: Body, place: Place): number {
  const p = module.places.push([place, of.name]) - 1;
  lines.push(`p = ${p};`);
  return p;
}

/** Faults here report the caller's place. */
export function spend({ lines, called }: Body, gas: string): void {
  lines.push(`p = ${called};`, `x.spend(${gas});`);
}

/** Generates code for an expression that may fault here, and returns the name of its value. */
export function doneAt(body: Body, place: Place, expression: string): string {
  placeNext(body, place);
  const name = temporary(body);
  body.lines.push(`${name} = ${expression};`);
  return name;
}

/** Rows beyond this number are looked up each time. */
const rowsMax = 8;

/**
 * The variables that hold a row and its key. While no slot in an expression is assigned, the expression is the same key, so a row that is
 * taken and put back is looked up once.
 */
export function foundRow(body: Body, place: Place, table: string, key: string): readonly [row: string, key: string] {
  const { text, lines } = body;
  const isOfSlots = !/[^\d()[\], sk]/.test(key);
  const name = `${table} ${key.replace(/s\d+/g, (slot) => `${slot}:${text.sets.get(slot) ?? 0}`)}`;
  const before = isOfSlots ? text.rows.get(name) : undefined;
  if (before !== undefined) return [`r${before}`, `q${before}`];
  placeNext(body, place);
  const isKept = isOfSlots && text.rowsMost < rowsMax;
  if (isKept) text.rows.set(name, text.rowsMost);
  const [row, itsKey] = isKept ? [`r${text.rowsMost}`, `q${text.rowsMost++}`] : [temporary(body), temporary(body)];
  lines.push(`${row} = placeOf(x, ${table}, ${itsKey} = ${key});`);
  return [row, itsKey];
}

/** Generates code that may be skipped at run time, so rows that it looks up are unknown after it. */
export function aside({ text }: Body, write: () => void): void {
  const { rows } = text;
  text.rows = new Map(rows);
  write();
  text.rows = rows;
}
