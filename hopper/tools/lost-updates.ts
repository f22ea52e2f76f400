/** Finds each `let` that looks like an assignment to a name outside its block, such as `let total = total + x` in a loop. */
import type { Diagnostic } from "../check/report.ts";
import type { Binder, Expr, FieldNode, Module, Name, Span, Statement } from "../syntax/tree.ts";

type Local = Name & {
  /** The expression in which the name is visible. */
  readonly home: Expr;
  readonly earlier: Local | undefined;
  /** The offset of its last use so far; -1 without one. */
  usedAt: number;
};

/** A `let` that hides a name from outside its block. */
type Hiding = {
  readonly inner: Local;
  readonly outer: Local;
  /** Whether each round of a loop computes it from the same outer value. */
  readonly isRepeated: boolean;
  readonly statement: Span | undefined;
};

type Scope = {
  readonly hidings: Hiding[];
  readonly last?: Local | undefined;
  /** The innermost loop, and the innermost statement whose value nothing takes. */
  readonly loop?: Span;
  readonly statement?: Span;
};

/** The module has passed the checker, which bounds its depth. */
export function findLostUpdates({ declarations }: Module): readonly Diagnostic[] {
  const hidings: Hiding[] = [];
  for (const declaration of declarations) {
    if (!("body" in declaration)) continue;
    const params = "param" in declaration ? [declaration.param] : declaration.params;
    visitWith(
      { hidings },
      params.map(({ name }) => name).filter((name) => name !== null),
      declaration.body,
    );
  }
  return hidings.filter(isLost).map(({ inner: { name, span }, outer }) => ({
    code: "lost-update",
    message: `this \`let\` does not change the \`${name}\` outside its block`,
    span,
    hint: `use the block's value, as in \`let ${name} = for x in xs, ${name} = ${name} { … }\` or \`let ${name} = if c then … else ${name}\`, or choose another name`,
    related: [{ span: outer.span, message: "this keeps its value" }],
  }));
}

function isLost({ inner, outer, isRepeated, statement }: Hiding): boolean {
  const isReadAfterwards = statement !== undefined && outer.usedAt >= statement.end;
  return inner.usedAt < 0 || isRepeated || isReadAfterwards;
}

function localOf({ last }: Scope, name: string): Local | undefined {
  let local = last;
  while (local !== undefined && local.name !== name) local = local.earlier;
  return local;
}

function visitWith(scope: Scope, binders: readonly Binder[], home: Expr): void {
  let { last } = scope;
  for (const name of binders.flatMap(namesOf)) last = { ...name, home, earlier: last, usedAt: -1 };
  visit({ ...scope, last }, home);
}

function visit(scope: Scope, expr: Expr): void {
  for (const part of partsOf(expr)) if (part) visit(scope, part);
  if (expr.kind === "name") {
    const local = localOf(scope, expr.name);
    if (local !== undefined) local.usedAt = Math.max(local.usedAt, expr.span.start);
  } else if (expr.kind === "block") visitBlock(scope, expr);
  else if (expr.kind === "lambda") visitWith(scope, expr.params, expr.body);
  else if (expr.kind === "match") for (const { patterns, body } of expr.cases) visitWith(scope, patterns, body);
  else if (expr.kind === "for") {
    const binders = expr.accumulator === null ? [expr.item] : [expr.item, expr.accumulator.binder];
    if (expr.condition !== null) visitWith(scope, binders, expr.condition);
    visitWith({ ...scope, loop: expr.span }, binders, expr.body);
  }
}

function visitBlock(outside: Scope, block: Extract<Expr, { kind: "block" }>): void {
  let scope = outside;
  for (const statement of block.statements) {
    const within = statement.kind === "do" ? { ...scope, statement: statement.span } : scope;
    for (const part of partsOfStatement(statement)) if (part) visit(within, part);
    for (const name of statement.kind === "let" ? namesOf(statement.pattern) : []) {
      const outer = localOf(scope, name.name);
      const inner: Local = { ...name, home: block, earlier: scope.last, usedAt: -1 };
      scope = { ...scope, last: inner };
      if (outer === undefined || outer.home === block) continue;
      const isRepeated = outer.usedAt > statement.span.start && outer.span.start < (scope.loop?.start ?? 0);
      scope.hidings.push({ inner, outer, isRepeated, statement: scope.statement });
    }
  }
  if (block.result !== null) visit(scope, block.result);
}

/** Leaves out constructors, and names that are marked as unused. */
function namesOf(binder: Binder): readonly Name[] {
  if ("name" in binder) return /^[a-z]/.test(binder.name) ? [binder] : [];
  switch (binder.kind) {
    case "tuple":
      return binder.items.flatMap(namesOf);
    case "list":
      return (binder.rest === null ? binder.items : [...binder.items, binder.rest]).flatMap(namesOf);
    case "construct":
      return binder.args.flatMap(namesOf);
    case "record":
      return binder.fields.flatMap(({ name, pattern }) => namesOf(pattern ?? name));
    case "either":
      return binder.alternatives.slice(0, 1).flatMap(namesOf);
    default:
      return [];
  }
}

type Parts = readonly (Expr | null | undefined)[];

/** The parts that see the same names as the expression does. */
function partsOf(expr: Expr): Parts {
  switch (expr.kind) {
    case "field":
    case "unary":
    case "else":
      return [expr.of];
    case "call":
      return [expr.to, ...expr.args];
    case "record":
      return [expr.old, ...expr.fields.map(valueOfField)];
    case "tuple":
    case "list":
      return expr.items;
    case "binary":
      return [expr.left, expr.right];
    case "arrow":
      return [...expr.params, expr.result];
    case "match":
      return expr.on;
    case "if":
      return [expr.condition, expr.yes, expr.no];
    case "for":
      return [expr.list, expr.accumulator?.start];
    case "take":
    case "get":
    case "find":
      return [...expr.key, expr.absent?.kind === "or" ? expr.absent.value : null];
    case "scan":
      return [...expr.prefix, expr.after, expr.limit];
    case "or":
      return [expr.of, expr.instead];
    default:
      return [];
  }
}

function partsOfStatement(statement: Statement): Parts {
  switch (statement.kind) {
    case "let":
      return [statement.type, statement.value];
    case "require":
      return [statement.condition];
    case "put":
      return [...statement.key, statement.value];
    case "emit":
      return statement.fields.map(valueOfField);
    case "moves":
      return [statement.unit, ...statement.changes.flatMap(({ account, amount }) => [account, amount])];
    case "do":
      return [statement.value];
  }
}

function valueOfField({ name, value }: FieldNode): Expr {
  return value ?? { kind: "name", ...name };
}
