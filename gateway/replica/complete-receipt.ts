/** Adds to the validators' signed answers what the replica has: the proof of the entry, and those of the changes of members. */
import type { Receipt } from "../../sdk/check-receipt.ts";
import type { Checked, LogIndex } from "../../wire/types.ts";
import { atLeastMs } from "../limits.ts";
import { waitForProof } from "./proof.ts";
import type { StartedReplica } from "./start-replica.ts";

export async function completeReceipt(
  replica: StartedReplica,
  draft: Receipt,
  { index, signal }: { readonly index?: number; readonly signal?: AbortSignal },
): Promise<Checked<Receipt>> {
  const proof = index === undefined ? undefined : await waitForProof(replica, index as LogIndex, atLeastMs, signal);
  if (index !== undefined && proof === undefined)
    return { ok: false, reason: `the gateway does not have entry ${index}` };
  const changes = (await replica.changes.answers()).map((frame) => Buffer.from(frame).toString("base64"));
  return { ok: true, value: { ...draft, ...(proof === undefined ? {} : { proof }), changes } };
}
