/** A machine with std/money and a module that uses it, and what every command on it has to keep. */
import { lowerModule } from "../../../hopper/lower/lower-module.ts";
import { textOfBytes } from "../../../hopper/run/codec/canonical.ts";
import { createMachine, type Evaluator, execute, type Machine, type Outcome } from "../../../hopper/run/machine.ts";
import { install } from "../../../hopper/run/run-tests.ts";
import { type Data, principal, type Value } from "../../../hopper/run/value.ts";
import { sha256 } from "../../../pools/sha256.ts";
import { accepted, imports } from "../check/modules.ts";

const keyOf = (name: string): Data => [principal.key, { bytes: textOfBytes(sha256(Buffer.from(name))) }];
export const bank: Data = keyOf("bank");
export const ann: Data = keyOf("ann");
export const bob: Data = keyOf("bob");
export const usd: Data = [0, bank, "USD"];
export const eur: Data = [0, bank, "EUR"];
const money = imports("std/money", null) ?? accepted("");
const moneyCode = lowerModule(money);

export const signersOf = (who: readonly Data[]): ReadonlySet<string> =>
  new Set(who.map(([, key]) => (key as { readonly bytes: string }).bytes));

const both = (...items: readonly Data[]): Data => [principal.atLeast, 2, { items }];

/** Ann and Bob have 100 of each unit, and so have both together. */
export function startBank(source: string, evaluator: Evaluator = "compiled"): Machine {
  const module = accepted(source, 2);
  const machine = createMachine({ sha256, evaluator });
  install(machine, moneyCode, []);
  install(machine, lowerModule(module), module.core.imports);
  const circumstances = { signers: signersOf([bank]), now: 0, gasLimit: 1_000_000 };
  for (const unit of [usd, eur])
    for (const who of [ann, bob, both(ann, bob), both(bob, ann)])
      execute(machine, "std/money", "issue", [unit, [0, who, "main"], 100], circumstances);
  return machine;
}

/** Units are those of keys, or next to the coin in the same value: nothing else says what a coin is of. */
function held(machine: Machine): Map<string, number> {
  const sums = new Map<string, number>();
  const add = (name: unknown, n: number): void => {
    const key = JSON.stringify(name);
    sums.set(key, (sums.get(key) ?? 0) + n);
  };
  for (const table of machine.tables.values()) {
    for (const { key, value } of table.sortedRows()) {
      const [parts, row] = [key, value] as unknown as readonly [Data, Data];
      if (table.id.endsWith("/safes")) add(row[1], Number((row[2] as Data)[1]));
      if (!table.id.endsWith("/purse") && !table.id.endsWith("/box")) continue;
      add(parts[1], Number(row[1]));
      if (table.id.endsWith("/purse")) add(["owned", parts[1], (parts[2] as Data)[1]], Number(row[1]));
    }
  }
  return sums;
}

/** Runs a command. Throws if there is more or less of a unit than before, or if somebody who has not signed has less. */
export function runKeeping(machine: Machine, command: string, args: readonly Value[], who: readonly Data[]): Outcome {
  const before = held(machine);
  const outcome = execute(machine, "mix", command, args, { signers: signersOf(who), now: 0, gasLimit: 100_000 });
  const after = held(machine);
  for (const unit of [usd, eur]) {
    const name = JSON.stringify(unit);
    if (before.get(name) !== after.get(name))
      throw new Error(`${command}: ${before.get(name)} became ${after.get(name)}`);
    for (const one of [ann, bob]) {
      const own = JSON.stringify(["owned", unit, one]);
      if ((after.get(own) ?? 0) < (before.get(own) ?? 0) && !who.includes(one))
        throw new Error(`${command} took a coin`);
    }
  }
  return outcome;
}
