/**
 * Checks that a log entry is committed, by the signatures of a quorum of validators. A gateway cannot forge that.
 *
 *     const genesis = JSON.parse(await readFile("genesis.json", "utf8"));
 *     const checked = checkProof(genesis, await ledger.proof(38008));
 *     if (checked.ok) console.log(checked.value.command, checked.value.signers);
 *
 * It does not prove the command's result. Source: docs/reference/wire-format.md, Certificates and Hash chain.
 */

import { sha256 } from "@noble/hashes/sha2.js";
import { bytesToHex, hexToBytes } from "@noble/hashes/utils.js";
import { base64 } from "@scure/base";
import type { ModuleInterface } from "../hopper/json/interface.ts";
import { bytesOfText } from "../hopper/run/codec/canonical.ts";
import { applicationText } from "../state-machine/application.ts";
import { decodeContractCommand, signingBytes } from "../state-machine/contract-command.ts";
import { type ShownCall, showTypedCall } from "../state-machine/typed-call.ts";
import { chainer, leafHash } from "../wire/chain.ts";
import { changeText } from "../wire/change-text.ts";
import { createCommandReader } from "../wire/command-reader.ts";
import { changersFrom, standbyClientsFrom, validatorClientsFrom } from "../wire/commanders.ts";
import type { InForce } from "../wire/configuration.ts";
import { plural } from "../wire/plural.ts";
import { quorumOf } from "../wire/quorum.ts";
import type { Checked, Digest, LogIndex, NodeId, Term } from "../wire/types.ts";
import { encodeVote } from "../wire/vote-codec.ts";
import type { EntryReceipt } from "./check-receipt.ts";
import type { GenesisFile } from "./genesis.ts";
import { inForceAt, keysOf, type Members, membersByProofs, membersOf } from "./members.ts";
import { type Trust, trustOf, underText } from "./trust.ts";
import { isSigned } from "./verify.ts";

/** The answer of `/v1/entries/INDEX/proof`; hashes are in hex. */
export type Proof = {
  readonly index: number;
  /** The entry's command: the envelope that its client signed, in base64. */
  readonly signed: string;
  /** Chain hash before the entry. */
  readonly prevHash: string;
  /** Of this entry, and of those after it up to the certificate. */
  readonly terms: readonly number[];
  readonly leaves: readonly string[];
  readonly certificate: {
    readonly term: number;
    readonly index: number;
    readonly hash: string;
    readonly endorsements: readonly { readonly node: number; readonly signature: string }[];
  };
  /** The log index of the configuration in which the certificate was signed; absent for that of the genesis. */
  readonly configuration?: number;
  /** The answers of `/v1/changes`, if there is such an index. `ledger.proof` adds them. */
  readonly changes?: readonly string[];
};

/** The entry that the signatures prove. */
export type Proven = {
  readonly index: number;
  readonly client: number;
  readonly request: number;
  /** The command as text. */
  readonly command: string;
  /** If it is a call of a contract. */
  readonly call?: ShownCall;
  /** The principals whose valid signatures the command carries, besides that of its client. */
  readonly signedBy?: readonly string[];
  /** The validators that signed the certificate. */
  readonly signers: readonly number[];
  readonly trust: Trust;
};

/**
 * Checks a proof, or a receipt that has only a proof, against the genesis. That has to be yours: one from the same gateway proves nothing.
 * Add your newest configuration by `withConfiguration`. With the `called` module's interface, a call's arguments have names and values.
 * Never throws.
 */
export function checkProof(
  genesis: GenesisFile,
  given: Proof | EntryReceipt,
  called?: ModuleInterface,
): Checked<Proven> {
  try {
    const read = proofIn(given);
    if (!read.ok) return read;
    const { proof, proofs } = read.value;
    const members = proofs === undefined ? membersOf(genesis, given.changes) : membersByProofs(genesis, proofs);
    return members.ok ? checkProofUnder(members.value, proof, called) : members;
  } catch {
    return refuse("malformed proof");
  }
}

/** Refuses a mix of a proof and a receipt: the caller could take the other half for checked. */
function proofIn(given: Proof | EntryReceipt): Checked<Pick<EntryReceipt, "proofs"> & { readonly proof: Proof }> {
  if (!("version" in given))
    return "proof" in given ? refuse("a receipt without a version") : { ok: true, value: { proof: given } };
  if (given.version !== 2 || !("proof" in given))
    return refuse("not a receipt of version 2 with only a proof; checkReceipt checks one with a result");
  const isAlone = Object.keys(given).every((key) => receiptFields.includes(key));
  return isAlone ? { ok: true, value: given } : refuse(`a receipt with a proof has only ${receiptFields.join(", ")}`);
}

const receiptFields = ["version", "proof", "changes", "proofs"];

/** The same for members that are known already. */
export function checkProofUnder(members: Members, proof: Proof, called?: ModuleInterface): Checked<Proven> {
  try {
    const { index, terms, certificate } = proof;
    // Hashes and votes would cut 40.5 to 40, and read "4" as a number.
    const numbers = [index, ...terms, certificate.index, certificate.term];
    if (!numbers.every((one) => Number.isSafeInteger(one) && one >= 0))
      return refuse("an index or term is not a whole number");
    if (![proof.prevHash, ...proof.leaves].every(({ length }) => length === 64))
      return refuse("a hash does not have 64 digits");
    return check(members, proof, called);
  } catch {
    return refuse("malformed proof");
  }
}

