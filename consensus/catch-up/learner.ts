/**
 * Learner: follows the committed log without a vote. Gateways, standbys and read replicas use it.
 *
 * In    answers of nodes, failures, time, the nodes that can be asked, and whether its caller has room for more
 * Out   requests to one node after the other, committed entries, changes of the configuration, nodes that lied
 * Rule  docs/internals/catching-up.md: an answer counts if it continues the chain and ends in a certificate
 *
 * Each certificate is checked with the configuration in force, so a change is the last entry that it covers. No node is trusted: a false chunk is dropped, and its sender is asked again only after a while. Each answer comes from
 * another node than the one before, so that no node can hold the learner back for long.
 */
import { flawOfCertificate } from "../../wire/certificate-flaw.ts";
import { chained, type Hash } from "../../wire/chain.ts";
import type { InForce } from "../../wire/configuration.ts";
import { commandBytes, digestAt, type Entries, lastOf, type Segment } from "../../wire/entries.ts";
import { gatheredBytesMax } from "../../wire/limits.ts";
import { faultyMax } from "../../wire/quorum.ts";
import {
  type Certificate,
  type Digest,
  type LogIndex,
  type LogResponse,
  type NodeId,
  sameBytes,
  type VerifySignature,
} from "../../wire/types.ts";
import { configuredBy, isChange } from "../committed-change.ts";
import { type Failure, nextSource, pause, type Sources, sourcesOf } from "./log-sources.ts";

export type LearnerConfig = {
  /** The nodes that can be asked at first. */
  readonly nodes: readonly NodeId[];
  /** SHA-256. */
  readonly hash: Hash;
  readonly verify: VerifySignature;
  /** The last entry that the caller has; index 0 and the cluster id at first. */
  readonly from: { readonly index: LogIndex; readonly hash: Digest };
  /** The configuration in force after that entry. */
  readonly inForce: InForce;
};

export type LogAnswer = Omit<LogResponse, "entries">;

export type LearnerEvent =
  | { readonly kind: "answer"; readonly node: NodeId; readonly header: LogAnswer; readonly entries: Entries }
  /** These nodes can be asked from now on. */
  | { readonly kind: "nodes"; readonly nodes: readonly NodeId[] }
  /** The node cannot be reached, or closed the connection, as nodes of version 0.1 do after a request. */
  | { readonly kind: "failed"; readonly node: NodeId }
  /** `now` is a monotonic time in milliseconds; about ten of these events come each second. */
  | { readonly kind: "tick"; readonly now: number }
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
  /** The request under way. */
  asked: { readonly node: NodeId; readonly at: number } | undefined;
  /** No request before this time. */
  askAt: number;
  /** Requests in a row without any answer: the network may be slow. */
  silences: number;
  /** Entries of one node whose certificate covers more than one answer. Nothing proves them yet. */
  parts: { readonly node: NodeId; readonly segments: readonly Segment[]; readonly bytes: number } | undefined;
};

/** How long a node may hold a request while there are no new entries. */
const newsMs = 1_000;
/** How long an answer may take, doubled after each silence. */
const answerMs = 3_000;
const answerMsMax = 60_000;
/** The least time between two requests without news: a node that answers at once must not keep this process busy. */
const idleMs = 100;
/** Honest parts are at least as large as this, except for the last one. With smaller ones a liar would waste more time. */
const partEntriesMin = 1024;
const partBytesMin: number = 512 * 1024;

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
    asked: undefined,
    askAt: 0,
    silences: 0,
    parts: undefined,
  };
}

export function learn(learner: Learner, event: LearnerEvent): LearnerEffect[] {
  switch (event.kind) {
    case "answer":
      return [...onAnswer(learner, event.node, event.header, event.entries), ...askIfDue(learner)];
    case "nodes":
      learner.sources = sourcesOf(event.nodes, learner.sources);
      if (learner.asked !== undefined && !learner.sources.has(learner.asked.node)) learner.asked = undefined;
      if (learner.parts !== undefined && !learner.sources.has(learner.parts.node)) learner.parts = undefined;
      break;
    case "failed":
      if (learner.asked?.node === event.node) learner.asked = undefined;
      pauseSource(learner, event.node, "failed");
      break;
    case "tick":
      learner.now = event.now;
      endSilence(learner);
      break;
    case "room":
      learner.hasRoom = event.hasRoom;
      break;
  }
  return askIfDue(learner);
}

/**
 * The commit index that f+1 validators report to have reached, so at least one honest one has. It may be below the
 * learner's own index, and is undefined before f+1 of them have answered.
 */
export function knownCommitIndex({ sources, inForce }: Learner): LogIndex | undefined {
  const validators = inForce.configuration.validators.flatMap(({ id }) => sources.get(id as NodeId) ?? []);
  const claims = validators.flatMap(({ commitIndex }) => commitIndex ?? []).sort((a, b) => b - a);
  return claims[faultyMax(validators.length)];
}

