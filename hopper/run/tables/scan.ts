/**
 * `scan`: the keys of a table under a prefix, in order. A table keeps its rows in the order of their canonical bytes, which is right for
 * all but signed numbers: negative ones follow the others there, and descend. So a scan visits the values of each signed part in four
 * ranges, and the keys under each value in turn. Every step is one search, so neither gas nor time grows with the table.
 */

import type { KeyPart, ScanOrder, Shape } from "../../ir/ir.ts";
import { copyOf } from "../codec/byte-strings.ts";
import { encoderOf, head } from "../codec/canonical.ts";
import { afterItem } from "../codec/heads.ts";
import type { Execution } from "../execution.ts";
import { gasOfSmallParts, gasOfStoredParts } from "../parts-gas.ts";
import { openTable } from "../steps.ts";
import type { Data, Int, List, Value } from "../value.ts";
import type { KeyRange } from "./page-order.ts";
import type { Seen, Table } from "./table.ts";

type Scan = {
  readonly execution: Execution;
  readonly table: Table;
  readonly order: ScanOrder;
  /** All keys that begin with the prefix. */
  readonly within: KeyRange;
  limit: number;
  readonly keys: Value[];
  /** The bytes of the key after which the scan goes on. */
  last: string | undefined;
};

/** No item starts with this byte, so a piece of a key with it added is above all keys that begin with that piece. */
const above = "\xff";

/** The values of a part whose first byte lies in the range. `isReversed` if they descend while their bytes ascend. */
type Segment = KeyRange & { readonly isReversed: boolean };

/** In ascending order: negative numbers beyond 64 bits, other negative ones, those from 0 on, and those beyond 64 bits (RFC 8949 §3.4.3). */
const signedSegments: readonly Segment[] = [
  { from: "\xc3", to: "\xc4", isReversed: true },
  { from: "\x20", to: "\x40", isReversed: true },
  { from: "\x00", to: "\x20", isReversed: false },
  { from: "\xc2", to: "\xc3", isReversed: false },
];
const signedSegmentsDown: readonly Segment[] = signedSegments.toReversed();
const otherSegments: readonly Segment[] = [{ from: "", to: above, isReversed: false }];

/** A search may copy a key that is not listed. The price of the listed ones includes so many bytes of it. */
const freeKeyBytes = 256;

/** `args` are the columns of the prefix, a Maybe of the key after which the scan starts, and the limit. */
export function scanKeys(execution: Execution, seen: Seen, order: ScanOrder, args: readonly Value[]): List {
  const scan = startScan(execution, seen, order, args);
  visit(scan, 0, "", scan.last);
  return { items: scan.keys };
}

/** The same for a loop that may stop early: each call finds one more key in the table as it is then, and pays only for that key. */
export function scanCursor(
  execution: Execution,
  seen: Seen,
  order: ScanOrder,
  args: readonly Value[],
): () => Value | undefined {
  const scan = startScan(execution, seen, order, args);
  let left = scan.limit;
  scan.limit = 1;
  return () => {
    if (left-- > 0) visit(scan, 0, "", scan.last);
    return scan.keys.pop();
  };
}

function startScan(execution: Execution, seen: Seen, order: ScanOrder, args: readonly Value[]): Scan {
  const table = openTable(seen);
  const { key } = table.shape;
  const isTuple = order.columns > 1 && key.of === "tuple";
  let prefix = isTuple ? head(4, order.columns) : "";
  for (const [i, column] of args.slice(0, -2).entries()) {
    const bytes = bytesOf(execution, column, (isTuple && key.items[i]) || key, table);
    charge(execution, order, bytes, 0);
    prefix += bytes;
  }
  const [, start] = args.at(-2) as Data;
  const after = start === undefined ? undefined : bytesOf(execution, start, key, table);
  charge(execution, order, after ?? "", execution.costs.write);
  const within = { from: prefix, to: prefix + above };
  return { execution, table, order, within, limit: Number(args.at(-1) as Int), keys: [], last: after };
}

/** Encodes a key or a column. From rules 6 on, its parts are paid for first. */
function bytesOf(execution: Execution, value: Value, shape: Shape, { shapes }: Table): string {
  if (execution.ground.rules.number >= 6) {
    const size = execution.weigh(value, execution.costs.writeBytesPerGas);
    execution.spend(gasOfStoredParts(execution, value, size));
  }
  return encoderOf(shape, shapes)(value);
}

/** Each part of the order takes its own searches. */
function charge(execution: Execution, { parts }: ScanOrder, bytes: string, gas: number): void {
  execution.spend((1 + parts.length) * (gas + Math.ceil(bytes.length / execution.costs.writeBytesPerGas)));
  execution.visit(bytes.length);
}

/** Lists the keys that begin with `path`, which has `level` parts. If there is an `after`, it begins with `path` too. */
function visit(scan: Scan, level: number, path: string, after: string | undefined): void {
  const { execution, order, keys } = scan;
  const part = order.parts[level];
  if (typeof part === "number") {
    visit(scan, level + 1, path + head(4, part), after);
    return;
  }
  const passed = after && upTo(after, path.length, part);
  if (passed !== undefined && passed !== after) visit(scan, level + 1, passed, after);
  for (const segment of segmentsFrom(part, order.isDown, passed?.charAt(path.length))) {
    const isDown = order.isDown !== segment.isReversed;
    let range = { from: path + segment.from, to: path + segment.to };
    if (passed !== undefined && range.from <= passed && passed < range.to) range = beyond(range, passed, isDown);
    for (let key = search(scan, range, isDown); key !== undefined; key = search(scan, range, isDown)) {
      const piece = upTo(key, path.length, part);
      if (piece === key) {
        charge(execution, order, key, execution.costs.write);
        const value = scan.table.keyOf(key);
        execution.spend(gasOfSmallParts(execution, value, key.length));
        keys.push(value);
        scan.last = key;
      } else visit(scan, level + 1, piece, undefined);
      range = beyond(range, piece, isDown);
    }
  }
}

/** The key up to the end of its part at `offset`. Without a part, that is the whole key. */
function upTo(key: string, offset: number, part: KeyPart | undefined): string {
  return part === undefined ? key : key.slice(0, afterItem(copyOf(key).bytes, offset));
}

/** The segments in the order of the scan, from the one with the byte `first` on. */
function segmentsFrom(part: KeyPart | undefined, isDown: boolean, first: string | undefined): readonly Segment[] {
  if (part !== "signed") return otherSegments;
  const all = isDown ? signedSegmentsDown : signedSegments;
  return first === undefined ? all : all.slice(all.findIndex(({ from, to }) => from <= first && first < to));
}

/** The rest of a range after all keys that begin with `piece`. */
function beyond({ from, to }: KeyRange, piece: string, isDown: boolean): KeyRange {
  return isDown ? { from, to: piece } : { from: piece + above, to };
}

/** The next key in the range that has the prefix; undefined once the list is full. */
function search({ execution, table, within, keys, limit }: Scan, range: KeyRange, isDown: boolean): string | undefined {
  if (keys.length >= limit) return undefined;
  const from = range.from > within.from ? range.from : within.from;
  const to = range.to < within.to ? range.to : within.to;
  const key = from < to ? table.firstKeyIn({ from, to }, isDown) : undefined;
  if (key !== undefined && key.length > freeKeyBytes) {
    execution.spend(Math.ceil((key.length - freeKeyBytes) / execution.costs.writeBytesPerGas));
  }
  return key;
}
