/** `juno up`: runs all nodes of a cluster on this machine, and creates the cluster first if there is none. */

import { existsSync, readdirSync, rmdirSync, rmSync } from "node:fs";
import { dirname, join } from "node:path";
import { initCluster } from "../../cluster/ops/init/init-cluster.ts";
import { clusterPortsWarning } from "../../cluster/ops/init/ports-warning.ts";
import { newApplicationCopy } from "../../cluster/ops/init/write-cluster.ts";
import { capacityHere, flawOfCapacity, memoryWarning } from "../../cluster/ops/launch/capacity.ts";
import { up as runCluster } from "../../cluster/ops/launch/launcher.ts";
import { lockForLauncher } from "../../cluster/ops/launch/launcher-lock.ts";
import { type Obstacle, obstacleFor } from "../../cluster/ops/launch/preflight.ts";
import { type Processes, processesAdvice } from "../../cluster/ops/launch/process-groups.ts";
import { listenToStopSignals } from "../../cluster/ops/launch/stop-signals.ts";
import { because } from "../../config/files/because.ts";
import { type ClusterLayout, findCluster } from "../../config/files/cluster-layout.ts";
import { commandLine } from "../../config/juno-command.ts";
import { type NodeConfig, readNodeConfig } from "../../config/node-config.ts";
import { plural } from "../../wire/plural.ts";
import type { Checked } from "../../wire/types.ts";
import { type Context, fail } from "../context.ts";
import { exitCodes } from "../exit-codes.ts";
import { adminsDefault, clientsDefault, type FoundingFlags, nodesDefault, sharingLine } from "./init.ts";
import { type Launch, upDetached } from "./up-detached.ts";
import { flawOfFlags, overridesOfRun } from "./up-flags.ts";
import { browserLines, findGateway } from "./up-gateway.ts";
import { flawOfProcesses, planProcesses } from "./up-processes.ts";

/** Without `nodes`, as many as the folder has, or 4 in a new one. */
export type UpFlags = FoundingFlags & {
  readonly gateway: boolean;
  readonly detach?: boolean;
  readonly processes?: Processes;
};

export async function up(this: Context, flags: UpFlags): Promise<void> {
  const { stderr } = this.process;
  const isNew = !existsSync(join(flags.dir, "genesis.json"));
  const { nodes: count = nodesDefault, clients = clientsDefault } = flags;
  const copies = newApplicationCopy(flags.dir);
  const layout = isNew
    ? await initCluster({ ...flags, nodes: count, clients, admins: adminsDefault, gateway: true })
    : findCluster(flags.dir);
  if (!layout.ok) {
    fail(this, exitCodes.usage, layout.reason);
    return;
  }
  const { nodes, dir } = layout.value;
  const givenEnv = { ...this.process.env, ...overridesOfRun(flags) };
  const configs = readAll(layout.value, givenEnv);
  const flawOfCluster = configs.ok && !isNew ? flawOfFlags(flags, layout.value, configs.value) : undefined;
  const cannotShare = configs.ok ? flawOfProcesses(layout.value, configs.value) : undefined;
  const flaw = flawOfCluster ?? (flags.processes === undefined ? undefined : cannotShare);
  if (!configs.ok || flaw !== undefined) {
    if (isNew) removeCluster(layout.value, copies);
    fail(this, exitCodes.usage, configs.ok ? `${flaw}` : configs.reason);
    return;
  }
  const plan = flags.processes && planProcesses(flags.processes, flags, layout.value, configs.value, givenEnv);
  const { processes, env: planEnv, text = "" } = plan || {};
  const obstacle = await obstacleFor(configs.value);
  const capacity = capacityHere();
  const warning = memoryWarning(nodes.length, capacity, processes);
  const advice = plan || cannotShare ? undefined : processesAdvice(nodes.length, warning !== undefined);
  const refusal =
    obstacle === undefined ? flawOfCapacity(nodes.length, capacity, processes) : explain(obstacle, flags.dir, isNew);
  if (refusal !== undefined) {
    if (isNew) removeCluster(layout.value, copies);
    const helps = obstacle === undefined && warning !== undefined && advice !== undefined;
    fail(this, exitCodes.failed, helps ? `${refusal}\n${advice}` : refusal);
    return;
  }
  if (warning !== undefined) stderr.write(`warning: ${warning}\n`);
  stderr.write(clusterPortsWarning(layout.value, givenEnv));
  if (isNew)
    stderr.write(`Created a cluster of ${plural(nodes.length, "node")} in ${dir}\n${sharingLine(flags, nodes.length)}`);
  stderr.write(advice === undefined ? text : `${advice}\n`);
  const next = flags.detach ? "" : ` Next, in another terminal: ${commandLine("repl", "--dir", flags.dir)}`;
  stderr.write(
    `Starting ${plural(nodes.length, "node")} of ${dir}.${next}\nEach node's folder also keeps its log, in node.log.\n`,
  );
  const gateway = flags.gateway ? await findGateway(this, layout.value, configs.value) : undefined;
  const launch = { gateway, env: { ...givenEnv, ...planEnv }, processes };
  if (flags.detach)
    return upDetached(this, { dir: flags.dir, nodes: configs.value, names: nodes.map(({ name }) => name), ...launch });
  const pinned = [
    ...browserLines(gateway, launch.env),
    `In another terminal: ${commandLine("repl", "--dir", flags.dir)}`,
  ];
  await runHere(this, layout.value, launch, pinned);
}

