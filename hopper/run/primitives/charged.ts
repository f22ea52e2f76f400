/** Parts of the built-in functions that charge gas for the size of their arguments. */

import { type CostTable, limits } from "../../ir/cost-table.ts";
import { isAscii, utf8Size } from "../codec/utf8.ts";
import { isShortRat, shortRatWeight } from "../compare.ts";
import type { Execution } from "../execution.ts";
import { fault } from "../fault.ts";
import { gasOfParts } from "../parts-gas.ts";
import type { Int, Rat, Value } from "../value.ts";
import * as integer from "./integer.ts";
import * as rational from "./rational.ts";

/** Takes up to three arguments, and ignores the rest. */
export type Primitive = (execution: Execution, a: Value, b: Value, c: Value) => Value;

type Gas = (costs: CostTable, a: Int, b: Int) => number;

export function onInts(gas: Gas, of: (a: Int, b: Int) => Value): Primitive {
  return (execution, a, b) => {
    execution.spend(gas(execution.costs, a as Int, b as Int));
    return of(a as Int, b as Int);
  };
}

type RatOperation = "add" | "multiply" | "divide" | "round";

/** The costs count whole limbs, but the number of Euclid's steps grows with the bits. */
export function euclidGas({ ground }: Execution, x: Int): number {
  const gas = ground.rules.bounds.euclidGas;
  if (typeof x === "bigint") return 3 * gas;
  return Math.abs(x) > 0xffff ? gas : 0;
}

/** From rules 3 on. `gasOfRat` prices every operation on whole numbers like a sum, and rounding like a single operation. */
function ratSurcharge(execution: Execution, operation: RatOperation, a: Rat, b: Rat): number {
  const isWhole = a.d === 1 && b.d === 1;
  if (isWhole && operation === "add") return 0;
  if (isWhole && operation === "multiply") return integer.limbs(a.n) * integer.limbs(b.n) - 1;
  const { costs } = execution;
  let steps = euclidGas(execution, a.d) + euclidGas(execution, b.d);
  if (operation === "add" || operation === "multiply") return steps;
  steps += euclidGas(execution, b.n) + (isWhole ? integer.gasOf.gcd(costs, a.n, b.n) : 0);
  return operation === "divide" ? steps : 2 * steps + rational.gasOfRat(costs, a, b);
}

export function onRats(operation: RatOperation, of: (a: Rat, b: Rat) => Value): Primitive {
  return (execution, a, b) => {
    spendRats(execution, operation, a as Rat, b as Rat);
    return of(a as Rat, b as Rat);
  };
}

function spendRats(execution: Execution, operation: RatOperation, a: Rat, b: Rat): void {
  execution.spend(rational.gasOfRat(execution.costs, a, b));
  if (execution.ground.rules.number >= 3) execution.spend(ratSurcharge(execution, operation, a, b));
}

export function onRat(of: (a: Rat) => Value): Primitive {
  return (execution, a) => of(paidRat(execution, a));
}

/** Charges for an operation on one fraction, and returns it. */
export function paidRat(execution: Execution, a: Value): Rat {
  execution.spend(rational.gasOfRat(execution.costs, a as Rat, a as Rat));
  return a as Rat;
}

export function spendText(execution: Execution, length: number): void {
  execution.spend(execution.costs.text + Math.ceil(length / execution.costs.textBytesPerGas));
}

/** Charges for visiting each letter; returns true if the text is ASCII. */
export function spendLetters(execution: Execution, text: string): boolean {
  spendText(execution, text.length);
  if (isAscii(text)) return true;
  execution.spend(Math.ceil(utf8Size(text) / execution.costs.letterBytesPerGas));
  return false;
}

export function spendEqual(execution: Execution, a: Value, b: Value): void {
  const { compare, compareBytesPerGas } = execution.costs;
  if (isShortRat(a) && isShortRat(b)) {
    execution.spend(compare + Math.ceil(shortRatWeight / compareBytesPerGas));
    // Their three parts are free.
    execution.visit(shortRatWeight);
    return;
  }
  const first = execution.weigh(a, compareBytesPerGas);
  const most = a === b ? first : Math.max(first, execution.weigh(b, compareBytesPerGas));
  execution.spend(compare + Math.ceil(most / compareBytesPerGas));
  if (typeof a !== "object") return;
  execution.visit(most);
  execution.spend(Math.max(gasOfParts(execution, a), a === b ? 0 : gasOfParts(execution, b)));
}

/** The weight of a map's key or of a value to digest, which is encoded for each use. */
export function visitKey(execution: Execution, key: Value): number {
  const size = execution.weigh(key, execution.costs.writeBytesPerGas);
  execution.visit(size);
  execution.spend(gasOfParts(execution, key));
  return size;
}

/** The comparison operators of one type. */
export function comparisons(
  family: string,
  compare: (execution: Execution, a: Value, b: Value) => number,
): [string, Primitive][] {
  return [
    [`${family}Less`, (execution, a, b) => compare(execution, a, b) < 0],
    [`${family}LessEqual`, (execution, a, b) => compare(execution, a, b) <= 0],
    [`${family}Greater`, (execution, a, b) => compare(execution, a, b) > 0],
    [`${family}GreaterEqual`, (execution, a, b) => compare(execution, a, b) >= 0],
  ];
}

function natural(value: Int): Int {
  return integer.isNegative(value) ? fault("Negative") : value;
}

/** Has to be called before a list is built. Each item has a weight, so more items than this are always too large. */
export function spendItems(execution: Execution, length: number): void {
  if (length > limits.valueBytes) fault("TooLarge");
  execution.spend(length * execution.costs.item);
}

export function durations(milliseconds: number): Primitive {
  return onInts(integer.gasOf.multiply, (n) => integer.multiply(n, milliseconds));
}

/** The number of code points. Each low surrogate ends one, as texts are well formed. Four times as fast as JavaScript's iteration. */
export function scalars(text: string): number {
  let count = 0;
  for (let i = 0; i < text.length; i++) if ((text.charCodeAt(i) & 0xfc00) !== 0xdc00) count++;
  return count;
}

const { add } = integer.gasOf;

/** Written out, like the next ones: V8 compiles all functions that `onInts` returns as one. */
export function intAdd(execution: Execution, a: Value, b: Value): Value {
  execution.spend(add(execution.costs, a as Int, b as Int));
  return integer.add(a as Int, b as Int);
}

export function intSubtract(execution: Execution, a: Value, b: Value): Value {
  execution.spend(add(execution.costs, a as Int, b as Int));
  return integer.subtract(a as Int, b as Int);
}

export function natSubtract(execution: Execution, a: Value, b: Value): Value {
  execution.spend(add(execution.costs, a as Int, b as Int));
  return natural(integer.subtract(a as Int, b as Int));
}

export function ratAdd(execution: Execution, a: Value, b: Value): Value {
  spendRats(execution, "add", a as Rat, b as Rat);
  return rational.addRat(a as Rat, b as Rat);
}

export function ratSubtract(execution: Execution, a: Value, b: Value): Value {
  spendRats(execution, "add", a as Rat, b as Rat);
  return rational.addRat(a as Rat, rational.negateRat(b as Rat));
}

export function intCompare(execution: Execution, a: Value, b: Value): number {
  execution.spend(add(execution.costs, a as Int, b as Int));
  return integer.compareInt(a as Int, b as Int);
}

export function ratCompare(execution: Execution, a: Value, b: Value): number {
  execution.spend(rational.gasOfRat(execution.costs, a as Rat, b as Rat));
  return rational.compareRat(a as Rat, b as Rat);
}
