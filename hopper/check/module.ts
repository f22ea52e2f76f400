/** Checks the source of a module. The result is a checked module, or all its errors. */

import { budgetOf, type Meter, stagesWithinBudget } from "../core/budget.ts";
import { checkerRules, underRules } from "../core/checker-rules.ts";
import { readKind } from "../core/kind.ts";
import type { CoreFunction, CoreModule, Effects } from "../core/module.ts";
import { mapInStages, runToEnd, type Stages } from "../core/stages.ts";
import type { Ref, Span, Term } from "../core/term.ts";
import type { Owner } from "../core/type.ts";
import { newestRules } from "../ir/rules.ts";
import type { Declaration, Module, Use } from "../syntax/tree.ts";
import { checkAuthority, checkCommand, checkFunction, checkLaw, checkMigration, checkTest } from "./bodies.ts";
import { builtInFunctions, isBuiltInSinceRules3 } from "./built-in-functions.ts";
import { calleesIn } from "./callees.ts";
import type { CheckedModule } from "./checked-module.ts";
import { declareTypes, readEvent, readSignature, readTable } from "./declare.ts";
import { inferEffects, noEffects } from "./effects.ts";
import { inferSignals, misorderedFields, type Signals } from "./field-order.ts";
import { isMisleading } from "./misleading.ts";
import { hashModule } from "./module-hash.ts";
import { type Dependent, declareName, type FunctionEntry, type Names, startNames, type Value } from "./names.ts";
import { readValue } from "./read-value.ts";
import { parseModule } from "./reader/parse.ts";
import { type Diagnostic, type Reporter, startReport } from "./report.ts";
import { startScope } from "./types.ts";
import { checkEffects, checkTermination } from "./whole.ts";

export type Imports = (path: string, hash: string | null) => CheckedModule | undefined;
export type Checked =
  | { readonly ok: true; readonly module: CheckedModule }
  | { readonly ok: false; readonly diagnostics: readonly Diagnostic[] };

/**
 * Total: any text gives a module or at least one diagnostic, the same on every node. `name` is the expected path, which the source has to
 * declare. `imports` finds the modules it uses by path and, if the source pins one, by hash. From rules 2 on, types may name values. A
 * module that checks without that is the same under all rules, and so is its `codeHash`.
 */
export function checkModule(
  source: string,
  name: string,
  imports: Imports,
  rules: number = newestRules,
  meter: Meter = { steps: 0 },
): Checked {
  return runToEnd(checkInStages(source, name, imports, rules, meter));
}

/** The same with a pause after each declaration's body. `imports` must not change meanwhile. */
export function* checkInStages(
  source: string,
  name: string,
  imports: Imports,
  rules: number,
  meter: Meter = { steps: 0 },
): Stages<Checked> {
  const stages = checkSource(source, name, imports, meter);
  for (;;) {
    const next = underRules(rules, () => stages.next());
    if (next.done === true) return next.value;
    yield;
  }
}

function* checkSource(source: string, name: string, imports: Imports, meter: Meter): Stages<Checked> {
  const parsed = parseModule(source);
  if (parsed.diagnostics.length > 0) return { ok: false, diagnostics: parsed.diagnostics };
  yield;
  const checked = yield* checkWithLeastTypes(parsed.tree, name, imports, meter);
  if (parsed.misleading.length === 0) return checked;
  return { ok: false, diagnostics: byPosition([...parsed.misleading, ...(checked.ok ? [] : checked.diagnostics)]) };
}

/** Lets types name values only if the module needs that. */
function* checkWithLeastTypes(tree: Module, name: string, imports: Imports, meter: Meter): Stages<Checked> {
  const check = (isDependent: boolean): Stages<Checked> => checkParsed(tree, name, imports, isDependent, meter);
  if (checkerRules() < 2) return yield* check(false);
  const { declarations, uses } = tree;
  const isDependent = uses.some(({ path, hash }) => imports(path.name, hash?.name ?? null)?.isDependent === true);
  if (isDependent || declarations.some(takesValues)) return yield* check(true);
  const plain = yield* check(false);
  if (plain.ok || plain.diagnostics.every(isMisleading)) return plain;
  // Values in types only add steps.
  const isOverBudget = checkerRules() >= 3 && plain.diagnostics.some(({ code }) => code === "too-long");
  return isOverBudget ? plain : yield* check(true);
}

