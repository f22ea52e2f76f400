/**
 * Collects the parts of a leader's batches, forwards this node's own part, and rebuilds each AE.
 *
 * Rule  a part is kept only with its leader's signature and its path, and only from the follower that holds it, or the leader for our own
 * Rule  the peer that delivers a part pays for it, in time and in memory. A rebuilt frame counts as the leader's
 * Rule  a leader's AEs keep their order: later ones wait behind a batch whose parts still travel
 * Rule  docs/internals/consensus.md, Large batches in parts
 */
import { interpolate } from "../../pools/erasure-code.ts";
import { withHints } from "../../wire/hints.ts";
import { acceptedBytesMax, uncommittedBytesMax } from "../../wire/limits.ts";
import { holdersIn, joinPieces, partsNeeded, positionIn, provenPiece } from "../../wire/parts.ts";
import { type NodeId, type Part, textOfBytes } from "../../wire/types.ts";
import { type Post, tally } from "../mailbox.ts";
import { charge, costs } from "./accounts.ts";
import { isSenderValid } from "./check-here.ts";
import { isLatePart } from "./needless-votes.ts";
import { askForTime } from "./peer-entrance.ts";
import type { PeerArrival } from "./peer-lane.ts";
import { isImpostor, type Peer } from "./peers.ts";
import type { State } from "./receiver-state.ts";
import { intervalMs } from "./repeats.ts";
import { forged } from "./verification.ts";

type Batch = {
  readonly part: Part;
  readonly holders: readonly NodeId[];
  /** By position, until the AE is rebuilt. No more are kept than that needs. */
  readonly pieces: Map<number, Uint8Array>;
  /** The positions that have come. */
  readonly seen: Set<number>;
  /** The memory that each peer has used for this batch. */
  readonly charges: (readonly [Peer, number])[];
  /** How this node's own part came. */
  origin: Origin | undefined;
  /** The frame of that part, until it is forwarded. */
  unforwarded: Uint8Array | undefined;
  /** True once later AEs no longer wait for it. Its parts may still come sooner than a whole copy. */
  isLate: boolean;
  isOver: boolean;
};

type Origin = { readonly peer: Peer; readonly connection: number; readonly dueMs: number };

export type Parts = {
  /** By the signed PART message, in the order of their first parts. */
  readonly batches: Map<string, Batch>;
  /** By the peer that leads: its batches that are not rebuilt yet, and the whole AEs behind them. */
  readonly queues: Map<Peer, (Batch | PeerArrival)[]>;
  readonly keptBytes: Map<Peer, number>;
  /** Bytes of the AEs whose parts this node has forwarded in this term, less those that were committed since. */
  forwardedBytes: number;
  /** False while nothing has happened that lets another part be forwarded. */
  mayForward: boolean;
  /** The time for which this node has listened, counted while some batch waits. */
  clockMs: number;
  /** From consensus. */
  waitMs: number;
  readers: readonly NodeId[];
};

/** An AE whose turn has come: a whole one that has waited, or the frame that parts have given. */
export type Released = PeerArrival | (Origin & { readonly frame: Uint8Array });

/** A part counts as at least so large, which bounds the number of batches that a peer can open. */
const partBytesMin = 4096;
/**
 * A batch whose part is forwarded counts as at least so large, since each part costs the other followers a signature check. An honest
 * leader cuts no batch with less than half of this, so its commits make enough room.
 */
const forwardedBytesMin = 1024;

export function createParts(): Parts {
  const maps = { batches: new Map(), queues: new Map(), keptBytes: new Map() };
  return { ...maps, forwardedBytes: 0, mayForward: false, clockMs: 0, waitMs: 0, readers: [] };
}

/** Keeps a part that a known peer has delivered. Returns the reason to close its connection, if no honest node sends it. */
export function receivePart(state: State, { admitted, peer, connection }: PeerArrival, part: Part): string | undefined {
  const { parts, members, config, counters } = state;
  const { frame, hints = new Uint8Array() } = admitted;
  if (isLatePart(state.votes, part)) return void tally(counters, "late messages");
  const name = textOfBytes(frame);
  const known = parts.batches.get(name);
  const holders = known?.holders ?? holdersIn([...members.validators.keys()], part.holders);
  const position = positionIn(hints);
  const isOwn = holders[position] === config.self;
  const isRouted = holders.includes(config.self) && peer.node === (isOwn ? part.leader : holders[position]);
  if (!isRouted) return "a part of another follower";
  // Any holder can compute this node's part, and replay a vote of the leader to open a connection in its name.
  if (isOwn && isImpostor(state.peers, peer)) return "a part from an impostor of the leader";
  const needed = partsNeeded(members.validators.size);
  const isSpare = known !== undefined && (known.isOver || known.pieces.size >= needed);
  if (known?.seen.has(position) || (isSpare && !isOwn)) return void tally(counters, "spare parts");
  const bytes = Math.max(partBytesMin, hints.length);
  const keptBytes = (parts.keptBytes.get(peer) ?? 0) + bytes;
  if (keptBytes > acceptedBytesMax / needed) return void tally(counters, "parts dropped");

  charge(state.accounts, peer.account, hints.length * costs.byteVerified + (known ? 0 : costs.signature));
  if (known === undefined && !isSenderValid(state, admitted)) return forged;
  const piece = provenPiece(members.hash, part, needed, hints);
  if (piece === undefined) return "a part without its path";

  const batch = known ?? createBatch(part, holders);
  parts.batches.set(name, batch);
  parts.keptBytes.set(peer, keptBytes);
  batch.charges.push([peer, bytes]);
  batch.seen.add(position);
  // The frame may be a view of a socket's whole buffer.
  if (!isSpare) batch.pieces.set(position, new Uint8Array(piece));
  if (!isOwn) return void queueIfLateAndComplete(parts, batch, needed);
  batch.origin = { peer, connection, dueMs: parts.clockMs + parts.waitMs };
  batch.unforwarded = withHints(frame, hints);
  parts.mayForward = true;
  parts.queues.set(peer, [...(parts.queues.get(peer) ?? []), batch]);
  askForTime(state);
  return undefined;
}

