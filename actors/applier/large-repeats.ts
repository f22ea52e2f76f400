/**
 * Paces the large results that clients request again. They wait for one budget that all clients share in turns. None is dropped, since its
 * client would learn of that only by a silence.
 */
import { addItem, createTurns, nextItem, removeItem, type Turns } from "../../consensus/pacing/turns.ts";
import type { RepeatedCommand } from "../../consensus/protocol.ts";
import { requestWindowWidth } from "../../consensus/request-window.ts";
import type { Post } from "../mailbox.ts";
import type { State } from "./applier-state.ts";
import { repeatAnswer } from "./apply-segment.ts";
import { answerBytesMax } from "./results-kept.ts";

export type LargeRepeats = {
  /** By a client's account: the keys of its results in `large`. */
  readonly waiting: Map<number, Set<string>>;
  readonly large: Turns<{ readonly repeated: RepeatedCommand; readonly bytes: number; readonly keys: Set<string> }>;
  /** The time at which the budget has paid for all large results so far. */
  paidAt: number;
  /** The large results that are on their way through the sender, and the time that commands have taken meanwhile. */
  step: { readonly startedAt: number; readonly bytes: number; commandsMs: number } | undefined;
};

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

export function createLargeRepeats(): LargeRepeats {
  return { waiting: new Map(), large: createTurns(answerBytesMax), paidAt: Number.NEGATIVE_INFINITY, step: undefined };
}

/** Returns false if this result waits already, or a whole request window of the payer does. */
export function addLargeRepeat(
  repeats: LargeRepeats,
  payer: number,
  repeated: RepeatedCommand,
  bytes: number,
): boolean {
  const keys = repeats.waiting.get(payer) ?? new Set<string>();
  repeats.waiting.set(payer, keys);
  if (keys.has(keyOf(repeated)) || keys.size >= requestWindowWidth) return false;
  keys.add(keyOf(repeated));
  addItem(repeats.large, payer, { repeated, bytes, keys });
  return true;
}

/** Milliseconds until the next step; undefined if nothing waits, or the sender still has a step. */
export function largeRepeatsWait({ repeats, io }: State): number | undefined {
  if (repeats.large.size === 0 || repeats.step !== undefined) return undefined;
  return Math.max(0, Math.ceil(repeats.paidAt - (io.now() + aheadMs)));
}

/**
 * Queues the next step of large results, if it is due. The returned mail must follow the results to the sender.
 * Votes share the sender's mailbox, so it never gets a second step before it has signed the first.
 */
export function answerLargeRepeats(state: State): readonly Post[] {
  if (largeRepeatsWait(state) !== 0) return [];
  const { repeats, io } = state;
  const startedAt = io.now();
  let bytes = 0;
  for (let next = nextItem(repeats.large); next !== undefined; next = nextItem(repeats.large)) {
    if (bytes > 0 && bytes + next.bytes > answerBytesMax) break;
    bytes += next.bytes;
    removeItem(repeats.large, next.bytes);
    next.keys.delete(keyOf(next.repeated));
    repeatAnswer(state, next.repeated);
  }
  repeats.step = { startedAt, bytes, commandsMs: 0 };
  return [{ to: "sender", mail: { kind: "repeatsEnd" } }];
}

/** The sender's answer waits behind commands. If their time counted, one client with slow commands would delay all lost results. */
export function excuseCommands({ step }: LargeRepeats, ms: number): void {
  if (step !== undefined) step.commandsMs += ms;
}

/** Charges the step that the sender has signed to the budget: its bytes or its time, whichever costs more. */
export function payForStep(repeats: LargeRepeats, now: number): void {
  if (repeats.step === undefined) throw new Error("assert: the sender confirms each step once");
  const { startedAt, bytes, commandsMs } = repeats.step;
  const forTime = Math.min((now - startedAt - commandsMs) / repeatsTimePart, stepCostMsMax);
  repeats.paidAt = Math.max(repeats.paidAt, startedAt) + Math.max(bytes / repeatedBytesPerMs, forTime);
  repeats.step = undefined;
}
