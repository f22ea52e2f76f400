/** Adds to the validators' signed answers what the replica has: the proof of the entry, and those of the changes of members. */
import { sha256 } from "../../pools/sha256.ts";
import type { Receipt } from "../../sdk/check-receipt.ts";
import { open } from "../../wire/envelope.ts";
import { clusterIdOf } from "../../wire/genesis.ts";
import type { Checked, LogIndex } from "../../wire/types.ts";
import { atLeastMs } from "../limits.ts";
import { waitForReplica } from "./fresh-reads.ts";
import { Missing } from "./history/joined-results.ts";
import { waitForProof } from "./proof.ts";
import type { StartedReplica } from "./start-replica.ts";

export async function completeReceipt(
  replica: StartedReplica,
  draft: Receipt,
  { index, signal }: { readonly index?: number; readonly signal?: AbortSignal },
): Promise<Checked<Receipt>> {
  const proof =
    index === undefined
      ? undefined
      : await waitForProof(replica, index as LogIndex, atLeastMs, signal).catch(unlessMissing);
  if (index !== undefined && proof === undefined)
    return { ok: false, reason: `the gateway does not have entry ${index}` };
  // Only then does the replica know the configuration whose validators have answered.
  const answeredAt = indexOfAnswers(replica, draft);
  if (!(await waitForReplica(replica, () => replica.results.last >= answeredAt, atLeastMs, signal)))
    return { ok: false, reason: `the gateway does not have entry ${answeredAt}` };
  const changes = await replica.changes.answers();
  if (!changes.ok) return changes;
  return { ok: true, value: { ...draft, ...(proof === undefined ? {} : { proof }), changes: changes.value } };
}

function unlessMissing(error: unknown): undefined {
  if (!(error instanceof Missing)) throw error;
}

function indexOfAnswers({ state }: StartedReplica, { answers: [first = ""] }: Receipt): number {
  const opened = open(Buffer.from(first, "base64"), clusterIdOf(sha256, state.genesis));
  if (opened.ok && opened.value.body.$case === "queryResponse") return opened.value.body.value.index;
  throw new Error("assert: a receipt has validators' answers");
}
