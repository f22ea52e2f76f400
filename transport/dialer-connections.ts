/**
 * The connections of a dialer, one after the other, and sometimes two at once.
 *
 * A connection alone does not show that the peer is away. If the network swallows packets, TCP retries ever more rarely, and after the
 * outage it stays silent for as long again. So while frames go out and nothing comes back, the dialer opens a second connection now and
 * then. If that takes one attempt, the first connection is good and stays. If it takes more, the link moves to the new one.
 */
import type { LookupFunction, Socket } from "node:net";
import type { SecureContext } from "node:tls";
import { type Address, formatAddress } from "./address.ts";
import { type Backoff, backoffWaitMs } from "./backoff.ts";
import { type CloseReason, type ConnectionLimits, type Link, runConnection } from "./connection.ts";
import { renewedContext, type TlsOptions } from "./credentials.ts";
import type { Protocol } from "./hello.ts";
import { openSocket } from "./open-socket.ts";
import type { Outbox } from "./outbox.ts";

export type DialerConfig = {
  /** Where to dial; a host name is resolved again each time. */
  readonly address: Address;
  /** Where else the peer may listen, with the same scheme: dialed in turn with `address` while nobody answers. */
  readonly otherwise?: () => Address | undefined;
  readonly protocol: Protocol;
  /** For `tls+tcp`, and only there. */
  readonly tls?: TlsOptions;
  readonly limits: ConnectionLimits;
  /** For a slow network, in place of the default `connectMs`. */
  readonly connectMs?: number;
  /** The wait between attempts, which never end. */
  readonly backoffMs: Backoff;
  /** How long frames may go out with nothing coming back before a second connection is tried. Default: forever. */
  readonly checkMs?: number;
  /** The time between two such checks while no frames go out. Default: none, so an idle link to a frozen peer looks open. */
  readonly idleCheckMs?: number | undefined;
  /**
   * How long a frame is kept at least while the peer is away; it is dropped after at most twice that. Default: forever. With 0, frames
   * end with their connection, so that none arrives after earlier ones were lost.
   */
  readonly keepMs?: number;
  /** How the host name is looked up. Default: by the system. */
  readonly lookup?: LookupFunction;
  /** The first frame on each new connection, before all queued frames. */
  readonly greeting?: Uint8Array;
  /** Called when the hellos are exchanged. */
  readonly onOpen?: () => void;
  /** Called when the link stops working: its connection has ended, or a check has found the peer away. */
  readonly onClose?: (reason: CloseReason) => void;
  /** Called when an attempt finds that nothing listens at the address. */
  readonly onRefused?: () => void;
  /** Called with each frame, which owns its memory. Without it, incoming frames of pair0 and pull are counted and dropped. */
  readonly onFrame?: (frame: Uint8Array<ArrayBuffer>) => void;
};

/** How long the other machine may take to accept; its system does so at once, however busy its programs are. */
export const connectMs = 1_500;
/**
 * A connection older than this is replaced by the next one that is tried: a network may swallow the packets of one connection and let
 * others pass. A guess.
 */
const trustMs = 60_000;

type Opened = {
  readonly link: Link;
  readonly socket: Socket;
  readonly since: number;
  readonly remote: string | undefined;
};

export type DialerState = {
  readonly config: DialerConfig;
  readonly context: SecureContext | undefined;
  readonly lookup: LookupFunction;
  readonly outbox: Outbox;
  /** The connection that frames go out on. */
  active: Opened | undefined;
  /** The connection that is being opened. */
  trying: Link | undefined;
  /** Until the next attempt. */
  timer: NodeJS.Timeout | undefined;
  /** Sockets that are not closed yet. */
  sockets: number;
  /** A frame has come from the peer since the timer was set. */
  heard: boolean;
  /** Since when attempts to reach the peer have failed; frames sent on an active connection since then may be lost. */
  awaySince: number | undefined;
  failedInRow: number;
  /** The next attempt goes to the other address, if there is one. */
  isElsewhere: boolean;
  /** When old frames were last dropped. */
  droppedAt: number;
  ids: number;
  opens: number;
  failedDials: number;
  lastFailure: CloseReason | undefined;
  closing: Promise<void> | undefined;
  /** Set by `close`; called when the last handle is gone. */
  finish: (() => void) | undefined;
  /** The time to drain is over. */
  expired: boolean;
};

