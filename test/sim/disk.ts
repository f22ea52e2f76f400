/**
 * A node's disk in the simulator. Data is durable once `write` returns. A crash during a sync leaves any of its pages, torn or whole; a
 * journal with checksums then applies the whole transaction or nothing.
 */

import type { Store } from "../../actors/log.ts";
import { answerOf, type Bounds, firstWithin } from "../../consensus/bounds.ts";
import { afterCommitted } from "../../consensus/committed-change.ts";
import { bytesOf } from "../../consensus/tail.ts";
import type { InForce } from "../../wire/configuration.ts";
import type { ChainPoint, Durable, Evidence, Write } from "../../wire/durable.ts";
import { commandAt, digestAt, lastOf, type Segment, sliceSegment } from "../../wire/entries.ts";
import { open } from "../../wire/envelope.ts";
import {
  type Certificate,
  type ConfigurationProof,
  type Digest,
  type LogIndex,
  sameBytes,
  type Term,
} from "../../wire/types.ts";
import type { Random } from "./random.ts";
import type { Snapshot } from "./snapshots.ts";

/** Small, so that answers in parts and followers that are far behind are common. */
export const simBounds: Bounds = {
  uncommitted: { entries: 40, bytes: 1024 * 1024 },
  accepted: { entries: 60, bytes: 1024 * 1024 },
  message: { entries: 16, bytes: 1024 * 1024 },
  part: { entries: 5, bytes: 1024 * 1024 },
};

export type Disk = Store & {
  readonly durable: () => Durable;
  /** The durable data without entries; quicker than `durable`. */
  readonly kept: () => Omit<Durable, "tail" | "displaced" | "base">;
  readonly displaced: () => readonly Segment[];
  /** All entries above the base. */
  readonly segments: () => readonly Segment[];
  readonly hashAt: (index: LogIndex) => Digest | undefined;
  readonly lastIndex: () => number;
  readonly evidence: Evidence[];
  /** The proofs of all configurations after the first. */
  readonly proofs: () => readonly ConfigurationProof[];
  /** The configuration that decides about the entry after this one. */
  readonly configurationAfter: (index: number) => InForce["configuration"];
  readonly commitIndex: () => LogIndex;
  /** The log begins after this index. */
  readonly baseIndex: () => number;
  /** Agreed checkpoints, the newest first. */
  readonly snapshots: Snapshot[];
  /** The node stops during these writes; returns what is left of them. */
  readonly crash: (pending: readonly Write[], choose: Random) => "nothing pending" | Fate;
};

/** The fate of a transaction that a crash interrupted. */
export type Fate = "all lost" | "all kept" | "torn";

/** `journal` applies a transaction as a whole or not at all, like SQLite. `none` applies parts: invariants have to catch it. */
export type Atomicity = "journal" | "none";

type State = {
  /** The chain hash at index 0. */
  readonly cluster: Digest;
  readonly atomicity: Atomicity;
  readonly bounds: Bounds;
  base: ChainPoint | undefined;
  segments: Segment[];
  kept: Omit<Durable, "tail" | "displaced">;
  displaced: readonly Segment[];
  certificates: Certificate[];
  /** The bytes of commands between the last two certificates. */
  gapBytes: number;
  /** All configurations after the first. */
  readonly changes: InForce[];
  readonly proofs: ConfigurationProof[];
  readonly evidence: Evidence[];
};

export function createDisk(
  { configuration, origin }: InForce,
  atomicity: Atomicity = "journal",
  bounds: Bounds = simBounds,
): Disk {
  const disk: State = {
    cluster: origin.hash,
    atomicity,
    bounds,
    segments: [],
    kept: { configuration, origin, ...noVotes, term: 0 as Term, commit: undefined },
    displaced: [],
    certificates: [],
    gapBytes: 0,
    changes: [],
    proofs: [],
    base: undefined,
    evidence: [],
  };
  return {
    evidence: disk.evidence,
    write: (writes) => {
      for (const write of writes) take(disk, write);
    },
    read: (from, to) => slice(disk, from, to),
    committedChunk: (from, commandsMax, bytesMax) => committedChunk(disk, from, commandsMax, bytesMax),
    durable: () => {
      const { kept, displaced, base } = disk;
      return { ...kept, ...(base && { base }), tail: slice(disk, commitIndex(disk) + 1, lastIndex(disk)), displaced };
    },
    kept: () => disk.kept,
    displaced: () => disk.displaced,
    segments: () => disk.segments,
    hashAt: (index) => hashAt(disk, index),
    lastIndex: () => lastIndex(disk),
    proofs: () => disk.proofs,
    configurationAfter: (index) =>
      disk.changes.findLast((change) => change.origin.index <= index)?.configuration ?? configuration,
    commitIndex: () => commitIndex(disk),
    baseIndex: () => disk.base?.index ?? 0,
    snapshots: [],
    crash: (pending, choose) => crash(disk, pending, choose),
  };
}

