/** Adds to the validators' signed answers what the replica has: the proof of the entry, and those of the changes of members. */
import type { Receipt } from "../../sdk/check-receipt.ts";
import type { Checked, LogIndex } from "../../wire/types.ts";
import { atLeastMs } from "../limits.ts";
import { waitForReplica } from "./fresh-reads.ts";
import { proofOf } from "./proof.ts";
import type { StartedReplica } from "./start-replica.ts";

export async function completeReceipt(
  replica: StartedReplica,
  draft: Receipt,
  { index, signal }: { readonly index?: number; readonly signal?: AbortSignal },
): Promise<Checked<Receipt>> {
  const prove = () => (index === undefined ? undefined : proofOf(replica.results, index as LogIndex));
  const isProven = await waitForReplica(replica, () => index === undefined || prove() !== undefined, atLeastMs, signal);
  if (!isProven) return { ok: false, reason: `the gateway does not have entry ${index}` };
  const proof = prove();
  const changes = (await replica.changes.answers()).map((frame) => Buffer.from(frame).toString("base64"));
  return { ok: true, value: { ...draft, ...(proof === undefined ? {} : { proof }), changes } };
}
