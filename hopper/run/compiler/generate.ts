/**
 * Generates JavaScript for a module's functions. It does the same as interpret.ts, in the same order and for the same gas. All names are
 * generated; of a program's own data the code contains only whole numbers and booleans, and refers to everything else by a number.
 *
 *   x            the execution                    f0 f1 ...   functions of this module
 *   s0 s1 ...    slots, starting with arguments   k0 k1 ...   constants
 *   t0 t1 ...    temporaries                      p           the place that a fault reports; 0 for the caller's
 *   r0 r1 ...    rows                             q0 q1 ...   their keys
 *
 * Gain: the interpreter takes 2.06 times as long for a transfer. Test: test/hopper/run/generated-programs.test.ts
 */

import type { CostTable } from "../../ir/cost-table.ts";
import type { Code, IrFunction, Pattern, Place } from "../../ir/ir.ts";
import { weight } from "../compare.ts";
import type { Linked } from "../execution.ts";
import { callsItself, nestingOf, sizeOf } from "../nesting.ts";
import { primitives } from "../primitives/primitives.ts";
import { actorOf, functionOf, moduleOf, selfOf, tableOf } from "../steps.ts";
import { unit } from "../value.ts";
import { guardEntry, heldAsset, useUpMatched } from "./generate-guards.ts";
import { putRowText, readRowText, scanText } from "./generate-rows.ts";
import {
  aside,
  type Body,
  constant,
  doneAt,
  type Module,
  newText,
  placeNext,
  slotName,
  spend,
  temporary,
  wasSet,
} from "./generated-text.ts";

/** The body of a function of `run` (see compile.ts) and the constants `k`, which returns the module's functions. */
export type Generated = { readonly text: string; readonly constants: readonly unknown[] };

/** Functions with more variables would use too much of the platform's stack, so they are interpreted. */
const variablesMax = 96;
/** How much code may be inlined into commands, in addition to the size of the module. */
const roomMin = 1000;
/** Deeper nested blocks would use too much of the platform's stack while V8 parses them. */
const depthMax = 128;

/** The destination of a value: a variable, or the caller. */
type Target = string | typeof toCaller;
const toCaller: unique symbol = Symbol("to the caller");

/** The imports of the module have to be compiled. */
export function generate(linked: Linked, costs: CostTable): Generated {
  const { functions, commands } = linked.ir;
  const places: Module["places"] = [[{ start: 0, end: 0 }, ""]];
  const room = functions.reduce((sum, of) => sum + sizeOf(of), roomMin);
  const callThemselves = new Set(functions.flatMap((_, index) => (callsItself(functions, index) ? [index] : [])));
  const module: Module = { linked, costs, constants: [places], named: new Map(), places, room, callThemselves };
  const bodies = new Set(commands.map(({ body }) => body));
  const made = functions.map(
    (of, index) => `const f${index} = ${functionText(module, of, index, bodies.has(index))};\n`,
  );
  const constants = module.constants.map((_, i) => `const k${i} = k[${i}];\n`);
  const all = functions.map((_, index) => `f${index}`).join(", ");
  return {
    text: `"use strict";
const { module, interpret, apply, placeOf, readRow, takeRow, putRow, emit, equal, fault, placed, noCase } = run;
${constants.join("")}${made.join("")}return [${all}];`,
    constants: module.constants,
  };
}

/** Inlines the functions that a command calls, as long as there is room: V8 optimises code best in one piece. */
function functionText(module: Module, of: IrFunction, index: number, withCalled: boolean): string {
  const nesting = nestingOf(of);
  const args = of.captures + of.params;
  const text = newText(of);
  const { lines } = text;
  const within = withCalled ? [index] : [];
  const body: Body = { module, text, lines, of, index, names: [], firstSlot: 0, called: 0, within };
  const guardResult = guardEntry(body);
  // Tail calls jump behind the guards of the arguments.
  const entry = lines.splice(0).map((line) => `${line}\n`);
  if (nesting <= depthMax) store({ ...body, guardResult }, of.body, toCaller);
  const { slots, most, rowsMost, argumentsMost } = text;
  if (nesting > depthMax || slots + most + 2 * rowsMost + argumentsMost > variablesMax) {
    if (withCalled) return functionText(module, of, index, false);
    return `(x, ...values) => interpret(module, ${index}, values, x)`;
  }
  const variables = ["p = 0", ...names("s", args, slots), ...names("t", 0, most)];
  variables.push(...names("r", 0, rowsMost), ...names("q", 0, rowsMost));
  const all = lines.join("\n");
  // The parentheses make V8 parse the function at once. At its first call, little stack may be left for that.
  return `(function (${["x", ...names("s", 0, args)].join(", ")}) {
let ${variables.join(", ")};
x.enter(module, ${nesting});
try {
${entry.join("")}${text.loops ? `again: for (;;) {\n${all}\n}` : all}
} catch (error) { throw p === 0 ? error : placed(error, ...k0[p]); }
})`;
}

