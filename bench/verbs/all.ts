/** `juno bench all`: every figure of docs/performance.md into one folder. */

import { join } from "node:path";
import { type Context, fail } from "../../cli/context.ts";
import { exitCodes } from "../../cli/exit-codes.ts";
import { listenToStopSignals } from "../../cluster/ops/launch/stop-signals.ts";
import { availableProcessors } from "../../config/available-processors.ts";
import { type PartName, publishedParts } from "../data/axes.ts";
import { packageRoot } from "../data/installation.ts";
import type { CommonFlags } from "../experiment/session.ts";
import { isPossibleHere } from "../faults/fault-kinds.ts";
import { floodSeconds } from "../load/measure-flood.ts";
import type { Report } from "../report/report.ts";
import { readNodeSettings } from "../testbed/node-settings.ts";
import { againstBenchmark, comparisonFlags } from "./against.ts";
import { checkBenchmark } from "./check.ts";
import { contractsBenchmark, coresBenchmark, spreadBenchmark } from "./cores.ts";
import { faultsBenchmark, floodBenchmark, memoryBenchmark } from "./flood.ts";
import { gasBenchmark } from "./gas.ts";
import { historyBenchmark } from "./history.ts";
import { hopperBenchmark } from "./hopper.ts";
import { runHosts } from "./hosts/run-hosts.ts";
import { type HostsFlags, hostSizesReport, hostsReport } from "./hosts.ts";
import { latencyBenchmark, regionsBenchmark, sizesBenchmark } from "./latency.ts";
import { microBenchmark } from "./micro.ts";
import { batchesBenchmark, peersBenchmark } from "./peers.ts";
import { recoveryBenchmark } from "./recovery.ts";
import { allowsSharedProcesses } from "./refused-flags.ts";
import { type Benchmark, outFolder, runBenchmark } from "./run-benchmark.ts";
import { separateBenchmark, smallbankBenchmark, throughputBenchmark } from "./throughput.ts";

export type AllFlags = CommonFlags & { readonly against?: string; readonly only?: readonly PartName[] };

/** Of the measurements that do not last `floodSeconds`. */
const seconds = 3;
/** The fewest whose median ignores one disturbed run. */
const runs = 3;
/** Eight slices. A shared processor can stay slow for seconds, so with fewer slices a speed-up may be above the ideal. */
const speedUpSeconds = 12;

/** A lie, censorship and a restart. `recovery` covers a leader that only stops. */
const memberFaults = ["equivocate", "censor", "restart"] as const;
/** The fewest with which a node starts all its threads for contracts. */
const manyProcessors = 8;

/** The parts that run without `--only`. */
export function defaultParts(against: string | undefined): readonly PartName[] {
  return against === undefined ? publishedParts : [...publishedParts, "against"];
}

/** False if the settings need a process for each node. */
export function mayShareProcesses(set: readonly string[], env: Context["process"]["env"]): boolean {
  try {
    return allowsSharedProcesses({}, readNodeSettings(set, env));
  } catch {
    // Each part reports a wrong setting itself.
    return false;
  }
}

export async function all(context: Context, { against, only, ...flags }: AllFlags): Promise<void> {
  const chosen: readonly PartName[] = only ?? defaultParts(against);
  const parts = partsOf(
    context,
    { ...flags, out: outFolder(flags.out, "all", new Date().toISOString()) },
    against,
    only === undefined,
  );
  if (only === undefined && !flags.quick)
    context.process.stderr.write("Estimated duration of all parts: about an hour.\n");
  const signals = listenToStopSignals();
  const failed: PartName[] = [];
  let areAllRefused = true;
  for (const name of chosen) {
    if (signals.stop.aborted) break;
    const startedAt = performance.now();
    const hasPassed = await parts[name]();
    if (!hasPassed) failed.push(name);
    areAllRefused &&= !hasPassed && context.process.exitCode === exitCodes.usage;
    context.process.stderr.write(`all: ${name} took ${Math.round((performance.now() - startedAt) / 1000)} s\n`);
  }
  signals.dispose();
  const code = areAllRefused ? exitCodes.usage : exitCodes.failed;
  if (failed.length > 0) fail(context, code, `all: some parts failed; repeat them with --only ${failed.join(",")}`);
}

