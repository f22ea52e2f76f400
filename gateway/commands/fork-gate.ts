/**
 * Holds new commands back after an outage, until the replica has compared a validator's log with its own (replica/fork-watch.ts). The
 * client has connections of its own, and would otherwise send them to a forked ledger first.
 *
 * Rule  commands leave in the order of their arrival
 */
import { addAbortListener } from "node:events";
import { setTimeout as sleep } from "node:timers/promises";
import type { Progress } from "../replica/replica.ts";

type Parts = {
  readonly progress: () => Progress;
  readonly isConnected: () => boolean;
  readonly timeoutScale: number;
  readonly stopped: AbortSignal;
};

export type ForkGate = Parts & {
  readonly waiting: Set<() => void>;
  /** How long the present comparison has delayed a connected client. */
  heldMs: number;
};

/** A replica that first replays many stored entries must not stop all commands. Below `slowMs`, after which callers give up. */
const heldMsMax = 5_000;
const lookMs = 20;

export function createForkGate(parts: Parts): ForkGate {
  return { ...parts, waiting: new Set(), heldMs: 0 };
}

/** Resolves when a command may be signed or is cancelled; with the reason if the ledger is forked. */
export async function passGate(gate: ForkGate, cancel: AbortController): Promise<string | undefined> {
  const { waiting } = gate;
  if (waiting.size > 0 || isShut(gate)) {
    const { promise, resolve } = Promise.withResolvers<void>();
    if (waiting.add(resolve).size === 1) void openLater(gate);
    using _ = addAbortListener(cancel.signal, () => resolve());
    await promise;
    waiting.delete(resolve);
  }
  const { isForked, failure } = gate.progress();
  return isForked && failure;
}

function isShut(gate: ForkGate): boolean {
  const { isUncompared = false, failure } = gate.progress();
  if (!isUncompared || !gate.isConnected()) gate.heldMs = 0;
  return isUncompared && failure === undefined && gate.heldMs < heldMsMax * gate.timeoutScale && !gate.stopped.aborted;
}

async function openLater(gate: ForkGate): Promise<void> {
  for (; gate.waiting.size > 0 && isShut(gate); gate.heldMs += lookMs) await sleep(lookMs);
  for (const resolve of gate.waiting) resolve();
  gate.waiting.clear();
}
