import type { Asker, HostOptions } from "../../cluster/replica/catch-up-host.ts";
import { followLog, type LogFollower } from "../../cluster/replica/follow-log.ts";
import type { Probe } from "../../cluster/replica/log-probes.ts";
import type { Span } from "../../cluster/replica/spans.ts";
import type { Health } from "../../cluster/status/health.ts";
import { because } from "../../config/files/because.ts";
import type { Install, Need, StageName } from "../../consensus/catch-up/protocol.ts";
import { sha256 } from "../../pools/sha256.ts";
import { type InForce, inForceAtFirst } from "../../wire/configuration.ts";
import { commandAt, digestAt, lastOf, type Segment, sliceSegment } from "../../wire/entries.ts";
import { clusterIdOf, originIndexOf } from "../../wire/genesis.ts";
import { type Certificate, type Digest, type LogIndex, sameBytes, type Term } from "../../wire/types.ts";
import {
  aliveMs,
  applyMs,
  applyMsMax,
  chunkBytesMax,
  chunkEntriesMax,
  entriesWaitingMax,
  replayedMax,
} from "../limits.ts";
import { bytesOfChunk, type Chunk, lastIndexOf } from "./chunk.ts";
import { compareWith, createForkWatch, Forked, type ForkWatch, isUncompared, rollbackOf } from "./fork-watch.ts";
import type { Fetching } from "./history/delivery.ts";
import { markOf, setMark } from "./history/volume-files.ts";
import { type FilesOptions, openReplicaFiles, repairNote } from "./replica-files.ts";
import { Diverged, type ReplicaState } from "./replica-state.ts";
import type { Results } from "./results.ts";
import { Damaged } from "./results-file.ts";
import { isDiskFailure, untilDiskWorks } from "./working-disk.ts";

export type Replica = {
  readonly results: Results;
  readonly state: ReplicaState;
  readonly progress: () => Progress;
  /** The newest configuration that is proven. */
  readonly newest: () => InForce;
  /** Resolves with a reason if only a new start can go on: from a later state in the folder, without a damaged part of the results, or after a disk's failure. */
  readonly restart: Promise<string>;
  /** Calls `listener` after new entries, and from time to time without any. Returns a function that ends the calls. */
  readonly onNews: (listener: () => void) => () => void;
  /** To be called by a request that waits for the next entries. */
  readonly hurry: () => void;
  /** That of the gateway's client. It multiplies the waits for the replica and for the nodes. */
  readonly timeoutScale: number;
  /** For connections of other parts to the same nodes. */
  readonly asker: Asker;
  readonly probe: Probe;
  readonly close: () => Promise<void>;
};

export type Progress = {
  readonly applied: LogIndex;
  /** How far the log is committed; undefined before f+1 validators have answered. */
  readonly committed: LogIndex | undefined;
  /** False during the first replay: the state is old then. */
  readonly isReady: boolean;
  /** True until then, and whenever it has lacked a committed entry for seconds. */
  readonly isBehind: boolean;
  readonly stage: StageName;
  /** Present while `committed` may be out of date: the cause, as in "reaches 0 of 4 validators". */
  readonly doubt?: string | undefined;
  /** The reason if the replica has stopped until the next start. */
  readonly failure: string | undefined;
  /** Of further stores on the replica's thread. */
  readonly health?: readonly Health[];
  /** Present if the failure is that the validators no longer have the replica's log. */
  readonly isForked?: true;
  /** Present while it has compared its log with no connected validator's. */
  readonly isUncompared?: true;
  /** Earlier entries that the gateway should have, and that no node delivers. */
  readonly gaps?: readonly Span[];
  /** Present while earlier entries are fetched from the nodes. */
  readonly history?: Fetching;
};

export type ReplicaOptions = Omit<HostOptions, "onTransferEnded"> &
  FilesOptions & {
    /** The source of entries. Default: the nodes. */
    readonly follow?: typeof followLog;
  };

/** Entries that wait to be applied. */
type Work = {
  readonly segment: Segment;
  /** For the last entry. */
  readonly certificate: Certificate | undefined;
  /** From results.sqlite. */
  readonly isStored: boolean;
  /** Present if the entries are applied, and only wait to be stored. */
  readonly outcomes?: readonly (Uint8Array | undefined)[];
  /** A stored chunk whose outcomes are computed again, with those so far. */
  readonly renewed?: Chunk & { readonly outcomes: (Uint8Array | undefined)[] };
};

