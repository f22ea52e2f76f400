/** The receiver's side of clients-thread.ts: the same `Sockets` as receiver-connections.ts gives, on another thread. */
import { extname } from "node:path";
import { Worker } from "node:worker_threads";
import type { FrameRun } from "../../../actors/receiver/command-run.ts";
import { Packer, postPacked, Unpacker } from "../../../actors/runtime/packer.ts";
import { threadOptions } from "../../../pools/thread-options.ts";
import { runAtEnd } from "../../../transport/turn.ts";
import type { Checked } from "../../../wire/types.ts";
import { countHelperThread } from "../thread-times.ts";
import { events, orders, unwrittenBytesMax, viewedBytesMax, viewsMax } from "./clients-protocol.ts";
import type { ClientsBoot } from "./clients-thread.ts";
import type { Incoming, Sockets } from "./receiver-connections.ts";

export type ClientsLink = Sockets & {
  /** The address with its real port. Rejects with one line that says what to correct. */
  readonly listening: Promise<string>;
  /** Closes the listener and every connection. */
  readonly stop: () => Promise<void>;
};

type Link = {
  readonly worker: Worker;
  readonly deliver: (mail: Incoming) => void;
  /** Returns false if the receiver needs these frames one by one. */
  readonly deliverRun: ((run: FrameRun) => boolean) | undefined;
  /** Number of frames in the receiver's lane of commands. */
  readonly waitingFrames: () => number;
  /** Connections whose frames count: none that the receiver has closed. */
  readonly open: Set<number>;
  /** The orders of this turn. */
  packer: Packer | undefined;
  unwrittenBytes: number;
};

const encoder = new TextEncoder();

/** An error of the thread ends the caller's thread too. */
export function startClientsThread(
  setup: ClientsBoot,
  deliver: Link["deliver"],
  waitingFrames: () => number,
  deliverRun?: Link["deliverRun"],
): ClientsLink {
  const { name, listenClients, tls, connectionsMax, queueBytesMax, timeoutScale = 1 } = setup;
  const worker = new Worker(new URL(`./clients-thread${extname(import.meta.filename)}`, import.meta.url), {
    name: `${name}/clients`,
    workerData: { name, listenClients, tls, connectionsMax, queueBytesMax, timeoutScale } satisfies ClientsBoot,
    ...threadOptions,
  });
  countHelperThread("clients", worker, "event loop");
  const link: Link = {
    worker,
    deliver,
    deliverRun,
    waitingFrames,
    open: new Set(),
    packer: undefined,
    unwrittenBytes: 0,
  };
  const { promise: listening, resolve, reject } = Promise.withResolvers<string>();
  worker.on("message", (message: Uint8Array | Checked<string>) => {
    if (message instanceof Uint8Array) receive(link, message);
    else if (message.ok) resolve(message.value);
    else reject(new Error(message.reason));
  });
  return {
    listening,
    reply: (connection, frame) => reply(link, connection, frame),
    hold: (connection, isHeld) => order(link, orders.hold, connection).number(isHeld ? 1 : 0),
    known: (connection, member) => order(link, orders.known, connection).bytes(encoder.encode(member)),
    keepAlive: (connection) => void order(link, orders.keepAlive, connection),
    close: (connection, reason) => {
      if (link.open.delete(connection)) order(link, orders.close, connection).bytes(encoder.encode(reason));
    },
    setCongested: (isCongested) => order(link, orders.congested, 0).number(isCongested ? 1 : 0),
    stop: async () => void (await worker.terminate()),
  };
}

/** Returns the packer for the order's own part. */
function order(link: Link, kind: number, connection: number): Packer {
  const packer = link.packer ?? beginOrders(link);
  packer.number(kind);
  packer.number(connection);
  return packer;
}

function beginOrders(link: Link): Packer {
  const packer = new Packer();
  link.packer = packer;
  runAtEnd(() => {
    link.packer = undefined;
    postPacked(link.worker, packer.pack());
  });
  return packer;
}

function reply(link: Link, connection: number, frame: Uint8Array): void {
  if (link.unwrittenBytes + frame.length > unwrittenBytesMax) return;
  link.unwrittenBytes += frame.length;
  order(link, orders.reply, connection).bytes(frame);
}

function receive(link: Link, packed: Uint8Array): void {
  const { open, deliver } = link;
  for (const from = new Unpacker(packed); !from.isEmpty;) {
    const event = from.number();
    const connection = from.number();
    if (event === events.frames) receiveFrames(link, connection, from);
    else if (event === events.opened) open.add(connection);
    else if (event === events.written) link.unwrittenBytes -= from.number();
    else {
      open.delete(connection);
      deliver({ kind: "closed", connection });
    }
  }
  order(link, orders.taken, 0);
}

function receiveFrames(link: Link, connection: number, from: Unpacker): void {
  const { open, deliver, deliverRun } = link;
  const data = from.bytes();
  const ends: number[] = [];
  for (let left = from.number(); left > 0; left--) ends.push(from.number());
  if (ends.length > 1 && open.has(connection) && deliverRun?.({ connection, data: keepable(link, data), ends })) return;
  let start = 0;
  for (const end of ends) {
    if (!open.has(connection)) return;
    const frame = keepable(link, ends.length === 1 ? data : data.subarray(start, end));
    deliver({ kind: "frame", entrance: "client", connection, frame, more: true });
    start = end;
  }
}

/** The view, or a copy if it would keep too much memory while it waits. */
function keepable({ waitingFrames }: Link, view: Uint8Array): Uint8Array {
  return view.buffer.byteLength <= viewedBytesMax && waitingFrames() < viewsMax ? view : view.slice();
}
