/**
 * How nodes agree to begin a new term: each asks for it by a TO when it sees no progress or when enough others ask,
 * and Q TOs make a timeout certificate. Source: docs/internals/elections.md, Asking, Entering.
 */
import { endorsementsOf } from "../../wire/certificate.ts";
import type { Ping, Signature, Term, Timeout } from "../../wire/types.ts";
import type { Effect, Outgoing } from "../protocol.ts";
import { leaderOf, type State } from "../state.ts";
import { candidacyIfDue, enterTerm } from "./election.ts";
import { isSeeking, lastPings, pingIfDue, recordPing, recordTimeout, showTerm, updateHub } from "./pings.ts";
import {
  beginStall,
  drawTimeout,
  hasAskedRecently,
  isRecent,
  leaderGivesUp,
  pingTicks,
  seesProgress,
} from "./timers.ts";

/**
 * Asks everyone for the next term. This promises nothing. A node asks for no later term: signatures do not expire, so a liar could save
 * up certificates for the terms in which it has rank 0.
 */
export function giveUpTerm(state: State): Effect[] {
  state.askedTick = state.tick;
  const value: Timeout = { term: (state.term + 1) as Term, node: state.config.self };
  const message: Outgoing = { kind: "body", to: "everyone", body: { $case: "timeout", value } };
  // Votes wait for the disk. If the TO of a failed election overtook them, a stalled disk would lengthen the timeouts again and again.
  const endsElection = (state.stall?.failedTerms ?? 0) > 0 && leaderOf(state) === undefined;
  return [endsElection ? { kind: "write", write: {}, release: [message] } : { kind: "send", message }];
}

/** Repeats this node's TO as often as its pings, while it sees no progress. Peers ignore a TO until they are in this node's term. */
export function repeatTimeout(state: State): Effect[] {
  const { askedTick, tick } = state;
  const isDue = askedTick !== undefined && tick - askedTick >= pingTicks(state);
  return isDue && isSeeking(state) && !seesProgress(state) ? giveUpTerm(state) : [];
}

/** A leader that stops gives up its term, and its followers join at once. It must handle no later event: it could be elected again. */
export function onStopping(state: State): Effect[] {
  return state.role.kind === "leader" ? [...lastPings(state), ...giveUpTerm(state)] : [];
}

/**
 * The election timer has fired, or the leader is gone. The timer runs on at its configured length, so that its firings measure the time
 * without progress.
 */
export function onNoProgress(state: State): Effect[] {
  const isFirst = state.term === state.origin.term;
  const text = `${isFirst ? "holding the first election" : "no progress"}: asking for term ${state.term + 1}`;
  const isNews = state.stall === undefined || state.askedTick === undefined;
  if (state.stall === undefined) beginStall(state);
  else state.stall.firings++;
  state.deadlineTick = state.tick + drawTimeout(state);
  return [...(isNews ? [{ kind: "note", level: "info", text } as const] : []), ...giveUpTerm(state)];
}

export function onTimeout(state: State, value: Timeout, signature: Signature): Effect[] {
  const { node, term } = value;
  const { timeouts, tick, quorum } = state;
  if (node !== state.config.self) recordTimeout(state, node);
  updateHub(state);
  if (term <= state.term) return candidacyIfDue(state);
  if (term > state.term + 1) return [];
  timeouts.set(node, { signature, tick });
  if (timeouts.size < quorum) return joinOthers(state);
  const signatures = new Map([...timeouts].map(([signer, timeout]) => [signer, timeout.signature]));
  const certificate = { term, endorsements: endorsementsOf(signatures, quorum) };
  // Rank 0 counts its links by the TOs that it gets, and may lack this node's if one of the others is from a leader that stops.
  const joined = hasAskedRecently(state) ? [] : giveUpTerm(state);
  return [...joined, ...enterTerm(state, { $case: "timeout", value: certificate })];
}

/** Of two nodes in different terms, the one that is behind gets the other's proof, and enters that term. */
export function onPing(state: State, ping: Ping): Effect[] {
  const { node, term, proof } = ping;
  recordPing(state, ping);
  updateHub(state);
  const entered = proof !== undefined && term > state.term ? enterTerm(state, proof) : [];
  const shown = term < state.term ? [...showTerm(state, node), ...supportWithoutProof(state, ping)] : [];
  return [...entered, ...shown, ...candidacyIfDue(state), ...pingIfDue(state)];
}

/**
 * Stores before version 0.13 have no proof of their term, and any proof can be damaged. Such a node helps a peer that is behind to
 * advance one term at a time.
 */
function supportWithoutProof({ termProof, config }: State, { node, term }: Ping): Effect[] {
  if (termProof !== undefined) return [];
  const value: Timeout = { term: (term + 1) as Term, node: config.self };
  return [{ kind: "send", message: { kind: "body", to: [node], body: { $case: "timeout", value } } }];
}

/** In longest election timeouts. A node that still wants another leader repeats its TO much sooner. */
const timeoutsKept = 8;

/**
 * Forgets TOs that were not repeated while there was progress. Otherwise short breaks of different links, days apart, would add up
 * to a certificate.
 */
export function forgetOldTimeouts(state: State): void {
  const { timeouts, config, tick } = state;
  if (state.stall !== undefined) return;
  const keptTicks = timeoutsKept * config.electionTimeoutTicksMax;
  for (const [node, timeout] of timeouts) {
    if (tick - timeout.tick < keptTicks) continue;
    timeouts.delete(node);
    // The others forget it too, so this node has to be free to join them again.
    if (node === config.self) state.askedTick = undefined;
  }
}

/** Asks for the term that others want. A node that sees progress keeps its leader: those who ask may only have a bad connection. */
export function joinOthers(state: State): Effect[] {
  if (state.askedTick !== undefined) return [];
  return leaderGivesUp(state) || (othersAsk(state) && !seesProgress(state)) ? giveUpTerm(state) : [];
}

/** True if f+1 others have recently asked for the next term: at least one of them is honest. */
export function othersAsk(state: State): boolean {
  let asking = 0;
  for (const [node, { tick }] of state.timeouts) if (node !== state.config.self && isRecent(state, tick)) asking++;
  return asking > state.faulty;
}
