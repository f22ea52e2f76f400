/** Splits a text into tokens. Characters that start none are reported and left out. */
import { checkerRules } from "../../core/checker-rules.ts";
import type { Span } from "../../core/term.ts";
import type { Diagnostic } from "../report.ts";
import { adviceFor } from "./advice.ts";

export type Token = {
  readonly kind: "word" | "number" | "text" | "bytes" | "time" | "symbol" | "end";
  readonly text: string;
  readonly span: Span;
  /** True for the first token of a line. */
  readonly starts: boolean;
  /** The column of its first character, from 0. */
  readonly column: number;
};

/** Each with the first rules that have it, unless all do. */
const shapes: readonly (readonly [kind: Token["kind"] | "skip", shape: RegExp, since?: number])[] = [
  ["skip", /[ \t\r\n]+|--[^\n]*/y],
  ["time", /\d{4}-\d\d-\d\dT\d\d:\d\dZ/y],
  ["time", /\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(?:\.\d{1,3})?Z/y, 4],
  ["bytes", /0x"(?:[0-9a-f]{2})*"/y],
  ["number", /\d[\d_]*(?:%\d[\d_]*|\.\d[\d_]*)?/y],
  ["word", /[A-Za-z_][A-Za-z0-9_]*/y],
  ["text", /"(?:[^"\\\n]|\\["\\nt])*"/y],
  ["symbol", /\.\.|=>|->|==|!=|<=|>=|&&|\|\||\+\+|[-+*/<>=!(){}[\],:.|#]/y],
];

/** The characters with which each shape can begin. */
const startsOf: Readonly<Record<string, RegExp>> = {
  skip: /[-\s]/,
  time: /\d/,
  bytes: /0/,
  number: /\d/,
  word: /[A-Za-z_]/,
  text: /"/,
  symbol: /[^\w\s"]/,
};
/** By the code of a token's first character: the shapes that are worth trying. All begin in ASCII. */
const shapesByStart = Array.from({ length: 128 }, (_, code) =>
  shapes.filter(([kind]) => startsOf[kind]?.test(String.fromCharCode(code)) ?? true),
);

/**
 * Characters that make a text look different from what it is: line ends that are none here, which make a comment look like code,
 * direction marks, and control characters of terminals.
 */
// biome-ignore lint/suspicious/noControlCharactersInRegex: these are the characters to find.
const deceiving = /\r(?!\n)|[\x01-\x08\v\f\x0e-\x1f\x7f-\x9f\u2028-\u202e\u2066-\u2069]/;

const sourceUnitsMax = 1024 * 1024;
const mistakesMax = 100;
/** From rules 3 on, also for the path of a module. An outcome repeats names for each of its rows, and has to fit into a frame. */
export const nameLettersMax = 128;

/** No diagnostic unless the name is too long. */
export function refuseLongName(name: string, span: Span): readonly Diagnostic[] {
  if (name.length <= nameLettersMax || checkerRules() < 3) return [];
  const message = `a name has at most ${nameLettersMax} letters, and this one has ${name.length}`;
  return [{ code: "syntax", message, span, related: [] }];
}

/** Returns no tokens if the text is too long or not well formed. */
export function readTokens(source: string): {
  readonly tokens: readonly Token[];
  readonly wrong: readonly Diagnostic[];
} {
  if (source.length > sourceUnitsMax || !source.isWellFormed()) {
    const message = "a module is well-formed Unicode of at most 1 MiB";
    return { tokens: [], wrong: [{ code: "syntax", message, span: { start: 0, end: 0 }, related: [] }] };
  }
  const hidden = source.search(deceiving);
  if (hidden >= 0) {
    const message = "this character is not seen, and makes the text look other than it is";
    return { tokens: [], wrong: [{ code: "syntax", message, span: { start: hidden, end: hidden + 1 }, related: [] }] };
  }
  const tokens: Token[] = [];
  const wrong: Diagnostic[] = [];
  let starts = true;
  let lineStart = 0;
  for (let at = 0; at < source.length;) {
    const found = match(source, at);
    if (found === null) {
      const character = String.fromCodePoint(source.codePointAt(at) ?? 0);
      const span = { start: at, end: at + character.length };
      const hint = adviceFor(character);
      wrong.push({
        code: "syntax",
        message: "this character begins nothing",
        span,
        ...(hint && { hint }),
        related: [],
      });
      if (wrong.length >= mistakesMax) break;
      // The rest of the line after a lone quote was meant as a string.
      const line = source.indexOf("\n", at);
      at = character !== '"' ? span.end : line < 0 ? source.length : line;
      continue;
    }
    const [kind, text] = found;
    const span = { start: at, end: at + text.length };
    at = span.end;
    if (kind === "skip") {
      const lastEnd = text.lastIndexOf("\n");
      starts ||= lastEnd >= 0;
      if (lastEnd >= 0) lineStart = span.start + lastEnd + 1;
      continue;
    }
    if (kind === "word" && text.length > nameLettersMax) wrong.push(...refuseLongName(text, span));
    tokens.push({ kind, text, span, starts, column: span.start - lineStart });
    starts = false;
  }
  tokens.push({ kind: "end", text: "", span: { start: source.length, end: source.length }, starts: true, column: 0 });
  return { tokens, wrong };
}

function match(source: string, at: number): readonly [Token["kind"] | "skip", string] | null {
  for (const [kind, shape, since = 1] of shapesByStart[source.charCodeAt(at)] ?? []) {
    if (checkerRules() < since) continue;
    shape.lastIndex = at;
    if (shape.test(source)) return [kind, source.slice(at, shape.lastIndex)];
  }
  return null;
}

export type LiteralToken = Pick<Token, "kind" | "text" | "span">;

/** In a form, a literal is marked by the character with its shape's position here, from 1 on. These characters are `deceiving`. */
const literalShapes = shapes.flatMap(([kind, shape]) =>
  kind === "skip" || kind === "word" || kind === "symbol" ? [] : [{ kind, shape }],
);
/** Skips words, comments, and all other characters that begin no literal. */
const toNextLiteral = /(?:[A-Za-z_]\w*|--[^\n]*|[^\d"])*/y;
/** Longer texts are not split, which also bounds the stack of `toNextLiteral`. */
const splitLettersMax = 64 * 1024;

/**
 * The literals of a text, and the text with a mark in the place of each. Texts with the same form have the same other tokens. Undefined if
 * the text has more than `countMax` literals, or certainly is no source.
 */
export function splitLiterals(
  source: string,
  countMax: number,
): { readonly form: string; readonly literals: readonly LiteralToken[] } | undefined {
  if (source.length > splitLettersMax || !source.isWellFormed() || deceiving.test(source)) return undefined;
  const literals: LiteralToken[] = [];
  let form = "";
  for (let at = 0; literals.length <= countMax;) {
    toNextLiteral.lastIndex = at;
    toNextLiteral.test(source);
    const start = toNextLiteral.lastIndex;
    form += source.slice(at, start);
    if (start === source.length) return { form, literals };
    const position = literalShapes.findIndex(({ shape }) => {
      shape.lastIndex = start;
      return shape.test(source);
    });
    const found = literalShapes[position];
    if (found === undefined) return undefined;
    at = found.shape.lastIndex;
    literals.push({ kind: found.kind, text: source.slice(start, at), span: { start, end: at } });
    form += String.fromCharCode(1 + position);
  }
  return undefined;
}