type Own = Pick<Replica, "results" | "state"> & {
  readonly options: ReplicaOptions;
  readonly forks: ForkWatch;
  /** The reason, once a certificate has contradicted the stored entries. It outlasts a restart. */
  fork: string | undefined;
  readonly listeners: Set<() => void>;
  follower: LogFollower | undefined;
  waiting: Work[];
  /** Applied entries that are not stored yet. */
  gathered: Chunk | undefined;
  readonly restart: PromiseWithResolvers<string>;
  /** The first commit index that was known: from there on, the state is recent enough for reads. */
  readyAt: number | undefined;
  /** The last missed checkpoint for which a transfer has ended. */
  fetchedUpTo: number;
  isMissedWanted: boolean;
  /** True once a node has continued the stored entries, which rules out a fork. */
  isContinued: boolean;
  /** True once a snapshot transfer has ended, with or without a snapshot. */
  hasTriedSnapshot: boolean;
  isWorking: boolean;
  isClosed: boolean;
  failure: string | undefined;
};

/** An application gives another result than before the restart, for example since its machine was corrected. */
class Outdated extends Diverged {}

/** Entries that are applied between two checks of the gathered chunk's size. */
const pieceEntriesMax = 16;
/** A volume's replica pauses after each slice of work, so that the main one goes first. */
const volumePauseMs = 1;
/** How often the replica looks whether its state is still paused. */
const pausedMs = 50;

/** Throws one line that says what to correct if a file or an address cannot be used. */
export function openReplica(options: ReplicaOptions): Replica {
  const { genesis } = options;
  const cluster = clusterIdOf(sha256, genesis);
  const { results, state } = openReplicaFiles(options, (error) => fail(own, error));
  const newest = (): InForce =>
    own.follower?.newest() ?? results.configurationAfter(results.last) ?? inForceAtFirst(genesis, cluster);
  const probe: Probe = async (node, from) => own.follower?.probe(node, from);
  // Only the gateway's main replica watches for forks.
  const isMain = options.volume === undefined;
  const isOver = (): boolean => own.isClosed || own.failure !== undefined || !isMain;
  const warn = (text: string): void => options.onNote("warn", text);
  const own: Own = {
    options,
    results,
    state,
    forks: createForkWatch({ results, verify: options.verify, probe, newest, isOver, warn }),
    fork: undefined,
    listeners: new Set(),
    follower: undefined,
    waiting: [],
    gathered: undefined,
    isContinued: false,
    // A copy without entries has just begun at a snapshot. Under load there is always a later one, so it must not ask again.
    hasTriedSnapshot: results.first > results.last,
    isWorking: false,
    restart: Promise.withResolvers(),
    readyAt: undefined,
    fetchedUpTo: 0,
    isMissedWanted: false,
    isClosed: false,
    failure: undefined,
  };
  const alive = setInterval(ring, aliveMs / 4, own);
  const fork = markOf(options.folder, "forked");
  if (fork !== undefined) fail(own, new Forked(fork));
  wake(own);
  return {
    results,
    state: own.state,
    progress: () => progressOf(own),
    newest,
    probe,
    restart: own.restart.promise,
    onNews: (listener) => {
      own.listeners.add(listener);
      return () => own.listeners.delete(listener);
    },
    hurry: () => {
      if (!own.isClosed && own.failure === undefined) own.follower?.hurry();
    },
    timeoutScale: options.timeoutScale ?? 1,
    asker: options,
    close: async () => {
      own.isClosed = true;
      clearInterval(alive);
      ring(own);
      await own.follower?.close();
      await own.state.close();
      if (options.volume === undefined) results.close();
    },
  };
}

function progressOf(own: Own): Progress {
  const applied = own.state.appliedIndex();
  const fork = own.failure === undefined ? rollbackOf(own.forks) : own.fork;
  const failure = own.failure ?? fork;
  const { knownIndex, isBehind = true, stage = "learning" } = own.follower?.standing() ?? {};
  // An auditor's gateway reads files, and may replay them with a corrected module.
  const isDisputed = own.options.follow === undefined && own.state.isDisputed();
  const doubt = own.follower?.doubt?.() ?? (isDisputed ? "has a state on which the validators disagree" : undefined);
  own.readyAt ??= knownIndex;
  const isReady = own.readyAt !== undefined && applied >= own.readyAt && failure === undefined;
  return {
    applied,
    committed: knownIndex as LogIndex | undefined,
    isReady,
    isBehind: isBehind || !isReady,
    stage,
    failure,
    ...(doubt !== undefined && { doubt }),
    ...(fork !== undefined && { isForked: true }),
    ...(isUncompared(own.forks) && { isUncompared: true }),
  };
}

function ring({ listeners }: Own): void {
  for (const listener of listeners) listener();
}

function wake(own: Own): void {
  if (own.isWorking) return;
  own.isWorking = true;
  const usualMs = own.options.volume === undefined ? 0 : volumePauseMs;
  const pauseMs = own.state.isPaused() ? pausedMs : usualMs;
  if (pauseMs === 0) setImmediate(work, own, performance.now());
  else setTimeout(() => work(own, performance.now()), pauseMs);
}

