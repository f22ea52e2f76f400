/** The verbs by which admins say who may publish contracts, use the demo and add to the state. Each verb's code is loaded when it is called. */
import { buildCommand, buildRouteMap, type Command, type RouteMap } from "@stricli/core";
import type { Context } from "../context.ts";
import { clientFlags, oneArgument, outputFlag, textOf, timeoutFlag } from "../flags.ts";
import { briefs } from "../verb-list.ts";
import { aliases, changeFlags, optionalText } from "./change-flags.ts";
import type { PublishersFlags, RoleFlags } from "./cluster-roles.ts";

const flags = {
  ...clientFlags,
  signer: changeFlags.signer,
  admins: {
    ...optionalText("The admins who sign in addition to those on this machine; default: the first ones", "name,..."),
    variadic: ",",
  },
  file: { ...changeFlags.file, brief: "Where to write a command that other admins must sign" },
  timeout: timeoutFlag,
  output: outputFlag,
} as const;

const positional = {
  kind: "array",
  parameter: { brief: "Clients or admins", placeholder: "name", parse: textOf },
} as const;

const fullDescription =
  "The admins sign, and any client sends the command. If one of them is elsewhere, writes a file and exits with 4. Needs rules 3.";

export const publishersCommand: Command<Context> = buildCommand<PublishersFlags, string[], Context>({
  loader: async () => (await import("./cluster-roles.ts")).publishers,
  parameters: {
    flags: { ...flags, everybody: { kind: "boolean", brief: "Let every client publish again", default: false } },
    aliases,
    positional,
  },
  docs: {
    brief: briefs.publishers,
    customUsage: [{ input: "client0 shop", brief: "these two, and nobody else" }],
    fullDescription,
  },
});

export const demoRoutes: RouteMap<Context> = buildRouteMap<"on" | "off", Context>({
  routes: {
    off: buildCommand<RoleFlags, [], Context>({
      loader: async () => (await import("./cluster-roles.ts")).demoOff,
      parameters: { flags, aliases },
      docs: {
        brief: "Refuse the demo's commands",
        customUsage: [{ input: "", brief: "its accounts keep their balances" }],
        fullDescription,
      },
    }),
    on: buildCommand<RoleFlags, string[], Context>({
      loader: async () => (await import("./cluster-roles.ts")).demoOn,
      parameters: { flags, aliases, positional },
      docs: {
        brief: "Accept the demo's commands",
        customUsage: [
          { input: "", brief: "from every client" },
          { input: "client0", brief: "from this one only" },
        ],
        fullDescription,
      },
    }),
  },
  docs: { brief: briefs.demo },
});

export const reclaimCommand: Command<Context> = buildCommand<RoleFlags, [string], Context>({
  loader: async () => (await import("./reclaim.ts")).keysReclaim,
  parameters: { flags, aliases, positional: oneArgument("The client or admin", "name") },
  docs: {
    brief: "Let a member's current key sign for its former keys in contracts",
    customUsage: [{ input: "client0", brief: "if keys rotate client0 --stolen could not do it" }],
    fullDescription,
  },
});

export const revokeCommand: Command<Context> = buildCommand<RoleFlags, [string], Context>({
  loader: async () => (await import("./reclaim.ts")).keysRevoke,
  parameters: {
    flags,
    aliases,
    positional: oneArgument("The client or admin, also a removed one, or one of its former keys", "name|key"),
  },
  docs: {
    brief: "End the policies and roles that a member's former keys have granted",
    customUsage: [{ input: "client0", brief: "after keys reclaim has listed them" }],
    fullDescription: `${fullDescription} Ending roles needs rules 4.`,
  },
});

export const quotaCommand: Command<Context> = buildCommand<RoleFlags, string[], Context>({
  loader: async () => (await import("./quota.ts")).quota,
  parameters: {
    flags,
    aliases,
    positional: {
      kind: "array",
      parameter: { brief: "A size or `default`, and then clients", placeholder: "size|name", parse: textOf },
    },
  },
  docs: {
    brief: briefs.quota,
    customUsage: [
      { input: "", brief: "what each client uses, and may use" },
      { input: "2GiB client2", brief: "for this client" },
      { input: "50MB", brief: "for all clients without a quota of their own" },
      { input: "default client2", brief: "back to the default quota" },
    ],
    fullDescription: fullDescription.replace("rules 3", "rules 4"),
  },
});
