/**
 * The smallest world around the real consensus core: three honest nodes, a fourth that lies, and everything that was ever signed.
 * A message, once sent, may arrive at any time, any number of times, or never, so what was sent is a set that only grows; and a
 * certificate exists as soon as enough honest nodes have signed for it, since the liar signs whatever is missing.
 */

import { createBacklog } from "../../consensus/pacing/backlog.ts";
import type { Waiting } from "../../consensus/pacing/command-pool.ts";
import { createRounds } from "../../consensus/pacing/round-time.ts";
import { createTurns, restoreLine, type Turns, waitingLines } from "../../consensus/pacing/turns.ts";
import type { AppendHeader, Effect, Outgoing } from "../../consensus/protocol.ts";
import { type Config, createState, followerOf, nothingMore, type State } from "../../consensus/state.ts";
import { turnTicks } from "../../consensus/terms/timers.ts";
import { sha256 } from "../../pools/sha256.ts";
import { chainer, leafHash } from "../../wire/chain.ts";
import { inForceAtFirst } from "../../wire/configuration.ts";
import type { Durable, Write } from "../../wire/durable.ts";
import { type Entries, emptyColumns, lastOf, type Segment, sliceSegment } from "../../wire/entries.ts";
import type {
  Certificate,
  ClientId,
  Digest,
  Endorsement,
  LogIndex,
  NodeId,
  Point,
  RequestId,
  RequestVote,
  RequestVoteResponse,
  Signature,
  Term,
} from "../../wire/types.ts";
import { Fingerprint } from "./fingerprint.ts";
import { flawOfDisk, flawOfMessage } from "./move-properties.ts";

export const honest: readonly NodeId[] = [0, 1, 2].map((id) => id as NodeId);
export const liar = 3 as NodeId;
export const quorum = 3;
export const genesisHash: Digest = new Uint8Array(32).fill(1) as Digest;
export const genesis: Point = { term: 0 as Term, index: 0 as LogIndex, hash: genesisHash };

const members = [...honest, liar].map((id) => ({ id, name: `node${id}`, publicKey: new Uint8Array(32).fill(id) }));
const inForce = inForceAtFirst({ name: "model", validators: members, clients: [], admins: [] }, genesisHash);

/** Signatures are ideal: the model records who signed what, and their bytes mean nothing. */
export const signature: Signature = new Uint8Array(64) as Signature;
export const endorsements: readonly Endorsement[] = [0, 1, 3].map((node) => ({ node: node as NodeId, signature }));

const configOf = (self: NodeId): Config => ({
  self,
  heartbeatTicks: 1,
  electionTimeoutTicksMin: 1_000_000,
  electionTimeoutTicksMax: 1_000_000,
  candidateDelayTicks: 1,
  fairnessTimeoutTicks: 1_000_000,
  windowBatches: 4,
  batchDelayTicks: 0,
  batchCommandsMax: 1,
  batchBytesMax: 1000,
  hash: sha256,
  workOf: () => 0,
  allocate: (bytes) => new Uint8Array(bytes),
  seed: 1,
});
const configs = new Map(honest.map((id) => [id, configOf(id)]));

/** Two commands, as a client has signed them. */
export const commands: readonly Uint8Array[] = [Uint8Array.of(1), Uint8Array.of(2)];

const leaves: Digest[] = [];

function leafOf(command: number): Digest {
  leaves[command] ??= leafHash(sha256, commands[command] ?? new Uint8Array(1));
  return leaves[command];
}

const entriesByTerm: Entries[][] = [];

/** One command as entries of a term. */
export function entriesOf(command: number, term: Term): Entries {
  entriesByTerm[term] ??= [];
  entriesByTerm[term][command] ??= createEntries(command, term);
  return entriesByTerm[term][command];
}

function createEntries(command: number, term: Term): Entries {
  const data = commands[command] ?? new Uint8Array(1);
  const columns = emptyColumns(1);
  columns.starts[0] = 0;
  columns.ends[0] = 1;
  columns.payloadStarts[0] = 0;
  columns.payloadEnds[0] = 1;
  columns.clients[0] = 7 as ClientId;
  columns.requests[0] = (command + 1) as RequestId;
  columns.terms[0] = term;
  columns.leaves.set(leafOf(command));
  return { count: 1, data, ...columns };
}

