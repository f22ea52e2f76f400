/**
 * Generates encoders and weighers for values with few parts, such as keys of tables and coins: straight-line JavaScript, twice as fast as
 * a function for each part. Printing and its gas generate theirs with `recordOf`. All names are generated, and of a shape the code
 * contains only numbers.
 *
 *   v            the value                        p0 p1 ...   its parts, and theirs
 *   w            the functions that encode or weigh a part without parts of its own
 *
 * Gain: without it, a transfer takes 1.17 times as long. Test: test/hopper/run/straight.test.ts
 */
import { limits } from "../../ir/cost-table.ts";
import type { NamedShape, Shape } from "../../ir/ir.ts";
import { functionOfText } from "../compiler/function-of-text.ts";
import type { Value } from "../value.ts";
import { hasFewParts } from "./few-parts.ts";

/** A part without parts of its own, and its name in the code. */
type Leaf = { readonly of: LeafKind; readonly name: string };
type LeafKind = Exclude<Shape["of"], "list" | "map" | "tuple" | "named" | "function">;

/** In the order of the bytes: for each tuple its number of fields, then the fields. */
type Walk = { readonly lines: string[]; readonly steps: (number | Leaf)[] };

/**
 * Generating a function takes up to 0.2 ms and no gas, and one command may be the first to use thousands of shapes. Those beyond this
 * number keep the general functions, whose results are the same.
 */
const generatedMax = 200;
let generationsLeft = Number.POSITIVE_INFINITY;

/** To be called at the start of each command. */
export function limitGeneration(): void {
  generationsLeft = generatedMax;
}

/** Undefined if the shape is no tuple, or if it has parts that not every value has. */
function walkOf(shape: Shape, shapes: readonly NamedShape[]): Walk | undefined {
  if (generationsLeft <= 0) return undefined;
  const walk: Walk = { lines: [], steps: [] };
  const isWhole = fieldsOf(shape, shapes) !== undefined && enter(walk, shape, shapes, "v");
  return isWhole ? walk : undefined;
}

/** The walk of the first field, if that has parts itself. */
function innerWalk([first]: readonly Shape[] = [], shapes: readonly NamedShape[]): Walk | undefined {
  return first === undefined ? undefined : walkOf(first, shapes);
}

function enter(walk: Walk, shape: Shape, shapes: readonly NamedShape[], name: string): boolean {
  const fields = fieldsOf(shape, shapes);
  if (fields !== undefined) {
    walk.steps.push(fields.length);
    return enterAll(walk, fields, shapes, name, 1);
  }
  const { of } = shape;
  if (of === "list" || of === "map" || of === "function" || of === "tuple" || of === "named") return false;
  walk.steps.push({ of, name });
  return true;
}

/** `first` is the index of the first field in the value. */
function enterAll(
  walk: Walk,
  fields: readonly Shape[],
  shapes: readonly NamedShape[],
  name: string,
  first: number,
): boolean {
  return fields.every((field, i) => {
    const part = `p${walk.lines.length}`;
    walk.lines.push(`const ${part} = ${name}[${i + first}];`);
    return enter(walk, field, shapes, part);
  });
}

/** The fields of a tuple, or of a type with one constructor. */
function fieldsOf(shape: Shape, shapes: readonly NamedShape[]): readonly Shape[] | undefined {
  if (shape.of === "tuple") return shape.items;
  if (shape.of !== "named") return undefined;
  const [only, other] = shapes[shape.index]?.constructors ?? [];
  return other === undefined ? only?.fields : undefined;
}

/** Encoders of parts without parts of their own. `head` writes what precedes a tuple's fields. */
export type PartWriters = {
  readonly head: (fields: number) => string;
  readonly int: (value: never) => string;
  readonly rat: (value: never) => string;
  readonly text: (value: never) => string;
  readonly bytes: (value: never) => string;
  readonly principal: (value: never) => string;
};

const writerNames = {
  Int: "int",
  Nat: "int",
  Time: "int",
  Duration: "int",
  Rat: "rat",
  Text: "text",
  Bytes: "bytes",
  Id: "bytes",
} as const;

