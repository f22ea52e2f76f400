/** `juno hopper repl`: opens a prompt for the language of contracts. */
import { homedir } from "node:os";
import { join } from "node:path";
import { type Context, failInColor, hasColors } from "../context.ts";
import { exitCodes } from "../exit-codes.ts";
import { Stop } from "../stop.ts";
import { runPrompt } from "./prompt.ts";

export type HopperReplFlags = { readonly history?: string };

export async function hopperRepl(this: Context, flags: HopperReplFlags, file?: string): Promise<void> {
  const { stdin, stdout, stderr } = this.process;
  const terminal = stdin.isTTY === true && stdout.isTTY === true;
  if (terminal) stderr.write("Hopper, without a cluster. Type :help for help; Tab completes; Ctrl-D ends.\n");
  const ended = await runPrompt({
    input: stdin,
    output: stdout,
    errors: stderr,
    terminal,
    colors: hasColors(stdout),
    ...(terminal ? { historyFile: flags.history ?? join(homedir(), ".juno_hopper_history") } : {}),
    ...(file === undefined ? {} : { file }),
  }).catch((error: unknown) => (error instanceof Stop ? error.message : Promise.reject(error)));
  if (typeof ended === "string") failInColor(this, exitCodes.usage, ended);
  else if (ended > 0 && !terminal) this.process.exitCode = exitCodes.failed;
}
