/**
 * Receiver: gets frames from the listeners, has them verified, and passes on the valid messages.
 *
 * In    `frame`, `closed`, `later`, `drained` from its host; `verdict` from the verifier; `credit`, `committedUpTo`,
 *       `term`, `gathering` from consensus; `certified` from commit tracker; `queried`, `charge`, `time` from applier; `reply` from sender
 * Out   votes to commit tracker, queries and `timeWanted` to applier, all other verified messages to consensus
 * Owns  listening sockets, lanes, accounts, the owner of each connection
 * Rule  docs/internals/flow-control.md, Lanes and back-pressure: a flood of commands costs latency, but neither memory nor
 *       votes
 *
 * There are three lanes: votes, appends and commands. A lane has few batches at the verifier; meanwhile the next
 * batch grows, so load makes batches larger. Commands also need room at consensus. If too much of one sender waits,
 * its connections are not read.
 */

import type { VoteKind } from "../consensus/evidence-book.ts";
import type { BatchVerdict } from "../pools/signature-batch.ts";
import { modeOfHello } from "../wire/answer-tree.ts";
import { helloIdOfKeepAlives } from "../wire/keep-alive.ts";
import { lengthOfHello } from "../wire/short-answers.ts";
import { type ClientId, type LogIndex, type NodeId, sameBytes, type Term, textOfBytes } from "../wire/types.ts";
import type { Configured } from "./configured.ts";
import { type Post, tally, unreachable } from "./mailbox.ts";
import type { Question } from "./reader.ts";
import {
  accountOf,
  charge,
  chargeWaste,
  clientAccountId,
  createAccounts,
  deliveryCost,
  forgiveAll,
  pay,
  payForCommit,
  payForTime,
} from "./receiver/accounts.ts";
import type { Entrance } from "./receiver/admission.ts";
import {
  addConnection,
  connectionsOf,
  createClientConnections,
  forgetConnection,
  modeOf,
  setAnswerLength,
  wantsShort,
} from "./receiver/client-connections.ts";
import {
  createCommandLane,
  dropCommandsFrom,
  onIncome,
  returnRoom,
  returnRoomOfRefused,
} from "./receiver/command-lane.ts";
import { receiveFrame, refuse } from "./receiver/frames.ts";
import { recordVerdict, type Verified } from "./receiver/lanes.ts";
import { membersOf } from "./receiver/members.ts";
import { createKnownVotes, forgetCommitted } from "./receiver/needless-votes.ts";
import { addOpen, createOpenQueries, hasRoomFor, removeOpen } from "./receiver/open-queries.ts";
import { onCertified, onInterval, regulate } from "./receiver/peer-entrance.ts";
import { createPeerLane } from "./receiver/peer-lane.ts";
import { createPeers, leave } from "./receiver/peers.ts";
import type { Config, Io, State } from "./receiver/receiver-state.ts";
import { startBatches } from "./receiver/start-batches.ts";
import { createTimeGate, dropHeld, passTimeGate, receiveTime, type TimeNews } from "./receiver/time-gate.ts";
import { chargeFailures, forged, type Unpacked, unpack } from "./receiver/verification.ts";

export type { Config, Io, State } from "./receiver/receiver-state.ts";

