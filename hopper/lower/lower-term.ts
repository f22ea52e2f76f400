/**
 * Translates core terms into IR. Straight-line code starts with one charge for all its simple steps, including those after an inner branch.
 * Costs that depend on the size of values are charged where they occur.
 */
import { assetsIn } from "../core/assets-in.ts";
import { extraItems, extraStep, step } from "../core/budget.ts";
import { childrenOf } from "../core/children.ts";
import type { Pattern as CorePattern, Literal, Term } from "../core/term.ts";
import { authData, type Owner, wrong } from "../core/type.ts";
import type { CostTable } from "../ir/cost-table.ts";
import type { Code, IrFunction, Pattern, Ref, StoredFunction } from "../ir/ir.ts";
import { textOfBytes } from "../run/codec/canonical.ts";
import { canonical } from "../run/primitives/integer.ts";
import type { Value } from "../run/value.ts";
import { type Shapes, storedFunction } from "./shapes.ts";

/** The functions so far: those of the module, then lambdas and other bodies; and the shapes of their values. */
export type Lowered = {
  readonly functions: (IrFunction | null)[];
  readonly shapes: Shapes;
  /** The costs that the functions charge. */
  readonly costs: CostTable;
  readonly selfGas: number;
  readonly owner: Owner;
  /** True if assets are tracked while commands run (run/assets.ts). */
  readonly isGuarded: boolean;
  /** For coverage: gets each body and branch, and returns the function to call when it runs. */
  watch?: ((branch: Term) => () => void) | undefined;
  readonly constants?: Constants | undefined;
};

/** The code of literals whose values are set later (forms.ts). */
export type Constants = ReadonlyMap<Literal, Extract<Code, { readonly op: "const" }>>;

type Frame = {
  readonly name: string;
  readonly lowered: Lowered;
  /** The captured levels, in the order of their slots. */
  readonly captured: readonly number[];
  /** The first level that belongs to the function itself. */
  readonly from: number;
  slots: number;
  gas: number;
};

/** Adds a function whose parameters are the levels from `from` on. Those of `captured` come before them. */
export function lowerBody(
  lowered: Lowered,
  name: string,
  body: Term,
  params: number,
  stored: StoredFunction | null = null,
  captured: readonly number[] = [],
  from = 0,
): IrFunction {
  const frame: Frame = { name, lowered, captured, from, slots: captured.length + params, gas: 0 };
  const code = block(frame, body);
  return { name, captures: captured.length, params, slots: frame.slots, body: code, stored };
}

export function addFunction({ functions }: Lowered, fn: IrFunction): number {
  return functions.push(fn) - 1;
}

function slotOf(frame: Frame, level: number): number {
  extraItems(frame.captured.length);
  const captured = frame.captured.indexOf(level);
  const slot = level < frame.from ? captured : frame.captured.length + level - frame.from;
  if (slot < 0) throw new Error("assert: a function captures what it names");
  frame.slots = Math.max(frame.slots, slot + 1);
  return slot;
}

/** Code with a charge for everything that runs before its next branches. */
function block(frame: Frame, term: Term, before = 0): Code {
  const outer = frame.gas;
  frame.gas = before;
  const rest = code(frame, term);
  const gas = frame.gas;
  frame.gas = outer;
  const visit = frame.lowered.watch?.(term);
  if (visit !== undefined) return { op: "charge", gas, rest, visit };
  return gas === 0 ? rest : { op: "charge", gas, rest };
}

/** Includes generating and compiling JavaScript. An update of a record has a term for each field, so terms may outnumber letters. */
const termSteps = 30;

