/** A configuration with its place in the log as JSON: the content of `configuration.json`. */
import { bytesToHex, hexToBytes } from "@noble/hashes/utils.js";
import { lastingNamesRules } from "./change-members.ts";
import { decodeConfiguration, encodeConfiguration, type InForce } from "./configuration.ts";
import type { Digest, LogIndex, Term } from "./types.ts";

/** Bytes are in hex. */
export type ConfigurationFile = {
  readonly clusterId: string;
  readonly term: number;
  readonly index: number;
  readonly hash: string;
  readonly configuration: string;
  /** 2 if its writer marks the retired keys for which names stand. */
  readonly format?: number;
};

export function configurationFileOf(cluster: Digest, { configuration, origin }: InForce): ConfigurationFile {
  return {
    clusterId: bytesToHex(cluster),
    term: origin.term,
    index: origin.index,
    hash: bytesToHex(origin.hash),
    configuration: bytesToHex(encodeConfiguration(configuration)),
    format: 2,
  };
}

/** Undefined if the value is damaged, or another cluster's. */
export function inForceOfFile(stored: unknown, cluster: Digest): InForce | undefined {
  const { clusterId, term, index, hash, configuration, format }: Record<string, unknown> = Object(stored);
  if (clusterId !== bytesToHex(cluster) || typeof term !== "number" || typeof index !== "number") return undefined;
  if (typeof hash !== "string" || hash.length !== 64 || typeof configuration !== "string") return undefined;
  try {
    const decoded = decodeConfiguration(hexToBytes(configuration));
    const mayLackMarks = decoded.rules >= lastingNamesRules && decoded.retired.some(({ role }) => role !== "node");
    if (format === undefined && mayLackMarks) return undefined;
    const origin = { term: term as Term, index: index as LogIndex, hash: hexToBytes(hash) as Uint8Array as Digest };
    return decoded.index === index ? { configuration: decoded, origin } : undefined;
  } catch {
    return undefined;
  }
}
