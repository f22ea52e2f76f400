/**
 * How a term begins and its leader is elected: candidates by rank, votes by lock. timeouts.ts has the step before.
 * Source: docs/internals/elections.md, Election.
 */
import { endorsementsOf } from "../wire/certificate.ts";
import {
  type Certificate,
  type LogIndex,
  type NodeId,
  type Point,
  type RequestVote,
  type RequestVoteResponse,
  type Signature,
  sameBytes,
  type Term,
  type TimeoutCertificate,
} from "../wire/types.ts";
import { becomeLeader } from "./lead.ts";
import { holds, holdsLockChain, restoreLockChain } from "./log.ts";
import type { Effect, Outgoing } from "./protocol.ts";
import { awaitsAnswers, beginRollCall, callMissing, canWin } from "./roll-call.ts";
import { commitIndexOf, comparePoints, followerOf, leaderOf, pointOf, rankOf, type State } from "./state.ts";
import { beginBackoff, extendTimer, leaderGivesUp, mayAsk, restartTimer, scaled, seesProgress } from "./timers.ts";

/**
 * Enters a higher term. This promises never again to acknowledge, certify or vote for a lower one. It takes a timeout
 * certificate, or a certificate of votes from that term, which cannot exist without one.
 */
export function enterTerm(state: State, term: Term, certificate: TimeoutCertificate | undefined): Effect[] {
  return [...beginTerm(state, term, certificate), ...candidacyIfDue(state)];
}

function beginTerm(state: State, term: Term, certificate: TimeoutCertificate | undefined): Effect[] {
  if (term <= state.term) throw new Error(`term ${term} is not above ${state.term}`);
  const led = state.role.kind === "leader";
  const isPlanned = isHandOver(state);
  state.isAfterHandOver = isPlanned && !leaderGivesUp(state);
  if (isPlanned) state.endedTerms.planned++;
  else if (state.term > state.origin.term) state.endedTerms.failed++;
  if (state.acknowledged > 0) state.acknowledgedBefore = { term: state.term, index: state.acknowledged };
  state.rollCall = beginRollCall(state, term);
  state.term = term;
  // A node that has only joined the others backs off like them. Otherwise they would disagree on when each candidate is due.
  if (!isPlanned) beginBackoff(state);
  // A quorum communicated without progress: the next term gets twice the time.
  state.failedTerms++;
  state.askedTerm = Math.max(state.askedTerm, term) as Term;
  state.vote = undefined;
  state.acknowledged = 0 as LogIndex;
  state.role = followerOf(undefined, undefined, state.tick);
  state.timeoutCertificate = certificate;
  state.enteredTick = state.tick;
  state.enteredByRank = 0;
  state.heldVotes.clear();
  if (led) state.sync.leaderTick = state.restartedTick;
  // These TOs count no more, and every tick would walk through them.
  for (const said of [state.timeouts, state.answers])
    for (const [node, timeout] of said) if (timeout.term <= term) said.delete(node);
  state.pendingReplication = undefined;
  restartTimer(state);
  const text = `entered term ${term}${isPlanned ? " by a planned hand-over" : ""}${led ? ", no longer leading" : ""}`;
  return [
    { kind: "write", write: { term }, release: [] },
    { kind: "note", level: "info", text },
  ];
}

/** True if the term ends although its leader works: it has committed until now, is connected, and has told no lie. */
function isHandOver(state: State): boolean {
  const { role, tick, config } = state;
  if (state.backoff > 0 || !seesProgress(state)) return false;
  if (role.kind !== "follower") return true;
  return !role.hasLied && (role.closed === undefined || tick - role.closed.tick > config.electionTimeoutTicksMin);
}

/** A cluster from `init` starts with one committed entry of term 1, so it first elects in term 2. */
function isFirstElection({ term, origin }: State): boolean {
  return term === (origin.index === 1 ? origin.term + 1 : 1);
}

