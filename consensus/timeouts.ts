/**
 * How nodes agree to begin a new term: each asks for it by a TO when it sees no progress or when enough others ask,
 * and Q TOs make a timeout certificate. Source: docs/internals/elections.md, New terms.
 */
import { endorsementsOf } from "../wire/certificate.ts";
import type { NodeId, Signature, Term, Timeout, TimeoutCertificate } from "../wire/types.ts";
import { candidacyIfDue, enterTerm, showTerm } from "./election.ts";
import { patiencePartMin } from "./pacing/round-time.ts";
import type { Effect, Outgoing } from "./protocol.ts";
import { callTermMax, recordPresence } from "./roll-call.ts";
import { leaderOf, type State } from "./state.ts";
import { beginBackoff, drawTimeout, isRecent, leaderGivesUp, seesProgress } from "./timers.ts";

/** Asks everyone for a new term, because there was no progress or because others ask for it. This promises nothing. */
function askFor(state: State, term: Term): Effect[] {
  state.askedTerm = Math.max(term, state.askedTerm) as Term;
  const value: Timeout = { term: state.askedTerm, node: state.config.self };
  const message: Outgoing = { kind: "body", to: "everyone", body: { $case: "timeout", value } };
  // Votes wait for the disk. If the TO of a failed election overtook them, a stalled disk would double the timeouts again and again.
  const endsElection = state.backoff > 0 && state.failedTerms > 0 && leaderOf(state) === undefined;
  return [endsElection ? { kind: "write", write: {}, release: [message] } : send(message)];
}

/** Gives up the current term: asks for the next one, or repeats the request for a higher one. */
export function giveUpTerm(state: State): Effect[] {
  return askFor(state, (state.term + 1) as Term);
}

export function onDisconnected({ role, tick }: State, node: NodeId): Effect[] {
  if (role.kind === "follower" && role.leader === node) role.closed = { tick, heardTick: tick };
  return [];
}

/** A dialer replaces its connection now and then. If the leader is back at once, its process has not ended. */
export function onGreeted({ role, tick, config }: State, node: NodeId): void {
  if (role.kind !== "follower" || role.leader !== node || role.closed === undefined) return;
  if (tick - role.closed.tick <= config.heartbeatTicks) role.closed = undefined;
}

/** Once all other validators have greeted a restarted node, any leader has a connection to it, and its heartbeat comes soon. */
export function awaitFirstLeader(state: State): void {
  const { config, validators, greetings, tick } = state;
  if (config.firstLeaderTicks === undefined || state.firstLeaderTick > 0) return;
  if (validators.every((node) => node === config.self || greetings.has(node)))
    state.firstLeaderTick = tick + config.firstLeaderTicks;
}

/** True at the tick at which that heartbeat is overdue, as it is after a restart of the whole cluster. */
export function isFirstLeaderMissing(state: State): boolean {
  const isAsStarted = state.enteredTick === 0 && state.backoff === 0;
  return state.tick === state.firstLeaderTick && isAsStarted && leaderOf(state) === undefined;
}

/** The leader's connection has just closed, and now its address refuses one: its process has ended, so no heartbeat is waited for. */
export function onRefused(state: State, node: NodeId): Effect[] {
  const { role, term, tick, config } = state;
  if (role.kind !== "follower" || role.leader !== node || role.closed === undefined) return [];
  return tick - role.closed.tick > config.heartbeatTicks || state.askedTerm > term ? [] : onTimerFired(state);
}

/** A leader that stops gives up its term, and its followers join at once. It must handle no later event: it could be elected again. */
export function onStopping(state: State): Effect[] {
  return state.role.kind === "leader" ? giveUpTerm(state) : [];
}

/**
 * True at the tick at which a heartbeat is overdue, soon after the leader's connection has closed. One that is alive dials again at
 * once. A single AE does not show that: it may have waited at the verifier.
 */
export function isLeaderGone({ role, tick, config }: State): boolean {
  const closed = role.kind === "follower" ? role.closed : undefined;
  if (closed === undefined || tick - closed.tick >= config.electionTimeoutTicksMin) return false;
  return tick === closed.heardTick + Math.ceil(1.5 * config.heartbeatTicks);
}

/**
 * The election timer fired. A node never returns to a term that it gave up, so it repeats its request at the shortest
 * interval. Then the others hear it soon after an outage of any length.
 */
export function onTimerFired(state: State): Effect[] {
  const asked = Math.max(state.term + 1, state.askedTerm);
  const isFirst = state.term === state.origin.term;
  const text = `${isFirst ? "holding the first election" : "no progress"}: asking for term ${asked}`;
  const isNews = state.backoff === 0 || asked > state.askedTerm;
  if (state.backoff === 0) beginBackoff(state);
  else state.backoff++;
  state.deadlineTick = state.tick + (isJustConfigured(state) ? firstRepeatTicks(state) : drawTimeout(state));
  return [...(isNews ? [{ kind: "note", level: "info", text } as const] : []), ...giveUpTerm(state)];
}

/**
 * True until the first term after a change begins. Validators enter the configuration at different moments, and those that are
 * not there yet lose TOs.
 */
function isJustConfigured({ term, origin }: State): boolean {
  return origin.index > 0 && term === origin.term;
}

/** Every validator checks each repeat, so where rounds are slow, the repeats follow the election timeout. */
function firstRepeatTicks({ config }: State): number {
  return Math.ceil(Math.max(config.heartbeatTicks / 2, config.electionTimeoutTicksMin * patiencePartMin));
}

