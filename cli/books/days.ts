/** Arithmetic on days such as 2026-01-31. */
export const dayMs = 86_400_000;

const firstMs = Date.parse("0001-01-01");
const lastMs = Date.parse("9999-12-31");

/** The result stays within the years that have four digits. */
export function shiftDay(day: string, ms: number): string {
  return new Date(Math.min(lastMs, Math.max(firstMs, Date.parse(day) + ms))).toISOString().slice(0, 10);
}

export function msBetween(one: string, other: string): number {
  return Math.abs(Date.parse(one) - Date.parse(other));
}