/** Applies what waits for a few milliseconds, then lets other work have its turn. */
function work(own: Own, wokenAt: number): void {
  own.isWorking = false;
  if (own.isClosed || own.failure !== undefined) return;
  try {
    // As long as the others had: with fixed slices, a flood of reads would leave its replica ever further behind.
    const now = performance.now();
    const until = now + Math.max(now - wokenAt, applyMs);
    const lastUsedMs = usedMs() + applyMsMax;
    do applyNext(own, Math.min(until, performance.now() + applyMs));
    while (own.waiting.length > 0 && !own.state.isPaused() && performance.now() < until && usedMs() < lastUsedMs);
    if (own.state.isPaused() || (own.waiting.length === 0 && own.follower !== undefined)) own.state.idle();
  } catch (error) {
    fail(own, error);
    return;
  }
  own.follower?.setRoom(hasRoom(own));
  if (own.waiting.length > 0 || own.follower === undefined) wake(own);
}

/** This thread's processor time. */
function usedMs(): number {
  const { user, system } = process.threadCpuUsage();
  return (user + system) / 1000;
}

function fail(own: Own, error: unknown): void {
  if (own.isClosed || own.failure !== undefined) return;
  own.failure = because(error);
  own.waiting = [];
  void own.follower?.close();
  if (error instanceof Diverged) setMark(own.options.folder, "unused", own.failure);
  if (error instanceof Forked) {
    own.fork = own.failure;
    own.options.onNote("warn", own.fork);
    setMark(own.options.folder, "forked", own.fork);
  } else if (error instanceof Outdated) {
    own.options.onNote("warn", own.failure);
    own.restart.resolve("a new copy of the log");
  } else if (error instanceof Damaged) {
    own.options.onNote("warn", `${own.failure}; ${repairNote}`);
    own.restart.resolve("the intact part of its results");
  } else if (isDiskFailure(error)) {
    own.options.onNote("warn", `the ledger cannot be read here: ${own.failure}. The gateway waits for its disk`);
    void untilDiskWorks(own.options.folder, () => own.isClosed).then(
      (works) => works && own.restart.resolve("a disk that accepts writes again"),
    );
  } else own.options.onNote("warn", `the ledger cannot be read here: ${own.failure}. Start the gateway again`);
  ring(own);
}

function applyNext(own: Own, until: number): void {
  const next = own.waiting.shift() ?? nextStored(own);
  if (next === undefined) {
    own.follower ??= follow(own);
    return;
  }
  const { segment } = next;
  if (next.outcomes !== undefined) {
    gather(own, segment, next.outcomes, next.certificate);
    return;
  }
  const limit = Math.min(lastOf(segment), segment.first + pieceEntriesMax - 1) as LogIndex;
  const outcomes = own.state.apply(sliceSegment(segment, segment.first, limit), until);
  if (outcomes.length === 0) {
    own.waiting.unshift(next);
    return;
  }
  if (next.isStored && next.renewed === undefined) compareWithStored(own, segment.first, outcomes);
  const end = (segment.first + outcomes.length - 1) as LogIndex;
  const piece = sliceSegment(segment, segment.first, end);
  const isLast = end === lastOf(segment);
  if (!isLast) {
    const rest = sliceSegment(segment, (end + 1) as LogIndex, lastOf(segment));
    own.waiting.unshift({ ...next, segment: rest });
  }
  next.renewed?.outcomes.push(...outcomes);
  if (isLast && next.renewed !== undefined) own.results.renew(next.renewed);
  // A step of its own, since storing a large outcome takes about as long as computing it.
  if (!next.isStored)
    own.waiting.unshift({
      segment: piece,
      certificate: isLast ? next.certificate : undefined,
      isStored: false,
      outcomes,
    });
}

/** Validators' reports are compared only with the new outcomes, so the stored ones would be served unchecked. The entries are of one chunk. */
function compareWithStored(own: Own, first: LogIndex, outcomes: readonly (Uint8Array | undefined)[]): void {
  const { genesis, volume } = own.options;
  const chunk = genesis.application !== undefined && volume === undefined ? own.results.chunkAt(first) : undefined;
  if (chunk === undefined) return;
  const none = new Uint8Array();
  const stored = chunk.outcomes.slice(first - chunk.first);
  const row = outcomes.findIndex((outcome, i) => !sameBytes(outcome ?? none, stored[i] ?? none));
  if (row >= 0) throw new Outdated(`the application now gives entry ${first + row} another result than the stored one`);
}

/** Entries that an earlier process stored after the last checkpoint. */
function nextStored(own: Own): Work | undefined {
  if (own.follower !== undefined) return undefined;
  const from = (own.state.appliedIndex() + 1) as LogIndex;
  const chunk = own.results.chunkAt(from);
  if (chunk === undefined) return undefined;
  const segment = own.results.segmentOf(chunk);
  const renewed = own.results.isRenewing ? { renewed: { ...chunk, outcomes: [] } } : {};
  return { ...renewed, segment: sliceSegment(segment, from, lastOf(segment)), certificate: undefined, isStored: true };
}

