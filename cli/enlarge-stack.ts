/** Gives the verbs that apply entries on their first thread a stack that holds whatever a validator's does. */
import { firstStackKb } from "../pools/thread-memory.ts";

const replayingVerbs: readonly string[] = ["recover", "audit", "gateway import", "gateway offline"];

/** Only a flag of Node sets that size, so this replaces the running program; the process and its standard streams stay. */
export function enlargeStack(args: readonly string[]): void {
  const isReplaying = replayingVerbs.some((verb) => verb.split(" ").every((word, i) => word === args[i]));
  if (!isReplaying && !args.some((arg) => arg.startsWith("--ledger"))) return;
  const { execPath, execArgv, argv, platform, channel } = process;
  // Windows cannot replace a program, and a channel to the parent would be closed.
  if (platform === "win32" || channel !== undefined || execArgv.some((flag) => /^--stack[-_]size/.test(flag))) return;
  process.execve?.(execPath, [execPath, `--stack-size=${firstStackKb}`, ...execArgv, ...argv.slice(1)], process.env);
}
