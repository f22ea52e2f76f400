/** Measures the processor time that a gas buys, with commands that repeat mostly one operation in the compiled evaluator. */

import { checkModule } from "../../../hopper/check/module.ts";
import { limits } from "../../../hopper/ir/cost-table.ts";
import { defaultRules, type Rules } from "../../../hopper/ir/rules.ts";
import { lowerModule } from "../../../hopper/lower/lower-module.ts";
import { encode } from "../../../hopper/run/codec/canonical.ts";
import { createMachine, execute, type Outcome } from "../../../hopper/run/machine.ts";
import { install } from "../../../hopper/run/run-tests.ts";
import { sha256 } from "../../../pools/sha256.ts";
import type { GasCase } from "./gas-cases.ts";

/** Cost of some rounds of a case, preparation included; 0 rounds give the preparation alone. */
export type Spent = { readonly gas: number; readonly ns: number };
export type RunCase = (rounds: number) => Spent;

/** The longest list that `range` returns. */
const roundsMax = 250_000;

/** Compiles a case's module and returns a function that runs it; each run starts with empty tables. */
export function runnerOf({ name, source, byCommands }: GasCase, rules: Rules = defaultRules): RunCase {
  const checked = checkModule(source, "g", () => undefined, rules.number);
  if (!checked.ok) throw new Error(`${name}: ${checked.diagnostics[0]?.message}`);
  const ir = lowerModule(checked.module, rules);
  return (rounds) => {
    const machine = createMachine({ sha256, evaluator: "compiled", rules });
    install(machine, ir, []);
    const [times, n] = byCommands === true ? [rounds, 0] : [1, rounds];
    let gas = 0;
    const before = process.cpuUsage();
    for (let i = 0; i < times; i++) {
      const given = { signers: new Set<string>(), now: 0, gasLimit: limits.gas };
      const outcome = execute(machine, "g", "go", [n], given);
      if (outcome.failure !== undefined && outcome.failure.name !== "OutOfGas")
        throw new Error(`${name}: ${outcome.failure.name}`);
      gas += outcome.gasUsed;
      encodeAll(outcome);
    }
    const { user, system } = process.cpuUsage(before);
    return { gas, ns: (user + system) * 1000 };
  };
}

/** A node encodes the diff and the events of each command, and the command's gas pays for that. */
function encodeAll({ changes, events }: Outcome): void {
  for (const { table, before, after } of changes) {
    if (before !== undefined) table.valueBytes(before);
    if (after !== undefined) table.valueBytes(after);
  }
  for (const { module, event, fields } of events) {
    const forms = module.ir.events[event]?.fields ?? [];
    for (const [i, { shape }] of forms.entries()) encode(fields[i] ?? 0, shape, module.ir.shapes);
  }
}

/** The number of rounds that use this much gas, up to `roundsMax`. */
export function roundsFor(run: RunCase, gas: number): number {
  const base = run(0).gas;
  let rounds = 1;
  for (;;) {
    const each = (run(rounds).gas - base) / rounds;
    const isLast = each * rounds * 8 >= gas || rounds >= roundsMax;
    rounds = Math.max(1, Math.min(roundsMax, isLast ? Math.floor(gas / each) : rounds * 8));
    if (isLast) break;
  }
  // Later rounds may cost more, and a command that runs out of gas has no diff to encode.
  while (rounds > 1 && run(rounds).gas >= Math.min(limits.gas, base + 2 * gas)) rounds = Math.floor(rounds / 2);
  return rounds;
}

/** Nanoseconds per gas of the rounds, without the preparation. */
export function nsPerGas(run: RunCase, rounds: number): number {
  const base = run(0);
  const whole = run(rounds);
  return Math.max(0, whole.ns - base.ns) / (whole.gas - base.gas);
}
