/** The flags and help text of `juno send`. Its code is loaded when it is called. */
import { buildCommand, type Command } from "@stricli/core";
import type { Context } from "../context.ts";
import { clientFlags, outputFlag, textOf, timeoutFlag } from "../flags.ts";
import { briefs } from "../verb-list.ts";
import type { SendFlags } from "./send.ts";

export const sendCommand: Command<Context> = buildCommand<SendFlags, string[], Context>({
  loader: async () => (await import("./send.ts")).send,
  parameters: {
    flags: {
      ...clientFlags,
      timeout: timeoutFlag,
      output: outputFlag,
    },
    aliases: { o: "output" },
    positional: {
      kind: "array",
      minimum: 1,
      parameter: { brief: "Commands, sent one after the other", placeholder: "command", parse: textOf },
    },
  },
  docs: {
    brief: briefs.send,
    customUsage: [
      { input: '"CreateAccount Acct1" "AdjustAccount Acct1 100%1"', brief: "two commands, in this order" },
      { input: '-o json "ObserveAccount Acct1"', brief: "request, index, ok, text and diff, for a program" },
    ],
    fullDescription:
      "Prints each result once f+1 validators agree on it. Exits with 0, with 1 if the ledger refuses a command, with 2 if\n" +
      "a command cannot be sent, with 4 if the time is up: the command may still take effect then.",
  },
});
