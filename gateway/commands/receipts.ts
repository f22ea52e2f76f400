/** Receipts for `?receipt=1`: validators sign the answers, and the replica has the proofs. */
import type { JunoClient } from "../../client/client.ts";
import { type Prover, receiptOfResult, type WithReceipt } from "../../client/receipts/with-receipt.ts";
import type { Result } from "../../sdk/types.ts";
import type { LogIndex } from "../../wire/types.ts";
import { atLeastMs } from "../limits.ts";
import type { Changes } from "../replica/changes.ts";
import { type Freshness, waitForReplica } from "../replica/fresh-reads.ts";
import { proofOf } from "../replica/proof.ts";
import { type Keys, readNote, writeNote } from "./keys.ts";

/** The receipt of a result, which is stored with the key if there is one. */
export type ProveResult = (
  key: string | undefined,
  result: Pick<Result, "client" | "request" | "index">,
) => Promise<WithReceipt>;

export function proverOf({ query }: JunoClient, replica: Freshness & { readonly changes: Changes }): Prover {
  return {
    query,
    completeReceipt: async (draft, { index, signal = AbortSignal.timeout(atLeastMs) }) => {
      const prove = () => (index === undefined ? undefined : proofOf(replica.results, index as LogIndex));
      const isProven = await waitForReplica(
        replica,
        () => index === undefined || prove() !== undefined,
        atLeastMs,
        signal,
      );
      if (!isProven) return { ok: false, reason: `the gateway does not have entry ${index}` };
      const proof = prove();
      const changes = (await replica.changes.answers()).map((frame) => Buffer.from(frame).toString("base64"));
      return { ok: true, value: { ...draft, ...(proof === undefined ? {} : { proof }), changes } };
    },
  };
}

export function resultProver(prover: Prover, keys: Keys): ProveResult {
  return async (key, result) => {
    const stored = key === undefined ? undefined : readNote(keys, key, "receipt");
    if (stored !== undefined) return { receipt: JSON.parse(stored) };
    const fetched = await receiptOfResult(prover, result, AbortSignal.timeout(atLeastMs));
    if (key !== undefined && fetched.receipt) writeNote(keys, key, "receipt", JSON.stringify(fetched.receipt));
    return fetched;
  };
}
