/**
 * Learner: follows the committed log without a vote. Gateways, standbys and read replicas use it.
 *
 * In    answers of nodes, failures, time, the nodes that can be asked, and whether its caller has room for more
 * Out   requests to one node after the other, committed entries, changes of the configuration, nodes that lied
 * Rule  docs/internals/catching-up.md: an answer counts if it continues the chain and ends in a certificate
 *
 * Each certificate is checked with the configuration in force, so a change is the last entry that it covers. No node is trusted, and
 * none is waited for: all sources get equal shares of the learner's time, and one that takes longer than its turn is overtaken.
 */

import { flawOfCertificate } from "../../wire/certificate-flaw.ts";
import { chained, type Hash } from "../../wire/chain.ts";
import type { InForce } from "../../wire/configuration.ts";
import { type Entries, lastOf, type Segment } from "../../wire/entries.ts";
import { faultyMax } from "../../wire/quorum.ts";
import type { Certificate, Digest, LogIndex, LogResponse, NodeId, VerifySignature } from "../../wire/types.ts";
import type { Bounds } from "../bounds.ts";
import { configuredBy, isChange } from "../committed-change.ts";
import { bytesOf } from "../tail.ts";
import { collect } from "./gather.ts";
import { allPartsBytesMax, answerMs, answerMsMax, idleMs, newsMs, scaled, turnMs } from "./limits.ts";
import { type Failure, nextSource, pause, type Request, type Source, type Sources, sourcesOf } from "./log-sources.ts";

export type LearnerConfig = {
  readonly timeoutScale?: number | undefined;
  /** The nodes that can be asked at first. */
  readonly nodes: readonly NodeId[];
  /** SHA-256. */
  readonly hash: Hash;
  readonly verify: VerifySignature;
  /** The last entry that the caller has; index 0 and the cluster id at first. */
  readonly from: { readonly index: LogIndex; readonly hash: Digest };
  /** The configuration in force after that entry. */
  readonly inForce: InForce;
  readonly bounds?: Bounds | undefined;
};

export type LogAnswer = Omit<LogResponse, "entries">;

export type LearnerEvent =
  | { readonly kind: "answer"; readonly node: NodeId; readonly header: LogAnswer; readonly entries: Entries }
  /** The node's answer was refused before it came here. */
  | { readonly kind: "lied"; readonly node: NodeId; readonly reason: string }
  /** An honest validator has committed the log up to this index. */
  | { readonly kind: "known"; readonly index: LogIndex }
  /** The node cannot be reached, or closed the connection. */
  | { readonly kind: "failed"; readonly node: NodeId }
  /** `now` is a monotonic time in milliseconds; about ten of these events come each second. */
  | { readonly kind: "tick"; readonly now: number }
  /** Somebody waits for the next entries: the pause after the last answer ends. */
  | { readonly kind: "hurry" }
  /** Whether the caller has room for more entries; at first it has. */
  | { readonly kind: "room"; readonly hasRoom: boolean };

export type LearnerEffect =
  /** `wait`: how many milliseconds the node may wait for new entries before it answers. */
  | { readonly kind: "ask"; readonly node: NodeId; readonly fromIndex: LogIndex; readonly wait: number }
  /** Entries that follow those before; `certificate` is for the last one. */
  | { readonly kind: "committed"; readonly segments: readonly Segment[]; readonly certificate: Certificate }
  /** The last of these entries has changed the configuration. */
  | { readonly kind: "configured"; readonly inForce: InForce }
  | { readonly kind: "lied"; readonly node: NodeId; readonly reason: string };

export type Learner = {
  readonly config: LearnerConfig;
  sources: Sources;
  inForce: InForce;
  index: LogIndex;
  hash: Digest;
  now: number;
  hasRoom: boolean;
  /** The highest index that the caller has shown to be committed. */
  known: LogIndex | undefined;
  /** No request before this time. */
  askAt: number;
  /** Requests in a row without any answer: the network may be slow. */
  silences: number;
};

export function createLearner(config: LearnerConfig): Learner {
  const { nodes, from, inForce } = config;
  return {
    config,
    sources: sourcesOf(nodes, new Map()),
    inForce,
    index: from.index,
    hash: from.hash,
    now: 0,
    hasRoom: true,
    known: undefined,
    askAt: 0,
    silences: 0,
  };
}

