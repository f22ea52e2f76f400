/** One consensus core under test, fed with events as the verifier would: signatures are made up, since it checks none. */
import { hash } from "node:crypto";
import type { Effect, Event, Outgoing } from "../../consensus/protocol.ts";
import { type Config, createState, type State } from "../../consensus/state.ts";
import { step } from "../../consensus/step.ts";
import { hashAt, lastHash, lastIndex } from "../../consensus/tail.ts";
import { type InForce, inForceAtFirst } from "../../wire/configuration.ts";
import type { Durable } from "../../wire/durable.ts";
import { digestAt, type Entries, emptyColumns } from "../../wire/entries.ts";
import { quorumOf } from "../../wire/quorum.ts";
import type {
  Certificate,
  Digest,
  ElectionProof,
  LogIndex,
  NodeId,
  Ping,
  Point,
  Signature,
  Term,
  TimeoutCertificate,
} from "../../wire/types.ts";

export const genesis: Digest = new Uint8Array(32).fill(9) as Digest;
/** The first configuration of a cluster with these validators. */
export function validatorsOf(...ids: readonly number[]): InForce {
  const validators = ids.map((id) => ({ id, name: `node${id}`, publicKey: new Uint8Array(32).fill(id) }));
  return inForceAtFirst({ name: "bench", validators, clients: [], admins: [] }, genesis);
}

export const none: Durable = {
  ...validatorsOf(0, 1, 2, 3),
  term: 0 as Term,
  vote: undefined,
  lock: undefined,
  acknowledged: undefined,
  commit: undefined,
  tail: [],
  displaced: [],
};

export const config: Config = {
  self: 0 as NodeId,
  heartbeatTicks: 5,
  electionTimeoutTicksMin: 50,
  electionTimeoutTicksMax: 60,
  candidateDelayTicks: 3,
  fairnessTimeoutTicks: 500,
  windowBatches: 2,
  batchDelayTicks: 0,
  batchCommandsMax: 3,
  batchBytesMax: 10_000,
  hash: (bytes) => hash("sha256", bytes, "buffer"),
  workOf: () => 0,
  allocate: (bytes) => new Uint8Array(bytes),
  seed: 1,
};

export function core(changes: Partial<Config> = {}, durable: Partial<Durable> = {}): State {
  return createState({ ...config, ...changes }, { ...none, ...durable });
}

export const signature = new Uint8Array(64) as Signature;
const endorsements = [1, 2, 3].map((node) => ({ node: node as NodeId, signature }));

export function commands(requests: readonly number[], term = 0, client = 7): Entries {
  const columns = emptyColumns(requests.length);
  requests.forEach((request, row) => {
    columns.starts[row] = row * 10;
    columns.ends[row] = row * 10 + 10;
    columns.clients[row] = client;
    columns.requests[row] = request;
    columns.terms[row] = term;
    columns.leaves.set(config.hash(Buffer.from(`${client}/${request}`)), row * 32);
  });
  return { count: requests.length, data: new Uint8Array(requests.length * 10), ...columns };
}

/** Chain hash after entries of these requests, all of one term, behind (index, prev). */
export function chainAfter(state: State, prevIndex: number, prev: Uint8Array, entries: Entries): Digest {
  const hashes = state.chain(prev, (prevIndex + 1) as LogIndex, entries.terms, entries.leaves);
  return entries.count === 0 ? (prev as Digest) : digestAt(hashes, entries.count - 1);
}

export function certificate(term: number, index: number, hash: Digest): Certificate {
  return { term: term as Term, index: index as LogIndex, hash, endorsements };
}

export function timeoutCertificate(term: number): TimeoutCertificate {
  return { term: term as Term, endorsements };
}

export function point(term: number, index: number, hash: Digest): Point {
  return { term: term as Term, index: index as LogIndex, hash };
}

export function proof(term: number, leader: number, lock: Point = point(0, 0, genesis)): ElectionProof {
  return { term: term as Term, leader: leader as NodeId, lock, endorsements };
}

/** An AE as `leader` sends it behind the log of `state`, unless told where. */
export function append(
  state: State,
  term: number,
  leader: number,
  requests: readonly number[],
  more: { prevIndex?: number; prevHash?: Digest; proof?: ElectionProof | undefined; entryTerm?: number } = {},
): Event {
  const prevIndex = (more.prevIndex ?? lastIndex(state.tail)) as LogIndex;
  const prevHash = more.prevHash ?? hashAt(state.tail, prevIndex) ?? lastHash(state.tail);
  const entries = commands(requests, more.entryTerm ?? term);
  const endHash = chainAfter(state, prevIndex, prevHash, entries);
  const header = { term: term as Term, leader: leader as NodeId, prevIndex, prevHash, endHash, proof: more.proof };
  return { kind: "appendEntries", header, entries, frame: Buffer.from(`AE ${term} ${prevIndex} ${requests}`) };
}

