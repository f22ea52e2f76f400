/** The built-in functions. Each charges gas for the size of its arguments. Their names are those of hopper/check/builtins. */

import { limits } from "../../ir/cost-table.ts";
import { bytesOfHex, bytesOfText, encodeFree, textOfBytes } from "../codec/canonical.ts";
import { codePoints, utf8, utf8Size } from "../codec/utf8.ts";
import { compareBytes, compareText, equal } from "../compare.ts";
import { fault } from "../fault.ts";
import { type Bytes, type Data, type Dictionary, type Int, just, type List, nothing, principal } from "../value.ts";
import {
  comparisons,
  durations,
  euclidGas,
  intAdd,
  intCompare,
  intSubtract,
  natSubtract,
  onInts,
  onRat,
  onRats,
  type Primitive,
  paidRat,
  ratAdd,
  ratCompare,
  ratSubtract,
  scalars,
  spendEqual,
  spendItems,
  spendLetters,
  spendText,
  visitKey,
} from "./charged.ts";
import { datePrimitives } from "./date-primitives.ts";
import { emptyDictionary, entriesOf, insert, lookup, remove } from "./dictionary.ts";
import * as integer from "./integer.ts";
import { partPrimitives } from "./part-primitives.ts";
import * as rational from "./rational.ts";

const { add, multiply, divide, gcd } = integer.gasOf;

