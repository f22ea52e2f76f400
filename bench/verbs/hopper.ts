/**
 * `juno bench hopper`: transfers a second in a node's state machine, on one core, by number of accounts. A transfer is one call of
 * `StateMachine.apply`: it decodes the command, runs it, unpacks and packs rows, and prints the outcome.
 */

import type { Measured, RunFile } from "../data/run-file.ts";
import type { CommonFlags, Session } from "../experiment/session.ts";
import { payloadOf, transferCall } from "../load/money-accounts.ts";
import { requireOk } from "../load/workloads.ts";
import { barPanel, type Picture, picture } from "../report/charts.ts";
import { startBenchMachine, startMoneyMachine } from "./parts/bench-machine.ts";
import { yieldToSignals } from "./parts/yield-to-signals.ts";
import type { Benchmark } from "./run-benchmark.ts";

export type HopperFlags = CommonFlags & { readonly accounts?: readonly number[] };

/** A run has `blocks` of transfers; V8 still compiles hot paths during the `warmUps`. */
const full = { accounts: [1000, 10_000, 100_000], runs: 9, warmUps: 5, blocks: 10 };
const quick = { accounts: [1000], runs: 2, warmUps: 1, blocks: 2 };
const blockTransfers = 1000;
const metric = "transfers by processor time";

/** Prepares a transfer, and returns the function that applies it. */
type Prepare = () => () => Uint8Array;

export const hopperBenchmark: Benchmark<HopperFlags> = {
  name: "hopper",
  headline: /by processor time/,
  nodes: "none",
  measure,
  pictures,
};

async function measure(flags: HopperFlags, session: Session): Promise<Measured> {
  const { warmUps, blocks, ...base } = flags.quick ? quick : full;
  const { accounts = base.accounts, runs = base.runs } = flags;
  const bar = session.bar("machines", accounts.length + 1);
  const rows = session.keptRows();
  const measureMachine = async (x: string, prepare: Prepare): Promise<void> => {
    for (let run = 1 - warmUps; run <= runs; run++) {
      const value = await rateOf(prepare, blocks, session.signal);
      if (run > 0) rows.push({ series: "transfers", xName: "state", x, run, metric, unit: "transfers/s", value });
    }
    bar(rows.length / runs);
  };
  // One machine at a time: the time that garbage collection spends on its rows belongs to the figure.
  for (const count of accounts) {
    const machine = await startMoneyMachine(count, session.signal);
    await measureMachine(`std/money, ${count.toLocaleString("en")} accounts`, () => {
      const owner = session.random.below(machine.accounts.owners.length);
      const payload = payloadOf(transferCall(machine.accounts, owner, session.random));
      return () => machine.apply(payload, owner);
    });
  }
  const applyDemo = startBenchMachine();
  await measureMachine("demo, 2 accounts", () => applyDemo);
  const notes = [
    "one thread, from a command's bytes to its outcome's, without signatures; transfers of std/money are between random accounts.",
    "processor time includes V8's own threads, which compile and collect garbage.",
  ];
  return { settings: { accounts, runs, transfers: blocks * blockTransfers }, rows, samples: [], errors: [], notes };
}

async function rateOf(prepare: Prepare, blocks: number, signal: AbortSignal): Promise<number> {
  let us = 0;
  for (let block = 0; block < blocks; block++) {
    await yieldToSignals(signal);
    const transfers = Array.from({ length: blockTransfers }, prepare);
    const before = process.cpuUsage();
    for (const apply of transfers) requireOk({ outcome: apply() });
    const { user, system } = process.cpuUsage(before);
    us += user + system;
  }
  return (blocks * blockTransfers * 1e6) / us;
}

function pictures({ setup, settings, summary }: RunFile): Picture[] {
  const panel = barPanel("From a command's bytes to its outcome's", summary, ({ x }) => String(x));
  return [
    picture(
      "hopper",
      setup,
      {
        question: "How fast does the state machine run transfers?",
        load: `on one thread; median of ${settings.runs} runs`,
        isPlaced: false,
      },
      [panel],
    ),
  ];
}
