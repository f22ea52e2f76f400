/**
 * The consensus core: `step` handles one event and returns its effects. It knows no I/O, no clock and no threads, and its
 * only randomness comes from a seed.
 *
 * A caller creates the state from what the node had made durable, and then feeds one event at a time:
 *
 *   const state = createState(config, durable);
 *   for await (const event of events) for (const effect of step(state, event)) carryOut(effect);
 *
 * Events (protocol.ts describes each):
 * - `tick` at a fixed interval, whether or not anything else happens: all timers count ticks. idle.ts says which may come late;
 * - `commands`, and the messages of other nodes, after every signature and certificate in them was verified;
 * - `replicated` and `committed` when Q validators have sent equal AERs or CVs. evidence-book.ts counts them;
 * - `applied` after an `apply` effect that asks for it.
 *
 * Effects, to be carried out in the order in which they are returned:
 * - `write`: make the change durable, after all earlier ones, and only then send the messages in `release`. They promise
 *   what was written. The caller need not wait for the disk before it feeds the next event;
 * - `send`: sign and send the message at once, since it promises nothing. A message to "everyone" also comes back to this
 *   node, whose votes count like any other's;
 * - `apply`, `applyStored`: hand committed entries to the state machine. `serve`: send committed entries from the ledger;
 * - `repeat`, `credit`, `note` and the new commit index are for those who answer clients, admit commands, and count votes;
 * - `halt`: stop the node.
 *
 * docs/internals/consensus.md has the rules, each in a file of its own in this folder; test/consensus/example-loop.ts is a loop.
 */

import type { Entries } from "../wire/entries.ts";
import { answerHeld, onSyncRequest } from "./catch-up/serve.ts";
import { askAhead, askIfStalled, fetchIfDue, onAnswerArriving, onLearned, onSyncResponse } from "./catch-up/sync.ts";
import { onCommitted, onReplicated, repeatFor, repeatVotesIfDue } from "./certify.ts";
import { isActive, mayCommand } from "./change.ts";
import { acknowledgeDeferred, followEarly, onAppendEntries, onInvalidAppend } from "./follow.ts";
import { heartbeatIfDue, onNack, propose } from "./lead.ts";
import { stepPassively } from "./next-core.ts";
import { applierIsBehind, removeApplied } from "./pacing/backlog.ts";
import { addCommands, compactWaiting } from "./pacing/command-pool.ts";
import { passRoundTime } from "./pacing/link-load.ts";
import { fadeCarried } from "./pacing/link-window.ts";
import { timeRound } from "./pacing/round-time.ts";
import { measureRoundWork } from "./pacing/round-work.ts";
import type { Effect, Event } from "./protocol.ts";
import { relayNext } from "./relay.ts";
import { hasUncommittedWork, type State } from "./state.ts";
import {
  candidacyIfDue,
  decideHeldVotes,
  onRequestVote,
  onRequestVoteResponse,
  repeatCandidacy,
} from "./terms/election.ts";
import {
  awaitFirstLeader,
  isFirstLeaderMissing,
  isLeaderGone,
  onDisconnected,
  onGreeted,
  onRefused,
} from "./terms/leader-gone.ts";
import { pingIfDue, updateHub, updateSeeking } from "./terms/pings.ts";
import { countWork } from "./terms/recent-entries.ts";
import { watchLeader } from "./terms/suspicion.ts";
import {
  forgetOldTimeouts,
  joinOthers,
  onNoProgress,
  onPing,
  onStopping,
  onTimeout,
  repeatTimeout,
} from "./terms/timeouts.ts";
import { pauseTimer, restartTimer } from "./terms/timers.ts";

/** Changes `state` by one event and returns the effects to carry out, in order. It throws only on a bug. */
export function step(state: State, event: Event): Effect[] {
  const effects = [...react(state, event), ...followEarly(state), ...acknowledgeDeferred(state)];
  const { pool } = state;
  if (pool.left.size > 0) {
    effects.push({ kind: "credit", room: [...pool.left] });
    pool.left = new Map();
  }
  if (pool.stale.length > 0) {
    effects.push({ kind: "repeat", requests: pool.stale });
    pool.stale = [];
  }
  return effects;
}