export type Mail =
  | {
      readonly kind: "frame";
      readonly entrance: Entrance;
      readonly connection: number;
      readonly frame: Uint8Array;
      /** More frames may follow at once, and `drained` comes after them: they share a batch. */
      readonly more?: true;
    }
  /** No more mail waits: the batches of commands start now. */
  | { readonly kind: "drained" }
  | { readonly kind: "closed"; readonly connection: number }
  | { readonly kind: "verdict"; readonly task: number; readonly verdict: BatchVerdict }
  /** Room at consensus that became free, by client. */
  | { readonly kind: "credit"; readonly room: readonly (readonly [ClientId, number])[] }
  /** A new interval for peers begins (see `io.later`); `passedMs` since the last one. */
  | { readonly kind: "later"; readonly passedMs: number }
  | { readonly kind: "committedUpTo"; readonly index: LogIndex; readonly bytes: number }
  /** Costs that frames caused in another actor, by account. */
  | { readonly kind: "charge"; readonly charges: readonly (readonly [account: number, cost: number, waste?: number])[] }
  /** This node has entered a term, or learned its leader. */
  | { readonly kind: "term"; readonly term: Term; readonly leader: NodeId | undefined }
  /** While this is on, the leader cuts no small batch, so commands may wait unchecked. */
  | { readonly kind: "gathering"; readonly isOn: boolean }
  /** Q votes on this point are counted: further ones are not needed. */
  | { readonly kind: "certified"; readonly of: VoteKind; readonly term: Term; readonly index: LogIndex }
  /** A query of this client was answered or dropped. */
  | { readonly kind: "queried"; readonly client: ClientId }
  | { readonly kind: "reply"; readonly client: ClientId; readonly frame: Uint8Array; readonly hasPath?: boolean }
  | TimeNews
  | Configured;

export function start(config: Config, io: Io): State {
  const accounts = createAccounts();
  return {
    accounts,
    config,
    io,
    counters: {},
    rejects: {},
    members: config.members,
    earlier: new Set(),
    ahead: undefined,
    isAheadChecked: false,
    lanes: {
      votes: createPeerLane(),
      appends: createPeerLane(),
      commands: createCommandLane(config.commandsWaitingMax, config.workOf),
    },
    clients: createClientConnections(),
    peers: createPeers(config.self, config.members.validators.size - 1, accounts),
    tasks: 0,
    votes: createKnownVotes(config.members.quorum, config.commitIndex),
    queries: createOpenQueries(),
    timeGate: createTimeGate(),
    spare: [],
    isTimed: false,
  };
}

export function receive(state: State, mail: Mail): readonly Post[] {
  switch (mail.kind) {
    case "frame":
      receiveFrame(state, mail.entrance, mail.connection, mail.frame);
      if (mail.more) return [];
      break;
    case "drained":
      if (state.lanes.commands.waiting.size === 0) return [];
      break;
    case "closed":
      return [
        ...onClosed(state, mail.connection),
        ...hintsNews(state),
        ...modeNews(state),
        ...reachNews(state),
        ...startBatches(state),
      ];
    case "verdict":
      return afterVerdict(state, releaseVerified(state, mail.task, mail.verdict));
    case "credit":
      returnRoom(state.lanes.commands, mail.room);
      break;
    case "committedUpTo":
      payForCommit(state.accounts, Math.max(0, mail.index - state.votes.committedUpTo), mail.bytes);
      forgetCommitted(state.votes, mail.index);
      return [];
    case "charge":
      for (const [id, cost, waste = 0] of mail.charges) {
        const account = accountOf(state.accounts, id);
        charge(state.accounts, account, cost);
        chargeWaste(state.accounts, account, waste);
      }
      return [];
    case "term":
      state.votes.term = mail.term;
      state.votes.leader = mail.leader;
      state.lanes.commands.isGathering = false;
      return startBatches(state);
    case "gathering":
      state.lanes.commands.isGathering = mail.isOn;
      break;
    case "later":
      state.isAheadChecked = false;
      payForTime(state.accounts, mail.passedMs, state.peers.others);
      onIncome(state.lanes.commands);
      onInterval(state, mail.passedMs);
      break;
    case "certified":
      state.votes.certified[mail.of] = { term: mail.term, index: mail.index };
      onCertified(state);
      return [];
    case "queried":
      removeOpen(state.queries, mail.client);
      // Queries that reach the applier have limits of their own.
      pay(accountOf(state.accounts, clientAccountId(mail.client, true)), deliveryCost);
      return [];
    case "reply":
      // A connection that is newer than the sender's knowledge may not read paths. Its client asks again.
      for (const connection of connectionsOf(state.clients, mail.client))
        if (!mail.hasPath || state.clients.modes.has(connection)) state.io.reply(connection, mail.frame);
      return [];
    case "time":
      return [...receiveTime(state, mail), ...startBatches(state)];
    case "configured":
      return enterConfiguration(state, mail);
    default:
      return unreachable(mail);
  }
  return [
    ...hintsNews(state),
    ...greetingNews(state),
    ...aheadNews(state),
    ...reachNews(state),
    ...startBatches(state),
  ];
}

