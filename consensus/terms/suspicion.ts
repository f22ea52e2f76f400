/**
 * The one rule against slow leaders. A follower adds up the time in which a command is late: it has known the command for a fixed part
 * of the election timeout, and has not applied it. When the sum reaches its allowance, the follower asks for the next term.
 * Nothing here depends on how fast the cluster usually is, since a leader could influence that.
 * Source: docs/internals/elections.md, Slow leaders.
 */
import { gather, type Row } from "../../wire/entries.ts";
import type { LogIndex } from "../../wire/types.ts";
import { lacksSeveralCommits } from "../catch-up/pauses.ts";
import { appliedIndexOf, applierIsBehind } from "../pacing/backlog.ts";
import { bytesOf, followsUncommitted, oldestOfAll, type Waiting, waitingOfClient } from "../pacing/command-pool.ts";
import type { Effect } from "../protocol.ts";
import { commitIndexOf, type State, type Suspicion } from "../state.ts";
import { lastIndex, slice } from "../tail.ts";
import { giveUpTerm, othersAsk } from "./timeouts.ts";

// The values below are guesses that were tuned together; no formula gives them. To judge a change, run test/sim/worst-leader.test.ts
// for the delay that a leader can add, and test/sim/hand-overs.test.ts for the cost of needless hand-overs.

/** A command is late after this part of the shortest election timeout. */
const latePart = 1 / 10;
/** The allowance, in shortest election timeouts. It is twice as large after a hand-over, which may not have helped. */
const allowanceTimeouts = 2.5;
/** A tick without a late command cancels this part of a tick with one. */
const forgivenPart = 1 / 8;
/** A cluster is busy if it commits so many entries in an election timeout. Lateness then counts only in part: a new leader would not help. */
const busyEntriesMin = 200;
const busyPart = 1 / 12;
/** A leader can fill the log with commands of its own, so a command that has waited for so many election timeouts counts in full. */
const overdueTimeouts = 4;
/** The lag of ticks counts once a command has waited for this part of the shortest election timeout. */
const longWaitPart = 1 / 2;
/** Until a command is overdue, at most this much lag counts for each tick. More is a sign of overload, which a new leader would not end. */
const lagPart = 1 / 20;
/** A node that knows no leader after this part of the shortest election timeout assumes that one hides from it. */
const hiddenPart = 1 / 2;

/** Judges the leader for one tick, and for its lag: the leader's commands may be what keeps this node busy. */
export function watchLeader(state: State, lag: number): Effect[] {
  const { role, config, term, tick, enteredTick, origin } = state;
  if (role.kind === "leader") return [];
  if (role.kind === "follower" && role.leader !== undefined) return judge(state, role.suspicion, lag);
  if (term === origin.term || tick - enteredTick < hiddenPart * config.electionTimeoutTicksMin) return [];
  return [...showUnrelayed(state, role.suspicion), ...judge(state, role.suspicion, lag)];
}

/** Without a leader to relay them to, a witness shows a client's commands to all validators at once. */
function showUnrelayed(state: State, suspicion: Suspicion): Effect[] {
  const oldest = state.tick >= suspicion.showsFromTick ? oldestOfAll(state.pool) : undefined;
  if (oldest?.isFromClient !== true || followsUncommitted(state.pool, oldest)) return [];
  return showLate(state, suspicion, runOf(state, oldest));
}

function judge(state: State, suspicion: Suspicion, wholeLag: number): Effect[] {
  const { config, term, tick: now } = state;
  const timeout = config.electionTimeoutTicksMin;
  // One long pause of this node must not use up the allowance.
  const lag = Math.min(wholeLag, timeout / 2);
  const lateBefore = now - latePart * timeout;
  const overdueBefore = now - overdueTimeouts * timeout;
  const appliedIndex = appliedIndexOf(state.backlog, commitIndexOf(state));
  shortenAppended(suspicion, appliedIndex, overdueBefore);
  const oldest = oldestOfAll(state.pool);
  const since = Math.max(suspicion.metTick, Math.min(oldest?.since ?? now, knownSince(state, suspicion, appliedIndex)));
  if (lag > 0) suspicion.lags.push({ tick: state.tick, lag });
  shortenLags(suspicion, Math.max(since, overdueBefore));
  const waitedTimeouts = suspicion.lags.reduce((ticks, late) => ticks + late.lag, state.tick - since) / timeout;
  // A leader may serve one follower well, so that the others lack its request. Of f+1 that ask, one is honest.
  // Their requests only make a node join. If they also made it repeat its own, they would keep each other alive in an idle cluster.
  const othersWait = state.faulty > 0 && state.askedTick === undefined && othersAsk(state);
  const passed = 1 + Math.min(lag, timeout * countedLagMax(waitedTimeouts, othersWait));
  suspicion.recentEntries *= 1 - passed / timeout;
  if (since >= lateBefore && waitedTimeouts < longWaitPart && !othersWait) {
    suspicion.lateTicks = Math.max(0, suspicion.lateTicks - (1 + lag) * forgivenPart);
    return [];
  }
  suspicion.lateTicks += passed * weightOf(state, suspicion, waitedTimeouts, othersWait);
  const mayShow = since < lateBefore && state.tick >= suspicion.showsFromTick;
  const effects = mayShow ? showLate(state, suspicion, lateCommands(state, suspicion, oldest, lateBefore)) : [];
  // Without any progress, the election timer decides: it grows until it outlasts the delays of the network.
  if (suspicion.lateTicks < allowanceOf(state) || state.stall !== undefined) return effects;
  // The request is repeated while commands are late.
  suspicion.lateTicks = allowanceOf(state) - config.electionTimeoutTicksMin;
  const text = `commands wait long in term ${term}: asking for a hand-over to another leader`;
  if (state.askedTick === undefined) effects.push({ kind: "note", level: "info", text });
  return [...effects, ...giveUpTerm(state)];
}

