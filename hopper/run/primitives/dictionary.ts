/** Immutable dictionaries, sorted by the canonical bytes of their keys. */
import { looseBounds } from "../../ir/cost-table.ts";
import { encodeFree } from "../codec/canonical.ts";
import { nestingOfValue, weight } from "../compare.ts";
import { fault } from "../fault.ts";
import { type Dictionary, just, type List, type MapEntry, nothing, type Value } from "../value.ts";

export const emptyDictionary: Dictionary = { entries: [] };

function orderOf(key: Value): string {
  weight(key);
  return encodeFree(key);
}

/** The position of a key, or -1 - the position where it belongs. */
function find(entries: readonly MapEntry[], bytes: string): number {
  let low = 0;
  let high = entries.length - 1;
  while (low <= high) {
    const middle = (low + high) >>> 1;
    const at = entries[middle]?.order ?? "";
    if (at === bytes) return middle;
    if (at < bytes) low = middle + 1;
    else high = middle - 1;
  }
  return -1 - low;
}

export function lookup({ entries }: Dictionary, key: Value): Value {
  const found = entries[find(entries, orderOf(key))];
  return found === undefined ? nothing : just(found.value);
}

/** Faults with DepthExceeded if the key is nested more deeply than `nestingMax`. */
export function insert(
  { entries }: Dictionary,
  key: Value,
  value: Value,
  nestingMax: number = looseBounds.keyNesting,
): Dictionary {
  const bytes = orderOf(key);
  const place = find(entries, bytes);
  const nesting = nestingOfValue(key);
  if (nesting > nestingMax) fault("DepthExceeded");
  const entry = { order: bytes, nesting, key, value };
  return { entries: place >= 0 ? entries.with(place, entry) : entries.toSpliced(-1 - place, 0, entry) };
}

export function remove(map: Dictionary, key: Value): Dictionary {
  const place = find(map.entries, orderOf(key));
  return place < 0 ? map : { entries: map.entries.toSpliced(place, 1) };
}

/** An item costs one gas, which pays for a reference and not for a new pair. So all lists share an entry's pair. */
export function entriesOf({ entries }: Dictionary): List {
  return { items: entries.map(pairOf) };
}

const pairs = new WeakMap<MapEntry, Value>();

function pairOf(entry: MapEntry): Value {
  const known = pairs.get(entry);
  if (known !== undefined) return known;
  const pair: Value = [0, entry.key, entry.value];
  pairs.set(entry, pair);
  return pair;
}
