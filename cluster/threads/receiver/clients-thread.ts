/**
 * The thread of the clients' sockets in the layout `spread`. With many clients, each command costs a system call in each direction.
 *
 * In    bytes of clients; orders from clients-link.ts
 * Out   whole frames to the receiver; answers to clients
 * Owns  the listener for clients, and its connections
 * Rule  one message of frames is on its way at a time, and the next one gathers meanwhile
 */
import { parentPort, workerData } from "node:worker_threads";
import { Packer, postPacked, Unpacker } from "../../../actors/runtime/packer.ts";
import { because } from "../../../config/files/because.ts";
import { nameThread } from "../../../pools/name-thread.ts";
import { formatAddress } from "../../../transport/address.ts";
import { runAtEnd } from "../../../transport/turn.ts";
import { slabPiece } from "../../../wire/slab.ts";
import type { Checked } from "../../../wire/types.ts";
import type { NodeSetup } from "../boot.ts";
import {
  aheadMax,
  connectionAheadMax,
  events,
  frameWeight,
  gatherMs,
  joinedBytesMax,
  manySendersMin,
  orders,
  runFramesMax,
  senderWindowMs,
  writtenBytesMin,
} from "./clients-protocol.ts";
import { createConnections, type Incoming, openListener, putLast, socketsOf } from "./receiver-connections.ts";

export type ClientsBoot = Pick<
  NodeSetup,
  "name" | "listenClients" | "tls" | "connectionsMax" | "queueBytesMax" | "timeoutScale"
>;

/** Events for one message, with the weight of its frames by connection. */
type Parcel = { readonly packer: Packer; readonly weights: Map<number, number>; weight: number; isEmpty: boolean };

/** The frames of the newest event, which are packed once it is complete. */
type Run = { readonly connection: number; readonly frames: Uint8Array[]; bytes: number };

const boot: ClientsBoot = workerData;
nameThread(`${boot.name}/clients`);
if (parentPort === null) throw new Error("the clients' sockets run on a thread of their own");
const port = parentPort;
const connections = createConnections(boot, gather, (connection) => add(events.opened, connection));
const sockets = socketsOf(connections);
const decoder = new TextDecoder();
/** Connections that the receiver holds, and those that are too far ahead of it. */
const held = new Set<number>();
const ahead = new Set<number>();
let gathered = createParcel();
let run: Run | undefined;
let sent: Parcel | undefined;
let isCongested = false;
let writtenBytes = 0;
/** The connections that have sent frames since `since`, and whether the period before had many senders. */
const activity = { senders: new Set<number>(), since: 0, hadMany: false };
let sentAt = 0;
let timer: NodeJS.Timeout | undefined;

function createParcel(): Parcel {
  return { packer: new Packer(), weights: new Map(), weight: 0, isEmpty: true };
}

/** Returns the packer for the event's own part. */
function add(event: number, connection: number): Packer {
  endRun();
  const { packer } = gathered;
  if (gathered.isEmpty && sent === undefined) runAtEnd(send);
  gathered.isEmpty = false;
  packer.number(event);
  packer.number(connection);
  return packer;
}

function addFrame(connection: number, frame: Uint8Array): void {
  if (
    run?.connection !== connection ||
    run.frames.length === runFramesMax ||
    run.bytes + frame.length > joinedBytesMax
  ) {
    add(events.frames, connection);
    run = { connection, frames: [], bytes: 0 };
  }
  run.frames.push(frame);
  run.bytes += frame.length;
}

function endRun(): void {
  if (run === undefined) return;
  const { packer } = gathered;
  packer.joined(run.frames);
  packer.number(run.frames.length);
  let end = 0;
  for (const { length } of run.frames) {
    end += length;
    packer.number(end);
  }
  run = undefined;
}