function names(letter: string, from: number, to: number): string[] {
  const all: string[] = [];
  for (let number = from; number < to; number++) all.push(`${letter}${number}`);
  return all;
}

/** Generates code that stores a value. Temporaries used on the way are free again afterwards. */
function store(body: Body, code: Code, target: Target): void {
  const { lines, text } = body;
  const { used } = text;
  switch (code.op) {
    case "charge":
      spend(body, String(code.gas));
      store(body, code.rest, target);
      return;
    case "let": {
      const slot = slotName(body, code.slot);
      store(body, code.value, slot);
      wasSet(body, slot);
      store(body, code.rest, target);
      return;
    }
    case "if":
      lines.push(`if (${expressionOf(body, code.test)} === true) {`);
      aside(body, () => store(body, code.yes, target));
      lines.push("} else {");
      aside(body, () => store(body, code.no, target));
      lines.push("}");
      break;
    case "match":
      storeMatch(body, code, target);
      break;
    default:
      if (target !== toCaller) lines.push(`${target} = ${expressionOf(body, code)};`);
      else if (code.op === "call" && code.to.module === null && code.to.index === body.index) runAgain(body, code);
      else giveBack(body, expressionOf(body, code));
  }
  text.used = used;
}

function giveBack({ of, lines, guardResult }: Body, value: string): void {
  lines.push(`{ const value = ${value};`);
  guardResult?.("value");
  lines.push(`x.leave(${nestingOf(of)}); return value; }`);
}

type Of<Op extends Code["op"]> = Extract<Code, { readonly op: Op }>;

/** A tail call to the function itself becomes a jump. All arguments are computed before any slot changes. */
function runAgain(body: Body, code: Of<"call">): void {
  const values = code.args.map((one) => {
    const name = temporary(body);
    store(body, one, name);
    return name;
  });
  body.text.loops = true;
  body.lines.push(...values.map((value, slot) => `s${slot} = ${value};`), "continue again;");
}

function storeMatch(body: Body, code: Of<"match">, target: Target): void {
  const { lines, text } = body;
  const values = code.on.map((one) => named(body, expressionOf(body, one)));
  const label = `m${text.labels++}`;
  lines.push(`${label}: {`);
  for (const { patterns, body: rest, usesUp } of code.cases) {
    const otherwise = `c${text.labels++}`;
    lines.push(`${otherwise}: {`);
    for (const [i, pattern] of patterns.entries()) fit(body, pattern, values[i] ?? "", otherwise);
    if (usesUp) for (const [i, pattern] of patterns.entries()) useUpMatched(body, pattern, values[i] ?? "");
    aside(body, () => store(body, rest, target));
    if (target !== toCaller) lines.push(`break ${label};`);
    lines.push("}");
  }
  lines.push("noCase();", "}");
}

/** Gives a name to a value that is used more than once. */
function named(body: Body, value: string): string {
  if (/^[a-z]\d+$/.test(value)) return value;
  const name = temporary(body);
  body.lines.push(`${name} = ${value};`);
  return name;
}

