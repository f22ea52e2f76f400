/** Notices checkpoints that fail without an error: the disk hangs, or too few validators report a state at the same index. */
import type { ReportHealth } from "../../status/node-parts.ts";

export type CheckpointWatch = {
  readonly report: ReportHealth;
  readonly waitMs: number;
  /** Both since the last checkpoint that was agreed on and written. */
  begun: number;
  hasFailed: boolean;
  timer: NodeJS.Timeout | undefined;
};

/** A busy node may skip a checkpoint or two. */
const begunMax = 3;
/** A replay or a flood can begin several checkpoints before validators agree on the first. */
const agreementMs = 10_000;

export function createCheckpointWatch(report: ReportHealth, timeoutScale = 1): CheckpointWatch {
  return { report, waitMs: agreementMs * timeoutScale, begun: 0, hasFailed: false, timer: undefined };
}

export function onCheckpointBegun(watch: CheckpointWatch): void {
  if (++watch.begun !== begunMax || watch.hasFailed) return;
  const warning =
    `the last ${begunMax} or more checkpoints were not completed, so the state is not compared and the log is not pruned; ` +
    "give all nodes the same checkpointEntries, and check their disks. The next completed checkpoint ends this warning";
  watch.timer = setTimeout(watch.report, watch.waitMs, warning).unref();
}

export function onCheckpointFailed(watch: CheckpointWatch, warning: string): void {
  clearTimeout(watch.timer);
  watch.hasFailed = true;
  watch.report(warning);
}

export function onCheckpointKept(watch: CheckpointWatch): void {
  clearTimeout(watch.timer);
  watch.begun = 0;
  watch.hasFailed = false;
  watch.report(undefined);
}
