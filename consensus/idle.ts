/** Tells the host how long it may sleep. It delivers the ticks of that time later, before any other event. */

import { knowsOfMore } from "./catch-up/pauses.ts";
import { isActive } from "./change.ts";
import { behind } from "./followers.ts";
import { applierIsBehind } from "./pacing/backlog.ts";
import { hasUncommittedWork, type State } from "./state.ts";
import { mayPing } from "./terms/pings.ts";

/** The number of ticks from now on that certainly have no effect, unless another event comes first. */
export function idleTicks(state: State): number {
  const { role, tick, config, deadlineTick } = state;
  if (!isActive(state) || hasWork(state) || isTermInDoubt(state)) return 0;
  const until = (due: number): number => Math.max(0, Math.min(due, deadlineTick) - tick - 1);
  if (role.kind === "leader") return behind(state, role).length > 0 ? 0 : until(role.sentTick + config.heartbeatTicks);
  if (role.kind !== "follower" || role.leader === undefined) return 0;
  if (role.closed !== undefined && tick - role.closed.tick < config.electionTimeoutTicksMin) return 0;
  // Not up to the deadline: a node that waits for a processor loses ticks, which keeps it from blaming a leader that waits too.
  return until(state.restartedTick + 2 * config.heartbeatTicks);
}

function hasWork(state: State): boolean {
  const isFetching = state.sync.isCutOff || knowsOfMore(state);
  return hasUncommittedWork(state) || isFetching || state.heldQuestions.size > 0 || applierIsBehind(state.backlog);
}

function isTermInDoubt(state: State): boolean {
  return state.stall !== undefined || state.timeouts.size > 0 || mayPing(state);
}
