/**
 * Holds back verified commands that may read `now` while the agreed time is old, as after an outage. The validators' fresh reports then
 * get into the log first.
 *
 * In    verified commands; `time` from the applier's statements
 * Out   `commands` to consensus; `timeWanted` to applier while commands are held
 * Owns  the held commands. They keep their room at consensus, which bounds them
 * Rule  docs/decisions/0013-agreed-time.md
 */
import { roomOf } from "../../consensus/pacing/command-cost.ts";
import { changersFrom } from "../../wire/commanders.ts";
import { commandAt, type Entries, gather, payloadAt, type Row } from "../../wire/entries.ts";
import type { ClientId } from "../../wire/types.ts";
import { type Post, tally } from "../mailbox.ts";
import { returnRoom } from "./command-lane.ts";
import type { State } from "./receiver-state.ts";

export type TimeNews = {
  readonly kind: "time";
  /** The agreed time is fresh until this node's clock shows this. */
  readonly freshUntil: number;
  /** True if a published module reads the time. */
  readonly isAsked: boolean;
};

export type TimeGate = {
  news: TimeNews;
  held: Entries[];
  /** The held requests of each client. */
  requests: Map<number, Set<number>>;
};

/** It is closed until the applier has said how old the time is. */
export function createTimeGate(): TimeGate {
  return { news: { kind: "time", freshUntil: 0, isAsked: true }, held: [], requests: new Map() };
}

/** Returns the mail for the commands that may pass now, and holds the others. */
export function passTimeGate(state: State, entries: Entries): Post[] {
  const { timeGate: gate } = state;
  if (gate.held.length === 0 && isOpen(state)) return [toConsensus(entries)];
  const wasEmpty = gate.held.length === 0;
  const passing: Row[] = [];
  const waiting: Row[] = [];
  for (let row = 0; row < entries.count; row++) {
    const [client, request] = [entries.clients[row] ?? 0, entries.requests[row] ?? 0];
    // A client's later commands wait too, so that they keep their order.
    const known = gate.requests.get(client);
    if (known === undefined && !mayReadTime(state, entries, row)) passing.push({ entries, row });
    else if (known?.has(request)) giveRoom(state, { entries, row });
    else {
      gate.requests.set(client, (known ?? new Set<number>()).add(request));
      waiting.push({ entries, row });
    }
  }
  if (passing.length === entries.count) return [toConsensus(entries)];
  if (waiting.length > 0) gate.held.push(copyOf(waiting));
  const posts = passing.length > 0 ? [toConsensus(copyOf(passing))] : [];
  if (!wasEmpty) return posts;
  tally(state.counters, "waits for the time");
  return [...posts, { to: "applier", mail: { kind: "timeWanted" } }];
}

/** Releases the commands that may pass after this news. */
export function receiveTime(state: State, news: TimeNews): Post[] {
  const { held } = state.timeGate;
  state.timeGate = { ...createTimeGate(), news };
  return held.flatMap((entries) => passTimeGate(state, entries));
}

/** For a change of the configuration, which may revoke the keys of held commands. Their clients send them again. */
export function dropHeld(state: State): void {
  const { held, news } = state.timeGate;
  state.timeGate = { ...createTimeGate(), news };
  for (const entries of held) for (let row = 0; row < entries.count; row++) giveRoom(state, { entries, row });
}

/** A standby relays its commands to a validator, whose gate decides. */
function isOpen({ io, members, config, timeGate }: State): boolean {
  if (io.clock === undefined || members.configuration.rules < 4 || !members.validators.has(config.self)) return true;
  return io.clock() < timeGate.news.freshUntil;
}

function mayReadTime({ io, timeGate }: State, entries: Entries, row: number): boolean {
  if ((entries.clients[row] ?? 0) >= changersFrom) return false;
  return io.mayReadTime?.(payloadAt(entries, row), timeGate.news.isAsked) ?? true;
}

function giveRoom({ lanes: { commands } }: State, { entries, row }: Row): void {
  const work = commands.workOf(entries.data, entries.payloadStarts[row] ?? 0, entries.payloadEnds[row] ?? 0);
  returnRoom(commands, [[(entries.clients[row] ?? 0) as ClientId, roomOf(commandAt(entries, row).length, work)]]);
}

function copyOf(rows: readonly Row[]): Entries {
  return gather(rows, (bytes) => new Uint8Array(bytes));
}

function toConsensus(entries: Entries): Post {
  return { to: "consensus", mail: { kind: "commands", entries } };
}
