/**
 * Which peer each connection belongs to: the member that signed its first valid message.
 *
 * Anyone who has received a node's votes can replay them to others, and so open connections in its name. A greeting
 * cannot be replayed that way (wire/greeting.ts). So connections with a greeting are counted apart from those
 * without, which may be of impostors: an impostor never uses up the account of the real node.
 */
import { asksForHints, type Greeting, greetedBy, greetingIn } from "../../wire/greeting.ts";
import type { Checked, NodeId } from "../../wire/types.ts";
import { type Account, type Accounts, accountOf, peerAccountId } from "./accounts.ts";
import type { Admitted } from "./admission.ts";
import { createRepeats, type Repeats } from "./repeats.ts";
import { forged } from "./verification.ts";

export type Peer = {
  readonly node: NodeId;
  readonly greeted: boolean;
  /** Its id for the lanes' turns. */
  readonly turn: number;
  readonly connections: Set<number>;
  readonly account: Account;
  readonly repeats: Repeats;
  /** Number and bytes of its frames in the lanes. */
  waitingFrames: number;
  waitingBytes: number;
  /** Its connections are not read. */
  held: boolean;
  /** The cost of its votes and dropped messages that neither certificates nor time have paid for. */
  noise: number;
  lastGreeting: Greeting | undefined;
};

export type Peers = {
  readonly self: NodeId;
  readonly accounts: Accounts;
  /** How many other members there are. */
  others: number;
  readonly byConnection: Map<number, Peer>;
  /** At most two for each member: with and without a greeting. */
  readonly all: Map<string, Peer>;
  /** The peers that want hints (wire/hints.ts). */
  readonly wantHints: Set<NodeId>;
  /** Peers for which that has changed, until the sender knows it. */
  readonly hintsChanged: Set<NodeId>;
  /** What each peer has announced, until consensus knows it. */
  readonly greetings: Map<NodeId, Greeting>;
  /** A connection was identified or has ended since consensus last heard who reaches this node. */
  isReachChanged: boolean;
  /** The time since the last certificate. */
  uncertifiedMs: number;
};

export function createPeers(self: NodeId, others: number, accounts: Accounts): Peers {
  return {
    self,
    accounts,
    others,
    byConnection: new Map(),
    all: new Map(),
    wantHints: new Set(),
    hintsChanged: new Set(),
    greetings: new Map(),
    isReachChanged: false,
    uncertifiedMs: Number.POSITIVE_INFINITY,
  };
}

/**
 * Returns the peer whose connection delivered this message, or the reason to close the connection. Calls `isValid`
 * only for the first message and for a greeting.
 */
export function peerOf(peers: Peers, connection: number, { opened }: Admitted, isValid: () => boolean): Checked<Peer> {
  const known = peers.byConnection.get(connection);
  if (opened === undefined) return { ok: false, reason: "a message that no node signs" };
  if (known !== undefined && known.node !== opened.signer)
    return { ok: false, reason: "a message of another node than before" };
  const greeted = greetedBy(opened.body);
  if (greeted !== undefined && greeted !== peers.self) return { ok: false, reason: "a greeting to another node" };
  if (opened.body.$case === "ping" && opened.body.value.to !== peers.self)
    return { ok: false, reason: "a ping to another node" };
  if (known !== undefined && (greeted === undefined || known.greeted)) return { ok: true, value: known };
  if (!isValid()) return { ok: false, reason: forged };
  const peer = join(peers, connection, opened.signer as NodeId, greeted !== undefined);
  if (peer.greeted) setHints(peers, peer.node, asksForHints(opened.body));
  const greeting = greetingIn(opened.body);
  const hasChanged = greeting.throughLeaderFrom !== peer.lastGreeting?.throughLeaderFrom;
  // A node also opens a connection for bulk, and further ones just to test the network.
  if (peer.greeted && (peer.connections.size === 1 || hasChanged)) {
    peer.lastGreeting = greeting;
    peers.greetings.set(peer.node, greeting);
  }
  return { ok: true, value: peer };
}

/** True for the connections without a greeting of a node that does greet. */
export function isImpostor({ all }: Peers, { node, greeted }: Peer): boolean {
  return !greeted && all.has(nameOf(node, true));
}

function nameOf(node: NodeId, greeted: boolean): string {
  return `${node} ${greeted}`;
}

function join(peers: Peers, connection: number, node: NodeId, greeted: boolean): Peer {
  leave(peers, connection);
  const name = nameOf(node, greeted);
  const peer = peers.all.get(name) ?? createPeer(peers, node, greeted);
  peers.all.set(name, peer);
  peers.byConnection.set(connection, peer);
  peer.connections.add(connection);
  peers.isReachChanged = true;
  return peer;
}

function createPeer({ accounts }: Peers, node: NodeId, greeted: boolean): Peer {
  const turn = 2 * node + (greeted ? 1 : 0);
  return {
    node,
    greeted,
    turn,
    connections: new Set(),
    account: accountOf(accounts, peerAccountId(node, greeted)),
    repeats: createRepeats(),
    waitingFrames: 0,
    waitingBytes: 0,
    held: false,
    noise: 0,
    lastGreeting: undefined,
  };
}

/** The connection has ended. Returns its node if that has no other connection with a greeting. */
export function leave(peers: Peers, connection: number): NodeId | undefined {
  const peer = peers.byConnection.get(connection);
  peers.byConnection.delete(connection);
  if (peer === undefined) return undefined;
  peer.connections.delete(connection);
  peers.isReachChanged = true;
  if (!peer.greeted || peer.connections.size > 0) return undefined;
  // Its next greeting says again whether it wants hints.
  setHints(peers, peer.node, false);
  return peer.node;
}

function setHints({ wantHints, hintsChanged }: Peers, node: NodeId, wanted: boolean): void {
  if (wantHints.has(node) === wanted) return;
  if (wanted) wantHints.add(node);
  else wantHints.delete(node);
  hintsChanged.add(node);
}