/** These nodes can be asked from now on. */
export function setSources(learner: Learner, nodes: readonly NodeId[]): void {
  learner.sources = sourcesOf(nodes, learner.sources);
}

export function learn(learner: Learner, event: LearnerEvent): LearnerEffect[] {
  switch (event.kind) {
    case "answer":
      return [...onAnswer(learner, event.node, event.header, event.entries), ...askIfDue(learner)];
    case "lied":
      pauseSource(learner, event.node, "lied");
      return [event, ...askIfDue(learner)];
    case "failed":
      pauseSource(learner, event.node, "failed");
      break;
    case "known":
      learner.known = Math.max(learner.known ?? 0, event.index) as LogIndex;
      break;
    case "tick":
      learner.now = event.now;
      endSilences(learner);
      break;
    case "hurry":
      learner.askAt = 0;
      break;
    case "room":
      learner.hasRoom = event.hasRoom;
      break;
  }
  return askIfDue(learner);
}

/** The commit index that an honest validator has reached; undefined before f+1 of them have answered. */
export function knownCommitIndex(learner: Learner): LogIndex | undefined {
  const { known, index } = learner;
  const claimed = vouchedFor(learner, ({ commitIndex }) => commitIndex);
  return (claimed ?? known) === undefined ? undefined : (Math.max(claimed ?? 0, known ?? 0, index) as LogIndex);
}

/** The highest value that f+1 validators reach, so that liars cannot raise it. */
function vouchedFor({ sources, inForce }: Learner, read: (source: Source) => number | undefined): number | undefined {
  const { validators } = inForce.configuration;
  const values: number[] = [];
  for (const { id } of validators) {
    const source = sources.get(id as NodeId);
    const value = source === undefined ? undefined : read(source);
    if (value !== undefined) values.push(value);
  }
  return values.sort((a, b) => b - a)[faultyMax(validators.length)];
}

export function isUpToDate(learner: Learner): boolean {
  return knownCommitIndex(learner) === learner.index;
}

function askIfDue(learner: Learner): LearnerEffect[] {
  const { sources, hasRoom, now, askAt, index, inForce } = learner;
  if (!hasRoom || now < askAt) return [];
  const mayWait = isUpToDate(learner);
  const open = [...sources.values()].flatMap(({ asked }) =>
    asked !== undefined && asked.fromIndex > index ? asked : [],
  );
  if (open.some((one) => now < one.at + (mayWait ? one.wait : 0) + one.turnMs)) return [];
  // Of f+1 validators that are sending parts, one is honest.
  if ((vouchedFor(learner, ({ parts }) => parts.length) ?? 0) > 0) return [];
  const node = nextSource(sources, now, inForce.configuration);
  const source = node === undefined ? undefined : sources.get(node);
  if (node === undefined || source === undefined) return [];
  const fromIndex = (index + 1) as LogIndex;
  const wait = mayWait ? newsMs : 0;
  // On a slow network turns are longer: otherwise all sources would send the same entries.
  const usualMs = vouchedFor(learner, (one) => one.answerMs) ?? 0;
  source.asked = { at: now, fromIndex, wait, turnMs: Math.max(turnMs, 2 * usualMs) };
  return [{ kind: "ask", node, fromIndex, wait }];
}

function endSilences(learner: Learner): void {
  const patienceMs = scaled(learner.config, Math.min(answerMs * 2 ** learner.silences, answerMsMax));
  for (const [node, { asked }] of learner.sources) {
    if (asked === undefined || learner.now < asked.at + patienceMs) continue;
    learner.silences++;
    pauseSource(learner, node, "silent");
  }
}

function pauseSource({ sources, now }: Learner, node: NodeId, why: Failure): void {
  const source = sources.get(node);
  if (source === undefined) return;
  endRequest(source, Number.POSITIVE_INFINITY);
  pause(source, now, why);
}

/** Charges the source for its time, up to a whole turn. */
function endRequest(source: Source, ms: number): void {
  source.spentMs += Math.min(Math.max(1, ms), source.asked?.turnMs ?? 0);
  source.asked = undefined;
}

