/**
 * Catching up: decides how a replica gets what it lacks. Nodes, gateways and the simulator run it; their hosts keep the sockets, files
 * and timers.
 *
 *     const state = createCatchUp(config);
 *     for (const effect of catchUp(state, { kind: "tick", position }, now)) carryOut(effect);
 *
 * In    the replica's position at each tick, connections that open and close, frames of nodes, the disk's answers
 * Out   requests, committed entries, chunks of a snapshot and its installation (protocol.ts)
 * Owns  the stage, and how far the replica is behind
 * Rule  docs/internals/catching-up.md
 */

import { removedNodes } from "../../wire/configuration.ts";
import { beginsWith, signedPrefix } from "../../wire/signed-prefix.ts";
import type { LogIndex, NodeId } from "../../wire/types.ts";
import { knownCommitIndex } from "./learner.ts";
import {
  behindMs,
  budgetMsPerEntry,
  logBudgetMs,
  narrowMsPerByte,
  nearEntriesMax,
  nearMs,
  retryMs,
  retryMsMax,
  scaled,
  stalledMs,
  syncMs,
  syncMsMax,
  tickMsMax,
} from "./limits.ts";
import { faultyIn, trustedOf } from "./offers.ts";
import type { Config, Effect, Event, Need, Position, SessionEvent, StageName } from "./protocol.ts";
import {
  knownIndexOf,
  newestOf,
  onClosed,
  onFrame,
  onOpened,
  openSession,
  pollMembers,
  runLearner,
  type Session,
} from "./session.ts";
import {
  advanceTransfer,
  beginTransfer,
  forgetRequest,
  onDownloadOpened,
  onSnapshotFrame,
  type Transfer,
} from "./transfer.ts";

export type Stage =
  /** A validator that lacks nothing, or gets it by SYNC (sync.ts). */
  | { readonly kind: "current" | "syncing" }
  | { readonly kind: "learning"; readonly session: Session }
  /** The learner goes on meanwhile, and may make the snapshot needless. */
  | { readonly kind: "fetchingSnapshot"; readonly session: Session; readonly transfer: Transfer }
  | { readonly kind: "installing"; readonly session: Session; readonly why: Need["why"] };

/** The oldest commit index that the replica knows of and has not reached, for how long, and where the replica stood at first. */
type Lag = { readonly index: number; readonly ms: number; readonly from: number };

export type CatchUp = {
  readonly config: Config;
  readonly effects: Effect[];
  stage: Stage;
  tickedAt: number | undefined;
  /** True if the replica started without any entry, until it has caught up or asked for a snapshot. */
  isNew: boolean;
  knownIndex: number | undefined;
  /** Of fetching, which counts only the time with room for entries, and of applying. */
  lag: Lag | undefined;
  unapplied: Lag | undefined;
  isBehind: boolean;
  /** True until it has nearly caught up for the first time, and since when it knows a leader meanwhile. */
  isStarting: boolean;
  ledSince: number | undefined;
  /** The index of the snapshot whose chunks may be on the disk. */
  begun: number | undefined;
  /** Transfers in a row without success, and the earliest time for the next. */
  failures: number;
  retryAt: number;
  /** Why the last transfer failed, until the replica has caught up. */
  lastFailure: string | undefined;
};

export type Standing = {
  readonly stage: StageName;
  /** How far the log is committed; undefined before enough validators have answered. */
  readonly knownIndex: number | undefined;
  readonly isBehind: boolean;
  /** True after a node's start, until it has nearly caught up. */
  readonly isStarting?: boolean;
};

export function createCatchUp(config: Config): CatchUp {
  return {
    config,
    effects: [],
    stage: { kind: "current" },
    tickedAt: undefined,
    isNew: false,
    knownIndex: undefined,
    lag: undefined,
    unapplied: undefined,
    isBehind: false,
    isStarting: config.self !== undefined,
    ledSince: undefined,
    begun: config.begun,
    failures: 0,
    retryAt: 0,
    lastFailure: undefined,
  };
}

export function sessionOf({ stage }: CatchUp): Session | undefined {
  return "session" in stage ? stage.session : undefined;
}

/** Summary for status, readiness and metrics. */
export function standingOf({ stage, knownIndex, isBehind, isStarting }: CatchUp): Standing {
  return { stage: stage.kind, knownIndex, isBehind, ...(isStarting && { isStarting }) };
}

/** Changes `state` by one event and returns the effects to carry out, in order. `now` is a monotonic time in milliseconds. */
export function catchUp(state: CatchUp, event: Event, now: number): Effect[] {
  const session = sessionOf(state);
  if (session?.isHalted === true) return [];
  if (session !== undefined) session.now = now;
  if (event.kind === "tick") onTick(state, event.position, now);
  else if (session !== undefined) onEvent(state, session, event);
  const { stage } = state;
  if (stage.kind === "fetchingSnapshot" && !stage.session.isHalted)
    continueTransfer(state, stage.session, stage.transfer);
  return state.effects.splice(0);
}

