/** Checks tables, events and `moves`: the effects of procs and commands. */
import { extraItems, extraStep } from "../core/budget.ts";
import { checkerRules } from "../core/checker-rules.ts";
import { dataKind, mayCopy } from "../core/kind.ts";
import type { Named, Table } from "../core/module.ts";
import type { Ref, Span, Term } from "../core/term.ts";
import { base, kindOf, resolve, showType, substitute, type Type, unit, wrong } from "../core/type.ts";
import { partOf } from "../core/value.ts";
import type { Access, Expr, Name, Statement } from "../syntax/tree.ts";
import { actElsewhere, type Body, branches, check, expectType, type Typed } from "./body.ts";
import { checkFields } from "./call.ts";
import { nothingTerm } from "./maybe.ts";
import { checkNamed, namesFrom, open } from "./named.ts";
import { nearest } from "./names.ts";
import { observer } from "./observer.ts";
import { unify } from "./unify.ts";
import { valueIn } from "./values.ts";

/** `field` is set if only this field of the row is read. The type is that of the row, also for `find`. */
export function inferTable(body: Body, expr: Access, field?: string): Typed {
  const row =
    expr.module === undefined
      ? findRow(body, expr.kind, expr.table, expr.key, expr.span)
      : findImportedRow(body, expr, expr.module, field);
  if (row === null) return { term: { kind: "tuple", items: [] }, type: wrong };
  if (expr.kind !== "take" && field === undefined && kindOf(row.value) !== dataKind) {
    const hint = `take the row out, or read a field: ${expr.kind} ${expr.table.name}[…].field`;
    body.report.error(
      "get-asset",
      expr.span,
      `\`${expr.kind}\` would copy ${showType(row.value)}, which cannot be copied`,
      {
        hint,
      },
    );
  }
  const { absent } = expr;
  const span = expr.span;
  const missing = (fault: string): Term => ({ kind: "fail", fault, span });
  let instead = expr.kind === "find" ? nothingTerm : missing(absent?.kind === "else" ? absent.fault.name : "Missing");
  if (absent?.kind === "or") {
    const present = row.key;
    const [term] = branches(body, [
      { span: absent.value.span, run: () => check(body, absent.value, row.value) },
      { span: expr.table.span, run: () => present },
    ]);
    if (term !== undefined) instead = term;
  }
  const home = row.module === undefined ? {} : { module: row.module };
  return { term: { kind: expr.kind, ...home, table: row.index, key: row.key, absent: instead, span }, type: row.value };
}

type Row = { readonly module?: string; readonly index: number; readonly key: Term; readonly value: Type };

function findRow(body: Body, what: string, table: Name, keys: readonly Expr[], span: Span): Row | null {
  const found = findTable(body, what, table, span);
  if (found === null) for (const key of keys) body.infer(body, key, null);
  return found && rowOf(body, found.table, found.index, keys, span);
}

/** `module` is the hash of the imported module that has the table. */
export type FoundTable = { readonly module?: string; readonly index: number; readonly table: Table };

/** `what` is the word that uses the table. */
export function findTable(body: Body, what: string, table: Name, span: Span): FoundTable | null {
  requireAct(body, span, what);
  const found = body.names.tables.get(table.name);
  if (found !== undefined) return found;
  const near = nearest(table.name, body.names.tables.keys());
  const foreign = `a balance in an imported module's table is read as \`get MODULE.${table.name}[…].amount\``;
  const hint = near === null ? `declare it with \`table\`; ${foreign}` : `did you mean ${near}?`;
  body.report.error("unknown-table", table.span, `there is no table \`${table.name}\` in this module`, { hint });
  return null;
}

function findImportedRow(body: Body, expr: Access, alias: Name, field?: string): Row | null {
  const found = findImportedTable(body, expr, alias, field);
  const row = found && rowOf(body, found.table, found.index, expr.key, expr.span);
  return row && { ...row, module: found.module };
}

