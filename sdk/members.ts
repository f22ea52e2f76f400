/**
 * The members of a cluster, also after its configuration has changed. Nodes sign answers that prove each change since the genesis, and a
 * gateway passes these on at `/v1/changes`. It can withhold changes, but neither invent nor alter any. Former validators can do both,
 * up to the newest configuration that the reader knows.
 *
 * Source: docs/clients/other-languages.md, Following the members.
 */

import { sha256 } from "@noble/hashes/sha2.js";
import { base64 } from "@scure/base";
import { encodeConfiguration, type InForce, inForceAtFirst } from "../wire/configuration.ts";
import { type ConfigurationFile, inForceOfFile } from "../wire/configuration-json.ts";
import { followProof } from "../wire/configuration-proof.ts";
import { decode } from "../wire/envelope.ts";
import * as proto from "../wire/gen/juno.ts";
import {
  conflictText,
  createProvenChanges,
  followPassedProofs,
  newestConfirmed,
  type ProvenChanges,
  wayTo,
} from "../wire/proven-changes.ts";
import { type Checked, type ConfigurationProof, type Digest, sameBytes } from "../wire/types.ts";
import { copyOf } from "./copy-of.ts";
import { type Founding, type GenesisFile, readGenesis } from "./genesis.ts";
import { isSigned } from "./verify.ts";

export type Members = {
  readonly cluster: Digest;
  /** True if clients' payloads are an application's, even if they look like those of contracts. */
  readonly hasApplication?: boolean;
  /** The configurations that f+1 of their validators confirm, from the genesis on. Those just before `trusted` may be missing. */
  readonly configurations: readonly InForce[];
  /** The one of them that the reader has given to `withConfiguration`. */
  readonly trusted: InForce | undefined;
};

/** A symbol, so that no JSON from a stranger can have it. */
const trustedKey = Symbol("configuration");

type Trusting = GenesisFile & { readonly [trustedKey]?: InForce };

/**
 * Your genesis with the newest `configuration.json` that you have, for all that takes a genesis. Later indexes then need the signatures
 * of that configuration or of its successors. Throws if the configuration is damaged, or another cluster's.
 */
export function withConfiguration(genesis: GenesisFile, configuration: ConfigurationFile): GenesisFile {
  const founding = readGenesis(genesis);
  if (!founding.ok) throw new TypeError(founding.reason);
  const given = inForceOfFile(configuration, founding.value.cluster);
  if (given === undefined) throw new TypeError("not a configuration.json of this cluster");
  const earlier = trustedIn(genesis);
  const trusting: Trusting = {
    ...copyOf(genesis),
    [trustedKey]: earlier !== undefined && earlier.origin.index > given.origin.index ? earlier : given,
  };
  return trusting;
}

function trustedIn(file: Trusting): InForce | undefined {
  return file[trustedKey];
}

/** What is known of each genesis already, so that no signature is checked twice. */
const known = new WeakMap<GenesisFile, ProvenChanges>();

/** The caller may have refilled its object with another cluster's genesis. */
function knownOf(file: GenesisFile, founding: Founding): ProvenChanges {
  const before = known.get(file);
  const proven =
    before !== undefined && sameBytes(before.checks.cluster, founding.cluster) ? before : noChanges(founding);
  known.set(file, proven);
  return proven;
}

/** Changes of the members that are proved to the copy also count in checks against the original. */
export function copyOfGenesis(file: GenesisFile): GenesisFile {
  const copy = copyOf(file);
  const founding = readGenesis(file);
  if (founding.ok) known.set(copy, knownOf(file, founding.value));
  return copy;
}

