/**
 * One connection, accepted or dialed: it exchanges hellos, splits incoming bytes into frames, and writes the outbox. The listener and the
 * dialer give it a socket; it closes itself, with a reason, if the peer breaks a rule.
 */
import assert from "node:assert/strict";
import type { Socket } from "node:net";
import { createDeadline, type Deadline } from "./deadline.ts";
import {
  createFrameReader,
  encodeFrames,
  type FrameReader,
  type FrameRefusal,
  type Framing,
  soleFrame,
} from "./frame.ts";
import { encodeHello, helloBytes, type Protocol, parseHello, peerOf } from "./hello.ts";
import type { Outbox, OutboxLimits } from "./outbox.ts";
import { createWriter, type Writer } from "./writer.ts";

export type ConnectionLimits = OutboxLimits & {
  /** Milliseconds in which the peer's whole hello must arrive, TLS handshake included. */
  readonly handshakeMs: number;
  /** Milliseconds in which a frame must arrive whole once it has begun; the time of a pause does not count. */
  readonly frameMs: number;
  /** Bytes of the largest frame that is accepted, without its header. */
  readonly frameBytesMax: number;
};

/** Why a connection ended; `app` carries the text given to `close`, `socket` and `tls` the error's code. */
export type CloseReason =
  | FrameRefusal
  | "handshakeTimeout"
  | "badHello"
  | "wrongProtocol"
  | "closedBeforeHello"
  | "frameTimeout"
  | "unexpectedFrame"
  | "truncated"
  | "peerClosed"
  | "shutdown"
  | `app: ${string}`
  | `socket: ${string}`
  | `tls: ${string}`;

type ConnectionStats = {
  readonly framesIn: number;
  /** With hello and headers. */
  readonly bytesIn: number;
};

export type Connection = {
  /** Counts up from 1 within its listener or dialer. */
  readonly id: number;
  /** The peer's address as a URL; over ipc, where peers have none, our own with the id. */
  readonly remote: string;
  /** Queues a frame, which must not change until it is sent; returns false if the queue is full or the connection is closed. */
  send(frame: Uint8Array): boolean;
  /** Stops reading until `resume`: there is no `onFrame`, and the peer's writes come to a halt. */
  pause(): void;
  resume(): void;
  /** Ends the connection at once; `reason` is a fixed word, since it is counted by its text. A short `last` frame usually still arrives. */
  close(reason: string, last?: Uint8Array): void;
};

/** Functions for the owner of a connection only. */
export type Link = Connection & {
  /** Frames were put into the outbox. */
  wake(): void;
  /** Ends the connection from our side once the outbox is empty. */
  end(): void;
  shut(reason: CloseReason): void;
  opened(): boolean;
  stats(): ConnectionStats;
};

type Wiring = {
  readonly id: number;
  readonly remote: string;
  readonly socket: Socket;
  /** The event after which the socket can be used; undefined if it can be used now. */
  readonly readyEvent: "connect" | "secureConnect" | undefined;
  /** Milliseconds in which the other machine must accept; only for a dialer. */
  readonly connectMs?: number | undefined;
  readonly protocol: Protocol;
  readonly framing: Framing;
  readonly limits: ConnectionLimits;
  readonly outbox: Outbox;
  /** A frame that is sent before all others; it is not part of the outbox. */
  readonly greeting?: Uint8Array | undefined;
  /** The hellos are exchanged. */
  readonly onOpen: () => void;
  readonly onFrame: (frame: Uint8Array<ArrayBuffer>) => void;
  /** The memory of the frame that is being read has changed to this size. */
  readonly onUnfinished?: (bytes: number) => void;
  /** Called exactly once, also for a connection that never opened. */
  readonly onClose: (reason: CloseReason) => void;
};

/** Idle time before the operating system probes the peer, to find out whether its machine is dead. */
const keepAliveMs = 10_000;

type State = {
  readonly wiring: Wiring;
  readonly reader: FrameReader;
  readonly writer: Writer;
  readonly deadline: Deadline;
  readonly hello: Uint8Array;
  /** Bytes of the peer's hello so far. */
  helloCount: number;
  opened: boolean;
  closed: boolean;
  paused: boolean;
  ending: boolean;
  /** Frames cut from a chunk that was read before the pause. */
  held: readonly Uint8Array<ArrayBuffer>[];
  framesIn: number;
  bytesIn: number;
};

/** Takes over a socket, which must not have been read yet, and handles its errors. */
export function runConnection(wiring: Wiring): Link {
  const { id, remote, socket, framing, limits, outbox } = wiring;
  const state: State = {
    wiring,
    reader: createFrameReader(framing, limits.frameBytesMax),
    writer: createWriter(socket, framing, outbox),
    deadline: createDeadline(() => shut(state, state.opened ? "frameTimeout" : "handshakeTimeout")),
    hello: new Uint8Array(helloBytes),
    helloCount: 0,
    opened: false,
    closed: false,
    paused: false,
    ending: false,
    held: [],
    framesIn: 0,
    bytesIn: 0,
  };
  watchSocket(state);
  return {
    id,
    remote,
    send: (frame) => send(state, frame),
    pause: () => pause(state),
    resume: () => resume(state),
    close: (reason, last) => {
      if (last !== undefined && !state.closed) for (const piece of encodeFrames([last], framing)) socket.write(piece);
      shut(state, `app: ${reason}`);
    },
    wake: state.writer.wake,
    end: () => end(state),
    shut: (reason) => shut(state, reason),
    opened: () => state.opened && !state.closed,
    stats: () => ({ framesIn: state.framesIn, bytesIn: state.bytesIn }),
  };
}