export function findImportedTable(
  body: Body,
  expr: { readonly kind: string; readonly table: Name; readonly span: Span },
  alias: Name,
  field?: string,
): Required<FoundTable> | null {
  const module = body.names.modules.get(alias.name);
  const index = module?.core.tables.findIndex(({ name }) => name === expr.table.name) ?? -1;
  const table = module?.core.tables[index];
  if (module === undefined || table === undefined) {
    body.report.error("unknown-table", expr.table.span, `there is no table \`${alias.name}.${expr.table.name}\``);
    return null;
  }
  // Any other part could be a value or a function that its module keeps to itself.
  const isBalance = field === "amount" && hasAmount(table);
  if (expr.kind === "take" || (body.form !== "look" && !isBalance)) {
    const message =
      "outside of a test's `check`, only the `amount` of an asset can be read from another module's table";
    body.report.error("foreign-table", expr.span, message, { hint: `call a \`pub proc\` of ${module.path}` });
    return null;
  }
  requireAct(body, expr.span, expr.kind);
  return { module: module.hash, index, table };
}

function hasAmount({ value }: Table): boolean {
  const fields = value.kind === "data" && value.data.isAsset ? (value.data.constructors[0]?.fields ?? []) : [];
  extraStep(fields.length);
  return fields.some(({ name, type }) => name === "amount" && type.kind === "base");
}

/** False for an unknown table too. */
export function holdsAssets({ names }: Body, { module, table }: Access): boolean {
  const home = module === undefined ? names : names.modules.get(module.name)?.names;
  return !mayCopy(kindOf(home?.tables.get(table.name)?.table.value ?? wrong));
}

function rowOf(body: Body, table: Table, index: number, keys: readonly Expr[], span: Span): Row | null {
  const { key, value } = table;
  const columns = columnsOf(table);
  if (keys.length !== columns.length) {
    const [one, another] = keys;
    const whole = one && !another && checkerRules() >= 4 ? rowOfWholeKey(body, table, index, one) : null;
    if (whole !== null) return whole;
    const count = `${columns.length} key${columns.length === 1 ? "" : "s"}`;
    body.report.error("wrong-count", span, `\`${table.name}\` has ${count}, and here are ${keys.length}`, {
      expected: showType(key),
    });
    return null;
  }
  const { types, given, holes } = open(body, columns, [], value);
  const terms = keys.map((each, i) => {
    return checkNamed(body, each, types[i] ?? wrong, holes[i]);
  });
  const [only] = terms;
  return {
    index,
    key: columns.length === 1 && only !== undefined ? only : { kind: "tuple", items: terms },
    value: substitute(value, given),
  };
}

/** One tuple stands for all columns, as a scan lists them. Null if it is no tuple, or if the type of a column names another. */
function rowOfWholeKey(body: Body, table: Table, index: number, expr: Expr): Row | null {
  if (namesFrom(table.key, 0)) return null;
  const { term, type } = body.infer(body, expr, table.key);
  if (resolve(type).kind !== "tuple" && resolve(type).kind !== "wrong") return null;
  expectType(body, expr.span, table.key, type);
  observer()?.converted(body, term, type, table.key);
  const whole = valueIn(body, term, type);
  const columns = table.keyNames.map((_, i, all) => (whole === wrong ? wrong : partOf(whole, "tuple", i, all.length)));
  return { index, key: term, value: substitute(table.value, columns) };
}

export function columnsOf({ key, keyNames }: Table): readonly Named[] {
  const types = keyNames.length > 1 && key.kind === "tuple" ? key.items : [key];
  return types.map((type, i) => ({ name: keyNames[i] ?? "_", type }));
}

const reading: ReadonlySet<string> = new Set(["get", "find", "scan"]);

function requireAct(body: Body, span: Span, what: string): void {
  if (body.form === "proc" || body.form === "command" || (body.form === "look" && reading.has(what))) return;
  body.report.error("not-pure", span, `only a proc or a command may \`${what}\``, {
    hint: actElsewhere(body, "make this a proc"),
  });
}

