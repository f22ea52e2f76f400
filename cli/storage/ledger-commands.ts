/** The verbs for reading and checking the ledger, with their flags and help texts. Each verb's code is loaded when it is called. */

import { buildCommand, type Command } from "@stricli/core";
import { entriesPerPageMax } from "../../gateway/limits.ts";
import { engineNames } from "../../pools/engine.ts";
import { applicationFlag } from "../cluster/application-flag.ts";
import type { Context } from "../context.ts";
import {
  dirFlag,
  gatewayFlags,
  genesisFlag,
  oneArgument,
  outputFlag,
  pathOf,
  textOf,
  wholeNumberIn,
} from "../flags.ts";
import { outputForms } from "../print-data.ts";
import { briefs } from "../verb-list.ts";
import type { GatewayFlags } from "../with-gateway.ts";
import type { AuditFlags } from "./audit.ts";
import type { EntriesFlags } from "./entries.ts";
import type { VerifyFlags } from "./verify.ts";

export const auditCommand: Command<Context> = buildCommand<AuditFlags, string[], Context>({
  loader: async () => (await import("./audit.ts")).audit,
  parameters: {
    flags: {
      genesis: genesisFlag,
      origin: {
        kind: "parsed",
        parse: pathOf,
        brief:
          "For a recovered cluster: a stopped node's folder or a backup from the previous cluster, to check that this one continues it",
        placeholder: "folder",
        optional: true,
        variadic: true,
      },
      application: {
        ...applicationFlag,
        variadic: true,
        brief: "With --origin: the previous cluster's module; repeat it for each version",
      },
      engine: {
        kind: "enum",
        values: engineNames,
        brief:
          "How signatures are checked: simd checks them in batches; noble, the reference, checks them one by one, about 100 times slower",
        default: "simd",
      },
      threads: {
        kind: "parsed",
        parse: wholeNumberIn(1, 256),
        brief: "Threads that check signatures; unless given, one for each processor, and at most 8",
        placeholder: "count",
        optional: true,
      },
      dir: dirFlag,
      output: outputFlag,
    },
    aliases: { o: "output" },
    positional: {
      kind: "array",
      minimum: 1,
      parameter: {
        brief: "A node's ledger.sqlite, a copy, backup or archive of it, or its data folder",
        placeholder: "file",
        parse: pathOf,
      },
    },
  },
  docs: {
    brief: briefs.audit,
    customUsage: [
      { input: "juno-data/node0/data", brief: "a node's ledger, running or not" },
      { input: "copy.sqlite --genesis genesis.json", brief: "a copy, anywhere" },
      { input: "juno-data/node0/data/*.sqlite", brief: "a ledger with its archives, as one history" },
      { input: "copy.sqlite --engine noble", brief: "checks signatures one by one, with the reference engine" },
    ],
    fullDescription:
      "Checks every hash, every client's signature and every certificate. Prints the last hash of the log, or the first bad\n" +
      "index and the reason, in which case it exits with 5.",
  },
});

const optionalText = (brief: string, placeholder: string) =>
  ({ kind: "parsed", parse: textOf, brief, placeholder, optional: true }) as const;

function firstEntryOf(text: string): number {
  const value = /^-?\d{1,15}$/.test(text) ? Number(text) : 0;
  if (value !== 0 && value >= -entriesPerPageMax) return value;
  throw new RangeError(`must be a log index, or -1 to -${entriesPerPageMax} for the newest commands`);
}

export const entriesCommand: Command<Context> = buildCommand<EntriesFlags, [], Context>({
  loader: async () => (await import("./entries.ts")).listEntries,
  parameters: {
    flags: {
      ...gatewayFlags,
      from: {
        kind: "parsed",
        parse: firstEntryOf,
        brief: "The first log index; default: 1. --from=-10 lists the newest ten commands",
        placeholder: "index",
        optional: true,
      },
      since: optionalText("Only entries since this day in UTC, or since this time with its time zone", "time"),
      until: optionalText("Only entries up to the end of this day, or up to this time", "time"),
      module: optionalText("Only entries with a call, publication, event or row of this module", "path"),
      event: optionalText("Only entries with this event, such as std/money.Moved", "name"),
      bom: { kind: "boolean", brief: "Start the CSV with a byte order mark, for Excel", default: false },
      output: {
        ...outputFlag,
        values: [...outputForms, "csv"],
        brief: "table for people, json or ndjson for programs, csv for spreadsheets",
      },
    },
    aliases: { o: "output" },
  },
  docs: {
    brief: briefs.entries,
    customUsage: [
      { input: "--from=-10", brief: "the newest ten commands" },
      { input: "--since 2026-03-01 --until 2026-03-31 -o csv", brief: "those of March, for a spreadsheet" },
    ],
  },
});

/** A receipt is of one entry, so it cannot be old. */
const { stale: _stale, ...receiptFlags } = gatewayFlags;

export const receiptCommand: Command<Context> = buildCommand<Omit<GatewayFlags, "stale">, [number], Context>({
  loader: async () => (await import("./receipt.ts")).receipt,
  parameters: {
    flags: receiptFlags,
    positional: {
      kind: "tuple",
      parameters: [{ parse: wholeNumberIn(1, Number.MAX_SAFE_INTEGER), brief: "A log index", placeholder: "index" }],
    },
  },
  docs: {
    brief: briefs.receipt,
    customUsage: [{ input: "16537 > posting.json", brief: "anyone can check it with juno verify" }],
  },
});

export const verifyCommand: Command<Context> = buildCommand<VerifyFlags, [string], Context>({
  loader: async () => (await import("./verify.ts")).verify,
  parameters: {
    flags: {
      dir: dirFlag,
      genesis: genesisFlag,
      configuration: {
        kind: "parsed",
        parse: pathOf,
        brief: "A configuration.json that you trust; a newer one next to the genesis or in --dir counts too",
        placeholder: "file",
        optional: true,
      },
      with: {
        kind: "parsed",
        parse: pathOf,
        brief: "The called module's file, to show the arguments by name",
        placeholder: "file",
        optional: true,
      },
      save: {
        kind: "parsed",
        parse: pathOf,
        brief: "For a deal's disclosure: write its documents into this folder",
        placeholder: "folder",
        optional: true,
      },
      output: outputFlag,
    },
    aliases: { o: "output" },
    positional: oneArgument("A receipt, or the disclosure of a deal", "file"),
  },
  docs: {
    brief: briefs.verify,
    customUsage: [{ input: "paid.json --genesis genesis.json", brief: "prints the command or query, and its result" }],
    fullDescription:
      "Exits with 0 if the receipt shows a success, with 1 if it shows a refusal, and with 5 if it is not valid.",
  },
});