/** The largest first part whose bytes are cached. Each shape has its own cache, and anyone can publish shapes. Names of units are short. */
const keptBytesMax = 256;

/**
 * Encodes values of a shape with few parts like the general encoder, with `lead` in front; undefined if only that one can do it.
 * If the first part has parts itself, such as the unit of a coin or a key, it is mostly the same object as in the value before, so its
 * bytes are cached.
 */
export function straightWriter(
  shape: Shape,
  shapes: readonly NamedShape[],
  writers: PartWriters,
  lead: string,
): ((value: Value) => string) | undefined {
  const whole = walkOf(shape, shapes);
  if (whole === undefined) return undefined;
  const inner = innerWalk(fieldsOf(shape, shapes), shapes);
  if (inner === undefined) return functionOf(whole, `return ${bytesOfSteps(whole.steps, writers, lead)};`, writers);
  // The first line reads the part, and the next ones read its own parts. The first step is the head of the whole.
  const lines = inner.lines.length + 1;
  const steps = inner.steps.length + 1;
  const made = [...whole.lines.slice(1, lines), `bytes = ${bytesOfSteps(whole.steps.slice(0, steps), writers, lead)};`];
  const start = [
    ...whole.lines.slice(0, 1),
    "let bytes = kept;",
    "if (p0 !== last) {",
    ...made,
    `if (bytes.length <= ${keptBytesMax}) { last = p0; kept = bytes; }`,
    "}",
    ...whole.lines.slice(lines),
  ];
  const rest = whole.steps.slice(steps);
  const end = rest.length === 0 ? "return bytes;" : `return bytes + ${bytesOfSteps(rest, writers, "")};`;
  return functionOf({ lines: start, steps: [] }, end, writers, "let last, kept;");
}

/** An expression for the bytes of these parts. Constant bytes are joined here, not for every value. */
function bytesOfSteps(steps: Walk["steps"], writers: PartWriters, lead: string): string {
  const pieces: string[] = [];
  let known = lead;
  for (const step of steps) {
    if (typeof step === "number") {
      known += writers.head(step);
      continue;
    }
    pieces.push(pieceOf(step, known));
    known = "";
  }
  if (known !== "") pieces.push(JSON.stringify(known));
  return pieces.join(" + ");
}

/** An expression for a part's bytes, and the constant bytes in front of them. */
function pieceOf({ of, name }: Leaf, known: string): string {
  const before = known === "" ? "" : `${JSON.stringify(known)} + `;
  if (of === "Bool") return `${before}(${name} === true ? "\\xf5" : "\\xf4")`;
  if (of !== "Principal") return `${before}w.${writerNames[of]}(${name})`;
  // The fast path for keys of 32 bytes.
  const ofKey = JSON.stringify(`${known}\x82\x00\x58\x20`);
  return `(${name}[0] === 0 ? ${ofKey} + ${name}[1].bytes : ${before}w.principal(${name}))`;
}

/** `size` is the number of bytes of a text; `weight` weighs the whole value in the general way. */
export type PartWeighers<V> = {
  readonly weight: (value: V, most?: number) => number;
  readonly size: (text: string) => number;
};

/** Returns the same as `weight` for values of a shape with few parts. It calls `weight` for anything unusual, so faults are the same. */
export function straightWeigher(
  shape: Shape,
  shapes: readonly NamedShape[],
  weighers: PartWeighers<Value>,
): ((value: Value, most?: number) => number) | undefined {
  const walk = walkOf(shape, shapes);
  return walk === undefined ? undefined : weigherOf(walk, weighers, innerWalk(fieldsOf(shape, shapes), shapes), 1);
}

/** The same for several values together, in a list without a tag. */
export function straightWeigherOfAll(
  fields: readonly Shape[],
  shapes: readonly NamedShape[],
  weighers: PartWeighers<readonly Value[]>,
): ((values: readonly Value[], most?: number) => number) | undefined {
  if (generationsLeft <= 0) return undefined;
  const walk: Walk = { lines: [], steps: [] };
  const isWhole = enterAll(walk, fields, shapes, "v", 0);
  return isWhole ? weigherOf(walk, weighers, innerWalk(fields, shapes), 0) : undefined;
}