const noVotes = { vote: undefined, lock: undefined, acknowledged: undefined };

function committedChunk(
  disk: State,
  from: LogIndex,
  commandsMax: number,
  bytesMax: number,
): ReturnType<Store["committedChunk"]> {
  const { bounds } = disk;
  const entriesMax = Math.min(commandsMax, bounds.message.entries);
  // One configuration must be able to verify it, so it ends at the next change.
  const end = Math.min(
    from + entriesMax - 1,
    disk.changes.find(({ origin }) => origin.index >= from)?.origin.index ?? Number.POSITIVE_INFINITY,
  );
  const fitting = firstWithin(slice(disk, from, end), {
    entries: entriesMax,
    bytes: Math.min(bytesMax, bounds.part.bytes),
  }).at(-1);
  const within = disk.certificates.filter(({ index }) => index >= from && fitting && index <= lastOf(fitting));
  const commit = within.at(-1) ?? disk.certificates.find((one) => one.index >= from);
  const prevHash = hashAt(disk, (from - 1) as LogIndex);
  if (commit === undefined || prevHash === undefined) return undefined;
  // A certificate that covers more than a message has room for goes with each part of it.
  return { prevHash, segments: answerOf(slice(disk, from, commit.index), bounds), commit };
}

function proofAt(disk: State, index: LogIndex): ConfigurationProof {
  const [segment] = slice(disk, index, index);
  const prevHash = hashAt(disk, (index - 1) as LogIndex);
  if (segment === undefined || prevHash === undefined) throw new Error(`no entry ${index}`);
  const entry = { term: (segment.entries.terms[0] ?? 0) as Term, command: commandAt(segment.entries, 0) };
  return { prevHash, entry, commit: disk.certificates.find((one) => one.index === index) };
}

/** Like the real store (ledger/store/kept-certificates.ts): those of changes stay, and others only where the gap would be too wide. */
function keepCertificate(disk: State, commit: Certificate): void {
  const { certificates, changes, bounds } = disk;
  const [before, previous] = [certificates.at(-2), certificates.at(-1)];
  const isFree = previous !== undefined && previous.index !== changes.at(-1)?.origin.index;
  const newBytes = bytesOf(slice(disk, (previous?.index ?? 0) + 1, commit.index));
  const isNear =
    commit.index - (before?.index ?? 0) <= bounds.message.entries && disk.gapBytes + newBytes <= bounds.part.bytes / 8;
  if (isFree && isNear) certificates.pop();
  else disk.gapBytes = 0;
  disk.gapBytes += newBytes;
  certificates.push(commit);
}

function lastIndex(disk: State): number {
  const last = disk.segments.at(-1);
  return last === undefined ? (disk.base?.index ?? 0) : lastOf(last);
}

function slice(disk: State, from: number, to: number): Segment[] {
  // Most callers ask for the end of the log: skip the segments before it.
  const firstNeeded = disk.segments.findLastIndex(({ first }) => first <= from);
  return disk.segments.slice(Math.max(0, firstNeeded)).flatMap((segment) => {
    const start = Math.max(from, segment.first) as LogIndex;
    const end = Math.min(to, lastOf(segment)) as LogIndex;
    return start <= end ? [sliceSegment(segment, start, end)] : [];
  });
}

function hashAt(disk: State, index: LogIndex): Digest | undefined {
  if (index === (disk.base?.index ?? 0)) return disk.base?.hash ?? disk.cluster;
  const segment = disk.segments.findLast((one) => one.first <= index);
  if (segment === undefined || index > lastOf(segment)) return undefined;
  return digestAt(segment.hashes, index - segment.first);
}

function commitIndex({ kept, base }: State): LogIndex {
  return (kept.commit ?? base)?.index ?? (0 as LogIndex);
}

