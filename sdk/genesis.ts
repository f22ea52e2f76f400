/** The founding members of a cluster, read from the JSON of its genesis file. */
import { sha256 } from "@noble/hashes/sha2.js";
import { bytesToHex } from "@noble/hashes/utils.js";
import { clusterIdOf } from "../wire/genesis.ts";
import { type GenesisFile, genesisOf } from "../wire/genesis-json.ts";
import type { Checked, Digest, Genesis } from "../wire/types.ts";

export type { GenesisFile };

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
