/** Answers commands that were sent again, at the cost of the member that delivered them: a result may be far larger. */
import type { RepeatedCommand } from "../../consensus/protocol.ts";
import { createRequestWindow, mark, type RequestWindow, tookNoEffect } from "../../consensus/request-window.ts";
import { type Post, tally } from "../mailbox.ts";
import { costs, isPeerAccount } from "../receiver/accounts.ts";
import type { State } from "./applier-state.ts";
import { repeatAnswer, unaskedBytesMax } from "./apply-segment.ts";

export type RepeatsAnswered = {
  /** For each client's account: window i has the requests that were answered again more than i times. */
  readonly byPayer: Map<number, RequestWindow[]>;
  /** The time at which the large answers of all clients are paid for. */
  largePaidAt: number;
};

type Charge = { cost: number; waste: number };

/**
 * The most that one account spends before the receiver learns of it: a batch of small results, or a megabyte of large
 * ones. Further commands get no answer, and their client asks again.
 */
export const repeatsCostMax = 50_000;

/**
 * So many repeats of a small result are no waste: a node that was frozen for a minute reads as many rounds of an honest client's
 * retries. For a large result, only the first repeat is none.
 */
export const usefulRepeatsMax = 6;

/**
 * The cost of the large results that all clients together get again at once, and its income: a twentieth of the time. First repeats count too,
 * since a client can save up many large results.
 */
const largeCostMax = 2 * repeatsCostMax;
const largeCostPerMs = 50;

/** Queues the answers, and returns the charges for them. */
export function answerRepeats(state: State, requests: readonly RepeatedCommand[]): readonly Post[] {
  const now = state.io.now();
  const byPayer = new Map<number, Charge>();
  for (const repeated of requests) {
    const { payer } = repeated;
    if (payer === undefined) {
      repeatAnswer(state, repeated);
      continue;
    }
    const charge = byPayer.get(payer) ?? { cost: 0, waste: 0 };
    byPayer.set(payer, charge);
    if (charge.cost >= repeatsCostMax) tally(state.counters, "repeats dropped");
    else if (isPeerAccount(payer)) charge.cost += answerAtCost(state, repeated, unaskedBytesMax);
    else answerClient(state, repeated, payer, charge, now);
  }
  const charges = [...byPayer].map(([payer, { cost, waste }]) => [payer, cost, waste] as const);
  return charges.length === 0 ? [] : [{ to: "receiver", mail: { kind: "charge", charges } }];
}

function answerClient(state: State, repeated: RepeatedCommand, payer: number, charge: Charge, now: number): void {
  const { repeatsAnswered, results } = state;
  const unpaid = Math.max(0, repeatsAnswered.largePaidAt - now) * largeCostPerMs;
  const { owed } = results;
  const cost = answerAtCost(state, repeated, unpaid < largeCostMax ? undefined : unaskedBytesMax);
  const isLarge = results.owed - owed > unaskedBytesMax;
  const isDropped = unpaid >= largeCostMax && results.owed === owed;
  if (isLarge) repeatsAnswered.largePaidAt = now + (unpaid + cost) / largeCostPerMs;

  const windows =
    repeatsAnswered.byPayer.get(payer) ?? Array.from({ length: usefulRepeatsMax }, () => createRequestWindow());
  repeatsAnswered.byPayer.set(payer, windows);
  const unmarked = windows.find((window) => tookNoEffect(window, repeated.request));
  if (isDropped) tally(state.counters, "repeats dropped");
  else if (unmarked !== undefined) mark(unmarked, repeated.request);
  const isWaste = isLarge || isDropped ? unmarked !== windows[0] : unmarked === undefined;
  charge.cost += cost;
  if (isWaste) charge.waste += costs.item + costs.command + cost;
}

function answerAtCost(state: State, repeated: RepeatedCommand, bytesMax?: number): number {
  const { results } = state;
  const { owed, reads } = results;
  repeatAnswer(state, repeated, bytesMax);
  return costs.repeat + (results.reads - reads) * costs.fileRead + (results.owed - owed) * costs.byteAnswered;
}