function react(state: State, event: Event): Effect[] {
  if (event.kind === "greeted") state.greetings = new Map(state.greetings).set(event.node, event);
  if (event.kind === "disconnected") state.greetings = new Map(state.greetings).set(event.node, undefined);
  if (!isActive(state)) return stepPassively(state, event);
  switch (event.kind) {
    case "tick":
      return onTick(state, event.lag ?? 0);
    case "commands":
      return onCommands(state, event.entries);
    case "appendEntries":
      return onAppendEntries(state, event.header, event.entries, event.frame);
    case "invalidAppend":
      return onInvalidAppend(state, event.leader, event.term, event.frame);
    case "nack":
      return onNack(state, event.value);
    case "timeout":
      return onTimeout(state, event.value, event.signature);
    case "ping":
      return onPing(state, event.value);
    case "requestVote":
      return onRequestVote(state, event.value);
    case "requestVoteResponse":
      return onRequestVoteResponse(state, event.value, event.signature);
    case "syncRequest":
      return onSyncRequest(state, event.value);
    case "syncResponse":
      return onSyncResponse(state, event.header, event.entries);
    case "answerArriving":
      return onAnswerArriving(state, event.node, event.index);
    case "laterConfiguration":
      return askAhead(state, event.node);
    case "greeted":
      onGreeted(state, event.node);
      awaitFirstLeader(state);
      return repeatFor(state, event.node);
    case "disconnected":
      return onDisconnected(state, event.node);
    case "refused":
      return onRefused(state, event.node);
    case "stopping":
      return onStopping(state);
    case "learned":
      return onLearned(state, event);
    case "replicated":
      return onReplicated(state, event.certificate);
    case "committed":
      return [...onCommitted(state, event.certificate), ...relayNext(state)];
    case "applied":
      countWork(state, event.index, event.spent);
      return [...removeApplied(state.backlog, state.pool, event.index, event.spent), ...propose(state)];
  }
}

function onTick(state: State, lag: number): Effect[] {
  state.tick++;
  fadeCarried(state);
  timeRound(state);
  measureRoundWork(state, lag);
  passRoundTime(state, lag);
  forgetOldTimeouts(state);
  updateSeeking(state);
  updateHub(state);
  const effects = [...decideHeldVotes(state), ...candidacyIfDue(state), ...repeatCandidacy(state)];
  const heartbeat = heartbeatIfDue(state);
  if (heartbeat.length > 0) {
    effects.push(...heartbeat);
    // For an idle leader, a heartbeat counts as progress. With uncommitted work, the leader repeats its votes like its
    // followers.
    if (hasUncommittedWork(state)) effects.push(...repeatVotesIfDue(state));
    else restartTimer(state);
  }
  effects.push(
    ...propose(state),
    ...answerHeld(state),
    ...fetchIfDue(state),
    ...askIfStalled(state),
    ...relayNext(state),
  );
  // A leader waits for its state machine before it orders more, and it may be as busy as this node's.
  if (applierIsBehind(state.backlog)) pauseTimer(state);
  const isTimedOut = state.tick >= state.deadlineTick;
  if (isTimedOut || isLeaderGone(state) || isFirstLeaderMissing(state)) effects.push(...onNoProgress(state));
  return [...effects, ...watchLeader(state, lag), ...joinOthers(state), ...repeatTimeout(state), ...pingIfDue(state)];
}

function onCommands(state: State, entries: Entries): Effect[] {
  const { added, committed } = addCommands(state.pool, entries, state.tick, (client) => mayCommand(state, client));
  const effects: Effect[] = [];
  if (committed.length > 0) effects.push({ kind: "repeat", requests: committed });
  if (added.length === 0) return effects;
  compactWaiting(added, state.config.allocate);
  return [...effects, ...(state.role.kind === "leader" ? propose(state) : relayNext(state, new Set(entries.clients)))];
}
