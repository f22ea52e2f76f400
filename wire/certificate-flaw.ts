/** Checks certificates against the validators of their configuration. Source: docs/internals/consensus.md, Messages. */
import { type Proof, statementBytes } from "./certificate.ts";
import { quorumOf } from "./quorum.ts";
import type { Digest, Member, VerifySignature } from "./types.ts";

/**
 * Why a certificate lacks a quorum of valid signatures; undefined if it has one. `id` is the chain hash at the origin of
 * the validators' configuration: the cluster id for those of the genesis.
 */
export function flawOfCertificate(
  validators: readonly Pick<Member, "id" | "publicKey">[],
  id: Digest,
  proof: Proof,
  verify: VerifySignature,
): string | undefined {
  const { endorsements } = proof.certificate;
  const quorum = quorumOf(validators.length);
  if (endorsements.length < quorum) return `${endorsements.length} of ${quorum} signatures`;
  let previous = -1;
  for (const { node, signature } of endorsements) {
    if (node <= previous) return "signatures not by ascending node";
    previous = node;
    const validator = validators.find((one) => one.id === node);
    if (validator === undefined) return `a signature by ${node}, which is no validator`;
    const valid = signature.length === 64 && verify(signature, statementBytes(id, proof, node), validator.publicKey);
    if (!valid) return `validator ${node}'s signature is not valid`;
  }
  return undefined;
}
