/** Tables and their rows. The changes of a running command are in its journal (journal.ts). */

import { limits } from "../../ir/cost-table.ts";
import type { IrTable, NamedShape, Shape } from "../../ir/ir.ts";
import type { Span } from "../codec/byte-strings.ts";
import { bytesOfText, type Encoder, encoderOf, textOfBytes, type Weigher, weigherFor } from "../codec/canonical.ts";
import { decodeBy, decodeTrusted, type Encoded, type Reader, readerOf } from "../codec/decode.ts";
import { hasFewParts } from "../codec/few-parts.ts";
import type { Value } from "../value.ts";
import type { Home } from "./home.ts";
import { isWellFormed, packedFrom, type Run, rowsIn } from "./packed.ts";
import { type Held, type NewValue, pageRowsMax } from "./page.ts";
import type { KeyRange } from "./page-order.ts";
import { type Decoding, Pages } from "./pages.ts";
import { Row } from "./row.ts";

/** The shapes of a key's unit and account. A key that is no pair is an account. */
export function partsOfKey({ key }: IrTable): readonly [unit: Shape | undefined, account: Shape] {
  const [unit, account, another] = key.of === "tuple" ? key.items : [];
  return account === undefined || another !== undefined ? [undefined, key] : [unit, account];
}

/** Rows of a page after a start, with room for more. */
const loadedRows: number = (pageRowsMax * 3) / 4;
/** V8 hashes longer strings by their length alone, so finding one means comparing it with all others of its length. */
const namedByBytesMax = 16_383;
/** No canonical encoding starts with this byte. */
const byHash = "\xff";

/** Stamps are only compared for equality, so no outcome depends on them. */
let stamps = 0;

/** A table, which all versions of a module share. */
export class Table {
  /** Lineage and name. Diffs and exports are ordered by it. */
  readonly id: string;
  /** Whether the keys are pairs of a unit and an account. */
  readonly hasUnits: boolean;
  /** Whether the type of the keys bounds the number of their parts. */
  readonly hasRecordKeys: boolean;
  /**
   * How often the rows were migrated. Code of versions before the last migration must not use them. While the table is closed, the number
   * is below 0, which matches no version.
   */
  epoch = 0;
  #rowsStamp = ++stamps;
  #keyBytesMax = 0;
  /** Named by the key's canonical bytes, or by their hash if they are long. */
  #rows: Pages;
  #shape: IrTable;
  #shapes: readonly NamedShape[];
  #writeKey: Encoder | undefined;
  #writeValue: Encoder | undefined;
  #readValue: Reader | undefined;
  #weigh: Weigher | undefined;
  #weighKey: Weigher | undefined;
  readonly #home: Home;

  constructor(id: string, shape: IrTable, shapes: readonly NamedShape[], home: Home) {
    this.id = id;
    this.#home = home;
    const form = {
      open: (bytes: string, value: Encoded) => this.#open(bytes, value),
      valueBytes: (value: Value) => this.valueBytes(value),
      nameOf: (bytes: string) => this.#nameOf(bytes),
    };
    this.#rows = new Pages(form, home.openRows);
    this.hasUnits = partsOfKey(shape)[0] !== undefined;
    this.hasRecordKeys = hasFewParts(shape.key, shapes);
    this.#shape = shape;
    this.#shapes = shapes;
  }

  get pages(): Pages {
    return this.#rows;
  }

  /** For a table whose rows are elsewhere (shared-rows.ts), so that the lengths of their keys are unknown. */
  replacePages(pages: Pages): void {
    this.#rows = pages;
    this.#keyBytesMax = Number.POSITIVE_INFINITY;
  }

  get shape(): IrTable {
    return this.#shape;
  }

  /** The named shapes of the module version that uses the table now. */
  get shapes(): readonly NamedShape[] {
    return this.#shapes;
  }

  /** Whether an upgrade in progress blocks access to the rows. */
  get isClosed(): boolean {
    return this.epoch < 0;
  }

  set isClosed(closed: boolean) {
    if (closed !== this.isClosed) this.epoch = ~this.epoch;
  }

