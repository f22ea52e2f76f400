/** Operations that both evaluators share: finding modules and tables, reading and writing rows, emitting events. */

import { limits, surcharges } from "../ir/cost-table.ts";
import type { IrEvent, IrFunction, NamedShape, Ref, Shape } from "../ir/ir.ts";
import { bytesOfHex, bytesPerWeightMax, encoderOf, type WeigherOfAll, weigherForAll } from "./codec/canonical.ts";
import { weight } from "./compare.ts";
import { gasOfRowBytes } from "./decoding-gas.ts";
import type { Execution, Linked } from "./execution.ts";
import { fault } from "./fault.ts";
import { gasOfSmallParts, gasOfStoredParts, spendDigits } from "./parts-gas.ts";
import type { Row } from "./tables/row.ts";
import type { Seen, Table } from "./tables/table.ts";
import { type Closure, type Data, principal, unit, type Value } from "./value.ts";

export function moduleOf(module: Linked, hash: string | null): Linked {
  const found = hash === null || hash === module.ir.hash ? module : module.findModule(hash);
  if (found === undefined) throw new Error("assert: a linked module has all that it refers to");
  return found;
}

export function functionOf(module: Linked, index: number): IrFunction {
  const found = module.ir.functions[index];
  if (found === undefined) throw new Error("assert: a checked module has the functions that it calls");
  return found;
}

export function tableOf(module: Linked, ref: Ref): Seen {
  const found = moduleOf(module, ref.module).tables[ref.index];
  if (found === undefined) throw new Error("assert: a checked module has the tables that it names");
  return found;
}

/** The captured values and the arguments of a function value. They are copied for each call, which costs gas if there are many. */
export function valuesFor(execution: Execution, { captured }: Closure, args: readonly Value[]): Value[] {
  execution.spend(Math.floor(captured.length / capturesOfApply));
  return [...captured, ...args];
}

/** The price of a call includes this many values; each further gas pays for as many again. */
const capturesOfApply = 4;

/** The place of a row, whether the row exists or not. It is valid until the command ends. */
export function placeOf(execution: Execution, seen: Seen, key: Value): Row {
  if (isClosedTo(seen)) refuse(seen);
  const { journal } = execution;
  const before = journal.usedBytes;
  const { writeBytesPerGas } = execution.costs;
  const isFrom6 = execution.ground.rules.number >= 6;
  if (isFrom6) {
    // By the gas limit, not the remaining gas: compiled code finds a row once for several uses, so a second search must not fault.
    const most = execution.weightMax(writeBytesPerGas, execution.circumstances.gasLimit);
    execution.within(seen.table.weighKey(key, most), most);
  }
  const row = journal.find(seen.table, key, execution);
  // The row may have to be decoded. The price must not depend on whether it was.
  const size = journal.usedBytes - before;
  execution.visit(size);
  execution.spend(gasOfRowBytes(execution.ground.rules, size));
  execution.spend(gasOfSmallParts(execution, row.value ?? unit, size));
  // Counting the parts of a small record would slow every payment.
  row.keyGas = (seen.table.hasRecordKeys ? gasOfStoredParts : gasOfSmallParts)(execution, key, row.bytes.length);
  return row;
}

/** Faults if the table is closed to this version. */
export function openTable(seen: Seen): Table {
  return isClosedTo(seen) ? refuse(seen) : seen.table;
}

/** True if an upgrade has changed the form of the rows, or is in progress. */
function isClosedTo({ table, epoch }: Seen): boolean {
  return table.epoch !== epoch;
}

function refuse({ table }: Seen): never {
  return fault("BadArgument", table.isClosed ? "UpgradeUnderWay" : "TableMigrated");
}

const principals = new WeakMap<Linked, Data>();

/** The principal of a module. */
export function selfOf(module: Linked): Data {
  const before = principals.get(module);
  if (before !== undefined) return before;
  const self: Data = [principal.module, { bytes: bytesOfHex(module.lineage) }];
  principals.set(module, self);
  return self;
}

/** The same where the module signs. A version loses this right once one of its tables is closed to it. */
export function actorOf({ actors }: Execution, module: Linked): Data {
  if (!actors.has(module)) {
    const closed = module.tables.find(isClosedTo);
    if (closed !== undefined) refuse(closed);
    actors.add(module);
  }
  return selfOf(module);
}

/**
 * Faults with TooLarge if the value has too many canonical bytes, and with NotStorable if it holds a function without any. The weight is
 * quick to compute, and the bytes exceed it at most by this factor.
 */
