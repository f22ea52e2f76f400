/** The verbs for the nodes and clients of a running cluster. Each verb's code is loaded when it is called. */
import { buildCommand, buildRouteMap, type RouteMap } from "@stricli/core";
import type { Context } from "../context.ts";
import { oneArgument, outputFlag, textOf } from "../flags.ts";
import { briefs } from "../verb-list.ts";
import type { NodeCardFlags } from "./card.ts";
import type { ChangeFlags } from "./change/run-change.ts";
import {
  aliases,
  approvals,
  basePort,
  cardCommand,
  cardFlags,
  changeFlags,
  changing,
  optionalText,
  several,
  text,
} from "./change-flags.ts";
import type { AddFlags, ReplaceFlags, UpdateFlags } from "./member.ts";
import type { MemberListFlags } from "./member-list.ts";

const memberListCommand = buildCommand<MemberListFlags, [], Context>({
  loader: async () => (await import("./member-list.ts")).memberList,
  parameters: {
    flags: {
      dir: changeFlags.dir,
      signer: changeFlags.signer,
      output: outputFlag,
      wait: { kind: "boolean", brief: "Wait until new nodes have the log and are validators", default: false },
    },
    aliases,
  },
  docs: {
    brief: "Show all members, and each node's progress",
    customUsage: [
      { input: "", brief: "asks each node at its client address" },
      { input: "--wait", brief: "after member add or replace" },
    ],
  },
});

const memberCardCommand = buildCommand<NodeCardFlags, [], Context>({
  loader: async () => (await import("./card.ts")).memberCard,
  parameters: {
    flags: { ...cardFlags, host: text("The address of the new node's machine", "host"), basePort },
  },
  docs: {
    brief: "Make the key and the folder of a new node, and its card for an admin",
    customUsage: [{ input: "--host e.example", brief: "writes juno-data/node4 and juno-data/node4.card" }],
    fullDescription:
      "Run it on the new machine, so that the key never leaves it. The folder needs genesis.json and a config.toml of an admin,\n" +
      "which says where the other nodes listen.",
  },
});

const memberAddCommand = buildCommand<AddFlags, string[], Context>({
  loader: async () => (await import("./member.ts")).memberAdd,
  parameters: {
    flags: {
      ...changeFlags,
      standby: {
        kind: "boolean",
        brief: "Add it as a standby, which only follows the log until it is promoted",
        default: false,
      },
    },
    aliases,
    positional: several("Cards of new nodes; they become validators together", "card"),
  },
  docs: {
    brief: "Add nodes, which become validators when they have the log",
    customUsage: [
      { input: "node4.card", brief: "adds one node" },
      { input: "node1.card node2.card node3.card", brief: "from one validator to four in one step" },
    ],
    fullDescription: approvals,
  },
});

const memberReplaceCommand = buildCommand<ReplaceFlags, [string, string?], Context>({
  loader: async () => (await import("./member.ts")).memberReplace,
  parameters: {
    flags: { ...changeFlags, host: optionalText("The new machine's address, if there is no card", "host"), basePort },
    aliases,
    positional: {
      kind: "tuple",
      parameters: [
        { brief: "The node that leaves; it may be dead", placeholder: "name", parse: textOf },
        {
          brief: "The card of the new node; without it, its folder is made here",
          placeholder: "card",
          parse: textOf,
          optional: true,
        },
      ],
    },
  },
  docs: {
    brief: "Replace a node with a new one, which gets a key of its own",
    customUsage: [{ input: "node2 --host e.example", brief: "makes a folder for the new machine" }],
    fullDescription: approvals,
  },
});

const memberUpdateCommand = buildCommand<UpdateFlags, [string], Context>({
  loader: async () => (await import("./member.ts")).memberUpdate,
  parameters: {
    flags: {
      ...changeFlags,
      peers: optionalText("Where it listens for other nodes", "url"),
      clients: optionalText("Where it listens for clients", "url"),
    },
    aliases,
    positional: oneArgument("The node", "name"),
  },
  docs: {
    brief: "Change a node's addresses",
    customUsage: [
      {
        input: "node2 --peers tcp://e.example:10000",
        brief: "the other nodes try this address if the old one does not answer",
      },
    ],
  },
});

const memberPromoteCommand = buildCommand<ChangeFlags, string[], Context>({
  loader: async () => (await import("./member.ts")).memberPromote,
  parameters: { flags: changeFlags, aliases, positional: several("Standbys", "name") },
  docs: {
    brief: "Let standbys become validators",
    customUsage: [{ input: "node4", brief: "when it has the log" }],
    fullDescription: approvals,
  },
});

const memberRemoveCommand = buildCommand<ChangeFlags, string[], Context>({
  loader: async () => (await import("./member.ts")).memberRemove,
  parameters: { flags: changeFlags, aliases, positional: several("The nodes, which leave together", "name") },
  docs: {
    brief: "Remove nodes now",
    customUsage: [
      { input: "node2", brief: "its key is no longer accepted" },
      { input: "node1 node2 node3 --force", brief: "from four validators to one in one step" },
    ],
    fullDescription: approvals,
  },
});

export const memberRoutes: RouteMap<Context> = buildRouteMap<
  "list" | "card" | "add" | "replace" | "remove" | "promote" | "update",
  Context
>({
  routes: {
    list: memberListCommand,
    card: memberCardCommand,
    add: memberAddCommand,
    replace: memberReplaceCommand,
    remove: memberRemoveCommand,
    promote: memberPromoteCommand,
    update: memberUpdateCommand,
  },
  docs: { brief: briefs.member },
});

export const clientRoutes: RouteMap<Context> = buildRouteMap<"card" | "add" | "remove", Context>({
  routes: {
    card: cardCommand(async () => (await import("./card.ts")).clientCard, "client", "shop"),
    add: changing(
      async () => (await import("./member.ts")).clientAdd,
      ["A card, or the name of a new client whose folder is created here", "name"],
      { brief: "Add a client", example: "shop", does: "writes juno-data/shop, with its key" },
    ),
    remove: changing(async () => (await import("./member.ts")).clientRemove, ["The client", "name"], {
      brief: "Remove a client",
      example: "shop",
      does: "its key is no longer accepted",
    }),
  },
  docs: { brief: briefs.client },
});