  /** Adopts the declaration of a new version. The key's type never changes. */
  reshape(shape: IrTable, shapes: readonly NamedShape[]): void {
    this.#home.watcher?.onReshape(this);
    this.#shape = shape;
    this.#shapes = shapes;
    this.#writeKey = undefined;
    this.#writeValue = undefined;
    this.#readValue = undefined;
    this.#weigh = undefined;
    this.#weighKey = undefined;
  }

  /** Changes when a row is added, and no other table ever has it: a key that was missing under this number is still missing. */
  get rowsStamp(): number {
    return this.#rowsStamp;
  }

  /** No key is longer. The bound itself differs between nodes. */
  get keyBytesMax(): number {
    return this.#keyBytesMax;
  }

  /** The number of rows; while a command runs, it includes places without a row. */
  get size(): number {
    return this.#rows.size;
  }

  /** In order of insertion, which differs after a state was restored: nothing may depend on it. */
  unsortedRows(): Row[] {
    return this.#rows.unsorted();
  }

  /** In ascending order of the key bytes. */
  sortedRows(): Row[] {
    return [...this.#rows.ascending()];
  }

  /** In ascending order of the key bytes, starting at `bytes`. */
  rowsFrom(bytes: string): Iterable<Row> {
    return this.#rows.ascending(bytes);
  }

  /** The bytes of the lowest key in the range that has a row, or with `isDown` of the highest. */
  firstKeyIn(range: KeyRange, isDown: boolean): string | undefined {
    return this.#rows.firstKeyIn(range, isDown);
  }

  /** Has to be called after a row has got a value or lost it. */
  reorder(row: Row): void {
    this.#rows.reorder(row);
  }

  /** Stores a row's value after an upgrade; `endUpgrade` applies all of them, or none. */
  stage(row: Row, staged: NewValue): void {
    this.#rows.stage(row, staged);
  }

  endUpgrade(isDone: boolean): void {
    this.#rows.endUpgrade(isDone);
  }

  /** Undefined if there is no row with this key. */
  row(key: Value): Row | undefined {
    return this.#rows.find(this.bytesOf(key));
  }

  /** The bytes of a row's value, if `row` would have to decode them. That differs between nodes: no outcome may depend on it. */
  packedValue(key: Value): Span | undefined {
    return this.#rows.packedValue(this.bytesOf(key));
  }

  /** Returns the place of a row, and creates it if it is missing. */
  place(key: Value): Row {
    return this.placeAt(this.bytesOf(key));
  }

  /** The same for the canonical bytes of a key. */
  placeAt(bytes: string, decoding?: Decoding): Row {
    const there = this.#rows.find(bytes, decoding);
    if (there !== undefined) return there;
    this.#keyBytesMax = Math.max(this.#keyBytesMax, bytes.length);
    const row = new Row(this, bytes, undefined, 0);
    this.#rows.addMissed(row);
    this.#rowsStamp = ++stamps;
    return row;
  }

  #open(bytes: string, value: Encoded): Row {
    const decoded = this.#valueOf(value, decodeTrusted);
    return new Row(this, bytes, decoded, this.weigh(decoded));
  }

  /** Adds the next rows of a state to the table, above all others; returns where they end. Throws if they are not in their form. */
  load(state: Uint8Array, at: number, rows: number): number {
    let next = at;
    let last: string | undefined;
    for (let left = rows; left > 0; left -= loadedRows) {
      const packed = packedFrom(state, next, Math.min(left, loadedRows));
      if (!isWellFormed(packed)) throw new Error(`rows of ${this.id} are in another form, from byte ${next} on`);
      for (const { bytes, value } of rowsIn(packed)) {
        if (last !== undefined && last >= bytes) throw new Error(`rows of ${this.id} are not in order`);
        last = bytes;
        this.#keyBytesMax = Math.max(this.#keyBytesMax, bytes.length);
        this.#decode(readerOf(this.#shape.key, this.#shapes), bytes, decodeBy);
        this.#valueOf(value, decodeBy);
      }
      this.#rows.append(packed);
      this.#rowsStamp = ++stamps;
      next += packed.bytes.length;
    }
    return next;
  }

