/**
 * Checkpoints: at log indexes that are the same on every node, the applier hashes its whole state. Validators write
 * their hashes into the log, and a node whose hash differs from the agreed one stops.
 *
 * Encoding a large state takes seconds. So the state is frozen, and encoded in pieces while commands are applied: a
 * few pieces when no mail waits, and for each entry at least enough to complete the checkpoint before the next
 * one (checkpoint-schedule.ts). Source: docs/decisions/0020-checkpoints.md
 */
import { type LogIndex, textOfBytes } from "../../wire/types.ts";
import {
  addAgreed,
  addBegun,
  countFrom,
  createSchedule,
  type Place,
  type Point,
  type Schedule,
  setSize,
} from "./checkpoint-schedule.ts";
import { forgetGasBefore } from "./recent-gas.ts";
import { type FrozenSnapshot, reportFormat } from "./snapshot.ts";

/** `hash` has one character for each of its 32 bytes. */
export type Checkpoint = { readonly index: number; readonly format: number; readonly hash: string };

/** `plainHash` is SHA-256 of the state's bytes: logs of version 0.1 have reports of that, under format 1. */
type OwnCheckpoint = Checkpoint & { readonly plainHash?: string };

/** The destination of an encoded state. */
export type Sink = {
  readonly write: (piece: Uint8Array) => void;
  /**
   * Ends the state, and replaces its first bytes by `head`. Returns the hash of the whole, or undefined if the hash
   * follows by `hashed` mail.
   */
  readonly end: (head: Uint8Array) => Uint8Array | undefined;
  /** True while pieces wait for the disk: further ones should come later, if possible. */
  readonly isBusy: () => boolean;
};

/** The state at a checkpoint, partly encoded. */
type UnderWay = {
  readonly index: number;
  readonly point: Point;
  readonly snapshot: FrozenSnapshot;
  readonly sink: Sink;
  size: number;
  /** The log index at which the next piece is due; a fraction if several pieces are due for each entry. */
  due: number;
  /** The index and the counted gas from which the pieces are spread. */
  pacedFrom: { readonly index: number; readonly gas: number };
};

export type Checkpoints = Schedule & {
  /** The last checkpoint that validators are known to have made too. */
  shared: Place;
  /** A missed checkpoint whose manifest is not requested yet. */
  unmeasured: Checkpoint | undefined;
  underWay: UnderWay | undefined;
  /** The index of the newest checkpoint while its hash is not known; otherwise 0. */
  hashing: number;
  /** This node's checkpoints, the newest last. */
  own: readonly OwnCheckpoint[];
  /** The index of the last agreed checkpoint that was compared, or that this node does not have. */
  comparedAt: number;
  /** The index of the last agreed checkpoint that is equal to this node's. */
  sameAt: number;
  /** The last state that was encoded to its end. */
  encoded: Place | undefined;
  /** The index of the last agreed checkpoint if this applier made none there; otherwise 0. */
  missedAt: number;
};

/** The most checkpoints remembered: far more than are made before validators agree on one. */
const ownMax = 16;

/** `last` is the checkpoint that the applier starts from, with the length of its snapshot. */
export function createCheckpoints(every: number, last: Place = { index: 0, size: 0 }, isBounded = false): Checkpoints {
  const { index, size } = last;
  return {
    ...createSchedule(every, { index, size, isBounded }),
    shared: { index, size },
    unmeasured: undefined,
    encoded: undefined,
    missedAt: 0,
    underWay: undefined,
    hashing: 0,
    own: [],
    comparedAt: index,
    sameAt: index,
  };
}

/** To be called right after the entry with which validators agree on a checkpoint. A replica that is out of step counts on from that one. */
export function followAgreed(
  checkpoints: Checkpoints,
  agreed: Checkpoint,
  applied: LogIndex,
  isBounded: boolean,
): void {
  const point = addAgreed(checkpoints, agreed.index, isBounded);
  if (point !== undefined) countAgain(checkpoints, point, applied);
  checkpoints.unmeasured = checkpoints.missed !== undefined && agreed.format === reportFormat ? agreed : undefined;
  forgetGasBefore(checkpoints.recentGas, checkpoints.shared.index);
}

/** Takes the size of a missed checkpoint from its manifest. If a later one was missed meanwhile, this is the best estimate for that. */
export function alignCheckpoints(checkpoints: Checkpoints, { index, size }: Place, applied: LogIndex): void {
  const { missed, shared } = checkpoints;
  if (index > shared.index) checkpoints.shared = { index, size };
  if (missed !== undefined) countAgain(checkpoints, { ...missed, size }, applied);
}

