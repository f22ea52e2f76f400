/** The state of one node's consensus core, and its initial value. Only the rules in this folder change it. */
import { type ChainRows, type Hash, rowChainer } from "../wire/chain.ts";
import type { InForce } from "../wire/configuration.ts";
import { committedPoint, type Durable, type Vote } from "../wire/durable.ts";
import { type Allocate, type Entries, lastOf, type Segment } from "../wire/entries.ts";
import type { Greeting } from "../wire/greeting.ts";
import { faultyMax, quorumOf } from "../wire/quorum.ts";
import {
  type Certificate,
  type Configuration,
  type ElectionProof,
  type LogIndex,
  type NodeId,
  type Point,
  type RequestVote,
  type Signature,
  type SyncRequest,
  sameBytes,
  type Term,
  type TermProof,
  type TimeoutCertificate,
} from "../wire/types.ts";
import type { Bounds } from "./bounds.ts";
import { createSync, type Sync } from "./catch-up/sync-state.ts";
import { usableDisplaced } from "./displaced.ts";
import type { FollowerView } from "./followers.ts";
import { type Backlog, createBacklog } from "./pacing/backlog.ts";
import type { ExpectedWork } from "./pacing/command-cost.ts";
import { type CommandPool, createCommandPool, markLogged } from "./pacing/command-pool.ts";
import type { LinkLoad } from "./pacing/link-load.ts";
import type { Copies } from "./pacing/link-window.ts";
import { createRounds, type Rounds } from "./pacing/round-time.ts";
import type { Passing } from "./passing.ts";
import type { AppendHeader } from "./protocol.ts";
import { createTail, lastIndex, type Tail } from "./tail.ts";
import type { Contact } from "./terms/pings.ts";
import { restartTimer } from "./terms/timers.ts";

/** Times are in ticks of the node's clock. */
export type Config = {
  readonly self: NodeId;
  /** A node whose key was replaced does not vote until it has the new one. Without this, tests need no keys. */
  readonly publicKey?: Uint8Array;
  /** The length of a tick, which relates rounds to work (pacing/round-work.ts). Default: 10. */
  readonly tickMs?: number;
  readonly heartbeatTicks: number;
  readonly electionTimeoutTicksMin: number;
  readonly electionTimeoutTicksMax: number;
  /** After a start, how long a node that all validators have greeted waits for a leader. Default: its election timeout. */
  readonly firstLeaderTicks?: number;
  /** How long a candidate waits for each lower rank, if it hears none of them. */
  readonly candidateDelayTicks: number;
  /** Upper limit of the allowance for late commands (suspicion.ts). */
  readonly fairnessTimeoutTicks: number;
  /** Most batches of a leader that may be uncommitted at once. */
  readonly windowBatches: number;
  /** How long a command waits for others to share its batch, for each batch in flight. */
  readonly batchDelayTicks: number;
  readonly batchCommandsMax: number;
  readonly batchBytesMax: number;
  /** With at least so many validators, this node votes through the leader (votes.ts). Default: 0, for never. */
  readonly throughLeaderFrom?: number;
  /** The default is `wireBounds`; tests use smaller ones. */
  readonly bounds?: Bounds;
  /** With this, tests cut the batches that spare so many bytes, whether or not the link is full (parts.ts). */
  readonly savedBytesMin?: number;
  /** The default is that of pacing/applier-gate.ts; tests use less. */
  readonly applierBytesMax?: number;
  readonly hash: Hash;
  /** Computes the same as `rowChainer(hash)`, which is the default, but faster. */
  readonly chain?: ChainRows;
  /** The receiver must use the same function. Without it, all commands count alike. */
  readonly workOf?: ExpectedWork;
  readonly allocate: Allocate;
  /** Seed of the random part of election timeouts. */
  readonly seed: number;
};

/** An accepted AE of the current leader: half of a proof, should the leader contradict it. */
type AcceptedAppend = { readonly prevIndex: LogIndex; readonly endIndex: LogIndex; readonly frame: Uint8Array };

