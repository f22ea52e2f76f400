/** Answers commands that were sent again, at the cost of the member that delivered them: a result may be far larger. */
import type { RepeatedCommand } from "../../consensus/protocol.ts";
import { type Post, tally } from "../mailbox.ts";
import { costs, isPeerAccount } from "../receiver/accounts.ts";
import type { State } from "./applier-state.ts";
import { repeatAnswer, unaskedBytesMax } from "./apply-segment.ts";

/**
 * The most that one account spends before the receiver learns of it: a batch of small results, or a megabyte of large
 * ones. Further commands get no answer, and their client asks again.
 */
export const repeatsCostMax = 50_000;

/** Queues the answers, and returns the charges for them. */
export function answerRepeats(state: State, requests: readonly RepeatedCommand[]): readonly Post[] {
  const { results, counters } = state;
  const charges = new Map<number, number>();
  for (const repeated of requests) {
    const { payer } = repeated;
    if (payer === undefined) {
      repeatAnswer(state, repeated);
      continue;
    }
    const spent = charges.get(payer) ?? 0;
    if (spent >= repeatsCostMax) {
      tally(counters, "repeats dropped");
      continue;
    }
    const { owed, reads } = results;
    repeatAnswer(state, repeated, isPeerAccount(payer) ? unaskedBytesMax : undefined);
    const cost = costs.repeat + (results.reads - reads) * costs.fileRead + (results.owed - owed) * costs.byteAnswered;
    charges.set(payer, spent + cost);
  }
  return charges.size === 0 ? [] : [{ to: "receiver", mail: { kind: "charge", charges: [...charges] } }];
}
