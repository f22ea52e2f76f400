/** Parses declarations. After an error, parsing continues at the next statement, or at the next declaration if the head is wrong. */

import { checkerRules } from "../../core/checker-rules.ts";
import type { ConstructorNode, Declaration, Expr, Module, Name, Param, TestStep, Use } from "../../syntax/tree.ts";
import type { Diagnostic } from "../report.ts";
import {
  type Cursor,
  endOf,
  expect,
  is,
  next,
  peek,
  readList,
  readName,
  refuse,
  refuseLater,
  startCursor,
  take,
  Unreadable,
} from "./cursor.ts";
import { readBody, readExpr, readFields } from "./expressions.ts";
import { readText } from "./literals.ts";
import { atEnd, declarationWords, readOrSkip, skipBlock } from "./recover.ts";
import { readTokens, refuseLongName } from "./tokens.ts";

export type Parsed = {
  readonly tree: Module;
  readonly diagnostics: readonly Diagnostic[];
  /** Empty before rules 6. These leave the tree whole. */
  readonly misleading: readonly Diagnostic[];
  /** Misleading lines that all rules accept. */
  readonly secondLines: readonly Diagnostic[];
};

export function parseModule(source: string): Parsed {
  const { tokens, wrong } = readTokens(source);
  const nowhere = { start: 0, end: 0 };
  const empty: Module = {
    path: { name: "", span: nowhere },
    follows: null,
    authority: null,
    uses: [],
    declarations: [],
    span: nowhere,
  };
  if (tokens.length === 0) return { tree: empty, diagnostics: wrong, misleading: [], secondLines: [] };
  const cursor = startCursor(tokens);
  const read = <T>(part: () => T): T | null => {
    try {
      cursor.depth = 0;
      return part();
    } catch (error) {
      if (!(error instanceof Unreadable)) throw error;
      while (!atEnd(cursor)) next(cursor);
      return null;
    }
  };
  const head = read(() => {
    expect(cursor, "module");
    const path = readPath(cursor);
    if (path.name.includes("/")) cursor.found.push(...refuseLongName(path.name, path.span));
    const follows = checkerRules() >= 7 ? readPin(cursor) : null;
    return { path, follows, authority: take(cursor, "upgrade") && expect(cursor, "by") ? readExpr(cursor) : null };
  });
  const uses: Use[] = [];
  const declarations: Declaration[] = [];
  while (peek(cursor).kind !== "end") {
    read(() => {
      if (is(cursor, "use")) uses.push(readUse(cursor));
      else declarations.push(readDeclaration(cursor));
      if (peek(cursor).kind !== "end" && !peek(cursor).starts) refuse(cursor, "a new line");
    });
  }
  const tree = { ...empty, ...head, uses, declarations, span: { start: 0, end: source.length } };
  return {
    tree,
    diagnostics: together(source, wrong, cursor.found),
    misleading: cursor.misleading,
    secondLines: cursor.secondLines,
  };
}

/** Sorts diagnostics by position, without those that follow from a wrong character on the same line. */
function together(source: string, wrong: readonly Diagnostic[], found: readonly Diagnostic[]): readonly Diagnostic[] {
  if (wrong.length === 0) return found;
  const lineOf = (one: Diagnostic): number => source.lastIndexOf("\n", one.span.start - 1);
  const lines = new Set(wrong.map(lineOf));
  const own = found.filter((one) => !lines.has(lineOf(one)));
  return [...wrong, ...own].toSorted((x, y) => x.span.start - y.span.start);
}

function readPath(cursor: Cursor): Name {
  const first = readName(cursor);
  let { name } = first;
  while (take(cursor, "/")) name += `/${readName(cursor).name}`;
  return { name, span: { start: first.span.start, end: endOf(cursor) } };
}

function readPin(cursor: Cursor): Name | null {
  if (!take(cursor, "#")) return null;
  const { text, span } = next(cursor);
  return { name: text.replaceAll('"', ""), span };
}

function readUse(cursor: Cursor): Use {
  const { start } = next(cursor).span;
  const path = readPath(cursor);
  const hash = readPin(cursor);
  const names = take(cursor, "(") ? readList(cursor, ")", () => readName(cursor)) : null;
  const alias = take(cursor, "as") ? readName(cursor) : null;
  return { path, hash, names, alias, span: { start, end: endOf(cursor) } };
}

