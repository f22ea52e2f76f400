/**
 * Detects slow leaders. Uncommitted work waits in turn for the leader, which has to order a command and show it to a
 * quorum, and for the validators' votes. The votes show how fast this cluster currently is, with its disks and
 * distances. A leader that makes work wait many times longer, most of the time, is given up.
 * Source: docs/internals/elections.md, Slow leaders.
 */
import { gather, type Row } from "../../wire/entries.ts";
import type { LogIndex } from "../../wire/types.ts";
import type { Effect } from "../protocol.ts";
import { commitIndexOf, hasUncommittedWork, type State } from "../state.ts";
import { lastIndex, slice } from "../tail.ts";
import { giveUpTerm } from "../timeouts.ts";
import { applierIsBehind } from "./backlog.ts";
import { beginStretch } from "./leader-watch.ts";

/**
 * A leader may keep work waiting for this many rounds of votes: hearing of a command and showing it takes two one-way
 * delays.
 */
const roundsAllowed = 4;
/** Weight of each new round in the mean. */
const newest = 1 / 16;
/** A stretch that lasts more than this many times its work is ignored: it says little about the leader now. */
const idleMax = 16;
const vainChangesMax = 10;

/** Measures the leader for one tick. `missed` ticks before it never came, because the process stood still. */
export function watchLeader(state: State, missed: number): Effect[] {
  const { watch, role, tick } = state;
  if (role.kind === "leader") return watchOneself(state, missed);
  const isLed = role.kind === "follower" && role.leader !== undefined;
  // While the state machine is behind, a leader rightly orders nothing.
  if (!isLed || !hasUncommittedWork(state) || applierIsBehind(state.backlog)) {
    watch.movedTick = tick;
    return [];
  }
  if (watch.term !== state.term) meetLeader(state);
  const isVoting = watch.lock > watch.commit;
  watch.worked++;
  if (isVoting) watch.voting++;
  const waited = tick - watch.movedTick;
  const allowed = allowedTicks(state);
  if (!movesOn(state)) return waited === allowed ? showLate(state) : [];
  watch.movedTick = tick;
  if (waited > allowed) {
    if (!isVoting) watch.lostStrictly += waited;
    if (waited > allowed * 2 ** watch.vainChanges) {
      if (!isVoting) watch.lost += waited;
      watch.stalled += waited;
    }
  }
  return judge(state, "keeps commands waiting");
}

/**
 * A leader whose process stands still most of the time gives up its term itself: others may not know of any waiting
 * command.
 */
function watchOneself(state: State, missed: number): Effect[] {
  const { watch, config } = state;
  if (watch.term !== state.term) meetLeader(state);
  watch.worked += 1 + missed;
  if (missed >= config.heartbeatTicks / 2) watch.lost += missed;
  return judge(state, "stands still most of the time");
}

function meetLeader({ watch, term, tick }: State): void {
  watch.term = term;
  watch.gaveUpBefore = watch.gaveUp;
  watch.gaveUp = false;
  watch.doubtful = false;
  watch.movedTick = tick;
  beginStretch(watch, tick);
}

/** Until a round of votes was measured, any time is allowed. */
function allowedTicks({ watch, config }: State): number {
  if (watch.votingMean === undefined) return Number.POSITIVE_INFINITY;
  return Math.ceil(roundsAllowed * watch.votingMean + config.heartbeatTicks / 2);
}

/** True if log, lock or commit index have moved since the last tick. A commit ends a round of votes. */
function movesOn(state: State): boolean {
  const { watch, tail } = state;
  const last = lastIndex(tail);
  const lock = state.lock?.index ?? watch.lock;
  const commit = commitIndexOf(state);
  if (last === watch.last && lock === watch.lock && commit === watch.commit) return false;
  if (commit !== watch.commit) {
    const mean = watch.votingMean ?? watch.voting;
    watch.votingMean = mean + (watch.voting - mean) * newest;
    watch.voting = 0;
  }
  Object.assign(watch, { last, lock, commit });
  return true;
}

/** Gives up a leader that was too slow, once there was enough work to judge. */
function judge(state: State, flaw: string): Effect[] {
  const { watch, config, tick, term } = state;
  const { worked, lost, lostStrictly, stalled, startedTick } = watch;
  if (worked < config.electionTimeoutTicksMax) return [];
  beginStretch(watch, tick);
  if (tick - startedTick > idleMax * worked) return [];
  watch.doubtful = stalled * 2 > worked;
  if (!isMost(lostStrictly, worked)) watch.vainChanges = 0;
  if (!isMost(lost, worked)) return [];
  if (!watch.gaveUp && watch.gaveUpBefore) watch.vainChanges = Math.min(watch.vainChanges + 1, vainChangesMax);
  watch.gaveUp = true;
  const text = `the leader of term ${term} ${flaw}: asking for the next one`;
  return [{ kind: "note", level: "warn", text }, ...giveUpTerm(state)];
}

/** Two thirds: honest leaders on a loaded machine stay far below that. */
function isMost(part: number, whole: number): boolean {
  return part * 3 > whole * 2;
}

/**
 * Sends the oldest uncommitted command to the other followers: those that do not know it see no reason for a new
 * leader.
 */
function showLate(state: State): Effect[] {
  const { config, role, tail } = state;
  const first = (commitIndexOf(state) + 1) as LogIndex;
  const open = slice(tail, first, first);
  const rows: Row[] = open.map(({ entries }) => ({ entries, row: 0 }));
  const [oldest] = state.oldest.values();
  if (rows.length === 0 && oldest !== undefined) rows.push(oldest.waiting);
  const leader = role.kind === "follower" ? role.leader : undefined;
  const to = state.validators.filter((node) => node !== config.self && node !== leader);
  if (rows.length === 0 || to.length === 0) return [];
  return [{ kind: "send", message: { kind: "relay", to, entries: gather(rows, config.allocate) } }];
}