/** The next checkpoint may now come sooner, and the one in progress has to end before it. */
function countAgain(checkpoints: Checkpoints, agreed: Point, applied: LogIndex): void {
  countFrom(checkpoints, agreed, applied);
  const { underWay, gas } = checkpoints;
  if (underWay === undefined) return;
  underWay.pacedFrom = { index: applied, gas };
  underWay.due = applied;
  setDue(checkpoints, underWay);
}

/** Starts the checkpoint at `index`, which must be due. */
export function beginCheckpoint(
  checkpoints: Checkpoints,
  { index, isBounded }: Omit<Point, "size">,
  snapshot: FrozenSnapshot,
  sink: Sink,
): void {
  const point = addBegun(checkpoints, { index, isBounded, size: snapshot.bytesMin });
  const pacedFrom = { index, gas: checkpoints.gas };
  checkpoints.underWay = { index, point, snapshot, sink, size: 0, due: index, pacedFrom };
  checkpoints.hashing = index;
  setDue(checkpoints, checkpoints.underWay);
}

/** Encodes the pieces that are due after the entry at `applied`. */
export function keepPace(checkpoints: Checkpoints, applied: LogIndex): void {
  while (checkpoints.underWay !== undefined) {
    const { underWay, next, gas, gasDue } = checkpoints;
    const from = underWay.pacedFrom;
    const indexByGas = from.index + (next - from.index) * ((gas - from.gas) / (gasDue - from.gas));
    if (Math.max(applied, indexByGas) < underWay.due) return;
    encodePiece(checkpoints);
  }
}

/** Encodes the next piece of the checkpoint in progress. */
export function encodePiece(checkpoints: Checkpoints): void {
  const { underWay } = checkpoints;
  if (underWay === undefined) return;
  const { index, point, snapshot, sink } = underWay;
  const { done, value } = snapshot.pieces.next();
  if (done !== true) {
    sink.write(value);
    underWay.size += value.length;
    setSize(checkpoints, point, Math.max(point.size, underWay.size));
    setDue(checkpoints, underWay);
    return;
  }
  checkpoints.underWay = undefined;
  checkpoints.encoded = { index, size: underWay.size };
  setSize(checkpoints, point, underWay.size);
  const hash = sink.end(value);
  if (hash !== undefined) addOwnHash(checkpoints, index, hash);
}

/** Spreads the remaining pieces over the entries up to the next checkpoint. */
function setDue({ next }: Checkpoints, underWay: UnderWay): void {
  underWay.due += (next - underWay.due) / (underWay.snapshot.piecesLeft() + 2);
}

/** Records the hashes of this node's state at a checkpoint. */
export function addOwnHash(checkpoints: Checkpoints, index: number, hash: Uint8Array, plainHash?: Uint8Array): void {
  const plain = plainHash === undefined ? {} : { plainHash: textOfBytes(plainHash) };
  const own = { index, format: reportFormat, hash: textOfBytes(hash), ...plain };
  checkpoints.own = [...checkpoints.own.slice(1 - ownMax), own];
  if (checkpoints.hashing === index) checkpoints.hashing = 0;
}

/** The result of comparing this node's state with the one agreed on. */
type Comparison =
  | { readonly kind: "nothing new" }
  /** `isNewest` is false if a newer checkpoint was started. */
  | { readonly kind: "same"; readonly own: Checkpoint; readonly isNewest: boolean }
  | { readonly kind: "other"; readonly index: number; readonly isNewest: boolean; readonly hashes: Hashes };

/** Of different states at one checkpoint, in the form of `Checkpoint.hash`. */
export type Hashes = { readonly own: string; readonly agreed: string };

export function compareWithAgreed(checkpoints: Checkpoints, agreed: Checkpoint | undefined): Comparison {
  if (agreed === undefined || agreed.index <= checkpoints.comparedAt) return { kind: "nothing new" };
  // An earlier checkpoint is no longer worth fetching, and would replace this one on the disk.
  checkpoints.missedAt = 0;
  // The other nodes were faster: compare once this node has its own hash.
  if (agreed.index === checkpoints.hashing) return { kind: "nothing new" };
  checkpoints.comparedAt = agreed.index;
  const own = checkpoints.own.find(({ index }) => index === agreed.index);
  if (own === undefined) checkpoints.missedAt = agreed.index;
  const hash = own?.format === agreed.format ? own.hash : agreed.format === 1 ? own?.plainHash : undefined;
  // Hashes of different formats cannot be compared.
  if (own === undefined || hash === undefined) return { kind: "nothing new" };
  const isNewest = own === checkpoints.own.at(-1) && checkpoints.hashing === 0;
  if (hash !== agreed.hash) {
    return { kind: "other", index: own.index, isNewest, hashes: { own: hash, agreed: agreed.hash } };
  }
  checkpoints.sameAt = own.index;
  if (checkpoints.encoded?.index === own.index) checkpoints.shared = checkpoints.encoded;
  return { kind: "same", own, isNewest };
}
