/**
 * Holds a leader to the rules of batching: little work at a time, each entry once, and a turn for every client. One AE
 * proves no fault, since estimates differ and messages get lost. So a follower adds up the time in which any rule is
 * broken, and gives up a leader that keeps breaking them.
 * Source: docs/internals/batching.md, Bounds that followers enforce.
 */
import { gather, lastOf, type Segment } from "../../wire/entries.ts";
import type { LogIndex } from "../../wire/types.ts";
import type { Effect } from "../protocol.ts";
import type { Follower, State } from "../state.ts";
import { giveUpTerm } from "../timeouts.ts";
import { applierIsBehind } from "./backlog.ts";
import { clientOf, type Waiting } from "./command-pool.ts";
import { overloadWorkMin, turnCostMax } from "./limits.ts";
import { avoidableWorkIn, workIn } from "./log-work.ts";

/** The turns that clients got while one client's commands were late. */
type Race = {
  ownTurns: number;
  /** The number of batches with commands of each other client, and the highest of these. */
  readonly rivals: Map<number, number>;
  rivalTurns: number;
  /** The last command that was sent to all validators. */
  shown: Waiting | undefined;
};

/** A follower's record of its leader. */
export type Conduct = {
  /** Time in which a rule was broken, less a part of the time in which none was. */
  breachTicks: number;
  /** The end of the last AE that left too much work uncommitted. */
  overloadIndex: number;
  /** Until this tick, the last AE that repeated entries counts. */
  repeatsUntil: number;
  /** By late client. */
  readonly races: Map<number, Race>;
};

/** Late clients that are watched at a time: each costs a step for every client in every batch. */
const racesMax = 16;
/** Batches beyond its window that a leader may cut while it receives and verifies a relayed command. */
const batchesAllowed = 8;
/** A tick without a breach cancels this part of one with a breach. */
const forgivenPart = 1 / 4;
/** A leader is given up after so many of the longest election timeouts. */
const timeoutsAllowed = 1.5;

/** Records an AE that followed `prevIndex`, and of which `appended` was new. To be called before `agreedIndex` moves. */
export function recordAppend(state: State, role: Follower, prevIndex: LogIndex, appended: Segment): void {
  const { pool, tail, tick, config } = state;
  const { conduct } = role;
  if (prevIndex < role.agreedIndex) conduct.repeatsUntil = tick + config.electionTimeoutTicksMin;
  // The leader has not chosen the entries up to its lock point.
  const chosen = tail.segments.filter((segment) => lastOf(segment) > (role.lock?.index ?? 0));
  if (avoidableWorkIn(pool, chosen) > overloadWorkMin) conduct.overloadIndex = lastOf(appended);
  const { byClient } = workIn(pool, appended.entries);
  for (const [late, race] of conduct.races) {
    for (const client of byClient.keys()) if (client !== late) addRivalTurn(race, client);
    const work = byClient.get(late);
    // Turns that it got long ago are no excuse for leaving it out now.
    if (work !== undefined) race.ownTurns = Math.min(race.ownTurns, race.rivalTurns) + turnsFor(state, late, work);
  }
}

function addRivalTurn(race: Race, client: number): void {
  const turns = (race.rivals.get(client) ?? 0) + 1;
  race.rivals.set(client, turns);
  race.rivalTurns = Math.max(race.rivalTurns, turns);
}

/** Expensive commands use up later turns of their client (turns.ts). */
function turnsFor({ pool }: State, client: number, work: number): number {
  return 1 + (work * clientOf(pool, client).pace) / turnCostMax;
}

/** Judges the leader for one tick, and for the `missed` ones before it: a breach may be what keeps this node busy. */
export function watchConduct(state: State, missed: number): Effect[] {
  const { role, config, term } = state;
  if (role.kind !== "follower" || role.leader === undefined) return [];
  const { conduct } = role;
  updateRaces(state, conduct);
  const breach = breachOf(state, conduct);
  const passed = 1 + Math.min(missed, config.electionTimeoutTicksMin / 2);
  conduct.breachTicks = Math.max(0, conduct.breachTicks + passed * (breach === undefined ? -forgivenPart : 1));
  if (breach === undefined) return [];
  if (conduct.breachTicks < timeoutsAllowed * config.electionTimeoutTicksMax) return showOvertaken(state, conduct);
  // The request is repeated while the breach lasts.
  conduct.breachTicks -= config.electionTimeoutTicksMin;
  const text = `the leader of term ${term} ${breach}: asking for the next one`;
  return [{ kind: "note", level: "warn", text }, ...giveUpTerm(state)];
}

/**
 * Commands that the link's window held back reach the leader in bursts, a round trip apart, and no leader can give their client a turn in
 * between. So they are late only after the time that a whole window may take.
 */
function isLate({ oldest, tick, config }: State, client: number): boolean {
  const waiting = oldest.get(client)?.waiting;
  if (waiting?.relayedTick === undefined) return false;
  const wasHeld = waiting.relayedTick > waiting.since;
  return tick - waiting.relayedTick > (wasHeld ? config.electionTimeoutTicksMin / 2 : config.heartbeatTicks);
}

function updateRaces(state: State, { races }: Conduct): void {
  const { oldest } = state;
  for (const client of races.keys()) if (!isLate(state, client)) races.delete(client);
  for (const [client, { waiting }] of oldest) {
    if (races.size === racesMax) return;
    if (races.has(client) || !isLate(state, client)) continue;
    // The client may still owe turns for a command like this one.
    const ownTurns = turnsFor(state, client, waiting.work);
    races.set(client, { ownTurns, rivals: new Map(), rivalTurns: 0, shown: undefined });
  }
}

function breachOf(state: State, { overloadIndex, repeatsUntil, races }: Conduct): string | undefined {
  const { backlog, tail } = state;
  const isBeingApplied = applierIsBehind(backlog) && backlog.committed.some(({ first }) => first <= overloadIndex);
  if (overloadIndex > tail.base || isBeingApplied) return "orders too much work at a time";
  if (state.tick < repeatsUntil) return "sends the same entries again and again";
  for (const race of races.values()) if (isOvertaken(state, race)) return "does not give every client its turn";
  return undefined;
}

function isOvertaken({ config }: State, { rivalTurns, ownTurns }: Race): boolean {
  return rivalTurns - ownTurns > config.windowBatches + batchesAllowed;
}

/** Sends overtaken commands to all validators: the leader may have lost them, and the others have to see for themselves. */
function showOvertaken(state: State, { races }: Conduct): Effect[] {
  const { oldest, validators, config } = state;
  const rows: Waiting[] = [];
  for (const [client, race] of races) {
    const waiting = oldest.get(client)?.waiting;
    if (waiting === undefined || waiting === race.shown || !isOvertaken(state, race)) continue;
    race.shown = waiting;
    rows.push(waiting);
  }
  if (rows.length === 0) return [];
  const to = validators.filter((node) => node !== config.self);
  return [{ kind: "send", message: { kind: "relay", to, entries: gather(rows, config.allocate) } }];
}