function code(frame: Frame, term: Term): Code {
  extraStep(termSteps);
  const all = (terms: readonly Term[]): readonly Code[] => terms.map((t) => code(frame, t));
  const spend = (gas: number): void => {
    frame.gas += gas;
  };
  const { costs } = frame.lowered;
  switch (term.kind) {
    case "literal":
      spend(costs.simple);
      return frame.lowered.constants?.get(term.literal) ?? { op: "const", value: constantOf(term.literal) };
    case "local":
      spend(costs.simple);
      return { op: "slot", slot: slotOf(frame, term.level) };
    case "function":
      spend(costs.closure);
      return { op: "closure", of: refOf(term.ref), captures: [] };
    case "call":
      spend(costs.call + costs.argument * term.args.length);
      return { op: "call", to: refOf(term.ref), args: all(term.args), place: term.span };
    case "apply":
      spend(costs.apply + costs.argument * term.args.length);
      return { op: "apply", to: code(frame, term.to), args: all(term.args), place: term.span };
    case "primitive":
      if (term.name === "self") spend(frame.lowered.selfGas);
      return { op: "primitive", name: term.name, args: all(term.args), place: term.span };
    case "lambda":
      return lambda(frame, term);
    case "construct":
      return construct(frame, term, all(term.args));
    case "tuple":
      spend(costs.construct + costs.constructField * term.items.length);
      return { op: "construct", tag: 0, fields: all(term.items) };
    case "list":
      spend(costs.construct + costs.item * term.items.length);
      return { op: "list", items: all(term.items) };
    case "field":
      spend(costs.simple);
      return { op: "field", of: code(frame, term.of), index: term.index };
    case "let": {
      spend(costs.simple);
      const value = code(frame, term.value);
      const slot = slotOf(frame, term.level);
      return { op: "let", slot, value, rest: code(frame, term.body) };
    }
    case "if":
      spend(costs.branch);
      return { op: "if", test: code(frame, term.condition), yes: block(frame, term.yes), no: block(frame, term.no) };
    case "match":
      return match(frame, term);
    case "for":
      return loop(frame, term);
    case "fail":
      return { op: "fail", fault: term.fault, place: term.span };
    case "get":
    case "take":
    case "find": {
      if (term.kind === "find") spend(costs.construct + costs.constructField);
      const key = code(frame, term.key);
      const table = { module: term.module ?? null, index: term.table };
      return { op: term.kind, table, key, absent: block(frame, term.absent), place: term.span };
    }
    case "scan": {
      const table = { module: term.module ?? null, index: term.table };
      return { op: "scan", table, args: all(childrenOf(term)), order: term.order, place: term.span };
    }
    case "put": {
      const key = code(frame, term.key);
      const value = code(frame, term.value);
      return { op: "put", table: own(term.table), key, value, fault: term.fault, place: term.span };
    }
    case "emit":
      return { op: "emit", event: own(term.event), fields: all(term.fields), place: term.span };
    case "moves":
      return moves(frame, term);
  }
}

const forged: Code = { op: "primitive", name: "forged", args: [], place: { start: 0, end: 0 } };

/** The price of a constructor includes this many labels. */
const labelsOfConstruct = 4;

function construct(frame: Frame, term: Extract<Term, { kind: "construct" }>, fields: readonly Code[]): Code {
  const { costs, isGuarded, owner } = frame.lowered;
  const { index: tag, data } = term.constructor;
  frame.gas += costs.construct + costs.constructField * fields.length;
  if (!isGuarded) return { op: "construct", tag, fields };
  const [first] = term.args;
  const isSelfAuth = first?.kind === "primitive" && first.name === "selfAuth";
  const isForged = data === authData ? !isSelfAuth : data.isAsset && data.owner !== owner;
  if (isForged) return forged;
  if (!data.isAsset) return { op: "construct", tag, fields };
  const labels = data.params.length;
  step(labels);
  frame.gas += costs.constructField * Math.max(0, labels - labelsOfConstruct);
  return { op: "construct", tag, fields, labels };
}

function match(frame: Frame, term: Extract<Term, { kind: "match" }>): Code {
  const { costs } = frame.lowered;
  const looks = term.cases.reduce((sum, c) => sum + looksOf(c.patterns), 0);
  frame.gas += costs.branch + costs.pattern * Math.max(0, looks - looksOfBranch);
  if (frame.lowered.isGuarded) {
    const skipped = term.cases.reduce((sum, c) => sum + looksOf(c.patterns, true), 0) - looks;
    frame.gas += costs.pattern * Math.max(0, skipped - skipsOfBranch);
  }
  const on = term.on.map((t) => code(frame, t));
  const cases = term.cases.map((c) => {
    const patterns = c.patterns.map((p) => pattern(frame, p));
    const body = block(frame, c.body);
    const { isGuarded, owner } = frame.lowered;
    const assets = isGuarded ? c.patterns.flatMap(assetsIn) : [];
    const isForeign = assets.some((asset) => asset.owner.path !== owner.path);
    return { patterns, body: isForeign ? forged : body, usesUp: assets.length > 0 };
  });
  return { op: "match", on, cases };
}

