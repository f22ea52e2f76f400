/**
 * Snapshot transfer: collects offers, chooses one, and schedules its chunks.
 *
 * No source is trusted, and none is waited for. Each has one request at a time, so a slow one gets few chunks, and the last chunks are
 * requested from the others too. Source: docs/internals/catching-up.md, Snapshot transfer.
 */

import { open } from "../../wire/envelope.ts";
import { type Proven, wayTo } from "../../wire/proven-changes.ts";
import { signatureInput } from "../../wire/signature-input.ts";
import { hashOfChunk } from "../../wire/snapshot.ts";
import { type LogIndex, type NodeId, sameBytes } from "../../wire/types.ts";
import { isUpToDate } from "./learner.ts";
import { chunkMs, chunksMs, offerAgainMs, offersMs, scaled, storingChunksMax, turnMs } from "./limits.ts";
import { bestOffer, faultyIn, isCommon, isOfUse, type Offer, readOffer, trustedOf } from "./offers.ts";
import type { Install, Need } from "./protocol.ts";
import { knowsMembers, type Session, send } from "./session.ts";

/** `part` is 0 for a snapshot's head, and counts chunks from 1. Index 0 means the newest snapshot. */
type Request = { readonly index: LogIndex; readonly part: number; readonly at: number };

type Source = {
  asked: Request | undefined;
  /** No request for its newest offer before this time. */
  offerAt: number;
  /** Its newest snapshot at index 0, and the one that was asked for by its index. */
  readonly offers: Map<LogIndex, Offer | undefined>;
  /** No request before this time: its last answer brought no chunk. */
  restUntil: number;
  /** It does not have the chosen snapshot. */
  lacks: boolean;
  hasLied: boolean;
};

export type Transfer = {
  readonly need: Need;
  /** The index of a snapshot that is asked for next to the newest ones. */
  preferred: LogIndex | undefined;
  readonly sources: Map<NodeId, Source>;
  /** The configuration by which offers were judged. */
  judgedBy: Proven;
  deadline: number;
  /** When the first usable offer was seen; better ones get a moment to arrive. */
  usableAt: number | undefined;
  chosen: Offer | undefined;
  /** Chunks that have not arrived, with the time of their first request; undefined until the download is open. */
  missing: Map<number, number> | undefined;
  unasked: Set<number>;
  /** Chunks that wait for the disk. */
  storing: number;
};

export function beginTransfer(session: Session, need: Need, begun: number | undefined): Transfer {
  return {
    need,
    preferred: need.why === "missed" ? need.index : (begun as LogIndex | undefined),
    sources: new Map(),
    judgedBy: trustedOf(session),
    deadline: session.now + scaled(session.config, offersMs),
    usableAt: undefined,
    chosen: undefined,
    missing: undefined,
    unasked: new Set(),
    storing: 0,
  };
}

/** Sends the requests that are due. Returns the effect that ends the transfer, or why it ends without a snapshot. */
export function advanceTransfer(session: Session, transfer: Transfer): Install | "needless" | "late" | undefined {
  followMembers(session, transfer);
  choose(session, transfer);
  const { need, chosen, missing } = transfer;
  const hasEntriesAgain =
    session.learner.index >= need.index &&
    (need.why === "stalled" || (need.why === "pruned" && isUpToDate(session.learner)));
  if (hasEntriesAgain || (chosen !== undefined && !isOfUse(session, need, chosen))) return "needless";
  if (chosen !== undefined && missing?.size === 0) {
    const { trusted, newest } = session.members.changes;
    const proofs = wayTo(newest).flatMap(({ proof }) => proof ?? []);
    const { manifest, head } = chosen;
    return { kind: "install", why: need.why, manifest, head, fromIndex: trusted.inForce.origin.index, proofs };
  }
  // A young cluster has no snapshot, which is no fault while the log arrives.
  if (need.why === "far" && (isUpToDate(session.learner) || session.now >= transfer.deadline)) return "needless";
  if (session.now >= transfer.deadline) return "late";
  for (const node of session.members.connected) askIfDue(session, transfer, node);
  return undefined;
}

/** Later members judge all offers again, since the earlier ones may have been thieves of old keys. Stored chunks stay. */
function followMembers(session: Session, transfer: Transfer): void {
  const trusted = trustedOf(session);
  if (transfer.judgedBy === trusted) return;
  transfer.judgedBy = trusted;
  transfer.preferred = transfer.chosen?.manifest.index ?? transfer.preferred;
  transfer.chosen = undefined;
  transfer.missing = undefined;
  transfer.deadline = session.now + scaled(session.config, offersMs);
  for (const source of transfer.sources.values()) source.offers.clear();
}

/** Chooses again if honest nodes lack the chosen snapshot and have another one: a liar may be its only source. */
function choose(session: Session, transfer: Transfer): void {
  const { now, effects } = session;
  const { chosen, need, preferred } = transfer;
  const sources = [...transfer.sources.values()];
  if (chosen !== undefined && sources.filter(({ lacks }) => lacks).length <= faultyIn(transfer.judgedBy.inForce))
    return;
  const offers = sources.flatMap((source) => [...source.offers.values()].filter((offer) => offer !== undefined));
  const best = bestOffer(session, offers, need, preferred);
  if (best === undefined) return;
  transfer.usableAt ??= now;
  if (now < transfer.usableAt + turnMs || !knowsMembers(session)) return;
  if (chosen !== undefined && (sameBytes(best.root, chosen.root) || !isCommon(session, offers, best))) return;
  transfer.chosen = best;
  transfer.missing = undefined;
  transfer.deadline = now + scaled(session.config, chunksMs);
  for (const source of sources) source.lacks = false;
  const { manifest } = best;
  const text = `getting the state at index ${manifest.index} from other nodes: ${manifest.length} bytes`;
  effects.push({ kind: "note", level: "info", text }, { kind: "openDownload", manifest });
}