/** True if a type or a function takes values in its types. */
function takesValues(node: Declaration): boolean {
  const params = node.kind === "data" ? node.params : node.kind === "function" ? node.inferred : [];
  return params.some(({ type }) => type.kind !== "name" || readKind(type.name) === null);
}

function* checkParsed(
  tree: Module,
  name: string,
  imports: Imports,
  isDependent: boolean,
  meter: Meter,
): Stages<Checked> {
  const report = startReport();
  const { path } = tree;
  if (path.name !== name)
    report.error("wrong-path", path.span, `this module is ${name}, and calls itself ${path.name}`);
  // Commands name modules by path or by hash, so a path that looks like a hash could take another module's calls.
  if (/^[0-9a-f]{64}$/.test(path.name)) report.error("wrong-path", path.span, "a path may not look like a hash");
  if (tree.declarations.length > declarationsMax) {
    report.error("too-many", path.span, `a module has at most ${declarationsMax} declarations`);
    return { ok: false, diagnostics: report.found };
  }
  builtInFunctions();
  const module = yield* stagesWithinBudget(
    checkTree(tree, report, imports, isDependent),
    budgetOf(checkerRules(), isDependent),
    meter,
  );
  if (module === null)
    report.error("too-long", path.span, "this module takes too long to check", {
      hint: "its types or matches grow too large",
    });
  const found = checkerRules() >= 4 ? withoutRepeats(report.found) : report.found;
  const diagnostics = byPosition(found);
  return module === null || diagnostics.length > 0 ? { ok: false, diagnostics } : { ok: true, module };
}

function byPosition(found: readonly Diagnostic[]): readonly Diagnostic[] {
  return found.toSorted((a, b) => a.span.start - b.span.start || a.span.end - b.span.end);
}

/** The body of a case is checked once for each of its alternatives. */
function withoutRepeats(found: readonly Diagnostic[]): readonly Diagnostic[] {
  return [...new Map(found.map((one) => [`${one.span.start} ${one.span.end} ${one.message}`, one])).values()];
}

/** A limit, since some checks take quadratic time. */
const declarationsMax = 1000;

function pick<K extends Declaration["kind"]>(tree: Module, kind: K): readonly Extract<Declaration, { kind: K }>[] {
  return tree.declarations.filter((d): d is Extract<Declaration, { kind: K }> => d.kind === kind);
}