/** The tick from which on the candidate may get votes in the current term, by its rank. */
function dueTick(
  state: State,
  candidate: NodeId,
  delayTicks: number = scaled(state, state.config.candidateDelayTicks),
): number {
  const { electionTimeoutTicksMin } = state.config;
  const rank = rankOf(state, candidate, state.term);
  // A cluster that hands over is often overloaded, and a new one is still connecting: the first candidate's requests may be slow, and a
  // rival would split the votes.
  const isFirstSlow = (state.isAfterHandOver || isFirstElection(state)) && rank > 0;
  // A liar may have withheld its TO, so that the lower ranks learn of the term from its request and have yet to call the roll.
  const isAhead = state.enteredByRank > 0 && rank >= state.enteredByRank;
  const headStart = isFirstSlow || isAhead ? electionTimeoutTicksMin / 2 : 0;
  return state.enteredTick + headStart + rank * delayTicks;
}

/**
 * The tick at which this node becomes a candidate. If no validator of a lower rank has asked for the term, it leaves out one doubling.
 * Its request is then on its way before any rival is due, even a rival that has counted one failed term less.
 */
function candidacyTick(state: State): number {
  const { config, term, timeouts, timeoutCertificate, validators } = state;
  const rank = rankOf(state, config.self, term);
  const hasAsked = (node: NodeId): boolean =>
    (timeouts.get(node)?.term ?? 0) >= term ||
    timeoutCertificate?.endorsements.some((one) => one.node === node) === true;
  const isFirst = validators.every((node) => rankOf(state, node, term) >= rank || !hasAsked(node));
  const delayTicks = scaled(state, config.candidateDelayTicks);
  const ownDelayTicks = isFirst ? Math.max(config.candidateDelayTicks, delayTicks / 2) : delayTicks;
  // When links come back, all ranks may be overdue, and would split the votes.
  const { repairedTick } = state.rollCall;
  const repairedDueTick = repairedTick === undefined ? 0 : repairedTick + rank * delayTicks;
  return Math.max(dueTick(state, config.self, ownDelayTicks), repairedDueTick);
}

/**
 * Becomes a candidate once this node's rank is due, in a term in which it knows no leader and voted for nobody else. A node that
 * cannot win stands last, when it gives up the term: its own vote may be the one that another candidate needs.
 */
export function candidacyIfDue(state: State): Effect[] {
  const { role, vote, config } = state;
  const mayVote = vote === undefined || vote.candidate === config.self;
  if (role.kind !== "follower" || role.leader !== undefined || !mayVote) return [];
  if (state.timeoutCertificate === undefined || !holdsLockChain(state)) return [];
  if (!canWin(state) && state.askedTerm <= state.term) return holdsEarlierRequest(state) ? [] : callMissing(state);
  if (state.tick < candidacyTick(state)) return [];
  const writes = restoreLockChain(state).map((write): Effect => ({ kind: "write", write, release: [] }));
  const lock = pointOf(state, state.lock);
  const { suspicion } = role;
  state.role = { kind: "candidate", lock, grants: new Map(), askedTick: state.tick, shownLocks: new Map(), suspicion };
  const text = `becoming candidate in term ${state.term} with lock (${lock.term}, ${lock.index})`;
  return [{ kind: "note", level: "info", text }, ...writes, ...askForVotes(state, lock)];
}

/** A hub waits for its rank, and voters that enter the term by its RV wait as long again. The third is for slow clocks. */
const rankWaitsMax = 3;

/**
 * True while the candidate that this node supports, or else the first that it could support, may still win in its turn.
 * In a large cluster the last ranks come after an election timeout, and a hub with such a rank would lose term after term.
 */
export function awaitsTurn(state: State): boolean {
  const { role, term, vote, heldVotes, timeouts, config } = state;
  // Without a timeout certificate, as after a restart, the vote may be from an election that is long over.
  if (leaderOf(state) !== undefined || state.askedTerm > term || state.timeoutCertificate === undefined) return false;
  const mayStand = role.kind === "follower" && canWin(state);
  const supported = vote === undefined ? [...heldVotes.keys(), ...(mayStand ? [config.self] : [])] : [vote.candidate];
  const candidates = supported.filter((candidate) => (timeouts.get(candidate)?.term ?? 0) <= term);
  if (candidates.length === 0 && vote !== undefined) return false;
  // A node that knows no candidate waits for the last rank, since any validator may be the hub.
  const rank = Math.min(state.validators.length - 1, ...candidates.map((candidate) => rankOf(state, candidate, term)));
  const turnTicks = rankWaitsMax * rank * scaled(state, config.candidateDelayTicks);
  return state.tick < state.enteredTick + turnTicks + config.electionTimeoutTicksMin / 2;
}