/** Like the real store (ledger/store/apply-write.ts): entries above the base stay if they follow it. */
function beginAfter(disk: State, base: ChainPoint): void {
  const own = hashAt(disk, base.index);
  disk.segments = own !== undefined && sameBytes(own, base.hash) ? slice(disk, base.index + 1, lastIndex(disk)) : [];
  disk.certificates = disk.certificates.filter(({ index }) => index > base.index);
  disk.kept = { ...disk.kept, commit: disk.certificates.at(-1) };
  disk.base = base;
}

function truncate(disk: State, after: LogIndex): void {
  if (after < commitIndex(disk)) throw new Error("truncation below the commit index");
  while (disk.segments.length > 0) {
    const last = disk.segments.at(-1);
    if (last === undefined || lastOf(last) <= after) return;
    disk.segments.pop();
    if (last.first <= after) disk.segments.push(sliceSegment(last, last.first, after));
  }
}

function take(disk: State, write: Write): void {
  if (write.displaced !== undefined) disk.displaced = write.displaced;
  if (write.base !== undefined) beginAfter(disk, write.base);
  for (const proof of write.proofs ?? []) addChange(disk, configuredByProof(disk, proof), proof);
  if (write.truncateAfter !== undefined) truncate(disk, write.truncateAfter);
  if (write.append !== undefined) {
    if (write.append.first !== lastIndex(disk) + 1) throw new Error("append with a gap");
    disk.segments.push(write.append);
  }
  if (write.commit !== undefined) keepCertificate(disk, write.commit);
  if (write.evidence !== undefined) disk.evidence.push(write.evidence);
  const { configuration, origin, term, termProof, vote, lock, acknowledged, commit } = { ...disk.kept, ...write };
  disk.kept = { configuration, origin, term, ...(termProof && { termProof }), vote, lock, acknowledged, commit };
  if (write.configured !== undefined) enterConfiguration(disk, write.configured);
}

function enterConfiguration(disk: State, { configuration, origin }: InForce): void {
  const { commit } = disk.kept;
  if (commit?.index !== origin.index) throw new Error("a configuration without the commit that created it");
  if (lastIndex(disk) !== origin.index) throw new Error("the log goes on after a change of the configuration");
  addChange(disk, { configuration, origin }, proofAt(disk, origin.index));
}

function configuredByProof({ cluster, kept }: State, { entry, commit }: ConfigurationProof): InForce {
  const opened = entry && open(entry.command, cluster);
  if (!entry || !commit || !opened?.ok || opened.value.body.$case !== "command")
    throw new Error("a proof without a change");
  const configuration = afterCommitted(kept.configuration, opened.value.body.value, commit.index);
  return { configuration, origin: { term: entry.term, index: commit.index, hash: commit.hash } };
}

function addChange(disk: State, { configuration, origin }: InForce, proof: ConfigurationProof): void {
  disk.kept = { configuration, origin, ...noVotes, term: origin.term, commit: disk.kept.commit };
  disk.proofs.push(proof);
  disk.displaced = [];
  disk.changes.push({ configuration, origin });
}

function takeTorn(disk: State, write: Write, choose: Random): void {
  const parts = Object.entries(write).filter(() => choose.chance(0.5));
  try {
    take(disk, Object.fromEntries(parts));
  } catch {
    // An append whose place was torn away: nothing of it can be found again.
  }
}

function crash(disk: State, pending: readonly Write[], choose: Random): "nothing pending" | Fate {
  const fate = choose.pick(["all lost", "all kept", "torn"] as const);
  if (pending.length === 0) return "nothing pending";
  if (fate === "torn" && disk.atomicity === "none") for (const write of pending) takeTorn(disk, write, choose);
  if (fate === "torn")
    return isWhole(pending, choose) && disk.atomicity === "journal" ? keepAll(disk, pending) : "torn";
  return fate === "all kept" ? keepAll(disk, pending) : fate;
}

function keepAll(disk: State, pending: readonly Write[]): "all kept" {
  for (const write of pending) take(disk, write);
  return "all kept";
}

/** Whether every page of the transaction and its commit mark reached the disk undamaged; one draw for each page. */
function isWhole(pending: readonly Write[], choose: Random): boolean {
  const pages = 1 + pending.reduce((sum, write) => sum + Object.keys(write).length, 0);
  let whole = true;
  for (let page = 0; page < pages; page++) whole = choose.chance(0.8) && whole;
  return whole;
}
