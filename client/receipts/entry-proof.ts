/** Writes the proof that an entry is committed, for `checkProof`. */

import { bytesToHex } from "@noble/hashes/utils.js";
import { base64 } from "@scure/base";
import type { Proof } from "../../sdk/check-proof.ts";
import type { Certificate } from "../../wire/types.ts";

/** An entry's signed command, and the log from that entry to a commit certificate. */
export type Stretch = {
  readonly index: number;
  readonly command: Uint8Array;
  readonly prevHash: Uint8Array;
  readonly terms: readonly number[];
  readonly leaves: readonly Uint8Array[];
};

export function entryProof({ index, command, prevHash, terms, leaves }: Stretch, certificate: Certificate): Proof {
  const endorsements = certificate.endorsements.map(({ node, signature }) => ({
    node,
    signature: bytesToHex(signature),
  }));
  return {
    index,
    signed: base64.encode(command),
    prevHash: bytesToHex(prevHash),
    terms,
    leaves: leaves.map((leaf) => bytesToHex(leaf)),
    certificate: { ...certificate, hash: bytesToHex(certificate.hash), endorsements },
  };
}