/** The most of a tick's lag that counts against the leader, in election timeouts. */
function countedLagMax(waitedTimeouts: number, othersWait: boolean): number {
  if (othersWait || waitedTimeouts > overdueTimeouts) return Number.POSITIVE_INFINITY;
  return waitedTimeouts >= longWaitPart ? lagPart : 0;
}

/** How much a tick counts towards the allowance. The weights above 1 keep a command's whole wait below ten election timeouts. */
function weightOf(state: State, { recentEntries }: Suspicion, waitedTimeouts: number, othersWait: boolean): number {
  if (state.askedTick !== undefined) return 1;
  // The witnesses have used up their allowance, and this node may have learned of the command only seconds after them.
  if (othersWait && waitedTimeouts > 1) return 4;
  if (waitedTimeouts > overdueTimeouts) return state.isAfterHandOver ? 2 : 1;
  const isBusy = recentEntries >= busyEntriesMin || applierIsBehind(state.backlog);
  return isBusy && !othersWait ? busyPart : 1;
}

function allowanceOf(state: State): number {
  const { electionTimeoutTicksMin, fairnessTimeoutTicks } = state.config;
  const ticks = allowanceTimeouts * electionTimeoutTicksMin * (state.isAfterHandOver ? 2 : 1);
  return Math.min(ticks, fairnessTimeoutTicks);
}

function shortenLags({ lags }: Suspicion, upToTick: number): void {
  while (lags[0] !== undefined && lags[0].tick <= upToTick) lags.shift();
}

/** Forgets applied entries, and the exact age of overdue ones. */
function shortenAppended(suspicion: Suspicion, appliedIndex: LogIndex, overdueBefore: number): void {
  if (suspicion.appended.length === 0) return;
  for (const { end, since } of suspicion.appended)
    if (since < overdueBefore) suspicion.overdueIndex = Math.max(suspicion.overdueIndex, end) as LogIndex;
  suspicion.appended = suspicion.appended.filter(({ end, since }) => end > appliedIndex && since >= overdueBefore);
}

/** Since when this node knows the oldest command in its log above `index`; infinity if there is none. */
function knownSince({ tail }: State, { appended, overdueIndex, metTick }: Suspicion, index: LogIndex): number {
  if (Math.min(overdueIndex, lastIndex(tail)) > index) return metTick;
  return appended.reduce(
    (oldest, { end, since }) => (end > index ? Math.min(oldest, since) : oldest),
    Number.POSITIVE_INFINITY,
  );
}

/** Of the uncommitted commands that this node knew before the tick `lateBefore`, the first in the log and the oldest in the pool. */
function lateCommands(state: State, suspicion: Suspicion, oldest: Waiting | undefined, lateBefore: number): Row[] {
  const first = (commitIndexOf(state) + 1) as LogIndex;
  const head = (): Row[] => slice(state.tail, first, first).map(({ entries }) => ({ entries, row: 0 }));
  const rows = knownSince(state, suspicion, commitIndexOf(state)) < lateBefore ? head() : [];
  if (oldest === undefined || oldest.since >= lateBefore) return rows;
  if (!followsUncommitted(state.pool, oldest)) return [...rows, ...runOf(state, oldest)];
  // It waits for the log. Shown alone, it could overtake its client's earlier commands.
  return head();
}

/** About a hundred small commands. */
const runBytesMax = 16 * 1024;

/**
 * A client's oldest command, and the later ones that it has shown to this node. No other follower may know them, and a leader could
 * release each command just after it was shown.
 */
function runOf({ pool }: State, oldest: Waiting): Row[] {
  const run: Row[] = [];
  let bytes = 0;
  for (const waiting of waitingOfClient(pool, oldest.entries.clients[oldest.row] ?? 0)) {
    bytes += bytesOf(waiting);
    if (run.length > 0 && (bytes > runBytesMax || !waiting.isFromClient)) break;
    run.push(waiting);
  }
  return run;
}

/** A command of this size counts twice towards the pause between two late commands that are shown. */
const shownBytes = 4096;

/**
 * Relays late commands to all validators, so that they see for themselves. Each node does this, so the pause grows with the square of
 * their number: in an overloaded cluster, commands are always late.
 */
function showLate(state: State, suspicion: Suspicion, rows: readonly Row[]): Effect[] {
  const { config, validators, tick } = state;
  if (rows.length === 0 || lacksSeveralCommits(state)) return [];
  const names = rows.map(({ entries, row }) => `${entries.clients[row]}/${entries.requests[row]}`).join();
  if (names === suspicion.shown) return [];
  suspicion.shown = names;
  const size = 1 + Math.floor(rows.reduce((sum, row) => sum + bytesOf(row), 0) / shownBytes);
  suspicion.showsFromTick = tick + latePart * config.electionTimeoutTicksMin * size * (validators.length / 4) ** 2;
  const to = validators.filter((node) => node !== config.self);
  return [{ kind: "send", message: { kind: "relay", to, entries: gather(rows, config.allocate) } }];
}
