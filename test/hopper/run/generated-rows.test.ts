/**
 * Commands that reach the same rows by many ways, in both evaluators and with gas for every part of the way: what is written into a
 * command's body has to fault where a call would, and the row that is remembered has to be the one that would be found. One of the
 * machines is restored from its state now and then.
 */
import test from "ava";
import { checkModule } from "../../../hopper/check/module.ts";
import { defaultRules, rules1, rules4 } from "../../../hopper/ir/rules.ts";
import { lowerModule } from "../../../hopper/lower/lower-module.ts";
import { createMachine, execute, type Machine } from "../../../hopper/run/machine.ts";
import { install } from "../../../hopper/run/run-tests.ts";
import { exportState, importState } from "../../../hopper/run/tables/state-bytes.ts";
import { sha256 } from "../../../pools/sha256.ts";
import { cases } from "../../search-size.ts";
import { commandArguments, generateRows } from "./generated-rows.ts";
import { smallest, tapeOf } from "./smallest.ts";
import { Tape } from "./tape.ts";

const seen = new Map<string, number>();

function outcomeOf(
  machine: Machine,
  args: readonly number[],
  gasLimit: number,
): { readonly text: string; readonly gasUsed: number } {
  const outcome = execute(machine, "a", "go", args, { signers: new Set(), now: 0, gasLimit });
  const { failure, value, gasUsed, changes, events } = outcome;
  const rows = changes.map(({ table, bytes, key, before, after }) => [table.id, bytes, key, before, after]);
  const what = failure?.kind ?? (changes.length > 0 ? "changed rows" : "ok");
  seen.set(what, (seen.get(what) ?? 0) + 1);
  const all = [failure, value, gasUsed, rows, events.map(({ fields }) => fields)];
  return { text: JSON.stringify(all, (_, one) => (typeof one === "bigint" ? String(one) : one)), gasUsed };
}

function failureOf(numbers: readonly number[]): Error | undefined {
  const tape = new Tape(numbers);
  const rules = tape.one(defaultRules, defaultRules, rules1, rules4);
  const source = generateRows(tape, rules.number);
  const checked = checkModule(source, "a", () => undefined, rules.number);
  if (!checked.ok) return new Error(`does not check: ${checked.diagnostics[0]?.message}\n${source}`);
  const ir = lowerModule(checked.module, rules);
  const recompile = () => ({ ir, imports: [] });
  const compiled = createMachine({ sha256, rules, evaluator: "compiled" });
  let other = createMachine({ sha256, rules, evaluator: "reference" });
  for (const machine of [compiled, other]) install(machine, ir, []);
  for (let i = 0; i < 4; i++) {
    const args = Array.from({ length: commandArguments }, () => tape.below(3));
    let gas = 100_000;
    // Most limits lie where it would still have gone on; the last one is enough for all.
    for (const share of [1, tape.below(100) / 100, tape.below(100) / 100, 0.999, 1]) {
      const limit = Math.ceil(gas * share);
      const one = outcomeOf(compiled, args, limit);
      const two = outcomeOf(other, args, limit);
      if (one.text !== two.text)
        return new Error(`go(${args.join(", ")}) for ${limit} gas:\n${one.text}\n${two.text}\n${source}`);
      if (share === 1) gas = one.gasUsed;
    }
    const state = exportState(compiled);
    const evaluator = i % 2 === 0 ? "compiled" : "reference";
    const restored = importState(exportState(other), { sha256, rules, evaluator, recompile });
    if (!restored.ok) return new Error(`${restored.reason}\n${source}`);
    other = restored.machine;
    if (Buffer.compare(exportState(other), state) !== 0) return new Error(`the states differ\n${source}`);
  }
  return undefined;
}

test("commands that reach rows in many ways give the same in both evaluators, wherever their gas runs out", (t) => {
  const programs = Number(process.env.HOPPER_PROGRAMS ?? cases(100));
  const first = Number(process.env.HOPPER_SEED ?? 1);
  for (let seed = first; seed < first + programs; seed++) {
    const tape = tapeOf(seed, 100 + (seed % 10) * 150);
    if (failureOf(tape) === undefined) continue;
    const { error } = smallest(tape, failureOf) ?? {};
    return t.fail(`HOPPER_SEED=${seed} HOPPER_PROGRAMS=1 shows it again.\n${error?.message}`);
  }
  t.log(`${programs} programs: ${[...seen].map(([what, count]) => `${what} ${count}`).join(", ")}`);
  for (const what of ["changed rows", "Fail", "OutOfGas", "Exists", "DepthExceeded"])
    t.true(programs < 100 || (seen.get(what) ?? 0) > programs / 100, `${what}: ${seen.get(what)}`);
});
