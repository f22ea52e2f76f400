/**
 * Pings tell a validator without a leader two things: whether a peer is in a later term, and whether its own links reach a quorum.
 * This file has the rules for sending and forgetting them. Source: docs/internals/elections.md, The ping.
 */
import type { NodeId, Ping, Term, TermProof } from "../../wire/types.ts";
import type { Effect } from "../protocol.ts";
import { leaderOf, type State } from "../state.ts";
import { hasAskedRecently, isRecent, pingTicks, scaled, seesProgress, turnTicks } from "./timers.ts";

type Claims = Pick<Ping, "seeking" | "hears" | "hub">;

/** What this node knows about its link to one peer. */
export type Contact = {
  /** The peer's newest ping, while it counts. */
  heard?: (Claims & { readonly term: Term; readonly tick: number }) | undefined;
  /** This node's newest ping to the peer. */
  sent?: Claims & { readonly tick: number };
  /** When the peer's newest TO came, for whichever term. */
  timeoutTick?: number;
  /** When the peer's connection closed, unless it has greeted since. */
  closedTick?: number;
};

export function contactOf({ contacts }: State, node: NodeId): Contact {
  const contact = contacts.get(node) ?? {};
  contacts.set(node, contact);
  return contact;
}

function isConnected({ greetings }: State, node: NodeId): boolean {
  return greetings.get(node) !== undefined;
}

/** Messages that were still being verified when their connection closed say nothing about the link. */
function isClosed({ tick, config }: State, { closedTick }: Contact): boolean {
  return closedTick !== undefined && tick - closedTick < config.electionTimeoutTicksMin;
}

export function isSeeking({ tick, seeksFromTick }: State): boolean {
  return tick >= seeksFromTick;
}

/**
 * Decides from when on this node seeks. An ordinary change of leader takes less than a turn, and should not pay for pings between
 * all pairs of nodes. A node whose leader has made no progress for a whole timeout has waited long enough.
 */
export function updateSeeking(state: State): void {
  const hasProgress = seesProgress(state);
  const isStalled = !hasProgress && leaderOf(state) !== undefined;
  const fromTick = Math.min(state.seeksFromTick, state.tick + (isStalled ? 0 : turnTicks(state)));
  state.seeksFromTick = hasProgress && !hasAskedRecently(state) ? Number.POSITIVE_INFINITY : fromTick;
}

/**
 * True if the link to a peer seems to work in both directions. A TO shows only one direction, so it counts only until this node
 * seeks.
 */
function isLinked(state: State, { heard, timeoutTick }: Contact): boolean {
  if (heard !== undefined) return heard.hears;
  return !isSeeking(state) && timeoutTick !== undefined && isRecent(state, timeoutTick);
}

/** True if messages of this peer arrive. */
export function hears(state: State, node: NodeId): boolean {
  const contact = state.contacts.get(node);
  return contact !== undefined && (contact.heard !== undefined || isLinked(state, contact));
}

/**
 * Forgets old pings, and decides whether this node is a hub. When a timer fires, no ping from before the break is left. A ping's time
 * grows like the timer: links that deliver in bursts would otherwise never show a quorum at once.
 */
export function updateHub(state: State): void {
  const { contacts, tick, config } = state;
  const keptTicks = scaled(state, config.electionTimeoutTicksMin);
  let linked = 1;
  for (const [node, contact] of contacts) {
    const { heard, timeoutTick } = contact;
    if (heard !== undefined && tick - heard.tick >= keptTicks) contact.heard = undefined;
    if (isLinked(state, contact)) linked++;
    const hasRecentTimeout = timeoutTick !== undefined && isRecent(state, timeoutTick);
    if (contact.heard === undefined && !hasRecentTimeout && !isClosed(state, contact) && !isSeeking(state))
      contacts.delete(node);
  }
  state.hubTick = linked >= state.quorum ? (state.hubTick ?? tick) : undefined;
}

/** True while this node sends pings, or soon will. */
export function mayPing({ seeksFromTick, contacts }: State): boolean {
  return Number.isFinite(seeksFromTick) || contacts.values().some(({ heard }) => heard?.seeking === true);
}

/**
 * A seeking node pings all validators, and any other node pings those that are seeking. Only good news is sent early, so a liar that
 * changes its claims all the time cannot make this node flood the others.
 */
export function pingIfDue(state: State): Effect[] {
  if (!mayPing(state)) return [];
  const effects: Effect[] = [];
  for (const node of connectedPeers(state)) {
    if (!isSeeking(state) && state.contacts.get(node)?.heard?.seeking !== true) continue;
    const contact = contactOf(state, node);
    const { sent } = contact;
    const claims = claimsFor(state, node);
    const isNews = sent === undefined || (claims.hears && !sent.hears) || (claims.hub && !sent.hub);
    if (!isNews && state.tick - sent.tick < pingTicks(state)) continue;
    contact.sent = { ...claims, tick: state.tick };
    effects.push(ping(state, node, claims));
  }
  return effects;
}

/** Keeps a peer's ping. Pings have no nonce, but a term never falls: an earlier term than before marks a delayed or replayed one. */
export function recordPing(state: State, { node, term, seeking, hears, hub }: Ping): void {
  const contact = contactOf(state, node);
  if (isClosed(state, contact)) return;
  if (term >= (contact.heard?.term ?? 0)) contact.heard = { term, seeking, hears, hub, tick: state.tick };
}

export function recordTimeout(state: State, node: NodeId): void {
  const contact = contactOf(state, node);
  if (!isClosed(state, contact)) contact.timeoutTick = state.tick;
}

/**
 * Answers a ping from an earlier term with the proof of this one. Pings that answer nothing carry no proof: when all nodes enter a
 * term together, each would have to verify a quorum's signatures for every peer.
 */
export function showTerm(state: State, node: NodeId): Effect[] {
  return isConnected(state, node) ? [ping(state, node, claimsFor(state, node), state.termProof)] : [];
}

/** The last pings of a leader that stops. Its TO follows, and must not make anyone count on its vote. */
export function lastPings(state: State): Effect[] {
  return connectedPeers(state).map((node) => ping(state, node, { seeking: false, hears: false, hub: false }));
}

function connectedPeers(state: State): NodeId[] {
  return state.validators.filter((node) => node !== state.config.self && isConnected(state, node));
}

function claimsFor(state: State, node: NodeId): Claims {
  const hears = state.contacts.get(node)?.heard !== undefined;
  return { seeking: isSeeking(state), hears, hub: state.hubTick !== undefined };
}

function ping({ term, config }: State, to: NodeId, claims: Claims, proof?: TermProof): Effect {
  const value: Ping = { term, node: config.self, to, ...claims, proof };
  return { kind: "send", message: { kind: "body", to: [to], body: { $case: "ping", value } } };
}