async function runHere(
  context: Context,
  { dir, nodes }: ClusterLayout,
  { gateway, env, processes }: Launch,
  pinned: readonly string[],
): Promise<void> {
  const { stdout, stderr } = context.process;
  using held = new DisposableStack();
  const signals = held.adopt(listenToStopSignals(), ({ dispose }) => dispose());
  try {
    if (held.use(lockForLauncher(dir, signals.ask)) === undefined)
      return fail(
        context,
        exitCodes.failed,
        `the cluster is already being started. To stop it: ${commandLine("down", "--dir", dir)}`,
      );
  } catch (error) {
    // The nodes' folders may be writable although this one is not.
    stderr.write(`warning: ${commandLine("down")} will not find this cluster: ${because(error, dir)}\n`);
  }
  const report = await runCluster({
    nodes,
    ...(gateway === undefined ? {} : { gateway }),
    env,
    processes,
    stop: signals.stop,
    kill: signals.kill,
    stdout,
    stderr,
    pinned,
  });
  context.process.exitCode = report.exitCode;
}

function readAll({ nodes }: ClusterLayout, env: NodeJS.ProcessEnv): Checked<NodeConfig[]> {
  const read = nodes.map(({ config }) => readNodeConfig(config, env, {}));
  const flaws = read.flatMap((one) => (one.ok ? [] : [one.reason]));
  if (flaws.length > 0) return { ok: false, reason: flaws.join("\n") };
  return { ok: true, value: read.flatMap((one) => (one.ok ? [one.value] : [])) };
}

/** Removes a new cluster whose nodes could not start, so that the next attempt can choose other ports. */
function removeCluster(
  { dir, genesis, nodes, clients, admins, gateway }: ClusterLayout,
  copies: readonly string[],
): void {
  const members = [...nodes, ...clients, ...admins].map((one) => one.dir);
  for (const path of [genesis, ...members, dirname(gateway), ...copies]) {
    rmSync(path, { recursive: true, force: true });
  }
  if (readdirSync(dir).length === 0) rmdirSync(dir);
}

function explain(obstacle: Obstacle, dir: string, isNew: boolean): string {
  if (obstacle.kind === "running") {
    const which = obstacle.pid === undefined ? "" : ` (process ${obstacle.pid})`;
    return (
      `${obstacle.node} of ${dir} is already running${which}. To see its state: ${commandLine("status", "--dir", dir)}. ` +
      `To stop it: ${commandLine("down", "--dir", dir)}`
    );
  }
  const wayOut = isNew ? `. To use free ports: ${commandLine("up", "--dir", dir, "--base-port", "0")}` : "";
  return `${obstacle.node}: ${obstacle.reason}${wayOut}`;
}