export const noEntries: Entries = { count: 0, data: new Uint8Array(0), ...emptyColumns(0) };

const chain = chainer(sha256);

/** Every entry of any log, by its chain hash. */
export type Known = Map<
  string,
  {
    readonly prev: string;
    readonly prevHash: Digest;
    readonly index: number;
    readonly term: Term;
    readonly command: number;
  }
>;

const hexOfByte = Array.from({ length: 256 }, (_, byte) => byte.toString(16).padStart(2, "0"));

/** The first six bytes. A table is several times as fast as a Buffer, and searches spend much of their time here. */
export function hex(bytes: Uint8Array): string {
  let text = "";
  for (let at = 0; at < 6; at++) text += hexOfByte[bytes[at] ?? 0];
  return text;
}

/** The hash behind a point with one more entry; noted, so that the chain can be shown. */
export function extend(known: Known, prevHash: Digest, prevIndex: number, command: number, term: Term): Digest {
  const leaf = leafOf(command);
  const hash = chain(prevHash, (prevIndex + 1) as LogIndex, term, leaf);
  known.set(hex(hash), { prev: hex(prevHash), prevHash, index: prevIndex + 1, term, command });
  return hash;
}

/** `key` covers all of its state that may make a difference to what it does next. */
export type HonestNode = { readonly core: State; readonly durable: Durable; readonly key: Fingerprint };

export type AppendFact = { readonly header: AppendHeader; readonly entries: Entries };

/** Everything that honest nodes have sent so far. The liar's messages need no record. */
export type Said = {
  /** Who asked for a term, who signed for a point, who granted a vote: sets of honest signers, as bits. */
  readonly timeouts: ReadonlyMap<number, number>;
  readonly votes: ReadonlyMap<string, { readonly kind: "A" | "C"; readonly point: Point; readonly signers: number }>;
  readonly grants: ReadonlyMap<
    string,
    { readonly term: Term; readonly candidate: NodeId; readonly lock: Point; readonly signers: number }
  >;
  readonly requests: ReadonlyMap<string, RequestVote>;
  readonly responses: ReadonlyMap<string, RequestVoteResponse>;
  readonly appends: ReadonlyMap<string, AppendFact>;
  /** Covers all of the above. */
  readonly key: Fingerprint;
};

export type World = {
  readonly nodes: readonly HonestNode[];
  readonly said: Said;
  readonly crashes: number;
  /** Candidates that were refused for their lock in the term they are in, as bits; shown only, and no part of the state. */
  readonly refused: number;
};

export function firstWorld(): World {
  const durable: Durable = {
    ...inForce,
    term: 0 as Term,
    vote: undefined,
    lock: undefined,
    acknowledged: undefined,
    commit: undefined,
    tail: [],
    displaced: [],
  };
  const nodes = honest.map((id) => nodeOf(startCore(id, durable), durable));
  const none = new Map();
  return {
    nodes,
    said: {
      timeouts: none,
      votes: none,
      grants: none,
      requests: none,
      responses: none,
      appends: none,
      key: new Fingerprint(),
    },
    crashes: 0,
    refused: 0,
  };
}

export function startCore(id: NodeId, durable: Durable): State {
  const config = configs.get(id);
  if (config === undefined) throw new Error(`node ${id} is not honest`);
  return calm(createState(config, durable));
}

/** A wait that began at this tick is over for every rank: no peer claims to be a hub, so none is longer than two turns. */
export function twoTurnsAgo(core: State): number {
  return -2 * turnTicks(core);
}

/** Links are no part of a world. Each move decides again whether its node is a hub, as a liar's pings could. */
export function setLinks(core: State, isHub: boolean): void {
  const heard = { term: 0 as Term, seeking: false, hears: isHub, hub: false, tick: core.tick };
  for (const node of core.validators) if (node !== core.config.self) core.contacts.set(node, { heard });
  core.seeksFromTick = twoTurnsAgo(core);
  core.hubTick = isHub ? twoTurnsAgo(core) : undefined;
}

/**
 * Time is not explored: timers fire when a move says so, and every question may be asked again at once. Of ticks only this is left:
 * whether the ranks behind the first are due.
 */
