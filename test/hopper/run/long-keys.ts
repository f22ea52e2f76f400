/** A table with texts as keys, and long keys for it. */

export const textToNat = { name: "t", key: { of: "Text" }, value: { of: "Nat" }, withFunctions: false } as const;

/** Keys of this length, which differ only at their ends. */
export function keysOf(letters: number, count: number): readonly string[] {
  return Array.from({ length: count }, (_, i) => `${"x".repeat(letters - 5)}${10_000 + i}`);
}
