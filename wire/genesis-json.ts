/** The JSON form of a genesis, in which keys and hashes are hex. Nodes and the SDK both read it. */
import { hexToBytes } from "@noble/hashes/utils.js";
import type { Digest, Genesis, LogIndex, Member, Origin } from "./types.ts";

export type ListedMember = { readonly id: number; readonly name: string; readonly publicKey: string };

/** Where a recovered cluster continues the one before. */
export type ListedOrigin = {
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
    readonly isPrincipal?: boolean;
    readonly name?: string;
    readonly isReclaimed?: boolean;
    readonly lostIndex?: number;
  }[];
};

/**
 * The content of `genesis.json`, which `/v1/genesis` sends. Keep your own copy: with a false genesis, false proofs
 * pass.
 */
export type GenesisFile = {
  readonly name: string;
  readonly clusterId: string;
  readonly validators: readonly ListedMember[];
  readonly clients: readonly ListedMember[];
  readonly admins: readonly ListedMember[];
  /** How many admins must approve a change; without it, more than half. */
  readonly threshold?: number;
  readonly origin?: ListedOrigin;
  readonly rules?: number;
  /** SHA-256 of the module that the cluster runs instead of contracts. */
  readonly application?: string;
};

/** Decodes the file's fields, and does not compare `clusterId`. Throws if a field has the wrong form. */
export function genesisOf(file: GenesisFile): Genesis {
  const { name, validators, clients, admins, threshold, origin, rules, application } = file;
  return {
    name,
    validators: validators.map(memberOf),
    clients: clients.map(memberOf),
    admins: admins.map(memberOf),
    ...(threshold === undefined ? {} : { threshold }),
    ...(rules === undefined ? {} : { rules }),
    ...(origin === undefined ? {} : { origin: originOf(origin) }),
    ...(application === undefined ? {} : { application: hexToBytes(application) }),
  };
}

function memberOf({ id, name, publicKey }: ListedMember): Member {
  return { id, name, publicKey: hexToBytes(publicKey) };
}

function originOf({ cluster, index, hash, root, rules, retired }: ListedOrigin): Origin {
  return {
    cluster: hexToBytes(cluster) as Uint8Array as Digest,
    index: index as LogIndex,
    hash: hexToBytes(hash) as Uint8Array as Digest,
    root: hexToBytes(root),
    rules,
    retired: retired.map((key) => ({ ...key, publicKey: hexToBytes(key.publicKey) })),
  };
}
