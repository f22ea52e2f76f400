/** The verbs for backups and recovery, with their flags and help texts. Each verb's code is loaded when it is called. */
import { buildCommand, type Command } from "@stricli/core";
import type { Context } from "../context.ts";
import { dirFlag, pathOf } from "../flags.ts";
import type { BackupFlags } from "./backup.ts";

export const backupCommand: Command<Context> = buildCommand<BackupFlags, [string, string], Context>({
  loader: async () => (await import("./backup.ts")).backup,
  parameters: {
    flags: {
      dir: dirFlag,
      config: {
        kind: "parsed",
        parse: pathOf,
        placeholder: "file",
        brief: "The config.toml of the gateway or node, instead of --dir",
        optional: true,
      },
    },
    positional: {
      kind: "tuple",
      parameters: [
        { brief: "The node's name in --dir, or its folder", placeholder: "node", parse: pathOf },
        { brief: "The new file", placeholder: "file", parse: pathOf },
      ],
    },
  },
  docs: {
    brief: "Copy a node's log and state into one file",
    customUsage: [
      { input: "node0 monday.sqlite", brief: "of a cluster in ./juno-data, running or not" },
      { input: "/srv/juno/node3 monday.sqlite", brief: "of a node in another folder" },
      { input: "gateway keys.sqlite", brief: "the idempotency keys of a gateway; its deals go into keys.deals.sqlite" },
    ],
    fullDescription:
      "The backup has all committed entries that the node still has, their proofs, the last agreed state and the genesis, but\n" +
      "no key. juno audit checks it, and juno restore makes a new node from it.",
  },
});
