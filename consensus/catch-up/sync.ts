/**
 * Catching up. A node that learns of a certificate for entries that it does not have fetches them, first from those
 * who signed. Every answer ends in a certificate, so its sender need not be trusted.
 * Source: docs/internals/catching-up.md, SYNC.
 */
import type { Write } from "../../wire/durable.ts";
import { type Entries, lastOf, type Segment } from "../../wire/entries.ts";
import type { Certificate, LogIndex, NodeId, Point, SyncRequest, Term } from "../../wire/types.ts";
import { conflictsWithCommit, retryPending } from "../certify.ts";
import { isActive } from "../change.ts";
import { entriesAbove } from "../follow.ts";
import { propose } from "../lead.ts";
import { adopt, chainEntries, commitTo, divergence } from "../log.ts";
import type { Effect, Learned, SyncHeader } from "../protocol.ts";
import { contradictedLeader } from "../shown-lies.ts";
import { commitIndexOf, comparePoints, endOfSegments, nothingMore, pointOf, type State } from "../state.ts";
import { lastIndex } from "../tail.ts";
import { enterTerm, raiseLock } from "../terms/election.ts";
import { exchangesCertificates } from "../votes.ts";
import { lockSoughtFrom } from "./fetch-lock.ts";
import { collect } from "./gather.ts";
import { awaitsLeader, getsAppends, hearsNoLeader, knownIndex, mayAsk, timeAnswer, underWayTicks } from "./pauses.ts";

/**
 * After this many election timeouts without progress, a node asks whether others have made some. A single one may just
 * be an election.
 */
const silentTimeoutsMin = 2;

/** Failures that a useful answer cancels: its own request, and an earlier one. */
const failuresForgiven = 2;

/** After so many answers of one peer, the next request goes to another: a source may answer just often enough to keep this node behind. */
const answersInRowMax = 4;

/** Asks for the entries of a pending commit certificate, a different node each time. */
export function fetchIfDue(state: State): Effect[] {
  const { pendingCommit, sync, tick } = state;
  if (pendingCommit === undefined || !mayAsk(state) || awaitsLeader(state, tick - sync.fetchTick)) return [];
  return fetch(state, pendingCommit);
}

/** A node may have no link to any signer. So after one failed request for each signer, it asks all validators. */
function fetch(state: State, pending: Certificate): Effect[] {
  const signers = pending.endorsements.map((endorsement) => endorsement.node);
  const hasTriedAll = state.sync.fetchFailures >= signers.length;
  return askOneOf(state, hasTriedAll ? state.validators : signers);
}

/**
 * Asks one node after the other for a commit certificate, while this node may be missing one. Entries that stay
 * uncommitted may have been committed by others whose votes were lost and who will not repeat them. And a node that
 * hears nothing from a leader, while others ask for no new one, may be the only one. Nodes without a newer certificate
 * do not answer.
 */
export function askIfStalled(state: State): Effect[] {
  const isBehind = Math.max(lastIndex(state.tail), state.sync.aheadIndex) > commitIndexOf(state);
  const waits = isBehind || state.sync.isCutOff || (state.stall?.firings ?? 0) >= silentTimeoutsMin;
  if (!waits || state.sync.stalledAt !== commitIndexOf(state)) {
    state.sync.stalledAt = commitIndexOf(state);
    state.sync.stalledTick = state.tick;
    return [];
  }
  // In a slow round, the answer would only bring entries that this node has.
  const isLacking = state.sync.aheadIndex > lastIndex(state.tail);
  const patience = isLacking ? 2 * state.config.heartbeatTicks : underWayTicks(state);
  const stalledTicks = state.tick - state.sync.stalledTick;
  if (stalledTicks < patience || !mayAsk(state) || (isLacking && awaitsLeader(state, stalledTicks))) return [];
  // The first request goes to the leader, which learns from it that this node lacks certificates (passing.ts). If it passes them
  // anyway, they probably wait on its uplink, and an answer would add to that queue.
  const leader = state.role.kind === "follower" ? state.role.leader : undefined;
  const lacksOnlyVotes = isBehind && !isLacking && !state.sync.isCutOff;
  const isFirst = lacksOnlyVotes && state.sync.fetchFailures === 0;
  if (leader === undefined || !isFirst) return askOneOf(state, state.validators);
  const followers = state.validators.filter((node) => node !== leader);
  return askOneOf(state, exchangesCertificates(state, leader) ? followers : [leader]);
}