function readDeclaration(cursor: Cursor): Declaration {
  const { start } = peek(cursor).span;
  const isPublic = take(cursor, "pub");
  const word = peek(cursor).text;
  const finish = <T extends object>(node: T) => ({ ...node, isPublic, span: { start, end: endOf(cursor) } });
  if (!declarationWords.has(word)) refuse(cursor, "a declaration");
  next(cursor);
  if (word === "rec") expect(cursor, "fn");
  switch (word) {
    case "data":
    case "asset":
      return finish(readData(cursor, word === "asset"));
    case "table": {
      const name = readName(cursor);
      expect(cursor, ":");
      const keys = atNamedParams(cursor) && take(cursor, "(") ? readParams(cursor, ")") : readKey(cursor);
      expect(cursor, "=>");
      return finish({ kind: "table", name, keys, value: readExpr(cursor) });
    }
    case "event": {
      const name = readName(cursor);
      expect(cursor, "{");
      return finish({ kind: "event", name, fields: readParams(cursor, "}") });
    }
    case "fn":
    case "rec":
    case "proc":
      return finish(readFunction(cursor, word === "rec" ? "rec fn" : word));
    case "command": {
      const name = readName(cursor);
      expect(cursor, "(");
      const params = readParams(cursor, ")");
      const signer = take(cursor, "signed") && expect(cursor, "by") ? readExpr(cursor) : null;
      if (signer !== null && is(cursor, ","))
        refuse(
          cursor,
          "`=`",
          "name one signer here, and get each other one's evidence with `evidence(p) else NotSigned`",
        );
      expect(cursor, "=");
      return finish({ kind: "command", name, params, signer, body: readBody(cursor) });
    }
    case "law": {
      const name = readName(cursor);
      expect(cursor, "(");
      const params = readParams(cursor, ")");
      expect(cursor, "=");
      return finish({ kind: "law", name, params, body: readBody(cursor) });
    }
    case "migrate": {
      expect(cursor, "table");
      const name = readName(cursor);
      expect(cursor, "(");
      const [param] = readParams(cursor, ")");
      if (param === undefined) return refuse(cursor, "one parameter");
      expect(cursor, "=");
      return finish({ kind: "migrate", name, param, body: readBody(cursor) });
    }
    case "test":
      return finish(readTest(cursor));
    case "interface":
      try {
        return refuseLater(cursor, "interfaces", "name the module with `use`, or take a function as an argument");
      } finally {
        // Skip its content, which looks like declarations.
        skipBlock(cursor);
      }
    default:
      return refuse(cursor, "a declaration");
  }
}

/** A declaration without the fields that all declarations share. */
type Bare<Kind extends Declaration["kind"]> = Omit<Extract<Declaration, { kind: Kind }>, "isPublic" | "span">;

function readData(cursor: Cursor, isAsset: boolean): Bare<"data"> {
  const name = readName(cursor);
  const params = take(cursor, "(") ? readParams(cursor, ")") : [];
  const isOnce = isAsset && checkerRules() >= 3 && take(cursor, "once");
  const isIndexed = is(cursor, ":") || is(cursor, "where");
  if (isIndexed) refuseLater(cursor, "indexed data", "use a field for the index, and `require` where it matters");
  expect(cursor, "=");
  const constructors = [readConstructor(cursor)];
  while (take(cursor, "|")) constructors.push(readConstructor(cursor));
  return { kind: "data", name, isAsset, isOnce, params, index: null, constructors };
}

function readFunction(cursor: Cursor, form: Bare<"function">["form"]): Bare<"function"> {
  const name = readName(cursor);
  const inferred = take(cursor, "{") ? readParams(cursor, "}") : [];
  expect(cursor, "(");
  const params = readParams(cursor, ")");
  expect(cursor, "->");
  const result = readExpr(cursor);
  const reads = take(cursor, "reads") ? readNames(cursor) : [];
  const writes = take(cursor, "writes") ? readNames(cursor) : [];
  expect(cursor, "=");
  return { kind: "function", form, name, inferred, params, result, reads, writes, body: readBody(cursor) };
}

function readTest(cursor: Cursor): Bare<"test"> {
  const { text, span } = next(cursor);
  const hasFrom = checkerRules() >= 3 && take(cursor, "from");
  if (hasFrom && peek(cursor).kind !== "text") refuse(cursor, "the file of the version before, in quotes");
  const from = hasFrom ? readText(next(cursor).text) : null;
  expect(cursor, "{");
  const steps: TestStep[] = [];
  while (!is(cursor, "}") && !atEnd(cursor)) {
    const step = readOrSkip(cursor, () => readStep(cursor));
    if (step !== null) steps.push(step);
  }
  expect(cursor, "}");
  return { kind: "test", name: { name: text.slice(1, -1), span }, from, steps };
}

