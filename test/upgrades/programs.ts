/** Runs `juno` and the programs of earlier versions' pages in a folder that `unpack` has made. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { dirname, join } from "node:path";
import type { ExecutionContext } from "ava";
import { runJuno } from "../../cli/application.ts";
import { runHere } from "../cli/juno-here.ts";
import { junoEntry, patient } from "../e2e/cluster-processes.ts";
import { eventually } from "../eventually.ts";

/** Runs a verb for the cluster in `dir`, checks its exit code, and returns all that it printed. */
export async function junoIn(dir: string, t: ExecutionContext, code: number, ...args: string[]): Promise<string> {
  const ended = await runHere(({ process }) =>
    runJuno({ process: { ...process, env: { ...process.env, ...patient } } }, [...args, "--dir", dir]),
  );
  t.is(ended.code, code, `${args.join(" ")}: ${ended.stdout}${ended.stderr}`);
  return ended.stdout + ended.stderr;
}

/** Starts a program next to `dir`, which ends with the test, and waits for output that matches. */
export async function printed(
  dir: string,
  t: ExecutionContext,
  [program = "", ...args]: readonly string[],
  wanted: RegExp,
): Promise<string> {
  const child = spawn(program, args, { cwd: dirname(dir), env: { ...process.env, ...patient } });
  const closed = once(child, "close");
  t.teardown(() => child.kill() && closed);
  let output = "";
  for (const stream of [child.stdout, child.stderr]) {
    stream.on("data", (data) => {
      output += data;
    });
  }
  await eventually(`${wanted}`, async () => wanted.test(output) || child.stdout.closed || undefined);
  t.regex(output, wanted);
  return wanted.exec(output)?.[0] ?? "";
}

/** Starts the cluster's gateway, which ends with the test, and returns its address. */
export function startGateway(dir: string, t: ExecutionContext, name = "gateway"): Promise<string> {
  const command = [process.execPath, junoEntry, "gateway", "--config", join(dir, name, "config.toml")];
  return printed(dir, t, command, /http:\/\/127\.0\.0\.1:\d+/);
}