/** Generates code that binds slots if the value matches, and otherwise jumps to the end of the block `otherwise`. */
function fit(body: Body, pattern: Pattern, value: string, otherwise: string): void {
  const { lines, module, text } = body;
  switch (pattern.test) {
    case "any":
      return;
    case "bind": {
      const slot = slotName(body, pattern.slot);
      lines.push(`${slot} = ${value};`);
      wasSet(body, slot);
      return;
    }
    case "const": {
      const gas = Math.floor(weight(pattern.value) / module.costs.textBytesPerGas);
      if (gas > 0) spend(body, String(gas));
      const wanted = constant(module, pattern.value);
      const differs = typeof pattern.value === "object" ? `!equal(${wanted}, ${value})` : `${value} !== ${wanted}`;
      lines.push(`if (${differs}) break ${otherwise};`);
      return;
    }
    case "construct": {
      const { used } = text;
      // Name it, so that nested parts are not looked up from the start each time.
      const whole = pattern.fields.length === 0 ? value : named(body, value);
      lines.push(`if (${whole}[0] !== ${pattern.tag}) break ${otherwise};`);
      for (const [i, field] of pattern.fields.entries()) fit(body, field, `${whole}[${i + 1}]`, otherwise);
      text.used = used;
      return;
    }
    case "list": {
      const { items: wanted, rest } = pattern;
      const items = named(body, `${value}.items`);
      lines.push(`if (${items}.length ${rest === null ? "!==" : "<"} ${wanted.length}) break ${otherwise};`);
      for (const [i, one] of wanted.entries()) fit(body, one, `${items}[${i}]`, otherwise);
      if (rest === null || rest.test === "any") return;
      spend(body, `Math.ceil((${items}.length - ${wanted.length}) / ${module.costs.restItemsPerGas})`);
      fit(body, rest, named(body, `{ items: ${items}.slice(${wanted.length}) }`), otherwise);
    }
  }
}

/**
 * Returns an expression for the value, after lines for everything that costs gas, faults or has an effect. The expression itself has no
 * effect, so it may be used later; but only once, or values would be created twice.
 */
function expressionOf(body: Body, code: Code): string {
  const { module } = body;
  const inner = (one: Code): string => expressionOf(body, one);
  switch (code.op) {
    case "const":
      return constant(module, code.value);
    case "slot":
      return slotName(body, code.slot);
    case "charge":
    case "let":
    case "if":
    case "match": {
      const name = temporary(body);
      store(body, code, name);
      return name;
    }
    case "for":
      return expressionOfFor(body, code);
    case "field":
      return `${inner(code.of)}[${code.index + 1}]`;
    case "construct": {
      const parts = [String(code.tag), ...code.fields.map(inner)];
      return code.labels === undefined ? `[${parts.join(", ")}]` : heldAsset(body, parts, code.labels);
    }
    case "list":
      return `{ items: [${code.items.map(inner).join(", ")}] }`;
    case "closure": {
      const home = code.of.module === null ? "module" : constant(module, moduleOf(module.linked, code.of.module));
      return `{ module: ${home}, index: ${code.of.index}, captured: [${code.captures.map(inner).join(", ")}] }`;
    }
    case "call":
      return expressionOfCall(body, code);
    case "apply": {
      const to = inner(code.to);
      body.text.calls++;
      return doneAt(body, code.place, `apply(x, ${to}, [${code.args.map(inner).join(", ")}])`);
    }
    case "primitive": {
      if (code.name === "self") return constant(module, selfOf(module.linked));
      if (code.name === "selfAuth") return doneAt(body, code.place, `${constant(module, actorOf)}(x, module)`);
      const primitive = primitives.get(code.name);
      if (primitive === undefined) throw new Error(`assert: ${code.name} is no primitive`);
      const [a = "0", b = "0", c = "0"] = code.args.map(inner);
      return doneAt(body, code.place, `${constant(module, primitive)}(x, ${a}, ${b}, ${c})`);
    }
    case "fail":
      return doneAt(body, code.place, `fault("Fail", ${constant(module, code.fault)})`);
    case "get":
    case "take":
    case "find":
      return readRowText(body, code, inner(code.key), (target) => store(body, code.absent, target));
    case "scan":
      return scanText(body, code, code.args.map(inner));
    case "put":
      return putRowText(body, code, inner(code.key), inner(code.value));
    case "emit": {
      const fields = code.fields.map(inner).join(", ");
      return doneAt(body, code.place, `emit(x, module, ${constant(module, code.event)}, [${fields}])`);
    }
    case "moves":
      return expressionOfMoves(body, code);
  }
}

