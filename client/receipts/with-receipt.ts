/** Sends a command or a query, and gets its receipt, for the library and the command line. */
import type { Receipt } from "../../sdk/check-receipt.ts";
import { resultQuestion } from "../../wire/receipt-question.ts";
import type { Checked } from "../../wire/types.ts";
import type { JunoClient } from "../client.ts";
import type { Answer, AskOptions } from "../queries.ts";
import { askSigned } from "./signed-answers.ts";

/** Without a receipt the result stands all the same, and `noReceipt` has the reason. */
export type WithReceipt = { readonly receipt?: Receipt | null; readonly noReceipt?: string };

/** The gateway completes receipts from its own copy of the ledger. */
export type Prover = Pick<JunoClient, "query" | "completeReceipt">;

function membersFor(receipt: Checked<Receipt>): WithReceipt {
  return receipt.ok ? { receipt: receipt.value } : { receipt: null, noReceipt: receipt.reason };
}

/** Nodes forget a result when its client's numbers move on, so the client has to hold them (`holdNumbers`). Never rejects. */
export async function receiptOfResult(
  prover: Prover,
  { client, request, index }: { readonly client: number; readonly request: number; readonly index: number },
  signal: AbortSignal | undefined,
): Promise<WithReceipt> {
  const options = signal === undefined ? {} : { signal };
  try {
    const answers = await askSigned(prover, resultQuestion(client, request), { ...options, atLeast: index });
    return membersFor(answers.ok ? await prover.completeReceipt(answers.value.draft, { ...options, index }) : answers);
  } catch (error) {
    return membersFor({ ok: false, reason: `no answer: ${error instanceof Error ? error.message : error}` });
  }
}

/** Rejects as `query` does. */
export async function queryWithReceipt(
  prover: Prover,
  question: string | Uint8Array,
  options: AskOptions,
): Promise<Answer & WithReceipt> {
  const bytes = typeof question === "string" ? new TextEncoder().encode(question) : question;
  const answers = await askSigned(prover, bytes, options);
  if (!answers.ok) return { ...(await prover.query(question, options)), ...membersFor(answers) };
  const { index, nodes, outcome, draft } = answers.value;
  return { index, nodes, outcome, ...membersFor(await prover.completeReceipt(draft, options)) };
}