function onEvent(state: CatchUp, session: Session, event: SessionEvent): void {
  const { stage, config } = state;
  const transfer = stage.kind === "fetchingSnapshot" ? stage.transfer : undefined;
  switch (event.kind) {
    case "room":
    case "hurry":
      runLearner(session, event);
      return;
    case "opened":
      onOpened(session, event.node);
      return;
    case "closed":
      onClosed(session, event.node);
      if (transfer !== undefined) forgetRequest(transfer, event.node, session.now);
      return;
    case "frame": {
      const { node, frame } = event;
      if (!beginsWith(frame, signedPrefix("snapshotResponse", config.checks.cluster))) onFrame(session, node, frame);
      else if (transfer !== undefined) onSnapshotFrame(session, transfer, node, frame);
      return;
    }
    case "downloadOpened":
      state.begun = event.index;
      if (transfer !== undefined) onDownloadOpened(transfer, event.index, event.missing);
      return;
    case "chunkStored":
      if (transfer !== undefined) transfer.storing = Math.max(0, transfer.storing - 1);
      return;
    case "installed":
      state.begun = undefined;
      state.failures = 0;
      if (stage.kind === "installing" && stage.why === "missed") state.stage = { kind: "learning", session };
      return;
    case "diskFailed":
      if (stage.kind !== "learning") endTransfer(state, session, event.reason);
  }
}

function onTick(state: CatchUp, position: Position, now: number): void {
  // The first entry may have come with the node's folder.
  if (state.tickedAt === undefined) state.isNew = position.committed.index <= 1;
  const waitedMs = position.hasRoom ? Math.min(now - (state.tickedAt ?? now), tickMsMax) : 0;
  measureLag(state, position, now, waitedMs);
  state.tickedAt = now;
  if (state.stage.kind === "installing") return;
  const needsEntries = chooseWay(state, position, now);
  const { stage } = state;
  if (!("session" in stage)) return;
  const { session } = stage;
  const { learner } = session;
  if (position.committed.index > learner.index) {
    learner.index = position.committed.index;
    learner.hash = position.committed.hash;
    session.stalledMs = 0;
  }
  if (needsEntries) session.stalledMs += waitedMs;
  const isWaiting = needsEntries && learner.index < (knownCommitIndex(learner) ?? 0);
  session.budgetMs = isWaiting ? Math.max(0, session.budgetMs - waitedMs) : scaled(state.config, logBudgetMs);
  pollMembers(session, stage.kind === "fetchingSnapshot");
  learner.hasRoom = position.hasRoom && needsEntries;
  if (session.hasReached) runLearner(session, { kind: "tick", now });
  const need =
    needsEntries && stage.kind === "learning" && now >= state.retryAt
      ? (needOf(state, session) ?? position.need)
      : undefined;
  if (need === undefined) return;
  state.isNew = false;
  state.stage = { kind: "fetchingSnapshot", session, transfer: beginTransfer(session, need, state.begun) };
}

function measureLag(state: CatchUp, position: Position, now: number, waitedMs: number): void {
  const { appliedIndex, fetchedIndex = appliedIndex, syncIndex } = position;
  const session = sessionOf(state);
  // The word of f+1 validators counts more than that of the leader alone.
  state.knownIndex = (session && knownIndexOf(session)) ?? syncIndex;
  const known = Math.max(state.knownIndex ?? 0, position.fetchedIndex ?? 0);
  state.lag = lagAfter(state.lag, fetchedIndex, known, waitedMs);
  if (state.isStarting) state.isStarting = !endsStart(state, position, known, now);
  state.unapplied = lagAfter(state.unapplied, appliedIndex, known, now - (state.tickedAt ?? now));
  if (fetchedIndex > 1 && fetchedIndex === state.knownIndex) state.isNew = false;
  const isFar = known > fetchedIndex + nearEntriesMax || appliedIndex < fetchedIndex;
  const isBehind = (state.unapplied?.ms ?? 0) >= behindMs || (state.isBehind && isFar);
  if (!isBehind) state.lastFailure = undefined;
  if (isBehind === state.isBehind) return;
  state.isBehind = isBehind;
  const fetched =
    fetchedIndex > appliedIndex ? `; entries up to ${fetchedIndex} are fetched and wait to be applied` : "";
  const text = isBehind
    ? `behind the cluster: at index ${appliedIndex} of ${known}${fetched}`
    : `caught up at index ${appliedIndex}`;
  state.effects.push({ kind: "note", level: isBehind ? "warn" : "info", text });
}

/**
 * True once a node has applied, within `nearMs`, all that it knew to be committed. This knowledge counts only `nearMs` after it
 * has met the leader: peers first send the messages that they have kept for it.
 */
function endsStart(state: CatchUp, { appliedIndex, leader }: Position, known: number, now: number): boolean {
  state.ledSince = leader === undefined ? undefined : (state.ledSince ?? now);
  const { index, ms } = state.unapplied ?? { index: known, ms: 0 };
  const ledMs = now - (state.ledSince ?? now);
  const isInformed = leader === state.config.self || ledMs - ms >= nearMs;
  // The limit grows in a long start, or a leader could keep the node just behind forever.
  const allowedMs = nearMs * Math.max(1, ledMs / syncMsMax);
  return isInformed && ms < allowedMs && appliedIndex >= Math.min(index, known);
}

