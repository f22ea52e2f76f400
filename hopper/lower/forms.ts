/**
 * A cache of compiled calls and queries by their form, which is the text without its literals: `pay("a", 1)` and `pay("b", 20)` are
 * checked and lowered once, and each use sets the constants in the code.
 *
 * Rule  a text gets the code that compiling it would give. The checker is deterministic, so its result depends on a literal's value only if
 *       it reads that value, as it does for patterns and for values in types. Such a literal has to be the same in every use.
 */
import { type BaseWanted, literalOf } from "../check/literal.ts";
import { observingLiterals } from "../check/observer.ts";
import { startCursor, Unreadable } from "../check/reader/cursor.ts";
import { readLiteralToken } from "../check/reader/expressions.ts";
import { type LiteralToken, splitLiterals } from "../check/reader/tokens.ts";
import { underRules } from "../core/checker-rules.ts";
import type { Literal, Span } from "../core/term.ts";
import type { Value } from "../run/value.ts";
import type { Expr } from "../syntax/tree.ts";
import { type Constants, constantOf } from "./lower-term.ts";

/** A place where the checker has met a literal of the text, and the constant that it has become. */
type Use = {
  readonly position: number;
  readonly wanted: BaseWanted;
  readonly isNegated: boolean;
  readonly type: Literal["type"];
  readonly code: { readonly op: "const"; value: Value };
};

type Entry<T> = {
  readonly value: T;
  readonly letters: number;
  readonly uses: readonly Use[];
  /** By position: the text that a literal must have, or undefined if any will do. */
  readonly fixed: readonly (string | undefined)[];
};

export type Forms<T> = { readonly entries: Map<string, Entry<T>>; letters: number };

/** The means to compile a text for all texts of its form. */
export type Learning = {
  /** Runs the checker on a source in which the text begins at `offset`. */
  readonly check: <C>(offset: number, run: () => C) => C;
  /** For lowering what was checked. */
  readonly constants: Constants;
};

export type Compiled<T> = {
  readonly value: T;
  /** True if the value was made by `Learning` alone. Otherwise, as for a refusal, it serves only the same text. */
  readonly isOfForm: boolean;
  /** Letters of source beyond the text of which the value holds a compiled copy. */
  readonly letters?: number;
};

/** An entry takes some 50 bytes for each letter. */
const lettersMax = 1_000_000;
/** Shorter ones count as this much, so there are at most 250 entries. */
const lettersMin = 4000;
/** Texts with more are lists of data, whose form hardly comes again. */
const literalsMax = 256;

export function createForms<T>(): Forms<T> {
  return { entries: new Map(), letters: 0 };
}

/**
 * The compiled text, valid until the next call. `scope` is one line that names all else on which compiling depends, and `rules` are those
 * under which the text is parsed.
 */
export function compileByForm<T>(
  forms: Forms<T>,
  { scope, text, rules }: { readonly scope: string; readonly text: string; readonly rules: number },
  compile: (learning: Learning) => Compiled<T>,
): T {
  const split = splitLiterals(text, literalsMax);
  const literals = split?.literals ?? [];
  const formKey = split && `form ${scope}\n${split.form}`;
  const ofForm = formKey === undefined ? undefined : forms.entries.get(formKey);
  if (ofForm !== undefined && underRules(rules, () => setConstants(ofForm, literals))) return ofForm.value;
  const textKey = `text ${scope}\n${text}`;
  const ofText = forms.entries.get(textKey);
  if (ofText !== undefined) return ofText.value;
  const { learning, uses, fixed } = startLearning(literals);
  const { value, isOfForm, letters = 0 } = compile(learning);
  const entry = { value, letters: Math.max(lettersMin, letters + text.length), uses, fixed: fixed() };
  addEntry(forms, (isOfForm ? formKey : undefined) ?? textKey, entry);
  return value;
}

function addEntry<T>(forms: Forms<T>, key: string, entry: Entry<T>): void {
  const { entries } = forms;
  forms.letters += entry.letters - (entries.get(key)?.letters ?? 0);
  entries.delete(key);
  entries.set(key, entry);
  for (const [oldest, { letters }] of entries) {
    if (forms.letters <= lettersMax) break;
    forms.letters -= letters;
    entries.delete(oldest);
  }
}

function startLearning(tokens: readonly LiteralToken[]): {
  readonly learning: Learning;
  readonly uses: readonly Use[];
  readonly fixed: () => Entry<unknown>["fixed"];
} {
  const uses: Use[] = [];
  const constants = new Map<Literal, Use["code"]>();
  const read = new Set<number>();
  const watch = (offset: number, expr: Expr, wanted: BaseWanted, literal: Literal): Literal => {
    // The span may include a sign and parentheses.
    const position = tokens.findIndex(({ span }) => contains(expr.span, span.start + offset));
    if (position < 0) return literal;
    const code = { op: "const" as const, value: constantOf(literal) };
    uses.push({ position, wanted, isNegated: expr.kind === "unary", type: literal.type, code });
    const watched = new Proxy(literal, {
      get: (target, name) => {
        if (name !== "type") read.add(position);
        return Reflect.get(target, name);
      },
    });
    constants.set(watched, code);
    return watched;
  };
  const check: Learning["check"] = (offset, run) => observingLiterals((...met) => watch(offset, ...met), run);
  const fixed = (): Entry<unknown>["fixed"] => {
    const met = new Set(uses.map(({ position }) => position));
    return tokens.map(({ text }, position) => (met.has(position) && !read.has(position) ? undefined : text));
  };
  return { learning: { check, constants }, uses, fixed };
}

function contains({ start, end }: Span, offset: number): boolean {
  return start <= offset && offset < end;
}

/** False if the checker might treat these literals differently. */
function setConstants({ uses, fixed }: Entry<unknown>, tokens: readonly LiteralToken[]): boolean {
  if (fixed.some((text, position) => text !== undefined && text !== tokens[position]?.text)) return false;
  for (const { position, wanted, isNegated, type, code } of uses) {
    const token = tokens[position];
    const expr = token && exprOf(token);
    const literal =
      expr && literalOf(isNegated ? { kind: "unary", operator: "-", of: expr, span: expr.span } : expr, wanted);
    if (literal?.type !== type) return false;
    code.value = constantOf(literal);
  }
  return true;
}

/** Undefined for a literal that the parser refuses, such as `1%0`. */
function exprOf({ kind, text, span }: LiteralToken): Expr | undefined {
  try {
    return readLiteralToken(startCursor([{ kind, text, span, starts: false, column: 0 }]));
  } catch (error) {
    if (error instanceof Unreadable) return undefined;
    throw error;
  }
}
