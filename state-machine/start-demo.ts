/**
 * Every state begins with the module of the demo's ledger. Nobody can publish, upgrade or call it.
 * Its source is part of the state, so not even a comment of hopper/demo/juno.hop may change.
 */

import type { CheckedModule } from "../hopper/check/checked-module.ts";
import { checkModule } from "../hopper/check/module.ts";
import type { IrModule } from "../hopper/ir/ir.ts";
import type { Rules } from "../hopper/ir/rules.ts";
import { lowerModule } from "../hopper/lower/lower-module.ts";
import { addVersion, link } from "../hopper/run/machine.ts";
import type { Contracts } from "./contracts.ts";
import { createFront, demoPath, type Front } from "./demo/front.ts";

type Compiled = {
  readonly source: string;
  readonly rules: Rules;
  readonly module: CheckedModule;
  readonly ir: IrModule;
};

/** A cache: tests and audits create many state machines, all with the same source. */
let last: Compiled | undefined;

function compiled(source: string, rules: Rules): Compiled {
  if (last?.source === source && last.rules === rules) return last;
  const checked = checkModule(source, demoPath, () => undefined, rules.number);
  if (!checked.ok) throw new Error(`assert: ${demoPath} checks: ${checked.diagnostics[0]?.message}`);
  last = { source, rules, module: checked.module, ir: lowerModule(checked.module, rules) };
  return last;
}

/** Adds the module to an empty state; a restored state has it already. */
export function startDemo({ machine, checked }: Contracts, source: string): Front {
  const { module, ir } = compiled(source, machine.rules);
  const published = machine.modules.get(ir.hash);
  if (published !== undefined) return createFront(machine, published);
  if (machine.modules.size > 0) throw new Error(`the state has another ${demoPath} than this program`);
  checked.set(ir.hash, module);
  return createFront(machine, addVersion(machine, link(machine, ir, ir.hash, []), source));
}
