/** The changes of one command: rolled back if it fails, reported as its diff if it succeeds. */
import { type Bounds, limits } from "../../ir/cost-table.ts";
import type { NamedShape, Shape } from "../../ir/ir.ts";
import { equal } from "../compare.ts";
import { fault } from "../fault.ts";
import type { Value } from "../value.ts";
import type { Decoding } from "./pages.ts";
import { quotaBytesOf, Row } from "./row.ts";
import type { Table } from "./table.ts";

export type Form = { readonly shape: Shape; readonly shapes: readonly NamedShape[] };

export type Change = {
  readonly table: Table;
  readonly bytes: string;
  /** The key value that the command used, which compares fastest with its other values. */
  readonly key: Value;
  readonly before: Value | undefined;
  readonly after: Value | undefined;
  /** Set where a migration changes the form of the row; otherwise both forms are the table's. */
  readonly forms?: { readonly before: Form; readonly after: Form };
};

/** A row that was written to, with its value before. If its value is different at the end, this becomes its change. */
type Touched = Omit<Change, "after" | "forms"> & {
  after: Value | undefined;
  readonly row: Row;
  readonly weightBefore: number;
};

/** The running command, which may lack the gas for a key or a row. */
type Payer = Decoding & { readonly canPayKey: (bytes: number) => boolean };

/** All journals share this empty list, to which nothing is ever added. */
const noneTouched: Touched[] = [];

/** Numbers the commands of all journals. Numbers are only compared for equality, so no outcome depends on them. */
let commands = 0;

/** The journal of one command at a time; after `settle` or `rollBack` it serves the next one. */
export class Journal {
  /** In the order of the first write to each row. */
  #touched: Touched[] = noneTouched;
  /** Places that had no row when they were looked up. */
  #empty: Row[] = [];
  readonly #bounds: Bounds;
  #command = ++commands;
  /** Running totals for the bounds of the same names. */
  #usedRows = 0;
  #writtenBytes = 0;
  /** The weight of the rows that the command has looked up, each counted once. */
  usedBytes = 0;

  constructor(bounds: Bounds) {
    this.#bounds = bounds;
  }

  /** Returns a row's place, which it adds to the table if it is missing: equal keys have to find the same place. */
  find(table: Table, key: Value, payer?: Payer): Row {
    const bytes = table.bytesOf(key);
    // At the limit, TooManyRowsUsed comes before OutOfGas.
    const paying = this.#usedRows < this.#bounds.usedRows ? payer : undefined;
    // No row has such a key, and any use of the place runs out of gas. Searching would copy and hash the key for nothing.
    if (bytes.length > table.keyBytesMax && paying?.canPayKey(bytes.length) === false)
      return new Row(table, bytes, undefined, 0);
    const row = table.placeAt(bytes, paying);
    if (row.usedBy === this.#command) return row;
    row.usedBy = this.#command;
    if (row.value === undefined) this.#empty.push(row);
    this.usedBytes += row.weight;
    if (++this.#usedRows > this.#bounds.usedRows) fault("TooLarge", "TooManyRowsUsed");
    return row;
  }

  /** `key` is the key of the row. */
  set(row: Row, key: Value, value: Value | undefined, weight: number): void {
    if (row.isTouched && row.value !== undefined) this.#writtenBytes -= row.bytes.length + row.weight;
    if (value !== undefined) this.#writtenBytes += row.bytes.length + weight;
    if (this.#writtenBytes > this.#bounds.writtenBytes) fault("TooLarge", "TooManyBytesWritten");
    if (!row.isTouched) {
      const touched = this.#touched;
      if (touched.length >= limits.diffEntries) fault("TooLarge");
      const { table, bytes, value: before, weight: weightBefore } = row;
      table.save(row);
      const one: Touched = { table, bytes, key, before, after: undefined, row, weightBefore };
      const [first] = touched;
      // Most commands change one or two rows, and V8 reserves room for 17 when a list is pushed to.
      if (first === undefined) this.#touched = [one];
      else if (touched.length === 1) this.#touched = [first, one];
      else touched.push(one);
      row.isTouched = true;
    }
    const addsOrRemoves = row.value === undefined || value === undefined;
    row.value = value;
    row.weight = weight;
    if (addsOrRemoves) row.table.reorder(row);
  }

  /** The rows that the command has written to, with their values before it. */
  get writes(): readonly Pick<Touched, "table" | "key" | "before" | "row">[] {
    return this.#touched;
  }

  /** The number of changed rows, and the weight of what they held and hold: the cost of visiting them all. */
  touched(): { readonly rows: number; readonly weight: number } {
    let sum = 0;
    for (const { row, weightBefore } of this.#touched) sum += row.weight + weightBefore;
    return { rows: this.#touched.length, weight: sum };
  }

  /** By table: the bytes that the command has added or freed. Undefined if no row has changed its size, as in most commands. */
  growth(): Map<string, number> | undefined {
    let growth: Map<string, number> | undefined;
    for (const { table, bytes, row, before, weightBefore } of this.#touched) {
      const had = before === undefined ? 0 : quotaBytesOf({ bytes, weight: weightBefore });
      const has = row.value === undefined ? 0 : quotaBytesOf(row);
      if (has === had) continue;
      growth ??= new Map();
      growth.set(table.id, (growth.get(table.id) ?? 0) + has - had);
    }
    return growth;
  }

  /** Undoes all changes. */
  rollBack(): void {
    for (const { row, before, weightBefore } of this.#touched) {
      row.value = before;
      row.weight = weightBefore;
      row.table.reorder(row);
    }
    this.settle();
  }

  /** The rows that differ now, sorted by table and key bytes. To be called once, before `settle`. */
  changes(): readonly Change[] {
    let same = 0;
    for (const one of this.#touched) {
      one.after = one.row.value;
      if (!isChange(one)) same++;
    }
    const changes = same === 0 ? this.#touched : this.#touched.filter(isChange);
    if (changes.length > 2) return changes.sort(byTableAndKey);
    // Most commands change one row or two.
    const [first, second] = changes;
    return first !== undefined && second !== undefined && byTableAndKey(first, second) > 0 ? [second, first] : changes;
  }

  /** Ends the command and keeps its changes. */
  settle(): void {
    for (const { row, weightBefore } of this.#touched) {
      row.isTouched = false;
      if (row.value !== row.decoded) row.decoded = undefined;
      if (row.value === undefined) row.table.remove(row);
      else if (row.weight !== weightBefore) row.table.reweigh(row);
    }
    // A page finds the row that was added last at once.
    for (let row = this.#empty.pop(); row !== undefined; row = this.#empty.pop())
      if (row.value === undefined) row.table.remove(row);
    this.#touched = noneTouched;
    this.#command = ++commands;
    this.#usedRows = 0;
    this.usedBytes = 0;
    this.#writtenBytes = 0;
  }
}

function isChange({ before, after }: Touched): boolean {
  return before !== after && (before === undefined || after === undefined || !equal(before, after));
}

function byTableAndKey(a: Change, b: Change): number {
  const [x, y] = a.table === b.table ? [a.bytes, b.bytes] : [a.table.id, b.table.id];
  return x < y ? -1 : x > y ? 1 : 0;
}
