/**
 * A speed-up compares rates, so a command must cost the same work on any number of cores. These settings reduce three kinds of work
 * that would slow the fewest cores more than the others. Each of them can push a speed-up above the number of cores.
 *
 * A cluster's work still differs: on one core it cuts more batches and syncs more often for each command, and its timers cost the same
 * each second. Fewer keys, a lower `batchCommandsMax` and a longer `batchDelayMs` do not remove the difference, so `excessNotes` reports it.
 */
import { timeoutScaleMax } from "../../../config/settings/setting.ts";
import { timeoutScaleFor } from "../../../config/shared-processors.ts";

/**
 * Commands in flight in a cluster. With only 256, a leader that shares one core with its clients cuts a third more batches than on two,
 * and a command costs a sixth more.
 */
export const clusterInFlight = 2048;
/** So many commands wait for a second or two, and clients send copies of late ones. */
const patienceFactor = 5;
/** A checkpoint can take a third of a short flood, and the flood that it is compared with may have none. */
const checkpointEntries = 2 ** 40;

/** The nodes' settings, with those of the user taking precedence. `cluster` is undefined for a validator whose feeder sends no copies. */
export function equalWorkSettings(
  own: readonly string[],
  cluster?: { readonly nodes: number; readonly fewestCores: number },
): string[] {
  const wanted = [`consensus.checkpointEntries=${checkpointEntries}`];
  if (cluster !== undefined) {
    const scale = patienceFactor * timeoutScaleFor(cluster.nodes, cluster.fewestCores);
    wanted.push(`consensus.timeoutScale=${Math.min(scale, timeoutScaleMax)}`);
  }
  const keyOf = (setting: string): string | undefined => setting.split("=")[0];
  return [...own, ...wanted.filter((setting) => !own.some((given) => keyOf(given) === keyOf(setting)))];
}
