/**
 * The batching rule: when a leader cuts a batch, and how large it may be. Source: docs/internals/batching.md.
 *
 * `isGathering` and `isWorthABatch` are policy. Followers accept whatever they decide, so you can change them on one node alone.
 * `hasRoom` and `batchLimitsOf` keep the leader within the bounds that followers enforce (bounds.ts, limits.ts).
 */
import { isConfigurationCommand } from "../../wire/configuration.ts";
import { wireBounds } from "../bounds.ts";
import { endsInChange } from "../change.ts";
import type { State } from "../state.ts";
import { lastIndex } from "../tail.ts";
import { mustWait } from "./backlog.ts";
import type { BatchLimits } from "./command-pool.ts";
import { batchWorkMax, openWorkMax } from "./limits.ts";
import { windowBytes } from "./link-window.ts";
import { expectedWorkIn } from "./log-work.ts";

/** True while a leader lets commands gather: for a batch delay for each batch in flight, counted from the newest. */
export function isGathering({ role, tick, config }: State): boolean {
  return role.kind === "leader" && tick - role.cutTick < role.inFlight.length * config.batchDelayTicks;
}

/** True if so many commands end the gathering early. The receiver asks this too, since gathered commands wait there. */
export function isWorthABatch(commands: number, batchCommandsMax: number): boolean {
  return commands >= batchCommandsMax / 2;
}

/**
 * True if the next batch should be cut now. No batch goes while the state machine is behind: its commands would only wait there, and
 * delay those of clients that come later.
 */
export function isDue(state: State, inFlight: number): boolean {
  const { pool, config, backlog } = state;
  if (pool.waitingCount === 0 || inFlight >= config.windowBatches || !hasRoom(state) || mustWait(backlog)) return false;
  if (endsInChange(state) || (inFlight > 0 && state.tail.bytes >= windowBytes(state))) return false;
  return !isGathering(state) || isWorthABatch(pool.waitingCount, config.batchCommandsMax);
}

/** True if another full batch keeps the uncommitted log within its bound. One batch is always allowed. */
function hasRoom({ tail, config, pool }: State): boolean {
  if (expectedWorkIn(pool, tail.segments) > openWorkMax) return false;
  const { entries, bytes } = (config.bounds ?? wireBounds).uncommitted;
  const count = lastIndex(tail) - tail.base;
  return count === 0 || (count + config.batchCommandsMax <= entries && tail.bytes + config.batchBytesMax <= bytes);
}

export function batchLimitsOf(state: State): BatchLimits {
  return {
    countMax: state.config.batchCommandsMax,
    bytesMax: Math.min(state.config.batchBytesMax, windowBytes(state) / 2),
    workMax: batchWorkMax,
    isLast: (client) => isConfigurationCommand(state.configuration, client),
  };
}
