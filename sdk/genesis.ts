/** The founding members of a cluster, read from the JSON of its genesis file. */
import { sha256 } from "@noble/hashes/sha2.js";
import { bytesToHex, hexToBytes } from "@noble/hashes/utils.js";
import { clusterIdOf } from "../wire/genesis.ts";
import type { Checked, Digest, Genesis, LogIndex } from "../wire/types.ts";

export type Member = { readonly id: number; readonly name: string; readonly publicKey: string };

/**
 * The content of `genesis.json`, which `/v1/genesis` sends. Keep your own copy: with a false genesis, false proofs
 * pass.
 */
export type GenesisFile = {
  readonly name: string;
  readonly clusterId: string;
  readonly validators: readonly Member[];
  readonly clients: readonly Member[];
  readonly admins: readonly Member[];
  readonly threshold?: number;
  readonly origin?: Origin;
  readonly rules?: number;
};

/** Where a recovered cluster continues the one before. */
export type Origin = {
  readonly cluster: string;
  readonly index: number;
  readonly hash: string;
  readonly root: string;
  readonly rules: number;
  readonly retired: readonly {
    readonly role: string;
    readonly id: number;
    readonly publicKey: string;
    readonly lastIndex: number;
  }[];
};

export type Founding = { readonly genesis: Genesis; readonly cluster: Digest };

/** Checks that the file's content has the hash that it names as the cluster's id. */
export function readGenesis(file: GenesisFile): Checked<Founding> {
  try {
    const genesis = genesisOf(file);
    const cluster = clusterIdOf(sha256, genesis);
    if (bytesToHex(cluster) !== file.clusterId) return { ok: false, reason: "the genesis has another cluster's id" };
    return { ok: true, value: { genesis, cluster } };
  } catch {
    return { ok: false, reason: "not a genesis" };
  }
}

function genesisOf({ name, validators, clients, admins, threshold, origin, rules }: GenesisFile): Genesis {
  return {
    name,
    validators: validators.map(memberOf),
    clients: clients.map(memberOf),
    admins: admins.map(memberOf),
    ...(threshold === undefined ? {} : { threshold }),
    ...(rules === undefined ? {} : { rules }),
    ...(origin === undefined ? {} : { origin: originOf(origin) }),
  };
}

function memberOf({ id, name, publicKey }: Member): Genesis["validators"][number] {
  return { id, name, publicKey: hexToBytes(publicKey) };
}

function originOf({ cluster, index, hash, root, rules, retired }: Origin): NonNullable<Genesis["origin"]> {
  return {
    cluster: hexToBytes(cluster) as Uint8Array as Digest,
    index: index as LogIndex,
    hash: hexToBytes(hash) as Uint8Array as Digest,
    root: hexToBytes(root),
    rules,
    retired: retired.map(({ publicKey, ...key }) => ({ ...key, publicKey: hexToBytes(publicKey) })),
  };
}