export function timeout(term: number, node: number): Event {
  return { kind: "timeout", value: { term: term as Term, node: node as NodeId }, signature };
}

/** The RV of a candidate without a lock. */
export function requestVote(term: number, candidate: number): Event {
  const value = { term: term as Term, candidate: candidate as NodeId, lock: undefined };
  return { kind: "requestVote", value: { ...value, timeout: timeoutCertificate(term) } };
}

export type Claims = Partial<Pick<Ping, "seeking" | "hears" | "hub" | "proof">>;

/** A ping of `node`, which claims only what is given. The core does not read its receiver. */
export function ping(term: number, node: number, claims: Claims = {}): Event {
  const bare = { term: term as Term, node: node as NodeId, to: 0 as NodeId, proof: undefined };
  return { kind: "ping", value: { ...bare, seeking: false, hears: false, hub: false, ...claims } };
}

/** All other validators connect. */
export function greetAll(state: State): State {
  for (const node of state.validators.filter((id) => id !== state.config.self))
    step(state, { kind: "greeted", node, throughLeaderFrom: 0 });
  return state;
}

/** The others show this node the timeout certificate of a term, and that they hear it. So it enters the term as a hub. */
export function enterAsHub(state: State, term: number): Effect[] {
  const claims: Claims = { hears: true, proof: { $case: "timeout", value: timeoutCertificate(term) } };
  const others = state.validators.filter((node) => node !== state.config.self);
  return others.flatMap((node) => step(state, ping(term, node, claims)));
}

export function ticks(state: State, count: number): Effect[] {
  return Array.from({ length: count }, () => step(state, { kind: "tick" })).flat();
}

/** Messages that effects send or release, in short. */
export function messages(effects: readonly Effect[]): string[] {
  return effects.flatMap((effect) => {
    if (effect.kind === "send") return [shortOf(effect.message)];
    return effect.kind === "write" ? effect.release.map((message) => `${shortOf(message)}, once durable`) : [];
  });
}

function shortOf(message: Outgoing): string {
  const to = typeof message.to === "string" ? message.to : message.to.join(",");
  switch (message.kind) {
    case "append":
      return `AE(${message.header.term}, ${message.header.prevIndex}+${message.entries?.count ?? 0}${message.header.proof ? ", EP" : ""}) to ${to}`;
    case "relay":
      return `RELAY(${message.entries.count}) to ${to}`;
    case "sync":
      return `SYNC(${message.prevIndex}.., ${message.end.$case} ${message.end.value.index}) to ${to}`;
    case "body": {
      const { $case, value } = message.body;
      switch ($case) {
        case "appendEntriesResponse":
          return `AER(${value.term}, ${value.index}) to ${to}`;
        case "commitVote":
          return `CV(${value.term}, ${value.index}) to ${to}`;
        case "timeout":
          return `TO(${value.term}) to ${to}`;
        case "ping": {
          const claims = (["seeking", "hears", "hub"] as const).filter((claim) => value[claim]);
          const shown = value.proof === undefined ? [] : [`${value.proof.$case} proof`];
          return `PING(${[value.term, ...claims, ...shown].join(", ")}) to ${to}`;
        }
        case "requestVote":
          return `RV(${value.term}, lock ${value.lock?.index ?? 0}) to ${to}`;
        case "requestVoteResponse":
          return `RVR(${value.term}, ${value.granted ? "granted" : "refused"}, lock ${value.lock?.index}) to ${to}`;
        case "nack":
          return `NACK(${value.term}, last ${value.lastIndex}, commit ${value.commitIndex}) to ${to}`;
        case "syncRequest":
          return `SYNC?(${value.fromIndex}${value.want ? `, want ${value.want.index}` : ""}) to ${to}`;
        default:
          return `${$case} to ${to}`;
      }
    }
  }
}

/** Node 0 as follower of `leader` in `term`. */
export function following(term: number, leader: number, durable: Partial<Durable> = {}): State {
  const state = core({}, durable);
  step(state, append(state, term, leader, [], { proof: proof(term, leader) }));
  return state;
}

/** Node 0 as leader of term 4, in which its rank is 0. */
export function leading(changes: Partial<Config> = {}): State {
  const state = core(changes);
  elect(state, 4);
  return state;
}

/** Node 0 enters a term in which it has rank 0, and a quorum votes for it. */
export function elect(state: State, of: number): void {
  const term = of as Term;
  enterAsHub(state, term);
  for (const voter of state.validators.slice(0, quorumOf(state.validators.length))) {
    const lock = point(0, 0, genesis);
    const value = { term, voter, candidate: 0 as NodeId, lock, granted: true, voterLock: undefined };
    step(state, { kind: "requestVoteResponse", value, signature });
  }
  if (state.role.kind !== "leader") throw new Error("node 0 was not elected");
}