/**
 * Asks a node that is in a later configuration. It may lie about that, so this does not count as a failure: honest nodes
 * would be asked later because of it.
 */
export function askAhead(state: State, node: NodeId): Effect[] {
  const { tick, config, sync } = state;
  if (tick - sync.aheadTick < 2 * config.heartbeatTicks) return [];
  // Asking again would start an answer that comes in parts from its beginning, and on a slow link it would never end.
  if (sync.gathered !== undefined && tick - sync.fetchTick < 2 * config.heartbeatTicks) return [];
  state.sync.aheadTick = tick;
  const value: SyncRequest = { node: config.self, fromIndex: (commitIndexOf(state) + 1) as LogIndex, want: undefined };
  return [{ kind: "send", message: { kind: "body", to: [node], body: { $case: "syncRequest", value } } }];
}

function askOneOf(state: State, nodes: readonly NodeId[]): Effect[] {
  if (state.tick < state.sync.pausedUntil) return [];
  const node = nextPeer(state, nodes);
  state.sync.fetchFailures++;
  if (node === undefined) return [];
  // All requests share one back-off, so this one may take the place of a candidate's own request for a lock.
  const sought = lockSoughtFrom(state, node);
  return ask(state, node, (commitIndexOf(state) + 1) as LogIndex, sought && pointOf(state, sought));
}

/**
 * One peer after the other. This node may reach few of them, so after a silence it asks the last one that answered. A node that is
 * cut off returns to that one each second time, since the silence may only mean that nothing is new.
 */
function nextPeer({ sync, config, greetings, validators }: State, nodes: readonly NodeId[]): NodeId | undefined {
  const { source, isCutOff, fetchFailures } = sync;
  if (source !== undefined && sync.isSourceNext && (isCutOff || fetchFailures > 0)) {
    sync.isSourceNext = false;
    return source;
  }
  if (isCutOff) sync.isSourceNext = true;
  const peers = nodes.filter((node) => node !== config.self);
  // A dead leader has signed the last certificates, and each request to it would cost a whole pause.
  const living = peers.filter((node) => !greetings.has(node) || greetings.get(node) !== undefined);
  const others = living.length > 0 ? living : peers;
  // All requests move along one circle of all validators, whichever of them may be asked. Otherwise a silent one would soon come again.
  const turn = sync.fetchAttempts % validators.length;
  const circle = [...validators.slice(turn), ...validators.slice(0, turn)];
  const skipped = circle.findIndex((node) => others.includes(node));
  sync.fetchAttempts += skipped + 1;
  return circle[skipped];
}

function ask(state: State, node: NodeId, fromIndex: LogIndex, want: Point | undefined): Effect[] {
  state.sync.fetchTick = state.tick;
  state.sync.askedNode = node;
  state.sync.askedTicks = new Map(state.sync.askedTicks).set(node, state.tick);
  state.sync.askedFrom = fromIndex;
  const value: SyncRequest = { node: state.config.self, fromIndex, want };
  return [{ kind: "send", message: { kind: "body", to: [node], body: { $case: "syncRequest", value } } }];
}

/**
 * Asks for the next answer while this one is being verified, since a peer takes about as long to prepare it. This one
 * may be a lie, so this happens only once at each commit index.
 */
export function onAnswerArriving(state: State, node: NodeId, index: LogIndex): Effect[] {
  timeAnswer(state, node);
  if (node !== state.sync.askedNode || index < state.sync.askedFrom) return [];
  state.sync.arrivedUpTo = index;
  return askEarly(state, node);
}

function askEarly(state: State, node: NodeId): Effect[] {
  const commitIndex = commitIndexOf(state);
  if (state.sync.earlyAt === commitIndex || state.tick < state.sync.pausedUntil) return [];
  state.sync.earlyAt = commitIndex;
  state.sync.fetchTick = state.tick;
  const { arrivedUpTo } = state.sync;
  return lacksMore(state, arrivedUpTo) ? ask(state, node, (arrivedUpTo + 1) as LogIndex, undefined) : [];
}

