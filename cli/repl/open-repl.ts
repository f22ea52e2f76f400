/** `juno repl`: opens the prompt. */
import { join } from "node:path";
import { openClient, type WhichClient } from "../../client/open-client.ts";
import { plural } from "../../wire/plural.ts";
import { type Context, fail } from "../context.ts";
import { exitCodes } from "../exit-codes.ts";
import { Stop } from "../stop.ts";
import { runRepl } from "./repl.ts";

export async function repl(this: Context, flags: WhichClient): Promise<void> {
  const { stdin, stdout, stderr, env } = this.process;
  const opened = await openClient(flags, env);
  if (!opened.ok) {
    fail(this, exitCodes.usage, opened.reason);
    return;
  }
  const { client, folder, name, cluster } = opened.value;
  const terminal = stdin.isTTY === true && stdout.isTTY === true;
  const validators = client.status().validators.length;
  if (terminal)
    stderr.write(
      `Juno: ${name} of cluster "${cluster}", ${plural(validators, "validator")}. Type help for help; Tab completes.\n`,
    );
  try {
    const allDone = await runRepl({
      client,
      input: stdin,
      output: stdout,
      talk: stderr,
      terminal,
      ...(terminal ? { historyFile: join(folder, "history") } : {}),
    });
    // A person has seen what failed; a script asks for the exit code.
    if (!allDone && !terminal) this.process.exitCode = exitCodes.failed;
  } catch (error) {
    if (!(error instanceof Stop)) throw error;
    fail(this, error.code, error.message);
  } finally {
    await client.close();
  }
}
