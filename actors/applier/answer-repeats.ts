/**
 * Answers commands that were sent again, at the cost of the member that delivered them. A small result leaves at once, and a large one
 * waits for its turn (large-repeats.ts).
 */
import type { RepeatedCommand } from "../../consensus/protocol.ts";
import { createRequestWindow, mark, type RequestWindow, tookNoEffect } from "../../consensus/request-window.ts";
import { type Post, tally } from "../mailbox.ts";
import { costs, isPeerAccount } from "../receiver/accounts.ts";
import type { State } from "./applier-state.ts";
import { repeatAnswer, unaskedBytesMax } from "./apply-segment.ts";
import { addLargeRepeat } from "./large-repeats.ts";

/** By a client's account. Window i has the requests that it has repeated more than i times. */
export type RepeatCounts = Map<number, readonly RequestWindow[]>;

/** So many repeats of a result are no waste: a node that was frozen for a minute reads as many rounds of an honest client's retries. */
export const usefulRepeatsMax = 6;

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
function addRepeat(state: State, payer: number, repeated: RepeatedCommand, bytes: number): boolean {
  const windows =
    state.repeatCounts.get(payer) ?? Array.from({ length: usefulRepeatsMax }, () => createRequestWindow());
  state.repeatCounts.set(payer, windows);
  if (bytes > 0 && !addLargeRepeat(state.repeats, payer, repeated, bytes)) tally(state.counters, "repeats dropped");
  const unmarked = windows.find((window) => tookNoEffect(window, repeated.request));
  if (unmarked !== undefined) mark(unmarked, repeated.request);
  return unmarked !== undefined;
}
