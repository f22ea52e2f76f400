/** The fast evaluator: compiles a module's functions to JavaScript when the module is added to a machine. */
import type { CostTable } from "../../ir/cost-table.ts";
import { equal } from "../compare.ts";
import type { Compiled, Execution, Linked } from "../execution.ts";
import { fault } from "../fault.ts";
import { interpret, placed } from "../interpret.ts";
import { emit, placeOf, putRow, readRow, takeRow, valuesFor } from "../steps.ts";
import type { Closure, Value } from "../value.ts";
import { functionOfText } from "./function-of-text.ts";
import { generate } from "./generate.ts";

/** Runs a function on captured values and arguments. */
export function runCompiled(module: Linked, index: number, values: readonly Value[], execution: Execution): Value {
  if (module.ir.rules !== execution.ground.rules.number) execution.ground.renew(module);
  const run = module.compiled[index];
  if (run === undefined) throw new Error("assert: a checked module has the functions that are called");
  return run(execution, ...values);
}

/** Compiles a module whose imports are compiled. If this Node forbids code from strings, the functions are interpreted. */
export function compile(module: Linked, costs: CostTable): readonly Compiled[] {
  const { text, constants } = generate(module, costs);
  const run = { module, interpret, apply, placeOf, readRow, takeRow, putRow, emit, equal, fault, placed, noCase };
  const make = functionOfText<(run: object, constants: readonly unknown[]) => readonly Compiled[]>(["run", "k"], text);
  if (make !== undefined) return make(run, constants);
  return module.ir.functions.map((_, index): Compiled => {
    return (execution, ...values) => interpret(module, index, values, execution);
  });
}

function apply(execution: Execution, to: Closure, args: readonly Value[]): Value {
  return runCompiled(to.module, to.index, valuesFor(execution, to, args), execution);
}

function noCase(): never {
  throw new Error("assert: a checked match has a case for every value");
}