/** True if entries above `index` are known to exist, and will not come by themselves as the leader's AEs. */
function lacksMore(state: State, index: LogIndex): boolean {
  const { role, sync } = state;
  if (!getsAppends(state) || role.kind !== "follower") return knownIndex(state) > index;
  return (role.early[0]?.header.prevIndex ?? sync.aheadIndex) > index;
}

export function onSyncResponse(state: State, header: SyncHeader, entries: Entries): Effect[] {
  const { prevIndex, prevHash, end } = header;
  if (end === undefined) return [];
  const certificate = end.value;
  const { sync, tail, config } = state;
  const endIndex = prevIndex + entries.count;
  const isPart = endIndex < certificate.index;
  // Parts from other nodes are ignored, even if they are correct: false ones would spoil those that are held.
  if (isPart && header.node !== sync.askedNode) return [];
  if (isPart && end.$case === "replication" && !isSought(state, certificate)) return [unusable(state, header)];
  // Each part postpones the next request, so a liar could repeat one to keep a candidate from asking others.
  if (isPart && state.role.kind === "candidate" && prevIndex + 1 !== sync.askedFrom) return [];
  const held = sync.gathered?.node === header.node ? sync.gathered.segments : [];
  const answer = { prevHash, segment: chainEntries(state, prevIndex, prevHash, entries), certified: certificate };
  const collected = collect(held, { index: tail.base, hash: tail.baseHash }, answer, config.bounds);
  if (collected.kind === "false") return [unusable(state, header)];
  if (collected.kind === "stale")
    return !isPart && end.$case === "commit" ? conflictsWithCommit(state, certificate) : [];
  const fresh = collected.segments;
  if (isPart) return askOn(state, header, fresh);
  sync.gathered = undefined;
  if (sync.askedFrom <= endIndex) sync.askedNode = undefined;
  if (end.$case !== "commit") return adoptLocked(state, certificate, fresh);
  sync.answersInRow = sync.source === header.node ? sync.answersInRow + 1 : 1;
  sync.source = header.node;
  sync.isSourceNext = sync.answersInRow % answersInRowMax !== 0;
  return adoptCommitted(state, certificate, fresh);
}

/** Whether this node is a candidate that fetches the entries of this lock. */
function isSought({ role }: State, lock: Certificate): boolean {
  return role.kind === "candidate" && [...role.shownLocks.values()].some((shown) => comparePoints(lock, shown) === 0);
}

/** Keeps a part that ends before its certificate, and asks the same node for the next. */
function askOn(state: State, { node, end }: SyncHeader, fresh: readonly Segment[]): Effect[] {
  state.sync.gathered = { node, segments: fresh };
  const want = end?.$case === "replication" ? pointOf(state, end.value) : undefined;
  return ask(state, node, ((endOfSegments(fresh) ?? 0) + 1) as LogIndex, want);
}

/** Adopts what a learner has checked. A node that is no validator gets all entries this way. */
export function onLearned(state: State, { segments, certificate, isFar }: Learned): Effect[] {
  state.sync.pausedUntil = isFar || state.sync.isCutOff ? state.tick + state.config.electionTimeoutTicksMin : 0;
  const commitIndex = commitIndexOf(state);
  const fresh = segments.flatMap((segment) => entriesAbove(segment, commitIndex) ?? []);
  if (fresh[0]?.first !== commitIndex + 1) return [];
  if (isActive(state)) return adoptCommitted(state, certificate, fresh);
  const writes: Write[] = certificate.term > state.term ? [{ term: certificate.term }] : [];
  state.term = Math.max(state.term, certificate.term) as Term;
  writes.push(...adoptAll(state, fresh));
  return [...writes.map((write): Effect => ({ kind: "write", write, release: [] })), ...commitTo(state, certificate)];
}

