/** Checks one more command among the names of a checked module, in time that does not depend on the module's size. */
import { budgetOf, withinBudget } from "../core/budget.ts";
import { underRules } from "../core/checker-rules.ts";
import type { CoreCommand } from "../core/module.ts";
import { checkCommand } from "./bodies.ts";
import type { CheckedModule } from "./checked-module.ts";
import type { Names } from "./names.ts";
import { parseModule } from "./reader/parse.ts";
import { startReport } from "./report.ts";

/** Undefined unless `text` is exactly one command, without errors. Its effects are not inferred, and the module stays as it is. */
export function checkAddedCommand(module: CheckedModule, text: string): CoreCommand | undefined {
  return underRules(module.rules, () => {
    const { tree, diagnostics } = parseModule(`module m\n${text}`);
    const [node, another] = tree.declarations;
    if (diagnostics.length > 0 || tree.uses.length > 0 || node?.kind !== "command" || another !== undefined)
      return undefined;
    const report = startReport();
    const { dependent } = module.names;
    const names: Names = { ...module.names, dependent: dependent && { ...dependent, depths: new WeakMap() } };
    const command = withinBudget(() => checkCommand(names, report, node), budgetOf(module.rules, module.isDependent));
    return command === null || report.found.length > 0 ? undefined : command;
  });
}
