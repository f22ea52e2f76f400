/** `juno start`: runs one node until a signal stops it. */

import { endProcess } from "../../cluster/ops/launch/end-process.ts";
import { listenToStopSignals } from "../../cluster/ops/launch/stop-signals.ts";
import { type NodeProcess, runNode } from "../../cluster/run-node.ts";
import { readNodeConfig } from "../../config/node-config.ts";
import { type Context, fail } from "../context.ts";
import { exitCodes } from "../exit-codes.ts";
import { overridesOf } from "./overrides.ts";

export type StartFlags = { readonly config: string; readonly set?: readonly string[] };

/** A node ends within two seconds of a signal, even if one of its threads is stuck. */
const stopMsMax = 1_800;
/** A write that is under way then gets this much longer, so that a slow disk is no failure. `up` kills a node after five seconds. */
const lastWriteMs = 2_800;

export async function start(this: Context, flags: StartFlags): Promise<void> {
  const signals = listenToStopSignals();
  let node: NodeProcess | undefined;
  const giveUp = (): void => {
    fail(this, exitCodes.failed, "the node cannot finish shutting down; check the disk");
    endProcess(exitCodes.failed);
  };
  const end = (): void => {
    if (node?.failure() !== undefined) endProcess(exitCodes.failed);
    if (node?.waitsForDisk() !== true) endProcess(exitCodes.ok);
    setTimeout(giveUp, lastWriteMs).unref();
  };
  const endLate = (): unknown => setTimeout(end, stopMsMax).unref();
  signals.stop.addEventListener("abort", endLate, { once: true });
  signals.kill.addEventListener("abort", () => endProcess(exitCodes.failed), { once: true });
  const overrides = overridesOf(flags.set ?? []);
  const config = overrides.ok ? readNodeConfig(flags.config, this.process.env, overrides.value) : overrides;
  if (!config.ok) {
    signals.dispose();
    fail(this, exitCodes.usage, config.reason);
    return;
  }
  const started = await runNode(config.value, signals.stop);
  if (started === "stopped") {
    signals.dispose();
    return;
  }
  if (!started.ok) {
    signals.dispose();
    fail(this, started.configuration ? exitCodes.usage : exitCodes.failed, started.reason);
    return;
  }
  node = started.value;
  const stopped = new Promise<undefined>((resolve) => {
    if (signals.stop.aborted) resolve(undefined);
    else signals.stop.addEventListener("abort", () => resolve(undefined), { once: true });
  });
  await Promise.race([node.failed, stopped]);
  await node.stop();
  signals.dispose();
  const failure = node.failure();
  if (failure !== undefined) fail(this, exitCodes.failed, `the node has stopped: ${failure}`);
}