function onAnswer(learner: Learner, node: NodeId, header: LogAnswer, entries: Entries): LearnerEffect[] {
  const { now } = learner;
  const source = learner.sources.get(node);
  if (source?.asked === undefined) return [];
  const { asked } = source;
  const { commit, commitIndex, prevIndex } = header;
  if (prevIndex + 1 !== asked.fromIndex) {
    // It may be the late answer to an earlier request.
    pauseSource(learner, node, "failed");
    return [];
  }
  endRequest(source, commit === undefined ? asked.turnMs : now - asked.at);
  learner.silences = 0;
  source.commitIndex = commitIndex;
  source.hasPruned = commit === undefined && commitIndex >= asked.fromIndex;
  const effects = commit === undefined ? [] : check(learner, source, header, commit, entries);
  if (typeof effects === "string") {
    pause(source, now, "lied");
    return [{ kind: "lied", node, reason: effects }];
  }
  if (commit === undefined) {
    source.parts = [];
    source.awayUntil = asked.at + (source.hasPruned ? newsMs : idleMs);
  } else {
    source.failures = 0;
    if (asked.wait === 0) source.answerMs = now - asked.at;
  }
  const isLevel = Math.max(commitIndex, knownCommitIndex(learner) ?? 0) <= learner.index;
  if (isLevel) learner.askAt = asked.at + idleMs;
  return [...effects, ...askForNextPart(node, source, asked, now)];
}

/** All parts of an answer share one turn. After it, the source goes on next to others. */
function askForNextPart(node: NodeId, source: Source, before: Request, now: number): LearnerEffect[] {
  const last = source.parts.at(-1);
  if (last === undefined) return [];
  const fromIndex = (lastOf(last) + 1) as LogIndex;
  source.asked = { at: now, fromIndex, wait: 0, turnMs: Math.max(0, before.at + before.turnMs - now) };
  return [{ kind: "ask", node, fromIndex, wait: 0 }];
}

/** Checks the entries and adopts them; returns what is wrong with them otherwise. */
function check(
  learner: Learner,
  source: Source,
  { prevIndex, prevHash }: LogAnswer,
  commit: Certificate,
  entries: Entries,
): LearnerEffect[] | string {
  const { config, inForce } = learner;
  const { configuration, origin } = inForce;
  const held = source.parts;
  source.parts = [];
  if (entries.count === 0) return "a certificate without entries";
  // Another source was faster.
  if (prevIndex + entries.count <= learner.index) return [];
  const last = Math.min(entries.count, commit.index - prevIndex - 1);
  for (let row = 0; row < last; row++)
    if (isChange(configuration, entries, row)) return "entries behind a change, with one certificate for both";
  const proof = { kind: "commit", certificate: commit } as const;
  const flaw = flawOfCertificate(configuration.validators, origin.hash, proof, config.verify);
  if (flaw !== undefined) return `a certificate that does not hold: ${flaw}`;
  const segment = chained(config.hash, prevHash, (prevIndex + 1) as LogIndex, entries);
  const collected = collect(held, learner, { prevHash, segment, certified: commit }, config.bounds);
  if (collected.kind === "false") return collected.reason;
  if (collected.kind === "stale") return [];
  const { segments } = collected;
  if (collected.kind === "part") {
    source.parts = segments;
    limitParts(learner);
    return [];
  }
  learner.index = commit.index;
  learner.hash = commit.hash.slice() as Digest;
  for (const other of learner.sources.values()) {
    const isPassed = other.parts.every((part) => lastOf(part) <= commit.index);
    if (isPassed) other.parts = [];
  }
  const next = configuredBy(configuration, segments);
  learner.inForce = next ?? inForce;
  const committed: LearnerEffect = { kind: "committed", segments, certificate: commit };
  return next === undefined ? [committed] : [committed, { kind: "configured", inForce: next }];
}

/** If the parts of all sources take too much memory, the source with the most loses them. */
function limitParts(learner: Learner): void {
  const held = [...learner.sources].map(([node, { parts }]) => ({ node, bytes: bytesOf(parts) }));
  if (held.reduce((sum, { bytes }) => sum + bytes, 0) <= allPartsBytesMax) return;
  pauseSource(learner, held.reduce((most, one) => (one.bytes > most.bytes ? one : most)).node, "silent");
}
