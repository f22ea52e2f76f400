import type { Pattern } from "./term.ts";
import type { DataType } from "./type.ts";

/** The assets that a pattern takes apart. */
export function assetsIn(one: Pattern | null): readonly DataType[] {
  if (one?.kind === "tuple") return one.items.flatMap(assetsIn);
  if (one?.kind === "list") return [...one.items, one.rest].flatMap(assetsIn);
  if (one?.kind !== "construct") return [];
  const { data } = one.constructor;
  return [...(data.isAsset ? [data] : []), ...one.fields.flatMap(assetsIn)];
}