function send(): void {
  if (sent !== undefined || gathered.isEmpty || timer !== undefined) return;
  const now = performance.now();
  // A message for a few frames costs the receiver and the verifier more than its frames do.
  if (hasManySenders(now) && now - sentAt < gatherMs && ahead.size === 0 && gathered.weight < aheadMax) {
    timer = setTimeout(sendGathered, gatherMs - (now - sentAt));
    return;
  }
  sendGathered();
}

function hasManySenders(now: number): boolean {
  if (now - activity.since >= senderWindowMs) {
    activity.hadMany = activity.senders.size >= manySendersMin && now - activity.since < 2 * senderWindowMs;
    activity.senders.clear();
    activity.since = now;
  }
  return activity.hadMany;
}

function sendGathered(): void {
  timer = undefined;
  sentAt = performance.now();
  for (const connection of gathered.weights.keys())
    if (activity.senders.size < manySendersMin) activity.senders.add(connection);
  if (connections.congested) for (const connection of gathered.weights.keys()) putLast(connections, connection);
  endRun();
  sent = gathered;
  gathered = createParcel();
  postPacked(port, sent.packer.pack());
}

function gather(mail: Incoming): void {
  const { connection } = mail;
  if (mail.kind === "closed") {
    held.delete(connection);
    ahead.delete(connection);
    add(events.closed, connection);
    return;
  }
  addFrame(connection, mail.frame);
  const weight = mail.frame.length + frameWeight;
  gathered.weights.set(connection, (gathered.weights.get(connection) ?? 0) + weight);
  gathered.weight += weight;
  if (isAhead(connection)) regulate(connection);
  regulateAll();
}

function isAhead(connection: number): boolean {
  return (gathered.weights.get(connection) ?? 0) + (sent?.weights.get(connection) ?? 0) >= connectionAheadMax;
}

function regulate(connection: number): void {
  if (isAhead(connection)) ahead.add(connection);
  else ahead.delete(connection);
  sockets.hold(connection, held.has(connection) || ahead.has(connection));
}

function regulateAll(): void {
  const isFull = isCongested || gathered.weight >= aheadMax;
  if (isFull !== connections.congested) sockets.setCongested(isFull);
}

function onTaken(): void {
  sent = undefined;
  // At the end of the turn, so that the next message has all frames that this turn reads.
  runAtEnd(() => {
    send();
    for (const connection of [...ahead]) regulate(connection);
    regulateAll();
  });
}

function reply(connection: number, frame: Uint8Array): void {
  // A copy: in the queue of a slow client, a view would keep the answers of all others.
  const copy = slabPiece(frame.length);
  copy.set(frame);
  sockets.reply(connection, copy);
  writtenBytes += frame.length;
  if (writtenBytes < writtenBytesMin) return;
  add(events.written, 0).number(writtenBytes);
  writtenBytes = 0;
}

function hold(connection: number, isHeld: boolean): void {
  if (!connections.byNumber.has(connection)) return;
  if (isHeld) held.add(connection);
  else held.delete(connection);
  regulate(connection);
}

function obey(from: Unpacker): void {
  const order = from.number();
  const connection = from.number();
  if (order === orders.reply) reply(connection, from.bytes());
  else if (order === orders.taken) onTaken();
  else if (order === orders.hold) hold(connection, from.number() === 1);
  else if (order === orders.known) sockets.known(connection, decoder.decode(from.bytes()));
  else if (order === orders.keepAlive) sockets.keepAlive(connection);
  else if (order === orders.close) sockets.close(connection, decoder.decode(from.bytes()));
  else {
    isCongested = from.number() === 1;
    regulateAll();
  }
}

port.on("message", (packed: Uint8Array) => {
  for (const from = new Unpacker(packed); !from.isEmpty;) obey(from);
});
const opened: Checked<string> = await openListener(connections, "client", boot.listenClients).then(
  ({ address }) => ({ ok: true, value: formatAddress(address) }),
  (error: unknown) => ({ ok: false, reason: because(error) }),
);
port.postMessage(opened);