  /** The key with these canonical bytes, which this node has written or checked. */
  keyOf(bytes: string): Value {
    return this.#decode(readerOf(this.#shape.key, this.#shapes), bytes, decodeTrusted);
  }

  #valueOf(bytes: Encoded, decode: typeof decodeBy): Value {
    this.#readValue ??= readerOf(this.#shape.value, this.#shapes);
    return this.#decode(this.#readValue, bytes, decode);
  }

  #decode(read: Reader, bytes: Encoded, decode: typeof decodeBy): Value {
    const decoded = decode(read, bytes, limits.valueBytes, this.#home.findModule);
    if (!decoded.ok)
      throw new Error(`a row of ${this.id} is not in its form: ${decoded.reason}, at byte ${decoded.at}`);
    return decoded.value;
  }

  /** To be called after a command has changed a row's weight. */
  reweigh(row: Row): void {
    this.#rows.keepBorrowed();
    this.#home.openRows.reweigh(row);
  }

  /** Has to be called before a row is changed or removed, since a freeze may still need its value. */
  save(row: Row, isRemoval = false): void {
    this.#home.watcher?.beforeChange(row, isRemoval);
    this.#rows.save(row);
  }

  /** Writes a row outside of commands. */
  set(key: Value, value: Value): void {
    this.write(this.place(key), value);
  }

  /** The same for a row whose place is known. */
  write(row: Row, value: Value): void {
    this.save(row);
    row.decoded = undefined;
    row.value = value;
    row.weight = this.weigh(value);
    this.reorder(row);
  }

  /** Removes a row outside of commands. */
  remove({ bytes }: Pick<Row, "bytes">): void {
    const row = this.#rows.find(bytes);
    if (row === undefined) return;
    this.save(row, true);
    this.#rows.remove(row);
  }

  /** The weight of a row's value, for costs. */
  weigh(value: Value, most?: number): number {
    this.#weigh ??= weigherFor(this.#shape.value, this.#shapes);
    return this.#weigh(value, most);
  }

  /** The weight of a key, which need not belong to a row. */
  weighKey(key: Value, most?: number): number {
    this.#weighKey ??= weigherFor(this.#shape.key, this.#shapes);
    return this.#weighKey(key, most);
  }

  /** The canonical bytes of a row's value, in the form of the version that uses the table now. */
  valueBytes(value: Value): string {
    this.#writeValue ??= encoderOf(this.#shape.value, this.#shapes);
    return this.#writeValue(value);
  }

  /** The current rows, to be read while commands go on. It ends an earlier freeze. */
  freeze(): FrozenTable {
    const frozen = this.#readBy(() => this.#rows.readFrozen());
    this.#rows.freeze(frozen.valueBytes);
    return frozen;
  }

  /** The current rows, to be read before the next command. */
  now(): FrozenTable {
    let page = 0;
    return this.#readBy(() => this.#rows.itemsAt(page++));
  }

  #readBy(read: FrozenTable["read"]): FrozenTable {
    const { id, size } = this;
    const { keyBytes } = this.#rows;
    this.#writeValue ??= encoderOf(this.#shape.value, this.#shapes);
    // Keep this encoder: an upgrade may change the form of the rows before they are read.
    return { id, size, keyBytes, valueBytes: this.#writeValue, read };
  }

  #nameOf(bytes: string): string {
    return bytes.length <= namedByBytesMax ? bytes : byHash + textOfBytes(this.#home.sha256(bytesOfText(bytes)));
  }

  /** The canonical bytes of a key. */
  bytesOf(key: Value): string {
    this.#writeKey ??= encoderOf(this.#shape.key, this.#shapes);
    return this.#writeKey(key);
  }
}

/** A table at one moment. */
export type FrozenTable = {
  readonly id: string;
  readonly size: number;
  /** The total length of all keys. */
  readonly keyBytes: number;
  /** The next rows in ascending order of their key bytes, some of them as bytes; undefined after the last ones. */
  readonly read: () => readonly (Held | Run)[] | undefined;
  /** The canonical bytes of a row's value. */
  readonly valueBytes: Encoder;
};

/** A table as one version of its module sees it. `epoch` is the number of migrations that this version expects. */
export type Seen = { readonly table: Table; readonly epoch: number };
