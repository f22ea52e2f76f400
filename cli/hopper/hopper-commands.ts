/** The verbs for writing contracts, with their flags and help texts. Each verb's code is loaded when it is called. */

import { buildCommand, buildRouteMap, type Command, type RouteMap } from "@stricli/core";
import { newestRules } from "../../hopper/ir/rules.ts";
import type { Context } from "../context.ts";
import { typesCommand } from "../contract/application-commands.ts";
import { outputFlag, textOf, wholeNumberIn } from "../flags.ts";
import { briefs } from "../verb-list.ts";
import type { HopperCheckFlags } from "./hopper-check.ts";
import type { HopperCostFlags } from "./hopper-cost.ts";
import type { HopperFmtFlags } from "./hopper-fmt.ts";
import type { HopperReplFlags } from "./hopper-repl.ts";
import type { HopperRunFlags } from "./hopper-run.ts";
import type { HopperTestFlags } from "./hopper-test.ts";

const filesArgument = {
  kind: "array",
  minimum: 1,
  parameter: {
    brief: "Files of modules; the modules that they use are found automatically",
    placeholder: "file",
    parse: textOf,
  },
} as const;

const checkCommand: Command<Context> = buildCommand<HopperCheckFlags, string[], Context>({
  loader: async () => (await import("./hopper-check.ts")).hopperCheck,
  parameters: {
    flags: {
      output: outputFlag,
      rules: {
        kind: "parsed",
        parse: wholeNumberIn(1, newestRules),
        brief: "Check for a cluster with these rules, instead of the newest",
        placeholder: "number",
        optional: true,
      },
    },
    aliases: { o: "output" },
    positional: filesArgument,
  },
  docs: {
    brief: "Check modules, and print their hashes",
    customUsage: [
      { input: "escrow.hop", brief: "prints ok and the hash, or every mistake with its line" },
      { input: "-o ndjson *.hop", brief: "the same for a program, such as an editor" },
    ],
    fullDescription:
      "A module that uses std/money finds it among the files given, by that path below its own root, next to itself, or\n" +
      "among the standard modules. Exits with 1 if a module has mistakes, with 2 if a file cannot be read.",
  },
});

const fmtCommand: Command<Context> = buildCommand<HopperFmtFlags, string[], Context>({
  loader: async () => (await import("./hopper-fmt.ts")).hopperFmt,
  parameters: {
    flags: {
      check: { kind: "boolean", brief: "Change nothing; exit with 1 if a file would change", default: false },
    },
    positional: filesArgument,
  },
  docs: {
    brief: "Format modules",
    customUsage: [
      { input: "escrow.hop", brief: "prints the name of each file that it changes" },
      { input: "--check *.hop", brief: "for CI" },
    ],
    fullDescription:
      "Sets indentation, spaces, blank lines, and lines of at most 100 columns; comments stay where they are. A module's\n" +
      "hash does not depend on its layout, so it stays the same module.",
  },
});

const testCommand: Command<Context> = buildCommand<HopperTestFlags, string[], Context>({
  loader: async () => (await import("./hopper-test.ts")).hopperTest,
  parameters: {
    flags: {
      seed: {
        kind: "parsed",
        parse: wholeNumberIn(0, 0xffff_ffff),
        brief: "Seed of the random arguments for laws and invariants; the same seed gives the same run",
        placeholder: "number",
        default: "1",
      },
      runs: {
        kind: "parsed",
        parse: wholeNumberIn(1, 1_000_000),
        brief: "The number of random arguments for each law, and of call sequences for each invariant",
        placeholder: "count",
        default: "100",
      },
      coverage: { kind: "boolean", brief: "Name the branches that no test takes", default: false },
    },
    positional: filesArgument,
  },
  docs: {
    brief: "Run the tests, laws and invariants of modules",
    customUsage: [
      { input: "escrow.hop", brief: "runs each test in both evaluators, and prints its gas" },
      { input: "coin.hop --runs 10000 --seed 7", brief: "more arguments for its laws, from another seed" },
    ],
    fullDescription:
      "Arguments that break a law are simplified before they are shown. Exits with 1 if a test or law fails, or a module\n" +
      "has mistakes. The shortest sequence of calls found that breaks an invariant is printed as a test.",
  },
});

