/**
 * The connections of the receiver's two listeners: numbers them, stops and resumes reading, and limits the answers that wait.
 *
 * Clients dial the nodes, so they need no address that nodes can reach. They use PAIR0, since REQ/REP allows only one
 * reply for each request, and an address of their own, so that a flood never pauses the sockets of votes.
 */

import type { Mailbox } from "../../../actors/mailbox.ts";
import type { Entrance } from "../../../actors/receiver/admission.ts";
import type { Io } from "../../../actors/receiver.ts";
import { checkMs } from "../../../config/links.ts";
import { parseAddress } from "../../../transport/address.ts";
import type { Connection } from "../../../transport/connection.ts";
import { type Listener, type ListenerLimits, listen } from "../../../transport/listener.ts";
import { otherCluster } from "../../../wire/envelope.ts";
import { keepAlive } from "../../../wire/keep-alive.ts";
import { frameBytesMax } from "../../../wire/limits.ts";
import { otherClusterNotice } from "../../../wire/other-cluster.ts";
import type { NodeSetup } from "../boot.ts";
import {
  beginKeepAlives,
  createKeepAlives,
  endKeepAlives,
  type KeepAlives,
  markRead,
  markWritten,
} from "./keep-alives.ts";

export type Incoming = Extract<Mailbox["receiver"], { kind: "frame" | "closed" }>;

/** The receiver's calls on connections. */
export type Sockets = Pick<Required<Io>, "reply" | "hold" | "known" | "close" | "keepAlive"> & {
  /** No connection is read while this is true. */
  readonly setCongested: (isCongested: boolean) => void;
};

export type ReceiverConnections = {
  readonly setup: Pick<NodeSetup, "tls" | "connectionsMax" | "queueBytesMax" | "timeoutScale">;
  readonly deliver: (mail: Incoming) => void;
  readonly onOpen: ((number: number) => void) | undefined;
  readonly byNumber: Map<number, { readonly connection: Connection; readonly listener: () => Listener }>;
  /** Connections that are not read. */
  readonly held: Set<number>;
  readonly keepAlives: KeepAlives;
  /** Upper bound of the answers that clients have not read: corrected only when it exceeds the limit. */
  owedBytes: number;
  /** No connection is read while the receiver's mail waits for credit. */
  congested: boolean;
  /** Connections so far. */
  numbers: number;
};

/**
 * The time in which a connection must deliver a valid message. Longer than the longest wait of a dialer (see sender-host.ts and
 * config/links.ts): a dialer that had nothing to send then counts the connection as good, and dials again at once.
 */
const unknownMs = 10_000;
/** The most bytes of answers that wait for clients to read them, on all connections together. */
const owedBytesMax = 64 * 1024 * 1024;

export function createConnections(
  setup: ReceiverConnections["setup"],
  deliver: ReceiverConnections["deliver"],
  onOpen?: ReceiverConnections["onOpen"],
): ReceiverConnections {
  // The other half of the client's wait is for the way here and back.
  const withinMs = (checkMs * (setup.timeoutScale ?? 1)) / 2;
  const connections: ReceiverConnections = {
    setup,
    deliver,
    onOpen,
    byNumber: new Map(),
    held: new Set(),
    keepAlives: createKeepAlives(withinMs, (number) => reply(connections, number, keepAlive)),
    owedBytes: 0,
    congested: false,
    numbers: 0,
  };
  return connections;
}

export function socketsOf(connections: ReceiverConnections): Sockets {
  return {
    reply: (number, frame) => reply(connections, number, frame),
    hold: (number, isHeld) => setHeld(connections, number, isHeld),
    known: (number, member) => {
      const known = connections.byNumber.get(number);
      known?.listener().known(known.connection, member);
    },
    keepAlive: (number) => {
      // A connection may have closed before its HELLO was verified.
      if (connections.byNumber.has(number)) beginKeepAlives(connections.keepAlives, number);
    },
    close: (number, reason) => {
      const last = reason === otherCluster && isOfClient(number) ? otherClusterNotice : undefined;
      connections.byNumber.get(number)?.connection.close(reason, last);
    },
    setCongested: (isCongested) => setCongested(connections, isCongested),
  };
}

