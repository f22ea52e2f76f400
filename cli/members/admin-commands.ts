/** The verbs for admins, keys, read-only mode and shared changes. Each verb's code is loaded when it is called. */

import { buildCommand, buildRouteMap, type Command, type RouteMap } from "@stricli/core";
import { authorityDays, certificateDays } from "../../cluster/tls/limits.ts";
import { newestRules } from "../../hopper/ir/rules.ts";
import { adminsMax } from "../../wire/limits.ts";
import type { Context } from "../context.ts";
import { oneArgument, outputFlag, wholeNumberIn } from "../flags.ts";
import { briefs } from "../verb-list.ts";
import type { CertifyFlags } from "./certify.ts";
import type { ChangeFlags } from "./change/run-change.ts";
import type { ShowFlags } from "./change.ts";
import { aliases, approvals, cardCommand, changeFlags, changing, optionalText, several } from "./change-flags.ts";
import type { RotateFlags } from "./rotate.ts";
import type { RulesFlags } from "./rules.ts";

export const adminRoutes: RouteMap<Context> = buildRouteMap<"card" | "add" | "remove" | "threshold", Context>({
  routes: {
    card: cardCommand(async () => (await import("./card.ts")).adminCard, "admin", "ben"),
    add: changing(
      async () => (await import("./member.ts")).adminAdd,
      ["A card, or the name of a new admin whose folder is created here", "name"],
      { brief: "Add an admin", example: "ben.card", does: "from a card that the new admin made" },
    ),
    remove: changing(async () => (await import("./member.ts")).adminRemove, ["The admin", "name"], {
      brief: "Remove an admin",
      example: "ben",
      does: "at least as many as the threshold must remain",
    }),
    threshold: buildCommand<ChangeFlags, [number], Context>({
      loader: async () => (await import("./member.ts")).adminThreshold,
      parameters: {
        flags: changeFlags,
        aliases,
        positional: {
          kind: "tuple",
          parameters: [
            { brief: "How many admins must approve", placeholder: "count", parse: wholeNumberIn(1, adminsMax) },
          ],
        },
      },
      docs: {
        brief: "Set how many admins must approve each change",
        customUsage: [{ input: "2", brief: "of all admins" }],
        fullDescription: approvals,
      },
    }),
  },
  docs: { brief: briefs.admin },
});

export const readonlyRoutes: RouteMap<Context> = buildRouteMap<"on" | "off", Context>({
  routes: {
    on: changing(
      async () => (await import("./readonly.ts")).readonlyOn,
      ["The reason, which every member can read", "reason"],
      {
        brief: "Refuse all commands except configuration changes",
        example: '"stolen key"',
        does: "one admin is enough",
        description: "The cluster then accepts only queries and changes of its configuration, until juno readonly off.",
      },
    ),
    off: buildCommand<ChangeFlags, [], Context>({
      loader: async () => (await import("./readonly.ts")).readonlyOff,
      parameters: { flags: changeFlags, aliases },
      docs: { brief: "Accept commands again", customUsage: [{ input: "", brief: "needs the usual approvals" }] },
    }),
  },
  docs: { brief: briefs.readonly },
});

export const rulesCommand: Command<Context> = buildCommand<RulesFlags, [number?], Context>({
  loader: async () => (await import("./rules.ts")).rules,
  parameters: {
    flags: {
      ...changeFlags,
      check: { kind: "boolean", brief: "List the modules that would stop, and change nothing", default: false },
    },
    aliases,
    positional: {
      kind: "tuple",
      parameters: [
        { brief: "The new rules", placeholder: "number", parse: wholeNumberIn(1, 0xffff_ffff), optional: true },
      ],
    },
  },
  docs: {
    brief: briefs.rules,
    customUsage: [
      { input: "", brief: "shows them" },
      { input: `${newestRules} --check`, brief: `lists the modules that rules ${newestRules} refuse` },
      { input: `${newestRules}`, brief: "from the next entry on; this cannot be undone" },
    ],
    fullDescription: approvals,
  },
});

export const changeRoutes: RouteMap<Context> = buildRouteMap<"show" | "sign" | "submit", Context>({
  routes: {
    show: buildCommand<ShowFlags, [string], Context>({
      loader: async () => (await import("./change.ts")).changeShow,
      parameters: {
        flags: { dir: changeFlags.dir, signer: changeFlags.signer, output: outputFlag },
        aliases,
        positional: oneArgument("The change", "file"),
      },
      docs: {
        brief: "Show what a change does, and who has signed it",
        customUsage: [{ input: "change-1.json", brief: "before you sign it" }],
      },
    }),
    sign: buildCommand<Pick<ChangeFlags, "dir" | "signer">, [string], Context>({
      loader: async () => (await import("./change.ts")).changeSign,
      parameters: {
        flags: { dir: changeFlags.dir, signer: changeFlags.signer },
        positional: oneArgument("The change", "file"),
      },
      docs: {
        brief: "Approve a change with the keys in --dir",
        customUsage: [{ input: "change-1.json", brief: "adds the signatures to the file" }],
      },
    }),
    submit: changing(async () => (await import("./change.ts")).changeSubmit, ["The change", "file"], {
      brief: "Send a change that enough members have signed",
      example: "change-1.json",
      does: "and wait until it is in force",
    }),
  },
  docs: { brief: briefs.change },
});

export const rotateCommand: Command<Context> = buildCommand<RotateFlags, [string], Context>({
  loader: async () => (await import("./rotate.ts")).keysRotate,
  parameters: {
    flags: {
      ...changeFlags,
      stolen: {
        kind: "boolean",
        brief: "The old key is compromised: move the name to the new key, and reclaim the old accounts",
        default: false,
      },
    },
    aliases,
    positional: oneArgument(
      "The node, client or admin whose key is in --dir, or the card that this command made on another machine",
      "name",
    ),
  },
  docs: {
    brief: "Replace a member's key in a running cluster",
    customUsage: [
      { input: "client0", brief: "makes a new key, and wipes the old file once the cluster knows it" },
      { input: "client0-key.card", brief: "on an admin's machine, for a key on another one" },
    ],
    fullDescription: `Run it where the member's key is. Without an admin's key there, it makes a card for an admin.\n${approvals}`,
  },
});

export const certifyCommand: Command<Context> = buildCommand<CertifyFlags, string[], Context>({
  loader: async () => (await import("./certify.ts")).keysCertify,
  parameters: {
    flags: {
      dir: changeFlags.dir,
      days: {
        kind: "parsed",
        parse: wholeNumberIn(1, authorityDays),
        brief: `How long they are valid (${certificateDays})`,
        placeholder: "count",
        optional: true,
      },
      hosts: {
        ...optionalText("The hosts at which others reach the node; default: as before", "host,..."),
        variadic: ",",
      },
    },
    positional: several("Members' certificates, which are replaced", "file"),
  },
  docs: {
    brief: "Sign or renew TLS certificates",
    customUsage: [{ input: "juno-data/node0/tls/cert.pem", brief: "on a machine with an admin's folder" }],
  },
});
