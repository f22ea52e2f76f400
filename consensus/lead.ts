/**
 * The leader's part: it opens its term, cuts batches from the waiting commands, keeps a window of them in flight, and
 * helps followers that lack entries. Source: docs/internals/batching.md, Batching and pipelining.
 */

import { gather, gatherHints, lastOf, type Segment } from "../wire/entries.ts";
import {
  type Digest,
  type ElectionProof,
  type LogIndex,
  type Nack,
  type NodeId,
  type Point,
  sameBytes,
} from "../wire/types.ts";
import { answerBytesMax, chargeAnswer, mayAnswer } from "./answers.ts";
import { firstWithin, wireBounds } from "./bounds.ts";
import { behind, inStep, recordComplaint, recordFarBehind } from "./followers.ts";
import { adopt, chainEntries, displaceFrom, endHashOf } from "./log.ts";
import { addProposed } from "./pacing/backlog.ts";
import { batchLimitsOf, isDue } from "./pacing/batching.ts";
import { removeBatch } from "./pacing/command-pool.ts";
import { uncommittedWorkMax } from "./pacing/limits.ts";
import { createLinkLoad, timeLargeBatch } from "./pacing/link-load.ts";
import { createCopies, windowBytes } from "./pacing/link-window.ts";
import { endWithinWork } from "./pacing/log-work.ts";
import { timeBatch } from "./pacing/round-work.ts";
import { isLargeBatch, isWorthCutting, routesOf } from "./parts.ts";
import { beginPassing, extendPassing } from "./passing.ts";
import type { AppendHeader, Effect, Recipients } from "./protocol.ts";
import { commitIndexOf, type State } from "./state.ts";
import { atHand, bytesOf, hashAtHand, lastHash, lastIndex } from "./tail.ts";
import { acknowledgement } from "./votes.ts";

/** Q validators have voted for this node: opens the term with an AE that proves it. */
export function becomeLeader(state: State, proof: ElectionProof): Effect[] {
  const cut = proof.lock === undefined ? [] : dropSurplus(state, proof.lock);
  state.role = {
    kind: "leader",
    proof,
    followers: new Map(),
    passing: new Map(),
    inFlight: [],
    partsIndex: 0 as LogIndex,
    copies: createCopies(state),
    linkLoad: createLinkLoad(state),
    cutTick: state.tick,
    sentTick: state.tick,
    remindedTick: state.tick,
  };
  state.backlog.proposed = [];
  state.carriedBytes = 0;
  state.sync.isCutOff = false;
  const index = lastIndex(state.tail);
  state.acknowledged = index;
  const effects: Effect[] = [
    ...cut,
    { kind: "note", level: "info", text: `becoming leader of term ${state.term} at index ${index}` },
    sendAppend(state, "others", index, lastHash(state.tail), undefined, proof),
  ];
  if (index > commitIndexOf(state)) {
    const write = { acknowledged: { term: state.term, index } };
    effects.push({ kind: "write", write, release: [acknowledgement(state, index, lastHash(state.tail))] });
  }
  return [...effects, ...propose(state)];
}

/**
 * Removes entries beyond the bound and above the lock. Leaders of earlier terms proposed them, and no quorum is known
 * to have them. Their commands return to the pool.
 */
function dropSurplus(state: State, lock: Point): Effect[] {
  const { tail, config } = state;
  const kept = firstWithin(tail.segments, (config.bounds ?? wireBounds).uncommitted);
  const end = Math.max(endWithinWork(state.pool, kept, uncommittedWorkMax) ?? tail.base, lock.index);
  const write = displaceFrom(state, (end + 1) as LogIndex);
  return write === undefined ? [] : [{ kind: "write", write, release: [] }];
}

/** Cuts batches from the waiting commands while the window has room. */
export function propose(state: State): Effect[] {
  const { role, config, term } = state;
  if (role.kind !== "leader") return [];
  const effects: Effect[] = [];
  while (isDue(state, role.inFlight.length)) {
    const routes = routesOf(state, role);
    if (routes.copies !== role.copies.next) {
      // The link window depends on this, so the batch may no longer be due.
      role.copies.next = routes.copies;
      continue;
    }
    const { rows, work } = removeBatch(state.pool, batchLimitsOf(state));
    const entries = gather(rows, config.allocate);
    entries.terms.fill(term);
    const prevIndex = lastIndex(state.tail);
    const prevHash = lastHash(state.tail);
    const segment = chainEntries(state, prevIndex, prevHash, entries);
    const write = adopt(state, segment);
    const index = lastIndex(state.tail);
    state.acknowledged = index;
    role.inFlight.push(index);
    role.copies.inFlight.set(index, routes.copies);
    extendPassing(role, index);
    addProposed(state.backlog, index, rows.length, work);
    timeBatch(state, index);
    role.cutTick = state.tick;
    role.sentTick = state.tick;
    const bytes = bytesOf([segment]);
    const holders = isWorthCutting(state, role, routes.holders.length, bytes) ? routes.holders : undefined;
    if (isLargeBatch(state, bytes)) timeLargeBatch(state, role, holders ? routes.wholeCopies / routes.copies : 1);
    if (holders !== undefined) role.partsIndex = index;
    const first = { hints: gatherHints(rows), holders };
    // Followers may get the batch before it is on this node's disk: this node's own AER waits for the disk like theirs.
    effects.push(sendAppend(state, inStep(state, role), prevIndex, prevHash, segment, undefined, first), {
      kind: "write",
      write: { ...write, acknowledged: { term, index } },
      release: [acknowledgement(state, index, lastHash(state.tail))],
    });
  }
  return effects;
}

