/**
 * A thread of the signer pool.
 *
 * In    the drafts of commands, with their client's key
 * Out   their seals (wire/seal-drafts.ts)
 * Owns  the signer of the last key, with a salt of its own
 */
import { timingSafeEqual } from "node:crypto";
import { threadId } from "node:worker_threads";
import { signDraft } from "../wire/command-writer.ts";
import { sealDrafts } from "../wire/seal-drafts.ts";
import { nameThread } from "./name-thread.ts";
import { loadCurve, saltedSigner } from "./salted-signer.ts";
import { sha256 } from "./sha256.ts";

/** The drafts stand in `bytes`, one after the other. */
export type SignTask = { readonly secretSeed: Uint8Array; readonly bytes: Uint8Array; readonly ends: Uint32Array };

nameThread(`juno/sign-${threadId}`);
const curve = await loadCurve();
let last: { readonly secretSeed: Uint8Array; readonly sign: (message: Uint8Array) => Uint8Array } | undefined;

export function signTask({ secretSeed, bytes, ends }: SignTask): Uint8Array {
  if (last === undefined || !timingSafeEqual(last.secretSeed, secretSeed))
    last = { secretSeed, sign: saltedSigner(curve, secretSeed) };
  const { sign } = last;
  const drafts = Array.from(ends, (end, at) => bytes.subarray(ends[at - 1] ?? 0, end));
  return sealDrafts(sha256, (draft) => signDraft(draft, sign), drafts);
}
