/** Runs transfers of std/coin between random accounts, diffs as canonical bytes included, on the contract machine of any checkout. */

import { readFileSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { rules1 } from "../../hopper/ir/rules.ts";
import type { Evaluator, Machine } from "../../hopper/run/machine.ts";
import type { Value } from "../../hopper/run/value.ts";
import type { Session } from "../harness/session.ts";
import { yieldToSignals } from "../harness/yield-to-signals.ts";

const blockTransfers = 1000;
/** V8 still compiles hot paths until then. */
export const warmUpTransfers = 100_000;
const gasLimit = 1_000_000;

const path = "std/coin";

/** `run` does `transfers` transfers and returns the bytes of their diffs. */
export type Block = { readonly transfers: number; readonly run: () => number };

/** Loads the modules that this needs from a checkout. */
async function partsOf(checkout: string) {
  const load = (path: string) => import(pathToFileURL(join(checkout, path)).href);
  const [check, lower, machine, tests, hashes] = await Promise.all([
    load("hopper/check/module.ts") as Promise<typeof import("../../hopper/check/module.ts")>,
    load("hopper/lower/lower-module.ts") as Promise<typeof import("../../hopper/lower/lower-module.ts")>,
    load("hopper/run/machine.ts") as Promise<typeof import("../../hopper/run/machine.ts")>,
    load("hopper/run/run-tests.ts") as Promise<typeof import("../../hopper/run/run-tests.ts")>,
    load("pools/sha256.ts") as Promise<typeof import("../../pools/sha256.ts")>,
  ]);
  return { ...check, ...lower, ...machine, ...tests, ...hashes };
}

type Parts = Awaited<ReturnType<typeof partsOf>>;

/** Prepares a machine with `accounts` accounts of a million each, and runs it until V8 has compiled it. */
export async function transfersOf(
  checkout: string,
  evaluator: Evaluator,
  accounts: number,
  { random, signal, warmUp = warmUpTransfers }: Pick<Session, "random" | "signal"> & { readonly warmUp?: number },
): Promise<Block> {
  const parts = await partsOf(checkout);
  const { createMachine, sha256 } = parts;
  const machine = createMachine({ sha256, evaluator, rules: rules1 });
  machines++;
  installCoin(checkout, parts, machine);
  const issuer: Value = [0, keyOf(accounts)];
  const unit: Value = [0, issuer, "USD"];
  const owners = Array.from({ length: accounts }, (_, i) => keyOf(i));
  const signers = owners.map(({ bytes }) => new Set([bytes]));
  const accountOf = (i: number): Value => [0, [0, owners[i] ?? 0], "main"];
  const bank = new Set([keyOf(accounts).bytes]);
  const pause = async (done: number): Promise<void> => {
    if (done % blockTransfers !== 0) return;
    await yieldToSignals(signal);
  };
  for (let i = 0; i < accounts; i++) {
    await pause(i);
    step(parts, machine, "issue", [unit, accountOf(i), 1_000_000], bank);
  }
  const run = (): number => {
    let bytes = 0;
    for (let i = 0; i < blockTransfers; i++) {
      const from = random.below(accounts);
      const to = (from + 1 + random.below(accounts - 1)) % accounts;
      bytes += step(parts, machine, "transfer", [unit, accountOf(from), accountOf(to), 1], signers[from] ?? bank);
    }
    if (bytes === 0) throw new Error("assert: transfers have diffs");
    return bytes;
  };
  for (let done = 0; done < warmUp; done += blockTransfers) {
    await pause(done);
    run();
  }
  return { transfers: blockTransfers, run };
}

function installCoin(checkout: string, { checkModule, lowerModule, install }: Parts, machine: Machine): void {
  const source = readFileSync(join(checkout, "hopper", `${path}.hop`), "utf8");
  // Machines of version 0.1 have no rules.
  const rules = machine.rules?.number ?? 1;
  const checked = checkModule(source, path, () => undefined, rules);
  if (!checked.ok) throw new Error(`${path} does not check`);
  install(machine, lowerModule(checked.module, machine.rules), []);
}

/** Number of machines made in this process. */
let machines = 0;

/**
 * 32 bytes in place of a key's hash. Each machine has its own keys: V8 keeps one copy of equal strings in a process, and the second machine to
 * use them would find its rows more slowly.
 */
function keyOf(number: number): { readonly bytes: string } {
  const digits = [number & 255, (number >> 8) & 255, (number >> 16) & 255, machines & 255];
  return { bytes: String.fromCharCode(...digits).padEnd(32, "k") };
}

/** Runs a command and returns the bytes of its diff. */
function step(
  { execute }: Parts,
  machine: Machine,
  command: string,
  args: readonly Value[],
  signers: ReadonlySet<string>,
): number {
  const { failure, changes } = execute(machine, path, command, args, { signers, now: 0, gasLimit });
  if (failure !== undefined) throw new Error(`${command} failed with ${failure.name}`);
  let bytes = 0;
  for (const { table, bytes: key, before, after } of changes) {
    bytes += key.length;
    if (before !== undefined) bytes += table.valueBytes(before).length;
    if (after !== undefined) bytes += table.valueBytes(after).length;
  }
  return bytes;
}
