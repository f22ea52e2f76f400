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
import { answerBytesMax } from "./results-kept.ts";

/** Of a client's account. Window i has the requests that it has repeated more than i times; `waiting` names its large results in `large`. */
type Payer = { readonly windows: readonly RequestWindow[]; readonly waiting: Set<string> };

export type Repeats = {
  readonly payers: Map<number, Payer>;
  readonly large: Turns<{ readonly repeated: RepeatedCommand; readonly bytes: number; readonly of: Payer }>;
  /** The time at which the budget has paid for all large results so far. */
  paidAt: number;
  /** The large results that are on their way through the sender, and the time that commands have taken meanwhile. */
  step: { readonly startedAt: number; readonly bytes: number; commandsMs: number } | undefined;
};

/** So many repeats of a result are no waste: a node that was frozen for a minute reads as many rounds of an honest client's retries. */
export const usefulRepeatsMax = 6;
/** The budget for large results, and how far ahead of it they may be. */
export const repeatedBytesPerMs = 8000;
export const aheadMs = 500;
/**
 * Commands come first, so steps get this part of the time. A step lasts longer on a busy machine, and then fewer follow.
 * The rate of commands would be no measure of load, since it falls when repeats take the processors.
 */
export const repeatsTimePart: number = 1 / 8;
/** The most that one step costs, so that a pause of this node does not stop the steps for long. */
export const stepCostMsMax = 1000;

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

/** True if the next step of large results is due. Otherwise asks for `later` mail, unless nothing waits or the sender still has a step. */
function isStepDue({ repeats, io }: State): boolean {
  if (repeats.large.size === 0 || repeats.step !== undefined) return false;
  const waitMs = repeats.paidAt - (io.now() + aheadMs);
  if (waitMs > 0) io.later(Math.ceil(waitMs));
  return waitMs <= 0;
}

/**
 * Queues the next step of large results, if it is due. The returned mail must follow the results to the sender.
 * Votes share the sender's mailbox, so it never gets a second step before it has signed the first.
 */
export function answerLargeRepeats(state: State): readonly Post[] {
  if (!isStepDue(state)) return [];
  const { repeats, io } = state;
  const startedAt = io.now();
  let bytes = 0;
  for (let next = nextItem(repeats.large); next !== undefined; next = nextItem(repeats.large)) {
    if (bytes > 0 && bytes + next.bytes > answerBytesMax) break;
    bytes += next.bytes;
    removeItem(repeats.large, next.bytes);
    next.of.waiting.delete(keyOf(next.repeated));
    repeatAnswer(state, next.repeated);
  }
  repeats.step = { startedAt, bytes, commandsMs: 0 };
  return [{ to: "sender", mail: { kind: "repeatsEnd" } }];
}

/** The sender's answer waits behind commands. If their time counted, one client with slow commands would delay all lost results. */
export function excuseCommands({ step }: Repeats, ms: number): void {
  if (step !== undefined) step.commandsMs += ms;
}

/** Charges the step that the sender has signed to the budget: its bytes or its time, whichever costs more. */
export function payForStep(repeats: Repeats, now: number): void {
  if (repeats.step === undefined) throw new Error("assert: the sender confirms each step once");
  const { startedAt, bytes, commandsMs } = repeats.step;
  const forTime = Math.min((now - startedAt - commandsMs) / repeatsTimePart, stepCostMsMax);
  repeats.paidAt = Math.max(repeats.paidAt, startedAt) + Math.max(bytes / repeatedBytesPerMs, forTime);
  repeats.step = undefined;
}
