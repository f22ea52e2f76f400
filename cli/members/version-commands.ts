/** The verbs for the versions of an application. Their code is loaded when one is called. */
import { buildCommand, buildRouteMap, type RouteMap } from "@stricli/core";
import type { Context } from "../context.ts";
import { oneArgument } from "../flags.ts";
import { briefs } from "../verb-list.ts";
import type { UpgradeFlags, VersionFlags } from "./application.ts";
import { aliases, approvals, cardFlags, changeFlags } from "./change-flags.ts";

const { dir, signer, output } = changeFlags;
const timeout = { ...changeFlags.timeout, brief: "Seconds to wait for each answer; 0 waits forever" };
const positional = oneArgument("The module's new version", "file");

export const applicationRoutes: RouteMap<Context> = buildRouteMap<"show" | "add" | "upgrade", Context>({
  routes: {
    show: buildCommand<VersionFlags, [], Context>({
      loader: async () => (await import("./application.ts")).applicationShow,
      parameters: { flags: { dir, signer, timeout, output }, aliases },
      docs: { brief: "Show the version in force", customUsage: [{ input: "", brief: "prints its file's SHA-256" }] },
    }),
    add: buildCommand<{ readonly dir: string }, [string], Context>({
      loader: async () => (await import("./application.ts")).applicationAdd,
      parameters: { flags: { dir: cardFlags.dir }, positional },
      docs: {
        brief: "Allow this machine's nodes and gateways to run a version",
        customUsage: [{ input: "store2.mjs", brief: "copies it next to application.mjs; needs no restart" }],
      },
    }),
    upgrade: buildCommand<UpgradeFlags, [string], Context>({
      loader: async () => (await import("./application.ts")).applicationUpgrade,
      parameters: {
        flags: {
          ...changeFlags,
          timeout,
          force: { ...changeFlags.force, brief: "Upgrade although a node lacks the file or fails its trial" },
          check: { kind: "boolean", brief: "Add and try the version, but leave the old one in force", default: false },
        },
        aliases,
        positional,
      },
      docs: {
        brief: "Put a version into force in the running cluster",
        customUsage: [{ input: "store2.mjs", brief: "adds it here, and lets each node try it first" }],
        fullDescription: approvals,
      },
    }),
  },
  docs: { brief: briefs.application },
});
