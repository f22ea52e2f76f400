/**
 * The commands that this gateway has sent: those under way, and the newest results. A caller that stops waiting does not stop its
 * command, so nothing is lost by a timeout.
 *
 * In    payloads
 * Out   results that f+1 validators agree on
 * Owns  the numbers and results of its commands, by request
 */

import type { JunoClient } from "../client/client.ts";
import { type OnSigned, type Receipt, StillPending } from "../client/job.ts";
import { showOutcome } from "../client/shown-outcome.ts";
import type { Change } from "../state-machine/outcome.ts";
import { resultsBytesMax, resultsMax, slowMs, underWayMax } from "./limits.ts";
import { waitFor } from "./wait-for.ts";

/** A command's result as callers see it. */
export type CommandResult = {
  readonly client: number;
  readonly request: number;
  readonly index: number;
  /** False if the ledger refused the command, which then changed nothing. */
  readonly ok: boolean;
  readonly text: string;
  /** The validators that agree. */
  readonly nodes: readonly number[];
  readonly changes: readonly Change[];
};

/** One command on its way. */
export type Sent = {
  /** The number under which it was last sent; undefined until it is signed. */
  request: number | undefined;
  receipt: Receipt | undefined;
  /** Why there will be no receipt. */
  failure: Error | undefined;
  /** Resolves once it has a number, or has failed. */
  readonly signed: Promise<void>;
  /** Resolves once it has its receipt, or has failed. */
  readonly settled: Promise<void>;
};

/** The command was sent, and nobody knows its result any more. */
export class ResultLost extends Error {}

export type Commands = {
  readonly client: JunoClient;
  /** The client's id, which is part of each command's address. */
  readonly id: number;
  /** By request, oldest first. */
  readonly known: Map<number, Sent>;
  underWay: number;
  resultBytes: number;
  /** Resolves when nothing of an earlier process is under way any more: until then no command may get a number. */
  recovered: Promise<unknown>;
  readonly onSettled: (receipt: Receipt) => void;
};

export function createCommands(client: JunoClient, id: number, onSettled: Commands["onSettled"]): Commands {
  return { client, id, known: new Map(), underWay: 0, resultBytes: 0, recovered: Promise.resolve(), onSettled };
}

export function hasRoomFor({ underWay }: Commands, count: number): boolean {
  return underWay + count <= underWayMax;
}

/** Commands that were sent together. */
export type Sending = {
  readonly sent: readonly Sent[];
  /** Takes them back if none is signed yet, because too few validators are connected. False if it is too late for that. */
  readonly cancel: () => boolean;
  /** Makes sure that those without a result get one even if this gateway is killed. */
  readonly keep?: () => void;
};

/** Called at each step before the result goes to anyone else; positions are those of the payloads. */
type Observer = {
  readonly onSigned?: OnSigned;
  readonly onSettled?: (position: number, sent: Sent) => void;
};

/** Sends the payloads, in one message if there are several. */
export function sendCommands(commands: Commands, payloads: readonly Uint8Array[], observer: Observer = {}): Sending {
  const slots = payloads.map(() => createSlot());
  const cancelled = new AbortController();
  commands.underWay += payloads.length;
  const onSigned: OnSigned = (signed) => {
    const makeDurable = observer.onSigned?.(signed);
    for (const { position, request } of signed) slots[position]?.number(commands, request);
    return makeDurable;
  };
  const settle = (position: number, end: Receipt | Error) => {
    const slot = slots[position];
    if (slot === undefined || slot.sent.receipt !== undefined || slot.sent.failure !== undefined) return;
    commands.underWay--;
    slot.settle(commands, end, () => observer.onSettled?.(position, slot.sent));
  };
  const failAll = (error: unknown) => {
    for (const position of slots.keys()) settle(position, error instanceof Error ? error : new Error(String(error)));
  };
  commands.recovered
    .then(() =>
      commands.client.flood(payloads, {
        batched: payloads.length > 1,
        signal: cancelled.signal,
        onSigned,
        onReceipt: (receipt, position) => settle(position, receipt),
      }),
    )
    .catch(failAll);
  const sent = slots.map((slot) => slot.sent);
  const cancel = () => {
    const isInTime = sent.every(({ request }) => request === undefined);
    if (!isInTime) return false;
    const reason = new StillPending([], new Error("too few validators"));
    cancelled.abort(reason);
    failAll(reason);
    return true;
  };
  return { sent, cancel };
}

/** A command, and the functions that record its progress. */
export type Slot = {
  readonly sent: Sent;
  readonly number: (commands: Commands, request: number) => void;
  /** `before` runs after the result is stored here, and before any caller gets it. */
  readonly settle: (commands: Commands, end: Receipt | Error, before?: () => void) => void;
};

export function createSlot(): Slot {
  const signed = Promise.withResolvers<void>();
  const settled = Promise.withResolvers<void>();
  const sent: Sent = {
    request: undefined,
    receipt: undefined,
    failure: undefined,
    signed: signed.promise,
    settled: settled.promise,
  };
  return {
    sent,
    number: (commands, request) => {
      // Its address with a former number stays valid.
      sent.request = request;
      commands.known.set(request, sent);
      signed.resolve();
    },
    settle: (commands, end, before) => {
      if (end instanceof Error) sent.failure = end;
      else sent.receipt = end;
      before?.();
      signed.resolve();
      settled.resolve();
      if (end instanceof Error) return;
      commands.resultBytes += end.outcome.length;
      commands.onSettled(end);
      forgetOldest(commands);
    },
  };
}

/** Drops the oldest results beyond the limits; commands under way stay. */
function forgetOldest(commands: Commands): void {
  const { known } = commands;
  for (const [request, { receipt, failure }] of known) {
    if (known.size <= resultsMax && commands.resultBytes <= resultsBytesMax) return;
    if (receipt === undefined && failure === undefined) continue;
    known.delete(request);
    if (receipt?.request === request) commands.resultBytes -= receipt.outcome.length;
  }
}

/**
 * Waits until all have their numbers: for the given time, and longer if the cluster is connected and only this process
 * is slow.
 */
export async function waitUntilSigned(
  { client }: Commands,
  { sent }: Sending,
  ms: number,
  signal?: AbortSignal,
): Promise<void> {
  const signed = Promise.all(sent.map((one) => one.signed));
  await waitFor(signed, ms, signal);
  if (client.status().preferred !== undefined) await waitFor(signed, slowMs, signal);
}

/** Undefined while there is none. */
export function resultOf({ id }: Commands, { receipt }: Sent): CommandResult | undefined {
  if (receipt === undefined) return undefined;
  const { request, index, nodes, outcome } = receipt;
  const { ok, text, diff: changes } = showOutcome(outcome);
  return { client: id, request, index, ok, text, nodes, changes };
}

/** Whether the command was given up before it was signed, so that it can never take effect. */
export function wasNeverSent({ request, failure }: Sent): boolean {
  return request === undefined && failure instanceof StillPending;
}