function queueIfLateAndComplete({ queues }: Parts, batch: Batch, needed: number): void {
  const { origin, isLate, pieces } = batch;
  if (origin === undefined) return;
  if (isLate && pieces.size >= needed) queues.set(origin.peer, [batch, ...(queues.get(origin.peer) ?? [])]);
}

function createBatch({ holders: _, root, ...numbers }: Part, holders: readonly NodeId[]): Batch {
  // The views would keep the first frame's memory.
  const part = { ...numbers, holders: new Uint8Array(), root: new Uint8Array(root) };
  const open = { origin: undefined, unforwarded: undefined, isLate: false, isOver: false };
  return { part, holders, pieces: new Map(), seen: new Set(), charges: [], ...open };
}

/** True if this whole AE has to wait behind an earlier batch of its sender. The copy that answers a NACK waits for no later batch. */
export function waitsForParts({ parts }: State, arrival: PeerArrival, prevIndex: number): boolean {
  const queue = parts.queues.get(arrival.peer) ?? [];
  if (!queue.some((waiting) => "part" in waiting && waiting.part.lastIndex <= prevIndex)) return false;
  queue.push(arrival);
  countWaiting(arrival, 1);
  return true;
}

function countWaiting({ peer, admitted }: PeerArrival, by: 1 | -1): void {
  peer.waitingFrames += by;
  peer.waitingBytes += by * admitted.frame.length;
}

/**
 * Removes the AEs whose turn has come. A batch that has waited too long lets the leader's next AE pass. That leaves a gap in the log,
 * which consensus reports by a NACK.
 */
export function releaseAppends(state: State): Released[] {
  const { parts, members, counters } = state;
  const needed = partsNeeded(members.validators.size);
  const released: Released[] = [];
  for (const [peer, queue] of parts.queues) {
    for (let [next] = queue; next !== undefined; queue.shift(), [next] = queue) {
      if ("admitted" in next) {
        countWaiting(next, -1);
        released.push(next);
        continue;
      }
      if (next.isOver || next.origin === undefined) continue;
      if (next.pieces.size >= needed) {
        released.push({ ...next.origin, frame: joinPieces(interpolate, next.pieces, next.part.frameBytes) });
        tally(counters, "batches rebuilt");
        next.isOver = true;
        next.pieces.clear();
      } else if (parts.clockMs >= next.origin.dueMs) {
        tally(counters, "batches late");
        next.isLate = true;
      } else break;
    }
    if (queue.length === 0) parts.queues.delete(peer);
  }
  return released;
}

/** While this node is stopped, parts wait in its sockets. So a long interval counts like a short one. */
export function passPartsTime(state: State, passedMs: number): void {
  if (state.parts.queues.size === 0) return;
  state.parts.clockMs += Math.min(passedMs, 2 * intervalMs);
  askForTime(state);
}

/**
 * Forwards this node's own parts. Each byte from the leader makes this node send many. So it does this only for the proven leader of
 * its term, and only within the bound on a leader's uncommitted bytes.
 */
export function forwardParts({ parts, votes, config }: State): Post[] {
  if (!parts.mayForward) return [];
  parts.mayForward = false;
  const posts: Post[] = [];
  for (const batch of parts.batches.values()) {
    const { part, holders, unforwarded: frame } = batch;
    if (frame === undefined || part.term !== votes.term || part.leader !== votes.leader) continue;
    const bytes = Math.max(forwardedBytesMin, part.frameBytes);
    if (parts.forwardedBytes > 0 && parts.forwardedBytes + bytes > uncommittedBytesMax) break;
    parts.forwardedBytes += bytes;
    batch.unforwarded = undefined;
    const to = holders.filter((node) => node !== config.self && parts.readers.includes(node));
    posts.push({ to: "sender", mail: { kind: "forward", to, frame, waitMs: parts.waitMs } });
  }
  return posts;
}

/**
 * Only committed bytes make room for further parts: a leader could name any index in a part. The AEs of these entries had a hint, a term
 * and tags for each, and headers that are small next to a batch in parts.
 */
export function onPartsCommitted(state: State, entries: number, bytes: number): void {
  state.parts.forwardedBytes = Math.max(0, state.parts.forwardedBytes - 2 * (bytes + 32 * entries));
  forgetParts(state, ({ part }) => isLatePart(state.votes, part));
}

/** This node has entered a term, or learned its leader. */
export function onPartsTerm(state: State): void {
  state.parts.forwardedBytes = 0;
  forgetParts(state, ({ part }) => isLatePart(state.votes, part));
}

/** Terms and validators have another meaning from now on. */
export function onPartsConfigured(state: State): void {
  forgetParts(state, () => true);
}

function forgetParts({ parts }: State, isUseless: (batch: Batch) => boolean): void {
  parts.mayForward = true;
  for (const [name, batch] of parts.batches) {
    if (!isUseless(batch)) continue;
    parts.batches.delete(name);
    batch.isOver = true;
    batch.pieces.clear();
    batch.unforwarded = undefined;
    for (const [peer, bytes] of batch.charges) parts.keptBytes.set(peer, (parts.keptBytes.get(peer) ?? 0) - bytes);
  }
}
