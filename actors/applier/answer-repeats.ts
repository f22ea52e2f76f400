/**
 * Answers commands that were sent again. A small result leaves at once, at the cost of the member that delivered the command. Large
 * results wait for one budget that all clients share in turns. None is dropped, since its client would learn of that only by a silence.
 */
import { addItem, nextItem, removeItem, type Turns } from "../../consensus/pacing/turns.ts";
import type { RepeatedCommand } from "../../consensus/protocol.ts";
import {
  createRequestWindow,
  mark,
  type RequestWindow,
  requestWindowWidth,
  tookNoEffect,
} from "../../consensus/request-window.ts";
import { type Post, tally } from "../mailbox.ts";
import { costs, isPeerAccount } from "../receiver/accounts.ts";
import type { State } from "./applier-state.ts";
import { repeatAnswer, unaskedBytesMax } from "./apply-segment.ts";

/** Of a client's account. Window i has the requests that it has repeated more than i times; `waiting` names its large results in `large`. */
type Payer = { readonly windows: readonly RequestWindow[]; readonly waiting: Set<string> };

export type Repeats = {
  readonly payers: Map<number, Payer>;
  readonly large: Turns<{ readonly repeated: RepeatedCommand; readonly bytes: number; readonly of: Payer }>;
  /** The time at which the budget has paid for all large results so far. */
  paidAt: number;
  /** The time until which applied entries keep the node busy. */
  busyUntil: number;
};

/** So many repeats of a result are no waste: a node that was frozen for a minute reads as many rounds of an honest client's retries. */
export const usefulRepeatsMax = 6;
/** The budget for large results, and how far ahead of it they may be. Each piece of mail costs a signature, so they leave in steps. */
export const repeatedBytesPerMs = 8000;
export const aheadMs = 500;
const stepMs = 30;
/** Commands come first. Each applied entry keeps the node busy for `entryMs`, and meanwhile the budget's rate is divided by `busyFactor`. */
export const busyFactor = 8;
const entryMs = 0.5;

const keyOf = ({ client, request }: RepeatedCommand): string => `${client}/${request}`;

/** Queues the answers, and returns the charges for them. */
export function answerRepeats(state: State, requests: readonly RepeatedCommand[]): readonly Post[] {
  const { results } = state;
  const charges = new Map<number, readonly [payer: number, cost: number, waste: number]>();
  for (const repeated of requests) {
    const { payer } = repeated;
    const { owed, reads } = results;
    const largeBytes = repeatAnswer(state, repeated, payer === undefined ? undefined : unaskedBytesMax);
    if (payer === undefined) continue;
    const cost = costs.repeat + (results.reads - reads) * costs.fileRead + (results.owed - owed) * costs.byteAnswered;
    const isWaste = !isPeerAccount(payer) && !addRepeat(state, payer, repeated, largeBytes);
    const waste = isWaste ? costs.item + costs.command + cost + largeBytes * costs.byteAnswered : 0;
    const [, costBefore, wasteBefore] = charges.get(payer) ?? [payer, 0, 0];
    charges.set(payer, [payer, costBefore + cost, wasteBefore + waste]);
  }
  return charges.size === 0 ? [] : [{ to: "receiver", mail: { kind: "charge", charges: [...charges.values()] } }];
}

/** Counts a client's repeat, and lets a large result wait for its turn. Returns false if the repeat is waste. */
function addRepeat({ repeats, counters }: State, payer: number, repeated: RepeatedCommand, bytes: number): boolean {
  const of = repeats.payers.get(payer) ?? {
    windows: Array.from({ length: usefulRepeatsMax }, () => createRequestWindow()),
    waiting: new Set<string>(),
  };
  repeats.payers.set(payer, of);
  if (bytes > 0 && (of.waiting.has(keyOf(repeated)) || of.waiting.size >= requestWindowWidth))
    tally(counters, "repeats dropped");
  else if (bytes > 0) {
    of.waiting.add(keyOf(repeated));
    addItem(repeats.large, payer, { repeated, bytes, of });
  }
  const unmarked = of.windows.find((window) => tookNoEffect(window, repeated.request));
  if (unmarked !== undefined) mark(unmarked, repeated.request);
  return unmarked !== undefined;
}

export function countApplied(repeats: Repeats, entries: number, now: number): void {
  repeats.busyUntil = Math.min(Math.max(repeats.busyUntil, now) + entries * entryMs, now + aheadMs);
}

/** Queues the large results that the budget allows now. Returns the milliseconds until further ones are due, if any wait. */
export function answerLargeRepeats(state: State): number | undefined {
  const { repeats, io } = state;
  if (repeats.large.size === 0) return undefined;
  const now = io.now();
  const waitMs = repeats.paidAt - (now + aheadMs - stepMs);
  if (waitMs > 0) return Math.ceil(waitMs);
  const bytesPerMs = repeatedBytesPerMs / (now < repeats.busyUntil ? busyFactor : 1);
  for (let next = nextItem(repeats.large); next !== undefined; next = nextItem(repeats.large)) {
    if (repeats.paidAt > now + aheadMs) return stepMs;
    repeats.paidAt = Math.max(repeats.paidAt, now) + next.bytes / bytesPerMs;
    removeItem(repeats.large, next.bytes);
    next.of.waiting.delete(keyOf(next.repeated));
    repeatAnswer(state, next.repeated);
  }
  return undefined;
}
