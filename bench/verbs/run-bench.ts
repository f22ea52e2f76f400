/** `juno bench`: all its verbs, and the flags of those that compare. Each benchmark is loaded when its verb runs. */

import { buildApplication, buildCommand, buildRouteMap, type Command, type RouteMap, run } from "@stricli/core";
import type { RunBench } from "../../cli/bench/bench.ts";
import type { Context } from "../../cli/context.ts";
import { exitCodes } from "../../cli/exit-codes.ts";
import { textOf, wholeNumberIn } from "../../cli/flags.ts";
import { junoVersion } from "../../config/version.ts";
import { partNames, peerLoadNames } from "../data/axes.ts";
import type { AgainstFlags } from "./against.ts";
import type { AllFlags } from "./all.ts";
import type { BooksBenchFlags } from "./books.ts";
import type { CheckFlags } from "./check.ts";
import type { PeersFlags } from "./peers.ts";
import type { PlotFlags } from "./plot.ts";
import {
  clusterCommand,
  coresCommand,
  firstCommand,
  floodCommand,
  historyCommand,
  hostsCommand,
  latencyCommand,
  recoveryCommand,
  throughputCommand,
} from "./routes/cluster-commands.ts";
import {
  commandsFlag,
  commonFlags,
  extentFlags,
  listFlag,
  namesFlag,
  nodeFlags,
  nodesFlag,
  ratioGroupNames,
  secondsFlag,
  workloadFlags,
} from "./routes/flags.ts";
import { gasCommand, hopperCommand, microCommand } from "./routes/part-commands.ts";

const checkCommand = buildCommand<CheckFlags, [], Context>({
  loader: async () => {
    const { check } = await import("./check.ts");
    return async function (this: Context, flags: CheckFlags): Promise<void> {
      await check(this, flags);
    };
  },
  parameters: {
    flags: {
      bounds: {
        kind: "parsed",
        parse: textOf,
        brief: "Bounds that replace those of bench/bounds.json",
        placeholder: "file",
        optional: true,
      },
      only: namesFlag("Only these groups of ratios, or the tests", [...ratioGroupNames, "tests"] as const),
      runs: commonFlags.runs,
      set: nodeFlags.set,
      commands: commandsFlag("5000, or 4000 with --quick"),
      engine: commonFlags.engine,
      seed: commonFlags.seed,
      json: { ...commonFlags.json, brief: "Print setup, ratios and bounds as JSON" },
      quick: { ...commonFlags.quick, brief: "Only the steady ratios, in about a minute" },
    },
  },
  docs: {
    brief: "Compare ratios of one run with their bounds; exits with 1 if one is broken",
    customUsage: [
      { input: "--quick", brief: "the steady ratios" },
      { input: "--only library,queries", brief: "two groups" },
      { input: "--only tests", brief: "a checkout's tests of time and memory" },
    ],
    fullDescription:
      "Both sides of a ratio are measured in the same run, so a slow machine does not fail it. In a checkout, the tests of time and memory follow, which need a quiet machine.",
  },
});

const runFileOf = (brief: string) => ({ brief, parse: textOf, placeholder: "file" });

const compareCommand: Command<Context> = buildCommand<object, [string, string], Context>({
  loader: async () => {
    const { compare } = await import("./compare.ts");
    return function (this: Context, _flags: object, before: string, after: string): void {
      compare(this, before, after);
    };
  },
  parameters: {
    positional: { kind: "tuple", parameters: [runFileOf("A run file, or its folder"), runFileOf("A later one")] },
  },
  docs: {
    brief: "Two runs of one benchmark side by side; marks figures whose spreads do not overlap",
    customUsage: [{ input: "bench/results/first-A bench/results/first-B", brief: "by their folders" }],
  },
});

const plotCommand: Command<Context> = buildCommand<PlotFlags, string[], Context>({
  loader: async () => (await import("./plot.ts")).plot,
  parameters: {
    flags: {
      out: { ...commonFlags.out, brief: "Folder for the pictures; that of a single run, or a new one, unless given" },
    },
    positional: { kind: "array", minimum: 1, parameter: runFileOf("A run file, or its folder") },
  },
  docs: {
    brief:
      "Saved runs of one benchmark in one picture, labelled by what differs; draws a single run or folder again, with its figures.md",
    customUsage: [{ input: "before after --out both", brief: "by their folders" }],
  },
});

const againstCommand: Command<Context> = buildCommand<AgainstFlags, [string], Context>({
  loader: async () => {
    const [{ runBenchmark }, { againstBenchmark, comparisonFlags }] = await Promise.all([
      import("./run-benchmark.ts"),
      import("./against.ts"),
    ]);
    return async function (this: Context, flags: AgainstFlags, checkout: string): Promise<void> {
      await runBenchmark(this, againstBenchmark, comparisonFlags(flags, checkout));
    };
  },
  parameters: {
    flags: {
      nodes: nodesFlag,
      ...extentFlags,
      ...workloadFlags,
      ...nodeFlags,
    },
    aliases: { n: "nodes" },
    positional: {
      kind: "tuple",
      parameters: [{ brief: "Another checkout, with its packages installed", parse: textOf, placeholder: "checkout" }],
    },
  },
  docs: {
    brief: "Which checkout is faster, with its own client; short for throughput --against --other-client",
    customUsage: [{ input: "../juno-before", brief: "after git worktree add ../juno-before COMMIT" }],
  },
});

