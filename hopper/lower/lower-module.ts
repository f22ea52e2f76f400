/** Translates a checked module into the IR, which the evaluators run. */

import type { CheckedModule } from "../check/checked-module.ts";
import { budgetOf, withinBudget } from "../core/budget.ts";
import type { CoreCommand, Named } from "../core/module.ts";
import type { Term } from "../core/term.ts";
import { holdsAnywhere, type Type } from "../core/type.ts";
import { surcharges } from "../ir/cost-table.ts";
import type { RowGuard } from "../ir/guards.ts";
import type { IrCommand, IrFunction, IrModule, Shape } from "../ir/ir.ts";
import { defaultRules, type Rules } from "../ir/rules.ts";
import type { ModuleTest } from "../ir/tests.ts";
import { completeGuards, type Declarations, functionGuard, guardOf } from "./lower-guards.ts";
import { addFunction, type Constants, type Lowered, lowerBody } from "./lower-term.ts";
import { lowerTest } from "./lower-test.ts";
import { type Shapes, shapeOf, startShapes, storedFunction } from "./shapes.ts";

/** Functions keep their index, which other modules use to call them. All other bodies follow. */
export function lowerModule(checked: CheckedModule, rules: Rules = defaultRules): IrModule {
  return lowerWith(checked, rules).module;
}

/** The same for published modules; null if the types grow so large with their arguments that it takes too long. */
export function lowerWithinBudget(checked: CheckedModule, rules: Rules = defaultRules): IrModule | null {
  return withinBudget(() => lowerModule(checked, rules), budgetOf(rules.number, false));
}

export type LoweredTests = {
  /** The module with the functions of its tests and laws at the end. Its hash is that of the module without them. */
  readonly module: IrModule;
  readonly tests: readonly ModuleTest[];
  /** A law holds if its function returns true for all values of the shapes. */
  readonly laws: readonly {
    readonly name: string;
    readonly params: readonly { readonly name: string; readonly shape: Shape }[];
    readonly function: number;
  }[];
};

export function lowerTests(
  checked: CheckedModule,
  rules: Rules = defaultRules,
  watch?: Lowered["watch"],
): LoweredTests {
  const { module, lowered } = lowerWith(checked, rules, watch);
  lowered.watch = undefined;
  const tests = checked.tests.map((test) => lowerTest(lowered, test));
  const laws = checked.laws.map((law) => ({
    name: law.name,
    params: shaped(lowered.shapes, law.params),
    function: addFunction(lowered, lowerBody(lowered, law.name, law.body, law.params.length)),
  }));
  const functions = [...module.functions, ...whole(lowered).slice(module.functions.length)];
  return { module: { ...module, functions, shapes: lowered.shapes.found }, tests, laws };
}

function lowerWith(
  checked: CheckedModule,
  { number, costs }: Rules,
  watch?: Lowered["watch"],
): { readonly module: IrModule; readonly lowered: Lowered } {
  const { core } = checked;
  const shapes = startShapes();
  const lowered: Lowered = {
    functions: core.functions.map(() => null),
    shapes,
    costs,
    owner: core.owner,
    isGuarded: number >= 3,
    selfGas: number >= 5 ? surcharges.self : 0,
    watch,
  };
  for (const [i, f] of core.functions.entries()) {
    const params = f.signature.params.map(({ type }) => type);
    const stored =
      f.form === "proc"
        ? null
        : storedFunction(shapes, [], { kind: "arrow", params, result: f.signature.result, once: false });
    lowered.functions[i] = lowerBody(lowered, f.name, f.body, params.length, stored);
  }
  const tables = core.tables.map((t) => ({
    name: t.name,
    key: shapeOf(shapes, t.key),
    value: shapeOf(shapes, t.value),
    withFunctions: hasFunctions(t.value),
  }));
  const events = core.events.map(({ name, fields }) => ({
    name,
    fields: shaped(shapes, fields),
    withFunctions: fields.some(({ type }) => hasFunctions(type)),
  }));
  const commands = core.commands.map((command) => lowerCommand(lowered, command));
  const authority =
    core.authority === null ? null : addFunction(lowered, lowerBody(lowered, "upgrade", core.authority, 0));
  const migrations = checked.migrations.map((m) => ({
    table: core.tables.findIndex((t) => t.name === m.table),
    from: shapeOf(shapes, m.from),
    function: addFunction(lowered, lowerBody(lowered, `migrate ${m.table}`, m.body, 1)),
  }));
  const module: IrModule = {
    path: checked.path,
    hash: checked.hash,
    rules: number,
    shapes: shapes.found,
    functions: whole(lowered),
    tables,
    events,
    commands,
    authority,
    migrations,
  };
  return { module: lowered.isGuarded ? withGuards(checked, module) : module, lowered };
}