export function calm(core: State): State {
  const due = core.tick > core.enteredTick;
  core.tick = due ? 10 : 0;
  core.enteredTick = due ? twoTurnsAgo(core) : 0;
  core.deadlineTick = Number.MAX_SAFE_INTEGER;
  core.stall = undefined;
  // A node that others ask may have been without progress for long.
  core.restartedTick = -core.config.electionTimeoutTicksMin;
  core.isAfterHandOver = false;
  if (core.askedTick !== undefined) core.askedTick = core.tick;
  core.contacts.clear();
  core.seeksFromTick = Number.POSITIVE_INFINITY;
  core.hubTick = undefined;
  core.sync.source = undefined;
  core.sync.fetchTick = -1_000_000;
  core.sync.fetchAttempts = 0;
  core.sync.fetchFailures = 0;
  core.sync.stalledAt = core.tail.base;
  core.sync.stalledTick = core.tick;
  if (core.servedTick.size > 0) core.servedTick.clear();
  core.sync.askedNode = undefined;
  core.sync.askedFrom = core.tail.base;
  core.sync.arrivedUpTo = core.tail.base;
  core.sync.askedTicks = new Map();
  core.sync.answerTicks = 0;
  core.sync.earlyAt = core.tail.base;
  core.sync.aheadIndex = core.tail.base;
  core.tail.recent = { from: core.tail.base, hash: core.tail.baseHash, parts: [] };
  core.random = 1;
  for (const [node, one] of core.timeouts) core.timeouts.set(node, { ...one, tick: core.tick });
  const { role } = core;
  if (role.kind === "candidate") role.askedTick = core.tick;
  if (role.kind === "leader") {
    role.cutTick = core.tick;
    role.sentTick = core.tick;
    role.remindedTick = core.tick;
    role.followers.clear();
    role.passing.clear();
  }
  if (role.kind === "follower") {
    role.accepted = [];
    // The model delivers AEs in every order, so keeping an early one adds no behaviour.
    role.early = [];
  }
  return core;
}

export function cloneCore(core: State): State {
  const { role, pool } = core;
  const clients: State["pool"]["clients"] = new Map();
  for (const [id, client] of pool.clients) {
    const committed = { ...client.committed, runs: client.committed.runs.slice() };
    const requests = new Map<number, Waiting>();
    for (const [request, waiting] of client.requests) requests.set(request, { ...waiting });
    clients.set(id, { ...client, requests, logged: copyOf(client.logged), committed });
  }
  return {
    ...core,
    sync: { ...core.sync },
    rounds: createRounds(),
    endedTerms: { planned: 0, failed: 0 },
    pool: { ...pool, clients, turns: copyTurns(pool.turns, clients) },
    backlog: createBacklog(),
    tail: { ...core.tail, segments: [...core.tail.segments] },
    timeouts: copyOf(core.timeouts),
    contacts: new Map(),
    heldVotes: copyOf(core.heldVotes),
    servedTick: new Map(),
    role:
      role.kind === "candidate"
        ? { ...role, grants: copyOf(role.grants), shownLocks: copyOf(role.shownLocks) }
        : role.kind === "leader"
          ? { ...role, followers: new Map(), passing: new Map(), inFlight: [...role.inFlight] }
          : { ...followerOf(role.leader, role.lock), agreedIndex: role.agreedIndex },
  };
}

/** For small maps, a loop is faster than the constructor. */
function copyOf<Key, Value>(map: ReadonlyMap<Key, Value>): Map<Key, Value> {
  const copy = new Map<Key, Value>();
  for (const [key, value] of map) copy.set(key, value);
  return copy;
}

/** The core changes waiting commands in place, so the lines get the copies that `clients` has. */
function copyTurns(turns: Turns<Waiting>, clients: State["pool"]["clients"]): Turns<Waiting> {
  const copy = createTurns<Waiting>(turns.quantum);
  for (const line of waitingLines(turns)) {
    const requests = clients.get(line.client)?.requests;
    const items = line.items.map((waiting) => (waiting?.gone === false ? requests?.get(waiting.request) : waiting));
    const own = { ...line, items, next: undefined };
    copy.lines.set(own.client, own);
    restoreLine(copy, own);
  }
  return copy;
}

