/** Checks before a start, and the signals that stop. */

import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync } from "node:fs";
import { createServer } from "node:net";
import { join } from "node:path";
import test, { type ExecutionContext } from "ava";
import { obstacleFor } from "../../../../cluster/ops/launch/preflight.ts";
import { launchedMark } from "../../../../cluster/ops/launch/stop-signals.ts";
import { nodeDefaults } from "../../../../config/node-config.ts";
import { lockFolder } from "../../../../ledger/store/lock.ts";
import { takenPortHint } from "../../../../transport/outgoing-ports.ts";
import { eventually } from "../../../eventually.ts";
import { accepted } from "../../reason-of.ts";
import { temporaryFolder } from "../../temporary-folder.ts";

test("a port that is taken, and a node that runs, are found before anything starts", async (t) => {
  const folder = join(temporaryFolder(t), "data");
  mkdirSync(folder);
  const free = "tcp://127.0.0.1:0";
  const defaults = nodeDefaults(0, "node0");
  const config = { ...defaults, node: { ...defaults.node, data: folder }, listen: { peers: free, clients: free } };
  t.is(await obstacleFor([config]), undefined);

  const other = createServer().listen(0, "127.0.0.1");
  await once(other, "listening");
  t.teardown(() => other.close());
  const { port } = other.address() as { port: number };
  const clients = `tcp://127.0.0.1:${port}`;
  t.deepEqual(await obstacleFor([{ ...config, listen: { peers: free, clients } }]), {
    kind: "address",
    node: "node0",
    reason: `cannot listen on ${clients}: the port is taken; stop the process that holds it or choose another port${takenPortHint(port)}`,
  });

  const lock = accepted(lockFolder(folder));
  t.deepEqual(await obstacleFor([config]), { kind: "running", node: "node0", pid: process.pid });
  lock.release();
  t.is(await obstacleFor([config]), undefined);
});

// Stop signals in real processes, which tell on stdout what reaches them.

const file = new URL("../../../../cluster/ops/launch/stop-signals.ts", import.meta.url).href;

/** Listens, then does `then`; tells `stop` and `kill` with their reasons. */
function run(t: ExecutionContext, launched: boolean, then: string) {
  const script = `
    import { listenToStopSignals } from ${JSON.stringify(file)};
    const signals = listenToStopSignals();
    for (const name of ["stop", "kill"]) {
      signals[name].addEventListener("abort", () => console.log(name, signals[name].reason));
    }
    ${then}`;
  const { JUNO_LAUNCHED: _, ...env } = process.env;
  const child: ChildProcess = spawn(process.execPath, ["--input-type=module", "-e", script], {
    env: launched ? { ...env, ...launchedMark } : env,
    stdio: ["pipe", "pipe", "inherit"],
  });
  let output = "";
  child.stdout?.on("data", (data: Buffer) => {
    output += data.toString();
  });
  const exited = once(child, "exit").then(([code, signal]) => ({ code, signal }));
  t.teardown(async () => {
    child.kill("SIGKILL");
    await exited;
  });
  return { child, exited, said: () => output.trimEnd().split("\n") };
}

const stays = "console.log('ready'); setInterval(() => undefined, 1000);";

for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"] as const) {
  test(`${signal} asks to stop, the second time to end at once, and never ends the process itself`, async (t) => {
    const { child, said } = run(t, false, stays);
    await eventually("the start", () => said().includes("ready"));
    child.kill(signal);
    await eventually("the stop", () => said().length === 2);
    child.kill("SIGTERM");
    await eventually("the kill", () => said().length === 3);
    t.deepEqual(said(), ["ready", `stop ${signal}`, "kill SIGTERM"]);
    t.is(child.exitCode, null);
    t.is(child.signalCode, null);
  });
}

test("what was launched stops when its launcher's end of the pipe closes; others do not care", async (t) => {
  const launched = run(t, true, stays);
  const other = run(t, false, stays);
  await eventually("both starts", () => launched.said().includes("ready") && other.said().includes("ready"));
  launched.child.stdin?.end();
  other.child.stdin?.end();
  await eventually("the stop", () => launched.said().length === 2);
  t.deepEqual(launched.said(), ["ready", "stop the launcher is gone"]);
  t.deepEqual(other.said(), ["ready"]);
});

test("a launched process that is done ends, though its launcher lives", async (t) => {
  const { exited } = run(t, true, "");
  t.deepEqual(await exited, { code: 0, signal: null });
});

test("after dispose a signal does what it always did", async (t) => {
  const { child, exited, said } = run(t, true, `signals.dispose(); ${stays}`);
  await eventually("the start", () => said().includes("ready"));
  child.stdin?.end();
  child.kill("SIGTERM");
  t.deepEqual(await exited, { code: null, signal: "SIGTERM" });
  t.deepEqual(said(), ["ready"]);
});
