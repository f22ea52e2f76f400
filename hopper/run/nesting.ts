/** The size of functions, and how deep their expressions are nested. */
import type { Code, IrFunction } from "../ir/ir.ts";

const known = new WeakMap<IrFunction, number>();

/** The most frames of the platform's stack that evaluating the function takes, without calls. */
export function nestingOf(of: IrFunction): number {
  const before = known.get(of);
  if (before !== undefined) return before;
  const nesting = depthOf(of.body);
  known.set(of, nesting);
  return nesting;
}

function depthOf(code: Code): number {
  let most = 0;
  for (const part of partsOf(code)) most = Math.max(most, depthOf(part));
  return 1 + most;
}

const sizes = new WeakMap<IrFunction, number>();

/** The number of IR nodes in a function. */
export function sizeOf(of: IrFunction): number {
  const before = sizes.get(of);
  if (before !== undefined) return before;
  const size = count(of.body, () => true);
  sizes.set(of, size);
  return size;
}

export function callsItself(functions: readonly IrFunction[], index: number): boolean {
  const { body } = functions[index] ?? {};
  const isOwn = (code: Code) => code.op === "call" && code.to.module === null && code.to.index === index;
  return body !== undefined && count(body, isOwn) > 0;
}

function count(code: Code, counts: (code: Code) => boolean): number {
  let sum = counts(code) ? 1 : 0;
  for (const part of partsOf(code)) sum += count(part, counts);
  return sum;
}

/** The direct children of a node. */
function partsOf(code: Code): readonly Code[] {
  switch (code.op) {
    case "const":
    case "slot":
    case "fail":
      return [];
    case "charge":
      return [code.rest];
    case "let":
      return [code.value, code.rest];
    case "if":
      return [code.test, code.yes, code.no];
    case "match":
      return [...code.on, ...code.cases.map(({ body }) => body)];
    case "for":
      return [code.list, code.start, ...(code.condition === undefined ? [] : [code.condition]), code.body];
    case "call":
    case "primitive":
    case "scan":
      return code.args;
    case "apply":
      return [code.to, ...code.args];
    case "closure":
      return code.captures;
    case "construct":
    case "emit":
      return code.fields;
    case "list":
      return code.items;
    case "field":
      return [code.of];
    case "get":
    case "take":
    case "find":
      return [code.key, code.absent];
    case "put":
      return [code.key, code.value];
    case "moves":
      return [code.unit, ...code.changes.flatMap(({ account, amount }) => [account, amount])];
  }
}
