/** Answers commands that were sent again, at the cost of the member that delivered them: a result may be far larger. */
import type { RepeatedCommand } from "../../consensus/protocol.ts";
import { createRequestWindow, mark, type RequestWindow, standingOf } from "../../consensus/request-window.ts";
import type { RequestId } from "../../wire/types.ts";
import { type Post, tally } from "../mailbox.ts";
import { costs, isPeerAccount, msToPayFor, wasteMax } from "../receiver/accounts.ts";
import type { State } from "./applier-state.ts";
import { repeatAnswer, unaskedBytesMax } from "./apply-segment.ts";

/** The repeats that one client's account has delivered. */
export type Repeater = {
  /** Window i has the requests that were answered again more than i times. */
  readonly answered: RequestWindow[];
  /** The time at which its waste is paid for, if no other client wastes. */
  paidAt: number;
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
    else answerClient(state, repeated, repeaterOf(state, payer), charge, now);
  }
  const charges = [...byPayer].map(([payer, { cost, waste }]) => [payer, cost, waste] as const);
  return charges.length === 0 ? [] : [{ to: "receiver", mail: { kind: "charge", charges } }];
}

function repeaterOf({ repeaters }: State, payer: number): Repeater {
  const repeater = repeaters.get(payer) ?? { answered: [], paidAt: Number.NEGATIVE_INFINITY };
  repeaters.set(payer, repeater);
  return repeater;
}

function answerClient(state: State, repeated: RepeatedCommand, repeater: Repeater, charge: Charge, now: number): void {
  const earlier = countRepeat(repeater, repeated.request);
  // Thousands of repeats may be on their way here when the receiver stops reading their client.
  if (earlier > 0 && repeater.paidAt - now > msToPayFor(wasteMax)) {
    tally(state.counters, "repeats dropped");
    charge.waste += costs.item + costs.command;
    return;
  }
  const { owed } = state.results;
  const cost = answerAtCost(state, repeated);
  charge.cost += cost;
  const isLarge = state.results.owed - owed > unaskedBytesMax;
  if (earlier < (isLarge ? 1 : usefulRepeatsMax)) return;
  charge.waste += costs.item + costs.command + cost;
  repeater.paidAt = Math.max(repeater.paidAt, now) + msToPayFor(cost);
}

/** Returns the number of earlier repeats of this request, up to `usefulRepeatsMax`. */
function countRepeat({ answered }: Repeater, request: RequestId): number {
  for (let earlier = 0; earlier < usefulRepeatsMax; earlier++) {
    const window = answered[earlier] ?? createRequestWindow();
    answered[earlier] = window;
    if (standingOf(window, request) !== "fresh") continue;
    mark(window, request);
    return earlier;
  }
  return usefulRepeatsMax;
}

function answerAtCost(state: State, repeated: RepeatedCommand, bytesMax?: number): number {
  const { results } = state;
  const { owed, reads } = results;
  repeatAnswer(state, repeated, bytesMax);
  return costs.repeat + (results.reads - reads) * costs.fileRead + (results.owed - owed) * costs.byteAnswered;
}
