/**
 * The genesis: the configuration that a cluster starts from. The hash of its canonical bytes is the cluster id, which
 * is part of everything that is signed and is hash_0 of the log.
 */

import type { Hash } from "./chain.ts";
import { validatorClientsFrom } from "./commanders.ts";
import { decode } from "./envelope.ts";
import * as proto from "./gen/juno.ts";
import { validatorsMax } from "./limits.ts";
import {
  type Checked,
  compareBytes,
  type Digest,
  type Genesis,
  type LogIndex,
  type Member,
  type Origin,
} from "./types.ts";

/** The canonical bytes of a genesis. */
export function encodeGenesis(genesis: Genesis): Uint8Array {
  return proto.Genesis.encode(genesis).finish();
}

/** The cluster's id, which is also the chain hash before the first entry. */
export function clusterIdOf(hash: Hash, genesis: Genesis): Digest {
  return hash(encodeGenesis(genesis)) as Digest;
}

/** Reads a genesis. Its public keys are checked elsewhere (pools/public-key.ts), since that takes curve arithmetic. */
export function decodeGenesis(bytes: Uint8Array): Checked<Genesis> {
  const genesis = decode(proto.Genesis, bytes);
  if (genesis === undefined) return { ok: false, reason: "malformed or non-canonical genesis" };
  const flaw = flawOfGenesis(genesis);
  return flaw === undefined ? { ok: true, value: genesis } : { ok: false, reason: flaw };
}

/** Why no cluster can start from this genesis; undefined if one can. */
export function flawOfGenesis(genesis: Genesis): string | undefined {
  if (genesis.validators.length === 0) return "no validators";
  if (genesis.validators.length > validatorsMax) return `more than ${validatorsMax} validators`;
  for (const members of [genesis.validators, genesis.clients, genesis.admins]) {
    for (const [i, member] of members.entries()) {
      const previous = members[i - 1];
      if (previous !== undefined && member.id <= previous.id) return `ids are not ascending at "${member.name}"`;
      if (member.publicKey.length !== 32) return `public key of "${member.name}" is not 32 bytes`;
    }
  }
  const reserved = genesis.clients.find(({ id }) => id >= validatorClientsFrom);
  if (reserved !== undefined) return `the id of client "${reserved.name}" is not below ${validatorClientsFrom}`;
  const { threshold, rules } = genesis;
  if ((genesis.application?.length ?? 32) !== 32) return "the hash of the application is not 32 bytes";
  if (rules === 0) return "there are no rules 0";
  if (rules !== undefined && genesis.origin !== undefined)
    return "a cluster with an origin has the rules of that origin";
  if (threshold !== undefined && (threshold < 1 || threshold > genesis.admins.length))
    return `${threshold} of ${genesis.admins.length} admins cannot approve a change`;
  const keys = [...genesis.validators, ...genesis.clients, ...genesis.admins].map((member) => member.publicKey.join());
  if (new Set(keys).size !== keys.length) return "one public key is given to two members";
  return genesis.origin === undefined ? undefined : flawOfOrigin(genesis.origin, new Set(keys));
}

function flawOfOrigin(
  { cluster, index, hash, root, rules, retired }: Origin,
  keys: ReadonlySet<string>,
): string | undefined {
  const isComplete = [cluster, hash, root].every(({ length }) => length === 32);
  if (!isComplete || index < 1 || rules < 1) return "the origin does not name a log entry and its state";
  for (const [i, { publicKey }] of retired.entries()) {
    const before = retired[i - 1]?.publicKey;
    if (publicKey.length !== 32) return "a retired public key is not 32 bytes";
    if (before !== undefined && compareBytes(before, publicKey) >= 0) return "retired keys are not ascending";
    if (keys.has(publicKey.join())) return "a member has a retired key";
  }
  return undefined;
}

/** The index before the cluster's first log entry: 0, unless the cluster continues another one. The chain hash there is its id. */
export function originIndexOf({ origin }: Genesis): LogIndex {
  return (origin?.index ?? 0) as LogIndex;
}

export function memberOf(members: readonly Member[], id: number): Member | undefined {
  return members.find((member) => member.id === id);
}
