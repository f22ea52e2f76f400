#!/usr/bin/env node
/** The `juno` command. */
import { tooOldNode } from "../client/node-version.ts";
import { enlargeStack } from "./enlarge-stack.ts";

const { stdin, stdout, stderr, env, versions, argv } = process;
stdout.on("error", (error: NodeJS.ErrnoException) => {
  // Verbs that keep running handle their own errors.
  if (stdout.listenerCount("error") > 1) return;
  // A reader that stops early, such as `head`, is not an error.
  if (error.code === "EPIPE") process.exit();
  throw error;
});
// By default SIGUSR1 opens a debugger without a password, in a process that holds keys, and SIGUSR2 ends the process.
for (const signal of ["SIGUSR1", "SIGUSR2"]) process.on(signal, () => undefined);
const tooOld = tooOldNode(versions.node);
if (tooOld === undefined) {
  enlargeStack(argv.slice(2));
  // Loaded after the check: an older Node.js would fail with a stack trace.
  const { runJuno } = await import("./application.ts");
  const { expandWildcards } = await import("./expand-wildcards.ts");
  process.exitCode = await runJuno({ process: { stdin, stdout, stderr, env } }, expandWildcards(argv.slice(2)));
} else {
  stderr.write(`${tooOld}\n`);
  process.exitCode = 2;
}