export function connect(state: DialerState): void {
  const { config, context, outbox, lookup } = state;
  const { protocol, limits, greeting } = config;
  const address = addressOf(state);
  state.timer = undefined;
  state.sockets++;
  const socket = openSocket(address, renewedContext(config.tls) ?? context, lookup);
  const link: Link = runConnection({
    id: ++state.ids,
    remote: formatAddress(address),
    socket,
    readyEvent: context === undefined ? "connect" : "secureConnect",
    connectMs: Math.min(config.connectMs ?? connectMs, limits.handshakeMs),
    protocol,
    framing: address.scheme === "ipc" ? "ipc" : "stream",
    limits,
    outbox,
    greeting,
    onOpen: () => onOpen(state, { link, socket, since: performance.now(), remote: socket.remoteAddress }),
    onFrame: (frame) => {
      state.heard = true;
      config.onFrame?.(frame);
    },
    onClose: (reason) => onClose(state, link, reason),
  });
  state.trying = link;
  // Added after the connection's own listener, which reports how the connection ended.
  socket.once("close", () => {
    state.sockets--;
    finishOrRetry(state);
  });
}

function addressOf({ config: { address, otherwise }, isElsewhere }: DialerState): Address {
  const other = isElsewhere ? otherwise?.() : undefined;
  return other?.scheme === address.scheme ? other : address;
}

/** To be called for each frame sent: if no frame comes from the peer in time, a second connection shows whether it can be reached. */
export function expectAnswer(state: DialerState): void {
  const { checkMs } = state.config;
  const isWatched = state.active === undefined || state.trying !== undefined || state.timer !== undefined;
  if (checkMs === undefined || isWatched) return;
  state.heard = false;
  // A busy thread writes the frame late, and reads the answer late. Neither is the peer's silence.
  afterSockets(state, 0, () => afterSockets(state, checkMs, () => state.heard || connect(state)));
}

/** Sets the dialer's timer. Timers run first in a turn of the event loop, so `then` also waits for that turn's reads and writes. */
function afterSockets(state: DialerState, ms: number, then: () => void): void {
  const end = (): void => {
    if (state.timer !== timer) return;
    state.timer = undefined;
    if (state.closing === undefined) then();
  };
  const timer = setTimeout(() => setImmediate(end), ms);
  state.timer = timer;
}

/** The peer can be reached: frames go out on the new connection, unless the active one is as good. */
function onOpen(state: DialerState, next: Opened): void {
  const { active: before, config } = state;
  const wasAway = state.awaySince !== undefined;
  state.trying = undefined;
  if (before !== undefined) {
    if (!wasAway && next.remote === before.remote && next.since - before.since < trustMs) {
      next.link.shut("app: not needed");
      return;
    }
    // A reset tells the peer that the old connection is dead, and drops what the system still holds for it.
    if (wasAway && config.address.scheme === "tcp") before.socket.resetAndDestroy();
    before.link.shut("app: replaced");
  }
  state.active = next;
  state.awaySince = undefined;
  state.opens++;
  config.onOpen?.();
  if (state.closing !== undefined) next.link.end();
}

function onClose(state: DialerState, link: Link, reason: CloseReason): void {
  const { active, config } = state;
  if (link !== state.trying && link !== active?.link) return;
  const wasConnected = active !== undefined && state.awaySince === undefined;
  state.awaySince ??= performance.now();
  state.lastFailure = reason;
  if (link === state.trying) {
    state.trying = undefined;
    state.failedDials++;
    state.failedInRow++;
    state.isElsewhere = !state.isElsewhere;
    dropOldFrames(state);
    // A Unix socket's file is gone after an orderly stop.
    if (reason === "socket: ECONNREFUSED" || reason === "socket: ENOENT") config.onRefused?.();
  } else if (active !== undefined) {
    state.active = undefined;
    // The timer waits for an answer on this connection; the next attempt is due sooner.
    clearTimeout(state.timer);
    state.timer = undefined;
    state.outbox.rewind();
    if (config.keepMs === 0) state.outbox.dropAll();
    // A peer that accepts connections and drops them is no better than one that accepts none.
    const lasted = performance.now() - active.since >= config.backoffMs.max;
    state.failedInRow = lasted ? 0 : state.failedInRow + 1;
    if (!lasted) state.isElsewhere = !state.isElsewhere;
  }
  if (wasConnected) config.onClose?.(reason);
}

function dropOldFrames(state: DialerState): void {
  const now = performance.now();
  if (now - state.droppedAt < (state.config.keepMs ?? Number.POSITIVE_INFINITY)) return;
  state.droppedAt = now;
  state.outbox.dropOld();
}

/** To be called when a socket is closed. */
function finishOrRetry(state: DialerState): void {
  const { outbox, finish, config } = state;
  if (finish !== undefined && (outbox.empty() || state.expired)) {
    if (state.sockets === 0) finish();
    return;
  }
  if (state.timer !== undefined || state.trying !== undefined || state.awaySince === undefined) return;
  state.timer = setTimeout(connect, backoffWaitMs(state.failedInRow, config.backoffMs, Math.random()), state);
}