function onClosed({ clients, lanes, peers }: State, connection: number): readonly Post[] {
  forgetConnection(clients, connection);
  lanes.commands.held.delete(connection);
  const node = leave(peers, connection);
  return node === undefined ? [] : [{ to: "consensus", mail: { kind: "disconnected", node } }];
}

/** From now on, frames count as messages of the new configuration. Those in the lanes are judged once they are verified. */
function enterConfiguration(state: State, configured: Configured): readonly Post[] {
  const { hash, checks, origin, clients } = state.members;
  state.earlier.add(textOfBytes(origin.hash));
  state.members = membersOf(hash, checks, configured);
  disownOldKeys(state, clients);
  dropHeld(state);
  state.lanes.commands.isGathering = false;
  const { quorum, validators } = state.members;
  state.votes = createKnownVotes(quorum, configured.origin.index);
  state.peers.others = validators.size - 1;
  state.ahead = undefined;
  return [
    { to: "commit-tracker", mail: configured },
    { to: "consensus", mail: configured },
  ];
}

/** A new key inherits neither the debts nor the waiting frames of the old one, which a thief may have used. */
function disownOldKeys(state: State, before: ReadonlyMap<ClientId, Uint8Array>): void {
  const { members, accounts, clients, lanes } = state;
  const replaced = new Set<ClientId>();
  for (const [client, key] of members.clients) {
    if (sameBytes(key, before.get(client) ?? key)) continue;
    replaced.add(client);
    for (const greeted of [false, true]) forgiveAll(accounts, accountOf(accounts, clientAccountId(client, greeted)));
  }
  for (const [connection, { client }] of clients.known) {
    if (!replaced.has(client)) continue;
    clients.known.delete(connection);
    dropCommandsFrom(lanes.commands, connection);
  }
}

/** Tells consensus that others have entered a later configuration. */
function aheadNews(state: State): readonly Post[] {
  const { ahead: node } = state;
  if (node === undefined) return [];
  state.ahead = undefined;
  return [{ to: "consensus", mail: { kind: "laterConfiguration", node } }];
}

/** Tells a standby's consensus which nodes have greeted it on a connection that is still open. */
function reachNews({ peers, members }: State): readonly Post[] {
  if (!peers.isReachChanged || members.validators.has(peers.self)) return [];
  peers.isReachChanged = false;
  const nodes = [...peers.byConnection.values()].flatMap(({ node, greeted }) => (greeted ? [node] : []));
  return [{ to: "consensus", mail: { kind: "reachedBy", nodes } }];
}

/** Tells consensus which peers have connected, and how they vote. */
function greetingNews({ peers: { greetings } }: State): readonly Post[] {
  if (greetings.size === 0) return [];
  const greeted = [...greetings];
  greetings.clear();
  return greeted.map(([node, throughLeaderFrom]) => ({
    to: "consensus",
    mail: { kind: "greeted", node, throughLeaderFrom },
  }));
}

/** Tells the sender which peers want hints. */
function hintsNews({ peers }: State): readonly Post[] {
  if (peers.hintsChanged.size === 0) return [];
  const changed = [...peers.hintsChanged];
  peers.hintsChanged.clear();
  return changed.map((node) => ({
    to: "sender",
    mail: { kind: "hints", node, wanted: peers.wantHints.has(node) },
  }));
}

/** Tells the sender which answers clients want. */
function modeNews({ clients }: State): readonly Post[] {
  if (clients.changed.size === 0) return [];
  const changed = [...clients.changed];
  clients.changed.clear();
  return changed.map((client) => ({
    to: "sender",
    mail: {
      kind: "answerMode",
      client,
      mode: modeOf(clients, client),
      ...(wantsShort(clients, client) && { isShort: true }),
    },
  }));
}

