/**
 * Gas for what the weight of a value does not show: many small parts from rules 5 on, the digits of long numbers from rules 6 on, and the
 * parts of maps' keys from rules 7 on.
 */
import { decodingCharges, sizeCharges, surcharges } from "../ir/cost-table.ts";
import { hasDeepKey } from "./codec/deep-keys.ts";
import type { Execution } from "./execution.ts";
import { limbs } from "./primitives/integer.ts";
import type { Data, Dictionary, MapEntry, Value } from "./value.ts";

/** The value has been weighed, which bounds its depth. Counting stops once the result exceeds the remaining gas. */
export function gasOfParts({ ground, gasLeft }: Execution, value: Value, free: number = surcharges.freeParts): number {
  if (ground.rules.number < 5) return 0;
  const most = free + Math.floor(gasLeft / surcharges.part);
  return surcharges.part * Math.max(0, countParts(value, most, ground.rules.number >= 7) - free);
}

/** For a key, a row, an event or a result of this size. */
export function gasOfStoredParts(execution: Execution, value: Value, size: number): number {
  return size > surcharges.smallBytes ? gasOfParts(execution, value) : 0;
}

/** The same, but from rules 7 on also for a small row or key. */
export function gasOfSmallParts(execution: Execution, value: Value, size: number): number {
  if (execution.ground.rules.number < 7) return gasOfStoredParts(execution, value, size);
  const { freeRowParts } = decodingCharges;
  // Each part weighs at least one byte.
  return size > freeRowParts ? gasOfParts(execution, value, freeRowParts) : 0;
}

/** From rules 7 on: the gas for comparing the parts of this unit and account with those of one row. */
export function gasOfComparedParts({ gasLeft }: Execution, unit: Value, account: Value): number {
  const { freeComparedParts } = decodingCharges;
  return Math.max(0, countAll([unit, account], freeComparedParts + gasLeft, true) - freeComparedParts);
}

/** For a value of this size that an outcome shows. Its parts have to be paid for first, since this visits them all. */
export function spendDigits(execution: Execution, value: Value, size: number): void {
  if (size > surcharges.smallBytes && execution.ground.rules.number >= 6) execution.spend(gasOfDigits(value));
}

/** `isWhole` also counts the keys of maps, the two numbers of a fraction, and more for parts that are slow to decode. */
function countParts(value: Value, most: number, isWhole: boolean): number {
  if (typeof value !== "object") return isWhole && typeof value === "bigint" ? decodingCharges.longNumberParts : 1;
  // The tag stands for the constructor.
  if (Array.isArray(value)) return countAll(value as Data, most, isWhole);
  if ("items" in value) return 1 + countAll(value.items, most, isWhole);
  if ("captured" in value)
    return (isWhole ? decodingCharges.functionParts : 1) + countAll(value.captured, most, isWhole);
  if (isWhole && "n" in value) return 1 + countParts(value.n, most, true) + countParts(value.d, most, true);
  let sum = 1;
  for (const entry of (value as Partial<Dictionary>).entries ?? []) {
    if (sum > most) break;
    if (isWhole) sum += countKey(entry, most - sum);
    sum += 1 + countParts(entry.value, most - sum, isWhole);
  }
  return sum;
}

/** Rules 1 and 2 have stored keys that are too deep for recursion. Each of their bytes counts as a part. */
function countKey(entry: MapEntry, most: number): number {
  return hasDeepKey(entry) ? entry.order.length : countParts(entry.key, most, true);
}

function countAll(values: readonly Value[], most: number, isWhole: boolean): number {
  let sum = 0;
  for (let i = 0; i < values.length && sum <= most; i++) sum += countParts(values[i] ?? 0, most - sum, isWhole);
  return sum;
}

function gasOfDigits(value: Value): number {
  if (typeof value === "bigint") return gasOfLimbs(limbs(value));
  if (typeof value !== "object") return 0;
  let sum = 0;
  const parts = partsOf(value);
  if (parts !== undefined) for (const part of parts) sum += gasOfDigits(part);
  else
    for (const entry of (value as Partial<Dictionary>).entries ?? [])
      sum += gasOfKeyDigits(entry) + gasOfDigits(entry.value);
  return sum;
}

function gasOfKeyDigits(entry: MapEntry): number {
  if (hasDeepKey(entry)) return 0;
  return entry.keyLimbs?.reduce((sum, count) => sum + gasOfLimbs(count), 0) ?? gasOfDigits(entry.key);
}

function gasOfLimbs(count: number): number {
  return Math.floor((count * count) / sizeCharges.squaredLimbsPerGas);
}

/** Undefined for bytes and maps. */
function partsOf(value: Extract<Value, object>): readonly Value[] | undefined {
  if (Array.isArray(value)) return value as Data;
  if ("n" in value) return [value.n, value.d];
  if ("items" in value) return value.items;
  return "captured" in value ? value.captured : undefined;
}
