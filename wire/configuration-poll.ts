/**
 * Keeps up with the members of the cluster: asks nodes for changes of the configuration, one node at a time, and follows their proofs.
 * Anyone may send a proof, since it is checked with the configuration before it. Until enough validators have confirmed the newest one,
 * nodes are asked without a pause.
 *
 * In    connections that open and close, answers (CFG!), the time
 * Out   requests (CFG?)
 * Owns  the newest configuration that is proven
 * Rule  docs/internals/catching-up.md, Changes of the configuration
 */
import type { Hash } from "./chain.ts";
import type { ChangeChecks } from "./change-members.ts";
import type { InForce } from "./configuration.ts";
import {
  askFrom,
  conflictText,
  createProvenChanges,
  newestConfirmed,
  type Proven,
  type ProvenChanges,
  receiveProofs,
  wayTo,
} from "./proven-changes.ts";
import { faultyMax } from "./quorum.ts";
import { beginsWith, signedPrefix } from "./signed-prefix.ts";
import type { ConfigurationProof, ConfigurationResponse, LogIndex, NodeId } from "./types.ts";

/** What a node says of itself; nothing proves it. */
export type NodeReport = Pick<ConfigurationResponse, "configurationIndex" | "commitIndex" | "version" | "rules">;

type Parts = {
  /** SHA-256. */
  readonly hash: Hash;
  readonly checks: ChangeChecks;
  /** Asks a node for the configurations after the one of this index. */
  readonly ask: (node: NodeId, from: LogIndex) => void;
  /** Milliseconds until the next request, while all connected nodes have answered and there is no news. Default: `restMs`. */
  readonly calmMs?: number;
  /** A proven change, with its proof. */
  readonly onChange?: (newest: InForce, proof: ConfigurationProof) => void;
  /** f+1 validators of this configuration have confirmed it, or of a later one: it may be stored. */
  readonly onConfirmed?: (inForce: InForce) => void;
  /** Two changes of one configuration are confirmed: nothing that validators say can be believed. */
  readonly onConflict?: (reason: string) => void;
};

export type ConfigurationPoller = Parts & {
  readonly prefix: Uint8Array;
  readonly changes: ProvenChanges;
  newest: InForce;
  confirmed: Proven;
  readonly reports: Map<NodeId, NodeReport>;
  readonly connected: Set<NodeId>;
  /** Those that have answered on their present connection. */
  readonly answered: Set<NodeId>;
  /** When each node was last asked. */
  readonly askedAt: Map<NodeId, number>;
  /** When each node was last asked again although its answer had proved nothing new. */
  readonly repeatedAt: Map<NodeId, number>;
  /** The node whose answer is due. */
  waitingFor: NodeId | undefined;
  /** No node is asked before this time. */
  restsUntil: number;
  /** Proofs and answers that were refused, by reason. */
  readonly refused: Map<string, number>;
};

/** Milliseconds until another node is asked: after an answer without news, and without an answer. */
const restMs = 1000;
/** The same once f+1 validators have answered. */
const othersMs = 60_000;
/** Milliseconds until the same node is asked again. */
const againMs = 10_000;

/** Begins with a configuration that the caller trusts: that of the genesis, or a stored one. */
export function createPoller(parts: Parts, newest: InForce): ConfigurationPoller {
  const changes = createProvenChanges(parts.hash, parts.checks, newest);
  return {
    ...parts,
    prefix: signedPrefix("configurationResponse", parts.checks.cluster),
    changes,
    newest,
    confirmed: changes.trusted,
    reports: new Map(),
    connected: new Set(),
    answered: new Set(),
    askedAt: new Map(),
    repeatedAt: new Map(),
    waitingFor: undefined,
    restsUntil: 0,
    refused: new Map(),
  };
}

export function addNode(poller: ConfigurationPoller, node: NodeId, now: number): void {
  poller.connected.add(node);
  poller.restsUntil = Math.min(poller.restsUntil, now + restMs);
  askNext(poller, now);
}

export function removeNode(poller: ConfigurationPoller, node: NodeId, now: number): void {
  poller.connected.delete(node);
  // Another node has to send the changes in its place.
  if (poller.answered.delete(node)) poller.restsUntil = Math.min(poller.restsUntil, now + restMs);
  if (poller.waitingFor !== node) return;
  poller.waitingFor = undefined;
  poller.restsUntil = now;
}

/** The node's last answer may be old, so a caller that polls asks it again at once. */
export function forgetReport({ answered, reports, askedAt }: ConfigurationPoller, node: NodeId): void {
  answered.delete(node);
  reports.delete(node);
  askedAt.delete(node);
}