function lowerCommand(lowered: Lowered, command: CoreCommand): IrCommand {
  const { name, result } = command;
  const { shapes } = lowered;
  const count = command.params.length;
  const body = addFunction(
    lowered,
    lowerBody(lowered, name, command.body, command.signer === null ? count : count + 1),
  );
  const signer =
    command.signer === null
      ? null
      : addFunction(lowered, lowerBody(lowered, `signer of ${name}`, command.signer, count));
  const params = shaped(shapes, command.params);
  return { name, params, result: shapeOf(shapes, result), withFunctions: hasFunctions(result), signer, body };
}

/** A copy of `ir` with one more command at the end; null if its types grow too large. `ir` is `checked` under the same rules. */
export function lowerAddedCommand(
  checked: CheckedModule,
  ir: IrModule,
  command: CoreCommand,
  rules: Rules,
  constants?: Constants,
): IrModule | null {
  const lowered = { ...continueLowering(checked, ir, rules), constants };
  const added = withinBudget(() => lowerCommand(lowered, command), budgetOf(rules.number, false));
  return added && { ...ir, shapes: lowered.shapes.found, functions: whole(lowered), commands: [...ir.commands, added] };
}

/** The same with a function without parameters for each term, and the indices of these. */
export function lowerAddedTerms(
  checked: CheckedModule,
  ir: IrModule,
  terms: readonly Term[],
  rules: Rules,
  constants?: Constants,
): { readonly ir: IrModule; readonly functions: readonly number[] } | null {
  const lowered = { ...continueLowering(checked, ir, rules), constants };
  const add = (term: Term): number => addFunction(lowered, lowerBody(lowered, "argument", term, 0));
  const functions = withinBudget(() => terms.map(add), budgetOf(rules.number, false));
  return functions && { ir: { ...ir, shapes: lowered.shapes.found, functions: whole(lowered) }, functions };
}

function continueLowering({ core }: CheckedModule, ir: IrModule, { number, costs }: Rules): Lowered {
  const shapes: Shapes = { ...startShapes(), found: [...ir.shapes] };
  return {
    functions: [...ir.functions],
    shapes,
    costs,
    owner: core.owner,
    isGuarded: number >= 3,
    selfGas: number >= 5 ? surcharges.self : 0,
  };
}

function withGuards({ core, migrations, rules }: CheckedModule, module: IrModule): IrModule {
  const declarations: Declarations = new Map();
  const rowGuard = (table: number, type: Type | undefined): RowGuard | undefined => {
    const value = type === undefined ? null : guardOf(declarations, [], type);
    const columns = core.tables[table]?.keyNames.length ?? 1;
    return value === null ? undefined : { columns, value, isReliable: rules >= 3 };
  };
  const guards = core.functions.map(({ signature }) => functionGuard(declarations, core.owner, signature));
  const guarded = {
    functions: module.functions.map((one, i) => ({ ...one, guard: guards[i] })),
    tables: module.tables.map((one, i) => ({ ...one, guard: rowGuard(i, core.tables[i]?.value) })),
    migrations: module.migrations.map((one, i) => ({ ...one, guard: rowGuard(one.table, migrations[i]?.from) })),
  };
  completeGuards(declarations);
  return { ...module, ...guarded };
}

function hasFunctions(type: Type): boolean {
  return holdsAnywhere(type, (part) => part.kind === "arrow");
}

function shaped(shapes: Shapes, params: readonly Named[]): readonly { readonly name: string; readonly shape: Shape }[] {
  return params.map(({ name, type }) => ({ name, shape: shapeOf(shapes, type) }));
}

function whole({ functions }: Lowered): readonly IrFunction[] {
  return functions.map((fn) => {
    if (fn === null) throw new Error("assert: every function is lowered");
    return fn;
  });
}
