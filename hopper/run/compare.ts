/** Equality and order of values. Both depend on the values alone, never on the platform. */
import { limits } from "../ir/cost-table.ts";
import { isSurrogate, utf8Size } from "./codec/utf8.ts";
import { fault } from "./fault.ts";
import { PartCache } from "./part-cache.ts";
import { bytesOf, compareInt } from "./primitives/integer.ts";
import { type Bytes, type Data, type Dictionary, emptyList, type List, type Rat, type Value } from "./value.ts";

/** Both values were weighed. Each value has one form, so values are equal if their parts are. A migration compares two types. */
export function equal(a: Value, b: Value): boolean {
  if (a === b) return true;
  if (typeof a !== "object" || typeof b !== "object") return false;
  if (Array.isArray(a)) return Array.isArray(b) && equalItems(a as Data, b as Data);
  if (isBytes(a)) return isBytes(b) && a.bytes === b.bytes;
  if ("n" in a) return "n" in b && a.n === (b as Rat).n && a.d === (b as Rat).d;
  if ("items" in a) return "items" in b && equalItems(a.items, (b as List).items);
  if ("captured" in a) {
    return (
      "captured" in b &&
      a.module.ir.hash === b.module.ir.hash &&
      a.index === b.index &&
      equalItems(a.captured, b.captured)
    );
  }
  const [x, y] = [(a as Dictionary).entries, (b as Partial<Dictionary>).entries];
  if (y === undefined || x.length !== y.length) return false;
  return x.every((entry, i) => {
    const other = y[i];
    return other !== undefined && entry.order === other.order && equal(entry.value, other.value);
  });
}

/** Reading the property is faster than `in`, and no other value has a property of this name. */
function isBytes(value: object): value is Bytes {
  return (value as Partial<Bytes>).bytes !== undefined;
}

function equalItems(a: readonly Value[], b: readonly Value[]): boolean {
  if (a.length !== b.length) return false;
  // Start at the end: differences are mostly in numbers, which follow the fields that say what they belong to.
  for (let i = a.length - 1; i >= 0; i--) {
    const x = a[i];
    const y = b[i];
    if (x !== y && (x === undefined || y === undefined || !equal(x, y))) return false;
  }
  return true;
}

/** The characters are below 256, so JavaScript's order is that of the bytes. */
export function compareBytes({ bytes: a }: Bytes, { bytes: b }: Bytes): number {
  return a < b ? -1 : a > b ? 1 : 0;
}

/** Compares by code points, which is the order of UTF-8 bytes; JavaScript's own order differs. */
export function compareText(a: string, b: string): number {
  const shared = Math.min(a.length, b.length);
  for (let i = sameBefore(a, b, shared); i < shared; i++) {
    const [x, y] = [a.charCodeAt(i), b.charCodeAt(i)];
    if (x === y) continue;
    // Surrogates belong to code points above all others.
    const [high, low] = [isSurrogate(x), isSurrogate(y)];
    return high === low ? x - y : high ? 1 : -1;
  }
  return compareInt(a.length, b.length);
}

/** The platform compares pieces of this length, ten times as fast as a loop over letters. */
const pieceLength = 256;

/** The offset of the first piece that differs. */
function sameBefore(a: string, b: string, length: number): number {
  let at = 0;
  while (at + pieceLength <= length && a.slice(at, at + pieceLength) === b.slice(at, at + pieceLength))
    at += pieceLength;
  return at;
}

/**
 * The size of a value: the bytes of its texts and numbers, and one for each part. Costs of tables and events depend on it.
 * Every function that walks a value calls this first, for the faults TooLarge and DepthExceeded: parts may be shared, so a few steps can
 * build a value that takes forever to walk, and recursion uses the platform's stack.
 *
 * It stops as soon as the weight exceeds `most`, and then returns any larger number. Its time grows with the number of distinct parts,
 * which a command has paid to build, while its results and faults do not depend on which parts are shared.
 */
export function weight(value: Value, most: number = Number.POSITIVE_INFINITY): number {
  if (typeof value === "number") return 4;
  if (typeof value === "string") return weightOfScalar(value, most);
  if (isShortRat(value)) return shortRatWeight;
  walk.steps = 0;
  walk.known = undefined;
  return weightOfPart(value, 1, most);
}