/** `heads` is the number of steps before the first part, whose weight is cached like its bytes. */
function weigherOf<V>(
  { lines, steps }: Walk,
  weighers: PartWeighers<V>,
  inner: Walk | undefined,
  heads: number,
): ((value: V, most?: number) => number) | undefined {
  const innerLines = inner === undefined ? 0 : inner.lines.length + 1;
  const innerSteps = heads + (inner?.steps.length ?? 0);
  const first = weighed(steps.slice(heads, innerSteps));
  const rest = weighed([...steps.slice(0, heads), ...steps.slice(innerSteps)]);
  if (first === undefined || rest === undefined) return undefined;
  const text = [
    ...lines.slice(innerLines),
    ...rest.check,
    `const sum = ${rest.sum}${inner === undefined ? "" : " + size"};`,
  ];
  if (inner !== undefined) {
    const keep = `if (size <= ${keptBytesMax}) { last = p0; kept = size; }`;
    const made = [...lines.slice(1, innerLines), ...first.check, `size = ${first.sum};`, keep];
    text.unshift(...lines.slice(0, 1), "let size = kept;", "if (p0 !== last) {", ...made, "}");
  }
  const end = `return sum > ${limits.valueBytes} ? w.weight(v, most) : sum;`;
  return functionOf({ lines: text, steps: [] }, end, weighers, "let last, kept = 0;");
}

/** The parts' total weight, and a line that leaves unusual values to the general way; undefined if that has to weigh all values. */
function weighed(steps: Walk["steps"]): { readonly sum: string; readonly check: readonly string[] } | undefined {
  const usual: string[] = [];
  const sizes: string[] = [];
  let known = 0;
  for (const step of steps) {
    if (typeof step === "number") {
      // The tuple itself and its tag.
      known += 5;
      continue;
    }
    const { of, name } = step;
    if (of === "Rat") return undefined;
    if (of === "Bool") known += 1;
    else if (of === "Text") {
      known += 1;
      sizes.push(`w.size(${name})`);
    } else if (of === "Bytes" || of === "Id") {
      known += 1;
      sizes.push(`${name}.bytes.length`);
    } else if (of === "Principal") {
      usual.push(`${name}[0] === 0`);
      known += 6;
      sizes.push(`${name}[1].bytes.length`);
    } else {
      usual.push(`typeof ${name} === "number"`);
      known += 4;
    }
  }
  const check = usual.length === 0 ? [] : [`if (!(${usual.join(" && ")})) return w.weight(v, most);`];
  return { sum: [String(known), ...sizes].join(" + "), check };
}

/** A part of a record in generated code: the expression for its value, and its own parts if every value of its shape has the same. */
export type Part = { readonly shape: Shape; readonly value: string; readonly fields: readonly Part[] | undefined };

/** The parts of the value `v`; undefined unless the shape is a record with few parts, and more code may be generated. */
export function recordOf(shape: Shape, shapes: readonly NamedShape[]): Part | undefined {
  const isRecord = generationsLeft > 0 && fieldsOf(shape, shapes) !== undefined && hasFewParts(shape, shapes);
  return isRecord ? partOf(shape, shapes, "v") : undefined;
}

function partOf(shape: Shape, shapes: readonly NamedShape[], value: string): Part {
  const fields = fieldsOf(shape, shapes)?.map((field, i) => partOf(field, shapes, `${value}[${i + 1}]`));
  return { shape, value, fields };
}

/** A function of `v` and the number `at`, whose code may use the items of `constants` as `k0`, `k1` and so on. */
export function straightFunction<F>(lines: readonly string[], constants: readonly unknown[]): F | undefined {
  const names = constants.map((_, i) => `const k${i} = w[${i}];`).join("\n");
  return functionOf({ lines: [...lines], steps: [] }, "", constants, names, "at");
}

/** `kept` are variables that live as long as the function. */
function functionOf<F>({ lines }: Walk, body: string, parts: unknown, kept = "", second = "most"): F | undefined {
  generationsLeft--;
  const text = `"use strict";\n${kept}\nreturn (v, ${second}) => {\n${lines.join("\n")}\n${body}\n};`;
  return functionOfText<(w: unknown) => F>(["w"], text)?.(parts);
}