/**
 * Sends an empty AE at the end of the log: after a pause, and regularly to the followers that get no entries. Theirs has the proof, so
 * it overtakes the entries that they fetch. Otherwise their complaints would pause, and they would get new batches again.
 */
export function heartbeatIfDue(state: State): Effect[] {
  const { role, config, tick, tail } = state;
  if (role.kind !== "leader") return [];
  const effects: Effect[] = [];
  if (tick - role.sentTick >= config.heartbeatTicks) {
    role.sentTick = tick;
    effects.push(sendAppend(state, inStep(state, role), lastIndex(tail), lastHash(tail), undefined, undefined));
  }
  const without = tick - role.remindedTick >= config.heartbeatTicks ? behind(state, role) : [];
  if (without.length === 0) return effects;
  role.remindedTick = tick;
  return [...effects, sendAppend(state, without, lastIndex(tail), lastHash(tail), undefined, role.proof)];
}

/**
 * Resumes where the follower's log agrees with the leader's. Committed entries that are no longer in memory come from
 * the ledger, with their certificate.
 */
export function onNack(state: State, nack: Nack): Effect[] {
  const { role, tail } = state;
  if (role.kind !== "leader" || nack.term > state.term) return [];
  const own = hashAtHand(tail, nack.lastIndex);
  const agrees = own !== undefined && sameBytes(own, nack.lastHash);
  // A new certificate will soon cover the uncommitted entries and all before them.
  const isOnItsWay = agrees && lastIndex(tail) > tail.base;
  // On a narrow link, each further answer would wait behind the new batches, so the follower would never close its gap.
  const needsSeveralAnswers = agrees && bytesOf(atHand(tail, nack.lastIndex)) - tail.bytes > answerBytesMax(state);
  const isFarBehind = (nack.commitIndex < tail.recent.from && !isOnItsWay) || needsSeveralAnswers;
  if (isFarBehind && !recordFarBehind(state, role, nack)) return [];
  if (!mayAnswer(state, nack.node)) return [];
  // A recorded complaint counts as answered, so this check comes last.
  if (!isFarBehind && !recordComplaint(state, role, nack)) return [];
  chargeAnswer(state, nack.node);
  // It may lack the links over which parts come.
  const lacksParts = agrees && nack.lastIndex < role.partsIndex;
  if (lacksParts) beginPassing(state, nack.node, nack.lastIndex, lastIndex(tail));
  if (isFarBehind || (nack.commitIndex < tail.base && !isOnItsWay)) {
    const fromIndex = (nack.commitIndex + 1) as LogIndex;
    const serve: Effect = { kind: "serve", to: nack.node, fromIndex, bytesMax: answerBytesMax(state) };
    if (!isFarBehind) return [serve];
    // Only a proven leader can show it how far the log goes, so that it asks for the rest by itself.
    return [serve, sendAppend(state, [nack.node], lastIndex(tail), lastHash(tail), undefined, role.proof)];
  }
  const from = agrees ? nack.lastIndex : (Math.min(nack.commitIndex, lastIndex(tail)) as LogIndex);
  // If all followers lack parts, whole copies of a full window would delay the certificates beyond the election timeout.
  return resume(state, nack.node, from, role.proof, lacksParts ? windowBytes(state) / 2 : answerBytesMax(state));
}

/**
 * Sends as many entries again as fit into one message, in the log's batches, and no further batch beyond `bytesMax`. The follower then complains about the
 * rest.
 */
function resume(state: State, node: NodeId, from: LogIndex, proof: ElectionProof, bytesMax: number): Effect[] {
  const { message } = state.config.bounds ?? wireBounds;
  let prevIndex = from;
  let prevHash = hashAtHand(state.tail, from);
  if (prevHash === undefined) return [];
  const segments = firstWithin(atHand(state.tail, from), message);
  if (segments.length === 0) return [sendAppend(state, [node], from, prevHash, undefined, proof)];
  const effects: Effect[] = [];
  for (const [i, segment] of segments.entries()) {
    if (i > 0 && bytesOf(segments.slice(0, i + 1)) > bytesMax) break;
    effects.push(sendAppend(state, [node], prevIndex, prevHash, segment, i === 0 ? proof : undefined));
    prevIndex = lastOf(segment);
    prevHash = endHashOf(segment, prevHash);
  }
  return effects;
}

/** Only the first sending of a batch has hints, and goes in parts. */
function sendAppend(
  state: State,
  to: Recipients | readonly NodeId[],
  prevIndex: LogIndex,
  prevHash: Digest,
  segment: Segment | undefined,
  proof: ElectionProof | undefined,
  first?: { readonly hints: Uint8Array | undefined; readonly holders: readonly NodeId[] | undefined },
): Effect {
  const endHash = segment === undefined ? prevHash : endHashOf(segment, prevHash);
  const header: AppendHeader = { term: state.term, leader: state.config.self, prevIndex, prevHash, endHash, proof };
  return { kind: "send", message: { kind: "append", to, header, entries: segment?.entries, ...first } };
}
