/** `juno rejoin`: lets a node take part again that left the others because its state differed twice. */
import { forgetDifferences } from "../../cluster/files/left-file.ts";
import { readStatus } from "../../cluster/status/read-status.ts";
import { commandLine } from "../../config/juno-command.ts";
import { readNodeConfig } from "../../config/node-config.ts";
import { type Context, fail } from "../context.ts";
import { exitCodes } from "../exit-codes.ts";

const answerMs = 1_000;

export type RejoinFlags = { readonly config: string };

export async function rejoin(this: Context, { config }: RejoinFlags): Promise<void> {
  const read = readNodeConfig(config, this.process.env, {});
  if (!read.ok) return fail(this, exitCodes.usage, read.reason);
  const { name, data } = read.value.node;
  // The node's process ends by itself, so that the next one runs the present version of the program.
  const isRunning = (await readStatus(data, answerMs * (read.value.consensus.timeoutScale ?? 1), "brief")).ok;
  if (!forgetDifferences(data))
    return fail(this, exitCodes.failed, `${name} has not left the cluster: there is nothing to do`);
  const start = commandLine("start", "--config", config);
  const next = isRunning ? `Its process ends now. Unless a supervisor starts it again: ${start}` : `Next: ${start}`;
  this.process.stderr.write(`${name} rebuilds its state at its next start. ${next}\n`);
}