/** A follower's record of how long its leader keeps commands waiting (suspicion.ts). */
export type Suspicion = {
  /** When this node learned of the leader, or entered the term without one. Earlier waits do not count against it. */
  readonly metTick: number;
  /** Time in which a command was late, less a part of the other time. */
  lateTicks: number;
  /** The ends of appended entries that are not overdue yet, and since when this node knows the oldest of their commands. */
  appended: { readonly end: LogIndex; readonly since: number }[];
  /** The ticks that came late while the oldest command waited, and the lag of each. */
  readonly lags: { readonly tick: number; readonly lag: number }[];
  /** Entries up to this index are overdue until they are applied. */
  overdueIndex: LogIndex;
  /** About the number of entries that were committed in the last election timeout; expensive ones count several times. */
  recentEntries: number;
  /** The late commands that were last shown to all validators, and from when on others may be. */
  shown: string;
  showsFromTick: number;
};

export type EarlyAppend = { readonly header: AppendHeader; readonly entries: Entries; readonly frame: Uint8Array };

export type Follower = {
  readonly kind: "follower";
  /** The leader of this term, once this node has a proof of its election. */
  readonly leader: NodeId | undefined;
  /** The lock point that its election rests on; the leader's log extends it. */
  readonly lock: Point | undefined;
  accepted: AcceptedAppend[];
  /** AEs that begin beyond the end of this node's log, in the order of the leader's log. */
  early: readonly EarlyAppend[];
  /** How far this node's log is known to be the leader's. */
  agreedIndex: LogIndex;
  /** The end of the last AE whose AER waits until earlier work is applied. */
  deferred: Point | undefined;
  readonly suspicion: Suspicion;
  /** Until this tick, relays wait if the leader is behind with earlier ones. */
  relaysGatherUntil: number;
  /** True once the leader has signed a message that proves a lie. */
  hasLied: boolean;
  /** When the leader's connection closed, and when the last AE came since. */
  closed?: { readonly tick: number; heardTick: number } | undefined;
};

export type Candidate = {
  readonly kind: "candidate";
  /** The others may have elected a leader that hides from this node. */
  readonly suspicion: Suspicion;
  lock: Point;
  readonly grants: Map<NodeId, Signature>;
  askedTick: number;
  /** The higher lock that each voter has shown. A liar may withhold the entries of the highest, so this node accepts any. */
  readonly shownLocks: Map<NodeId, Certificate>;
};

export type Leader = {
  readonly kind: "leader";
  readonly proof: ElectionProof;
  readonly followers: Map<NodeId, FollowerView>;
  /** The followers that have lacked certificates in this term. */
  readonly passing: Map<NodeId, Passing>;
  /** Last index of each own uncommitted batch. */
  inFlight: LogIndex[];
  /** The end of the newest batch that went in parts. */
  partsIndex: LogIndex;
  readonly copies: Copies;
  readonly linkLoad: LinkLoad;
  /** When the newest batch was cut. */
  cutTick: number;
  sentTick: number;
  /** When the followers that are far behind last got a heartbeat. */
  remindedTick: number;
};

export type Stall = {
  /** How often the election timer has fired. A failed term counts as the first time. */
  firings: number;
  /** Each lengthens the timeouts. */
  failedTerms: number;
};

export type Role = Follower | Candidate | Leader;

