/** Votes and their certificates. */
import test, { type ExecutionContext } from "ava";
import { encodeCertificate, endorsementsOf, type Proof, statementBytes, statementOf } from "../../wire/certificate.ts";
import { domainOf } from "../../wire/domain.ts";
import { encodeEnvelope, open, senderOf } from "../../wire/envelope.ts";
import { Certificate as CertificateCodec, Signed } from "../../wire/gen/juno.ts";
import type { Body, NodeId, Signature } from "../../wire/types.ts";
import { encodeVote, isPointVote, type PointVoteBody, readVote } from "../../wire/vote-codec.ts";
import fc from "../properties.ts";
import { arbitraryBodies, arbitraryCertificate } from "./arbitrary-body.ts";
import { bodies } from "./bodies.ts";
import { certificateOf, cluster, digest, electionProofOf, frameOf, pointOf, timeoutCertificateOf } from "./cluster.ts";
import { hexOf, plain } from "./plain.ts";
import { block, bytesOf, type Field, scalar, tag, text, varint } from "./raw-message.ts";
import { countTakenFlips } from "./tampered.ts";

const point = pointOf(5, 300, digest(0x33));
const proofs: readonly Proof[] = [
  { kind: "replication", certificate: certificateOf("replication", point) },
  { kind: "commit", certificate: certificateOf("commit", point) },
  { kind: "timeout", certificate: timeoutCertificateOf(5) },
  { kind: "election", certificate: electionProofOf(5, 1, point) },
];

for (const proof of proofs) {
  test(`${proof.kind}: the statement is the very message that each signer sent`, (t) => {
    for (const node of [0, 1, 2, 3] as NodeId[]) {
      const body: Body = statementOf(proof, node);
      t.is(senderOf(body), node);
      const opened = open(frameOf(body), cluster);
      if (!opened.ok) return t.fail(opened.reason);
      t.is(hexOf(statementBytes(cluster, proof, node)), hexOf(opened.value.signed));
      const endorsement = proof.certificate.endorsements.find((one) => one.node === node);
      if (endorsement !== undefined) t.is(hexOf(endorsement.signature), hexOf(opened.value.signature));
    }
    return undefined;
  });
}

test("all statements differ from each other", (t) => {
  const all = proofs.flatMap((proof) => [0, 1, 2, 3].map((node) => statementBytes(cluster, proof, node as NodeId)));
  t.is(new Set(all.map(hexOf)).size, 16);
});

test("a certificate is written as the schema's codec writes it", async (t) => {
  await fc.assert(
    fc.property(arbitraryCertificate, (certificate) => {
      t.deepEqual(encodeCertificate(certificate), CertificateCodec.encode(certificate).finish());
    }),
  );
});

test("endorsements are those of the lowest nodes, each once, in ascending order", async (t) => {
  const node = fc.nat({ max: 2 ** 32 - 1 }).map((id) => id as NodeId);
  await fc.assert(
    fc.property(fc.uniqueArray(node, { maxLength: 64 }), fc.integer({ min: 1, max: 64 }), (nodes, quorum) => {
      const signatures = new Map(nodes.map((id) => [id, new Uint8Array(64).fill(id) as Signature]));
      const endorsements = endorsementsOf(signatures, quorum);
      t.deepEqual(
        endorsements.map((one) => one.node),
        nodes.toSorted((a, b) => a - b).slice(0, quorum),
      );
      return endorsements.every((one) => one.signature === signatures.get(one.node));
    }),
  );
  t.pass();
});

const signature = new Uint8Array(64).fill(3);

/** The reader makes of a vote what `open` makes of it, and nothing of anything else. */
function agree(t: ExecutionContext, frame: Uint8Array): boolean {
  const opened = open(frame, cluster);
  const expected = opened.ok && isPointVote(opened.value.body) ? opened.value : undefined;
  t.deepEqual(plain({ ...readVote(frame, cluster) }), plain({ ...expected }));
  return expected !== undefined;
}

