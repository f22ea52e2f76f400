/** The order of a term's candidates. Source: docs/internals/elections.md, Waiting. */
import type { NodeId } from "../../wire/types.ts";
import { rankOf, type State } from "../state.ts";
import { hears } from "./pings.ts";
import { scaled, turnTicks } from "./timers.ts";

/**
 * The tick from which on a candidate may stand and get votes. Candidates and voters use this same function. Ranks above 0 count from a turn
 * after the term began: by then all nodes seek, and their pings show whether a lower rank can win.
 */
export function dueTick(state: State, candidate: NodeId, fromTick: number = state.enteredTick): number {
  const { validators, term, config, contacts } = state;
  const rank = rankOf(state, candidate, term);
  if (rank === 0) return fromTick;
  const isSelf = (node: NodeId): boolean => node === config.self;
  const earlier = validators.filter((node) => rankOf(state, node, term) < rank && (isSelf(node) || hears(state, node)));
  const hubs = earlier.filter((node) => (isSelf(node) ? state.hubTick !== undefined : contacts.get(node)?.heard?.hub));
  const turn = turnTicks(state);
  const waitTicks = earlier.length === 0 ? Math.min(rank * config.candidateDelayTicks, turn) : turn * (1 + hubs.length);
  return Math.max(fromTick, state.enteredTick + turn) + scaled(state, waitTicks);
}