/** One change of a node's disk. */
export function written(durable: Durable, write: Write): Durable {
  let { tail, displaced } = durable;
  if (write.displaced !== undefined) displaced = write.displaced;
  const cut = write.truncateAfter;
  if (cut !== undefined) tail = tail.flatMap((segment) => keptOf(segment, 1, cut));
  if (write.append !== undefined) tail = [...tail, write.append];
  const { term, termProof, vote, lock, acknowledged, commit, configuration, origin } = { ...durable, ...write };
  if (write.commit !== undefined) {
    const from = write.commit.index + 1;
    tail = tail.flatMap((segment) => keptOf(segment, from, Number.MAX_SAFE_INTEGER));
  }
  return { configuration, origin, term, termProof, vote, lock, acknowledged, commit, tail, displaced };
}

function keptOf(segment: Segment, from: number, to: number): Segment[] {
  const start = Math.max(from, segment.first);
  const end = Math.min(to, lastOf(segment));
  return start > end ? [] : [sliceSegment(segment, start as LogIndex, end as LogIndex)];
}

/** Adds what a node says to what was said. */
export function withSaid(said: Said, node: NodeId, messages: readonly Outgoing[]): Said {
  let next = said;
  const bit = 1 << node;
  const add = (fact: string, change: Partial<Said>): void => {
    next = { ...next, ...change, key: next.key.withMember(fact) };
  };
  for (const message of messages) {
    if (message.kind === "append") {
      const { header } = message;
      const entries = message.entries ?? noEntries;
      const key = `${header.term} ${header.leader} ${header.prevIndex} ${hex(header.prevHash)} ${hex(header.endHash)} ${header.proof !== undefined}`;
      if (!next.appends.has(key))
        add(`append ${key}`, { appends: new Map(next.appends).set(key, { header, entries }) });
      continue;
    }
    if (message.kind !== "body") continue;
    const { body } = message;
    switch (body.$case) {
      case "timeout": {
        const { term } = body.value;
        const before = next.timeouts.get(term) ?? 0;
        if ((before & bit) !== 0) break;
        add(`timeout ${node} ${term}`, { timeouts: new Map(next.timeouts).set(term, before | bit) });
        break;
      }
      case "appendEntriesResponse":
      case "commitVote": {
        const kind = body.$case === "commitVote" ? "C" : "A";
        const { term, index, hash } = body.value;
        const key = `${kind} ${term} ${index} ${hex(hash)}`;
        const before = next.votes.get(key)?.signers ?? 0;
        if ((before & bit) !== 0) break;
        const vote = { kind, point: { term, index, hash }, signers: before | bit } as const;
        add(`vote ${node} ${key}`, { votes: new Map(next.votes).set(key, vote) });
        break;
      }
      case "requestVote": {
        const { term, candidate, lock } = body.value;
        const key = `${term} ${candidate} ${lock?.term} ${lock?.index}`;
        if (!next.requests.has(key)) add(`request ${key}`, { requests: new Map(next.requests).set(key, body.value) });
        break;
      }
      case "requestVoteResponse": {
        const { term, candidate, lock, granted, voterLock, voter } = body.value;
        if (lock === undefined) break;
        const at = `${term} ${candidate} ${lock.term} ${lock.index} ${hex(lock.hash)}`;
        if (granted) {
          const before = next.grants.get(at)?.signers ?? 0;
          if ((before & bit) === 0) {
            const grant = { term, candidate, lock, signers: before | bit };
            add(`grant ${node} ${at}`, { grants: new Map(next.grants).set(at, grant) });
          }
        }
        const key = `${voter} ${granted} ${at} ${voterLock?.term} ${voterLock?.index}`;
        if (!next.responses.has(key))
          add(`response ${key}`, { responses: new Map(next.responses).set(key, body.value) });
        break;
      }
      default:
        break;
    }
  }
  return next;
}

/** Signers that a certificate lacks may be the liar, who is one. */
export function isCertified(signers: number): boolean {
  let count = 1;
  for (const id of honest) if ((signers & (1 << id)) !== 0) count++;
  return count >= quorum;
}

/** Whether so many honest signers make a certificate: the liar adds its signature, and who is away none. */
export function enoughWith(lies: boolean): (signers: number) => boolean {
  return lies ? isCertified : (signers) => signers === 0b111;
}

export function certificateOf({ term, index, hash }: Point): Certificate {
  return { term, index, hash, endorsements };
}

export function nodeOf(core: State, durable: Durable): HonestNode {
  return { core, durable, key: keyOf(core, durable) };
}

