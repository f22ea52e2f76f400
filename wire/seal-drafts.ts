/** Signs the drafts of many commands (command-writer.ts) for another thread, which needs only the seal of each: its signature and leaf hash. */
import { type Hash, leafHash } from "./chain.ts";
import { signatureBytes } from "./command-writer.ts";
import type { Digest } from "./types.ts";

const sealBytes = signatureBytes + 32;

/** Returns the seals in one array. `sign` writes a signature into a draft. */
export function sealDrafts(hash: Hash, sign: (draft: Uint8Array) => void, drafts: readonly Uint8Array[]): Uint8Array {
  const seals = new Uint8Array(drafts.length * sealBytes);
  for (const [at, draft] of drafts.entries()) {
    sign(draft);
    seals.set(draft.subarray(-signatureBytes), at * sealBytes);
    seals.set(leafHash(hash, draft), at * sealBytes + signatureBytes);
  }
  return seals;
}

/** Writes the signature of the seal at this position into its draft. Returns the command's leaf hash, as a view of `seals`. */
export function applySeal(draft: Uint8Array, seals: Uint8Array, at: number): Digest {
  const leafStart = at * sealBytes + signatureBytes;
  draft.set(seals.subarray(at * sealBytes, leafStart), draft.length - signatureBytes);
  return seals.subarray(leafStart, (at + 1) * sealBytes) as Digest;
}