/** True if a candidate of a lower rank has asked for this node's vote: it comes first anyway. */
function holdsEarlierRequest(state: State): boolean {
  return [...state.heldVotes.keys()].some((candidate) => !ranksBehind(state, candidate));
}

function ranksBehind(state: State, candidate: NodeId): boolean {
  return rankOf(state, candidate, state.term) > rankOf(state, state.config.self, state.term);
}

/** A node that may yet turn out to have a quorum keeps its vote from higher ranks, so that it loses no turn by asking. */
function isDue(state: State, candidate: NodeId): boolean {
  if (state.vote === undefined && ranksBehind(state, candidate) && awaitsAnswers(state)) return false;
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

/**
 * Brings a peer into this node's stalled term. The peer may hear neither a quorum nor the candidate, and this node may need its TO for
 * the next term. Only an RV carries a timeout certificate. This one names no lock, so only a peer without one spends its vote on it.
 */
export function showTerm(state: State, node: NodeId): Effect[] {
  const { role, term, vote, askedTerm, timeoutCertificate: timeout, config } = state;
  const willNotStand = role.kind === "follower" && (vote !== undefined || askedTerm > term);
  const isStalled = !seesProgress(state) && state.tick - state.enteredTick >= config.electionTimeoutTicksMin / 2;
  if (timeout === undefined || !willNotStand || !isStalled) return [];
  const value: RequestVote = { term, candidate: config.self, lock: undefined, timeout };
  return [send({ kind: "body", to: [node], body: { $case: "requestVote", value } })];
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
  const isNews = term > state.term;
  const effects = isNews ? beginTerm(state, term, request.timeout) : [];
  if (isNews) state.enteredByRank = rankOf(state, candidate, term);
  state.rollCall.rivals.add(candidate);
  if (ranksBehind(state, candidate)) effects.push(...candidacyIfDue(state));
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
    if (state.askedTerm <= state.term) extendTimer(state);
    return becomeLeader(state, { term: state.term, leader: state.config.self, lock: role.lock, endorsements });
  }
  // A lock below the commit index belongs to an abandoned log: no quorum votes for it.
  if (voterLock === undefined || voterLock.index < commitIndexOf(state)) return [];
  if (comparePoints(voterLock, pointOf(state, state.lock)) <= 0) return [];
  if (holds(state, voterLock)) return raiseLock(state, voterLock);
  const isHighest = [...role.shownLocks.values()].every((shown) => comparePoints(voterLock, shown) > 0);
  const before = role.shownLocks.get(voter);
  if (before === undefined || comparePoints(voterLock, before) > 0) role.shownLocks.set(voter, voterLock);
  // A liar that showed one higher lock after the other would otherwise be the only one that is ever asked.
  return isHighest && before === undefined ? [requestChain(state, voter, voterLock)] : [];
}

/** A peer serves only its own lock. So a candidate asks `node` for the lock that it has shown, or else for the highest. */
export function lockSoughtFrom({ role }: State, node: NodeId): Certificate | undefined {
  if (role.kind !== "candidate") return undefined;
  return role.shownLocks.get(node) ?? [...role.shownLocks.values()].sort(comparePoints).at(-1);
}

/** Asks `node` for the log up to a lock that it showed. */
function requestChain(state: State, node: NodeId, lock: Certificate): Effect {
  state.sync.askedNode = node;
  state.sync.fetchTick = state.tick;
  state.sync.fetchAttempts++;
  state.sync.fetchFailures++;
  const fromIndex = (commitIndexOf(state) + 1) as LogIndex;
  state.sync.askedFrom = fromIndex;
  const value = { node: state.config.self, fromIndex, want: pointOf(state, lock) };
  return send({ kind: "body", to: [node], body: { $case: "syncRequest", value } });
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
  const release = requestVote(state);
  const others = state.validators.filter((node) => node !== config.self);
  const effects: Effect[] = [{ kind: "write", write: {}, release }];
  const node = others[state.sync.fetchAttempts % Math.max(1, others.length)];
  if (node === undefined || !mayAsk(state)) return effects;
  const sought = lockSoughtFrom(state, node);
  return sought === undefined ? effects : [...effects, requestChain(state, node, sought)];
}

function send(message: Outgoing): Effect {
  return { kind: "send", message };
}
