/** A value in one cell of a table, for SQL and CSV. */
import type { Shape } from "../../hopper/ir/ir.ts";
import type { JsonValue } from "../../hopper/json/interface.ts";

export type Cell = string | bigint | boolean | null;

/** Whole numbers are bigints, times are in RFC 3339 as far as that reaches, and nested values are JSON. */
export function cellOf(value: JsonValue | undefined, shape: Shape | undefined): Cell {
  if (typeof value !== "string") return typeof value === "object" ? JSON.stringify(value) : (value ?? null);
  if (!["Int", "Nat", "Duration", "Time"].includes(shape?.of ?? "") || !/^-?\d+$/.test(value)) return value;
  const time = new Date(shape?.of === "Time" ? Number(value) : Number.NaN);
  return time.getUTCFullYear() >= 0 && time.getUTCFullYear() <= 9999 ? time.toISOString() : BigInt(value);
}
