/**
 * The members of a cluster, also after its configuration has changed. Nodes sign answers that prove each change since the genesis, and a
 * gateway passes these on at `/v1/changes`. It can withhold changes, but neither invent nor alter any.
 *
 * Source: docs/clients/other-languages.md, Following the members.
 */
import { sha256 } from "@noble/hashes/sha2.js";
import { type InForce, inForceAtFirst } from "../wire/configuration.ts";
import {
  conflictText,
  createProvenChanges,
  newestConfirmed,
  type ProvenChanges,
  receiveProofs,
  wayTo,
} from "../wire/proven-changes.ts";
import type { Checked, Digest } from "../wire/types.ts";
import { bytesOfBase64 } from "./base64.ts";
import { type GenesisFile, readGenesis } from "./genesis.ts";
import { isSigned } from "./verify.ts";

export type Members = {
  readonly cluster: Digest;
  /** The configurations that f+1 of their validators confirm, from the genesis on. */
  readonly configurations: readonly InForce[];
};

/** What is known of each genesis already, so that no signature is checked twice. */
const known = new WeakMap<GenesisFile, ProvenChanges>();

/** `changes` are nodes' signed answers in base64. A reason says what is wrong with the genesis, or that validators contradict each other. */
export function membersOf(file: GenesisFile, changes: readonly string[] = []): Checked<Members> {
  const founding = readGenesis(file);
  if (!founding.ok) return founding;
  const { genesis, cluster } = founding.value;
  // A quorum that committed a change has checked the new members' keys.
  const checks = { cluster, verify: isSigned, flawOfKey: () => undefined };
  const proven = known.get(file) ?? createProvenChanges(sha256, checks, inForceAtFirst(genesis, cluster));
  known.set(file, proven);
  for (const frame of changes) receiveProofs(proven, undefined, bytesOfBase64(frame));
  if (proven.conflict !== undefined) return { ok: false, reason: conflictText(proven.conflict) };
  const way = [proven.trusted, ...wayTo(newestConfirmed(proven))];
  return { ok: true, value: { cluster, configurations: way.map(({ inForce }) => inForce) } };
}

/** The configuration whose validators signed the certificate for an entry. */
export function inForceAt({ configurations }: Members, index: number): InForce | undefined {
  return configurations.findLast(({ origin }) => origin.index < index);
}

/** The public keys of the present validators, by id. */
export function validatorsOf({ configurations }: Members): ReadonlyMap<number, Uint8Array> {
  return keysOf(configurations.at(-1));
}

export function keysOf(inForce: InForce | undefined): ReadonlyMap<number, Uint8Array> {
  return new Map(inForce?.configuration.validators.map(({ id, publicKey }) => [id, publicKey]));
}
