/** Checks the form of a decoded message: numbers, lengths and counts in range. Signatures are checked elsewhere. */
import type { Carried } from "./carried.ts";
import {
  commandsPerMessageMax,
  controlBytesMax,
  frameBytesMax,
  payloadBytesMax,
  questionBytesMax,
  validatorsMax,
} from "./limits.ts";
import type {
  Body,
  Certificate,
  ConfigurationResponse,
  ElectionProof,
  Endorsement,
  LogResponse,
  Ping,
  TimeoutCertificate,
} from "./types.ts";

/** The properties of carried commands or entries that are checked. */
export type List = Pick<Carried, "count" | "terms">;

/** The flaw of a message; undefined if its form is right. */
export function flawOf(body: Body, list: List, signedBytes: number): string | undefined {
  switch (body.$case) {
    case "command":
      if (body.value.request < 1) return "request id is not positive";
      return body.value.payload.length > payloadBytesMax ? "payload too large" : undefined;
    case "commandBatch":
    case "relay":
      if (list.count === 0) return "empty batch";
      return list.count > commandsPerMessageMax ? "too many commands" : undefined;
    case "commandResponse":
      return undefined;
    case "query":
      if (body.value.request < 1) return "request id is not positive";
      return body.value.question.length > questionBytesMax ? "question too large" : undefined;
    case "queryResponse":
      return body.value.request < 1 ? "request id is not positive" : undefined;
    case "appendEntries": {
      const { term, leader, prevHash, endHash, proof } = body.value;
      if (term < 1) return "term is not positive";
      if (!isDigest(prevHash) || !isDigest(endHash)) return "digest is not 32 bytes";
      if (list.count > commandsPerMessageMax) return "too many entries";
      if (list.terms.some((one) => one < 1 || one > term)) return "entry's term out of range";
      if (proof === undefined) return undefined;
      // Otherwise the winner of one term could reuse its proof in another, or a node could show somebody else's.
      return proof.term === term && proof.leader === leader ? flawOfProof(proof) : "proof of another election";
    }
    case "syncResponse": {
      const { prevHash, end } = body.value;
      if (!isDigest(prevHash)) return "digest is not 32 bytes";
      if (end === undefined) return "answer without certificate";
      if (list.count > commandsPerMessageMax) return "too many entries";
      if (list.terms.some((one) => one < 1)) return "entry's term out of range";
      return flawOfCertificate(end.value);
    }
    case "logResponse":
      return flawOfLogResponse(body.value, list);
    case "configurationResponse":
      return flawOfConfigurationResponse(body.value);
    case "snapshotResponse":
      return undefined;
    default:
      return signedBytes > controlBytesMax ? "message too large" : flawOfControl(body);
  }
}

function flawOfControl(body: Body): string | undefined {
  switch (body.$case) {
    case "appendEntriesResponse":
    case "commitVote":
      if (body.value.term < 1) return "term is not positive";
      return isDigest(body.value.hash) ? undefined : "digest is not 32 bytes";
    case "nack":
      return isDigest(body.value.lastHash) ? undefined : "digest is not 32 bytes";
    case "timeout":
      return body.value.term < 1 ? "term is not positive" : undefined;
    case "ping":
      return flawOfPing(body.value);
    case "part": {
      const { term, frameBytes, holders, root } = body.value;
      if (term < 1) return "term is not positive";
      if (frameBytes > frameBytesMax || holders.length > validatorsMax / 8) return "part out of range";
      return isDigest(root) ? undefined : "digest is not 32 bytes";
    }
    case "requestVote": {
      const { term, lock, timeout } = body.value;
      if (term < 1) return "term is not positive";
      if (timeout === undefined) return "request without timeout certificate";
      if (timeout.term !== term) return "timeout certificate of another term";
      return (lock && flawOfCertificate(lock)) ?? flawOfEndorsements(timeout.endorsements);
    }
    case "requestVoteResponse": {
      const { term, lock, granted, voterLock } = body.value;
      if (term < 1) return "term is not positive";
      if (lock === undefined || !isDigest(lock.hash)) return "response without lock point";
      if (granted && voterLock !== undefined) return "grant with a lock certificate";
      return voterLock && flawOfCertificate(voterLock);
    }
    case "syncRequest":
      if (body.value.fromIndex < 1) return "index is not positive";
      return body.value.want === undefined || isDigest(body.value.want.hash) ? undefined : "digest is not 32 bytes";
    case "logRequest":
      return body.value.fromIndex < 1 ? "index is not positive" : undefined;
    default:
      return undefined;
  }
}

function flawOfPing({ term, proof }: Ping): string | undefined {
  if (proof === undefined) return undefined;
  if (proof.value.term !== term || term < 1) return "proof of another term";
  if (proof.$case === "timeout") return flawOfEndorsements(proof.value.endorsements);
  return proof.$case === "election" ? flawOfProof(proof.value) : flawOfCertificate(proof.value);
}

/** Without entries it only says how far the node has committed. */
function flawOfLogResponse({ prevHash, commit }: LogResponse, list: List): string | undefined {
  if (commit === undefined) return list.count > 0 || prevHash.length > 0 ? "answer without certificate" : undefined;
  if (list.count === 0) return "certificate without entries";
  if (!isDigest(prevHash)) return "digest is not 32 bytes";
  if (list.count > commandsPerMessageMax) return "too many entries";
  if (list.terms.some((one) => one < 1)) return "entry's term out of range";
  return flawOfCertificate(commit);
}

function flawOfConfigurationResponse({ proofs }: ConfigurationResponse): string | undefined {
  for (const { prevHash, entry, commit } of proofs) {
    if (entry === undefined || commit === undefined) return "proof without entry or certificate";
    if (!isDigest(prevHash)) return "digest is not 32 bytes";
    if (entry.term < 1) return "entry's term out of range";
    const flaw = flawOfCertificate(commit);
    if (flaw !== undefined) return flaw;
  }
  return undefined;
}

function flawOfCertificate(certificate: Certificate): string | undefined {
  if (certificate.term < 1 || certificate.index < 1) return "certificate out of range";
  if (!isDigest(certificate.hash)) return "digest is not 32 bytes";
  return flawOfEndorsements(certificate.endorsements);
}

function flawOfProof(proof: ElectionProof): string | undefined {
  if (proof.lock === undefined || !isDigest(proof.lock.hash)) return "proof without lock point";
  return flawOfEndorsements(proof.endorsements);
}

/** Ascending node ids make the form canonical and prevent counting a signer twice. */
function flawOfEndorsements(endorsements: TimeoutCertificate["endorsements"]): string | undefined {
  if (endorsements.length > validatorsMax) return "too many endorsements";
  let previous: Endorsement | undefined;
  for (const endorsement of endorsements) {
    if (endorsement.signature.length !== 64) return "signature is not 64 bytes";
    if (previous !== undefined && endorsement.node <= previous.node) return "endorsements not by ascending node";
    previous = endorsement;
  }
  return undefined;
}

function isDigest(bytes: Uint8Array): boolean {
  return bytes.length === 32;
}