function* checkTree(tree: Module, report: Reporter, findModule: Imports, isDependent: boolean): Stages<CheckedModule> {
  const owner: Owner = { path: tree.path.name, hash: null, isLoose: checkerRules() < 3 };
  const imported: CheckedModule[] = [];
  const entries: FunctionEntry[] = [];
  const bodies: CoreFunction[] = [];
  const callees = calleesIn(owner, entries, bodies, imported);
  const names = startNames(owner, builtInFunctions(), isDependent ? startDependent(callees) : null);
  const places = { types: new Map(), values: new Map(), tables: new Map(), events: new Map(), migrations: new Map() };
  for (const use of tree.uses) {
    const module = importModule(names, report, places, use, findModule);
    if (module !== null) imported.push(module);
  }
  shareDepths(names, imported);
  const functionNodes = pick(tree, "function");
  const nameFunctions = (quiet: Reporter): void => nameAhead(names, quiet, functionNodes, entries);
  const types = declareTypes(names, report, places, pick(tree, "data"), nameFunctions);

  const tables = pick(tree, "table").map((node, index) => {
    const table = readTable(startScope(names, report), node);
    declareName(report, names.tables, places.tables, node.name, { table, index });
    return table;
  });
  const events = pick(tree, "event").map((node, index) => {
    const event = readEvent(startScope(names, report), node);
    declareName(report, names.events, places.events, node.name, { event, index });
    return event;
  });
  for (const [index, node] of functionNodes.entries()) {
    const entry = readEntry(names, report, node, index);
    declareName(report, names.values, places.values, node.name, entry);
    entries[index] = entry;
  }
  const commandNodes = pick(tree, "command");
  for (const [index, node] of commandNodes.entries()) {
    declareName(report, names.commands, places.values, node.name, { index });
  }

  for (const [i, node] of functionNodes.entries()) {
    const entry = entries[i];
    if (entry !== undefined) bodies.push(checkFunction(names, report, node, entry));
    yield;
  }
  const effectsOf = (ref: Ref): Effects => imported.find((m) => m.hash === ref.hash)?.effects[ref.index] ?? noEffects;
  const effects = inferEffects(
    bodies.map((f) => f.body),
    effectsOf,
  );
  const functions = bodies.map((f, i) => ({ ...f, effects: effects[i] ?? noEffects }));
  checkTermination(report, functionNodes, functions);
  checkEffects(report, functionNodes, functions, names);
  const commandBodies = yield* mapInStages(commandNodes, (node) => checkCommand(names, report, node));
  const commandEffects = inferEffects(
    [...functions, ...commandBodies].map((f) => f.body),
    effectsOf,
  ).slice(functions.length);
  const commands = commandBodies.map((c, i) => ({ ...c, effects: commandEffects[i] ?? noEffects }));

  const laws = yield* mapInStages(pick(tree, "law"), (node) => checkLaw(names, report, node));
  const migrations = yield* mapInStages(pick(tree, "migrate"), (node) => {
    // Refuse a second migration of a table: it would find rows of the new type.
    declareName(report, new Map(), places.migrations, node.name, node);
    return checkMigration(names, report, node);
  });
  const tests = yield* mapInStages(pick(tree, "test"), (node) =>
    checkTest(names, report, node, commands, checkerRules() >= 3),
  );
  const authority: Term | null = tree.authority === null ? null : checkAuthority(names, report, tree.authority);
  const imports = imported.map((m) => m.hash);
  const core: CoreModule = { owner, imports, authority, types, tables, events, functions, commands };
  const signals = report.found.length > 0 ? [] : checkFieldOrder(report, functions, imported);
  const rest = { tests, laws, migrations, used: imported, isDependent, names, rules: checkerRules(), signals };
  if (report.found.length > 0) return { ...unnamed, ...rest, path: owner.path, core, effects };
  yield;
  return seal(core, entries, rest);
}

/** Returns the signals of the functions under any rules, since a module of later rules may import this one. */
function checkFieldOrder(
  report: Reporter,
  functions: readonly CoreFunction[],
  imported: readonly CheckedModule[],
): readonly Signals[] {
  const modules = new Map(imported.map((module) => [module.hash, module]));
  const ofImport = ({ hash, index }: Ref): Signals | undefined => modules.get(hash ?? "")?.signals[index];
  const signals = inferSignals(
    functions.map(({ body }) => body),
    ofImport,
  );
  if (checkerRules() < 6) return signals;
  const found = misorderedFields(report.reordered, {
    effects: ({ hash, index }) =>
      (hash === null ? functions[index]?.effects : modules.get(hash)?.effects[index]) ?? noEffects,
    signals: (ref) => (ref.hash === null ? signals[ref.index] : ofImport(ref)),
  });
  report.found.push(...found);
  return signals;
}

