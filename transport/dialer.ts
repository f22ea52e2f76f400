/**
 * A link to one address that is dialed forever: it keeps frames while the peer is away and sends them when it is back.
 *
 *     const dialer = dial({ address, protocol: "push", limits, backoffMs: { min: 20, max: 1000 } });
 *     dialer.send(frame);
 *     await dialer.close(200);
 */
import assert from "node:assert/strict";
import type { CloseReason } from "./connection.ts";
import { secureContextFor } from "./credentials.ts";
import { connect, type DialerConfig, type DialerState, expectAnswer } from "./dialer-connections.ts";
import { createLookup } from "./lookup.ts";
import { requireDialable } from "./open-socket.ts";
import { createOutbox } from "./outbox.ts";

export type DialerStats = {
  /** The hellos are exchanged, and the last attempt to reach the peer did not fail. */
  readonly connected: boolean;
  /** How long the peer has been out of reach; 0 while it can be reached. */
  readonly awayMs: number;
  /** Frames handed to the operating system whole. */
  readonly sent: number;
  readonly sentBytes: number;
  /** Frames that a full queue dropped, that are too large for it, or that waited too long. */
  readonly dropped: number;
  readonly queuedFrames: number;
  readonly queuedBytes: number;
  /** Connections that were used after the first one. */
  readonly reconnects: number;
  /** Attempts that ended before the hellos were exchanged. */
  readonly failedDials: number;
  /** Why the last connection or attempt ended. */
  readonly lastFailure: CloseReason | undefined;
};

export type Dialer = {
  /**
   * Queues a frame, connected or not; the frame must not change until it is sent. A full queue drops its oldest frames. Returns false
   * if this frame is not accepted: it is larger than the queue, a write under way leaves no room, or the dialer is closed. The frame is
   * dropped if `isStale` returns true before its write has begun.
   */
  send(frame: Uint8Array, isStale?: () => boolean): boolean;
  /** As in the statistics, which cost more. */
  isConnected(): boolean;
  stats(): DialerStats;
  /** Waits up to `drainMs` milliseconds (0: not at all) until queued frames are sent; resolves with no handle left. */
  close(drainMs: number): Promise<void>;
};

/**
 * Starts to dial, and never gives up until closed. Each frame is sent whole or not at all; frames of a write that a broken
 * connection cut off are sent again, so a frame may arrive twice. Throws one line that says what to correct if the address can never
 * be dialed or the TLS options do not fit.
 */
export function dial(config: DialerConfig): Dialer {
  const { address, backoffMs, limits, idleCheckMs } = config;
  assert(backoffMs.min > 0 && backoffMs.min <= backoffMs.max, "backoffMs out of order");
  requireDialable(address);
  const state: DialerState = {
    config,
    context: secureContextFor(address, config.tls),
    lookup: config.lookup ?? createLookup(),
    outbox: createOutbox(limits, "dropOldest"),
    active: undefined,
    trying: undefined,
    timer: undefined,
    sockets: 0,
    heard: false,
    awaySince: performance.now(),
    failedInRow: 0,
    isElsewhere: false,
    droppedAt: performance.now(),
    ids: 0,
    opens: 0,
    failedDials: 0,
    lastFailure: undefined,
    closing: undefined,
    finish: undefined,
    expired: false,
  };
  connect(state);
  const idleChecks = idleCheckMs === undefined ? undefined : setInterval(expectAnswer, idleCheckMs, state);
  return {
    send: (frame, isStale) => send(state, frame, isStale),
    isConnected: () => isConnected(state),
    stats: () => statsOf(state),
    close: (drainMs) => {
      clearInterval(idleChecks);
      return close(state, drainMs);
    },
  };
}

function send(state: DialerState, frame: Uint8Array, isStale?: () => boolean): boolean {
  assert(state.config.protocol !== "pull", "a pull socket sends nothing");
  if (state.closing !== undefined) return false;
  const accepted = state.outbox.offer(frame, isStale);
  state.active?.link.wake();
  expectAnswer(state);
  return accepted;
}

function close(state: DialerState, drainMs: number): Promise<void> {
  const { active, outbox } = state;
  state.closing ??= new Promise((resolve) => {
    const deadline = setTimeout(closeNow, drainMs, state);
    state.finish = () => {
      clearTimeout(deadline);
      clearTimeout(state.timer);
      resolve();
    };
    if (drainMs <= 0 || (outbox.empty() && active === undefined)) closeNow(state);
    else if (active !== undefined) {
      clearTimeout(state.timer);
      state.timer = undefined;
      state.trying?.shut("shutdown");
      active.link.end();
    }
  });
  return state.closing;
}

function closeNow(state: DialerState): void {
  state.expired = true;
  state.trying?.shut("shutdown");
  state.active?.link.shut("shutdown");
  if (state.sockets === 0) state.finish?.();
}

function isConnected({ active, awaySince }: DialerState): boolean {
  return active !== undefined && awaySince === undefined;
}

function statsOf(state: DialerState): DialerStats {
  const { awaySince, outbox, opens, failedDials, lastFailure } = state;
  return {
    ...outbox.stats(),
    connected: isConnected(state),
    awayMs: awaySince === undefined ? 0 : performance.now() - awaySince,
    reconnects: Math.max(opens - 1, 0),
    failedDials,
    lastFailure,
  };
}
