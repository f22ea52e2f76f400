/** Asks validators for the signed answers of a receipt, for the client and the gateway. */
import { base64 } from "@scure/base";
import type { Receipt } from "../../sdk/check-receipt.ts";
import { bindQuestion, innerOutcomeOf } from "../../wire/receipt-question.ts";
import type { Checked } from "../../wire/types.ts";
import type { JunoClient } from "../client.ts";
import type { Answer, AskOptions } from "../queries.ts";

/** The answer to the inner question, and a receipt that still lacks its `proof` and `changes`. */
export type SignedAnswers = Answer & { readonly draft: Receipt };

/** `question` is a query, or a `resultQuestion`. Rejects as `query` does. */
export async function askSigned(
  client: Pick<JunoClient, "query">,
  question: Uint8Array,
  options: AskOptions,
): Promise<Checked<SignedAnswers>> {
  const answer = await client.query(bindQuestion(question), { ...options, withFrames: true });
  const outcome = innerOutcomeOf(question, answer.outcome);
  if (outcome === undefined) throw new Error("assert: only answers that name the question count");
  if (outcome.length === 0)
    return { ok: false, reason: "the nodes no longer have the result: prove a row that the command wrote" };
  const answers = (answer.frames ?? []).map(base64.encode);
  return {
    ok: true,
    value: { ...answer, outcome, draft: { version: 1, question: base64.encode(question), answers, changes: [] } },
  };
}
