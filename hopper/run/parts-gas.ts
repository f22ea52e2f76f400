/** From rules 5 on, a value of many small parts costs more than a text of the same weight. */
import { surcharges } from "../ir/cost-table.ts";
import type { Execution } from "./execution.ts";
import type { Data, Dictionary, Value } from "./value.ts";

/** The value has been weighed, which bounds its depth and the number of its parts. */
export function gasOfParts({ ground }: Execution, value: Value): number {
  return ground.rules.number < 5 ? 0 : surcharges.part * Math.max(0, countParts(value) - surcharges.freeParts);
}

/** For a key, a row or an event of this size. */
export function gasOfStoredParts(execution: Execution, value: Value, size: number): number {
  return size > surcharges.smallBytes ? gasOfParts(execution, value) : 0;
}

function countParts(value: Value): number {
  if (typeof value !== "object") return 1;
  // The tag stands for the constructor.
  if (Array.isArray(value)) return countAll(value as Data);
  if ("items" in value) return 1 + countAll(value.items);
  if ("captured" in value) return 1 + countAll(value.captured);
  // The keys of a map are kept as bytes, and weighing does not bound their depth.
  const { entries } = value as Partial<Dictionary>;
  return entries?.reduce((sum, entry) => sum + 1 + countParts(entry.value), 1) ?? 1;
}

function countAll(values: readonly Value[]): number {
  let sum = 0;
  for (const value of values) sum += countParts(value);
  return sum;
}
