/**
 * Stores the certificate by which the node entered its term. It is a row of `meta`, which stores before version 0.13 lack.
 * Source: docs/internals/elections.md, Entering.
 */
import { bytesToHex } from "@noble/hashes/utils.js";
import { proofOf } from "../../wire/certificate.ts";
import { flawOfCertificate } from "../../wire/certificate-flaw.ts";
import type { InForce } from "../../wire/configuration.ts";
import { decode } from "../../wire/envelope.ts";
import { Ping } from "../../wire/gen/juno.ts";
import type { TermProof, VerifySignature } from "../../wire/types.ts";
import { type Database, textOf } from "../sqlite.ts";

/** The row holds a ping that has only its proof, in hex. */
export function writeTermProof(db: Database, proof: TermProof): void {
  const ping = { term: 0, node: 0, to: 0, seeking: false, hears: false, hub: false, proof } as Ping;
  db.prepare("INSERT OR REPLACE INTO meta VALUES ('term proof', ?)").run(bytesToHex(Ping.encode(ping).finish()));
}

/**
 * Undefined unless the validators in force have signed it. The row may be damaged, or left from an earlier configuration. It promises
 * nothing, so the node can start without it.
 */
export function readTermProof(db: Database, inForce: InForce, verify: VerifySignature): TermProof | undefined {
  const hex = textOf(db.prepare("SELECT value FROM meta WHERE name = 'term proof'").get()?.value);
  // The check of the signatures below justifies the brands.
  const proof = decode(Ping, new Uint8Array(Buffer.from(hex ?? "", "hex")))?.proof as TermProof | undefined;
  if (proof === undefined) return undefined;
  const flaw = flawOfCertificate(inForce.configuration.validators, inForce.origin.hash, proofOf(proof), verify);
  return flaw === undefined ? proof : undefined;
}