/** To be called now and then, and with `isUrgent` when nodes do not answer as they should: they may be members no longer. */
export function askNext(poller: ConfigurationPoller, now: number, isUrgent = false): void {
  const { connected, askedAt, restsUntil } = poller;
  if (now < restsUntil && !isUrgent) return;
  const isOpen = (node: NodeId) =>
    now - (askedAt.get(node) ?? Number.NEGATIVE_INFINITY) >= (isUrgent ? restMs : againMs);
  const [node] = [...connected].filter(isOpen).sort((a, b) => (askedAt.get(a) ?? 0) - (askedAt.get(b) ?? 0));
  if (node === undefined) return;
  askNode(poller, node, now);
  poller.restsUntil = now + pauseOf(poller);
}

export function askNode(
  poller: ConfigurationPoller,
  node: NodeId,
  now: number,
  from: LogIndex = askFrom(poller.changes),
): void {
  poller.askedAt.set(node, now);
  poller.waitingFor = node;
  poller.restsUntil = now + restMs;
  poller.ask(node, from);
}

/** Asks each connected node, unless it was asked within `withinMs`. */
export function askEach(poller: ConfigurationPoller, withinMs: number, now: number): void {
  for (const node of poller.connected) {
    if (now - (poller.askedAt.get(node) ?? Number.NEGATIVE_INFINITY) >= withinMs) askNode(poller, node, now);
  }
}

/** Returns whether the frame is an answer about the configuration, valid or not. */
export function receiveConfiguration(
  poller: ConfigurationPoller,
  from: NodeId,
  frame: Uint8Array,
  now: number,
): boolean {
  if (!beginsWith(frame, poller.prefix)) return false;
  const { changes } = poller;
  const before = changes.newest;
  const known = changes.all.size;
  const answer = changes.conflict === undefined ? receiveProofs(changes, from, frame) : undefined;
  if (answer === undefined) return true;
  if (changes.conflict !== undefined) {
    poller.onConflict?.(conflictText(changes.conflict));
    return true;
  }
  adopt(poller, before);
  const { report, flaw, askAgainFrom } = answer;
  const wasAsked = poller.waitingFor === from;
  const isFirst = poller.askedAt.has(from) && !poller.answered.has(from);
  if (flaw !== undefined) count(poller, flaw);
  if (report === undefined) count(poller, "answer without a member's signature");
  else {
    poller.reports.set(from, report);
    if (poller.connected.has(from)) poller.answered.add(from);
    if (wasAsked) poller.waitingFor = undefined;
  }
  if (askAgainFrom !== undefined && (changes.all.size > known || mayRepeat(poller, from, now)))
    askNode(poller, from, now, askAgainFrom);
  else if (poller.confirmed !== changes.newest) {
    poller.restsUntil = now;
    askNext(poller, now);
  } else if ((wasAsked || isFirst) && report !== undefined) {
    // The pause counts from the newest request, so no node can prolong it by answering again.
    poller.restsUntil = Math.max(...poller.askedAt.values()) + pauseOf(poller);
  }
  return true;
}

/** The time from one request to the next. It depends on who has answered, not on how soon: slow nodes must not get more requests. */
function pauseOf(poller: ConfigurationPoller): number {
  const { calmMs, answered, connected, confirmed, changes } = poller;
  if (calmMs === undefined || confirmed !== changes.newest) return restMs;
  if (answered.size === connected.size) return calmMs;
  return hasEnoughAnswers(poller) ? Math.min(calmMs, othersMs) : restMs;
}

/**
 * A node that has answered sends later changes unasked, and one of f+1 validators is honest. But a new change of the members may be
 * forged with stolen keys, which only the other nodes can show. Entry 1 of a new cluster only sets its rules.
 */
function hasEnoughAnswers({ answered, newest, changes }: ConfigurationPoller): boolean {
  const { validators, index } = newest.configuration;
  if (changes.newest !== changes.trusted && index > 1) return false;
  return validators.filter(({ id }) => answered.has(id as NodeId)).length > faultyMax(validators.length);
}

/** A node that answers each request with a false proof gets one more request in each pause, not one for each answer. */
function mayRepeat({ repeatedAt }: ConfigurationPoller, node: NodeId, now: number): boolean {
  if (now - (repeatedAt.get(node) ?? Number.NEGATIVE_INFINITY) < restMs) return false;
  repeatedAt.set(node, now);
  return true;
}

function adopt(poller: ConfigurationPoller, before: Proven): void {
  const { changes, confirmed } = poller;
  for (const { inForce, proof } of wayTo(changes.newest, before)) {
    poller.newest = inForce;
    if (proof !== undefined) poller.onChange?.(inForce, proof);
  }
  poller.newest = changes.newest.inForce;
  poller.confirmed = newestConfirmed(changes);
  for (const { inForce } of wayTo(poller.confirmed, confirmed)) poller.onConfirmed?.(inForce);
}

function count({ refused }: ConfigurationPoller, reason: string): void {
  refused.set(reason, (refused.get(reason) ?? 0) + 1);
}
