/**
 * A replica's conversation with nodes at their addresses for clients: it follows the proofs of the members, and runs the learner with
 * the nodes that these name. It also refuses a log that was signed with the old keys of former validators.
 *
 * Source: docs/internals/catching-up.md, Learners.
 */
import { type CommandReader, createCommandReader } from "../../wire/command-reader.ts";
import { type InForce, whyUnchangeable } from "../../wire/configuration.ts";
import {
  askNode,
  type ConfigurationPoller,
  createPoller,
  receiveConfiguration,
  removeNode,
} from "../../wire/configuration-poll.ts";
import { addCommitted, conflictText, successorOf } from "../../wire/proven-changes.ts";
import { faultyMax } from "../../wire/quorum.ts";
import { type Body, type Certificate, type LogIndex, type NodeId, sameBytes } from "../../wire/types.ts";
import { bytesOf } from "../tail.ts";
import { lastEntry } from "./last-entry.ts";
import { createLearner, knownCommitIndex, type Learner, type LearnerEvent, learn, setSources } from "./learner.ts";
import { budgetMsPerByte, budgetMsPerEntry, logBudgetMs, membersMs, scaled, urgentReportMs } from "./limits.ts";
import { logSources } from "./log-sources.ts";
import { reportedCommitIndex } from "./node-reports.ts";
import type { Config, Effect, Position } from "./protocol.ts";
import { readAnswer } from "./read-answer.ts";

export type Session = {
  readonly config: Config;
  /** The effects of the event that is being handled. */
  readonly effects: Effect[];
  readonly reader: CommandReader;
  readonly members: ConfigurationPoller;
  readonly learner: Learner;
  readonly begunAt: number;
  now: number;
  /** The configurations whose nodes are dialed. */
  dialed: { readonly newest: InForce; readonly reached: InForce } | undefined;
  /** True once any node could be reached. */
  hasReached: boolean;
  /** More than f validators lie: nothing more is followed. */
  isHalted: boolean;
  /** How much longer the log may take before a snapshot is the faster way. */
  budgetMs: number;
  /** How long the learner has waited since its last entry. */
  stalledMs: number;
};

export function openSession(config: Config, position: Position, now: number, effects: Effect[]): Session {
  const { hash, checks, client, bounds, timeoutScale } = config;
  const { committed: from, inForce } = position;
  const ask = (node: NodeId, fromIndex: LogIndex): void =>
    send(session, node, { $case: "configurationRequest", value: { client, node, fromIndex } });
  const session: Session = {
    config,
    effects,
    reader: createCommandReader(checks.cluster),
    members: createPoller({ hash, checks, ask }, inForce),
    learner: createLearner({ nodes: [], hash, verify: checks.verify, from, inForce, bounds, timeoutScale }),
    begunAt: now,
    now,
    dialed: undefined,
    hasReached: false,
    isHalted: false,
    budgetMs: scaled(config, logBudgetMs),
    stalledMs: 0,
  };
  followMembers(session);
  return session;
}

export function send({ effects }: Session, node: NodeId, body: Body): void {
  effects.push({ kind: "ask", node, body });
}

/** The newest configuration that is proven; the log may be behind it. */
export function newestOf({ members }: Session): InForce {
  return members.changes.newest.inForce;
}

/** A genesis of version 0.1 may have ids with which its cluster cannot change. */
export function canChange(session: Session): boolean {
  return whyUnchangeable(newestOf(session).configuration) === undefined;
}

/** True once the nodes have had their time to show later members. Until then, former validators could pass for present ones. */
export function knowsMembers({ now, begunAt, learner, members, config }: Session): boolean {
  return (
    now >= begunAt + scaled(config, membersMs) || learner.sources.keys().every((node) => members.reports.has(node))
  );
}

/** The commit index that an honest validator has reached. Undefined while the answers of liars could make it too low. */
export function knownIndexOf(session: Session): LogIndex | undefined {
  const { validators } = newestOf(session).configuration;
  const answered = validators.filter(({ id }) => session.members.reports.has(id as NodeId));
  const isSure = answered.length > 2 * faultyMax(validators.length) || knowsMembers(session);
  return isSure ? knownCommitIndex(session.learner) : undefined;
}