/** Clients have the odd numbers and peers the even ones, so each listener can count on its own thread. */
export function isOfClient(number: number): boolean {
  return number % 2 === 1;
}

function setCongested(connections: ReceiverConnections, congested: boolean): void {
  connections.congested = congested;
  for (const number of connections.byNumber.keys()) regulate(connections, number);
}

/** After a congestion, this connection is read after all others. The first ones may cause the next congestion. */
export function putLast({ byNumber }: ReceiverConnections, number: number): void {
  const known = byNumber.get(number);
  if (known !== undefined && byNumber.delete(number)) byNumber.set(number, known);
}

function setHeld(connections: ReceiverConnections, number: number, isHeld: boolean): void {
  if (isHeld) connections.held.add(number);
  else connections.held.delete(number);
  regulate(connections, number);
}

/** A paused socket is not read, so its peer's writes come to a halt: back-pressure reaches the source. */
function regulate({ byNumber, held, congested }: ReceiverConnections, number: number): void {
  const connection = byNumber.get(number)?.connection;
  if (congested || held.has(number)) connection?.pause();
  else connection?.resume();
}

/** Sends an answer to a client. If too many bytes wait, closes the connections that read least. */
function reply(connections: ReceiverConnections, number: number, frame: Uint8Array): void {
  const known = connections.byNumber.get(number);
  known?.connection.send(frame);
  markWritten(connections.keepAlives, number);
  connections.owedBytes += frame.length;
  if (connections.owedBytes > owedBytesMax) connections.owedBytes = known?.listener().relieve(owedBytesMax / 2) ?? 0;
}

/** Opens a listener. Its connections get numbers that are unique over both listeners. */
export async function openListener(
  connections: ReceiverConnections,
  entrance: Entrance,
  url: string,
): Promise<Listener> {
  const { setup, deliver, byNumber, held, keepAlives } = connections;
  const parsed = parseAddress(url);
  if (!parsed.ok) throw new Error(parsed.reason);
  const numberOf = new Map<Connection, number>();
  const listener = await listen({
    address: parsed.address,
    protocol: entrance === "peer" ? "pull" : "pair0",
    ...(parsed.address.scheme === "tls+tcp" && setup.tls !== undefined ? { tls: setup.tls } : {}),
    limits: limitsOf(setup),
    onOpen: (connection) => {
      const number = 2 * ++connections.numbers - (entrance === "client" ? 1 : 0);
      numberOf.set(connection, number);
      byNumber.set(number, { connection, listener: () => listener });
      connections.onOpen?.(number);
      regulate(connections, number);
    },
    onFrame: (connection, frame) => {
      const number = numberOf.get(connection) ?? 0;
      markRead(keepAlives, number);
      // Votes are checked at once: a few at a time cost the least here.
      if (entrance === "peer") deliver({ kind: "frame", entrance, connection: number, frame });
      else deliver({ kind: "frame", entrance, connection: number, frame, more: true });
    },
    onClose: (connection) => {
      const number = numberOf.get(connection) ?? 0;
      numberOf.delete(connection);
      byNumber.delete(number);
      held.delete(number);
      endKeepAlives(keepAlives, number);
      deliver({ kind: "closed", connection: number });
    },
    isReading: () => !connections.congested,
  });
  return listener;
}

function limitsOf(setup: ReceiverConnections["setup"]): ListenerLimits {
  return {
    connectionsMax: setup.connectionsMax,
    unknownMs,
    // A client gets its answers on at most eight connections.
    unfinishedBytesMax: 8 * frameBytesMax,
    handshakeMs: 5_000,
    frameMs: 30_000,
    frameBytesMax,
    queueBytesMax: setup.queueBytesMax,
    queueFramesMax: 65_536,
  };
}
