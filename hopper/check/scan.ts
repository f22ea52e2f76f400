/** Checks `scan`, and finds the parts of a key that decide its order (run/scan.ts). */
import { boundWalk, extraStep } from "../core/budget.ts";
import type { Named } from "../core/module.ts";
import type { Term } from "../core/term.ts";
import {
  base,
  holdsAnywhere,
  isOpen,
  listOf,
  maybeData,
  resolve,
  showType,
  substitute,
  type Type,
  wrong,
} from "../core/type.ts";
import type { KeyPart } from "../ir/ir.ts";
import type { Expr } from "../syntax/tree.ts";
import { type Body, check, expectType, type Typed } from "./body.ts";
import { justTerm, maybeOf, nothingTerm } from "./maybe.ts";
import { checkNamed, open } from "./named.ts";
import { observer } from "./observer.ts";
import { columnsOf, done, findImportedTable, findTable } from "./table.ts";

type ScanNode = Extract<Expr, { kind: "scan" }>;

const refused: Typed = { term: done.term, type: wrong };
/** Each part is a level of recursion while the scan runs. */
const partsMax = 32;

export function inferScan(body: Body, expr: ScanNode): Typed {
  const { span, isDown } = expr;
  const found =
    expr.module === undefined ? findTable(body, "scan", expr.table, span) : findImportedTable(body, expr, expr.module);
  if (found === null) return refused;
  const { table, index, ...home } = found;
  const columns = columnsOf(table);
  if (expr.prefix.length > columns.length) {
    const message = `the prefix has ${expr.prefix.length} columns, and \`${table.name}\` only ${columns.length}`;
    body.report.error("wrong-count", span, message, { expected: showType(table.key) });
    return refused;
  }
  const { types, holes } = open(body, columns, []);
  const prefix = expr.prefix.map((each, i) => checkNamed(body, each, types[i] ?? wrong, holes[i]));
  const key: Type = columns.length === 1 ? (types[0] ?? wrong) : { kind: "tuple", items: types };
  if (isOpen(key)) {
    const message = `a column of \`${table.name}\` names another one in its type, which therefore has to be in the prefix`;
    body.report.error("bad-scan", span, message);
    return refused;
  }
  const parts = keyPartsOf(body, expr, columns);
  const after = expr.after === null ? nothingTerm : checkAfter(body, expr.after, key);
  const limit = check(body, expr.limit, base("Nat"));
  const order = { isDown, columns: columns.length, parts };
  return { term: { kind: "scan", ...home, table: index, prefix, after, limit, order, span }, type: listOf(key) };
}

/** A whole key, or a Maybe of one, so that one command serves the first page and all later ones. */
function checkAfter(body: Body, expr: Expr, key: Type): Term {
  const isJust = expr.kind === "call" && expr.to.kind === "name" && expr.to.name === "Just";
  const { term, type } = body.infer(body, expr, isJust && !isMaybe(key) ? maybeOf(key) : key);
  const isOptional = isMaybe(type) && !isMaybe(key);
  const want = isOptional ? maybeOf(key) : key;
  expectType(body, expr.span, want, type);
  observer()?.converted(body, term, type, want);
  return isOptional ? term : justTerm(term);
}

function isMaybe(type: Type): boolean {
  const seen = resolve(type);
  return seen.kind === "data" && seen.data === maybeData;
}

/** Reports columns after the prefix whose numbers a scan could not visit in their order. */
function keyPartsOf({ report }: Body, { prefix, span }: ScanNode, columns: readonly Named[]): readonly KeyPart[] {
  const parts: KeyPart[] = columns.length === 1 ? [] : [columns.length];
  for (const [i, { name, type }] of columns.entries()) {
    const [unordered] = addParts(parts, type, 0);
    if (unordered === undefined || i < prefix.length) continue;
    const hint = holdsAnywhere(unordered, isRat)
      ? "count in whole units, such as cents, or name the column in the prefix"
      : "an Int, Time or Duration has to be a column, or a field of a tuple or a record";
    report.error("bad-scan", span, `a scan cannot order \`${name}\` by its ${showType(unordered)}`, { hint });
  }
  const count = parts.lastIndexOf("signed") + 1;
  if (count > partsMax)
    report.error("bad-scan", span, `a scanned key has at most ${partsMax} parts up to its last Int, Time or Duration`);
  return parts.slice(0, count);
}

/** Adds the parts of a type. Returns those that hold numbers and have no order. */
function addParts(parts: KeyPart[], type: Type, depth: number): readonly Type[] {
  boundWalk(depth);
  extraStep(4);
  const seen = resolve(type);
  const needsOrder = holdsAnywhere(seen, (one) => isSigned(one) || isRat(one));
  const fields = needsOrder ? fieldsOf(seen) : undefined;
  parts.push(fields?.length ?? (isSigned(seen) ? "signed" : "other"));
  if (fields !== undefined) return fields.flatMap((field) => addParts(parts, field, depth + 1));
  return needsOrder && !isSigned(seen) ? [seen] : [];
}

/** Undefined unless the type is a tuple, or has one constructor. */
function fieldsOf(type: Type): readonly Type[] | undefined {
  if (type.kind === "tuple") return type.items;
  if (type.kind !== "data" || type.data.constructors.length !== 1) return undefined;
  return type.data.constructors[0]?.fields.map((field) => substitute(field.type, type.args));
}

function isSigned(type: Type): boolean {
  return type.kind === "base" && (type.name === "Int" || type.name === "Time" || type.name === "Duration");
}

function isRat(type: Type): boolean {
  return type.kind === "base" && type.name === "Rat";
}