/** Asks each node for the members and its commit index when that is due. */
export function pollMembers(session: Session, isUrgent: boolean): void {
  const { members, now, config } = session;
  if (!canChange(session)) return;
  for (const node of members.connected) {
    const everyMs = isUrgent || !members.reports.has(node) ? urgentReportMs : config.reportMs;
    if (now - (members.askedAt.get(node) ?? Number.NEGATIVE_INFINITY) >= everyMs) askNode(members, node, now);
  }
}

export function onOpened(session: Session, node: NodeId): void {
  session.hasReached = true;
  session.members.connected.add(node);
  pollMembers(session, false);
}

export function onClosed(session: Session, node: NodeId): void {
  removeNode(session.members, node, session.now);
  runLearner(session, { kind: "failed", node });
}

/** Handles an answer about the members or the log. */
export function onFrame(session: Session, node: NodeId, received: Uint8Array): void {
  const { config, members, learner, reader, now } = session;
  if (receiveConfiguration(members, node, received, now)) {
    followMembers(session);
    const index = reportedCommitIndex(members.reports, newestOf(session));
    if (index !== undefined) runLearner(session, { kind: "known", index });
    return;
  }
  // Entries that were not requested are not even hashed.
  if (learner.sources.get(node)?.asked === undefined) return;
  const frame = config.allocate?.(received.length) ?? received;
  if (frame !== received) frame.set(received);
  const answer = readAnswer(config.hash, frame, node, config.checks.cluster, reader);
  if (!answer.ok) runLearner(session, { kind: "lied", node, reason: answer.reason });
  else if (isForeign(session, answer.value.header.commit))
    runLearner(session, { kind: "lied", node, reason: "entries of another log" });
  else runLearner(session, { kind: "answer", node, ...answer.value });
}

/** Whether this certificate is for entries that the present validators do not have. */
function isForeign({ members, learner }: Session, commit: Certificate | undefined): boolean {
  const next = successorOf(members.changes, learner.inForce);
  if (commit === undefined || next === undefined || next === "other") return false;
  const { index, hash } = next.origin;
  return commit.index > index || (commit.index === index && !sameBytes(commit.hash, hash));
}

export function runLearner(session: Session, event: LearnerEvent): void {
  const { learner, members, effects, config } = session;
  if (session.isHalted) return;
  const { index, hash, inForce } = learner;
  learner.now = session.now;
  for (const effect of learn(learner, event)) {
    switch (effect.kind) {
      case "ask": {
        const { node, fromIndex, wait } = effect;
        const value = { client: config.client, node, fromIndex, wait };
        if (members.connected.has(node)) send(session, node, { $case: "logRequest", value });
        else runLearner(session, { kind: "failed", node });
        break;
      }
      case "committed": {
        const earnedMs = (learner.index - index) * budgetMsPerEntry + bytesOf(effect.segments) * budgetMsPerByte;
        session.budgetMs = Math.min(scaled(config, logBudgetMs), session.budgetMs + scaled(config, earnedMs));
        session.stalledMs = 0;
        if (learner.inForce !== inForce) addCommitted(members.changes, inForce, lastEntry(effect, hash));
        effects.push(effect);
        break;
      }
      case "configured":
        effects.push(effect);
        followMembers(session);
        break;
      case "lied":
        effects.push({ kind: "note", level: "warn", text: `node ${effect.node} sent ${effect.reason}` });
    }
  }
}

/**
 * Connects to the members of the newest configuration, and stays connected to those of the one that the log has reached. Halts if
 * present validators have another log.
 */
function followMembers(session: Session): void {
  const { members, learner, dialed, config, effects } = session;
  const [newest, reached] = [newestOf(session), learner.inForce];
  const { conflict } = members.changes;
  if (conflict !== undefined || successorOf(members.changes, reached) === "other") {
    const stolen = `the log up to entry ${reached.origin.index} came from old validators, and present ones have another: their old keys may be stolen`;
    session.isHalted = true;
    effects.push({ kind: "halt", reason: conflict === undefined ? stolen : conflictText(conflict) });
    return;
  }
  if (newest === dialed?.newest && reached === dialed.reached) return;
  session.dialed = { newest, reached };
  const sources = logSources(newest.configuration, reached.configuration, config.peers);
  const nodes = [...sources].filter((node) => node !== config.self);
  effects.push({ kind: "connect", nodes, configurations: [newest.configuration, reached.configuration] });
  setSources(learner, nodes);
}