export const primitives: ReadonlyMap<string, Primitive> = new Map<string, Primitive>([
  ["intAdd", intAdd],
  ["intSub", intSubtract],
  ["natSub", natSubtract],
  ["intMul", onInts(multiply, integer.multiply)],
  ["intDiv", onInts(divide, integer.divideFloor)],
  ["intMod", onInts(divide, integer.moduloFloor)],
  ["intQuot", onInts(divide, integer.divideTruncated)],
  ["intRem", onInts(divide, integer.remainder)],
  [
    "intGcd",
    (execution, a, b) => {
      execution.spend(gcd(execution.costs, a as Int, b as Int) + euclidGas(execution, b as Int));
      return integer.gcd(a as Int, b as Int);
    },
  ],
  ["intNegate", onInts(add, (a) => integer.negate(a))],
  ["intAbs", onInts(add, (a) => (integer.isNegative(a) ? integer.negate(a) : a))],
  ["intFromNat", (_, a) => a],
  ["intToNat", onInts(add, (a) => (integer.isNegative(a) ? nothing : just(a)))],
  // Printing digits takes quadratic time, like a product.
  [
    "intShow",
    onInts(
      (costs, a) => multiply(costs, a, a),
      (a) => String(a),
    ),
  ],
  ["intLess", (execution, a, b) => intCompare(execution, a, b) < 0],
  ["intLessEqual", (execution, a, b) => intCompare(execution, a, b) <= 0],
  ["intGreater", (execution, a, b) => intCompare(execution, a, b) > 0],
  ["intGreaterEqual", (execution, a, b) => intCompare(execution, a, b) >= 0],
  ["ratFromInt", (_, a) => ({ n: a as Int, d: 1 })],
  ["ratAdd", ratAdd],
  ["ratSub", ratSubtract],
  ["ratMul", onRats("multiply", rational.multiplyRat)],
  ["ratDiv", onRats("divide", rational.divideRat)],
  ["ratNegate", onRat(rational.negateRat)],
  ["ratAbs", onRat((a) => (integer.isNegative(a.n) ? rational.negateRat(a) : a))],
  ["ratFloor", onRat(rational.floorRat)],
  ["ratCeil", onRat(rational.ceilRat)],
  ["ratNumerator", (execution, a) => paidRat(execution, a).n],
  ["ratDenominator", (execution, a) => paidRat(execution, a).d],
  ["ratExactNat", onRat(({ n, d }) => (d === 1 && !integer.isNegative(n) ? just(n) : nothing))],
  ["ratRoundHalfEven", onRats("round", rational.roundHalfEven)],
  ...comparisons("rat", ratCompare),
  ["not", (_, a) => a !== true],
  [
    "equal",
    (execution, a, b) => {
      spendEqual(execution, a, b);
      return equal(a, b);
    },
  ],
  [
    "notEqual",
    (execution, a, b) => {
      spendEqual(execution, a, b);
      return !equal(a, b);
    },
  ],
  [
    "textConcat",
    (execution, a, b) => {
      const [x, y] = [a as string, b as string];
      spendText(execution, x.length + y.length);
      if (x.length + y.length > limits.valueBytes) fault("TooLarge");
      return x + y;
    },
  ],
  [
    "textLength",
    (execution, a) => {
      const text = a as string;
      return spendLetters(execution, text) ? text.length : scalars(text);
    },
  ],
  [
    "textUtf8",
    (execution, a) => {
      const text = a as string;
      return { bytes: spendLetters(execution, text) ? text : utf8(text) };
    },
  ],
  [
    "textCodePoints",
    (execution, a) => {
      const text = a as string;
      const count = spendLetters(execution, text) ? text.length : scalars(text);
      // The same limit as for `range`.
      if (count > limits.valueBytes / 4) fault("TooLarge");
      spendItems(execution, count);
      return { items: codePoints(text) };
    },
  ],
  ...comparisons("text", (execution, a, b) => {
    spendText(execution, Math.min((a as string).length, (b as string).length));
    return compareText(a as string, b as string);
  }),
  [
    "bytesConcat",
    (execution, a, b) => {
      const [{ bytes: x }, { bytes: y }] = [a as Bytes, b as Bytes];
      spendText(execution, x.length + y.length);
      if (x.length + y.length > limits.valueBytes) fault("TooLarge");
      return { bytes: x + y };
    },
  ],
  ["bytesLength", (_, a) => (a as Bytes).bytes.length],
  ...comparisons("bytes", (execution, a, b) => {
    spendText(execution, Math.min((a as Bytes).bytes.length, (b as Bytes).bytes.length));
    return compareBytes(a as Bytes, b as Bytes);
  }),
  [
    "sha256",
    (execution, a) => {
      const { bytes } = a as Bytes;
      execution.spend(execution.costs.sha256 + Math.ceil(bytes.length / execution.costs.sha256BytesPerGas));
      return { bytes: textOfBytes(execution.ground.sha256(bytesOfText(bytes))) };
    },
  ],
  [
    "digest",
    (execution, a) => {
      execution.spend(execution.costs.sha256 + digestGasPerByte * visitKey(execution, a));
      return { bytes: textOfBytes(execution.ground.sha256(bytesOfText(encodeFree(a)))) };
    },
  ],
  ["idFromBytes", (_, a) => a],
  ["listLength", (_, a) => (a as List).items.length],
  [
    "listGet",
    (_, a, i) => {
      const found = typeof i === "number" ? (a as List).items[i] : undefined;
      return found === undefined ? nothing : just(found);
    },
  ],
  [
    "listAppend",
    (execution, a, x) => {
      const { items } = a as List;
      spendItems(execution, items.length);
      return { items: [...items, x] };
    },
  ],
  [
    "listConcat",
    (execution, a, b) => {
      const [{ items: x }, { items: y }] = [a as List, b as List];
      spendItems(execution, x.length + y.length);
      return { items: [...x, ...y] };
    },
  ],
  [
    "listReverse",
    (execution, a) => {
      execution.spend((a as List).items.length * execution.costs.item);
      return { items: (a as List).items.toReversed() };
    },
  ],
  [
    "listRange",
    (execution, n) => {
      if (typeof n !== "number" || n > limits.valueBytes / 4) fault("TooLarge");
      spendItems(execution, n);
      const items: number[] = [];
      for (let i = 0; i < n; i++) items.push(i);
      return { items };
    },
  ],
  ["mapEmpty", () => emptyDictionary],
  [
    "mapGet",
    (execution, map, key) => {
      spendText(execution, (map as Dictionary).entries.length);
      execution.spend(Math.ceil(visitKey(execution, key) / execution.costs.writeBytesPerGas));
      return lookup(map as Dictionary, key);
    },
  ],
  [
    "mapPut",
    (execution, map, key, value) => {
      spendItems(execution, (map as Dictionary).entries.length);
      execution.spend(visitKey(execution, key));
      return insert(map as Dictionary, key, value, execution.ground.rules.bounds.keyNesting);
    },
  ],
  [
    "mapDelete",
    (execution, map, key) => {
      execution.spend((map as Dictionary).entries.length * execution.costs.item + visitKey(execution, key));
      return remove(map as Dictionary, key);
    },
  ],
  [
    "mapEntries",
    (execution, map) => {
      execution.spend((map as Dictionary).entries.length * execution.costs.item);
      return entriesOf(map as Dictionary);
    },
  ],
  ["divUp", onInts(divide, (n, d) => rational.ceilRat({ n, d }))],
  ["min", (execution, a, b) => (intCompare(execution, a, b) <= 0 ? a : b)],
  ["max", (execution, a, b) => (intCompare(execution, a, b) >= 0 ? a : b)],
  ["ratMin", (execution, a, b) => (ratCompare(execution, a, b) <= 0 ? a : b)],
  ["ratMax", (execution, a, b) => (ratCompare(execution, a, b) >= 0 ? a : b)],
  ["roundDown", onRat((a) => (integer.isNegative(a.n) ? fault("Negative") : rational.floorRat(a)))],
  ["roundUp", onRat((a) => (integer.isNegative(a.n) ? fault("Negative") : rational.ceilRat(a)))],
  ...partPrimitives,
  ...datePrimitives,
  ["milliseconds", durations(1)],
  ["seconds", durations(1000)],
  ["minutes", durations(60_000)],
  ["hours", durations(3_600_000)],
  ["days", durations(86_400_000)],
  ["now", (execution) => execution.readTime()],
  [
    "principalKey",
    (execution, name) => {
      execution.spend(execution.costs.sha256 + Math.ceil(utf8Size(name as string) / execution.costs.sha256BytesPerGas));
      return [principal.key, keyOfName(name as string, execution.ground.sha256)];
    },
  ],
  [
    "principalModule",
    (execution, lineage) => {
      execution.spend(execution.costs.sha256);
      spendText(execution, (lineage as string).length);
      if (!/^[0-9a-f]{64}$/.test(lineage as string)) fault("BadArgument");
      return [principal.module, { bytes: bytesOfHex(lineage as string) }];
    },
  ],
  ["principalAtLeast", (_, count, of) => [principal.atLeast, count, of]],
  ["principalRole", (_, org, name) => [principal.role, org, name]],
  ["signer", (execution, who) => execution.hasSigned(who as Data)],
  // Stands for the constructor of evidence or of another module's asset, should the checker ever allow one.
  ["forged", () => fault("Unsafe", "Forged")],
  ["evidence", (execution, who) => (execution.hasSigned(who as Data) ? just([0, who]) : nothing)],
  [
    "quorum",
    (execution, count, of) => {
      const who: Data = [principal.atLeast, count, of];
      return execution.hasSigned(who) ? just([0, who]) : nothing;
    },
  ],
]);

/** Encoding a value of many small parts takes far longer than hashing it. */
const digestGasPerByte = 4;

/** 64 hex digits are the hash of a public key. Any other name stands for the hash of "hopper/key" and the name. */
export function keyOfName(name: string, sha256: (bytes: Uint8Array) => Uint8Array): Bytes {
  if (/^[0-9a-f]{64}$/i.test(name)) return { bytes: bytesOfHex(name) };
  return { bytes: textOfBytes(sha256(bytesOfText(`hopper/key${utf8(name)}`))) };
}
