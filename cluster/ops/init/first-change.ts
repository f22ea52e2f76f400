/**
 * The first entry of a new cluster's log: a change that puts newer rules, or a successor's read-only mode, into force.
 * Released clients hash the genesis and know no
 * field for the rules, but they can follow a change. `init` holds all keys, so it also commits the entry, and no command can precede it.
 */
import { opensslEngine } from "../../../pools/openssl.ts";
import type { KeyPair } from "../../../pools/public-key.ts";
import { sha256 } from "../../../pools/sha256.ts";
import { statementBytes } from "../../../wire/certificate.ts";
import { chainer, leafHash } from "../../../wire/chain.ts";
import { approvalInput, type Change, encodeChange, type Step } from "../../../wire/change.ts";
import { commandWriter } from "../../../wire/command-writer.ts";
import { approversOf, changerIdOf, configurationOf } from "../../../wire/configuration.ts";
import { clusterIdOf, originIndexOf } from "../../../wire/genesis.ts";
import { approvalsNeeded } from "../../../wire/next-configuration.ts";
import { quorumOf } from "../../../wire/quorum.ts";
import {
  type ConfigurationProof,
  type Digest,
  type Genesis,
  type LogIndex,
  type Member,
  type NodeId,
  type RequestId,
  type Signature,
  sameBytes,
  type Term,
} from "../../../wire/types.ts";

const term = 1 as Term;

/** The entry with its commit certificate. `keys` must include those of all validators, and of enough admins. */
export function firstChangeOf(genesis: Genesis, step: Step, keys: readonly KeyPair[]): ConfigurationProof {
  const cluster = clusterIdOf(sha256, genesis);
  const index = (originIndexOf(genesis) + 1) as LogIndex;
  const command = approvedChange(genesis, cluster, step, keys);
  const hash = chainer(sha256)(cluster, index, term, leafHash(sha256, command));
  const certificate = { term, index, hash, endorsements: [] };
  const endorsements = genesis.validators.slice(0, quorumOf(genesis.validators.length)).map((member) => {
    const node = member.id as NodeId;
    return { node, signature: signAs(member, keys, statementBytes(cluster, { kind: "commit", certificate }, node)) };
  });
  return { prevHash: cluster, entry: { term, command }, commit: { ...certificate, endorsements } };
}

function approvedChange(genesis: Genesis, cluster: Digest, step: Step, keys: readonly KeyPair[]): Uint8Array {
  const configuration = configurationOf(genesis);
  const change: Change = { base: 0, steps: [{ step }], approvals: [] };
  const here = approversOf(configuration).filter(({ publicKey }) =>
    keys.some((one) => sameBytes(one.publicKey, publicKey)),
  );
  const [signer, ...others] = here.slice(0, approvalsNeeded(configuration, change));
  if (signer === undefined) throw new Error("assert: somebody approves changes");
  const input = approvalInput(cluster, change);
  const approvals = others.map((member) => ({ node: member.id, signature: signAs(member, keys, input) }));
  const writeCommand = commandWriter(cluster, changerIdOf(signer.id), (message) => signAs(signer, keys, message));
  // A successor keeps the request numbers of its admins, which come from the clock.
  const request = genesis.origin === undefined ? 1 : Date.now() * 1000;
  return writeCommand(request as RequestId, encodeChange({ ...change, approvals }));
}

function signAs({ name, publicKey }: Member, keys: readonly KeyPair[], message: Uint8Array): Signature {
  const pair = keys.find((one) => sameBytes(one.publicKey, publicKey));
  if (pair === undefined) throw new Error(`assert: the key of ${name} is here`);
  return opensslEngine.sign(message, pair.secretSeed) as Signature;
}