function watchSocket(state: State): void {
  const { deadline, wiring } = state;
  const { socket, connectMs, readyEvent, limits } = wiring;
  let failure: CloseReason | undefined;
  socket.on("error", (error: NodeJS.ErrnoException) => {
    failure = `socket: ${error.code ?? error.name}`;
  });
  // nng never closes one direction only, and waiting for our own writes would let a silent peer hold the socket.
  socket.on("end", () => shut(state, endReason(state)));
  socket.on("close", () => shut(state, failure ?? endReason(state)));
  deadline.expectWithin(connectMs ?? limits.handshakeMs);
  if (connectMs !== undefined) socket.once("connect", () => deadline.expectWithin(limits.handshakeMs));
  if (readyEvent === undefined) start(state);
  else socket.once(readyEvent, () => start(state));
}

function endReason({ opened, reader }: State): CloseReason {
  if (!opened) return "closedBeforeHello";
  return reader.midFrame() ? "truncated" : "peerClosed";
}

function shut(state: State, reason: CloseReason): void {
  if (state.closed) return;
  state.closed = true;
  state.deadline.clear();
  state.held = [];
  state.wiring.socket.destroy();
  state.wiring.onClose(reason);
}

/** A function, since the compiler takes a field that it has seen as false for false after a call, too. */
function isClosed({ closed }: State): boolean {
  return closed;
}

function start(state: State): void {
  if (state.closed) return;
  const { socket, protocol } = state.wiring;
  // Both concern TCP; a Unix socket ignores them.
  socket.setNoDelay(true);
  socket.setKeepAlive(true, keepAliveMs);
  socket.write(encodeHello(protocol));
  socket.on("data", (chunk: Buffer<ArrayBuffer>) => receive(state, chunk));
}

function receive(state: State, chunk: Buffer<ArrayBuffer>): void {
  if (state.closed) return;
  const { reader, deadline, wiring } = state;
  const { protocol, framing, limits } = wiring;
  state.bytesIn += chunk.length;
  const rest = state.opened ? chunk : receiveHello(state, chunk);
  if (rest.length === 0 || isClosed(state)) return;
  if (protocol === "push") {
    shut(state, "unexpectedFrame");
    return;
  }
  const sole = reader.midFrame() ? undefined : soleFrame(rest, framing, limits.frameBytesMax);
  if (sole !== undefined) {
    deliver(state, [sole]);
    return;
  }
  const unfinished = reader.unfinishedBytes();
  const fed = reader.feed(rest);
  if (!reader.midFrame()) deadline.met();
  else if (!state.paused && (fed.frames.length > 0 || !deadline.expecting())) deadline.expectWithin(limits.frameMs);
  deliver(state, fed.frames);
  if (!fed.ok) shut(state, fed.reason);
  else if (reader.unfinishedBytes() !== unfinished) wiring.onUnfinished?.(reader.unfinishedBytes());
}

/** Returns the bytes behind the hello. */
function receiveHello(state: State, chunk: Buffer<ArrayBuffer>): Buffer<ArrayBuffer> {
  const { hello, helloCount, wiring } = state;
  const count = Math.min(helloBytes - helloCount, chunk.length);
  hello.set(chunk.subarray(0, count), helloCount);
  state.helloCount += count;
  if (state.helloCount === helloBytes) {
    const parsed = parseHello(hello);
    if (!parsed.ok && parsed.reason === "badHello") shut(state, "badHello");
    else if (!parsed.ok || parsed.protocol !== peerOf[wiring.protocol]) shut(state, "wrongProtocol");
    else open(state);
  }
  return chunk.subarray(count);
}

function open(state: State): void {
  const { socket, greeting, framing, onOpen } = state.wiring;
  state.opened = true;
  state.deadline.clear();
  onOpen();
  if (isClosed(state)) return;
  if (greeting !== undefined) for (const piece of encodeFrames([greeting], framing)) socket.write(piece);
  state.writer.open();
}

function deliver(state: State, frames: readonly Uint8Array<ArrayBuffer>[]): void {
  let delivered = 0;
  for (const frame of frames) {
    if (state.closed) return;
    if (state.paused) {
      state.held = state.held.concat(frames.slice(delivered));
      return;
    }
    delivered++;
    state.framesIn++;
    state.wiring.onFrame(frame);
  }
}

function pause(state: State): void {
  state.paused = true;
  state.deadline.met();
  state.wiring.socket.pause();
}

function resume(state: State): void {
  if (!state.paused || state.closed) return;
  state.paused = false;
  const frames = state.held;
  state.held = [];
  deliver(state, frames);
  if (state.paused || isClosed(state)) return;
  if (state.reader.midFrame()) state.deadline.expectWithin(state.wiring.limits.frameMs);
  state.wiring.socket.resume();
}

function send({ wiring, writer, closed, ending }: State, frame: Uint8Array): boolean {
  assert(wiring.protocol !== "pull", "a pull socket sends nothing");
  if (closed || ending) return false;
  // The outbox counts only a frame's own bytes, so one that has to wait must not keep a much larger buffer alive.
  const mustCopy = writer.isBusy() && frame.buffer.byteLength > 2 * frame.length;
  const taken = wiring.outbox.offer(mustCopy ? new Uint8Array(frame) : frame);
  writer.wake();
  return taken;
}

function end(state: State): void {
  state.ending = true;
  if (state.opened) state.writer.end();
  else shut(state, "shutdown");
}