function lagAfter(lag: Lag | undefined, reached: number, known: number, passedMs: number): Lag | undefined {
  if (lag !== undefined && reached < Math.min(lag.index, known)) return { ...lag, ms: lag.ms + passedMs };
  return reached < known ? { index: known, ms: 0, from: reached } : undefined;
}

/** Opens or closes the session. Returns false if the replica needs no entries from one. */
function chooseWay(state: CatchUp, position: Position, now: number): boolean {
  const { stage, lag, knownIndex = 0, effects } = state;
  const session = sessionOf(state);
  const { appliedIndex, fetchedIndex = appliedIndex } = position;
  // Without the word of f+1 validators, a leader that claims a longer log could prolong the start forever.
  const keepsSession = session !== undefined && (knownIndex > fetchedIndex + nearEntriesMax || state.isStarting);
  const earnedMs = state.isStarting && lag !== undefined ? (fetchedIndex - lag.from) * budgetMsPerEntry : 0;
  const narrowMs = (position.lackingBytes ?? 0) * narrowMsPerByte;
  const isSyncSlow = lag !== undefined && lag.ms >= Math.min(syncMs + Math.max(earnedMs, narrowMs), syncMsMax);
  const isDownloading = stage.kind === "fetchingSnapshot" && stage.transfer.chosen !== undefined;
  const needsEntries = position.needsLearner || isSyncSlow || keepsSession || isDownloading;
  const needsSession = needsEntries || (position.needsManifest === true && stage.kind !== "fetchingSnapshot");
  // SYNC has brought a change that the learner has not seen.
  const isOutdated = session !== undefined && position.inForce.origin.index > session.learner.inForce.origin.index;
  if (needsSession && !isOutdated && position.isRetired !== true) {
    if (session === undefined)
      state.stage = { kind: "learning", session: openSession(state.config, position, now, effects) };
    return needsEntries;
  }
  if (stage.kind === "fetchingSnapshot") effects.push({ kind: "closeDownload" });
  if (session !== undefined) effects.push({ kind: "connect", nodes: [], configurations: [] });
  state.stage = { kind: lag === undefined ? "current" : "syncing" };
  return false;
}

/** The log is preferred while any source delivers it at a good pace, since a replica has no entries before its snapshot. */
function needOf({ isNew, knownIndex = 0, config }: CatchUp, session: Session): Need | undefined {
  const { sources, index: reached } = session.learner;
  const index = (reached + 1) as LogIndex;
  if (isNew && knownIndex - reached > (config.replayedMax ?? Number.POSITIVE_INFINITY)) return { why: "new", index };
  const pruned = [...sources.values()].filter(({ hasPruned }) => hasPruned);
  const newest = newestOf(session);
  if (pruned.length === 0 || (config.self !== undefined && removedNodes(newest.configuration).has(config.self)))
    return undefined;
  const trusted = trustedOf(session).inForce;
  const validators = trusted.configuration.validators.flatMap(({ id }) => sources.get(id as NodeId) ?? []);
  if (validators.filter(({ hasPruned }) => hasPruned).length > faultyIn(trusted)) {
    return pruned.length === sources.size || session.budgetMs === 0 ? { why: "pruned", index } : undefined;
  }
  // Liars alone must not cost the replica its entries: of f+1 validators that offer the next one, an honest one sends it.
  const offering = validators.filter(({ hasPruned, commitIndex = 0 }) => !hasPruned && commitIndex > reached);
  if (offering.length > faultyIn(trusted)) return undefined;
  const level = validators.filter(({ commitIndex }) => commitIndex !== undefined && commitIndex <= reached);
  const isCurrent = level.length >= trusted.configuration.validators.length - faultyIn(trusted);
  return session.stalledMs >= scaled(config, stalledMs) && !isCurrent ? { why: "stalled", index } : undefined;
}

function continueTransfer(state: CatchUp, session: Session, transfer: Transfer): void {
  const end = advanceTransfer(session, transfer);
  if (end === "needless") endTransfer(state, session, undefined);
  else if (end === "late")
    endTransfer(state, session, `none sends a certified state from index ${transfer.need.index} on`);
  else if (end !== undefined) {
    state.stage = { kind: "installing", session, why: end.why };
    state.effects.push(end);
  }
}

function endTransfer(state: CatchUp, session: Session, failure: string | undefined): void {
  state.stage = { kind: "learning", session };
  if (failure !== undefined) {
    state.lastFailure = failure;
    state.retryAt = session.now + Math.min(retryMs * 2 ** state.failures++, retryMsMax);
    state.effects.push({ kind: "note", level: "warn", text: `cannot get the state from other nodes: ${failure}` });
  }
  state.effects.push({ kind: "closeDownload" });
}