const refuse = (reason: string): Checked<never> => ({ ok: false, reason });

function check(
  members: Members,
  { index, signed, prevHash, terms, leaves, certificate, configuration = 0 }: Proof,
  called: ModuleInterface | undefined,
): Checked<Proven> {
  const envelope = base64.decode(signed);
  const command = createCommandReader(members.cluster);
  if (!command.read(envelope, 0, envelope.length)) return refuse("not a command of this cluster");
  if (bytesToHex(leafHash(sha256, envelope)) !== leaves[0]) return refuse("the command is not the one in the log");
  if (leaves.length !== terms.length || index + leaves.length - 1 !== certificate.index) {
    return refuse("the entries do not reach the certificate");
  }
  const chain = chainer(sha256);
  let hash: Uint8Array = hexToBytes(prevHash);
  for (const [i, leaf] of leaves.entries()) {
    hash = chain(hash, (index + i) as LogIndex, (terms[i] ?? 0) as Term, hexToBytes(leaf));
  }
  if (bytesToHex(hash) !== certificate.hash) return refuse("the entries do not lead to the certificate's hash");
  const inForce = inForceAt(members, certificate.index);
  if (inForce === undefined) return refuse("the entry is before the cluster's beginning");
  const signers = signersOf(inForce, certificate);
  // Nobody has signed `configuration`, so it only chooses the reason.
  if (!signers.ok && configuration > inForce.origin.index)
    return refuse(
      `${signers.reason}, or the changes of the members are missing, as in a proof that was taken out of its receipt`,
    );
  if (!signers.ok) return refuse(`${signers.reason}${underText(members, inForce)}`);
  const { client, request, payloadStart, payloadEnd } = command;
  const content = contentOf(members, client, envelope.subarray(payloadStart, payloadEnd), called);
  const trust = trustOf(members, inForce, signers.value);
  return { ok: true, value: { index, client, request, ...content, signers: signers.value, trust } };
}

/** What a command's payload says, for people and programs. */
export function contentOf(
  { cluster, hasApplication }: Members,
  client: number,
  payload: Uint8Array,
  called: ModuleInterface | undefined,
): Pick<Proven, "command" | "call" | "signedBy"> {
  const change = changeText(client, payload);
  if (change !== undefined) return { command: change };
  if (hasApplication && client < validatorClientsFrom) return { command: applicationText(payload) };
  const decoded = decodeContractCommand(payload);
  if (decoded === undefined) return { command: new TextDecoder("utf-8", { ignoreBOM: true }).decode(payload) };
  const inner = decoded.kind === "signed" ? decoded.inner : decoded;
  const content =
    inner.kind === "call"
      ? { command: `call ${inner.module} ${inner.command}`, call: showTypedCall(inner, called) }
      : { command: inner.kind === "publish" ? `publish ${inner.path}` : inner.kind };
  if (decoded.kind !== "signed") return content;
  const message = signingBytes(cluster, decoded);
  const valid = decoded.keys.map(bytesOfText).filter((key, i) => {
    const signature = bytesOfText(decoded.signatures[i] ?? "");
    return key.length === 32 && signature.length === 64 && isSigned(signature, message, key);
  });
  return { ...content, signedBy: valid.map((key) => `key:${bytesToHex(sha256(key))}`) };
}

/** The validators whose signatures are valid, if they are a quorum. */
function signersOf(inForce: InForce, { term, index, hash, endorsements }: Proof["certificate"]): Checked<number[]> {
  const validators = keysOf(inForce);
  const signers = new Set<number>();
  for (const { node, signature } of endorsements) {
    const key = validators.get(node);
    if (key === undefined) return refuse(`node ${node} is not a validator`);
    const value = {
      term: term as Term,
      node: node as NodeId,
      index: index as LogIndex,
      hash: hexToBytes(hash) as Uint8Array as Digest,
    };
    const statement = encodeVote(inForce.origin.hash, node, { $case: "commitVote", value });
    if (!isSigned(hexToBytes(signature), statement, key)) {
      return refuse(`the signature of node ${node} is wrong`);
    }
    signers.add(node);
  }
  const quorum = quorumOf(validators.size);
  return signers.size >= quorum
    ? { ok: true, value: [...signers] }
    : refuse(`${plural(signers.size, "validator")} signed, but ${plural(quorum, "is", "are")} needed`);
}

export type Sender = {
  readonly role: "validator" | "standby" | "admin" | "client";
  readonly id: number;
  readonly isChange: boolean;
};

/** Who signs under a client id: validators report the time and checkpoints, admins and standbys change the configuration. */
export function senderOf(client: number): Sender {
  if (client >= validatorClientsFrom) return { role: "validator", id: client - validatorClientsFrom, isChange: false };
  if (client >= standbyClientsFrom) return { role: "standby", id: client - standbyClientsFrom, isChange: true };
  if (client >= changersFrom) return { role: "admin", id: client - changersFrom, isChange: true };
  return { role: "client", id: client, isChange: false };
}

/** The name that the signer of a command has in the genesis. */
export function nameOfClient({ validators, admins, clients }: GenesisFile, client: number): string {
  const { role, id } = senderOf(client);
  const members = {
    validator: validators,
    standby: [],
    admin: admins.length > 0 ? admins : validators,
    client: clients,
  };
  return members[role].find((member) => member.id === id)?.name ?? `${role} ${id}`;
}
