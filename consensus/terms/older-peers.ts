/**
 * What validators of version 0.12 and earlier need in place of pings, and what a store that they wrote lacks.
 * Source: docs/internals/elections.md, Older validators.
 */
import type { NodeId, Ping, RequestVote, Term, Timeout } from "../../wire/types.ts";
import type { Effect } from "../protocol.ts";
import type { State } from "../state.ts";
import { contactOf, readsPings } from "./pings.ts";
import { seesProgress } from "./timers.ts";

/**
 * An older peer learns of a term, and tests its links, by the answers to its TOs for past terms. It may answer an answer, which the
 * pause of a heartbeat ends.
 */
export function answerOlderPeer(state: State, { node, term }: Timeout): Effect[] {
  const { tick, config } = state;
  if (node === config.self || readsPings(state, node)) return [];
  const contact = contactOf(state, node);
  // TOs for the current term may arrive a little late.
  const quietFromTick = Math.max(contact.answeredTick ?? 0, term === state.term ? state.enteredTick : 0);
  if (tick < quietFromTick + config.heartbeatTicks) return [];
  contact.answeredTick = tick;
  return [timeoutTo(state, node, term), ...showStalledTerm(state, node)];
}

/**
 * An RV is the only message that brings an older peer a timeout certificate. This one names no lock, so only a peer without one spends
 * its vote on it. The peer takes this node for a rival, so it is sent only once this node has voted or given up the term.
 */
function showStalledTerm(state: State, node: NodeId): Effect[] {
  const { role, term, vote, askedTick, termProof, config } = state;
  const willNotStand = role.kind === "follower" && (vote !== undefined || askedTick !== undefined);
  const isStalled = !seesProgress(state) && state.tick - state.enteredTick >= config.electionTimeoutTicksMin / 2;
  if (termProof?.$case !== "timeout" || !willNotStand || !isStalled) return [];
  const value: RequestVote = { term, candidate: config.self, lock: undefined, timeout: termProof.value };
  return [{ kind: "send", message: { kind: "body", to: [node], body: { $case: "requestVote", value } } }];
}

/** An older version has stored no proof of its term. So this node helps a peer that is behind to advance one term at a time. */
export function supportWithoutProof(state: State, { node, term }: Ping): Effect[] {
  return state.termProof === undefined ? [timeoutTo(state, node, (term + 1) as Term)] : [];
}

function timeoutTo({ config }: State, node: NodeId, term: Term): Effect {
  const value: Timeout = { term, node: config.self };
  return { kind: "send", message: { kind: "body", to: [node], body: { $case: "timeout", value } } };
}
