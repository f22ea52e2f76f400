/** The nodes that a learner asks for the log. Source: docs/internals/catching-up.md. */

import { removedNodes } from "../../wire/configuration.ts";
import type { Segment } from "../../wire/entries.ts";
import type { Configuration, LogIndex, NodeId } from "../../wire/types.ts";

/** `wait` is how long the node may wait for new entries; after that and `turnMs`, the next source is asked too. */
export type Request = {
  readonly at: number;
  readonly fromIndex: LogIndex;
  readonly wait: number;
  readonly turnMs: number;
};

export type Source = {
  /** Failures in a row, and until when the node is not asked because of them. */
  failures: number;
  awayUntil: number;
  /** It left a request without an answer: until then, others are asked first. */
  silentUntil: number;
  /** The time that the learner has spent waiting for it alone. The source with the least is asked next. */
  spentMs: number;
  /** The request under way. */
  asked: Request | undefined;
  /** Its entries for a certificate that covers more than one answer. Nothing proves them yet. */
  parts: readonly Segment[];
  /** How long its last answer with entries took. */
  answerMs: number;
  /** It has committed the entry that it was last asked for, and did not send it. */
  hasPruned: boolean;
  /** The commit index that it last reported; undefined before its first answer. */
  commitIndex: LogIndex | undefined;
};

export type Sources = ReadonlyMap<NodeId, Source>;

/** What a node did in place of a useful answer. */
export type Failure = "failed" | "silent" | "lied";

/** How long a node is not asked after a failure, doubled for each one more. */
const awayMs = 250;
const awayMsMax = 2_000;
/** The same after a lie. */
const liarMs = 60_000;
/** Waiting for an answer takes so long that silent nodes are rarely asked. */
const silentMs = 60_000;

/**
 * The members of the newest configuration that is known, those of the one that the learner's log has reached, and `others`.
 * A node that the newest change removes may be the only one that has the certificate of this change: it is asked until the log
 * has reached its removal.
 */
export function logSources(
  newest: Configuration,
  reached: Configuration,
  others: Iterable<NodeId>,
): ReadonlySet<NodeId> {
  const gone = removedNodes(reached);
  const members = [newest, reached].flatMap(({ validators, standbys }) => [...validators, ...standbys]);
  return new Set([...members.map(({ id }) => id as NodeId), ...others].filter((id) => !gone.has(id)));
}

/** These nodes, with what is known of them. */
export function sourcesOf(nodes: readonly NodeId[], known: Sources): Sources {
  const unknown = (): Source => ({
    failures: 0,
    awayUntil: 0,
    silentUntil: 0,
    spentMs: 0,
    asked: undefined,
    parts: [],
    answerMs: 0,
    hasPruned: false,
    commitIndex: undefined,
  });
  return new Map(nodes.map((node) => [node, known.get(node) ?? unknown()]));
}

/**
 * The free node that has cost the least time, so that f slow ones get no more than their share of it. A silent one, or a standby,
 * which may be behind, only if there is no other.
 */
export function nextSource(sources: Sources, now: number, { standbys }: Configuration): NodeId | undefined {
  const here = [...sources].filter(([, { awayUntil, asked }]) => awayUntil <= now && asked === undefined);
  const inTurn = here.sort(([, a], [, b]) => a.spentMs - b.spentMs);
  const isStandby = (node: NodeId): boolean => standbys.some(({ id }) => id === node);
  const best = inTurn.find(([node, { silentUntil }]) => silentUntil <= now && !isStandby(node));
  const [node, source] = best ?? inTurn[0] ?? [];
  // A node saves up no time while it is away.
  for (const other of sources.values()) other.spentMs = Math.max(other.spentMs, source?.spentMs ?? 0);
  return node;
}

export function pause(source: Source, now: number, why: Failure): void {
  const ms = why === "lied" ? liarMs : Math.min(awayMs * 2 ** source.failures, awayMsMax);
  source.awayUntil = Math.max(source.awayUntil, now + ms);
  source.parts = [];
  if (why === "silent") source.silentUntil = now + silentMs;
  source.failures++;
}
