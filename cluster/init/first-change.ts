/**
 * The first entry of a new cluster's log: a change that puts newer rules into force. Released clients hash the genesis and know no
 * field for the rules, but they can follow a change. `init` holds all keys, so it also commits the entry, and no command can precede it.
 */
import { opensslEngine } from "../../pools/openssl.ts";
import type { KeyPair } from "../../pools/public-key.ts";
import { sha256 } from "../../pools/sha256.ts";
import { statementBytes } from "../../wire/certificate.ts";
import { chainer, leafHash } from "../../wire/chain.ts";
import { approvalInput, type Change, encodeChange } from "../../wire/change.ts";
import { commandWriter } from "../../wire/command-writer.ts";
import { approversOf, changerIdOf, configurationOf, thresholdOf } from "../../wire/configuration.ts";
import { clusterIdOf } from "../../wire/genesis.ts";
import { quorumOf } from "../../wire/quorum.ts";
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
} from "../../wire/types.ts";

const index = 1 as LogIndex;
const term = 1 as Term;

/** The entry with its commit certificate. `keys` must include those of all validators and admins. */
export function firstChangeOf(genesis: Genesis, rules: number, keys: readonly KeyPair[]): ConfigurationProof {
  const cluster = clusterIdOf(sha256, genesis);
  const command = approvedChange(genesis, cluster, rules, keys);
  const hash = chainer(sha256)(cluster, index, term, leafHash(sha256, command));
  const certificate = { term, index, hash, endorsements: [] };
  const endorsements = genesis.validators.slice(0, quorumOf(genesis.validators.length)).map((member) => {
    const node = member.id as NodeId;
    return { node, signature: signAs(member, keys, statementBytes(cluster, { kind: "commit", certificate }, node)) };
  });
  return { prevHash: cluster, entry: { term, command }, commit: { ...certificate, endorsements } };
}

function approvedChange(genesis: Genesis, cluster: Digest, rules: number, keys: readonly KeyPair[]): Uint8Array {
  const configuration = configurationOf(genesis);
  const [signer, ...others] = approversOf(configuration).slice(0, thresholdOf(configuration));
  if (signer === undefined) throw new Error("assert: somebody approves changes");
  const change: Change = { base: 0, steps: [{ step: { $case: "rules", value: rules } }], approvals: [] };
  const input = approvalInput(cluster, change);
  const approvals = others.map((member) => ({ node: member.id, signature: signAs(member, keys, input) }));
  const writeCommand = commandWriter(cluster, changerIdOf(signer.id), (message) => signAs(signer, keys, message));
  return writeCommand(1 as RequestId, encodeChange({ ...change, approvals }));
}

function signAs({ name, publicKey }: Member, keys: readonly KeyPair[], message: Uint8Array): Signature {
  const pair = keys.find((one) => sameBytes(one.publicKey, publicKey));
  if (pair === undefined) throw new Error(`assert: the key of ${name} is here`);
  return opensslEngine.sign(message, pair.secretSeed) as Signature;
}
