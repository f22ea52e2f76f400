/**
 * Sender: signs this node's messages and sends them.
 *
 * In    `send` and `configured` from consensus and, once durable, from log; `leader` from consensus; `results`,
 *       `repeatsEnd`, `queryResponse` from applier; `hints`, `answerMode`, `forward` from receiver
 * Out   frames to the transport; this node's own votes and `configured` to commit tracker and consensus; `reply` to
 *       receiver, which has the clients' connections; `repeatsSigned` to applier
 * Owns  the signing key, the outgoing links
 * Rule  docs/internals/consensus.md, Messages; `guard` below refuses to sign a vote for a lower term, or two votes in one term
 */

import type { Outgoing, Recipients } from "../consensus/protocol.ts";
import { interpolate } from "../pools/erasure-code.ts";
import { encodeTrailer } from "../wire/answer-trailer.ts";
import { type AnswerMode, buildTree, busyAnswersMin } from "../wire/answer-tree.ts";
import type { Hash } from "../wire/chain.ts";
import type { InForce } from "../wire/configuration.ts";
import { isOfConfiguration } from "../wire/domain.ts";
import { commandAt, commandBytes, type Entries, sliceEntries } from "../wire/entries.ts";
import { encodeEnvelope, encodeSigned, sealInPlace, type Unsealed } from "../wire/envelope.ts";
import { withHints } from "../wire/hints.ts";
import { entriesBytesMax, frameBytesMax } from "../wire/limits.ts";
import { cutFrame, encodeHolders, partsNeeded, provePieces } from "../wire/parts.ts";
import { responseToSeal } from "../wire/results.ts";
import { shortResults } from "../wire/short-answers.ts";
import { digestInput, signatureInput } from "../wire/signature-input.ts";
import type {
  Body,
  BodyCase,
  ClientId,
  Configuration,
  Digest,
  Entry,
  LogIndex,
  NodeId,
  Part,
  QueryResponse,
  Signature,
  Term,
} from "../wire/types.ts";
import type { Answers } from "./applier/collect-answers.ts";
import { type Barrier, type Configured, createBarrier, isComplete } from "./configured.ts";
import { type Counters, type Post, tally, unreachable } from "./mailbox.ts";
import {
  type Bulk,
  type BulkState,
  bulkOf,
  bulkOfPart,
  createBulkState,
  endLeadership,
  isPaused,
} from "./sender/bulk.ts";
import { mailOfVote } from "./vote-mail.ts";

export type Config = {
  readonly cluster: Digest;
  readonly self: NodeId;
  /** The configuration in force when the node starts. */
  readonly inForce: InForce;
  /** The shortest one. */
  readonly electionTimeoutMs: number;
  /** SHA-256. */
  readonly hash: Hash;
};

export type Mail =
  | { readonly kind: "send"; readonly message: Outgoing }
  /** From receiver: whether a peer wants hints. */
  | { readonly kind: "hints"; readonly node: NodeId; readonly wanted: boolean }
  /** From receiver: this node's part of a batch, which the leader has signed. Peers wait for it for `waitMs`. */
  | { readonly kind: "forward"; readonly to: readonly NodeId[]; readonly frame: Uint8Array; readonly waitMs: number }
  /** From receiver: which answers a client wants. */
  | { readonly kind: "answerMode"; readonly client: ClientId; readonly mode: AnswerMode; readonly isShort?: true }
  /** From consensus: the leader that this node follows or is, and the clients that should send it their commands themselves. */
  | { readonly kind: "leader"; readonly leader: NodeId | undefined; readonly clients: readonly ClientId[] }
  | ({ readonly kind: "results" } & Answers)
  /** From applier: it sends further large repeated results only when this mail is answered. */
  | { readonly kind: "repeatsEnd" }
  | ({ readonly kind: "queryResponse" } & Omit<QueryResponse, "node">)
  | Configured;

