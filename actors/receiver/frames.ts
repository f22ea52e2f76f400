/**
 * Puts a frame into its lane: finds its sender, and drops frames that nobody needs. A frame that no honest member
 * sends closes its connection.
 */

import type { ClientId, Part } from "../../wire/types.ts";
import { tally } from "../mailbox.ts";
import {
  type Account,
  accountOf,
  charge,
  chargeWaste,
  clientAccountId,
  costOfReading,
  costs,
  deliveryCost,
  strangersId,
} from "./accounts.ts";
import { type Admitted, type Entrance, harmless } from "./admission.ts";
import { isSenderValid } from "./check-here.ts";
import { addFromClient, addRelayed, dropCommandsFrom, mustHold } from "./command-lane.ts";
import { copiesIn, framesIn, isOfOneClient } from "./command-parts.ts";
import { column, numberAt, rowCount } from "./command-rows.ts";
import { inspectDropped, passGate, unpaidRelay } from "./gate.ts";
import { ownConnection } from "./own-command.ts";
import { type Released, receivePart, releaseAppends, waitsForParts } from "./parts.ts";
import { enter, mayEnter, regulatePeer } from "./peer-entrance.ts";
import { dropPeers, type PeerArrival } from "./peer-lane.ts";
import { peerOf } from "./peers.ts";
import type { State } from "./receiver-state.ts";
import { type Arrival, forged } from "./verification.ts";

/** Constant names: a string built for each frame would have to be hashed for each lookup. */
export const framesOf: Readonly<Record<Entrance, string>> = { peer: "peer frames", client: "client frames" };
const ownMessage = "a message of this node's own";

/** Handles a frame from a connection of this entrance. */
export function receiveFrame(state: State, entrance: Entrance, connection: number, frame: Uint8Array): void {
  tally(state.counters, framesOf[entrance]);
  const owner = (entrance === "peer" ? state.peers.byConnection : state.clients.known).get(connection);
  const payer = owner?.account ?? accountOf(state.accounts, strangersId);
  const result = passGate(state, entrance, payer, frame);
  if (!result.ok) {
    if (entrance === "peer") dropFromPeer(state, connection, payer, frame, result.reason);
    else refuse(state, connection, result.reason);
    return;
  }
  const admitted = result.value;
  chargeItems(state, payer, admitted);
  if (entrance === "peer" && admitted.opened?.signer === state.config.self) {
    // This node counts its own votes already, and must not answer its own request if someone replays it.
    refuse(state, connection, ownMessage);
    return;
  }
  if (entrance === "peer") receiveFromPeer(state, admitted, connection);
  else receiveFromClient(state, admitted, connection);
}

function chargeItems({ accounts }: State, payer: Account, { checks, commands, malformedCommands }: Admitted): void {
  charge(accounts, payer, costOfReading(0, checks.length + rowCount(commands) + malformedCommands, 0));
}

function dropFromPeer(state: State, connection: number, payer: Account, frame: Uint8Array, reason: string): void {
  const flaw = harmless.has(reason) || reason === unpaidRelay ? inspectDropped(state, payer, frame) : reason;
  if (flaw === undefined) tally(state.rejects, reason);
  else refuse(state, connection, flaw);
  const peer = state.peers.byConnection.get(connection);
  if (peer !== undefined) regulatePeer(state, peer);
}

function receiveFromClient(state: State, admitted: Admitted, connection: number): void {
  const payer = state.clients.known.get(connection)?.account ?? identifyClient(state, admitted, connection);
  if (payer === undefined) return;
  const copies = copiesIn(admitted);
  if (copies > 0) chargeWaste(state.accounts, payer, copies * deliveryCost);
  queueFromClient(state, { admitted, connection, payer });
}

/** Queues a client's message, and stops reading its connection if too much of that client waits. */
export function queueFromClient(state: State, arrival: Arrival): void {
  const { admitted, connection } = arrival;
  if (!addFromClient(state.lanes.commands, arrival)) tally(state.counters, "client frames dropped", framesIn(admitted));
  if (!mustHold(state.lanes.commands, arrival)) return;
  tally(state.counters, "clients held");
  state.io.hold(connection, true);
}

function queueRelayed(state: State, arrival: PeerArrival): void {
  const checked = withEnvelopeChecked(state, arrival);
  const dropped = checked === undefined ? 0 : addRelayed(state.lanes.commands, checked, state.peers.others);
  if (dropped > 0) tally(state.counters, "relayed commands dropped", dropped);
}

