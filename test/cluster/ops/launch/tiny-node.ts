/**
 * Stands in under the launcher for `juno start --config FILE` and `juno gateway --config FILE`, since no real node crashes or hangs when
 * asked to: tells a status on its control socket, and does what TINY_NODE says.
 */
import { addAbortListener } from "node:events";
import { mkdirSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { listenToStopSignals } from "../../../../cluster/ops/launch/stop-signals.ts";
import { controlPath } from "../../../../cluster/status/control-path.ts";
import { serveControl } from "../../../../cluster/status/serve-control.ts";
import { sampleStatus } from "../../sample-status.ts";

const config = process.argv[4] ?? "";
const name = basename(dirname(config));
const data = join(dirname(config), "data");
const task = process.env.TINY_NODE ?? "";
const signals = listenToStopSignals();

process.stdout.write(`${JSON.stringify({ level: 30, time: 1, node: name, msg: "ready" })}\n`);
process.stderr.write(`${process.argv.slice(2, 4).join(" ")}, process ${process.pid}\n`);
mkdirSync(data, { recursive: true });
const control = await serveControl(controlPath(data), async () =>
  sampleStatus({ name, pid: process.pid, role: name === "node0" ? "leader" : "follower" }),
);

/** Lets the event loop run empty, since `process.exit` can wait forever for a compiler thread (nodejs/node#54918). */
async function end(code: number): Promise<void> {
  process.exitCode = code;
  await control.close();
}

if (task === "crash" && name === "node1") await end(3);
if (task === "misconfigured" && name === "node1") await end(2);
if (task === "leave") await end(0);
if (task === "no gateway" && name === "gateway") await end(2);
// The socket answers before `serveControl` resolves, so the request to stop may have come already.
addAbortListener(signals.stop, () => {
  process.stderr.write("stops\n");
  if (task !== "hang") void end(task === "fail" ? 1 : 0);
});