function readStep(cursor: Cursor): TestStep {
  const { start } = peek(cursor).span;
  const here = () => ({ start, end: endOf(cursor) });
  if (take(cursor, "let")) {
    const name = readName(cursor);
    expect(cursor, "=");
    return { kind: "let", name, value: readExpr(cursor), span: here() };
  }
  if (take(cursor, "check")) return { kind: "check", condition: readExpr(cursor), span: here() };
  const takeNew = (word: string): boolean => checkerRules() >= 3 && take(cursor, word);
  if (takeNew("invariant")) return { kind: "invariant", ...readInvariant(cursor), span: here() };
  if (takeNew("expect")) {
    expect(cursor, "event");
    const first = readName(cursor);
    const names = take(cursor, ".") ? { module: first, name: readName(cursor) } : { module: null, name: first };
    return { kind: "event", ...names, fields: take(cursor, "{") ? readFields(cursor) : [], span: here() };
  }
  const signers: Expr[] = [];
  if (take(cursor, "as")) {
    do signers.push(readExpr(cursor));
    while (take(cursor, ","));
  }
  if (takeNew("upgrade")) {
    expect(cursor, "expect");
    const fault = take(cursor, "fault") ? readName(cursor).name : null;
    if (fault === null) expect(cursor, "ok");
    return { kind: "upgrade", signers, fault, span: here() };
  }
  const time = take(cursor, "at") ? readExpr(cursor) : null;
  expect(cursor, "call");
  const call = readExpr(cursor);
  expect(cursor, "expect");
  if (take(cursor, "fault"))
    return { kind: "call", signers, time, call, expect: { kind: "fault", name: readName(cursor) }, span: here() };
  expect(cursor, "ok");
  const value = peek(cursor).starts ? null : readExpr(cursor);
  return { kind: "call", signers, time, call, expect: { kind: "ok", value }, span: here() };
}

function readInvariant(cursor: Cursor): { readonly condition: Expr; readonly befores: readonly Expr[] } {
  const befores: Expr[] = [];
  cursor.befores = befores;
  try {
    return { condition: readExpr(cursor), befores };
  } finally {
    cursor.befores = undefined;
  }
}

/** A type in front of `=>`. In parentheses it would otherwise be parsed as a function. */
function readKey(cursor: Cursor): Expr {
  const { start } = peek(cursor).span;
  if (!take(cursor, "(")) return readExpr(cursor);
  const items = readList(cursor, ")", () => readExpr(cursor));
  const span = { start, end: endOf(cursor) };
  const [only, another] = items;
  return only !== undefined && another === undefined ? { ...only, span } : { kind: "tuple", items, span };
}

/** True for `(u : Unit, …)`, false for a type in parentheses. */
function atNamedParams(cursor: Cursor): boolean {
  if (!is(cursor, "(")) return false;
  let ahead = 1;
  while (peek(cursor, ahead).kind === "word" && is(cursor, ",", ahead + 1)) ahead += 2;
  return peek(cursor, ahead).kind === "word" && is(cursor, ":", ahead + 1);
}

/** Groups such as `a, b : T`, up to `end`. */
function readParams(cursor: Cursor, end: string): readonly Param[] {
  return readList(cursor, end, () => {
    if (peek(cursor).text === "0")
      refuseLater(cursor, "erased parameters and proofs", "leave out the `0`; ask with `require condition else Fault`");
    const names = [readName(cursor)];
    while (take(cursor, ",")) names.push(readName(cursor));
    expect(cursor, ":");
    const type = readExpr(cursor);
    return names.map(
      (name): Param => ({ name, erased: false, type, span: { start: name.span.start, end: type.span.end } }),
    );
  }).flat();
}

function readConstructor(cursor: Cursor): ConstructorNode {
  const isPrivate = take(cursor, "private");
  const name = readName(cursor);
  let fields: readonly Param[] = [];
  if (!peek(cursor).starts && take(cursor, "{")) fields = readParams(cursor, "}");
  else if (!peek(cursor).starts && take(cursor, "(")) {
    fields = readList(cursor, ")", () => readExpr(cursor)).map((type) => ({
      name: null,
      erased: false,
      type,
      span: type.span,
    }));
  }
  return { name, isPrivate, fields, span: { start: name.span.start, end: endOf(cursor) } };
}

function readNames(cursor: Cursor): readonly Name[] {
  const names = [readName(cursor)];
  while (take(cursor, ",")) names.push(readName(cursor));
  return names;
}
