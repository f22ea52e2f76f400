/**
 * The two rounds of agreement: Q equal AERs lock a point and let this node vote to commit it; Q equal CVs commit it.
 * Source: docs/internals/consensus.md, Certify, Commit.
 */
import type { Certificate, NodeId } from "../wire/types.ts";
import { sameBytes } from "../wire/types.ts";
import { getsAppends } from "./catch-up/pauses.ts";
import { isActive } from "./change.ts";
import { propose } from "./lead.ts";
import { commitTo, holds } from "./log.ts";
import { endFirstRound } from "./pacing/link-load.ts";
import { beginRepeat, isLongStalled } from "./pacing/round-time.ts";
import { beginPassing } from "./passing.ts";
import type { Effect, Outgoing, Recipients } from "./protocol.ts";
import { commitIndexOf, comparePoints, pointOf, type State } from "./state.ts";
import { hashAt, lastHash, lastIndex } from "./tail.ts";
import { enterTerm } from "./terms/election.ts";
import { resetTimeouts } from "./terms/timers.ts";
import { acknowledgement, commitVote, passCertificate } from "./votes.ts";

/** Q validators have acknowledged a point. */
export function onReplicated(state: State, certificate: Certificate): Effect[] {
  if (certificate.term < state.term || certificate.index <= commitIndexOf(state)) return [];
  const effects = certificate.term > state.term ? enterTerm(state, { $case: "replication", value: certificate }) : [];
  if (!holds(state, certificate)) {
    const pending = state.pendingReplication;
    if (pending === undefined || comparePoints(certificate, pending) > 0) state.pendingReplication = certificate;
    return effects;
  }
  endFirstRound(state, certificate.index);
  effects.push(...passCertificate(state, "replication", certificate));
  const release = [commitVote(state, certificate)];
  if (comparePoints(certificate, pointOf(state, state.lock)) <= 0) {
    // An earlier batch of this term: the lock, which is further on, covers it.
    effects.push({ kind: "write", write: {}, release });
    return effects;
  }
  state.lock = certificate;
  const write = state.displaced.length > 0 ? { lock: certificate, displaced: [] } : { lock: certificate };
  state.displaced = [];
  effects.push({ kind: "write", write, release });
  return effects;
}

/** Q validators have voted to commit a point, in any term. */
export function onCommitted(state: State, certificate: Certificate): Effect[] {
  const commitIndex = commitIndexOf(state);
  if (certificate.index < commitIndex) return [];
  if (certificate.index === commitIndex) return conflictsWithCommit(state, certificate);
  const effects = certificate.term > state.term ? enterTerm(state, { $case: "commit", value: certificate }) : [];
  effects.push(...passCertificate(state, "commit", certificate));
  if (holds(state, certificate)) return [...effects, ...commitTo(state, certificate), ...propose(state)];
  const pending = state.pendingCommit;
  if (pending === undefined) state.sync.fetchTick = state.tick;
  if (pending !== undefined && certificate.index <= pending.index) return effects;
  state.pendingCommit = certificate;
  // The term makes progress, and another leader would not bring this node the entries sooner.
  if (certificate.term === state.term && getsAppends(state)) resetTimeouts(state);
  if (pending !== undefined && state.earlierCommits.length < earlierCommitsMax)
    state.earlierCommits = [...state.earlierCommits, pending];
  return effects;
}

/** Several windows of batches. A node that is further behind fetches the entries with their certificates. */
const earlierCommitsMax = 32;

/** Two commit certificates for different logs at one index take more than f liars: no guarantee holds any more. */
export function conflictsWithCommit(state: State, certificate: Certificate): Effect[] {
  const own = hashAt(state.tail, certificate.index);
  if (own === undefined || sameBytes(own, certificate.hash)) return [];
  const both = [state.commit, certificate].map((one) => JSON.stringify(one, (_, value) => hexOf(value))).join(" and ");
  return [{ kind: "halt", reason: `conflicting commit certificates: ${both}` }];
}

function hexOf(value: unknown): unknown {
  return value instanceof Uint8Array ? [...value].map((byte) => byte.toString(16).padStart(2, "0")).join("") : value;
}

/** Processes certificates that arrived before their entries. */
export function retryPending(state: State): Effect[] {
  const effects: Effect[] = [];
  if (!isActive(state)) return effects;
  const { pendingReplication: replication, pendingCommit: commit } = state;
  if (replication !== undefined && holds(state, replication)) {
    state.pendingReplication = undefined;
    effects.push(...onReplicated(state, replication));
  }
  if (commit === undefined) return effects;
  const reached = [...state.earlierCommits, commit].findLast(
    (certificate) => certificate.index <= commitIndexOf(state) || holds(state, certificate),
  );
  if (reached === undefined) return effects;
  state.earlierCommits = state.earlierCommits.filter(({ index }) => index > reached.index);
  if (reached === commit) state.pendingCommit = undefined;
  // Entries are coming without a request, and an answer would only queue the same ones again.
  else if (reached.index > commitIndexOf(state)) state.sync.fetchTick = state.tick;
  return [...effects, ...onCommitted(state, reached)];
}

/** To be called at heartbeats. After a long stall the votes go to all, since the leader may be withholding the certificates. */
export function repeatVotesIfDue(state: State): Effect[] {
  if (!beginRepeat(state)) return [];
  const lock = openLock(state);
  const to = isLongStalled(state) ? "everyone" : undefined;
  if (state.role.kind !== "leader" || lock === undefined) return repeatVotes(state, to);
  // Followers that hear no quorum cannot vote to commit. The certificate takes the place of the leader's repeated AER.
  for (const node of state.validators)
    if (node !== state.config.self) beginPassing(state, node, commitIndexOf(state), lock.index);
  const release = [commitVote(state, lock, to)];
  return [...passCertificate(state, "replication", lock), { kind: "write", write: {}, release }];
}

/** A peer has connected. It may have restarted, and it got no certificates while it was away. */
export function repeatFor(state: State, node: NodeId): Effect[] {
  const { commit, origin, validators } = state;
  if (!validators.includes(node)) return [];
  const lock = openLock(state);
  return [
    ...(commit !== undefined && commit.index > origin.index ? passCertificate(state, "commit", commit, [node]) : []),
    ...(lock === undefined ? [] : passCertificate(state, "replication", lock, [node])),
    ...repeatVotes(state, [node]),
  ];
}

/** The lock, if it is of this term and not committed. */
function openLock({ lock, term, tail }: State): Certificate | undefined {
  return lock?.term === term && lock.index > tail.base ? lock : undefined;
}

/** Repeats this node's newest votes of this term on uncommitted entries: messages get lost. By default they go to their usual recipients. */
function repeatVotes(state: State, to: Recipients | undefined): Effect[] {
  const index = lastIndex(state.tail);
  const commitIndex = commitIndexOf(state);
  const release: Outgoing[] = [];
  if (index > commitIndex && state.acknowledged === index)
    release.push(acknowledgement(state, index, lastHash(state.tail), to));
  const lock = openLock(state);
  if (lock !== undefined) release.push(commitVote(state, lock, to));
  return release.length === 0 ? [] : [{ kind: "write", write: {}, release }];
}
