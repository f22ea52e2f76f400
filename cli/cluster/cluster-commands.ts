/** The verbs for running a cluster, with their flags and help texts. Each verb's code is loaded when it is called. */

import { buildCommand, buildRouteMap, type Command, type FlagParametersForType, type RouteMap } from "@stricli/core";
import { layouts } from "../../config/layouts.ts";
import { engineNames } from "../../pools/engine.ts";
import { adminsMax, validatorsMax } from "../../wire/limits.ts";
import type { Context } from "../context.ts";
import {
  dirFlag,
  oneArgument,
  outputFlag,
  pathOf,
  secondsOf,
  setFlag,
  textOf,
  timeoutFlag,
  wholeNumberIn,
} from "../flags.ts";
import { briefs } from "../verb-list.ts";
import { applicationFlag } from "./application-flag.ts";
import type { ConfigFlags } from "./config.ts";
import type { DownFlags } from "./down.ts";
import type { InitFlags } from "./init.ts";
import { processesFlag } from "./processes-flag.ts";
import type { StartFlags } from "./start.ts";
import type { StatusFlags } from "./status.ts";
import { timeoutScaleFlag } from "./timeout-scale-flag.ts";
import type { UpFlags } from "./up.ts";
import type { VersionFlags } from "./version.ts";

type Flags<T> = FlagParametersForType<T, Context>;

export const nodesFlag: Flags<InitFlags>["nodes"] = {
  kind: "parsed",
  parse: wholeNumberIn(1, validatorsMax),
  brief: "Number of nodes (4)",
  placeholder: "count",
  optional: true,
};

export const foundingFlags: Flags<Omit<InitFlags, "nodes" | "hosts" | "tls" | "admins" | "threshold">> = {
  clients: {
    kind: "parsed",
    parse: wholeNumberIn(0, 1000),
    brief: "Number of clients; programs may share a client, but are faster with one each (2)",
    placeholder: "count",
    optional: true,
  },
  dir: dirFlag,
  basePort: {
    kind: "parsed",
    parse: wholeNumberIn(0, 65_535),
    brief: "First port for nodes; ports for clients start 100 above it; 0 uses free ports (10000)",
    placeholder: "port",
    optional: true,
  },
  host: {
    kind: "parsed",
    parse: textOf,
    brief: "Address of this machine, on which nodes listen (127.0.0.1)",
    placeholder: "host",
    optional: true,
  },
  transport: { kind: "enum", values: ["tcp", "ipc"], brief: "How nodes and clients connect (tcp)", optional: true },
  engine: { kind: "enum", values: engineNames, brief: "Signature engine (simd)", optional: true },
  threads: {
    kind: "parsed",
    parse: wholeNumberIn(0, 256),
    brief: "Threads that check signatures, for each node; 0 uses half of the processors",
    placeholder: "count",
    optional: true,
  },
  layout: {
    kind: "enum",
    values: ["auto", ...layouts],
    brief: "Threads for a node's six actors: single has one, packed three, and spread one for each (auto)",
    optional: true,
  },
  timeoutScale: timeoutScaleFlag,
  application: applicationFlag,
  name: { kind: "parsed", parse: textOf, brief: "The cluster's name (juno)", placeholder: "name", optional: true },
};

export const hostsFlag: Flags<InitFlags>["hosts"] = {
  kind: "parsed",
  parse: textOf,
  brief: "For a cluster on several machines: their addresses, one node on each",
  placeholder: "host,...",
  optional: true,
  variadic: ",",
};

export const upCommand: Command<Context> = buildCommand<UpFlags, [], Context>({
  loader: async () => (await import("./up.ts")).up,
  parameters: {
    flags: {
      nodes: { ...nodesFlag, brief: "Number of nodes of a new cluster (4)" },
      ...foundingFlags,
      processes: processesFlag,
      gateway: { kind: "boolean", brief: "Run the HTTP gateway too", default: true },
      detach: { kind: "boolean", brief: "Run in the background, and return when the cluster answers", optional: true },
    },
    aliases: { n: "nodes", d: "detach" },
  },
  docs: {
    brief: briefs.up,
    customUsage: [
      { input: "-n 4", brief: "four nodes in ./juno-data, created if missing; Ctrl-C stops them" },
      { input: "--detach", brief: "in the background; juno down stops them" },
      { input: "--dir /tmp/seven -n 7 --base-port 0", brief: "seven nodes in another folder, on free ports" },
      {
        input: "--dir /tmp/many -n 16 --processes auto --base-port 0",
        brief: "16 nodes in a few processes, for experiments",
      },
    ],
    fullDescription:
      "Starts a process for each node, shows their state, and restarts nodes that crash. Data is kept.\nIf the folder has a cluster, --engine, --threads, --layout and --processes apply to this run only.",
  },
});

