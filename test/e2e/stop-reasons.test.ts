/** A node or gateway that is asked to stop says why, and so does a benchmark whose node was stopped. */
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import test, { type ExecutionContext } from "ava";
import { machineAt } from "../../bench/testbed/machine.ts";
import { junoEntry } from "../../cluster/ops/launch/launcher.ts";
import { launchedMark } from "../../cluster/ops/launch/stop-signals.ts";
import { runJunoHere } from "../cli/juno-here.ts";
import { temporaryFolder } from "../cluster/temporary-folder.ts";
import { eventually } from "../eventually.ts";

async function newCluster(t: ExecutionContext): Promise<string> {
  const dir = join(temporaryFolder(t), "cluster");
  const { code, stderr } = await runJunoHere([
    "init",
    "-n",
    "1",
    "--layout",
    "single",
    "--dir",
    dir,
    "--base-port",
    "0",
  ]);
  t.is(code, 0, stderr);
  return dir;
}

const stops: readonly (readonly [how: string, stop: (child: ChildProcess) => unknown, line: RegExp])[] = [
  ["SIGTERM", (child) => child.kill("SIGTERM"), /"level":30,.*"stopping: received SIGTERM"/],
  ["SIGHUP", (child) => child.kill("SIGHUP"), /"level":40,.*"stopping: received SIGHUP.*nohup/],
  [
    "the end of its input",
    (child) => child.stdin?.end(),
    /"level":40,.*"stopping: the program that started .* is gone"/,
  ],
];

for (const [verb, member] of Object.entries({ start: "node0", gateway: "gateway" })) {
  for (const [how, stop, line] of stops) {
    test.serial(`${member} logs one line for ${how}, and exits with 0`, async (t) => {
      const config = join(await newCluster(t), member, "config.toml");
      const child = spawn(process.execPath, [junoEntry(), verb, "--config", config], {
        env: { ...process.env, ...launchedMark },
      });
      t.teardown(() => child.kill("SIGKILL"));
      let log = "";
      child.stderr.on("data", (data) => (log += data));
      await eventually("the start", async () => log.includes('"listening"') || undefined);
      stop(child);
      t.deepEqual(await once(child, "close"), [0, null], log);
      t.regex(log, line);
      t.is(log.match(/stopping: /g)?.length, 1);
    });
  }
}

test.serial("a benchmark tells a node that was stopped from outside from one that crashed", async (t) => {
  const machine = machineAt(await newCluster(t), new AbortController().signal);
  t.teardown(() => machine.stop("node0", "SIGKILL"));
  const reasonAfter = async (signal: NodeJS.Signals): Promise<string> => {
    const ended = machine.run("node0", { settings: ["log.level=warn"], enter: [], checkout: undefined });
    const { pid } = await eventually("the node", () => machine.status("node0").catch(() => undefined));
    process.kill(pid, signal);
    return ended;
  };
  t.regex(await reasonAfter("SIGHUP"), /^node0 was stopped from outside, .*received SIGHUP/);
  t.regex(await reasonAfter("SIGKILL"), /^node0 ended by itself \(SIGKILL\)/);
});
