/** Loads on examples/book and examples/holds that keep a given number of items open. */
import { sourceFinder, standardSource } from "../../../client/find-source.ts";
import { newestRules, rulesOf } from "../../../hopper/ir/rules.ts";
import { lowerModule } from "../../../hopper/lower/lower-module.ts";
import { createMachine, execute, type Machine } from "../../../hopper/run/machine.ts";
import { keyOfName } from "../../../hopper/run/primitives/primitives.ts";
import { install } from "../../../hopper/run/run-tests.ts";
import type { Value } from "../../../hopper/run/value.ts";
import { createLibrary, loadModule } from "../../../hopper/tools/load-modules.ts";
import { sha256 } from "../../../pools/sha256.ts";

/** Each step leaves as many items open as there were. It returns its gas, and has `commands` commands. */
export type Load = { readonly commands: number; readonly step: () => number };

const key = keyOfName("ann", sha256);
const signers = new Set([key.bytes]);
const ann: Value = [0, key];
const gold: Value = [0, ann, "GOLD"];
const usd: Value = [0, ann, "USD"];

function machineWith(path: string): Machine {
  const source = standardSource(path);
  const loaded = source && loadModule(createLibrary(sourceFinder()), source);
  if (loaded?.ok !== true) throw new Error(`${path} does not check`);
  const machine = createMachine({ sha256, rules: rulesOf(newestRules) });
  for (const { module } of [...loaded.imports, loaded.module])
    install(machine, lowerModule(module, machine.rules), module.core.imports);
  for (const unit of [gold, usd]) call(machine, "std/money", "issue", [unit, [0, ann, "main"], 10 ** 15]);
  return machine;
}

function call(machine: Machine, path: string, command: string, args: readonly Value[], now = 0): number {
  machine.home.openRows.trim();
  const { failure, gasUsed } = execute(machine, path, command, args, { signers, now, gasLimit: 10_000_000 });
  if (failure !== undefined) throw new Error(`${command}: ${failure.name}`);
  return gasUsed;
}

/** Asks at prices all over the book. Each step adds one, cancels it, adds another, and buys the best. */
export function bookLoad(open: number): Load {
  const machine = machineWith("examples/book");
  const run = (command: string, ...args: Value[]): number => call(machine, "examples/book", command, ["G", ...args]);
  const [bid, ask]: readonly [Value, Value] = [[0], [1]];
  let placed = 0;
  const place = (side: Value, price: number): number => {
    placed++;
    return run("place", ann, side, price, 1);
  };
  const somePrice = (): number => 1000 + ((placed * 7919) % 997);
  run("open", gold, usd);
  while (placed < open) place(ask, somePrice());
  const step = (): number => {
    const price = somePrice();
    return place(ask, price) + run("cancel", ann, ask, price, placed) + place(ask, somePrice()) + place(bid, 2000);
  };
  return { commands: 4, step };
}

/** Each step reserves two holds, posts one of them, and lets the oldest expire. */
export function holdsLoad(open: number): Load {
  const machine = machineWith("examples/holds");
  let [id, now] = [0, 0];
  const run = (command: string, ...args: Value[]): number => call(machine, "examples/holds", command, args, now);
  const reserve = (until: number): number => run("reserve", ann, ++id, [0, usd, ann, 5, until]);
  while (id < open) reserve(id + 1);
  const step = (): number => {
    now++;
    return reserve(now + open) + reserve(now + 1 + ((id * 7919) % open)) + run("post", ann, id, 3) + run("expire", 1);
  };
  return { commands: 4, step };
}
