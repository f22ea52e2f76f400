/** Checks one more command, or one call, among the names of a checked module, in time that does not depend on the module's size. */

import { budgetOf, withinBudget } from "../core/budget.ts";
import { underRules } from "../core/checker-rules.ts";
import type { CoreCommand } from "../core/module.ts";
import type { Ref, Term } from "../core/term.ts";
import { type CommandSignature, checkCommand, checkTest } from "./bodies.ts";
import type { CheckedModule } from "./checked-module.ts";
import type { Names } from "./names.ts";
import { parseModule } from "./reader/parse.ts";
import { type Diagnostic, startReport } from "./report.ts";

const beforeCommand = "module m\n";
/** Where the command begins, for the spans of its parts. */
export const addedCommandOffset: number = beforeCommand.length;

/** The rules under which a command is added to `module` while `rules` are in force. From rules 3 on, later ones only add forms. */
export function rulesOfAddedCommand(module: CheckedModule, rules: number): number {
  return module.rules >= 3 ? rules : module.rules;
}

/**
 * Undefined unless `text` is exactly one command, without errors, within the budget of `rules`. Its effects are not inferred, and the
 * module stays as it is.
 */
export function checkAddedCommand(module: CheckedModule, text: string, rules: number): CoreCommand | undefined {
  return underRules(rulesOfAddedCommand(module, rules), () => {
    // The command is a query, which changes nothing, so misleading spellings are accepted.
    const { tree, diagnostics } = parseModule(`${beforeCommand}${text}`);
    const [node, another] = tree.declarations;
    if (diagnostics.length > 0 || tree.uses.length > 0 || node?.kind !== "command" || another !== undefined)
      return undefined;
    const report = startReport();
    const names = namesOf(module);
    const command = withinBudget(() => checkCommand(names, report, node), budgetOf(rules, module.isDependent));
    return command === null || report.found.length > 0 ? undefined : command;
  });
}

/** The cache of depths belongs to one check. */
function namesOf({ names }: CheckedModule): Names {
  return { ...names, dependent: names.dependent && { ...names.dependent, depths: new WeakMap() } };
}

/** Without diagnostics, the text is not one call, or checking it takes too long. */
export type CheckedCall =
  | { readonly ok: true; readonly command: Ref; readonly args: readonly Term[] }
  | { readonly ok: false; readonly diagnostics: readonly Diagnostic[] };

const beforeCall = 'module m\ntest "" {\n  call ';
/** Where the call begins, for the spans of diagnostics. */
export const addedCallOffset: number = beforeCall.length;

/** Checks a call of one of `commands`, or of an imported module's command, as the only step of a test. */
export function checkAddedCall(
  module: CheckedModule,
  text: string,
  commands: readonly CommandSignature[],
): CheckedCall {
  return underRules(module.rules, () => {
    const { tree, diagnostics } = parseModule(`${beforeCall}${text} expect ok\n}\n`);
    const [node, another] = tree.declarations;
    if (diagnostics.length > 0 || node?.kind !== "test" || another !== undefined || node.steps.length !== 1)
      return { ok: false, diagnostics };
    const report = startReport();
    const names = { ...namesOf(module), commands: new Map(commands.map(({ name }, index) => [name, { index }])) };
    const test = withinBudget(
      () => checkTest(names, report, node, commands),
      budgetOf(module.rules, module.isDependent),
    );
    const step = test?.steps[0];
    if (report.found.length > 0 || step?.kind !== "call") return { ok: false, diagnostics: report.found };
    return { ok: true, command: step.command, args: step.args };
  });
}
