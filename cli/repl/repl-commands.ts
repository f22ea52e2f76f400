/** The flags and help text of `juno repl`. Its code is loaded when it is called. */
import { buildCommand, type Command } from "@stricli/core";
import type { WhichClient } from "../../client/open-client.ts";
import type { Context } from "../context.ts";
import { clientFlags } from "../flags.ts";
import { briefs } from "../verb-list.ts";

export const replCommand: Command<Context> = buildCommand<WhichClient, [], Context>({
  loader: async () => (await import("./open-repl.ts")).repl,
  parameters: { flags: clientFlags },
  docs: {
    brief: briefs.repl,
    customUsage: [
      { input: "", brief: "as the first client of ./juno-data; type help for its commands" },
      { input: "< commands.txt", brief: "line by line from a file" },
    ],
    fullDescription:
      "A prompt for Juno's commands, and for the measurements batch test:N and many test:N.\nWith a pipe as its input, it exits with 1 if a line was refused.",
  },
});
