/**
 * How a term begins and its leader is elected: candidates by rank, votes by lock. timeouts.ts has the step before.
 * Source: docs/internals/elections.md, Entering, Standing, Votes.
 */
import { endorsementsOf } from "../../wire/certificate.ts";
import {
  type Certificate,
  type LogIndex,
  type NodeId,
  type Point,
  type RequestVote,
  type RequestVoteResponse,
  type Signature,
  sameBytes,
  type TermProof,
} from "../../wire/types.ts";
import { askNextForLock, seekLock } from "../catch-up/fetch-lock.ts";
import { becomeLeader } from "../lead.ts";
import { holds, holdsLockChain, restoreLockChain } from "../log.ts";
import type { Effect, Outgoing } from "../protocol.ts";
import { commitIndexOf, comparePoints, followerOf, pointOf, rankOf, type State } from "../state.ts";
import { dueTick } from "./due-tick.ts";
import { updateHub, updateSeeking } from "./pings.ts";
import { beginStall, extendTimer, leaderGivesUp, restartTimer, seesProgress } from "./timers.ts";

/**
 * Enters a higher term. This promises never again to acknowledge, certify or vote for a lower one. It takes a timeout
 * certificate, or a certificate of votes from that term, which cannot exist without one.
 */
export function enterTerm(state: State, termProof: TermProof): Effect[] {
  const { term } = termProof.value;
  if (term <= state.term) throw new Error(`term ${term} is not above ${state.term}`);
  const led = state.role.kind === "leader";
  const isPlanned = isHandOver(state);
  state.isAfterHandOver = isPlanned && !leaderGivesUp(state);
  if (isPlanned) state.endedTerms.planned++;
  else if (state.term > state.origin.term) state.endedTerms.failed++;
  if (state.acknowledged > 0) state.acknowledgedBefore = { term: state.term, index: state.acknowledged };
  state.term = term;
  // A node that has only joined the others lengthens its timeouts like them. Otherwise they would disagree on when each candidate is due.
  if (!isPlanned) beginStall(state).failedTerms++;
  state.askedTick = undefined;
  state.vote = undefined;
  state.acknowledged = 0 as LogIndex;
  state.role = followerOf(undefined, undefined, state.tick);
  state.termProof = termProof;
  state.timeoutCertificate = termProof.$case === "timeout" ? termProof.value : undefined;
  state.enteredTick = state.tick;
  state.heldVotes.clear();
  if (led) state.sync.leaderTick = state.restartedTick;
  state.timeouts.clear();
  state.pendingReplication = undefined;
  restartTimer(state);
  updateSeeking(state);
  updateHub(state);
  const text = `entered term ${term}${isPlanned ? " by a planned hand-over" : ""}${led ? ", no longer leading" : ""}`;
  return [
    { kind: "write", write: { term, termProof }, release: [] },
    { kind: "note", level: "info", text },
    ...candidacyIfDue(state),
  ];
}

/** True if the term ends although its leader works: it has committed until now, is connected, and has told no lie. */
function isHandOver(state: State): boolean {
  const { role, tick, config } = state;
  if (state.stall !== undefined || !seesProgress(state)) return false;
  if (role.kind !== "follower") return true;
  return !role.hasLied && (role.closed === undefined || tick - role.closed.tick > config.electionTimeoutTicksMin);
}

/**
 * Becomes a candidate once this node's rank is due, in a term in which it knows no leader and voted for nobody else. Only a hub stands:
 * any other node cannot win, and the hub may need its vote.
 */
export function candidacyIfDue(state: State): Effect[] {
  const { role, vote, config, hubTick } = state;
  const mayVote = vote === undefined || vote.candidate === config.self;
  if (role.kind !== "follower" || role.leader !== undefined || !mayVote || hubTick === undefined) return [];
  if (state.timeoutCertificate === undefined || !holdsLockChain(state)) return [];
  if (state.tick < dueTick(state, config.self, Math.max(state.enteredTick, hubTick))) return [];
  const writes = restoreLockChain(state).map((write): Effect => ({ kind: "write", write, release: [] }));
  const lock = pointOf(state, state.lock);
  const { suspicion } = role;
  state.role = { kind: "candidate", lock, grants: new Map(), askedTick: state.tick, shownLocks: new Map(), suspicion };
  const text = `becoming candidate in term ${state.term} with lock (${lock.term}, ${lock.index})`;
  return [{ kind: "note", level: "info", text }, ...writes, ...askForVotes(state, lock)];
}

function isDue(state: State, candidate: NodeId): boolean {
  return state.tick >= dueTick(state, candidate);
}

/** Votes for this node at this lock, and asks the others for their votes. */
function askForVotes(state: State, lock: Point): Effect[] {
  const self = state.config.self;
  state.vote = { term: state.term, candidate: self, lock };
  const release = [grantOf(state, self, lock), ...requestVote(state)];
  return [{ kind: "write", write: { vote: state.vote }, release }];
}

function requestVote(state: State): Outgoing[] {
  const { term, lock, timeoutCertificate: timeout } = state;
  const value: RequestVote = { term, candidate: state.config.self, lock, timeout };
  return [{ kind: "body", to: "others", body: { $case: "requestVote", value } }];
}