function adoptCommitted(state: State, certificate: Certificate, fresh: readonly Segment[]): Effect[] {
  const effects: Effect[] =
    certificate.term > state.term ? enterTerm(state, { $case: "commit", value: certificate }) : [];
  // Known entries may end below the acknowledged index: they take nothing back.
  const from = firstNew(state, fresh) ?? ((certificate.index + 1) as LogIndex);
  const takenBack = from <= Math.min(certificate.index, state.acknowledged, lastIndex(state.tail));
  const writes = adoptAll(state, fresh);
  const acknowledged = takenBack ? stopAcknowledging(state, from, certificate) : {};
  writes.forEach((write, i) => {
    effects.push({ kind: "write", write: i === 0 ? { ...write, ...acknowledged } : write, release: [] });
  });
  const { fetchFailures } = state.sync;
  effects.push(...commitTo(state, certificate));
  if (!isActive(state)) return effects;
  effects.push(...retryPending(state), ...propose(state), ...detectCutOff(state));
  // Keep some of the back-off: if answers take long, this node would request and verify the same entries several times.
  state.sync.fetchFailures = Math.max(0, fetchFailures - failuresForgiven);
  const { askedNode, askedFrom, arrivedUpTo } = state.sync;
  // The next chunk was asked for already.
  if (askedNode !== undefined && askedFrom === commitIndexOf(state) + 1) {
    if (arrivedUpTo >= askedFrom) effects.push(...askEarly(state, askedNode));
  }
  // The leader's AEs continue from here. Under load some are always on their way, so this node would never stop fetching them again.
  else if (getsAppends(state) && !lacksMore(state, lastIndex(state.tail))) state.sync.fetchFailures = 0;
  // More entries are known to be committed: ask for the next ones at once.
  else if (state.pendingCommit !== undefined) effects.push(...fetch(state, state.pendingCommit));
  else if (state.sync.aheadIndex > lastIndex(state.tail)) effects.push(...askOneOf(state, state.validators));
  else effects.push(...askSourceForMore(state));
  return effects;
}

/** A node that is cut off cannot know whether an answer was the last. Usually it was, so silence counts as no failure here. */
function askSourceForMore(state: State): Effect[] {
  const { isCutOff, source, isSourceNext, pausedUntil } = state.sync;
  if (!isCutOff || source === undefined || state.tick < pausedUntil) return [];
  if (!isSourceNext) return askOneOf(state, state.validators);
  return ask(state, source, (commitIndexOf(state) + 1) as LogIndex, undefined);
}

/** Others have committed entries that this node had to fetch. If it has heard no leader for long, it will have to fetch the next ones too. */
function detectCutOff(state: State): Effect[] {
  if (state.sync.isCutOff || !hearsNoLeader(state)) return [];
  state.sync.isCutOff = true;
  const text = "the others commit, but no leader reaches this node: it follows the log through its peers";
  return [{ kind: "note", level: "info", text }];
}

/** The first index at which these segments differ from the log. */
function firstNew(state: State, segments: readonly Segment[]): LogIndex | undefined {
  for (const segment of segments) {
    const from = divergence(state, segment);
    if (from <= lastOf(segment)) return from;
  }
  return undefined;
}

function adoptAll(state: State, segments: readonly Segment[]): Write[] {
  return segments.flatMap((segment) => adopt(state, segment) ?? []);
}

/** Stops acknowledging the log in this term, since its leader signed entries that the commit contradicts. */
function stopAcknowledging(state: State, from: LogIndex, commit: Certificate): Write {
  const { role, term } = state;
  state.acknowledged = nothingMore;
  const evidence = role.kind === "follower" ? contradictedLeader(state, role, from, commit) : undefined;
  return { acknowledged: { term, index: nothingMore }, ...(evidence === undefined ? {} : { evidence }) };
}

/** Handles the entries up to a higher lock. Only a candidate that was refused because of its lock asked for them. */
function adoptLocked(state: State, lock: Certificate, fresh: readonly Segment[]): Effect[] {
  if (!isSought(state, lock)) return [];
  if (comparePoints(lock, pointOf(state, state.lock)) <= 0) return [];
  const effects = adoptAll(state, fresh).map((write): Effect => ({ kind: "write", write, release: [] }));
  return [...effects, ...raiseLock(state, lock)];
}

/** Earlier parts of the same node are dropped too: they may have been wrong already. */
function unusable(state: State, { node }: SyncHeader): Effect {
  if (state.sync.gathered?.node === node) state.sync.gathered = undefined;
  return { kind: "note", level: "warn", text: `node ${node} sent entries that its certificate does not cover` };
}
