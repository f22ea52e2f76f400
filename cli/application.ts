/** The `juno` command. Its own help and version need no verb and no parser. */
import { junoVersion } from "../config/version.ts";
import type { Context } from "./context.ts";
import { helpText } from "./verb-list.ts";

/** Runs the command with its arguments; returns the exit code. */
export async function runJuno(context: Context, words: readonly string[]): Promise<number> {
  // As in git and npm, `help VERB` means `VERB --help`.
  const args = words[0] === "help" ? [...words.slice(1), "--help"] : words;
  if (args.every((arg) => arg === "--help" || arg === "-h")) context.process.stdout.write(helpText());
  else if (args[0] === "--version" || args[0] === "-v") context.process.stdout.write(`${junoVersion()}\n`);
  else return (await import("./run-verb.ts")).runVerb(context, args);
  return 0;
}