/** Lets types call the module's functions before these are declared. A built-in name of rules 2 keeps its meaning until then. */
function nameAhead(
  names: Names,
  quiet: Reporter,
  nodes: readonly Extract<Declaration, { kind: "function" }>[],
  entries: FunctionEntry[],
): void {
  for (const [index, node] of nodes.entries()) {
    const entry = readEntry(names, quiet, node, index);
    const known = names.values.get(entry.name);
    if (known === entries[index] || isBuiltInSinceRules3(known)) names.values.set(entry.name, entry);
    entries[index] = entry;
  }
}

function startDependent(callees: Dependent["callees"]): Dependent {
  return { read: readValue, callees, variables: 0, depths: new WeakMap(), used: [] };
}

/** Rules 2 count no steps for a depth that the check of a used module has computed. */
function shareDepths({ dependent }: Names, imported: readonly CheckedModule[]): void {
  if (dependent === null || checkerRules() >= 3) return;
  for (const { names, rules } of imported)
    if (names.dependent !== null && rules < 3) dependent.used.push(names.dependent);
}

function readEntry(
  names: Names,
  report: Reporter,
  node: Extract<Declaration, { kind: "function" }>,
  index: number,
): FunctionEntry {
  const signature = readSignature(names, report, node);
  const { form } = node;
  return { kind: "function", name: node.name.name, form, ref: { hash: null, index }, signature, primitive: null };
}

const unnamed = {
  hash: "",
  codeHash: "",
  bytes: new Uint8Array(),
  types: new Map(),
  values: new Map(),
};

/** Computes the hash, which other modules then see in this module's declarations. */
function seal(
  core: CoreModule,
  entries: readonly FunctionEntry[],
  rest: Pick<CheckedModule, "tests" | "laws" | "migrations" | "used" | "isDependent" | "names" | "rules" | "signals">,
): CheckedModule {
  const { bytes, hash, codeHash } = hashModule(core, rest.migrations, rest.rules);
  core.owner.hash = hash;
  const out = (ref: Ref): Ref => (ref.hash === null ? { ...ref, hash } : ref);
  const effects = core.functions.map((f) => ({ reads: f.effects.reads.map(out), writes: f.effects.writes.map(out) }));
  const values = new Map<string, Value>([
    ...core.types
      .flatMap((d) => d.constructors)
      .map((made) => [made.name, { kind: "constructor", constructor: made }] as const),
    ...entries
      .filter((e) => core.functions[e.ref.index]?.isPublic === true)
      .map((e) => [e.name, { ...e, ref: out(e.ref) }] as const),
  ]);
  return {
    path: core.owner.path,
    hash,
    codeHash,
    bytes,
    core,
    types: new Map(core.types.map((d) => [d.name, d])),
    values,
    effects,
    ...rest,
  };
}

function importModule(
  names: Names,
  report: Reporter,
  places: { readonly types: Map<string, Span>; readonly values: Map<string, Span> },
  use: Use,
  imports: Imports,
): CheckedModule | null {
  const { path } = use;
  const module = imports(path.name, use.hash?.name ?? null);
  if (module === undefined) {
    const which = use.hash === null ? "" : ` with hash ${use.hash.name}`;
    report.error("unknown-module", use.span, `there is no module ${path.name}${which}`);
    return null;
  }
  if (use.hash !== null && use.hash.name !== module.hash) {
    report.error("wrong-hash", use.hash.span, `${path.name} has the hash ${module.hash}`);
  }
  const alias = use.alias?.name ?? (path.name.split("/").at(-1) || path.name);
  if (names.modules.has(alias))
    report.error("declared-twice", use.span, `two modules are called ${alias}`, { hint: "use one `as` another name" });
  names.modules.set(alias, module);
  for (const name of use.names ?? []) {
    const type = module.types.get(name.name);
    const value = module.values.get(name.name);
    if (type === undefined && value === undefined) {
      report.error("unknown-name", name.span, `${path.name} shows no \`${name.name}\``, { hint: "is it `pub`?" });
    }
    if (type !== undefined) declareName(report, names.types, places.types, name, type);
    if (value !== undefined) declareName(report, names.values, places.values, name, value);
  }
  return module;
}