function loop(frame: Frame, term: Extract<Term, { kind: "for" }>): Code {
  const { costs } = frame.lowered;
  frame.gas += costs.simple;
  const list = code(frame, term.list);
  const start = code(frame, term.start);
  const item = slotOf(frame, term.level);
  const acc = slotOf(frame, term.level + 1);
  const stops = term.condition && { condition: block(frame, term.condition, costs.branch) };
  return { op: "for", list, start, item, acc, ...stops, body: block(frame, term.body, costs.round) };
}

function moves(frame: Frame, term: Extract<Term, { kind: "moves" }>): Code {
  const changes = term.changes.map(({ account, amount, gains }) => {
    return { account: code(frame, account), amount: code(frame, amount), gains };
  });
  return { op: "moves", tables: term.tables.map(refOf), unit: code(frame, term.unit), changes, place: term.span };
}

/** A lambda becomes a separate function, which receives the captured values first. */
function lambda(frame: Frame, term: Extract<Term, { kind: "lambda" }>): Code {
  const free = new Set<number>();
  collect(term.body, term.level, free);
  const captured = [...free].sort((a, b) => a - b);
  const { functions, shapes, costs } = frame.lowered;
  frame.gas += costs.closure + costs.capture * captured.length;
  const captures = captured.map((level): Code => ({ op: "slot", slot: slotOf(frame, level) }));
  // Reserve the index, so that a lambda precedes those inside it.
  const index = functions.push(null) - 1;
  const { params, result } = term;
  const types = captured.map((level) => term.around[level] ?? wrong);
  const stored = storedFunction(shapes, types, { kind: "arrow", params, result, once: false });
  const name = `${frame.name}, a function inside`;
  functions[index] = lowerBody(frame.lowered, name, term.body, params.length, stored, captured, term.level);
  return { op: "closure", of: own(index), captures };
}

/** Finds the levels below `level` that a term refers to. All binders inside it have higher levels. */
function collect(term: Term, level: number, free: Set<number>): void {
  extraStep(1);
  if (term.kind === "local" && term.level < level) free.add(term.level);
  for (const child of childrenOf(term)) collect(child, level, free);
}

/** The price of a branch includes this many tests and bindings. */
const looksOfBranch = 8;
/** From rules 3 on, it includes only this many skipped fields: the search for assets visits them too. */
const skipsOfBranch = 32;

/** The number of tests and bindings. Cases before the matching one count too. */
function looksOf(patterns: readonly CorePattern[], withSkipped = false): number {
  let looks = 0;
  for (const p of patterns) {
    if (withSkipped || p.kind !== "any") looks++;
    if (p.kind === "construct") looks += looksOf(p.fields, withSkipped);
    else if (p.kind === "tuple") looks += looksOf(p.items, withSkipped);
    else if (p.kind === "list") looks += looksOf(p.rest === null ? p.items : [...p.items, p.rest], withSkipped);
  }
  return looks;
}

function pattern(frame: Frame, p: CorePattern): Pattern {
  switch (p.kind) {
    case "any":
      return { test: "any" };
    case "bind":
      return { test: "bind", slot: slotOf(frame, p.level) };
    case "literal":
      return { test: "const", value: constantOf(p.literal) };
    case "construct": {
      const isAsset = frame.lowered.isGuarded && p.constructor.data.isAsset;
      return { test: "construct", tag: p.constructor.index, fields: p.fields.map((f) => pattern(frame, f)), isAsset };
    }
    case "tuple":
      return { test: "construct", tag: 0, fields: p.items.map((i) => pattern(frame, i)) };
    case "list": {
      const items = p.items.map((i) => pattern(frame, i));
      return { test: "list", items, rest: p.rest === null ? null : pattern(frame, p.rest) };
    }
  }
}

export function constantOf(literal: Literal): Value {
  if (literal.type === "Rat") return { n: canonical(literal.numerator), d: canonical(literal.denominator) };
  if (typeof literal.value === "bigint") return canonical(literal.value);
  if (typeof literal.value !== "object") return literal.value;
  return { bytes: textOfBytes(literal.value) };
}

function refOf(ref: { readonly hash: string | null; readonly index: number }): Ref {
  return { module: ref.hash, index: ref.index };
}

function own(index: number): Ref {
  return { module: null, index };
}
