/**
 * Puts a peer's message into its lane. Before a signature is checked, it drops messages that nobody needs. It charges
 * each peer for its use of this node's time, and stops reading peers that are in debt.
 */
import { greetedBy } from "../../wire/greeting.ts";
import { type Counters, tally } from "../mailbox.ts";
import { type Accounts, charge, costs, pay } from "./accounts.ts";
import type { CheckItem } from "./admission.ts";
import { rowCount } from "./command-rows.ts";
import { isLate, isSpare, type KnownVotes } from "./needless-votes.ts";
import { addNoise, fadeNoise, isNoisy, mayAskForEntries, payNoise } from "./noisy-peers.ts";
import { addToLane, type PeerArrival, type PeerLane } from "./peer-lane.ts";
import { leave, type Peer, type Peers } from "./peers.ts";
import { hasRation, isRepeat, startInterval } from "./repeats.ts";

/** The part of the receiver's state that this file and check-here.ts use. */
export type PeerEntrance = {
  readonly io: {
    readonly hold: (connection: number, held: boolean) => void;
    readonly later: () => void;
    readonly close: (connection: number, reason: string) => void;
    readonly checkHere: (check: CheckItem) => boolean;
  };
  readonly counters: Counters;
  readonly accounts: Accounts;
  readonly peers: Peers;
  votes: KnownVotes;
  readonly lanes: { readonly votes: PeerLane; readonly appends: PeerLane };
  /**
   * Votes on points for which enough votes are being checked. They are checked too if those turn out not to suffice.
   */
  spare: PeerArrival[];
  /** `later` was called for the end of this interval. */
  isTimed: boolean;
};

/** A peer is not read while more than this waits in the lanes; then it is read again below `waitingLow`. */
const waitingMax = { frames: 4096, bytes: 16 * 1024 * 1024 } as const;
const waitingLow = { frames: 1024, bytes: 4 * 1024 * 1024 } as const;
/** The most connections of one peer with a greeting: the main one, the one for bulk, and a replacement for each. */
const greetedMax = 4;
/** The most spare votes kept. Further ones are dropped, as on a network: nodes repeat their votes. */
const spareMax = 5120;

/** Returns false if nobody needs the message, or not yet. */
export function mayEnter(entrance: PeerEntrance, arrival: PeerArrival): boolean {
  const { counters, votes } = entrance;
  const { admitted, peer } = arrival;
  const { opened } = admitted;
  // A greeting was handled when the peer was identified.
  if (opened === undefined || greetedBy(opened.body) !== undefined) return false;
  const asksForEntries = opened.body.$case === "syncRequest" || opened.body.$case === "nack";
  if (isLate(votes, admitted)) tally(counters, "late messages");
  else if (isRepeat(peer.repeats, opened.signature)) tally(counters, "repeated messages");
  else if (asksForEntries && !mayAskForEntries(peer)) tally(counters, "requests of noisy peers");
  else if (!hasRation(peer.repeats, arrival)) {
    tally(counters, "messages put off");
    askForTime(entrance);
  } else return true;
  countNoise(entrance, peer, 0);
  return false;
}

/** The leader is always read: if it slows its followers down, they replace it. */
function countNoise({ peers, votes }: PeerEntrance, peer: Peer, ofSignatures: number): void {
  if (peer.node !== votes.leader) addNoise(peers, peer, costs.frame + ofSignatures);
}

/** Puts a vote or entries into their lane, unless the vote is spare. */
export function enter(entrance: PeerEntrance, arrival: PeerArrival): void {
  const { admitted, peer } = arrival;
  const { checks, commands, frame, lane } = admitted;
  if (lane === "commands") throw new Error("assert: commands have a lane of their own");
  const ofSignatures = checks.length * costs.signature + rowCount(commands) * costs.command;
  charge(entrance.accounts, peer.account, ofSignatures + frame.length * costs.byteVerified);
  if (lane === "votes") countNoise(entrance, peer, ofSignatures);
  if (!isSpare(entrance.votes, admitted)) addToLane(entrance.lanes[lane], arrival);
  else if (entrance.spare.length >= spareMax) tally(entrance.counters, "spare votes dropped");
  else {
    entrance.spare.push(arrival);
    askForTime(entrance);
  }
}

/** An interval has passed: deferred messages go on. */
export function onInterval(entrance: PeerEntrance, passedMs: number): void {
  const { counters, lanes, peers, votes } = entrance;
  entrance.isTimed = false;
  fadeNoise(peers, passedMs);
  const { spare } = entrance;
  entrance.spare = [];
  for (const arrival of spare) {
    if (isLate(votes, arrival.admitted)) tally(counters, "late messages");
    else addToLane(lanes.votes, arrival);
  }
  for (const peer of peers.all.values()) {
    for (const arrival of startInterval(peer.repeats, passedMs)) {
      if (isLate(votes, arrival.admitted)) tally(counters, "late messages");
      else enter(entrance, arrival);
    }
  }
  regulate(entrance);
}

/**
 * A certificate was made: it pays for each peer's vote, and for as much again, such as the leader's AE. The leader may have delivered
 * all votes of the certificate.
 */
export function onCertified({ peers, votes }: PeerEntrance): void {
  peers.uncertifiedMs = 0;
  for (const peer of peers.all.values()) {
    const delivered = peer.node === votes.leader ? votes.othersNeeded + 1 : 0;
    const amount = (2 + delivered) * (costs.frame + costs.signature);
    pay(peer.account, amount);
    payNoise(peer, amount);
  }
}

/** Stops reading peers that are in debt, are noisy or have too much waiting, and resumes the others. */
export function regulate(entrance: PeerEntrance): void {
  for (const peer of entrance.peers.all.values()) regulatePeer(entrance, peer);
}

export function regulatePeer(entrance: PeerEntrance, peer: Peer): void {
  closeOldest(entrance, peer);
  const most = peer.held ? waitingLow : waitingMax;
  const held =
    peer.account.left < 0 || isNoisy(peer) || peer.waitingFrames > most.frames || peer.waitingBytes > most.bytes;
  if (held) askForTime(entrance);
  if (held === peer.held) return;
  peer.held = held;
  if (held) tally(entrance.counters, "peers held");
  for (const connection of peer.connections) entrance.io.hold(connection, held);
}

/** A node dials again if its connection seems dead. Without this, the old connection would stay open for long. */
function closeOldest({ io, peers }: PeerEntrance, peer: Peer): void {
  if (!peer.greeted || peer.connections.size <= greetedMax) return;
  const [oldest = 0] = peer.connections;
  leave(peers, oldest);
  io.close(oldest, "newer connections of the same node");
}

/** Something waits for the end of this interval, also if no frame begins the next one. */
export function askForTime(entrance: PeerEntrance): void {
  if (entrance.isTimed) return;
  entrance.isTimed = true;
  entrance.io.later();
}