export type Io = {
  /** Signs `input`, which stands for the messages `signed` (see wire/signature-input.ts). Only tests use `signed`. */
  readonly sign: (input: Uint8Array, ...signed: Uint8Array[]) => Uint8Array;
  /** Queues a frame for a peer; if the queue is full, the oldest frames are dropped. */
  readonly transmit: (to: NodeId, frame: Uint8Array, bulk?: Bulk) => void;
  /** Milliseconds on a monotonic clock. */
  readonly now: () => number;
};

export type State = {
  readonly config: Config;
  readonly io: Io;
  readonly counters: Counters;
  /** The id of the configuration, under which votes are signed, and its validators. */
  id: Digest;
  validators: readonly NodeId[];
  /** From consensus and log. */
  readonly barrier: Barrier;
  /** The highest term in which this node has voted, and the candidate that it elected there. */
  votedTerm: Term;
  votedFor: NodeId | undefined;
  /** Answers name it, so that clients find it. */
  leader: NodeId | undefined;
  /** The peers that get hints with their AEs. */
  readonly hinted: Set<NodeId>;
  readonly bulk: BulkState;
  /** Default: "alone". */
  readonly modes: Map<ClientId, AnswerMode>;
  /** The clients that get their results without rows and events. */
  readonly short: Set<ClientId>;
};

export function start(config: Config, io: Io): State {
  const { configuration, origin } = config.inForce;
  return {
    ...{ config, io, counters: {}, id: origin.hash, validators: idsOf(configuration), barrier: createBarrier(2) },
    ...noTerm,
    hinted: new Set(),
    bulk: createBulkState(io.now, config.electionTimeoutMs),
    modes: new Map(),
    short: new Set(),
  };
}

const noTerm = { votedTerm: 0 as Term, votedFor: undefined, leader: undefined };

function idsOf({ validators }: Configuration): readonly NodeId[] {
  return validators.map(({ id }) => id as NodeId);
}

export function receive(state: State, mail: Mail): readonly Post[] {
  switch (mail.kind) {
    case "send":
      return piecesOf(mail.message).flatMap((message) => sendOut(state, message));
    case "hints":
      if (mail.wanted) state.hinted.add(mail.node);
      else state.hinted.delete(mail.node);
      return [];
    case "forward":
      tally(state.counters, "parts passed on");
      for (const node of mail.to) forwardPart(state, node, mail.frame, mail.waitMs);
      return [];
    case "answerMode":
      state.modes.set(mail.client, mail.mode);
      if (mail.isShort) state.short.add(mail.client);
      else state.short.delete(mail.client);
      return [];
    case "leader":
      endLeadership(state.bulk, state.leader === state.config.self);
      state.leader = mail.leader;
      return nameLeader(state, mail.clients);
    case "results":
      return answer(state, mail);
    case "repeatsEnd":
      return [{ to: "applier", mail: { kind: "repeatsSigned" } }];
    case "queryResponse": {
      const { client, request, index, outcome } = mail;
      const { cluster, self: node } = state.config;
      tally(state.counters, "queryResponse");
      const body: Body = { $case: "queryResponse", value: { node, client, request, index, outcome } };
      const { frame } = seal(state, "queryResponse", encodeSigned(cluster, node, body));
      return [{ to: "receiver", mail: { kind: "reply", client, frame } }];
    }
    case "configured":
      if (!isComplete(state.barrier)) return [];
      // Terms are compared within one configuration only.
      Object.assign(state, { id: mail.origin.hash, validators: idsOf(mail.configuration), ...noTerm });
      return [
        { to: "commit-tracker", mail },
        { to: "consensus", mail },
      ];
    default:
      return unreachable(mail);
  }
}

function forwardPart({ io, bulk, counters }: State, node: NodeId, frame: Uint8Array, waitMs: number): void {
  if (isPaused(bulk, node)) tally(counters, "parts skipped");
  else io.transmit(node, frame, bulkOfPart(bulk, node, waitMs));
}

type Answer = { readonly client: ClientId; readonly unsealed: Unsealed };

/** An answer without results still has the trailer, which names the leader. */
function nameLeader(state: State, clients: readonly ClientId[]): Post[] {
  if (clients.length === 0) return [];
  return answer(state, { clients, ends: clients.map(() => 0), results: new Uint8Array(), tags: [] });
}

