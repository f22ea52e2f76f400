/** `checkProof` accepts what a quorum signed, and nothing that was changed after that. */
import test from "ava";
import { renderGenesis } from "../../config/files/genesis-file.ts";
import { checkProof, type Proof } from "../../sdk/check-proof.ts";
import { commandAt, digestAt } from "../../wire/entries.ts";
import { accepted } from "../cluster/reason-of.ts";
import { certificate, chained, cluster, command, entriesOf, genesis, headOf } from "../ledger/signed-cluster.ts";

const hex = (bytes: Uint8Array): string => Buffer.from(bytes).toString("hex");
const file = JSON.parse(renderGenesis(genesis));

/** The proof of the second of four entries; the certificate is for the last one. */
function sampleProof(signers?: readonly number[]): Proof {
  const commands = ["one", "\ufefftwo", "three", "four"].map((text, i) => command(i % 3, i + 1, Buffer.from(text)));
  const { entries, hashes, ...rest } = chained(1, cluster, entriesOf(commands, [1, 1, 2, 2]));
  const { term, index, hash, endorsements } = certificate(
    "commit",
    3,
    4,
    headOf({ entries, hashes, ...rest }),
    signers,
  );
  return {
    index: 2,
    signed: Buffer.from(commandAt(entries, 1)).toString("base64"),
    prevHash: hex(digestAt(hashes, 0)),
    terms: [1, 2, 2],
    leaves: [1, 2, 3].map((row) => hex(digestAt(entries.leaves, row))),
    certificate: {
      term,
      index,
      hash: hex(hash),
      endorsements: endorsements.map(({ node, signature }) => ({ node, signature: hex(signature) })),
    },
  };
}

test("a proof gives the command and who signed", (t) => {
  const value = { index: 2, client: 1, request: 2, command: "\ufefftwo", signers: [0, 1, 3] };
  const { trust, ...proven } = accepted(checkProof(file, sampleProof()));
  t.deepEqual(proven, value);
  t.like(trust, { validators: 4, configuration: 0, restsOn: "genesis", weakest: { keys: 3, validators: 4 } });
  t.regex(trust.signedText, /^\w+, \w+ and \w+, 3 of 4 validators$/);
});

test("a changed proof says what is wrong", (t) => {
  const proof = sampleProof();
  const other = Buffer.from(command(1, 2, Buffer.from("TWO"))).toString("base64");
  const { endorsements } = proof.certificate;
  const signed = (parts: typeof endorsements) => ({ certificate: { ...proof.certificate, endorsements: parts } });
  const [first, second, third] = endorsements;
  if (first === undefined || second === undefined || third === undefined) return t.fail();
  const changes: readonly (readonly [Partial<Proof>, RegExp])[] = [
    [{ signed: other }, /not the one in the log/],
    [{ signed: "?" }, /malformed/],
    [{ prevHash: hex(cluster) }, /do not lead to the certificate/],
    [{ terms: [1, 1, 2] }, /do not lead to the certificate/],
    [{ index: 1 }, /do not reach the certificate/],
    [signed([first, second]), /2 validators signed, but 3 are needed/],
    [signed([first, second, second]), /2 validators signed, but 3 are needed/],
    [signed([first, second, { ...third, signature: first.signature }]), /signature of node 3 is wrong/],
    [signed([first, second, { ...third, node: 9 }]), /node 9 is not a validator/],
  ];
  for (const [change, reason] of changes) {
    const checked = checkProof(file, { ...proof, ...change });
    t.regex(checked.ok ? "accepted" : checked.reason, reason);
  }
  t.regex(JSON.stringify(checkProof({ ...file, name: "other" }, proof)), /another cluster's id/);
  t.regex(JSON.stringify(checkProof(file, JSON.parse("{}"))), /malformed proof/);
});
