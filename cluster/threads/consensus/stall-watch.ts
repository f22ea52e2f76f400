/** Measures for how long commands wait at a validator while it commits nothing. No model of the links foresees every fault. */
import { isActive } from "../../../consensus/change.ts";
import { applierIsBehind } from "../../../consensus/pacing/backlog.ts";
import { commitIndexOf, hasUncommittedWork, type State } from "../../../consensus/state.ts";
import type { NodeStatus } from "../../status/node-status.ts";
import { countWait, type StallWatch, stalledMsOf } from "../../status/stall.ts";

/** To be called after `ticks` ticks of the core. */
export function watchStall(watch: StallWatch, core: State, ticks: number, nowMs: number): void {
  // Leaders wait for slow contracts on purpose.
  const isWaiting = isActive(core) && hasUncommittedWork(core) && !applierIsBehind(core.backlog);
  countWait(watch, { commitIndex: commitIndexOf(core), isWaiting }, ticks, nowMs);
}

export function stallFacts(
  watch: StallWatch,
  { config }: State,
  tickMs: number,
  nowMs: number,
): Pick<NodeStatus, "stalledMs" | "sinceCommitMs"> {
  const { committedAtMs } = watch;
  const stalledMs = stalledMsOf(watch, tickMs, config.electionTimeoutTicksMax);
  return {
    ...(stalledMs !== undefined && { stalledMs }),
    ...(committedAtMs !== undefined && { sinceCommitMs: Math.round(nowMs - committedAtMs) }),
  };
}
