/** Converts between the amounts of `std/books`, which are whole numbers of the smallest unit, and decimal texts. Never uses floating point. */

/** `showAmount(-1250n, 2)` is `"-12.50"`. */
export function showAmount(units: bigint, decimals: number): string {
  const digits = String(units < 0n ? -units : units).padStart(decimals + 1, "0");
  const point = digits.length - decimals;
  return `${units < 0n ? "-" : ""}${digits.slice(0, point)}${decimals === 0 ? "" : "."}${digits.slice(point)}`;
}

/** The reverse. Undefined unless the text is a plain decimal that needs no rounding. */
export function readAmount(text: string, decimals: number): bigint | undefined {
  const [, whole, fraction = ""] = /^(-?\d{1,60})(?:\.(\d{1,60}))?$/.exec(text) ?? [];
  if (whole === undefined || /[1-9]/.test(fraction.slice(decimals))) return undefined;
  return BigInt(whole + fraction.slice(0, decimals).padEnd(decimals, "0"));
}