function askIfDue(session: Session, transfer: Transfer, node: NodeId): void {
  const { now, config } = session;
  const source = transfer.sources.get(node) ?? createSource();
  transfer.sources.set(node, source);
  const freeAt = source.asked === undefined ? source.restUntil : source.asked.at + scaled(config, chunkMs);
  if (source.hasLied || now < freeAt) return;
  const request = nextRequest(transfer, source, now);
  if (request === undefined) return;
  source.asked = request;
  const value = { client: config.client, node, index: request.index, chunk: request.part };
  send(session, node, { $case: "snapshotRequest", value });
}

function createSource(): Source {
  return { asked: undefined, offerAt: 0, restUntil: 0, offers: new Map(), lacks: false, hasLied: false };
}

function nextRequest(transfer: Transfer, source: Source, at: number): Request | undefined {
  const { chosen, preferred } = transfer;
  if (chosen !== undefined && !source.lacks) {
    const chunk = nextChunk(transfer, at);
    return chunk === undefined ? undefined : { index: chosen.manifest.index, part: chunk + 1, at };
  }
  if (preferred !== undefined && !source.offers.has(preferred)) return { index: preferred, part: 0, at };
  return at < source.offerAt ? undefined : { index: 0 as LogIndex, part: 0, at };
}

/** A missing chunk that was never requested; otherwise one whose first source has had its turn. */
function nextChunk({ missing, unasked, storing }: Transfer, now: number): number | undefined {
  if (missing === undefined || storing >= storingChunksMax) return undefined;
  const { value: fresh } = unasked.values().next();
  if (fresh !== undefined) {
    unasked.delete(fresh);
    missing.set(fresh, now);
    return fresh;
  }
  const late = missing.entries().find(([, askedAt]) => now >= askedAt + turnMs);
  if (late === undefined) return undefined;
  // It moves to the end, so that the next source gets another chunk.
  const [chunk, askedAt] = late;
  missing.delete(chunk);
  missing.set(chunk, askedAt);
  return chunk;
}

export function onDownloadOpened(transfer: Transfer, index: LogIndex, missing: readonly number[]): void {
  if (transfer.chosen?.manifest.index !== index) return;
  transfer.missing = new Map(missing.map((chunk) => [chunk, 0]));
  transfer.unasked = new Set(missing);
}

/** The request to this node is lost with its connection. */
export function forgetRequest({ sources }: Transfer, node: NodeId, now: number): void {
  const source = sources.get(node);
  if (source === undefined) return;
  source.asked = undefined;
  source.restUntil = now + offerAgainMs;
}

export function onSnapshotFrame(session: Session, transfer: Transfer, node: NodeId, frame: Uint8Array): void {
  const source = transfer.sources.get(node);
  if (source?.asked === undefined) return;
  const { asked } = source;
  source.asked = undefined;
  const flaw = readPart(session, transfer, { node, source, asked }, frame);
  if (flaw === undefined) return;
  source.hasLied = true;
  source.offers.clear();
  const text = `node ${node} sent a false part of the state, and is not asked again: ${flaw}`;
  session.effects.push({ kind: "note", level: "warn", text });
}

type Sender = { readonly node: NodeId; readonly source: Source; readonly asked: Request };

/** Returns the flaw of a false answer. */
function readPart(session: Session, transfer: Transfer, sender: Sender, frame: Uint8Array): string | undefined {
  const { hash, checks } = session.config;
  const { node, source, asked } = sender;
  const opened = open(frame, checks.cluster);
  if (!opened.ok) return opened.reason;
  const { body, signed, signature } = opened.value;
  if (body.$case !== "snapshotResponse") return `${body.$case} instead of a snapshot`;
  const { index, chunk: part, content } = body.value;
  if (asked.part > 0) {
    source.restUntil = session.now + offerAgainMs;
    const isChosen = part > 0 && index === transfer.chosen?.manifest.index;
    return isChosen ? onChunk(session, transfer, source, part - 1, content) : undefined;
  }
  if (asked.index === 0) source.offerAt = session.now + offerAgainMs;
  source.offers.set(asked.index, undefined);
  if (part > 0 || content.length === 0) return undefined;
  // Offers are counted by their senders, so these have to sign them. A node that is not known as a member may still send chunks.
  const { validators, standbys } = transfer.judgedBy.inForce.configuration;
  const key = [...validators, ...standbys].find(({ id }) => id === node)?.publicKey;
  if (key === undefined || !checks.verify(signature, signatureInput(hash, body.$case, signed), key)) return undefined;
  const offer = readOffer(session, node, content);
  if (!offer.ok) return offer.reason;
  source.offers.set(asked.index, offer.value);
  if (offer.value.manifest.index === transfer.chosen?.manifest.index) source.lacks = false;
  return undefined;
}

function onChunk(
  { config, effects, now }: Session,
  transfer: Transfer,
  source: Source,
  chunk: number,
  content: Uint8Array,
): string | undefined {
  const { chosen, missing } = transfer;
  if (chosen === undefined || missing?.has(chunk) !== true) return undefined;
  if (content.length === 0) {
    source.lacks = true;
    for (const index of source.offers.keys()) source.offers.set(index, undefined);
    return undefined;
  }
  if (!sameBytes(config.hash(content), hashOfChunk(chosen.manifest, chunk))) return `chunk ${chunk} has another hash`;
  missing.delete(chunk);
  transfer.unasked.delete(chunk);
  source.restUntil = now;
  transfer.storing++;
  transfer.deadline = now + scaled(config, chunksMs);
  effects.push({ kind: "storeChunk", chunk, content });
  return undefined;
}
