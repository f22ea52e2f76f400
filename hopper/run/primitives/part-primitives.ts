/** The built-in functions that take texts and bytes apart. */
import { limits } from "../../ir/cost-table.ts";
import type { Execution } from "../execution.ts";
import { fault } from "../fault.ts";
import { type Bytes, just, nothing, type Value } from "../value.ts";
import { type Primitive, spendItems, spendLetters, spendText } from "./charged.ts";
import { canonical } from "./integer.ts";

export const partPrimitives: readonly [string, Primitive][] = [
  ["textSlice", textSlice],
  ["textSplit", textSplit],
  ["readInt", readInt],
  ["bytesSlice", bytesSlice],
];

/** A slice in V8 keeps its whole string alive, so a small row could hold a megabyte. Slicing a joined string copies it first. */
function copyOf(part: string): string {
  return ` ${part}`.slice(1);
}

function textSlice(execution: Execution, a: Value, from: Value, to: Value): Value {
  const text = a as string;
  if (spendLetters(execution, text)) return copyOf(text.slice(Number(from), Number(to)));
  return copyOf(text.slice(offsetOf(text, Number(from)), offsetOf(text, Number(to))));
}

function offsetOf(text: string, codePoints: number): number {
  let offset = 0;
  for (let i = 0; i < codePoints && offset < text.length; i++)
    offset += (text.codePointAt(offset) ?? 0) > 0xffff ? 2 : 1;
  return offset;
}

function bytesSlice(execution: Execution, a: Value, from: Value, to: Value): Value {
  const { bytes } = a as Bytes;
  spendText(execution, bytes.length);
  return { bytes: copyOf(bytes.slice(Number(from), Number(to))) };
}

/** For allocating one part. */
const partGas = 8;

function textSplit(execution: Execution, a: Value, b: Value): Value {
  const [text, separator] = [a as string, b as string];
  // At worst the search compares the whole separator at each position.
  execution.spend(text.length);
  spendText(execution, text.length * separator.length);
  const parts = separator === "" ? [...text] : text.split(separator);
  spendItems(execution, parts.length);
  execution.spend(parts.length * partGas);
  return { items: parts.map(copyOf) };
}

const digitsPerLimb = 19;
/** Every number of this many digits is within the limit of bits. */
const digitsMax = Math.floor((limits.integerBits * 301) / 1000);

function readInt(execution: Execution, a: Value): Value {
  const text = a as string;
  execution.spend(2 * partGas + text.length);
  if (!/^-?[0-9]+$/.test(text)) return nothing;
  if (text.length > digitsMax) fault("TooLarge");
  // Reading digits takes quadratic time, like a product.
  const limbs = Math.ceil(text.length / digitsPerLimb);
  execution.spend(limbs * limbs);
  return just(canonical(BigInt(text)));
}