function askIfDue(learner: Learner): LearnerEffect[] {
  const { asked, hasRoom, now, askAt, parts } = learner;
  if (asked !== undefined || !hasRoom || now < askAt) return [];
  const node = parts?.node ?? nextSource(learner.sources, now, learner.inForce.configuration);
  if (node === undefined) return [];
  learner.asked = { node, at: now };
  // The first answers must come at once, since the caller waits for the commit index.
  const wait = knownCommitIndex(learner) === undefined ? 0 : newsMs;
  return [{ kind: "ask", node, fromIndex: (lastKnown(learner).index + 1) as LogIndex, wait }];
}

/** The last entry, including parts that no certificate proves yet. */
function lastKnown({ parts, index, hash }: Learner): { readonly index: LogIndex; readonly hash: Digest } {
  const last = parts?.segments.at(-1);
  return last === undefined
    ? { index, hash }
    : { index: lastOf(last), hash: digestAt(last.hashes, last.entries.count - 1) };
}

function endSilence(learner: Learner): void {
  const { asked, now, silences } = learner;
  if (asked === undefined || now - asked.at < Math.min(answerMs * 2 ** silences, answerMsMax)) return;
  learner.silences++;
  learner.asked = undefined;
  pauseSource(learner, asked.node, "silent");
}

function pauseSource(learner: Learner, node: NodeId, why: Failure): void {
  if (learner.parts?.node === node) learner.parts = undefined;
  const source = learner.sources.get(node);
  if (source !== undefined) pause(source, learner.now, why);
}

function onAnswer(learner: Learner, node: NodeId, header: LogAnswer, entries: Entries): LearnerEffect[] {
  const { asked, sources } = learner;
  const source = sources.get(node);
  // A late answer to an earlier request: its entries were asked for again.
  if (source === undefined || asked?.node !== node || header.prevIndex !== lastKnown(learner).index) return [];
  learner.asked = undefined;
  learner.silences = 0;
  source.commitIndex = header.commitIndex;
  if (header.commit === undefined) {
    if (learner.parts?.node === node) learner.parts = undefined;
    learner.askAt = Math.max(learner.now, asked.at + idleMs);
    return [];
  }
  const result = check(learner, node, header, header.commit, entries);
  if (typeof result === "string") {
    pauseSource(learner, node, "lied");
    return [{ kind: "lied", node, reason: result }];
  }
  source.failures = 0;
  // Up to date: entries of one tick share the next answer, since an answer costs nodes more than a command does.
  if (header.commitIndex <= learner.index) learner.askAt = learner.now + 1;
  return result;
}

/** Checks the entries and adopts them; returns what is wrong with them otherwise. */
function check(
  learner: Learner,
  node: NodeId,
  { prevIndex, prevHash }: LogAnswer,
  commit: Certificate,
  entries: Entries,
): LearnerEffect[] | string {
  const { config, parts, inForce } = learner;
  if (!sameBytes(prevHash, lastKnown(learner).hash)) return "entries that do not continue the log";
  const end = prevIndex + entries.count;
  if (entries.count === 0 || end > commit.index) return "entries beyond their certificate";
  const { configuration, origin } = inForce;
  const last = end === commit.index ? entries.count - 1 : entries.count;
  for (let row = 0; row < last; row++)
    if (isChange(configuration, entries, row)) return "entries behind a change, with one certificate for both";
  const proof = { kind: "commit", certificate: commit } as const;
  const flaw = flawOfCertificate(configuration.validators, origin.hash, proof, config.verify);
  if (flaw !== undefined) return `a certificate that does not hold: ${flaw}`;
  const segment = chained(config.hash, prevHash, (prevIndex + 1) as LogIndex, entries);
  const segments = [...(parts?.segments ?? []), segment];
  const endHash = digestAt(segment.hashes, entries.count - 1);
  if (end === commit.index) {
    if (!sameBytes(endHash, commit.hash)) return "entries that their certificate does not cover";
    learner.parts = undefined;
    learner.index = commit.index;
    learner.hash = endHash.slice() as Digest;
    const next = configuredBy(configuration, segments);
    learner.inForce = next ?? inForce;
    const committed: LearnerEffect = { kind: "committed", segments, certificate: commit };
    return next === undefined ? [committed] : [committed, { kind: "configured", inForce: next }];
  }
  const bytes = (parts?.bytes ?? 0) + commandBytes(entries);
  const isFull = entries.count >= partEntriesMin || commandBytes(entries) >= partBytesMin;
  if (!isFull || bytes > gatheredBytesMax) return "a certificate that its entries do not reach";
  learner.parts = { node, segments, bytes };
  return [];
}
