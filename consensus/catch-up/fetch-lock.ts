/**
 * How a candidate gets the entries up to a higher lock that a voter has shown. A liar may show the highest lock and withhold its
 * entries. So the candidate remembers each voter's lock, and asks the validators in turn. Source: docs/internals/elections.md, Votes.
 */
import type { Certificate, LogIndex, NodeId } from "../../wire/types.ts";
import type { Effect } from "../protocol.ts";
import { type Candidate, commitIndexOf, comparePoints, pointOf, type State } from "../state.ts";
import { mayAsk } from "./pauses.ts";

/**
 * Each request restarts the wait before the next validator is asked. So only a voter's first higher lock causes one at once: a liar that
 * showed one higher lock after the other would otherwise be the only one that is ever asked.
 */
export function seekLock(state: State, role: Candidate, voter: NodeId, lock: Certificate): Effect[] {
  const isHighest = [...role.shownLocks.values()].every((shown) => comparePoints(lock, shown) > 0);
  const before = role.shownLocks.get(voter);
  if (before === undefined || comparePoints(lock, before) > 0) role.shownLocks.set(voter, lock);
  return isHighest && before === undefined ? [requestChain(state, voter, lock)] : [];
}

/** Asks the next validator, if the last request has had its time. */
export function askNextForLock(state: State): Effect[] {
  const others = state.validators.filter((node) => node !== state.config.self);
  const node = others[state.sync.fetchAttempts % Math.max(1, others.length)];
  if (node === undefined || !mayAsk(state)) return [];
  const sought = lockSoughtFrom(state, node);
  return sought === undefined ? [] : [requestChain(state, node, sought)];
}

/** A peer serves only its own lock. So a candidate asks `node` for the lock that it has shown, or else for the highest. */
export function lockSoughtFrom({ role }: State, node: NodeId): Certificate | undefined {
  if (role.kind !== "candidate") return undefined;
  return role.shownLocks.get(node) ?? [...role.shownLocks.values()].sort(comparePoints).at(-1);
}

function requestChain(state: State, node: NodeId, lock: Certificate): Effect {
  state.sync.askedNode = node;
  state.sync.fetchTick = state.tick;
  state.sync.fetchAttempts++;
  state.sync.fetchFailures++;
  const fromIndex = (commitIndexOf(state) + 1) as LogIndex;
  state.sync.askedFrom = fromIndex;
  const value = { node: state.config.self, fromIndex, want: pointOf(state, lock) };
  return { kind: "send", message: { kind: "body", to: [node], body: { $case: "syncRequest", value } } };
}
