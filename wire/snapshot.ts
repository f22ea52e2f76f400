/**
 * Snapshots: the state at a checkpoint in chunks, which nodes send to those that lack old entries.
 *
 * The manifest lists the hashes of all chunks. Its own hash is the snapshot's root, which validators put into the log as
 * the hash of their state. So a few signed commands prove every byte of a snapshot to anyone who knows the validators.
 */
import type { Hash } from "./chain.ts";
import { createCommandReader } from "./command-reader.ts";
import { clientIdOf } from "./commanders.ts";
import { decode } from "./envelope.ts";
import * as proto from "./gen/juno.ts";
import { chunkBytesMax, snapshotChunksMax, validatorsMax } from "./limits.ts";
import { faultyMax } from "./quorum.ts";
import type { Checked, Digest, Member, NodeId, SnapshotHead, SnapshotManifest, VerifySignature } from "./types.ts";

const refuse = (reason: string): Checked<never> => ({ ok: false, reason });

export function encodeManifest(manifest: SnapshotManifest): Uint8Array {
  return proto.Manifest.encode(manifest).finish();
}

/** Reads untrusted bytes. */
export function readManifest(bytes: Uint8Array): Checked<SnapshotManifest> {
  const manifest = decode(proto.Manifest, bytes) as SnapshotManifest | undefined;
  if (manifest === undefined) return refuse("malformed manifest");
  const { index, logHash, length, chunkHashes } = manifest;
  if (index < 1 || logHash.length !== 32 || length < 1) return refuse("incomplete manifest");
  if (chunksOf(length) > snapshotChunksMax) return refuse("the snapshot is too large");
  if (chunkHashes.length !== 32 * chunksOf(length)) return refuse("the manifest lists another number of chunks");
  return { ok: true, value: manifest };
}

export function encodeSnapshotHead(head: SnapshotHead): Uint8Array {
  return proto.SnapshotHead.encode(head).finish();
}

/** Reads untrusted bytes, except for the manifest in them. */
export function readSnapshotHead(bytes: Uint8Array): Checked<SnapshotHead> {
  const head = decode(proto.SnapshotHead, bytes);
  if (head === undefined) return refuse("malformed head of a snapshot");
  return head.certificate.length > validatorsMax
    ? refuse("a certificate of too many commands")
    : { ok: true, value: head };
}

/** The number of chunks in a state of this length. */
export function chunksOf(length: number): number {
  return Math.ceil(length / chunkBytesMax);
}

/** The length of a chunk; chunks count from 0. */
export function lengthOfChunk({ length }: Pick<SnapshotManifest, "length">, chunk: number): number {
  return Math.min(chunkBytesMax, length - chunk * chunkBytesMax);
}

/** The hash of a chunk; chunks count from 0. */
export function hashOfChunk({ chunkHashes }: Pick<SnapshotManifest, "chunkHashes">, chunk: number): Uint8Array {
  return chunkHashes.subarray(32 * chunk, 32 * chunk + 32);
}

export type CertificateChecks = {
  readonly cluster: Digest;
  readonly validators: readonly Pick<Member, "id" | "publicKey">[];
  /** The payload of the command by which a validator says that its state has this snapshot's root. */
  readonly payload: Uint8Array;
  readonly verify: VerifySignature;
};

/**
 * Why these commands do not certify a snapshot; undefined if they do. As many validators must have signed one as are honest in
 * any case, so at least f+1 honest ones did.
 */
export function flawOfSnapshotCertificate(
  commands: readonly Uint8Array[],
  { cluster, validators, payload, verify }: CertificateChecks,
): string | undefined {
  const needed = validators.length - faultyMax(validators.length);
  if (commands.length < needed) return `${commands.length} of ${needed} validators`;
  const reader = createCommandReader(cluster);
  let previous = -1;
  for (const command of commands) {
    if (!reader.read(command, 0, command.length)) return "not a command of this cluster";
    const { client, signedStart, signedEnd, signatureStart, payloadStart, payloadEnd } = reader;
    if (client <= previous) return "commands not by ascending validator";
    previous = client;
    const validator = validators.find(({ id }) => clientIdOf(id as NodeId) === client);
    if (validator === undefined) return `a command by ${client}, who is no validator`;
    const said = command.subarray(payloadStart, payloadEnd);
    if (said.length !== payload.length || said.some((byte, at) => byte !== payload[at]))
      return "a command about another state";
    const signature = command.subarray(signatureStart, signatureStart + 64);
    if (!verify(signature, command.subarray(signedStart, signedEnd), validator.publicKey))
      return `validator ${validator.id}'s signature is not valid`;
  }
  return undefined;
}

/** The number of validators that have signed the payload in one of these commands. */
export function countSigners(commands: readonly Uint8Array[], checks: CertificateChecks): number {
  const hasSigned = (validator: CertificateChecks["validators"][number]): boolean =>
    commands.some(
      (command) => flawOfSnapshotCertificate([command], { ...checks, validators: [validator] }) === undefined,
    );
  return checks.validators.filter(hasSigned).length;
}

/** The root of a snapshot. */
export function rootOf(hash: Hash, manifest: Uint8Array): Digest {
  return hash(manifest) as Digest;
}
