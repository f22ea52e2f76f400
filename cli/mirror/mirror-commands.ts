/** The flags and help text of `juno mirror`. Its code is loaded when it is called. */
import { buildCommand, type Command } from "@stricli/core";
import type { Context } from "../context.ts";
import { gatewayFlags, oneArgument } from "../flags.ts";
import { briefs } from "../verb-list.ts";
import type { MirrorFlags } from "./run-mirror.ts";

export const mirrorCommand: Command<Context> = buildCommand<MirrorFlags, [string], Context>({
  loader: async () => (await import("./run-mirror.ts")).mirror,
  parameters: {
    flags: {
      ...gatewayFlags,
      once: { kind: "boolean", brief: "Exit when the file has all entries that are committed now", default: false },
      skipMissing: {
        kind: "boolean",
        brief: "Do without events that the gateway no longer has, or that the nodes shortened",
        default: false,
      },
    },
    positional: oneArgument("An SQLite file; it is created if it is missing", "file"),
  },
  docs: {
    brief: briefs.mirror,
    customUsage: [{ input: "books.sqlite", brief: "until Ctrl-C; run it again to resume" }],
  },
});
