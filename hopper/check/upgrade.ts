/** Checks whether one version of a module may replace another, without breaking stored state or callers. */

import { budgetOf, extraStep, withinBudget } from "../core/budget.ts";
import { checkerRules, underRules } from "../core/checker-rules.ts";
import { sameValue } from "../core/facts.ts";
import type { CoreModule, Named, Table } from "../core/module.ts";
import { noFacts } from "../core/normal.ts";
import type { Span } from "../core/term.ts";
import { type DataType, partsOf, resolve, sameData, showType, type Type, type TypeParam, wrong } from "../core/type.ts";
import { isValue } from "../core/value.ts";
import { renewsStandard } from "../ir/standard-versions.ts";
import type { CheckedModule } from "./checked-module.ts";
import { namesFrom } from "./named.ts";
import type { Diagnostic } from "./report.ts";
import { withoutValues } from "./values.ts";

/**
 * Returns no errors if `next` may follow `old`. Stored types stay the same or are migrated, and tables keep their position. Public names
 * stay public, with the same signature; private constructors and assets stay so. Spans refer to the source of `next`; for missing
 * declarations, to its first line.
 */
export function checkUpgrade(old: CheckedModule, next: CheckedModule): readonly Diagnostic[] {
  const compare = (): readonly Diagnostic[] => underRules(next.rules, () => compareVersions(old, next));
  if (next.rules < 3 && !old.isDependent && !next.isDependent) return compare();
  const message = "comparing its types with those of the version before takes too long";
  // Types that name values may compute them.
  return withinBudget(compare, budgetOf(next.rules, true)) ?? [{ ...tooLong, message }];
}

const tooLong = { code: "too-long", span: { start: 0, end: 0 }, related: [] };

function compareVersions(old: CheckedModule, next: CheckedModule): readonly Diagnostic[] {
  const found: Diagnostic[] = [];
  const report = (code: string, message: string, hint?: string, span: Span = { start: 0, end: 0 }): void => {
    found.push({ code, message, span, related: [], ...(hint === undefined ? {} : { hint }) });
  };
  if (old.path !== next.path) report("upgrade-path", `${next.path} cannot follow ${old.path}`);
  const same = comparer(old.core, next.core, true);

  for (const [i, table] of old.core.tables.entries()) {
    const now = next.core.tables[i];
    if (now === undefined || now.name !== table.name) {
      report(
        "upgrade-table",
        `the table \`${table.name}\` is gone, or not in its place`,
        "new tables come after those there were",
      );
    } else if (!same(table.key, now.key)) {
      const [before, after] = [showType(table.key), showType(now.key)];
      report("upgrade-key", `the key of \`${table.name}\` was ${before}, and is ${after}`, hintIfAlike(before, after));
    } else if (next.rules >= 3 && isRegrouped(table, now)) {
      const message = `the key of \`${table.name}\` has other columns than before, and the table's types name them`;
      report("upgrade-key", message, `keep the columns (${table.keyNames.join(", ")})`);
    } else {
      checkRow(report, old, next, table, now);
    }
  }
  for (const { name, isPublic, form, signature, effects } of old.core.functions) {
    if (!isPublic) continue;
    const now = next.core.functions.find((f) => f.name === name && f.isPublic);
    if (now === undefined) {
      report("upgrade-export", `\`${name}\` was public, and is gone`);
      continue;
    }
    const bounds = (s: typeof signature): string => s.typeParams.map((p) => p.bound).join();
    const isSame =
      bounds(signature) === bounds(now.signature) &&
      sameParams(signature.typeParams, now.signature.typeParams, same) &&
      sameAll(signature.params, now.signature.params, same) &&
      same(signature.result, now.signature.result);
    if (!isSame) report("upgrade-signature", `\`${name}\` is public, and has another signature`, undefined, now.span);
    if (form !== now.form && form !== "proc" && now.form !== "fn") {
      report("upgrade-form", `\`${name}\` was a ${form}, and is a ${now.form}`, undefined, now.span);
    }
    const writes = new Set(effects.writes.map((r) => `${r.hash === null ? "" : "foreign"}${r.index}`));
    const more = now.effects.writes.some((r) => r.hash === null && !writes.has(String(r.index)));
    if (more) report("upgrade-effects", `\`${name}\` writes tables that it did not write`, undefined, now.span);
  }
  checkCommands(report, old, next, same);
  for (const type of old.core.types) {
    const now = next.core.types.find((t) => t.name === type.name);
    if (now === undefined) continue;
    if (type.isAsset && !now.isAsset) report("upgrade-asset", `${type.name} was an asset, and is no more`);
    const nowPublic = new Set(now.constructors.filter(({ isPrivate }) => !isPrivate).map(({ name }) => name));
    for (const made of type.constructors) {
      if (made.isPrivate && nowPublic.has(made.name))
        report("upgrade-private", `${made.name} was private, and is no more`);
    }
  }
  // The newest version of a standard module may drop what was unsafe.
  const mayDrop = next.rules >= 7 && renewsStandard(old, next, next.rules);
  return mayDrop ? found.filter(({ code }) => code !== "upgrade-export") : found;
}

type Report = (code: string, message: string, hint?: string, span?: Span) => void;

