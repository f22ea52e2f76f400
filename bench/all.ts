/** `juno bench all`: every figure of docs/performance.md into one folder, in sizes that take about an hour and a quarter on two cores. */
import { type Context, fail } from "../cli/context.ts";
import { exitCodes } from "../cli/exit-codes.ts";
import { listenToStopSignals } from "../cluster/ops/launch/stop-signals.ts";
import { againstBenchmark } from "./against.ts";
import { checkBenchmark } from "./check.ts";
import { coresBenchmark } from "./cores.ts";
import { floodBenchmark } from "./flood.ts";
import { gasBenchmark } from "./gas.ts";
import { type PartName, publishedParts } from "./harness/flags.ts";
import { type Benchmark, type CommonFlags, outFolder, runBenchmark } from "./harness/session.ts";
import { historyBenchmark } from "./history.ts";
import { hopperBenchmark } from "./hopper.ts";
import { hostsBenchmark } from "./hosts.ts";
import { latencyBenchmark } from "./latency.ts";
import { microBenchmark } from "./micro.ts";
import { peersBenchmark } from "./peers.ts";
import { recoveryBenchmark } from "./recovery.ts";
import { scalingBenchmark } from "./scaling.ts";
import { throughputBenchmark } from "./throughput.ts";

export type AllFlags = CommonFlags & { readonly against?: string; readonly only?: readonly PartName[] };

export async function all(context: Context, { against, only, ...flags }: AllFlags): Promise<void> {
  const chosen: readonly PartName[] = only ?? [
    ...publishedParts,
    ...(against === undefined ? [] : ["against" as const]),
  ];
  const parts = partsOf(context, { ...flags, out: outFolder(flags.out, "all", new Date().toISOString()) }, against);
  const signals = listenToStopSignals();
  const failed: PartName[] = [];
  for (const name of chosen) {
    if (signals.stop.aborted) break;
    const startedAt = performance.now();
    if (!(await parts[name]())) failed.push(name);
    context.process.stderr.write(`all: ${name} took ${Math.round((performance.now() - startedAt) / 1000)} s\n`);
  }
  signals.dispose();
  if (failed.length > 0)
    fail(context, exitCodes.failed, `all: some parts failed; repeat them with --only ${failed.join(",")}`);
}

/** Each part resolves with false if it fails. */
function partsOf(
  context: Context,
  common: CommonFlags,
  against: string | undefined,
): Record<PartName, () => Promise<boolean>> {
  /** `sizes` replace the benchmark's defaults, except in the quick form. */
  const part =
    <Flags extends CommonFlags>(
      benchmark: Benchmark<Flags>,
      flags: NoInfer<Flags>,
      sizes: Partial<NoInfer<Flags>> = {},
    ) =>
    () =>
      // The parser gives a flag that was left out the value undefined.
      runBenchmark(context, benchmark, common.quick ? flags : { ...sizes, ...flags, runs: flags.runs ?? sizes.runs });
  const onFour = { ...common, nodes: 4 };
  // `peers` publishes the latencies at 500 and 1,000 a second.
  const rates = [100, 300, 700, 1500, 2000, 3000, 4000, 6000, 8000];
  return {
    peers: part(peersBenchmark, common),
    check: part(checkBenchmark, common, { commands: 4000 }),
    against:
      against === undefined ? async () => true : part(againstBenchmark, { ...onFour, checkout: against }, { runs: 9 }),
    hosts: part(hostsBenchmark, onFour),
    cores: part(coresBenchmark, onFour),
    throughput: part(throughputBenchmark, { ...common, workload: "demo" }, { nodes: [4, 7, 10, 16], runs: 3 }),
    latency: part(latencyBenchmark, common, { rates, runs: 3 }),
    flood: part(
      floodBenchmark,
      { ...common, batched: false, every: common.quick ? 100 : 2000 },
      { runs: 1, seconds: 300 },
    ),
    recovery: part(recoveryBenchmark, { ...onFour, rate: 500 }, { runs: 3 }),
    history: part(historyBenchmark, common),
    hopper: part(hopperBenchmark, common, { runs: 5 }),
    micro: part(microBenchmark, common, { runs: 3, ms: 100 }),
    gas: part(gasBenchmark, common, { runs: 3 }),
    scaling: part(scalingBenchmark, { ...common, check: true }, { runs: 1, fewChecks: true }),
  };
}
