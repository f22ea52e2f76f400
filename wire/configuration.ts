/**
 * A configuration: the members, keys and settings in force from one change to the next. The genesis is the first one;
 * `nextConfiguration` (next-configuration.ts) is the only way to another. Nothing else lists members.
 *
 * A configuration begins at its origin: the log entry that created it. The chain hash there is the id under which its
 * validators sign votes; for the genesis, that is the cluster's id.
 */
import { changersFrom, clientIdOf, standbyClientsFrom, validatorClientsFrom } from "./commanders.ts";
import * as proto from "./gen/juno.ts";
import { originIndexOf } from "./genesis.ts";
import { quorumOf } from "./quorum.ts";
import type { ClientId, Configuration, Digest, Genesis, NodeId, Point, Retired, Term } from "./types.ts";

/** Ids of nodes and admins are below this number in a cluster that can change. */
export const memberIdsMax: number = standbyClientsFrom - changersFrom;

/** A configuration in force, and its origin: the entry that created it, with that entry's term and the chain hash there. */
export type InForce = { readonly configuration: Configuration; readonly origin: Point };

/** What is in force in a new cluster. */
export function inForceAtFirst(genesis: Genesis, cluster: Digest): InForce {
  const origin = { term: 0 as Term, index: originIndexOf(genesis), hash: cluster };
  return { configuration: configurationOf(genesis), origin };
}

/** The configuration that a cluster starts with. */
export function configurationOf({ validators, clients, admins, threshold, origin, rules }: Genesis): Configuration {
  return {
    index: 0,
    validators: validators.map((member) => ({ ...member, peers: "", clients: "" })),
    standbys: [],
    clients,
    admins,
    threshold: threshold ?? 0,
    readOnly: "",
    rules: rules ?? origin?.rules ?? 1,
    joining: undefined,
    retired: origin?.retired ?? [],
  };
}

export function encodeConfiguration(configuration: Configuration): Uint8Array {
  return proto.Configuration.encode(configuration).finish();
}

/** For bytes that this node has stored itself. */
export function decodeConfiguration(bytes: Uint8Array): Configuration {
  return proto.Configuration.decode(bytes);
}

/** The members that may approve changes: the admins, or the validators of a cluster without admins. */
export function approversOf({ admins, validators }: Configuration): Configuration["admins"] {
  return admins.length > 0 ? admins : validators;
}

/** How many of them must approve a change. */
export function thresholdOf({ admins, validators, threshold }: Configuration): number {
  if (admins.length === 0) return quorumOf(validators.length);
  return threshold === 0 ? Math.floor(admins.length / 2) + 1 : threshold;
}

/** Why this cluster accepts no changes; undefined if it does. A genesis of version 0.1 may have such ids. */
export function whyUnchangeable({ validators, admins, clients }: Configuration): string | undefined {
  const high = [...validators, ...admins].find(({ id }) => id >= memberIdsMax);
  if (high !== undefined) return `the id of "${high.name}" is not below ${memberIdsMax}`;
  const reserved = clients.find(({ id }) => id >= changersFrom);
  return reserved === undefined ? undefined : `the id of client "${reserved.name}" is not below ${changersFrom}`;
}

/** True for a command that changes the configuration, by its client id. */
export function isConfigurationCommand(configuration: Configuration, client: ClientId): boolean {
  return client >= changersFrom && client < clientIdOf(0 as NodeId) && whyUnchangeable(configuration) === undefined;
}

/** The client id under which an admin, or a validator of a cluster without admins, signs changes. */
export function changerIdOf(id: number): ClientId {
  return (changersFrom + id) as ClientId;
}

/** The client id under which a standby says that it is ready. */
export function standbyClientOf(node: NodeId): ClientId {
  return (standbyClientsFrom + node) as ClientId;
}

/** Sorts the keys of one member in the order in which it had them. */
export function compareRetired(a: Retired, b: Retired): number {
  return a.lastIndex - b.lastIndex || (a.lostIndex ?? 0) - (b.lostIndex ?? 0);
}

/** The ids of nodes that were members before. */
export function removedNodes({ validators, standbys, retired }: Configuration): ReadonlySet<number> {
  const present = new Set([...validators, ...standbys].map(({ id }) => id));
  return new Set(retired.filter(({ role, id }) => role === "node" && !present.has(id)).map(({ id }) => id));
}

/** Where a node listens for clients, if the configuration says so. */
export function clientsUrlOf({ validators, standbys }: Configuration, node: NodeId): string | undefined {
  return [...validators, ...standbys].find(({ id }) => id === node)?.clients || undefined;
}

/** The public keys of all who may sign commands, by client id. */
export function signersOf(configuration: Configuration): Map<ClientId, Uint8Array> {
  const { clients, validators, standbys } = configuration;
  const signers = new Map<ClientId, Uint8Array>();
  if (whyUnchangeable(configuration) === undefined) {
    for (const { id, publicKey } of approversOf(configuration)) signers.set(changerIdOf(id), publicKey);
    for (const { id, publicKey } of standbys) signers.set(standbyClientOf(id as NodeId), publicKey);
  }
  for (const { id, publicKey } of clients) signers.set(id as ClientId, publicKey);
  for (const { id, publicKey } of validators) signers.set(clientIdOf(id as NodeId), publicKey);
  return signers;
}

/**
 * In read-only mode only the configuration can change. From rules 4 on validators go on reporting too, so that the last entries get
 * their times and receipts, and the agreed time does not stand still.
 */
export function mayBeLogged(configuration: Configuration, client: ClientId): boolean {
  if (configuration.readOnly === "" || isConfigurationCommand(configuration, client)) return true;
  return configuration.rules >= 4 && client >= validatorClientsFrom;
}