const runCommand: Command<Context> = buildCommand<HopperRunFlags, [string, string, ...string[]], Context>({
  loader: async () => (await import("./hopper-run.ts")).hopperRun,
  parameters: {
    flags: {
      as: {
        kind: "parsed",
        parse: textOf,
        brief: 'Who signs: a name, short for key("name"), or an expression; may be given more than once',
        placeholder: "name",
        optional: true,
        variadic: true,
      },
      at: {
        kind: "parsed",
        parse: textOf,
        brief: "The time that the command sees, as in 2026-11-23T12:00Z",
        placeholder: "time",
        optional: true,
      },
      first: {
        kind: "parsed",
        parse: textOf,
        brief: "A line to run first, as at the prompt, such as another command; may be given more than once",
        placeholder: "line",
        optional: true,
        variadic: true,
      },
    },
    positional: {
      kind: "array",
      minimum: 2,
      parameter: {
        brief: "File, command, and its arguments in the language's own notation",
        placeholder: "word",
        parse: textOf,
      },
    },
  },
  docs: {
    brief: "Run a command of a module on a fresh machine",
    customUsage: [
      {
        input: 'coin.hop issue \'Unit(key("bank"), "USD")\' \'main(key("alice"))\' 100 --as bank',
        brief: "prints the value, rows before (-) and after (+), events (!) and gas",
      },
      {
        input: `coin.hop 'issue(usd, main(key("alice")), 5)' --as bank --first 'let usd = Unit(key("bank"), "USD")'`,
        brief: "a whole call, with a name that --first defines",
      },
    ],
    fullDescription: "Exits with 0, with 1 if the command ends in a fault, with 2 if it cannot be read.",
  },
});

const costCommand: Command<Context> = buildCommand<HopperCostFlags, string[], Context>({
  loader: async () => (await import("./hopper-cost.ts")).hopperCost,
  parameters: { flags: { output: outputFlag }, aliases: { o: "output" }, positional: filesArgument },
  docs: {
    brief: "Show the gas that each command used in its module's tests",
    customUsage: [
      { input: "coin.hop", brief: "calls, median and worst gas of each command, and the rows that it writes" },
    ],
  },
});

const replCommand: Command<Context> = buildCommand<HopperReplFlags, [string?], Context>({
  loader: async () => (await import("./hopper-repl.ts")).hopperRepl,
  parameters: {
    flags: {
      history: {
        kind: "parsed",
        parse: textOf,
        brief: "File that keeps typed lines; default: ~/.juno_hopper_history",
        placeholder: "file",
        optional: true,
      },
    },
    positional: {
      kind: "tuple",
      parameters: [{ brief: "A module to load first", placeholder: "file", parse: textOf, optional: true }],
    },
  },
  docs: {
    brief: "Open a prompt for the language, without a cluster",
    customUsage: [
      { input: "coin.hop", brief: "with the module's commands, functions and tables; :help shows the rest" },
      {
        input: "coin.hop < lines.txt",
        brief: "line by line from a file; exits with 1 if a line was refused or failed",
      },
    ],
  },
});

type LspFlags = { readonly stdio: boolean; readonly clientProcessId?: string };

const lspCommand: Command<Context> = buildCommand<LspFlags, [], Context>({
  loader: async () => (await import("./hopper-lsp.ts")).hopperLsp,
  parameters: {
    flags: {
      stdio: { kind: "boolean", brief: "Has no effect; some editors always pass it", default: false },
      clientProcessId: {
        kind: "parsed",
        parse: String,
        placeholder: "pid",
        brief: "Exit when this process exits; editors write it as --clientProcessId",
        optional: true,
      },
    },
  },
  docs: {
    brief: "Run the language server for an editor: errors, types, definitions and formatting",
    customUsage: [{ input: "--stdio", brief: "the command for an editor to start" }],
    fullDescription: "Speaks the Language Server Protocol on stdin and stdout. docs/hopper/tools.md has the setup.",
  },
});

export const hopperRoutes: RouteMap<Context> = buildRouteMap<
  "check" | "fmt" | "test" | "run" | "cost" | "types" | "repl" | "lsp",
  Context
>({
  routes: {
    check: checkCommand,
    fmt: fmtCommand,
    test: testCommand,
    run: runCommand,
    cost: costCommand,
    types: typesCommand,
    repl: replCommand,
    lsp: lspCommand,
  },
  docs: { brief: briefs.hopper },
});
