/** The verbs for backups and recovery, with their flags and help texts. Each verb's code is loaded when it is called. */
import { buildCommand, type Command } from "@stricli/core";
import { adminsMax } from "../../wire/limits.ts";
import { applicationFlag } from "../cluster/application-flag.ts";
import { foundingFlags, hostsFlag, nodesFlag } from "../cluster/cluster-commands.ts";
import type { Context } from "../context.ts";
import { dirFlag, genesisFlag, oneArgument, pathOf, wholeNumberIn } from "../flags.ts";
import type { NodeCardFlags } from "../members/card.ts";
import { basePort, cardFlags, text } from "../members/change-flags.ts";
import { briefs } from "../verb-list.ts";
import type { BackupFlags } from "./backup.ts";
import type { RecoverFlags } from "./recover.ts";
import type { RejoinFlags } from "./rejoin.ts";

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
    brief: briefs.backup,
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

const { clients: _, dir: _dir, ...founding } = foundingFlags;

export const recoverCommand: Command<Context> = buildCommand<RecoverFlags, string[], Context>({
  loader: async () => (await import("./recover.ts")).recover,
  parameters: {
    flags: {
      nodes: { ...nodesFlag, brief: "Number of nodes of the new cluster (4)" },
      ...founding,
      dir: { kind: "parsed", parse: pathOf, brief: "The folder of the new cluster", placeholder: "folder" },
      hosts: hostsFlag,
      admins: {
        kind: "parsed",
        parse: wholeNumberIn(0, adminsMax),
        brief: "Replace all admins with this many new ones",
        placeholder: "count",
        optional: true,
      },
      threshold: {
        kind: "parsed",
        parse: wholeNumberIn(1, adminsMax),
        brief: "How many admins must approve each change",
        placeholder: "count",
        optional: true,
      },
      replayWith: {
        ...applicationFlag,
        variadic: true,
        brief: "A version that replays the old log, or HASH=FILE to replace one; repeat it for each",
      },
      onlyNamed: {
        kind: "boolean",
        brief:
          "Read only the named sources, and give up the later commands of the nodes and gateways next to the genesis",
        optional: true,
      },
      without: { ...hostsFlag, brief: "Clients and admins to leave out", placeholder: "name,..." },
      writable: { kind: "boolean", brief: "End the old cluster's read-only mode", optional: true },
      tls: {
        kind: "boolean",
        brief: "Encrypt all links; default: if the old cluster did, or other machines connect",
        optional: true,
      },
      genesis: {
        ...genesisFlag,
        brief:
          "The old cluster's genesis, whose neighbouring folders carry over; default: the one that its nodes' config.toml names",
      },
    },
    aliases: { n: "nodes" },
    positional: {
      kind: "array",
      minimum: 1,
      parameter: {
        brief: "Folders of the old cluster's stopped nodes or gateways, backups, or archives",
        placeholder: "folder",
        parse: pathOf,
      },
    },
  },
  docs: {
    brief: briefs.recover,
    customUsage: [
      { input: "juno-data/node1 juno-data/node3 --dir successor", brief: "from the two nodes that are left" },
      {
        input: "monday.sqlite --genesis juno-data/genesis.json --dir restored",
        brief: "from a backup, and any later commands next to the genesis",
      },
      {
        input: "monday.sqlite --only-named --genesis juno-data/genesis.json --dir monday",
        brief: "back to the backup",
      },
    ],
    fullDescription:
      "Keeps the last log entry, the state, the clients and the admins, and creates new validators. Changes nothing in the old folders.\n" +
      "Reports whether answered commands may be lost. Use it only if nodes are lost forever; if a quorum is left, start those nodes instead.",
  },
});

export const rejoinCommand: Command<Context> = buildCommand<RejoinFlags, [], Context>({
  loader: async () => (await import("./rejoin.ts")).rejoin,
  parameters: {
    flags: { config: { kind: "parsed", parse: pathOf, brief: "The node's config.toml", placeholder: "file" } },
  },
  docs: {
    brief: briefs.rejoin,
    customUsage: [
      {
        input: "--config juno-data/node0/config.toml",
        brief: "after you have replaced its machine or its version of Juno",
      },
    ],
  },
});

export const restoreCommand: Command<Context> = buildCommand<NodeCardFlags, [string], Context>({
  loader: async () => (await import("./restore.ts")).restore,
  parameters: {
    flags: { ...cardFlags, host: text("The address of the new node's machine", "host"), basePort },
    positional: oneArgument("A backup, as juno backup makes it", "file"),
  },
  docs: {
    brief: briefs.restore,
    customUsage: [
      { input: "monday.sqlite --host e.example", brief: "writes juno-data/node4 and juno-data/node4.card" },
    ],
    fullDescription:
      "Like juno member card, but the node starts with the backup's log and state, and fetches only later entries. The\n" +
      "folder needs a config.toml of an admin, which says where the other nodes listen.",
  },
});
