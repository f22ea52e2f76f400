/**
 * Compares a transfer with guards (rules 3) with one without (rules 2), in turns, for std/money and std/coin: `node bench/money.ts`.
 * The machine that is made first runs slower, so a second process makes them in the other order.
 */

import { fileURLToPath } from "node:url";
import { rulesOf } from "../hopper/ir/rules.ts";
import { answerJob, askProcess } from "./harness/measuring-process.ts";
import { createRandom } from "./harness/random.ts";
import { type Block, type CoinModule, transfersOf } from "./harness/transfers.ts";

type Job = {
  readonly path: CoinModule;
  readonly order: readonly number[];
  readonly runs: number;
  readonly accounts: number;
};
/** By the number of the rules. */
type Times = Record<number, number>;

const blocks = 4;

if (process.argv[2] === undefined) {
  for (const path of ["std/money", "std/coin"] as const) await compare({ path, runs: 101, accounts: 10_000 });
} else await answerJob(measure);

/** Microseconds of processor time for a transfer, in each run. */
async function measure({ path, order, runs, accounts }: Job, signal: AbortSignal): Promise<Times[]> {
  const checkout = fileURLToPath(new URL("..", import.meta.url));
  const random = createRandom(1);
  const machines: { readonly rules: number; readonly block: Block }[] = [];
  for (const rules of order) {
    machines.push({
      rules,
      block: await transfersOf(checkout, "compiled", accounts, { random, signal }, path, rulesOf(rules)),
    });
  }
  return Array.from({ length: runs }, () => {
    const times: Times = {};
    for (const { rules, block } of random.shuffled(machines)) {
      const before = process.cpuUsage();
      for (let i = 0; i < blocks; i++) block.run();
      const { user, system } = process.cpuUsage(before);
      times[rules] = (user + system) / (blocks * block.transfers);
    }
    return times;
  });
}

async function compare(sizes: Omit<Job, "order">): Promise<void> {
  const { signal } = new AbortController();
  const program = [process.execPath, fileURLToPath(import.meta.url)] as const;
  const orders = [
    [2, 3],
    [3, 2],
  ];
  const found: Times[][] = [];
  for (const order of orders) found.push(await askProcess<Job, Times[]>(program, { ...sizes, order }, signal));
  /** Over both orders. Neighbouring runs meet the same load, so ratios vary less than times. */
  const middle = (of: (times: Times) => number): number =>
    Math.sqrt(found.reduce((product, runs) => product * median(runs.map(of)), 1));
  const [plain, guarded] = [2, 3].map((rules) => middle((times) => times[rules] ?? Number.NaN));
  const ratio = middle((times) => (times[3] ?? Number.NaN) / (times[2] ?? Number.NaN));
  process.stdout.write(
    `processor time for a transfer of ${sizes.path}: rules 2 ${plain?.toFixed(2)} µs, rules 3 ${guarded?.toFixed(2)} µs, ratio ${ratio.toFixed(3)}\n`,
  );
}

function median(values: readonly number[]): number {
  return values.toSorted((a, b) => a - b)[values.length >> 1] ?? Number.NaN;
}