function grantOf(state: State, candidate: NodeId, lock: Point): Outgoing {
  const voter = state.config.self;
  const value: RequestVoteResponse = { term: state.term, voter, candidate, lock, granted: true, voterLock: undefined };
  return { kind: "body", to: [candidate], body: { $case: "requestVoteResponse", value } };
}

/** Handles a candidate's request. Its timeout certificate lets this node enter the term. */
export function onRequestVote(state: State, request: RequestVote): Effect[] {
  if (request.term < state.term || request.timeout === undefined) return [];
  const { term, candidate } = request;
  const effects = term > state.term ? enterTerm(state, { $case: "timeout", value: request.timeout }) : [];
  if (isDue(state, candidate)) return [...effects, ...decideVote(state, request)];
  state.heldVotes.set(candidate, request);
  return effects;
}

/** Decides on held requests whose candidate's rank is due, the lowest rank first. */
export function decideHeldVotes(state: State): Effect[] {
  if (state.heldVotes.size === 0) return [];
  const due = [...state.heldVotes.values()].filter((request) => isDue(state, request.candidate));
  due.sort((a, b) => rankOf(state, a.candidate, a.term) - rankOf(state, b.candidate, b.term));
  return due.flatMap((request) => {
    state.heldVotes.delete(request.candidate);
    return request.term === state.term ? decideVote(state, request) : [];
  });
}

/**
 * The only vote of a term goes to the first candidate whose lock is not below this node's own. The same candidate may
 * get it again at a higher lock, which it may have learned from a refusal (docs/decisions/0003).
 */
function decideVote(state: State, request: RequestVote): Effect[] {
  const { role, vote } = state;
  const { candidate } = request;
  if (role.kind === "leader" || (role.kind === "follower" && role.leader !== undefined)) return [];
  const asked = pointOf(state, request.lock);
  const taken = vote !== undefined && (vote.candidate !== candidate || comparePoints(asked, vote.lock) < 0);
  if (taken || comparePoints(asked, pointOf(state, state.lock)) < 0) return [refusal(state, candidate, asked)];
  state.vote = { term: state.term, candidate, lock: asked };
  return [{ kind: "write", write: { vote: state.vote }, release: [grantOf(state, candidate, asked)] }];
}

function refusal(state: State, candidate: NodeId, lock: Point): Effect {
  const { term, lock: voterLock } = state;
  const value: RequestVoteResponse = { term, voter: state.config.self, candidate, lock, granted: false, voterLock };
  // It shows this node's lock, which must be durable before anyone relies on it.
  const release: Outgoing[] = [{ kind: "body", to: [candidate], body: { $case: "requestVoteResponse", value } }];
  return { kind: "write", write: {}, release };
}

export function onRequestVoteResponse(state: State, response: RequestVoteResponse, signature: Signature): Effect[] {
  const { role } = state;
  const { lock, voter, voterLock } = response;
  const mine = response.term === state.term && response.candidate === state.config.self;
  if (role.kind !== "candidate" || !mine || lock === undefined) return [];
  if (response.granted) {
    // Compare hashes too: a grant for another log would make the whole proof invalid.
    if (comparePoints(lock, role.lock) !== 0 || !sameBytes(lock.hash, role.lock.hash)) return [];
    role.grants.set(voter, signature);
    if (role.grants.size < state.quorum) return [];
    const endorsements = endorsementsOf(role.grants, state.quorum);
    // The election may have used up the timer, and followers join at once if their leader asks for the next term.
    if (state.askedTick === undefined) extendTimer(state);
    return becomeLeader(state, { term: state.term, leader: state.config.self, lock: role.lock, endorsements });
  }
  // A lock below the commit index belongs to an abandoned log: no quorum votes for it.
  if (voterLock === undefined || voterLock.index < commitIndexOf(state)) return [];
  if (comparePoints(voterLock, pointOf(state, state.lock)) <= 0) return [];
  if (holds(state, voterLock)) return raiseLock(state, voterLock);
  return seekLock(state, role, voter, voterLock);
}

/** Adopts a higher lock that this node's log reaches. A candidate asks for votes again with it. */
export function raiseLock(state: State, lock: Certificate): Effect[] {
  state.lock = lock;
  state.displaced = [];
  const effects: Effect[] = [{ kind: "write", write: { lock, displaced: [] }, release: [] }];
  const { role } = state;
  if (role.kind !== "candidate") return effects;
  role.lock = pointOf(state, lock);
  role.grants.clear();
  role.askedTick = state.tick;
  for (const [voter, shown] of role.shownLocks) if (comparePoints(shown, lock) <= 0) role.shownLocks.delete(voter);
  return [...effects, ...askForVotes(state, role.lock)];
}

/** Repeats a candidate's requests from time to time: they or their answers may have been lost. */
export function repeatCandidacy(state: State): Effect[] {
  const { role, config } = state;
  if (role.kind !== "candidate" || state.tick - role.askedTick < 2 * config.heartbeatTicks) return [];
  role.askedTick = state.tick;
  return [{ kind: "write", write: {}, release: requestVote(state) }, ...askNextForLock(state)];
}
