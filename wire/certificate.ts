/**
 * Certificates: Q signatures over the same statement. Each validator made its signature by signing an ordinary message.
 * The encoding is canonical, so that message's bytes follow from the statement and the signer's id: a certificate holds
 * the statement once, and anyone with the genesis can check it.
 */
import { encodeSigned } from "./envelope.ts";
import { bytesFieldBytes, numberFieldBytes, putBytes, putNumber, putVarint, varintBytes } from "./fields.ts";
import type {
  Body,
  Certificate,
  Digest,
  ElectionProof,
  Endorsement,
  NodeId,
  SyncResponse,
  TermProof,
  TimeoutCertificate,
} from "./types.ts";

/** A certificate of any kind, with the kind. */
export type Proof =
  | { readonly kind: "replication"; readonly certificate: Certificate }
  | { readonly kind: "commit"; readonly certificate: Certificate }
  | { readonly kind: "timeout"; readonly certificate: TimeoutCertificate }
  | { readonly kind: "election"; readonly certificate: ElectionProof };

/** The certificate in a ping, as those of other messages are checked. */
export function proofOf({ $case, value }: TermProof): Proof {
  if ($case === "timeout") return { kind: $case, certificate: value };
  return $case === "election" ? { kind: $case, certificate: value } : { kind: $case, certificate: value };
}

/** The message that `node` signed, if its signature in `proof` is valid. */
export function statementOf(proof: Proof, node: NodeId): Body {
  switch (proof.kind) {
    case "replication": {
      const { term, index, hash } = proof.certificate;
      return { $case: "appendEntriesResponse", value: { term, node, index, hash } };
    }
    case "commit": {
      const { term, index, hash } = proof.certificate;
      return { $case: "commitVote", value: { term, node, index, hash } };
    }
    case "timeout":
      return { $case: "timeout", value: { term: proof.certificate.term, node } };
    case "election": {
      const { term, leader, lock } = proof.certificate;
      const value = { term, voter: node, candidate: leader, lock, granted: true, voterLock: undefined };
      return { $case: "requestVoteResponse", value };
    }
  }
}

/** The bytes that `node` signed, if its signature in `proof` is valid. */
export function statementBytes(cluster: Digest, proof: Proof, node: NodeId): Uint8Array {
  return encodeSigned(cluster, node, statementOf(proof, node));
}

/**
 * Sorts signatures by node, as certificates need them, and keeps the first `quorum`: more would only make it larger.
 */
export function endorsementsOf(
  signatures: ReadonlyMap<NodeId, Endorsement["signature"]>,
  quorum: number,
): Endorsement[] {
  return [...signatures]
    .map(([node, signature]) => ({ node, signature }))
    .sort((a, b) => a.node - b.node)
    .slice(0, quorum);
}

/**
 * The canonical bytes of a replication or commit certificate, as the schema's codec writes them. Written by hand for
 * speed: each batch brings two that go to the disk.
 */
export function encodeCertificate({ term, index, hash, endorsements }: Certificate): Uint8Array {
  const partBytes = ({ node, signature }: Endorsement): number => numberFieldBytes(node) + bytesFieldBytes(signature);
  let bytes = numberFieldBytes(term) + numberFieldBytes(index) + bytesFieldBytes(hash);
  for (const part of endorsements) bytes += 1 + varintBytes(partBytes(part)) + partBytes(part);
  const certificate = new Uint8Array(bytes);
  let at = putNumber(certificate, 0, 0x08, term);
  at = putNumber(certificate, at, 0x10, index);
  at = putBytes(certificate, at, 0x1a, hash);
  for (const part of endorsements) {
    certificate[at] = 0x22;
    at = putVarint(certificate, at + 1, partBytes(part));
    at = putNumber(certificate, at, 0x08, part.node);
    at = putBytes(certificate, at, 0x12, part.signature);
  }
  return certificate;
}

/** The certificate of a SYNC response that begins where it ends: a leader passes certificates on in this form. */
export function passedCertificateIn({ $case, value }: Body): SyncResponse["end"] {
  return $case === "syncResponse" && value.prevIndex === value.end?.value.index ? value.end : undefined;
}