export type State = {
  readonly config: Config;
  readonly configuration: Configuration;
  readonly origin: Point;
  /** In the order of the configuration, which is the same on all nodes. */
  readonly validators: readonly NodeId[];
  /** Whether this node is one of them, with its present key. */
  readonly isValidator: boolean;
  readonly quorum: number;
  readonly faulty: number;
  readonly chain: ChainRows;
  readonly pool: CommandPool;
  readonly backlog: Backlog;
  /** Terms that have ended since the node started: by a planned hand-over, or because a leader or an election failed. */
  readonly endedTerms: { planned: number; failed: number };
  readonly tail: Tail;
  /** Each node's TO for the next term, and when it last came. */
  readonly timeouts: Map<NodeId, { readonly signature: Signature; readonly tick: number }>;
  readonly contacts: Map<NodeId, Contact>;
  /** Requests of candidates whose rank is not due yet. */
  readonly heldVotes: Map<NodeId, RequestVote>;
  /** The tick until which each peer has used up its share of long answers. */
  readonly servedTick: Map<NodeId, number>;

  tick: number;
  random: number;
  term: Term;
  vote: Vote | undefined;
  lock: Certificate | undefined;
  commit: Certificate | undefined;
  /** How far the log is acknowledged in the current term; `nothingMore` if no more of it may be. */
  acknowledged: LogIndex;
  /** This node has acknowledged nothing beyond this point in earlier terms. */
  acknowledgedBefore: Pick<Point, "term" | "index">;
  /** Entries that were removed from the log, up to the lock. */
  displaced: readonly Segment[];
  role: Role;
  enteredTick: number;
  /** The certificate by which this node entered its term. It is stored, and shown to peers that are behind. */
  termProof: TermProof | undefined;
  /** A candidate needs this. A restart loses it on purpose: a leader could otherwise win its own term again, with a shorter log. */
  timeoutCertificate: TimeoutCertificate | undefined;
  /** When this node last asked for the next term, until that request is forgotten. */
  askedTick: number | undefined;
  /** From this tick on, this node pings all validators; infinity while it is content with its leader. */
  seeksFromTick: number;
  /** Since when this node has links to a quorum; undefined while it knows of fewer. */
  hubTick: number | undefined;
  deadlineTick: number;
  /** The end of `firstLeaderTicks`; 0 until that wait begins. */
  firstLeaderTick: number;
  /** The last progress, or start of a term or leader: the election timer counts from here. */
  restartedTick: number;
  /** Present from the first sign that there is no progress, until there is some. */
  stall: Stall | undefined;
  /** True if the term before this one ended because commands were late. */
  isAfterHandOver: boolean;
  /** Bytes that were committed lately (pacing/link-window.ts). */
  carriedBytes: number;
  readonly rounds: Rounds;
  /** What each peer has announced; undefined once its connections have closed. */
  greetings: ReadonlyMap<NodeId, Greeting | undefined>;
  /** The newest certificates for entries that this node does not have. */
  pendingReplication: Certificate | undefined;
  pendingCommit: Certificate | undefined;
  /** The commit certificates that `pendingCommit` has replaced, in order. Votes overtake parts, so their entries may still come. */
  earlierCommits: readonly Certificate[];
  readonly sync: Sync;
  /** The newest SYNC request of each peer that came too early. */
  heldQuestions: ReadonlyMap<NodeId, SyncRequest>;
  /** The configuration that a committed entry created. From then on this core neither votes nor proposes. */
  successor: InForce | undefined;
};

/** What a core hands over to that of the next configuration. */
export type Kept = Pick<State, "pool" | "backlog" | "endedTerms" | "greetings" | "tick" | "random">;

/** Creates the state of a node that starts, or of one that enters its next configuration, from its durable state. */
export function createState(config: Config, durable: Durable, kept: Kept = nothingKept(config)): State {
  const { configuration, origin } = durable;
  const validators = configuration.validators.map(({ id }) => id as NodeId);
  const committed = committedPoint(durable) ?? origin;
  const { pool, backlog, endedTerms, greetings, tick, random } = kept;
  for (const segment of durable.tail) markLogged(pool, segment.entries);
  const state: State = {
    config,
    configuration,
    origin,
    validators,
    isValidator: configuration.validators.some((one) => isSelf(config, one)),
    quorum: quorumOf(validators.length),
    faulty: faultyMax(validators.length),
    chain: config.chain ?? rowChainer(config.hash),
    pool,
    backlog,
    endedTerms,
    tail: createTail(committed.index, committed.hash, durable.tail),
    timeouts: new Map(),
    contacts: new Map(),
    heldVotes: new Map(),
    servedTick: new Map(),
    tick,
    random,
    term: durable.term,
    vote: durable.vote?.term === durable.term ? durable.vote : undefined,
    lock: durable.lock,
    commit: durable.commit,
    acknowledged: durable.acknowledged?.term === durable.term ? durable.acknowledged.index : (0 as LogIndex),
    acknowledgedBefore: { term: durable.term, index: 0 as LogIndex },
    displaced: durable.displaced,
    role: followerOf(undefined, undefined),
    enteredTick: tick,
    termProof: durable.termProof?.value.term === durable.term ? durable.termProof : undefined,
    timeoutCertificate: undefined,
    askedTick: undefined,
    seeksFromTick: Number.POSITIVE_INFINITY,
    hubTick: undefined,
    deadlineTick: 0,
    firstLeaderTick: 0,
    restartedTick: 0,
    stall: undefined,
    isAfterHandOver: false,
    carriedBytes: 0,
    rounds: createRounds(),
    greetings,
    pendingReplication: undefined,
    pendingCommit: undefined,
    earlierCommits: [],
    sync: createSync(tick, committed.index),
    heldQuestions: new Map(),
    successor: undefined,
  };
  // A store may hold entries that a commit or a snapshot has overtaken.
  state.displaced = usableDisplaced(state);
  restartTimer(state);
  // In a new configuration there is no leader that this node could wait for.
  if (durable.term === origin.term) state.deadlineTick = tick + 1;
  return state;
}

