/** Reads a list that must have items. */

/** The item at a place modulo the length. */
export function at<Item>(items: readonly Item[], place: number): Item {
  const item = items[place % items.length];
  if (item === undefined) throw new Error("assert: the list has items");
  return item;
}