/** Signs answers: together for the clients that read paths, and one by one for the others. */
function answer(state: State, { clients, ends, results, tags }: Answers): Post[] {
  const { cluster, self, hash } = state.config;
  const leading = state.leader === self;
  const isBusy = clients.length >= busyAnswersMin;
  const together: Answer[] = [];
  const alone: Answer[][] = [];
  for (const [at, client] of clients.entries()) {
    const mode = state.modes.get(client) ?? "alone";
    // Clients that send their commands elsewhere learn from the answers who leads.
    if (isBusy && (mode === "spareLeader" || (mode === "spare" && !leading))) continue;
    const whole = results.subarray(ends[at - 1] ?? 0, ends[at]);
    const own = state.short.has(client) ? shortResults(whole) : whole;
    if (own !== whole) tally(state.counters, "bytes spared by short answers", whole.length - own.length);
    const unsealed = responseToSeal(cluster, self, client, own, leading, encodeTrailer(state.leader, tags[at] ?? []));
    if (mode === "alone") alone.push([{ client, unsealed }]);
    else together.push({ client, unsealed });
  }
  const count = together.length + alone.length;
  tally(state.counters, "commandResponse", count);
  if (count < clients.length) tally(state.counters, "answers spared", clients.length - count);
  return [together, ...alone].flatMap((group) => {
    if (group[0] === undefined) return [];
    const messages = group.map(({ unsealed }) => unsealed.signed);
    const { root, paths } = buildTree(
      hash,
      messages.map((signed) => hash(signed)),
    );
    const signature = state.io.sign(digestInput(root), ...messages);
    const hasPath = group.length > 1;
    return group.map(({ client, unsealed }, at): Post => {
      const frame = sealInPlace(unsealed, signature, paths[at]);
      return { to: "receiver", mail: { kind: "reply", client, frame, hasPath } };
    });
  });
}

/** Splits relayed commands into as many messages as they need: a follower relays all waiting commands at once. */
function piecesOf(message: Outgoing): readonly Outgoing[] {
  if (message.kind !== "relay" || commandBytes(message.entries) <= entriesBytesMax) return [message];
  const { entries, to } = message;
  const pieces: Outgoing[] = [];
  let from = 0;
  let bytes = 0;
  for (let row = 0; row < entries.count; row++) {
    const more = commandAt(entries, row).length;
    if (bytes + more > entriesBytesMax) {
      pieces.push({ kind: "relay", to, entries: sliceEntries(entries, from, row) });
      from = row;
      bytes = 0;
    }
    bytes += more;
  }
  return [...pieces, { kind: "relay", to, entries: sliceEntries(entries, from, entries.count) }];
}

function sendOut(state: State, message: Outgoing): Post[] {
  const body = bodyOf(state, message);
  guard(state, body);
  tally(state.counters, body.$case);
  const id = isOfConfiguration(body.$case) ? state.id : state.config.cluster;
  const { frame, signature } = seal(state, body.$case, encodeSigned(id, state.config.self, body));
  if (frame.length > frameBytesMax) {
    // No peer accepts it, and the link would send it again forever, before all later messages.
    tally(state.counters, "frames too large");
    return [];
  }
  const hinted = hintedFrame(state, message, frame);
  if (message.kind === "append" && message.entries) tally(state.counters, "bytes of batches", hinted.length);
  const holders = message.kind === "append" ? sendParts(state, message, hinted) : [];
  for (const node of recipients(state, message.to)) {
    if (holders.includes(node)) continue;
    state.io.transmit(node, state.hinted.has(node) ? hinted : frame, bulkOf(state.bulk, message, node));
  }
  return includesSelf(state, message.to) ? ownVote(body, signature) : [];
}

