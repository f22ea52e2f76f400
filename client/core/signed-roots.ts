/**
 * The roots of answer trees (wire/answer-tree.ts) whose signatures were checked. The clients of one process often get answers
 * of the same tree, and then only the first checks the signature.
 */
import { sameBytes, textOfBytes } from "../../wire/types.ts";

/** The key that signed each root. */
export type SignedRoots = Map<string, Uint8Array>;

/** The answers of a tree arrive together, so a few roots for each validator are enough. */
export const signedRootsMax = 1024;

/** True if `key` has signed this root before, or if `isValid` says that it has now. */
export function isRootSigned(roots: SignedRoots, root: Uint8Array, key: Uint8Array, isValid: () => boolean): boolean {
  const name = textOfBytes(root);
  const signer = roots.get(name);
  if (signer !== undefined && sameBytes(signer, key)) return true;
  if (!isValid()) return false;
  if (roots.size === signedRootsMax) roots.clear();
  roots.set(name, key);
  return true;
}
