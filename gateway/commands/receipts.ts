/** Receipts for `?receipt=1`: validators sign the answers, and the replica has the proofs. */
import { type Prover, receiptOfResult, type WithReceipt } from "../../client/receipts/with-receipt.ts";
import type { Result } from "../../sdk/types.ts";
import { atLeastMs } from "../limits.ts";
import { type Keys, readNote, writeNote } from "./keys.ts";

/** The receipt of a result, which is stored with the key if there is one. */
export type ProveResult = (
  key: string | undefined,
  result: Pick<Result, "client" | "request" | "index">,
) => Promise<WithReceipt>;

export function resultProver(prover: Prover, keys: Keys, timeoutScale: number): ProveResult {
  return async (key, result) => {
    const stored = key === undefined ? undefined : readNote(keys, key, "receipt");
    if (stored !== undefined) return { receipt: JSON.parse(stored) };
    const fetched = await receiptOfResult(prover, result, AbortSignal.timeout(atLeastMs * timeoutScale));
    if (key !== undefined && fetched.receipt) writeNote(keys, key, "receipt", JSON.stringify(fetched.receipt));
    return fetched;
  };
}