function receiveFromPeer(state: State, admitted: Admitted, connection: number): void {
  const before = state.peers.byConnection.get(connection);
  const body = admitted.opened?.body;
  if (body?.$case === "part") {
    // The leader has signed it, so it does not show whose connection this is.
    if (before === undefined) refuse(state, connection, "a part from a stranger");
    else keepPart(state, { admitted, connection, peer: before, payer: before.account }, body.value);
    return;
  }
  const found = peerOf(state.peers, connection, admitted, () => isSenderValid(state, admitted));
  if (!found.ok) {
    refuse(state, connection, found.reason);
    return;
  }
  const peer = found.value;
  if (peer !== before) {
    state.io.known(connection, `node ${peer.node}${peer.greeted ? "" : ", which did not greet"}`);
    if (peer.held) state.io.hold(connection, true);
  }
  const arrival = { admitted, connection, peer, payer: peer.account };
  const isWaiting = body?.$case === "appendEntries" && waitsForParts(state, arrival, body.value.prevIndex);
  if (!isWaiting && mayEnter(state, arrival)) {
    if (admitted.lane !== "commands") enter(state, arrival);
    // Relayed commands never stop the reading of a connection, since it carries votes too. Dropped ones are relayed again.
    else queueRelayed(state, arrival);
  }
  regulatePeer(state, peer);
}

function keepPart(state: State, arrival: PeerArrival, part: Part): void {
  const flaw = receivePart(state, arrival, part);
  if (flaw !== undefined) refuse(state, arrival.connection, flaw);
  enterAppends(state);
  regulatePeer(state, arrival.peer);
}

/** Puts the AEs into their lane that have waited for parts. */
export function enterAppends(state: State): void {
  for (const released of releaseAppends(state)) {
    const arrival = "admitted" in released ? released : admitRebuilt(state, released);
    if (arrival !== undefined && mayEnter(state, arrival)) enter(state, arrival);
  }
}

/** Each part had the leader's signature. So if they give no AE of that leader, it alone is to blame. */
function admitRebuilt(
  state: State,
  { peer, connection, frame }: Exclude<Released, PeerArrival>,
): PeerArrival | undefined {
  const result = passGate(state, "peer", peer.account, frame);
  if (result.ok) chargeItems(state, peer.account, result.value);
  const opened = result.ok ? result.value.opened : undefined;
  if (result.ok && opened?.body.$case === "appendEntries" && opened.signer === peer.node)
    return { admitted: result.value, connection, peer, payer: peer.account };
  refuse(state, connection, "parts that give no AE");
  return undefined;
}

/**
 * Checks a message's own signature now if that has to happen before its commands wait. Returns undefined if it is
 * invalid.
 */
function withEnvelopeChecked(state: State, arrival: Arrival): Arrival | undefined {
  const { admitted, connection } = arrival;
  if (admitted.isSigned || isOfOneClient(admitted)) return arrival;
  charge(state.accounts, arrival.payer, costs.signature);
  if (isSenderValid(state, admitted)) return { ...arrival, admitted: { ...admitted, isSigned: true, checks: [] } };
  refuse(state, connection, forged);
  return undefined;
}

/** Assigns a connection to the signer of its first message, which is checked at once. Returns the account that pays. */
function identifyClient(state: State, admitted: Admitted, connection: number): Account | undefined {
  if (!isSenderValid(state, admitted)) {
    refuse(state, connection, forged);
    return undefined;
  }
  const { opened, commands } = admitted;
  const client = (opened?.signer ?? numberAt(commands, 0, column.client)) as ClientId;
  // A HELLO or a request to the reader names this node, so no other node can replay it here.
  const namesThisNode =
    opened !== undefined && "node" in opened.body.value && opened.body.value.node === state.config.self;
  const greeted = namesThisNode || connection === ownConnection;
  const account = accountOf(state.accounts, clientAccountId(client, greeted));
  state.clients.known.set(connection, { client, account });
  state.io.known(connection, `client ${client}${greeted ? "" : ", which did not greet"}`);
  return account;
}

/** Closes a connection after a frame that no honest member sends. */
export function refuse(state: State, connection: number, reason: string, count = 1): void {
  tally(state.rejects, reason, count);
  // Drop its waiting frames too, since one TCP segment may carry hundreds.
  const { votes, appends, commands } = state.lanes;
  const dropped =
    dropPeers(votes, connection) + dropPeers(appends, connection) + dropCommandsFrom(commands, connection);
  if (dropped > 0) tally(state.counters, "dropped behind a forgery", dropped);
  state.io.close(connection, reason);
}
