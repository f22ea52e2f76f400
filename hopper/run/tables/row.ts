/** A row of a table as an object. Rows that were not used for some time are bytes (packed.ts). */

import type { Value } from "../value.ts";
import type { Packed } from "./packed.ts";
import type { Table } from "./table.ts";

export class Row {
  readonly table: Table;
  /** The key's canonical bytes. */
  readonly bytes: string;
  /** Undefined if there is no row, which happens only while a command runs. */
  value: Value | undefined;
  /** The weight of the value, for costs. */
  weight: number;
  /** Whether the running command has changed it. */
  isTouched = false;
  /** The number of the last command that looked it up (journal.ts). */
  usedBy = 0;
  /** The gas for the parts of the key. `placeOf` sets it, since compiled code finds a row once for several uses. */
  keyGas = 0;
  /** Whether it was looked up as an open row since open-rows.ts last asked. */
  isFoundAgain = false;
  /** Its share of the weight of all open rows (open-rows.ts). */
  counted = 0;
  /** False after the row became bytes between two commands: its table has to be asked for it again. */
  isOpen = true;
  /** The bytes from which the row was taken, and its place there. */
  packed: Packed | undefined = undefined;
  place = 0;
  /** The value of those bytes, until the row changes for good. While the row has it, packing needs no encoding. */
  decoded: Value | undefined = undefined;
  /** The hash of its key, while it is open or borrowed (row-index.ts). */
  hash = 0;

  constructor(table: Table, bytes: string, value: Value | undefined, weight: number) {
    this.table = table;
    this.bytes = bytes;
    this.value = value;
    this.weight = weight;
  }

  /** Decoded each time: keys as objects would take more memory than all else of a row. */
  get key(): Value {
    return this.table.keyOf(this.bytes);
  }
}

/** The heads of a row in an exported state, and its place in a page. */
const rowOverheadBytes = 8;

/** The bytes of a row that count against a quota (quota.ts). */
export function quotaBytesOf({ bytes, weight }: Pick<Row, "bytes" | "weight">): number {
  return rowOverheadBytes + bytes.length + weight;
}