export function onTimeout(state: State, value: Timeout, signature: Signature): Effect[] {
  const isAnswer = recordPresence(state, value);
  if (value.term <= state.term) return [...(isAnswer ? [] : answerTimeout(state, value)), ...candidacyIfDue(state)];
  const known = state.timeouts.get(value.node);
  if (known !== undefined && known.term > value.term) state.answers.set(value.node, { term: value.term, signature });
  else state.timeouts.set(value.node, { term: value.term, signature, tick: state.tick });
  const certificate = timeoutCertificate(state, value.term);
  if (certificate !== undefined) return enterTerm(state, value.term, certificate);
  // The sender may not hear those whom this node has joined in asking for a later term, and needs its TO for this one.
  return [...(value.term < state.askedTerm ? answerTimeout(state, value) : []), ...joinOthers(state)];
}

/** In longest election timeouts. A node that still wants another leader repeats its TO much sooner. */
const timeoutsKept = 8;

/**
 * Forgets TOs that were not repeated while there was progress. Otherwise short breaks of different links, days apart, would add up
 * to a certificate.
 */
export function forgetOldTimeouts(state: State): void {
  const { timeouts, answers, config, tick } = state;
  if (state.backoff > 0) return;
  const keptTicks = timeoutsKept * config.electionTimeoutTicksMax;
  for (const [node, timeout] of timeouts) {
    if (tick - timeout.tick < keptTicks) continue;
    timeouts.delete(node);
    answers.delete(node);
    // The others forget it too, so this node has to be free to join them again.
    if (node === config.self) state.askedTerm = state.term;
  }
}

/** Asks for the term that others want, unless this node has a reason to keep its leader. */
export function joinOthers(state: State): Effect[] {
  const next = (state.term + 1) as Term;
  const isFree = leaderGivesUp(state);
  const others = termOthersWant(state);
  const wanted = isFree && others < next ? next : others;
  if (wanted <= state.term || wanted <= state.askedTerm) return [];
  // Those who ask for the next term may only have a bad connection. Those who ask for a higher one have left this term.
  if (wanted === next && !isFree && seesProgress(state)) return [];
  return askFor(state, wanted);
}

/**
 * Tells a node in an earlier term that this node supports the term it asks for. Every node in a later term does so.
 * Otherwise a node that never got a term's certificate would lack the votes of those that are ahead, forever.
 */
function answerTimeout(state: State, { node, term }: Timeout): Effect[] {
  const { self, heartbeatTicks, electionTimeoutTicksMin } = state.config;
  // TOs of nodes that asked for the current term may arrive a little late.
  const enteredTick = term === state.term ? state.enteredTick : 0;
  if (term > (state.highestAsked.get(node) ?? 0)) state.highestAsked.set(node, term);
  const key = answerKey(state, node, term);
  // Answers are TOs too. On a slow link, two nodes would otherwise go on answering each other for terms that are long over.
  const pauseTicks = isOld(state, node, term) ? electionTimeoutTicksMin / 2 : heartbeatTicks;
  const quiet = Math.max(enteredTick + heartbeatTicks, (state.answeredTick.get(key) ?? -pauseTicks) + pauseTicks);
  if (node === self || state.tick < quiet) return [];
  state.answeredTick.set(key, state.tick);
  const answer = send({ kind: "body", to: [node], body: { $case: "timeout", value: { term, node: self } } });
  return term > state.term ? [answer] : [answer, ...showTermIfDue(state, node)];
}

/** The RV is the same whichever TO is answered, and costs its receiver a quorum's signatures to verify. */
function showTermIfDue(state: State, node: NodeId): Effect[] {
  const key = `${node} shown`;
  if (state.tick < (state.answeredTick.get(key) ?? 0) + state.config.heartbeatTicks) return [];
  const effects = showTerm(state, node);
  if (effects.length > 0) state.answeredTick.set(key, state.tick);
  return effects;
}

/**
 * TOs with the same key share one answer. Each term of a call has its own key, and so has the peer's highest term.
 * A liar could otherwise replay an old TO of the peer just before each new one, and so use up its answer.
 */
export function answerKey(state: State, node: NodeId, term: Term): string {
  const later = isOld(state, node, term) ? "old" : "highest";
  return `${node} ${term <= callTermMax ? term : later}`;
}

/** True if this TO is no call, and its signer has asked about a higher term before. */
function isOld({ highestAsked }: State, node: NodeId, term: Term): boolean {
  return term > callTermMax && term < (highestAsked.get(node) ?? 0);
}

/** The (f+1)-th highest term in the recent TOs of others: at least one honest node asks for it. */
export function termOthersWant(state: State): Term {
  const terms: number[] = [];
  for (const [node, timeout] of state.timeouts)
    if (node !== state.config.self && isRecent(state, timeout.tick)) terms.push(timeout.term);
  // Usually there are none, and V8 would compile this again and again if it read beyond the end.
  if (terms.length <= state.faulty) return 0 as Term;
  terms.sort((a, b) => b - a);
  return (terms[state.faulty] ?? 0) as Term;
}

function timeoutCertificate(state: State, term: Term): TimeoutCertificate | undefined {
  const signatures = new Map<NodeId, Signature>();
  for (const said of [state.timeouts, state.answers])
    for (const [node, timeout] of said) if (timeout.term === term) signatures.set(node, timeout.signature);
  if (signatures.size < state.quorum) return undefined;
  return { term, endorsements: endorsementsOf(signatures, state.quorum) };
}

function send(message: Outgoing): Effect {
  return { kind: "send", message };
}