/** `changes` are nodes' signed answers in base64. A reason says what is wrong with the genesis, or that validators contradict each other. */
export function membersOf(file: GenesisFile, changes: readonly string[] = []): Checked<Members> {
  const founding = readGenesis(file);
  if (!founding.ok) return founding;
  const proven = follow(knownOf(file, founding.value), changes);
  const trusted = trustedIn(file);
  if (trusted === undefined) return membersBy(founding.value, proven, undefined);
  const isSettled = proven.conflict?.every(({ origin }) => origin.index > trusted.origin.index) ?? true;
  if (isSettled && wayOf(proven).some((one) => isSame(one, trusted))) return membersBy(founding.value, proven, trusted);
  // Changes that former validators have forged in an earlier call must not count against these.
  return membersBy(founding.value, follow(noChanges(founding.value), changes), trusted);
}

/**
 * The members by the bare proofs of the changes, in base64. No node confirms these, so they only serve to check a past entry: a quorum
 * of its own configuration has signed for that. Changes that are known of this genesis count too, since the proofs can leave them out.
 */
export function membersByProofs(file: GenesisFile, proofs: readonly string[]): Checked<Members> {
  const founding = readGenesis(file);
  if (!founding.ok) return founding;
  const proven = noChanges(founding.value);
  const way = [proven.trusted.inForce];
  for (const text of proofs) {
    const proof = decode(proto.ConfigurationProof, base64.decode(text)) as ConfigurationProof | undefined;
    const next = proof && followProof(sha256, proven.checks, way.at(-1) ?? proven.trusted.inForce, proof);
    if (!next?.ok)
      return { ok: false, reason: `a change of the members is not proved: ${next?.reason ?? "malformed"}` };
    way.push(next.value);
  }
  const before = membersOf(file);
  if (!before.ok) return before;
  const end = way.at(-1)?.origin.index ?? 0;
  const omitted = before.value.configurations.filter((one) => !way.some((other) => isSame(one, other)));
  const index = omitted[0]?.origin.index ?? Number.POSITIVE_INFINITY;
  return index <= end ? contradiction(index) : membersOn(founding.value, [...way, ...omitted], trustedIn(file));
}

function contradiction(index: number): Checked<never> {
  return { ok: false, reason: `its changes of the members contradict your configuration of entry ${index}` };
}

function noChanges({ genesis, cluster }: Founding): ProvenChanges {
  // A quorum that committed a change has checked the new members' keys.
  const checks = { cluster, verify: isSigned, flawOfKey: () => undefined };
  return createProvenChanges(sha256, checks, inForceAtFirst(genesis, cluster));
}

function follow(proven: ProvenChanges, changes: readonly string[]): ProvenChanges {
  for (const frame of changes) followPassedProofs(proven, base64.decode(frame));
  return proven;
}

function wayOf(proven: ProvenChanges): readonly InForce[] {
  return [proven.trusted, ...wayTo(newestConfirmed(proven))].map(({ inForce }) => inForce);
}

/** The hash alone is not enough: the same change of a forged configuration gives other members. */
function isSame(one: InForce, other: InForce): boolean {
  return sameBytes(one.origin.hash, other.origin.hash) && sameBytes(comparedBytes(one), comparedBytes(other));
}

/** A stored configuration may lack the names of removed members. */
function comparedBytes({ configuration }: InForce): Uint8Array {
  const retired = configuration.retired.map((key) => ({ ...key, name: undefined }));
  return encodeConfiguration({ ...configuration, retired });
}

function membersBy(founding: Founding, proven: ProvenChanges, trusted: InForce | undefined): Checked<Members> {
  if (proven.conflict !== undefined) return { ok: false, reason: conflictText(proven.conflict) };
  return membersOn(founding, wayOf(proven), trusted);
}

function membersOn(
  { cluster, genesis }: Founding,
  way: readonly InForce[],
  trusted: InForce | undefined,
): Checked<Members> {
  const hasApplication = genesis.application !== undefined;
  const reached = trusted && way.find((one) => isSame(one, trusted));
  if (trusted === undefined || reached !== undefined)
    return { ok: true, value: { cluster, hasApplication, configurations: way, trusted: reached } };
  const { index } = trusted.origin;
  if (way.some(({ origin }) => origin.index >= index)) return contradiction(index);
  return { ok: true, value: { cluster, hasApplication, configurations: [...way, trusted], trusted } };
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