function follow(own: Own): LogFollower {
  const { options, results } = own;
  const chunk = results.chunkAt(results.last);
  const first = inForceAtFirst(options.genesis, clusterIdOf(sha256, options.genesis));
  const committed =
    chunk === undefined ? (results.beginning() ?? first.origin) : { index: lastIndexOf(chunk), hash: chunk.hash };
  const inForce = results.configurationAfter(results.last) ?? first;
  return (options.follow ?? followLog)({
    ...options,
    onOpened: (node) => void compareWith(own.forks, node).catch((error) => fail(own, error)),
    onClosed: (node) => void own.forks.compared.delete(node),
    position: () => ({
      committed,
      inForce,
      appliedIndex: own.state.appliedIndex(),
      hasRoom: hasRoom(own),
      need: needOf(own),
    }),
    appliedIndex: own.state.appliedIndex,
    onConfigured: results.addConfiguration,
    onCommitted: (segments, certificate) => {
      own.isContinued = true;
      for (const segment of segments) {
        own.waiting.push({
          segment,
          certificate: segment === segments.at(-1) ? certificate : undefined,
          isStored: false,
        });
      }
      wake(own);
    },
    onTransferEnded: (installed) => onTransferEnded(own, installed),
    onConflict: (reason) => fail(own, new Diverged(reason)),
  });
}

/** A recovered cluster begins with a state of the one before. */
function lacksState({ state }: Own): boolean {
  return state.appliedIndex() < originIndexOf(state.genesis);
}

function hasRoom(own: Own): boolean {
  const waiting = own.waiting.reduce((sum, { segment }) => sum + segment.entries.count, 0);
  return waiting < entriesWaitingMax && !lacksState(own);
}

function needOf(own: Own): Need | undefined {
  if (lacksState(own)) return { why: "lost", index: originIndexOf(own.state.genesis) };
  if (startsFarBehind(own)) return { why: "far", index: (own.results.last + replayedMax) as LogIndex };
  const index = own.state.missedCheckpoint();
  // Nodes keep only their last snapshots.
  own.isMissedWanted = !progressOf(own).isBehind && index > own.fetchedUpTo;
  return own.isMissedWanted ? { why: "missed", index } : undefined;
}

/** Such a gateway serves sooner from a snapshot. That leaves a gap, which keep-history.ts fills. */
function startsFarBehind(own: Own): boolean {
  const { last } = own.results;
  const mayAsk = !own.hasTriedSnapshot && (last === 0 || own.isContinued);
  return mayAsk && (own.readyAt ?? progressOf(own).committed ?? 0) - last > replayedMax;
}

function onTransferEnded(own: Own, installed: Install | undefined): void {
  own.hasTriedSnapshot = true;
  if (installed !== undefined || own.isMissedWanted)
    own.fetchedUpTo = installed?.manifest.index ?? own.state.missedCheckpoint();
  if (installed?.why === "missed") own.state.alignWith(installed.manifest);
  else if (installed?.why === "far") own.restart.resolve("the nodes' latest snapshot");
  else if (installed !== undefined) own.restart.resolve("the state of the nodes, which no longer have the whole log");
}

/** Adds applied entries to those that are stored next. */
function gather(
  own: Own,
  piece: Segment,
  outcomes: readonly (Uint8Array | undefined)[],
  certificate?: Certificate,
): void {
  const { entries, hashes, first } = piece;
  const rows = Array.from({ length: entries.count }, (_, row) => row);
  const before = own.gathered;
  const chunk: Chunk = {
    first: before?.first ?? first,
    prevHash: before?.prevHash ?? lastHash(own),
    hash: digestAt(hashes, entries.count - 1).slice() as Digest,
    terms: [...(before?.terms ?? []), ...rows.map((row) => (entries.terms[row] ?? 0) as Term)],
    commands: [...(before?.commands ?? []), ...rows.map((row) => commandAt(entries, row))],
    outcomes: [...(before?.outcomes ?? []), ...outcomes],
    certificate,
  };
  own.gathered = chunk;
  if (
    certificate === undefined &&
    own.waiting.length > 0 &&
    chunk.commands.length < chunkEntriesMax &&
    bytesOfChunk(chunk) < chunkBytesMax
  )
    return;
  own.gathered = undefined;
  own.results.write(chunk);
  ring(own);
}

function lastHash({ results, options }: Own): Digest {
  return results.chunkAt(results.last)?.hash ?? results.beginning()?.hash ?? clusterIdOf(sha256, options.genesis);
}
