/**
 * The one rule against slow leaders. A follower adds up the time in which a command is late: it has known the command for a fixed part
 * of the election timeout, and has not applied it. When the sum reaches its allowance, the follower asks for the next term.
 * Nothing here depends on how fast the cluster usually is, since a leader could influence that.
 * Source: docs/internals/elections.md, Slow leaders.
 */
import { gather, type Row } from "../wire/entries.ts";
import type { LogIndex } from "../wire/types.ts";
import { appliedIndexOf } from "./pacing/backlog.ts";
import { bytesOf, followsUncommitted, oldestOfAll } from "./pacing/command-pool.ts";
import type { Effect } from "./protocol.ts";
import { commitIndexOf, type State, type Suspicion } from "./state.ts";
import { lastIndex, slice } from "./tail.ts";
import { giveUpTerm, termOthersWant } from "./timeouts.ts";

/** A command is late after this part of the shortest election timeout. */
const latePart = 1 / 10;
/** The allowance, in shortest election timeouts. It is twice as large after a hand-over, which may not have helped. */
const allowanceTimeouts = 2.5;
/** A tick without a late command cancels this part of a tick with one. */
const forgivenPart = 1 / 8;

/** Judges the leader for one tick, and for the `missed` ones before it: its commands may be what keeps this node busy. */
export function watchLeader(state: State, missed: number): Effect[] {
  const { role, config, term } = state;
  if (role.kind !== "follower" || role.leader === undefined) return [];
  const { suspicion } = role;
  const passed = 1 + Math.min(missed, config.electionTimeoutTicksMin / 2);
  const late = lateCommands(state, suspicion, state.tick + passed - 1 - latePart * config.electionTimeoutTicksMin);
  // A leader may serve one follower well, so that the others lack its request. Of f+1 that ask, one is honest.
  const othersWait = state.faulty > 0 && termOthersWant(state) > term;
  const isApplying =
    Math.min(suspicion.lateIndex, lastIndex(state.tail)) > appliedIndexOf(state.backlog, commitIndexOf(state));
  if (late.length === 0 && !isApplying && !othersWait) {
    suspicion.lateTicks = Math.max(0, suspicion.lateTicks - passed * forgivenPart);
    return [];
  }
  suspicion.lateTicks += passed;
  const effects = showLate(state, suspicion, late);
  // Without any progress, the election timer decides: it grows until it outlasts the delays of the network.
  if (suspicion.lateTicks < allowanceOf(state) || state.backoff > 0) return effects;
  // The request is repeated while commands are late.
  suspicion.lateTicks = allowanceOf(state) - config.electionTimeoutTicksMin;
  const text = `commands wait long in term ${term}: asking for a hand-over to another leader`;
  if (state.askedTerm <= term) effects.push({ kind: "note", level: "info", text });
  return [...effects, ...giveUpTerm(state)];
}

function allowanceOf(state: State): number {
  const { electionTimeoutTicksMin, fairnessTimeoutTicks } = state.config;
  const ticks = allowanceTimeouts * electionTimeoutTicksMin * (state.isAfterHandOver ? 2 : 1);
  return Math.min(ticks, fairnessTimeoutTicks);
}

/** Of the uncommitted commands that this node knew before the tick `lateBefore`, the first in the log and the oldest in the pool. */
function lateCommands(state: State, suspicion: Suspicion, lateBefore: number): Row[] {
  if (suspicion.metTick >= lateBefore) return [];
  for (const { end, since } of suspicion.appended)
    if (since < lateBefore) suspicion.lateIndex = Math.max(suspicion.lateIndex, end) as LogIndex;
  suspicion.appended = suspicion.appended.filter(({ since }) => since >= lateBefore);
  const first = (commitIndexOf(state) + 1) as LogIndex;
  const head = (): Row[] => slice(state.tail, first, first).map(({ entries }) => ({ entries, row: 0 }));
  const rows = first <= suspicion.lateIndex ? head() : [];
  const oldest = oldestOfAll(state.pool);
  if (oldest === undefined || oldest.since >= lateBefore) return rows;
  if (!followsUncommitted(state.pool, oldest)) return [...rows, oldest];
  // It waits for the log. Shown alone, it could overtake its client's earlier commands.
  return head();
}

/** A command of this size counts twice towards the pause between two late commands that are shown. */
const shownBytes = 4096;

/**
 * Relays late commands to all validators, so that they see for themselves. Each node does this, so the pause grows with the square of
 * their number: in an overloaded cluster, commands are always late.
 */
function showLate(state: State, suspicion: Suspicion, rows: readonly Row[]): Effect[] {
  const { config, validators, tick } = state;
  if (rows.length === 0 || tick < suspicion.showsFromTick) return [];
  const names = rows.map(({ entries, row }) => `${entries.clients[row]}/${entries.requests[row]}`).join();
  if (names === suspicion.shown) return [];
  suspicion.shown = names;
  const size = 1 + Math.floor(rows.reduce((sum, row) => sum + bytesOf(row), 0) / shownBytes);
  suspicion.showsFromTick = tick + latePart * config.electionTimeoutTicksMin * size * (validators.length / 4) ** 2;
  const to = validators.filter((node) => node !== config.self);
  return [{ kind: "send", message: { kind: "relay", to, entries: gather(rows, config.allocate) } }];
}