function afterVerdict(state: State, posts: readonly Post[]): readonly Post[] {
  // Commands that were checked before consensus has answered would miss this batch, and make the next one small.
  if (state.votes.leader === state.config.self && posts.some(({ mail }) => mail.kind === "commands"))
    state.lanes.commands.isGathering = true;
  const more = startBatches(state);
  regulate(state);
  return [...modeNews(state), ...posts, ...more];
}

/** Records a verdict, and returns the mail of all batches that may be passed on now. */
function releaseVerified(state: State, number: number, verdict: BatchVerdict): readonly Post[] {
  return Object.values(state.lanes).flatMap((lane) =>
    recordVerdict(lane, number, verdict).flatMap((verified) => release(state, verified)),
  );
}

function release(state: State, { task, verdict }: Verified): readonly Post[] {
  const { posts, hellos, questions, rejects } = unpack(task, verdict, state.members);
  chargeFailures(state.accounts, task, verdict);
  tally(state.counters, "signatures checked", verdict.valid.length);
  for (const { client, node, connection } of hellos) {
    const mode = modeOfHello(node, state.config.self);
    const length = lengthOfHello(node, state.config.self);
    if (mode !== undefined) addConnection(state.clients, client, connection, mode);
    else if (length !== undefined) setAnswerLength(state.clients, client, connection, length);
    else if (node === helloIdOfKeepAlives(state.config.self)) state.io.keepAlive?.(connection);
    // A hello to another node is a replay, by someone who wants this client's answers.
    else tally(state.rejects, "hello to another node");
  }
  posts.push(...passQuestions(state, questions));
  for (const { reason, connection, count } of rejects) {
    if (reason === forged) refuse(state, connection, reason, count);
    else tally(state.rejects, reason, count);
  }
  if (task.packed[0]?.admitted.lane === "commands") returnRoomOfRefused(state.lanes.commands, task, verdict);
  return posts.flatMap((post) => {
    const { mail } = post;
    if (mail.kind === "commands") return passTimeGate(state, mail.entries);
    return mail.kind !== "query" || mayPass(state, mail.query.client) ? post : [];
  });
}

/** Passes requests to the reader. If some of them wait for entries, returns one mail to consensus for all of them. */
function passQuestions(state: State, questions: Unpacked["questions"]): readonly Post[] {
  let index = 0;
  for (const { node, ...question } of questions) {
    if (node === helloIdOfKeepAlives(state.config.self)) {
      state.io.keepAlive?.(question.connection);
      continue;
    }
    // Otherwise another node could use up what this client may read here, by replaying its requests.
    if (node !== state.config.self) {
      tally(state.rejects, `${question.about} request to another node`);
      continue;
    }
    askReader(state, question);
    const { lastIndex = Infinity } = state.members.followers.get(question.client) ?? {};
    if (question.wait > 0 && question.fromIndex <= lastIndex) index = Math.max(index, question.fromIndex);
  }
  return index === 0 ? [] : [{ to: "consensus", mail: { kind: "awaited", index } }];
}

/** Former members get nothing that is newer than their removal. */
function askReader({ members, io }: State, question: Question): void {
  const { lastIndex } = members.followers.get(question.client) ?? {};
  if (lastIndex === undefined) io.askReader(question);
  else if (question.about !== "snapshot") io.askReader({ ...question, lastIndex });
}

/** Counts a query that goes to the applier; false if there is no room, and it is dropped. */
function mayPass(state: State, client: ClientId): boolean {
  const room = hasRoomFor(state.queries, client);
  if (room) addOpen(state.queries, client);
  else tally(state.counters, "queries dropped");
  return room;
}

/** Summary shown by `juno status`. */
export function describe(state: State): object {
  const { votes, appends, commands } = state.lanes;
  return {
    lanes: { votes: votes.frames, appends: appends.frames, commands: commands.waiting.size },
    credit: commands.room.free,
    rejects: state.rejects,
  };
}
