/** Starts several nodes of a test's cluster in one process, as `juno up --processes` does. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { launchedMark } from "../../cluster/ops/launch/stop-signals.ts";
import { junoEntry, type NodeProcess, rareTicks, type TestCluster } from "../e2e/cluster-processes.ts";

/** The cluster then counts these nodes as running. To end the process, signal its child. */
export function startShared(
  cluster: TestCluster,
  nodes: readonly number[],
  more: Readonly<Record<string, string>> = {},
): NodeProcess {
  const configs = nodes.flatMap((node) => ["--config", cluster.layout.nodes[node]?.config ?? ""]);
  const env = { ...rareTicks, ...process.env, JUNO_THREADS_LAYOUT: "auto", ...launchedMark, ...more };
  const child = spawn(process.execPath, [junoEntry, "start", ...configs], { env });
  const exited = once(child, "close").then(([code]) => code as number | null);
  const started: NodeProcess = { child, exited, output: "" };
  for (const stream of [child.stdout, child.stderr]) stream.on("data", (data: Buffer) => (started.output += data));
  for (const node of nodes) cluster.processes[node] = started;
  return started;
}
