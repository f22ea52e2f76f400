/**
 * Receiver: gets frames from the listeners, has them verified, and passes on the valid messages.
 *
 * In    `frame`, `run`, `closed`, `later`, `drained` from its host; `verdict` from the verifier; `credit`, `committedUpTo`,
 *       `term`, `gathering`, `partsRules` from consensus; `certified` from commit tracker; `queried`, `charge`, `time` from applier; `reply` from sender
 * Out   votes to commit tracker, queries and `timeWanted` to applier, `forward` to sender, all other verified messages to consensus
 * Owns  listening sockets, lanes, accounts, the owner of each connection
 * Rule  docs/internals/requests.md, Lanes and back-pressure: a flood of commands costs latency, but neither memory nor
 *       votes
 *
 * There are three lanes: votes, appends and commands. A lane has few batches at the verifier; meanwhile the next
 * batch grows, so load makes batches larger. Commands also need room at consensus. If too much of one sender waits,
 * its connections are not read.
 *
 * A frame passes through these files of receiver/:
 *
 *   1. frames.ts         takes it from the host, and drives steps 2 to 4; command-run.ts is a shortcut for a row of single commands
 *   2. gate.ts           charges its sender (accounts.ts), and decides by its head whether the rest is decoded
 *   3. admission.ts      decodes it, and lists the signatures to check
 *   4. peer-entrance.ts  drops a peer's useless messages; the others wait in peer-lane.ts, and all commands in command-lane.ts.
 *                        A large AE comes in parts, which parts.ts collects first
 *   5. start-batches.ts  takes batches from the lanes, which verification.ts packs for the verifier; a few votes go to check-here.ts
 *   6. release.ts        gets the verdict, and mails the valid messages to the other actors; time-gate.ts may hold commands back
 */

import type { VoteKind } from "../consensus/evidence-book.ts";
import type { BatchVerdict } from "../pools/signature-batch.ts";
import { type ClientId, type LogIndex, type NodeId, sameBytes, type Term, textOfBytes } from "../wire/types.ts";
import type { Configured } from "./configured.ts";
import { type Post, unreachable } from "./mailbox.ts";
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
import { connectionsOf, createClientConnections, forgetConnection } from "./receiver/client-connections.ts";
import { createCommandLane, dropCommandsFrom, onIncome, returnRoom } from "./receiver/command-lane.ts";
import { receiveRun } from "./receiver/command-run.ts";
import { enterAppends, receiveFrame } from "./receiver/frames.ts";
import { membersOf } from "./receiver/members.ts";
import { createKnownVotes, forgetCommitted } from "./receiver/needless-votes.ts";
import { aheadNews, greetingNews, hintsNews, modeNews, reachNews } from "./receiver/news.ts";
import { createOpenQueries, removeOpen } from "./receiver/open-queries.ts";
import {
  createParts,
  forwardParts,
  onPartsCommitted,
  onPartsConfigured,
  onPartsTerm,
  passPartsTime,
} from "./receiver/parts.ts";
import { onCertified, onInterval, regulate } from "./receiver/peer-entrance.ts";
import { createPeerLane } from "./receiver/peer-lane.ts";
import { createPeers, leave } from "./receiver/peers.ts";
import type { Config, Io, State } from "./receiver/receiver-state.ts";
import { releaseVerified } from "./receiver/release.ts";
import { startBatches } from "./receiver/start-batches.ts";
import { createTimeGate, dropHeld, receiveTime, type TimeNews } from "./receiver/time-gate.ts";
import type { Arrival } from "./receiver/verification.ts";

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
  /** Frames of a client that `admitRun` has just accepted, each as if it had `more`. */
  | { readonly kind: "run"; readonly arrival: Arrival }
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
  /** How long a batch waits for its parts, and which peers may get parts. */
  | { readonly kind: "partsRules"; readonly waitMs: number; readonly readers: readonly NodeId[] }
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
    parts: createParts(),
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
    case "run":
      receiveRun(state, mail.arrival);
      return [];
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
    case "committedUpTo": {
      const entries = Math.max(0, mail.index - state.votes.committedUpTo);
      payForCommit(state.accounts, entries, mail.bytes);
      forgetCommitted(state.votes, mail.index);
      onPartsCommitted(state, entries, mail.bytes);
      return forwardParts(state);
    }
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
      onPartsTerm(state);
      return [...forwardParts(state), ...startBatches(state)];
    case "partsRules":
      state.parts.waitMs = mail.waitMs;
      state.parts.readers = mail.readers;
      return [];
    case "gathering":
      state.lanes.commands.isGathering = mail.isOn;
      break;
    case "later":
      state.isAheadChecked = false;
      payForTime(state.accounts, mail.passedMs, state.peers.others);
      onIncome(state.lanes.commands);
      onInterval(state, mail.passedMs);
      passPartsTime(state, mail.passedMs);
      enterAppends(state);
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
    ...forwardParts(state),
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
  onPartsConfigured(state);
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

function afterVerdict(state: State, posts: readonly Post[]): readonly Post[] {
  // Commands that were checked before consensus has answered would miss this batch, and make the next one small.
  if (state.votes.leader === state.config.self && posts.some(({ mail }) => mail.kind === "commands"))
    state.lanes.commands.isGathering = true;
  const more = startBatches(state);
  regulate(state);
  return [...modeNews(state), ...posts, ...more];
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
