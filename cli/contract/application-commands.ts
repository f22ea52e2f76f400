/** The verbs for programs around contracts: an example, types and rows. Each verb's code is loaded when it is called. */

import { buildCommand, type Command } from "@stricli/core";
import { isTable } from "../../config/settings/layers.ts";
import { parseExactJson } from "../../hopper/json/exact-json.ts";
import type { Context } from "../context.ts";
import { gatewayFlags, oneArgument, outputFlag, wholeNumberIn } from "../flags.ts";
import type { HopperTypesFlags } from "../hopper/hopper-types.ts";
import { outputForms } from "../print-data.ts";
import { briefs } from "../verb-list.ts";
import type { RowsFlags } from "./contract-rows.ts";

function keyOf(text: string): NonNullable<RowsFlags["key"]> {
  const columns: unknown = parseExactJson(text);
  if (!Array.isArray(columns)) throw new Error('must be a JSON array, such as ["17"]');
  return { columns };
}

function whereOf(text: string): NonNullable<RowsFlags["where"]> {
  const fields: unknown = parseExactJson(text);
  if (!isTable(fields)) throw new Error('must be a JSON object, such as {"state":"Open"}');
  return fields;
}

export const rowsCommand: Command<Context> = buildCommand<RowsFlags, [string], Context>({
  loader: async () => (await import("./contract-rows.ts")).contractRows,
  parameters: {
    flags: {
      ...gatewayFlags,
      key: {
        kind: "parsed",
        parse: keyOf,
        brief: "The whole key or its first columns",
        placeholder: "json",
        optional: true,
      },
      where: {
        kind: "parsed",
        parse: whereOf,
        brief: "Fields, and the values that they must have",
        placeholder: "json",
        optional: true,
      },
      atLeast: {
        kind: "parsed",
        parse: wholeNumberIn(0, Number.MAX_SAFE_INTEGER),
        brief: "Wait until this entry has taken effect",
        placeholder: "index",
        optional: true,
      },
      at: {
        kind: "parsed",
        parse: wholeNumberIn(0, Number.MAX_SAFE_INTEGER),
        brief: "The rows as of this recent entry; default: the newest one",
        placeholder: "index",
        optional: true,
      },
      readable: {
        kind: "boolean",
        brief: "Give each field of a record its own column, and show dates, names and decimals",
        default: false,
      },
      bom: { kind: "boolean", brief: "Start the CSV with a byte order mark, for Excel", default: false },
      output: {
        ...outputFlag,
        values: [...outputForms, "csv"],
        brief: "table for people, json or ndjson for programs, csv for spreadsheets",
      },
    },
    aliases: { o: "output" },
    positional: oneArgument("A table, such as std/money.purse", "table"),
  },
  docs: {
    brief: "List the rows of a table as of one index, from a gateway",
    customUsage: [{ input: `shop.orders --where '{"state":"Paid"}' -o csv`, brief: "for a spreadsheet" }],
  },
});

export const typesCommand: Command<Context> = buildCommand<HopperTypesFlags, [string], Context>({
  loader: async () => (await import("../hopper/hopper-types.ts")).hopperTypes,
  parameters: {
    flags: { json: { kind: "boolean", brief: "Print only the interface, as JSON", default: false } },
    positional: oneArgument("A module's file, or a standard module's path", "file"),
  },
  docs: {
    brief: "Print a module's interface and its types for TypeScript",
    customUsage: [
      { input: "invoice.hop > invoice.mts", brief: "for ledger.contract(invoice), and invoiceCall(command, args)" },
    ],
  },
});

export const newCommand: Command<Context> = buildCommand<object, [string], Context>({
  loader: async () => (await import("./new.ts")).newApplication,
  parameters: { flags: {}, positional: oneArgument("A new or empty folder", "folder") },
  docs: {
    brief: briefs.new,
    customUsage: [{ input: "shop", brief: "then read shop/README.md" }],
  },
});