const peersCommand: Command<Context> = buildCommand<PeersFlags, [], Context>({
  loader: async () => {
    const { peers } = await import("./peers.ts");
    return async function (this: Context, flags: PeersFlags): Promise<void> {
      await peers(this, flags);
    };
  },
  parameters: {
    flags: {
      ...workloadFlags,
      workload: {
        ...workloadFlags.workload,
        brief: "Only this load from many keys (money, the demo, and the demo from one key)",
      },
      keys: { ...workloadFlags.keys, brief: "Clients of Juno, and connections to the others (256)" },
      only: namesFlag("Only these loads", peerLoadNames),
      seconds: secondsFlag("Seconds of each turn (5)"),
      rates: listFlag("Steady commands per second (500,1000)", 1, 1_000_000),
      ...nodeFlags,
      runs: { ...nodeFlags.runs, brief: "Turns of each system for each load (5)" },
    },
  },
  docs: {
    brief: "Juno next to etcd, and to PostgreSQL if it is installed, with the same loads in turn",
    customUsage: [
      { input: "--only clients,steady", brief: "needs etcd on PATH (Debian: apt-get install etcd-server)" },
    ],
  },
});

const allCommand: Command<Context> = buildCommand<AllFlags, [], Context>({
  loader: async () => {
    const { all } = await import("./all.ts");
    return async function (this: Context, flags: AllFlags): Promise<void> {
      await all(this, flags);
    };
  },
  parameters: {
    flags: {
      against: {
        kind: "parsed",
        parse: textOf,
        brief: "Also compare with this checkout",
        placeholder: "checkout",
        optional: true,
      },
      only: namesFlag("Only these parts", partNames),
      ...nodeFlags,
    },
  },
  docs: {
    brief: "All published figures into one folder; continues after a benchmark fails",
    customUsage: [{ input: "--out docs/benchmarks", brief: "what docs/performance.md shows" }],
  },
});

const booksCommand: Command<Context> = buildCommand<BooksBenchFlags, [], Context>({
  loader: async () => (await import("./books.ts")).benchBooks,
  parameters: {
    flags: {
      nodes: nodesFlag,
      set: nodeFlags.set,
      postings: {
        kind: "parsed",
        parse: wholeNumberIn(30_000, 400_000),
        brief: "Postings of the short book; the long one has ten times as many",
        placeholder: "count",
        default: "100000",
      },
      runs: {
        kind: "parsed",
        parse: wholeNumberIn(1, 99),
        brief: "Comparisons of the rates",
        placeholder: "count",
        default: "3",
      },
    },
    aliases: { n: "nodes" },
  },
  docs: {
    brief: "The import and the statements of juno books; exits with 1 if a ratio is outside its bound",
    customUsage: [{ input: "-n 1 --postings 30000", brief: "the smallest size, on one node; about five minutes" }],
  },
});

type Verb =
  | "first"
  | "throughput"
  | "cores"
  | "flood"
  | "latency"
  | "recovery"
  | "history"
  | "hosts"
  | "cluster"
  | "micro"
  | "gas"
  | "hopper"
  | "books"
  | "check"
  | "plot"
  | "compare"
  | "against"
  | "peers"
  | "all";

export const benchRoutes: RouteMap<Context> = buildRouteMap<Verb, Context>({
  routes: {
    first: firstCommand,
    throughput: throughputCommand,
    cores: coresCommand,
    flood: floodCommand,
    latency: latencyCommand,
    recovery: recoveryCommand,
    history: historyCommand,
    hosts: hostsCommand,
    cluster: clusterCommand,
    micro: microCommand,
    gas: gasCommand,
    hopper: hopperCommand,
    books: booksCommand,
    check: checkCommand,
    plot: plotCommand,
    compare: compareCommand,
    against: againstCommand,
    peers: peersCommand,
    all: allCommand,
  },
  docs: { brief: "Measure Juno on this machine, or on your hosts" },
});

const tasks: Readonly<Record<string, readonly Verb[]>> = {
  "Measure clusters that the benchmark starts in temporary folders": [
    "throughput",
    "cores",
    "flood",
    "latency",
    "recovery",
    "first",
    "hosts",
    "history",
    "books",
  ],
  "Measure your running cluster": ["cluster"],
  "Measure parts of a node": ["micro", "hopper", "gas"],
  "Compare with other systems, versions or bounds": ["peers", "against", "check"],
  "Show and publish results": ["plot", "compare", "all"],
};

function helpText(): string {
  const line = (verb: Verb): string => `  ${verb.padEnd(12)}${benchRoutes.getRoutingTargetForInput(verb)?.brief}\n`;
  const groups = Object.entries(tasks).map(([task, verbs]) => `${task}\n${verbs.map(line).join("")}`);
  return `${benchRoutes.brief}

Usage:    juno bench VERB ...
Example:  juno bench first --quick
          juno bench throughput --nodes 4,7,10 --runs 3

Figures are written as JSON and CSV, and pictures as SVG and PNG. After a verb, --help prints its flags and examples.

COMMANDS

${groups.join("\n")}`;
}

export const runBench: RunBench = async (context, args) => {
  if (args.every((word) => word === "--help" || word === "-h")) {
    context.process.stdout.write(helpText());
    context.process.exitCode = exitCodes.ok;
    return;
  }
  const application = buildApplication(benchRoutes, {
    name: "juno bench",
    versionInfo: { currentVersion: junoVersion() },
    scanner: { caseStyle: "allow-kebab-for-camel", allowArgumentEscapeSequence: true },
    documentation: { caseStyle: "convert-camel-to-kebab", onlyRequiredInUsageLine: true },
    determineExitCode: () => exitCodes.failed,
  });
  await run(application, args, context);
};