function expressionOfCall(body: Body, { to, args, place }: Of<"call">): string {
  const { module, text } = body;
  const values = args.map((one) => expressionOf(body, one));
  const own = to.module === null ? functionOf(module.linked, to.index) : undefined;
  if (own !== undefined && mayBeWrittenInto(body, own, to.index))
    return writtenInto(body, own, to.index, values, place);
  text.argumentsMost = Math.max(text.argumentsMost, values.length);
  text.calls++;
  if (to.module === null) {
    return doneAt(body, place, `f${to.index}(${["x", ...values].join(", ")})`);
  }
  const found = moduleOf(module.linked, to.module).compiled[to.index];
  if (found === undefined) throw new Error("assert: imports are compiled first, and have what is called");
  return doneAt(body, place, `${constant(module, found)}(${["x", ...values].join(", ")})`);
}

function mayBeWrittenInto({ module, within }: Body, of: IrFunction, index: number): boolean {
  if (within.length === 0 || within.includes(index) || module.callThemselves.has(index)) return false;
  const { functions } = module.linked.ir;
  const nesting = within.reduce((sum, one) => sum + nestingOf(functions[one] ?? of), nestingOf(of));
  if (nesting > depthMax || sizeOf(of) > module.room) return false;
  module.room -= sizeOf(of);
  return true;
}

/** Generates the code of a function in place of a call, with the same places and gas. */
function writtenInto(body: Body, of: IrFunction, index: number, values: readonly string[], place: Place): string {
  const { text, lines, module, within } = body;
  const firstSlot = body.firstSlot + body.of.slots;
  text.slots = Math.max(text.slots, firstSlot + of.slots);
  const names = values.map((value, i) => {
    if (/^[sk]\d+$/.test(value)) return value;
    const slot = `s${firstSlot + i}`;
    lines.push(`${slot} = ${value};`);
    wasSet(body, slot);
    return slot;
  });
  const called = placeNext(body, place);
  const name = temporary(body);
  const { calls } = text;
  const start = lines.push(`x.enter(module, ${nestingOf(of)});`) - 1;
  const inlined: Body = { module, text, lines, of, index, names, firstSlot, called, within: [...within, index] };
  const guardResult = guardEntry(inlined);
  store(inlined, of.body, name);
  guardResult?.(name);
  // An inlined function is never too deep itself. Only calls have to know the depth.
  if (text.calls === calls) lines.splice(start, 1);
  else lines.push(`x.leave(${nestingOf(of)});`);
  return name;
}

function expressionOfFor(body: Body, code: Of<"for">): string {
  const { lines } = body;
  const [items, i, value] = [temporary(body), temporary(body), temporary(body)];
  const [item, acc] = [slotName(body, code.item), slotName(body, code.acc)];
  const { list, condition } = code;
  const isCursor = list.op === "scan" && condition !== undefined;
  const inner = (part: Code): string => expressionOf(body, part);
  lines.push(`${items} = ${isCursor ? scanText(body, list, list.args.map(inner), true) : `${inner(list)}.items`};`);
  store(body, code.start, acc);
  wasSet(body, item);
  wasSet(body, acc);
  if (isCursor) {
    lines.push("for (;;) {");
    lines.push(`${item} = ${doneAt(body, list.place, `${items}()`)};`, `if (${item} === undefined) break;`);
  } else lines.push(`for (${i} = 0; ${i} < ${items}.length; ${i}++) {`, `${item} = ${items}[${i}];`);
  aside(body, () => {
    if (condition !== undefined) {
      store(body, condition, value);
      lines.push(`if (${value} !== true) break;`);
    }
    store(body, code.body, acc);
  });
  wasSet(body, item);
  wasSet(body, acc);
  lines.push("}", `${value} = ${acc};`);
  return value;
}

function expressionOfMoves(body: Body, code: Of<"moves">): string {
  const { lines, module } = body;
  spend(body, String(module.costs.moves));
  const accounts: string[] = [];
  const amounts: string[] = [];
  for (const { account, amount } of code.changes) {
    accounts.push(expressionOf(body, account));
    amounts.push(expressionOf(body, amount));
  }
  const tables = code.tables.map((ref) => tableOf(module.linked, ref).table);
  const gains = code.changes.map((change) => change.gains);
  const fields = [
    `tables: ${constant(module, tables)}`,
    `unit: ${expressionOf(body, code.unit)}`,
    `accounts: [${accounts.join(", ")}]`,
    `amounts: [${amounts.join(", ")}]`,
    `gains: ${constant(module, gains)}`,
  ];
  lines.push(`p = ${body.called};`, `x.promise({ ${fields.join(", ")} });`);
  return constant(module, unit);
}