/** Overwriting an asset would lose it, so its row must be absent. `put new` requires that for any row. */
export function checkPut(body: Body, put: Extract<Statement, { kind: "put" }>): Term {
  const row = findRow(body, "put", put.table, put.key, put.span);
  const value = row === null ? body.infer(body, put.value, null).term : check(body, put.value, row.value);
  if (row === null) return value;
  if (put.fault !== null && !put.isNew) {
    body.report.error(
      "put-else",
      put.fault.span,
      "`else` belongs to `put new`: a plain put does not ask whether there is a row",
    );
  }
  const fault = put.fault?.name ?? (put.isNew || !mayCopy(kindOf(row.value)) ? "Exists" : null);
  return { kind: "put", table: row.index, key: row.key, value, fault, span: put.span };
}

export function checkEmit(body: Body, emit: Extract<Statement, { kind: "emit" }>): Term {
  requireAct(body, emit.span, "emit");
  const found = body.names.events.get(emit.event.name);
  if (found === undefined) {
    const near = nearest(emit.event.name, body.names.events.keys());
    const details = near === null ? {} : { hint: `did you mean ${near}?` };
    body.report.error(
      "unknown-event",
      emit.event.span,
      `there is no event \`${emit.event.name}\` in this module`,
      details,
    );
    return { kind: "tuple", items: [] };
  }
  const { types, holes } = open(body, found.event.fields, []);
  const declared = found.event.fields.map(({ name }, i) => ({ name, type: types[i] ?? wrong }));
  const fields = checkFields(body, declared, emit.fields, emit.event.name, emit.span, holes);
  return { kind: "emit", event: found.index, fields, span: emit.span };
}

/** The tables that `moves` observes: keyed by (unit, account), with an asset that has an `amount : Nat`. */
export function checkMoves(body: Body, moves: Extract<Statement, { kind: "moves" }>): Term {
  requireAct(body, moves.span, "moves");
  if (body.form !== "command") body.report.error("moves-outside", moves.span, "`moves` belongs to a command");
  const of = body.infer(body, moves.unit, null);
  let account: Type | null = null;
  const changes = moves.changes.map((change) => {
    const who = body.infer(body, change.account, account);
    if (account === null) account = who.type;
    else if (!unify(account, who.type)) {
      body.report.error("wrong-type", change.account.span, `this is ${showType(who.type)}`, {
        expected: showType(account),
      });
    }
    return { account: who.term, amount: check(body, change.amount, base("Nat")), gains: change.gains };
  });
  const tables = account === null ? [] : watched(body, of.type, account);
  if (tables.length === 0) {
    const hint = "a table (unit, account) => asset with a field `amount : Nat`, here or in a module that is used";
    body.report.error("nothing-moves", moves.span, "no table holds amounts of this unit by account", { hint });
  }
  return { kind: "moves", tables, unit: of.term, changes, span: moves.span };
}

function watched(body: Body, of: Type, account: Type): readonly Ref[] {
  for (const { core } of body.names.modules.values()) extraStep(4 * core.tables.length);
  const own = [...body.names.tables.values()].map(({ table, index }) => ({ table, ref: { hash: null, index } }));
  const others = [...body.names.modules.values()].flatMap((m) =>
    m.core.tables.map((table, index) => ({ table, ref: { hash: m.hash, index } })),
  );
  return [...own, ...others].flatMap(({ table, ref }) => {
    const key = resolve(table.key);
    const value = resolve(table.value);
    if (key.kind !== "tuple" || key.items.length !== 2 || value.kind !== "data" || !value.data.isAsset) return [];
    const [only, another] = value.data.constructors;
    extraItems(only?.fields.length ?? 0);
    const amount = only?.fields.find((f) => f.name === "amount");
    if (another !== undefined || amount === undefined) return [];
    const fits =
      unify(substitute(amount.type, value.args), base("Nat")) && unify(key, { kind: "tuple", items: [of, account] });
    return fits ? [ref] : [];
  });
}

export const done: Typed = { term: { kind: "tuple", items: [] }, type: unit };