export function refuseUnstorable(
  value: Value,
  size: number,
  withFunctions: boolean,
  shape: Shape,
  shapes: readonly NamedShape[],
): void {
  if (mayBeUnstorable(size, withFunctions)) encoderOf(shape, shapes)(value);
}

function mayBeUnstorable(size: number, withFunctions: boolean): boolean {
  return withFunctions || size * bytesPerWeightMax > limits.valueBytes;
}

/** Charges for a result, which is part of the outcome like events, and returns its weight. */
export function spendResult(execution: Execution, value: Value): number {
  const { writeBytesPerGas } = execution.costs;
  const size = execution.weigh(value, writeBytesPerGas);
  execution.spend(Math.floor(size / writeBytesPerGas));
  if (execution.ground.rules.number >= 6) spendShown(execution, value, size);
  return size;
}

/** For the parts and digits of a value that an outcome shows. */
function spendShown(execution: Execution, value: Value, size: number): void {
  if (size <= surcharges.smallBytes) return;
  execution.spend(gasOfStoredParts(execution, value, size));
  spendDigits(execution, value, size);
}

/** Undefined if the row does not exist. */
export function readRow(execution: Execution, row: Row): Value | undefined {
  const ofKey = row.keyGas + Math.ceil(row.bytes.length / execution.costs.writeBytesPerGas);
  execution.spend(execution.costs.get + ofKey + Math.ceil(row.weight / execution.costs.getBytesPerGas));
  execution.visit(row.bytes.length);
  return row.value;
}

export function takeRow(execution: Execution, row: Row, key: Value): Value | undefined {
  execution.spend(
    execution.costs.write + row.keyGas + Math.ceil((row.bytes.length + row.weight) / execution.costs.writeBytesPerGas),
  );
  execution.visit(row.bytes.length);
  const { value } = row;
  if (value === undefined) return undefined;
  if (!execution.mayWrite) fault("BadArgument", "QueryWrites");
  spendChange(execution, row, key);
  execution.journal.set(row, key, undefined, 0);
  return value;
}

/** The outcome shows the key of a changed row, and the value that it had. */
function spendChange(execution: Execution, row: Row, key: Value): void {
  spendDigits(execution, key, row.bytes.length);
  spendDigits(execution, row.value ?? unit, row.weight);
}

export function putRow(execution: Execution, row: Row, key: Value, value: Value, exists: string | null): Value {
  const { table } = row;
  const most = execution.weightMax(execution.costs.writeBytesPerGas);
  const size = execution.within(table.weigh(value, most), most);
  execution.spend(
    execution.costs.write + row.keyGas + Math.ceil((row.bytes.length + size) / execution.costs.writeBytesPerGas),
  );
  execution.visit(row.bytes.length + size);
  spendShown(execution, value, size);
  spendChange(execution, row, key);
  refuseUnstorable(value, size, table.shape.withFunctions, table.shape.value, table.shapes);
  if (!execution.mayWrite) fault("BadArgument", "QueryWrites");
  if (exists !== null && row.value !== undefined) fault(exists === "Exists" ? "Exists" : "Fail", exists);
  execution.journal.set(row, key, value, size);
  return unit;
}

export function emit(execution: Execution, module: Linked, event: Ref, fields: readonly Value[]): Value {
  const home = moduleOf(module, event.module);
  const shape = home.ir.events[event.index];
  const weigh = home.eventWeighers[event.index];
  if (shape === undefined || weigh === undefined) throw new Error("assert: a module has the events that it tells");
  const most = execution.weightMax(execution.costs.writeBytesPerGas);
  const size = execution.within(weigh(fields, most), most);
  if (mayBeUnstorable(size, shape.withFunctions))
    for (const [i, { shape: form }] of shape.fields.entries()) encoderOf(form, home.ir.shapes)(fields[i] ?? unit);
  execution.spend(execution.costs.emit + Math.ceil(size / execution.costs.writeBytesPerGas));
  execution.visit(size);
  spendShown(execution, { items: fields }, size);
  execution.emit({ module: home, event: event.index, fields });
  return unit;
}

/** Computes the weight of all fields of an event together. */
export function eventWeigher({ fields }: IrEvent, shapes: readonly NamedShape[]): WeigherOfAll {
  const forms = fields.map(({ shape }) => shape);
  return weigherForAll(forms, shapes, (values, most = Number.POSITIVE_INFINITY) => {
    let sum = 0;
    for (const value of values) if (sum <= most) sum += weight(value, most - sum);
    return sum;
  });
}