function checkCommands(
  report: Report,
  old: CheckedModule,
  next: CheckedModule,
  same: (a: Type, b: Type) => boolean,
): void {
  for (const command of old.core.commands) {
    const now = next.core.commands.find((c) => c.name === command.name);
    if (now === undefined) {
      report("upgrade-export", `the command \`${command.name}\` is gone`);
    } else if (!sameAll(command.params, now.params, same) || !same(asSent(command.result), asSent(now.result))) {
      report("upgrade-signature", `the command \`${command.name}\` has another signature`, undefined, now.span);
    } else if (next.rules >= 3 && namesOf(command.params) !== namesOf(now.params)) {
      const message = `the command \`${command.name}\` has to keep the parameters (${namesOf(command.params)})`;
      report("upgrade-signature", message, "callers name its arguments; add a new command instead", now.span);
    }
  }
}

/** Signed calls and the log have arguments by position: two swapped names would turn a payer into the payee. */
function namesOf(params: readonly Named[]): string {
  return params.map(({ name }) => name).join(", ");
}

/** The values in a command's inferred result type are its own locals, and callers never see them. */
function asSent(result: Type): Type {
  return checkerRules() >= 3 ? withoutValues(result) : result;
}

function hintIfAlike(before: string, after: string): string | undefined {
  return before === after
    ? `${before} has another declaration now, or comes from another version of its module`
    : undefined;
}

/** Two columns and one column of pairs are stored alike, but types name columns by their position. */
function isRegrouped(table: Table, now: Table): boolean {
  return table.keyNames.length !== now.keyNames.length && (namesFrom(table.key, 0) || namesFrom(table.value, 0));
}

function checkRow(report: Report, old: CheckedModule, next: CheckedModule, table: Table, now: Table): void {
  const migration = next.migrations.find((m) => m.table === table.name);
  const isSame = comparer(old.core, next.core, true)(table.value, now.value);
  if (migration === undefined) {
    if (isSame) return;
    const hint = `add \`migrate table ${table.name} (old : …) = …\``;
    report("upgrade-rows", `the rows of \`${table.name}\` have another type than those stored`, hint);
  } else if (!comparer(old.core, next.core, false)(table.value, migration.from)) {
    const message = `this migration reads ${showType(migration.from)}, and the rows stored are ${showType(table.value)}`;
    report("upgrade-migration", message, "declare the old type under a new name, field by field", migration.span);
  }
}

/** Compares the types of parameters that stand for values. */
function sameParams(
  before: readonly TypeParam[],
  after: readonly TypeParam[],
  same: (a: Type, b: Type) => boolean,
): boolean {
  const ofs = [before, after].map((params) => params.flatMap(({ of }, i) => (of === undefined ? [] : [{ i, of }])));
  const [xs = [], ys = []] = ofs;
  return xs.length === ys.length && xs.every(({ i, of }, k) => ys[k]?.i === i && same(of, ys[k].of));
}

function sameAll(before: readonly Named[], after: readonly Named[], same: (a: Type, b: Type) => boolean): boolean {
  return before.length === after.length && before.every((p, i) => same(p.type, after[i]?.type ?? wrong));
}

/** A limit, so that the comparison fits into the stack of the thread that applies commands. Types nested more deeply count as changed. */
function comparedDepthMax(): number {
  return checkerRules() >= 3 ? 1000 : 6000;
}

/**
 * Compares types of two versions by structure: types of the module itself by their constructors, those of other modules by hash. `byName`
 * also compares names, since a migration reads an old type under a new one.
 */
function comparer(old: CoreModule, next: CoreModule, byName: boolean): (a: Type, b: Type) => boolean {
  // Pairs in progress count as equal. If that is wrong, the upgrade is refused anyway.
  const pairs = new Map<DataType, Set<DataType>>();
  const sameOwn = (a: DataType, b: DataType): boolean => {
    if (a.isAsset !== b.isAsset || (byName && a.name !== b.name) || a.constructors.length !== b.constructors.length)
      return false;
    if (a.isOnce !== b.isOnce) return false;
    const known = pairs.get(a) ?? new Set();
    if (known.has(b)) return true;
    pairs.set(a, known.add(b));
    extraStep(a.constructors.length);
    if (!sameParams(a.params, b.params, same)) return false;
    return a.constructors.every((made, i) => {
      const other = b.constructors[i];
      if (other === undefined || made.fields.length !== other.fields.length) return false;
      // The constructor of a record has the same name as its type.
      const isRenamed = !byName && made.name === a.name && other.name === b.name;
      if (made.name !== other.name && !isRenamed) return false;
      return made.fields.every(
        (f, j) => f.name === other.fields[j]?.name && same(f.type, other.fields[j]?.type ?? wrong),
      );
    });
  };
  let depth = 0;
  const same = (a: Type, b: Type): boolean => {
    if (depth === comparedDepthMax()) return false;
    depth++;
    const isSame = sameForm(a, b);
    depth--;
    return isSame;
  };
  const sameForm = (a: Type, b: Type): boolean => {
    const x = resolve(a);
    const y = resolve(b);
    // A value that a function of the module computes is another one in the next version, unless it can be computed here.
    if (isValue(x) || isValue(y)) return sameValue(x, y, noFacts());
    if (x.kind !== y.kind) return false;
    if (x.kind === "base" && y.kind === "base") return x.name === y.name;
    if (x.kind === "param" && y.kind === "param") return x.index === y.index;
    if (x.kind === "arrow" && y.kind === "arrow" && x.once !== y.once) return false;
    if (x.kind === "data" && y.kind === "data") {
      const isOwn = x.data.owner === old.owner && y.data.owner === next.owner;
      if (isOwn ? !sameOwn(x.data, y.data) : !sameData(x.data, y.data)) return false;
    }
    const [xs, ys] = [partsOf(x), partsOf(y)];
    return xs.length === ys.length && xs.every((part, i) => same(part, ys[i] ?? wrong));
  };
  return same;
}