for (const kind of ["appendEntriesResponse", "commitVote"] as const) {
  test(`${kind}: written as the schema's codec writes it, and read again`, async (t) => {
    await fc.assert(
      fc.property(arbitraryBodies[kind], (body) => {
        const vote = body as PointVoteBody;
        const signer = senderOf(vote);
        const signed = encodeVote(cluster, signer, vote);
        t.deepEqual(signed, Signed.encode({ domain: domainOf[kind], cluster, signer, body }).finish());
        t.true(agree(t, encodeEnvelope(signed, signature)));
      }),
      { numRuns: 300 },
    );
  });
}

test("with a flipped, cut or added byte anywhere the reader takes what open takes; other messages it leaves alone", (t) => {
  let taken = 0;
  for (const body of bodies) {
    const frame = frameOf(body);
    t.is(agree(t, frame), isPointVote(body));
    if (!isPointVote(body)) continue;
    taken += countTakenFlips(frame, (changed) => agree(t, changed));
  }
  // Bits of the signature, the hash and the numbers are for the signature check.
  t.true(taken > 2 * 64 * 8);
});

const domain = text(1, "juno/cv");
const id = block(2, cluster);
const signer = scalar(3, 7);
const term = scalar(1, 5);
const node = scalar(2, 7);
const index = scalar(3, 300);
const hash = block(4, new Uint8Array(32));
const body = (...fields: readonly Field[]): Field => block(23, fields.flat());

const refused: readonly [string, readonly Field[]][] = [
  ["fields in another order", [domain, id, signer, body(node, term, index, hash)]],
  ["the domain of the other vote", [text(1, "juno/aer"), id, signer, body(term, node, index, hash)]],
  ["another cluster", [domain, block(2, new Uint8Array(32)), signer, body(term, node, index, hash)]],
  ["a signer who is not the node", [domain, id, scalar(3, 8), body(term, node, index, hash)]],
  ["a signer left out", [domain, id, body(term, node, index, hash)]],
  ["a signer of 0 written out", [domain, id, scalar(3, 0), body(term, index, hash)]],
  ["no term", [domain, id, signer, body(node, index, hash)]],
  ["a term of 0", [domain, id, signer, body(scalar(1, 0), node, index, hash)]],
  ["a term of 2^53", [domain, id, signer, body(scalar(1, 2n ** 53n), node, index, hash)]],
  ["an index of ten bytes", [domain, id, signer, body(term, node, scalar(3, 2n ** 64n - 1n), hash)]],
  ["a node of 2^32", [domain, id, scalar(3, 2 ** 32), body(term, scalar(2, 2 ** 32), index, hash)]],
  ["a padded number", [domain, id, signer, body(term, [...tag(2, 0), ...varint(7, 1)], index, hash)]],
  ["no hash", [domain, id, signer, body(term, node, index)]],
  ["a hash of 31 bytes", [domain, id, signer, body(term, node, index, block(4, new Uint8Array(31)))]],
  ["two hashes", [domain, id, signer, body(term, node, index, hash, hash)]],
  ["an unknown field behind the body", [domain, id, signer, body(term, node, index, hash), scalar(24, 1)]],
];

for (const [name, fields] of refused) {
  test(`${name}: refused, as open does`, (t) => {
    t.false(agree(t, encodeEnvelope(bytesOf(...fields), signature)));
  });
}

test("with these fields in order it is taken, also without an index and by node 0", (t) => {
  t.true(agree(t, encodeEnvelope(bytesOf(domain, id, signer, body(term, node, index, hash)), signature)));
  t.true(agree(t, encodeEnvelope(bytesOf(domain, id, body(term, hash)), signature)));
});

test("a signature of another length is refused", (t) => {
  const signed = bytesOf(domain, id, signer, body(term, node, index, hash));
  for (const length of [0, 63, 65]) t.false(agree(t, encodeEnvelope(signed, new Uint8Array(length))), `${length}`);
});
