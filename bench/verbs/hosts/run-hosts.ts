/**
 * Runs `juno bench hosts`. Only a process in the namespace of the bridge reaches the hosts, and a running process cannot move there. So
 * this one makes the hosts and removes them, and bridge-process.ts runs the whole benchmark.
 */

import { spawn } from "node:child_process";
import { addAbortListener, once } from "node:events";
import type { Writable } from "node:stream";
import type { Context } from "../../../cli/context.ts";
import { exitCodes } from "../../../cli/exit-codes.ts";
import { askToStop, launchedMark, listenToStopSignals } from "../../../cluster/ops/launch/stop-signals.ts";
import type { Checked } from "../../../wire/types.ts";
import { moduleFile } from "../../data/installation.ts";
import type { Session } from "../../experiment/session.ts";
import { type LinkedHost, makeHosts, namespaceFile } from "../../testbed/links/network-namespace.ts";
import { type HostsFlags, hostsReport, measureOnHosts } from "../hosts.ts";
import { runBenchmark } from "../run-benchmark.ts";

/** `name` is that of the run's files. With `maySkip`, a machine without namespaces is no failure. */
export type HostsJob = { readonly name: string; readonly flags: HostsFlags; readonly maySkip?: boolean };

export type BridgeJob = HostsJob & { readonly hosts: readonly LinkedHost[] };

/** Like `runBenchmark`. */
export async function runHosts(context: Context, job: HostsJob): Promise<boolean> {
  const signals = listenToStopSignals();
  const ended = await runInBridge(job, context.process, signals.stop).finally(signals.dispose);
  if (!ended.ok) return runOnHosts(context, job, ended);
  if (ended.value !== exitCodes.ok) context.process.exitCode = ended.value;
  return ended.value === exitCodes.ok;
}

export function runOnHosts(
  context: Context,
  { name, flags, maySkip = false }: HostsJob,
  hosts: Checked<readonly LinkedHost[]>,
): Promise<boolean> {
  const measure = (_: HostsFlags, session: Session) => measureOnHosts(hosts, flags, session);
  return runBenchmark(context, { ...hostsReport, name, maySkip, measure }, flags);
}

/** Returns the exit code of the process, or the reason why there are no hosts. */
export async function runInBridge(
  job: HostsJob,
  { stdout, stderr }: { readonly stdout: Writable; readonly stderr: Writable },
  signal: AbortSignal,
): Promise<Checked<number>> {
  const { nodes = [4], tcp } = job.flags;
  // Each cluster sets the rates again. Limiting them now shows whether this machine can.
  const made = makeHosts(Math.max(...nodes), 1, tcp);
  if (!made.ok) return made;
  using network = made.value;
  const inside: BridgeJob = { ...job, hosts: network.hosts };
  const command = [process.execPath, moduleFile("bench/verbs/hosts/bridge-process"), JSON.stringify(inside)];
  // Unlike `ip netns exec`, this keeps /sys, where a container's limits are.
  const child = spawn("nsenter", [`--net=${namespaceFile(network.bridge.name)}`, ...command], {
    // The process stops when its input closes, as a node does. Its progress bar needs the terminal.
    stdio: ["pipe", stdout === process.stdout ? "inherit" : "pipe", stderr === process.stderr ? "inherit" : "pipe"],
    env: { ...process.env, ...launchedMark },
  });
  child.stdout?.pipe(stdout, { end: false });
  child.stderr?.pipe(stderr, { end: false });
  using _stopping = addAbortListener(signal, () => askToStop(child));
  const [code, endedBy] = await once(child, "close");
  if (endedBy !== null) stderr.write(`${job.name}: the measuring process was ended by ${endedBy}\n`);
  return { ok: true, value: code ?? exitCodes.failed };
}
