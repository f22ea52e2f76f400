/** `juno start`: runs one node, or several in this process, until a signal stops them. */

import { endProcess } from "../../cluster/ops/launch/end-process.ts";
import { listenToStopSignals, outliveOutput } from "../../cluster/ops/launch/stop-signals.ts";
import { type RunningNodes, runNodes } from "../../cluster/run-nodes.ts";
import { type NodeConfig, readNodeConfig } from "../../config/node-config.ts";
import type { Environment } from "../../config/settings/layers.ts";
import { stopScale } from "../../config/shared-processors.ts";
import type { Checked } from "../../wire/types.ts";
import { type Context, fail } from "../context.ts";
import { exitCodes } from "../exit-codes.ts";
import { overridesOf } from "./overrides.ts";

export type StartFlags = { readonly config: readonly string[]; readonly set?: readonly string[] };

/** A node with its own process ends within two seconds of a signal, even if one of its threads is stuck. */
const stopMsMax = 1_800;
/** A write that is under way then gets this much longer, so that a slow disk is no failure. `up` kills a node after five seconds. */
const lastWriteMs = 2_800;

export async function start(this: Context, flags: StartFlags): Promise<void> {
  outliveOutput();
  const signals = listenToStopSignals();
  let nodes: RunningNodes | undefined;
  const giveUp = (): void => {
    fail(this, exitCodes.failed, "the node cannot finish shutting down; check the disk");
    endProcess(exitCodes.failed);
  };
  const end = (): void => {
    if (nodes?.failure() !== undefined) endProcess(exitCodes.failed);
    if (nodes?.waitsForDisk() !== true) endProcess(exitCodes.ok);
    setTimeout(giveUp, lastWriteMs).unref();
  };
  const endLate = (): unknown => setTimeout(end, stopMsMax * stopScale(flags.config.length)).unref();
  if (!isProfiled()) signals.stop.addEventListener("abort", endLate, { once: true });
  signals.kill.addEventListener("abort", () => endProcess(exitCodes.failed), { once: true });
  const configs = readConfigs(flags, this.process.env);
  if (!configs.ok) {
    signals.dispose();
    fail(this, exitCodes.usage, configs.reason);
    return;
  }
  nodes = runNodes(configs.value, signals.stop);
  await nodes.ended;
  signals.dispose();
  const failure = nodes.failure();
  if (failure !== undefined) fail(this, failure.configuration ? exitCodes.usage : exitCodes.failed, failure.reason);
}

/** Each thread writes its profile as it ends, which may take seconds. A forced end would lose the profiles. */
function isProfiled(): boolean {
  const flags = [...process.execArgv, ...(process.env.NODE_OPTIONS?.split(/\s+/) ?? [])];
  return flags.includes("--cpu-prof") || flags.includes("--heap-prof");
}

function readConfigs({ config: files, set = [] }: StartFlags, env: Environment): Checked<NodeConfig[]> {
  const overrides = overridesOf(set);
  if (!overrides.ok) return overrides;
  const configs: NodeConfig[] = [];
  for (const file of files) {
    const config = readNodeConfig(file, env, overrides.value);
    if (!config.ok) return config;
    const { data } = config.value.node;
    if (configs.some(({ node }) => node.data === data))
      return {
        ok: false,
        reason: `${file}: an earlier --config also has the data folder ${data}; name each node once`,
      };
    configs.push(config.value);
  }
  return { ok: true, value: configs };
}