function nothingKept({ workOf, seed, applierBytesMax }: Config): Kept {
  const pool = createCommandPool(workOf ?? (() => 0));
  return {
    pool,
    backlog: createBacklog(applierBytesMax),
    endedTerms: { planned: 0, failed: 0 },
    greetings: new Map(),
    tick: 0,
    random: seed >>> 0,
  };
}

/**
 * Replaces the acknowledged index when a commit or a snapshot has replaced uncommitted entries that this node had
 * acknowledged in the term. Another AER in this term could contradict the earlier ones, and make this node look like a liar.
 */
export const nothingMore: LogIndex = Number.MAX_SAFE_INTEGER as LogIndex;

/** True if this node may acknowledge no more entries in its term. */
export function isAbstaining({ acknowledged }: State): boolean {
  return acknowledged === nothingMore;
}

export function followerOf(leader: NodeId | undefined, lock: Point | undefined, tick = 0): Follower {
  const none = 0 as LogIndex;
  const suspicion = {
    metTick: tick,
    lateTicks: 0,
    appended: [],
    lags: [],
    overdueIndex: none,
    recentEntries: 0,
    shown: "",
    showsFromTick: 0,
  };
  const log = { accepted: [], early: [], agreedIndex: none, deferred: undefined };
  return { kind: "follower", leader, lock, ...log, suspicion, relaysGatherUntil: 0, hasLied: false };
}

/** The leader that this node follows or is. */
export function leaderOf({ role, config }: State): NodeId | undefined {
  if (role.kind === "leader") return config.self;
  return role.kind === "follower" ? role.leader : undefined;
}

export function commitIndexOf(state: State): LogIndex {
  return state.tail.base;
}

/** The term of the votes that committed the log; 0 at the origin, where an earlier configuration counted its own terms. */
export function commitTermOf({ commit, origin }: State): Term {
  return commit === undefined || commit.index === origin.index ? (0 as Term) : commit.term;
}

/** True while this node knows an uncommitted entry or command. */
export function hasUncommittedWork(state: State): boolean {
  return lastIndex(state.tail) > state.tail.base || state.pool.waitingCount > 0;
}

/** The validator's rank among the candidates of a term. Rank 0 asks for votes at once, the others wait. */
export function rankOf(state: State, node: NodeId, term: Term): number {
  const { validators } = state;
  const position = validators.indexOf(node);
  return (((position - (term % validators.length)) % validators.length) + validators.length) % validators.length;
}

/** The point of a certificate; without one, the origin, which is below all points of votes. */
export function pointOf(state: State, certificate: Certificate | undefined): Point {
  const { index, hash } = state.origin;
  if (certificate === undefined) return { term: 0 as Term, index, hash };
  return { term: certificate.term, index: certificate.index, hash: certificate.hash };
}

/** Orders points like locks: by the term of the votes, then by index. */
export function comparePoints(a: Pick<Point, "term" | "index">, b: Pick<Point, "term" | "index">): number {
  return a.term - b.term || a.index - b.index;
}

/** Index of the last entry; undefined if there is none. */
export function endOfSegments(segments: readonly Segment[]): LogIndex | undefined {
  const last = segments.at(-1);
  return last === undefined ? undefined : lastOf(last);
}

function isSelf({ self, publicKey }: Config, validator: Configuration["validators"][number]): boolean {
  return validator.id === self && (publicKey === undefined || sameBytes(validator.publicKey, publicKey));
}
