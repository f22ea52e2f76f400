/** Runs a checkout's tests of time and memory (test/speed). They need a quiet machine, so no other tier has them. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { type Context, fail } from "../../../cli/context.ts";
import { exitCodes } from "../../../cli/exit-codes.ts";
import { ownRoot } from "../../data/installation.ts";

export async function runSpeedTests(context: Context): Promise<void> {
  const { env, stderr } = context.process;
  const args = ["scripts/run-tests.ts", "--speed"];
  const runner = spawn(process.execPath, args, { cwd: ownRoot, env, stdio: ["ignore", "pipe", "pipe"] });
  // Standard output is for the ratios, which may be JSON.
  for (const output of [runner.stdout, runner.stderr]) output.on("data", (data) => stderr.write(data));
  const [code] = await once(runner, "close");
  if (code !== 0) fail(context, exitCodes.failed, "check: a test of time or memory has failed; is the machine quiet?");
}
