/**
 * `juno bench hopper`: transfers of std/coin a second on one core, diffs as canonical bytes included, by evaluator and number of accounts.
 *
 * A run lasts `roundMs` and consists of blocks of a thousand transfers between random accounts. It gives two figures: all transfers by
 * processor time, and the fastest block by wall-clock time, which no other process interrupted.
 */
import { fileURLToPath } from "node:url";
import type { Benchmark, CommonFlags, Session } from "./harness/session.ts";
import { type Block, transfersOf } from "./harness/transfers.ts";
import { yieldToSignals } from "./harness/yield-to-signals.ts";
import { type Panel, type Picture, picture, pointsOf } from "./report/charts.ts";
import type { Measured, RunFile } from "./report/run-file.ts";
import { ofMetric, type Row } from "./report/series.ts";

export type HopperFlags = CommonFlags & { readonly accounts?: readonly number[] };

const full = { accounts: [1000, 10_000, 100_000, 1_000_000], runs: 9 };
const quick = { accounts: [1000], runs: 2 };
const evaluators = ["compiled", "reference"] as const;
const roundMs = 300;
const checkout = fileURLToPath(new URL("..", import.meta.url));
const byCpu = "transfers by processor time";
const fastest = "transfers in the fastest block";

export const hopperBenchmark: Benchmark<HopperFlags> = { name: "hopper", measure, pictures };

async function measure(flags: HopperFlags, session: Session): Promise<Measured> {
  const base = flags.quick ? quick : full;
  const { accounts = base.accounts, runs = base.runs } = flags;
  const bar = session.bar("measurements", runs * accounts.length * evaluators.length);
  const rows: Row[] = [];
  let done = 0;
  for (const size of accounts) {
    // One machine at a time: the time that garbage collection spends on its rows belongs to the figure.
    for (const evaluator of evaluators) {
      const block = await transfersOf(checkout, evaluator, size, session);
      for (let i = 1; i <= runs; i++) {
        await yieldToSignals(session.signal);
        for (const [metric, value] of Object.entries(measureRound(block))) {
          rows.push({ series: evaluator, xName: "accounts", x: size, run: i, metric, unit: "transfers/s", value });
        }
        bar(++done);
      }
    }
  }
  const notes = [
    `one thread; diffs as canonical bytes; without decoding of arguments and without signatures; ${roundMs} ms a run.`,
    "processor time includes V8's own threads, which compile and collect garbage.",
  ];
  return { settings: { accounts, runs, evaluators }, rows, samples: [], errors: [], notes };
}

function measureRound({ transfers: blockTransfers, run }: Block): Readonly<Record<string, number>> {
  const before = process.cpuUsage();
  const end = performance.now() + roundMs;
  let leastMs = Number.POSITIVE_INFINITY;
  let transfers = 0;
  for (let now = performance.now(); now < end; ) {
    run();
    transfers += blockTransfers;
    const after = performance.now();
    leastMs = Math.min(leastMs, after - now);
    now = after;
  }
  const { user, system } = process.cpuUsage(before);
  return { [byCpu]: (transfers / (user + system)) * 1_000_000, [fastest]: (blockTransfers / leastMs) * 1000 };
}

function pictures({ setup, settings, summary }: RunFile): Picture[] {
  const panels = [byCpu, fastest].map(
    (metric): Panel => ({
      title: metric,
      x: { title: "accounts", scale: "log", values: [settings.accounts ?? []].flat().map(Number) },
      y: { title: "transfers/s" },
      marks: [{ kind: "line", dots: true, points: pointsOf(ofMetric(summary, metric)) }],
    }),
  );
  return [picture("hopper", setup, `Transfers of std/coin on one core (median of ${settings.runs} runs)`, panels)];
}