/** Sends each holder its part of an AE's frame, and returns the holders. */
function sendParts(state: State, message: Extract<Outgoing, { kind: "append" }>, frame: Uint8Array): readonly NodeId[] {
  const { header, entries, holders } = message;
  if (holders === undefined || entries === undefined) return [];
  const { config, validators } = state;
  const pieces = cutFrame(interpolate, frame, partsNeeded(validators.length), holders.length);
  const { root, parts } = provePieces(config.hash, pieces);
  const value: Part = {
    term: header.term,
    leader: config.self,
    lastIndex: (header.prevIndex + entries.count) as LogIndex,
    frameBytes: frame.length,
    holders: encodeHolders(validators, holders),
    root,
  };
  tally(state.counters, "part");
  const signed = seal(state, "part", encodeSigned(state.id, config.self, { $case: "part", value })).frame;
  for (const [position, part] of parts.entries()) {
    const holder = holders[position];
    if (holder !== undefined) state.io.transmit(holder, withHints(signed, part), bulkOf(state.bulk, message, holder));
  }
  return holders;
}

/** The frame with the hints of its commands, if there are any and somebody wants them. */
function hintedFrame({ hinted }: State, message: Outgoing, frame: Uint8Array): Uint8Array {
  if (message.kind !== "append" || message.hints === undefined || hinted.size === 0) return frame;
  const whole = withHints(frame, message.hints);
  return whole.length > frameBytesMax ? frame : whole;
}

function seal(state: State, kind: BodyCase, signed: Uint8Array): { frame: Uint8Array; signature: Signature } {
  const signature = state.io.sign(signatureInput(state.config.hash, kind, signed), signed) as Signature;
  return { frame: encodeEnvelope(signed, signature), signature };
}

function recipients(state: State, to: Recipients): readonly NodeId[] {
  return (typeof to === "string" ? state.validators : to).filter((node) => node !== state.config.self);
}

function includesSelf(state: State, to: Recipients): boolean {
  return to === "everyone" || (to !== "others" && to.includes(state.config.self));
}

/** A second check next to the key: consensus decides what to sign, and this refuses votes that no honest node signs. */
function guard(state: State, body: Body): void {
  switch (body.$case) {
    case "appendEntriesResponse":
    case "commitVote":
      raiseVotedTerm(state, body.value.term);
      return;
    case "requestVoteResponse": {
      raiseVotedTerm(state, body.value.term);
      if (!body.value.granted) return;
      const { candidate } = body.value;
      if (state.votedFor !== undefined && state.votedFor !== candidate) {
        throw new Error(`refused to sign a second vote in term ${state.votedTerm}`);
      }
      state.votedFor = candidate;
      return;
    }
    default:
      return;
  }
}

function raiseVotedTerm(state: State, term: Term): void {
  if (term < state.votedTerm) throw new Error(`refused to sign for term ${term} after term ${state.votedTerm}`);
  if (term > state.votedTerm) {
    state.votedTerm = term;
    state.votedFor = undefined;
  }
}

/** Returns this node's own vote, which is counted like others but needs no check. */
function ownVote(body: Body, signature: Signature): Post[] {
  const post = mailOfVote({ body, signature });
  if (post === undefined) throw new Error(`${body.$case} is not a vote`);
  return [post];
}

function bodyOf(state: State, message: Outgoing): Body {
  const node = state.config.self;
  switch (message.kind) {
    case "body":
      return message.body;
    case "append": {
      const entries = message.entries === undefined ? [] : wireEntries(message.entries);
      return { $case: "appendEntries", value: { ...message.header, entries } };
    }
    case "relay": {
      const commands = Array.from({ length: message.entries.count }, (_, row) => commandAt(message.entries, row));
      return { $case: "relay", value: { node, commands } };
    }
    case "sync": {
      const { prevIndex, prevHash, segments, end } = message;
      const entries = segments.flatMap((segment) => wireEntries(segment.entries));
      return { $case: "syncResponse", value: { node, prevIndex, prevHash, entries, end } };
    }
    default:
      return unreachable(message);
  }
}

function wireEntries(entries: Entries): Entry[] {
  return Array.from({ length: entries.count }, (_, row) => ({
    term: (entries.terms[row] ?? 0) as Term,
    command: commandAt(entries, row),
  }));
}
