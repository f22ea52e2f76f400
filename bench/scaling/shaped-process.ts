/** Measures a cluster in its own process, inside `network` if there is one. */
import { moduleFile } from "../harness/installation.ts";
import { askProcess } from "../harness/measuring-process.ts";
import type { NetworkNamespace } from "../harness/network-namespace.ts";
import type { ShapedFigures, ShapedJob } from "./shaped-run.ts";

const part = moduleFile("bench/scaling/shaped-run");

/** Rejects with the reason if the measurement fails or is cancelled. */
export function runShapedProcess(
  job: Omit<ShapedJob, "ownNetwork">,
  network: NetworkNamespace | undefined,
  signal: AbortSignal,
): Promise<ShapedFigures> {
  const whole: ShapedJob = { ...job, ownNetwork: network !== undefined };
  const [program = process.execPath, ...args] = [...(network?.enter ?? []), process.execPath, part];
  return askProcess([program, ...args], whole, signal);
}