/** Each part resolves with false if it fails. */
function partsOf(
  context: Context,
  common: CommonFlags,
  against: string | undefined,
  maySkip: boolean,
): Record<PartName, () => Promise<boolean>> {
  /** `sizes` replace the benchmark's defaults, except in the quick form. */
  const sized = <Flags extends CommonFlags>(flags: Flags, sizes: Partial<Flags>): Flags =>
    // The parser gives a flag that was left out the value undefined.
    common.quick ? flags : { ...sizes, ...flags, runs: flags.runs ?? sizes.runs };
  const part =
    <Flags extends CommonFlags>(
      benchmark: Benchmark<Flags>,
      flags: NoInfer<Flags>,
      sizes: Partial<NoInfer<Flags>> = {},
    ) =>
    () =>
      runBenchmark(context, { ...benchmark, maySkip }, sized(flags, sizes));
  const hostsPart =
    ({ name }: Report, flags: HostsFlags, sizes: Partial<HostsFlags>) =>
    () =>
      runHosts(context, { name, maySkip, flags: sized(flags, sizes) });
  const onFour = { ...common, nodes: 4 };
  // The demo warms a cluster up in a third of the time. `peers` measures std/money.
  const demo = { ...common, workload: "demo" };
  const setting = (key: string, value: string): string[] => [
    ...(common.set ?? []).filter((text) => !text.startsWith(`${key}=`)),
    `${key}=${value}`,
  ];
  const loneValidator = { nodes: 1, only: ["validator"], set: setting("threads.layout", "spread") } as const;
  const timed = { seconds: floodSeconds, runs };
  // 64 processes need too much memory.
  const mayShare = mayShareProcesses(common.set ?? [], context.process.env);
  const continents = join(packageRoot, "examples", "regions", "continents.toml");
  const smallbank = join(packageRoot, "examples", "workload", "smallbank.mjs");
  return {
    peers: part(peersBenchmark, { ...common, only: ["clients", "steady", "in-flight"] }, { rates: [500] }),
    batches: part(batchesBenchmark, { ...common, only: ["batches"] }),
    check: part(checkBenchmark, common, { commands: 4000 }),
    against: against === undefined ? async () => true : part(againstBenchmark, comparisonFlags(onFour, against)),
    hosts: hostsPart(hostsReport, { ...demo, nodes: [4] }, { seconds, runs }),
    "host-sizes": hostsPart(
      hostSizesReport,
      // With shorter timeouts, the copies of late commands take much of each link.
      { ...demo, nodes: [4, 7, 10], set: setting("consensus.timeoutScale", "4") },
      { seconds: floodSeconds, runs, warmUp: 12 },
    ),
    cores: part(coresBenchmark, onFour, { seconds: floodSeconds, runs, accounts: 10_000 }),
    spread: part(spreadBenchmark, { ...demo, ...loneValidator }, { seconds: speedUpSeconds }),
    contracts: part(
      contractsBenchmark,
      { ...common, ...loneValidator, processors: manyProcessors },
      { seconds: floodSeconds, cores: [Math.min(manyProcessors, availableProcessors())] },
    ),
    throughput: mayShare
      ? part(throughputBenchmark, { ...demo, processes: "auto" }, { ...timed, nodes: [4, 16, 64] })
      : part(throughputBenchmark, demo, { ...timed, nodes: [4, 16, 32] }),
    separate: part(separateBenchmark, demo, { ...timed, nodes: [4, 8, 12, 16, 20] }),
    smallbank: part(
      smallbankBenchmark,
      { ...common, workload: smallbank },
      { accounts: 10_000, keys: 16, nodes: [4], seconds: 5, runs },
    ),
    latency: part(
      latencyBenchmark,
      { ...demo, via: ["library", "gateway"] },
      { rates: [200, 1000, 2500, 4000, 8000, 10_000], seconds },
    ),
    sizes: part(
      sizesBenchmark,
      { ...demo, via: ["library"], ...(mayShare && { processes: "auto" }) },
      { nodes: mayShare ? [4, 16, 64] : [4, 16], rates: [50, 200, 500, 1500, 4000, 8000], seconds: 5, runs },
    ),
    flood: part(
      floodBenchmark,
      { ...demo, open: [1, 64, 4096], batched: false, every: 500 },
      { seconds: floodSeconds, runs },
    ),
    memory: part(
      memoryBenchmark,
      { ...common, nodes: [1], batched: false, every: 2000, set: setting("threads.layout", "single,spread") },
      { seconds: 30, runs: 1, warmUp: 0 },
    ),
    recovery: part(
      recoveryBenchmark,
      { ...common, rate: 500, fault: (["kill", "freeze"] as const).filter(isPossibleHere) },
      { runs },
    ),
    faults: part(faultsBenchmark, { ...demo, open: [256], batched: false, every: 500, fault: memberFaults }, { runs }),
    regions: part(regionsBenchmark, { ...demo, regions: continents, rates: [5, 500] }),
    history: part(historyBenchmark, common, { entries: [60_000, 200_000] }),
    hopper: part(hopperBenchmark, common, { runs: 5 }),
    micro: part(microBenchmark, common, { runs: 3, ms: 100 }),
    gas: part(gasBenchmark, common, { runs: 3 }),
  };
}
