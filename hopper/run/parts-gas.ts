/** Gas for what the weight of a value does not show: many small parts from rules 5 on, and the digits of long numbers from rules 6 on. */
import { sizeCharges, surcharges } from "../ir/cost-table.ts";
import { hasDeepKey } from "./codec/deep-keys.ts";
import type { Execution } from "./execution.ts";
import { limbs } from "./primitives/integer.ts";
import type { Data, Dictionary, MapEntry, Value } from "./value.ts";

/** The value has been weighed, which bounds its depth. Counting stops once the result exceeds the remaining gas. */
export function gasOfParts({ ground, gasLeft }: Execution, value: Value): number {
  if (ground.rules.number < 5) return 0;
  const most = surcharges.freeParts + Math.floor(gasLeft / surcharges.part);
  return surcharges.part * Math.max(0, countParts(value, most) - surcharges.freeParts);
}

/** For a key, a row, an event or a result of this size. */
export function gasOfStoredParts(execution: Execution, value: Value, size: number): number {
  return size > surcharges.smallBytes ? gasOfParts(execution, value) : 0;
}

/** For a value of this size that an outcome shows. Its parts have to be paid for first, since this visits them all. */
export function spendDigits(execution: Execution, value: Value, size: number): void {
  if (size > surcharges.smallBytes && execution.ground.rules.number >= 6) execution.spend(gasOfDigits(value));
}

function countParts(value: Value, most: number): number {
  if (typeof value !== "object") return 1;
  // The tag stands for the constructor.
  if (Array.isArray(value)) return countAll(value as Data, most);
  if ("items" in value) return 1 + countAll(value.items, most);
  if ("captured" in value) return 1 + countAll(value.captured, most);
  let sum = 1;
  // The keys of a map are kept as bytes, and weighing does not bound their depth.
  for (const entry of (value as Partial<Dictionary>).entries ?? []) {
    if (sum > most) break;
    sum += 1 + countParts(entry.value, most - sum);
  }
  return sum;
}

function countAll(values: readonly Value[], most: number): number {
  let sum = 0;
  for (let i = 0; i < values.length && sum <= most; i++) sum += countParts(values[i] ?? 0, most - sum);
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