function keyOf(core: State, durable: Durable): Fingerprint {
  const key = new Fingerprint();
  key.add(core.term).add(Number(core.tick > 0));
  key.add(core.vote?.term).add(core.vote?.candidate);
  addPoint(key, core.vote?.lock);
  addPoint(key, core.lock);
  addPoint(key, core.commit);
  key.add(core.acknowledged === nothingMore ? -2 : core.acknowledged).add(core.tail.base);
  addSegments(key, core.tail.segments);
  addSegments(key, core.displaced);
  addRole(key, core.role);
  key.add(core.timeoutCertificate?.term).add(Number(core.askedTick !== undefined));
  // A peer that is shown a timeout certificate may stand. All other proofs act alike.
  key.add(Number(core.termProof?.$case === "timeout"));
  addPoint(key, core.pendingReplication);
  addPoint(key, core.pendingCommit);
  for (const certificate of core.earlierCommits) addPoint(key, certificate);
  for (const { id } of members) {
    const held = core.heldVotes.get(id);
    key.add(Number(core.timeouts.has(id))).add(held?.term);
    addPoint(key, held?.lock);
  }
  key.add(core.pool.clients.size);
  for (const { requests, logged, committed } of core.pool.clients.values()) {
    key.add(requests.size).add(logged.size).add(committed.highest);
    for (const id of requests.keys()) key.add(id);
    for (const [block, bits] of logged) key.add(block).add(bits);
  }
  addPoint(key, durable.lock);
  return key.add(durable.term).add(durable.acknowledged?.term).add(durable.acknowledged?.index);
}

function addPoint(key: Fingerprint, point: Point | Certificate | undefined): void {
  key.add(point?.term);
  if (point !== undefined) key.add(point.index).addDigest(point.hash);
}

function addSegments(key: Fingerprint, segments: readonly Segment[]): void {
  key.add(segments.length);
  for (const { hashes } of segments) key.addDigest(hashes, hashes.length - 32);
}

function addRole(key: Fingerprint, role: State["role"]): void {
  key.add(role.kind.charCodeAt(0));
  if (role.kind === "follower") {
    key.add(role.leader);
    addPoint(key, role.lock);
  } else if (role.kind === "candidate") {
    for (const { id } of members) key.add(Number(role.grants.has(id)));
    addPoint(key, role.lock);
    for (const { id } of members) addPoint(key, role.shownLocks.get(id));
  } else if (role.kind === "leader") {
    key.add(role.inFlight.length);
    for (const index of role.inFlight) key.add(index);
  }
}

export type Outcome = {
  readonly node: HonestNode;
  readonly messages: readonly Outgoing[];
  /** The reason of a halt, or how the move itself broke an invariant. */
  readonly flaw: string | undefined;
  /** Whom evidence that it wrote accuses. */
  readonly accused: readonly NodeId[];
};

/**
 * Effects in order: what is written, and what is said, each after what it waits for. A crash lets only so many of the writes reach
 * the disk; what waits for no write was said all the same.
 */
export function carryOut(before: HonestNode, core: State, effects: readonly Effect[], writesMax: number): Outcome {
  let { durable } = before;
  const messages: Outgoing[] = [];
  const accused: NodeId[] = [];
  let flaw: string | undefined;
  let writes = 0;
  const say = (said: readonly Outgoing[]): void => {
    for (const message of said) flaw ??= flawOfMessage(message, durable);
    messages.push(...said);
  };
  for (const effect of effects) {
    if (effect.kind === "write" && ++writes <= writesMax) {
      durable = written(durable, effect.write);
      accused.push(...(effect.write.evidence?.accused ?? []));
      say(effect.release);
    } else if (effect.kind === "send") say([effect.message]);
    else if (effect.kind === "halt") flaw ??= `Halted: ${effect.reason}`;
  }
  const liars = accused.filter((id) => id === liar);
  if (liars.length < accused.length) flaw ??= `NoFraming: node ${core.config.self} accuses ${accused.join()}`;
  flaw ??= flawOfDisk(before.durable, durable);
  const crashed = writes > writesMax || writesMax < Number.POSITIVE_INFINITY;
  const after = crashed ? startCore(core.config.self, durable) : calm(core);
  return { node: nodeOf(after, durable), messages, flaw, accused };
}
