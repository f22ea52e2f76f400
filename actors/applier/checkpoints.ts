/**
 * Checkpoints: at log indexes that are the same on every node, the applier hashes its whole state. Validators write
 * their hashes into the log, and a node whose hash differs from the agreed one stops.
 *
 * Encoding a large state takes seconds. So the state is frozen, and encoded in pieces while commands are applied: a
 * few pieces when no mail waits, and for each entry at least enough to complete the checkpoint before the next
 * one, whose index depends on the size. From rules 4 on, a checkpoint is also due after enough gas, so that a start never
 * replays expensive commands for long. Source: docs/decisions/0020-checkpoints.md
 */
import { type LogIndex, textOfBytes } from "../../wire/types.ts";
import { type FrozenSnapshot, reportFormat } from "./snapshot.ts";

/** `hash` has one character for each of its 32 bytes. */
export type Checkpoint = { readonly index: number; readonly format: number; readonly hash: string };

/** `plainHash` is SHA-256 of the state's bytes: validators of version 0.1 report that, under format 1. */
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
  readonly snapshot: FrozenSnapshot;
  readonly sink: Sink;
  size: number;
  /** The log index at which the next piece is due; a fraction if several pieces are due for each entry. */
  due: number;
};

/** The index of a checkpoint, and the length of its snapshot. */
type Place = { readonly index: number; readonly size: number };

export type Checkpoints = {
  /** The least number of entries between two checkpoints. */
  every: number;
  /** Whether the rules at the last checkpoint bound the distance to the next one. */
  isBounded: boolean;
  /** The last checkpoint that validators are known to have made too. */
  shared: Place;
  /** The index of the next checkpoint; while a state is being encoded, its lowest possible index. */
  next: number;
  /** The gas of the entries since the last checkpoint, and the amount at which the next one is due; a lower bound like `next`. */
  gas: number;
  gasDue: number;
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
/**
 * A state above this size takes long to encode: for each `bytesPerEntry` above it, the next checkpoint is one entry
 * later.
 */
const quickBytes: number = 4 * 1024 * 1024;
const bytesPerEntry = 16;
/** From rules 3 on, the delay ends after this many entries, or when they take about as much room as the state, if that is later. */
const delayEntriesMax = 100_000;
const logBytesPerEntry = 256;
/**
 * Gas between two checkpoints: about five seconds of work, in which validators can agree on the first one. Each byte of the state
 * adds a few times the cost of encoding it.
 */
export const gasBetweenMin = 1_000_000_000;
const gasPerByte = 8;

/** `last` is the checkpoint that the applier starts from, with the length of its snapshot. */
export function createCheckpoints(every: number, last: Place = { index: 0, size: 0 }, isBounded = false): Checkpoints {
  const { index } = last;
  return {
    every,
    isBounded,
    shared: { index, size: last.size },
    encoded: undefined,
    missedAt: 0,
    next: nextAfter({ every, isBounded }, last),
    gas: 0,
    gasDue: gasDueAfter(last.size),
    underWay: undefined,
    hashing: 0,
    own: [],
    comparedAt: index,
    sameAt: index,
  };
}

function nextAfter({ every, isBounded }: Pick<Checkpoints, "every" | "isBounded">, { index, size }: Place): number {
  const delay = Math.max(0, size - quickBytes) / bytesPerEntry;
  const delayMax = isBounded ? Math.max(delayEntriesMax, size / logBytesPerEntry) : delay;
  return index + every + Math.ceil(Math.min(delay, delayMax));
}

function gasDueAfter(size: number): number {
  return gasBetweenMin + gasPerByte * size;
}

/** True if a checkpoint follows the entry at `applied`. To be called after `keepPace`. */
export function isCheckpointDue({ next, gas, gasDue }: Checkpoints, applied: LogIndex): boolean {
  return applied === next || gas >= gasDue;
}

/**
 * For a replica that does not know the validators' interval: takes it from the distance to a checkpoint that it has missed. If validators
 * skipped one in between, the interval is too long, and the next miss corrects it.
 */
export function alignCheckpoints(checkpoints: Checkpoints, missed: Place, applied: LogIndex): void {
  const every = missed.index - nextAfter({ ...checkpoints, every: 0 }, checkpoints.shared);
  checkpoints.shared = missed;
  if (every <= 0 || checkpoints.underWay !== undefined) return;
  checkpoints.every = every;
  // Its count began at another checkpoint than that of the validators.
  checkpoints.gas = 0;
  const distance = nextAfter(checkpoints, missed) - missed.index;
  checkpoints.next = missed.index + distance * (1 + Math.floor((applied - missed.index) / distance));
}

/** Starts the checkpoint at `index`, which must be due. */
export function beginCheckpoint(checkpoints: Checkpoints, index: LogIndex, snapshot: FrozenSnapshot, sink: Sink): void {
  checkpoints.next = nextAfter(checkpoints, { index, size: snapshot.bytesMin });
  checkpoints.gas = 0;
  checkpoints.gasDue = gasDueAfter(snapshot.bytesMin);
  checkpoints.underWay = { index, snapshot, sink, size: 0, due: index };
  checkpoints.hashing = index;
  setDue(checkpoints, checkpoints.underWay);
}

/** Encodes the pieces that are due after the entry at `applied`. */
export function keepPace(checkpoints: Checkpoints, applied: LogIndex): void {
  while (checkpoints.underWay !== undefined) {
    const { underWay, next, gas, gasDue } = checkpoints;
    const indexByGas = underWay.index + (next - underWay.index) * (gas / gasDue);
    if (Math.max(applied, indexByGas) < underWay.due) return;
    encodePiece(checkpoints);
  }
}

/** Encodes the next piece of the checkpoint in progress. */
export function encodePiece(checkpoints: Checkpoints): void {
  const { underWay } = checkpoints;
  if (underWay === undefined) return;
  const { index, snapshot, sink } = underWay;
  const { done, value } = snapshot.pieces.next();
  if (done !== true) {
    sink.write(value);
    underWay.size += value.length;
    checkpoints.next = Math.max(checkpoints.next, nextAfter(checkpoints, underWay));
    checkpoints.gasDue = Math.max(checkpoints.gasDue, gasDueAfter(underWay.size));
    setDue(checkpoints, underWay);
    return;
  }
  checkpoints.underWay = undefined;
  checkpoints.encoded = { index, size: underWay.size };
  checkpoints.next = nextAfter(checkpoints, underWay);
  checkpoints.gasDue = gasDueAfter(underWay.size);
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
