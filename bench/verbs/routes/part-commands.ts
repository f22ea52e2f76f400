/** The verbs of `juno bench` that measure parts of a node in one process, with their flags. */
import { buildCommand, type Command } from "@stricli/core";
import type { Context } from "../../../cli/context.ts";
import type { GasFlags } from "../gas.ts";
import type { HopperFlags } from "../hopper.ts";
import type { MicroFlags } from "../micro.ts";
import { commonFlags, countFlag, listFlag } from "./flags.ts";
import { loaderOf } from "./load-benchmark.ts";

export const microCommand: Command<Context> = buildCommand<Omit<MicroFlags, "set">, [], Context>({
  loader: loaderOf<MicroFlags>(async () => (await import("../micro.ts")).microBenchmark),
  parameters: {
    flags: {
      sizes: listFlag("Signatures in a batch (1,8,64,256,1000)", 1, 8192),
      ms: countFlag("Milliseconds for each part and run (200)", 1, 60_000),
      ...commonFlags,
    },
  },
  docs: {
    brief: "Single parts: signature engines by batch size, codec, hashes, hops, store, state machine",
    customUsage: [{ input: "--engine noble --sizes 1,64", brief: "one engine" }],
  },
});

export const gasCommand: Command<Context> = buildCommand<Omit<GasFlags, "set">, [], Context>({
  loader: loaderOf<GasFlags>(async () => (await import("../gas.ts")).gasBenchmark),
  parameters: {
    flags: { gas: countFlag("Gas of each part and run (3000000)", 10_000, 8_000_000), ...commonFlags },
  },
  docs: {
    brief: "Processor time for a unit of gas, by entry of the cost table; marks what is underpriced",
    customUsage: [{ input: "--runs 3", brief: "some half a minute" }],
  },
});

export const hopperCommand: Command<Context> = buildCommand<Omit<HopperFlags, "set">, [], Context>({
  loader: loaderOf<HopperFlags>(async () => (await import("../hopper.ts")).hopperBenchmark),
  parameters: {
    flags: {
      accounts: listFlag("Numbers of accounts (1000,10000,100000)", 2, 10_000_000),
      ...commonFlags,
    },
  },
  docs: {
    brief: "Transfers per second in a node's state machine, from bytes to outcome, by number of accounts",
    customUsage: [{ input: "--accounts 10000", brief: "some ten seconds" }],
  },
});
