/** The verbs of `juno found`, with their flags and help texts. */

import { buildCommand, buildRouteMap, type RouteMap } from "@stricli/core";
import type { JoinOptions } from "../../cluster/ops/found/join-founders.ts";
import type { FounderOptions } from "../../cluster/ops/found/new-founder.ts";
import { adminsMax } from "../../wire/limits.ts";
import type { Context } from "../context.ts";
import { dirFlag, pathOf, textOf, wholeNumberIn } from "../flags.ts";
import { briefs } from "../verb-list.ts";
import { applicationFlag } from "./application-flag.ts";
import { timeoutScaleFlag } from "./timeout-scale-flag.ts";

const card = buildCommand<FounderOptions, [], Context>({
  loader: async () => (await import("./found.ts")).foundCard,
  parameters: {
    flags: {
      name: { kind: "parsed", parse: textOf, brief: "Your organisation's short name", placeholder: "name" },
      host: {
        kind: "parsed",
        parse: textOf,
        brief: "The address at which the other founders reach this machine",
        placeholder: "host",
      },
      basePort: {
        kind: "parsed",
        parse: wholeNumberIn(0, 65_535),
        brief: "Port for nodes, by default 10000; the port for clients is 100 higher. 0 uses free ports",
        placeholder: "port",
        optional: true,
      },
      out: {
        kind: "parsed",
        parse: pathOf,
        brief: "The card; default: NAME.card",
        placeholder: "file",
        optional: true,
      },
      tls: {
        kind: "boolean",
        brief: "Encrypt the links, which is the default; plain links need --no-tls on every card",
        optional: true,
      },
      dir: dirFlag,
    },
  },
  docs: {
    brief: "Make your organisation's keys, and a card for the other founders",
    customUsage: [{ input: "--name north --host north.example", brief: "writes north.card" }],
  },
});

const join = buildCommand<JoinOptions, string[], Context>({
  loader: async () => (await import("./found.ts")).foundJoin,
  parameters: {
    flags: {
      name: { kind: "parsed", parse: textOf, brief: "The cluster's name", placeholder: "name", default: "juno" },
      timeoutScale: timeoutScaleFlag,
      application: applicationFlag,
      threshold: {
        kind: "parsed",
        parse: wholeNumberIn(1, adminsMax),
        brief: "How many admins must approve a change; default: more than half",
        placeholder: "count",
        optional: true,
      },
      dir: dirFlag,
    },
    positional: {
      kind: "array",
      minimum: 1,
      parameter: { brief: "The cards of all founders, including yours", placeholder: "card", parse: pathOf },
    },
  },
  docs: {
    brief: "Write the genesis and your configurations from all cards, and print the cluster id",
    customUsage: [
      { input: "north.card east.card south.card west.card --name trade", brief: "every founder runs the same command" },
    ],
  },
});

export const foundRoutes: RouteMap<Context> = buildRouteMap<"card" | "join", Context>({
  routes: { card, join },
  docs: { brief: briefs.found },
});