export const downCommand: Command<Context> = buildCommand<DownFlags, [], Context>({
  loader: async () => (await import("./down.ts")).down,
  parameters: {
    flags: {
      dir: dirFlag,
      timeout: { ...timeoutFlag, brief: "Seconds to wait for the cluster to stop; 0 waits forever" },
    },
  },
  docs: {
    brief: briefs.down,
    customUsage: [
      { input: "", brief: "the cluster in ./juno-data, whether it runs in the background or in another terminal" },
    ],
    fullDescription:
      "Stops the nodes and the gateway cleanly, and returns when they have exited. Data is kept.\nIt does not stop nodes that juno start runs, and exits with 1 if it finds one.",
  },
});

export const initCommand: Command<Context> = buildCommand<InitFlags, [], Context>({
  loader: async () => (await import("./init.ts")).init,
  parameters: {
    flags: {
      nodes: nodesFlag,
      ...foundingFlags,
      hosts: hostsFlag,
      tls: {
        kind: "boolean",
        brief: "Encrypt all links, with a new certificate authority; default: if other machines connect",
        optional: true,
      },
      admins: {
        kind: "parsed",
        parse: wholeNumberIn(0, adminsMax),
        brief: "Number of admins, who approve membership changes; with 0, the validators approve them (1)",
        placeholder: "count",
        optional: true,
      },
      threshold: {
        kind: "parsed",
        parse: wholeNumberIn(1, adminsMax),
        brief: "How many admins must approve each change (more than half)",
        placeholder: "count",
        optional: true,
      },
    },
    aliases: { n: "nodes" },
  },
  docs: {
    brief: briefs.init,
    customUsage: [
      { input: "-n 4 --dir ./juno-data", brief: "keys, genesis and configurations of four nodes" },
      { input: "--hosts a.example,b.example,c.example,d.example", brief: "one node for each of four machines" },
    ],
    fullDescription: "Prints the files it wrote. Never overwrites a file.",
  },
});

export const startCommand: Command<Context> = buildCommand<StartFlags, [], Context>({
  loader: async () => (await import("./start.ts")).start,
  parameters: {
    flags: {
      config: {
        kind: "parsed",
        parse: pathOf,
        brief: "The node's config.toml; several nodes share the process, and fail together",
        placeholder: "file",
        variadic: true,
      },
      set: setFlag,
    },
  },
  docs: {
    brief: briefs.start,
    customUsage: [
      {
        input: "--config juno-data/node0/config.toml",
        brief: "until SIGTERM or Ctrl-C; a second signal ends it at once",
      },
    ],
    fullDescription: "Runs a node in this process; its log goes to stderr. Exits with 2 if the configuration is wrong.",
  },
});

export const statusCommand: Command<Context> = buildCommand<StatusFlags, [], Context>({
  loader: async () => (await import("./status.ts")).status,
  parameters: {
    flags: {
      dir: dirFlag,
      timeout: {
        kind: "parsed",
        parse: secondsOf,
        brief: "Seconds to wait for a node; 0 waits forever",
        placeholder: "seconds",
        default: "2",
      },
      hash: {
        kind: "boolean",
        brief:
          "Hash and compare the states; default for an application: of nodes at one index, and in JSON up to 10 MB",
        optional: true,
      },
      output: outputFlag,
    },
    aliases: { o: "output" },
  },
  docs: {
    brief: briefs.status,
    customUsage: [
      { input: "", brief: "a table" },
      { input: "-o json", brief: "everything that the nodes report, for programs" },
    ],
    fullDescription:
      "Reads the control sockets of this machine's nodes, so run it as their user. Exits with 1 if no node answers,\nno quorum runs, nothing commits, or validators disagree. A node is busy if it does not answer in time, and stuck\nafter ten seconds.",
  },
});

export const configRoutes: RouteMap<Context> = buildRouteMap<"check" | "print", Context>({
  routes: {
    check: buildCommand<ConfigFlags, [string], Context>({
      loader: async () => (await import("./config.ts")).configCheck,
      parameters: {
        flags: { set: setFlag },
        positional: oneArgument("The config.toml of a member or a gateway", "file"),
      },
      docs: {
        brief: "Check a configuration, its genesis and its key",
        customUsage: [
          { input: "juno-data/node0/config.toml", brief: "prints ok, or every mistake and how to correct it" },
        ],
      },
    }),
    print: buildCommand<ConfigFlags, [string], Context>({
      loader: async () => (await import("./config.ts")).configPrint,
      parameters: { flags: { set: setFlag }, positional: oneArgument("A node's config.toml", "file") },
      docs: {
        brief: "Print a node's effective settings, and where each comes from",
        customUsage: [{ input: "juno-data/node0/config.toml --set log.level=warn", brief: "as TOML" }],
      },
    }),
  },
  docs: { brief: briefs.config },
});

export const versionCommand: Command<Context> = buildCommand<VersionFlags, [], Context>({
  loader: async () => (await import("./version.ts")).version,
  parameters: { flags: { output: outputFlag }, aliases: { o: "output" } },
  docs: {
    brief: briefs.version,
    customUsage: [{ input: "-o json", brief: "with Node's version and the platform" }],
  },
});