/** A fraction whose numbers both have at most 53 bits. */
export function isShortRat(value: Value): value is Rat {
  return (
    typeof value === "object" &&
    !Array.isArray(value) &&
    typeof (value as Partial<Rat>).n === "number" &&
    typeof (value as Rat).d === "number"
  );
}

export const shortRatWeight = 9;

/** `height` is the number of levels below the part. */
type Weighed = { readonly weight: number; readonly height: number };

/** The state of the running `weight`: its work so far, the deepest level in the current part, and the parts that took long. */
const walk: { steps: number; deepest: number; known: PartCache<Weighed> | undefined } = {
  steps: 0,
  deepest: 0,
  known: undefined,
};

/** Caching a part takes about as long as ten steps, so only long walks cache, and only the parts that took several times that. */
const uncachedSteps = 128;
const cachedPartSteps = 32;
const bytesPerStep = 8;

function weightOfPart(value: Value, depth: number, most: number): number {
  if (typeof value === "number") return 4;
  if (typeof value === "boolean") return 1;
  const { steps, deepest } = walk;
  const known = walk.known?.get(value);
  // A part that is too deep here is walked again, to find which fault comes first.
  if (known !== undefined && depth + known.height <= limits.valueNesting) {
    walk.deepest = Math.max(deepest, depth + known.height);
    return known.weight;
  }
  // Texts and numbers are no level of their own.
  walk.deepest = typeof value === "object" ? depth : depth - 1;
  const sum = typeof value === "object" ? weightOfObject(value, depth, most) : weightOfScalar(value, most);
  if (walk.steps > uncachedSteps && walk.steps - steps >= cachedPartSteps && depth > 1) {
    walk.known ??= new PartCache();
    walk.known.set(value, { weight: sum, height: walk.deepest - depth });
  }
  if (deepest > walk.deepest) walk.deepest = deepest;
  return sum;
}

function weightOfScalar(value: string | bigint, most: number): number {
  if (typeof value === "string" && value.length > most) return value.length;
  const size = typeof value === "string" ? utf8Size(value) : bytesOf(value);
  walk.steps += Math.floor(size / bytesPerStep);
  return 1 + size;
}

function weightOfObject(value: Extract<Value, object>, depth: number, most: number): number {
  if (depth > limits.valueNesting) fault("DepthExceeded");
  if (Array.isArray(value)) return weightOfAll(value as Data, depth, most);
  if (isBytes(value)) return 1 + value.bytes.length;
  if ("n" in value) return 1 + weightOfPart(value.n, depth + 1, most) + weightOfPart(value.d, depth + 1, most);
  if ("items" in value) return weightOfAll(value.items, depth, most);
  if ("captured" in value) return 40 + weightOfAll(value.captured, depth, most);
  let sum = 1;
  for (const entry of (value as Dictionary).entries) {
    walk.steps++;
    sum += entry.order.length + weightOfPart(entry.value, depth + 1, most - sum);
    if (sum > most) break;
    if (sum > limits.valueBytes) fault("TooLarge");
  }
  return sum;
}

function weightOfAll(items: readonly Value[], depth: number, most: number): number {
  let sum = 1;
  walk.steps += items.length;
  for (let i = 0; i < items.length; i++) {
    const item = items[i] ?? 0;
    // A shortcut for numbers: each tagged value has one.
    if (typeof item === "number") sum += 4;
    // And one for decoded empty lists, once the walk has been this deep: a small row can have nearly 200 without paying for them.
    else if (typeof item === "object" && item === emptyList && walk.deepest > depth) sum += 1;
    else sum += weightOfPart(item, depth + 1, most - sum);
    if (sum > most) break;
    if (sum > limits.valueBytes) fault("TooLarge");
  }
  return sum;
}

/** The depth of a weighed value, including the keys of its maps. */
export function nestingOfValue(value: Value): number {
  if (typeof value !== "object") return 0;
  if (Array.isArray(value)) return nestingOfAll(value as Data);
  if (isBytes(value) || "n" in value) return 1;
  if ("items" in value) return nestingOfAll(value.items);
  if ("captured" in value) return nestingOfAll(value.captured);
  let most = 0;
  for (const entry of (value as Dictionary).entries) most = Math.max(most, entry.nesting, nestingOfValue(entry.value));
  return 1 + most;
}

function nestingOfAll(items: readonly Value[]): number {
  let most = 0;
  for (const item of items) most = Math.max(most, nestingOfValue(item));
  return 1 + most;
}
