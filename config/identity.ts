/** Reads the key and the genesis of a configured node or client, and checks them against each other. */
import { type Checked, type Member, sameBytes } from "../wire/types.ts";
import type { AdminConfig } from "./admin-config.ts";
import type { ClientConfig } from "./client-config.ts";
import { type Founding, readGenesisFile } from "./files/genesis-file.ts";
import { type KeyPlace, readKeyFile } from "./files/key-file.ts";
import { newestKnown } from "./files/known-configuration.ts";
import { readNextKey, unreadableKey } from "./files/next-key.ts";
import type { NodeConfig } from "./node-config.ts";

export type Identity = Founding & {
  readonly publicKey: Uint8Array;
  /** 32 bytes; keep it secret. */
  readonly secretSeed: Uint8Array;
};

/**
 * Reads a node's key and genesis; refuses if the genesis lists another key or name for it, or a validator that is not among its peers.
 * A node that is not in the genesis joins later: the log says which key it has.
 */
export function readNodeIdentity(config: NodeConfig): Checked<Identity> {
  const later = readLaterIdentity(config);
  if (later !== undefined) return later;
  const identity = readIdentity("node", config.node, membersIn("validators", config.node));
  if (!identity.ok) return identity;
  const others = identity.value.genesis.validators.filter(({ id }) => id !== config.node.id);
  return missing("[[peer]]", config.peers, others) ?? identity;
}

/** Undefined if the genesis knows the node's id or key. */
function readLaterIdentity({ node, peers }: NodeConfig): Checked<Identity> | undefined {
  const founding = readGenesisFile(node.genesis);
  const pair = readKeyFile(node.key, node.passphraseCommand);
  if (!founding.ok || !pair.ok) return undefined;
  const { validators } = founding.value.genesis;
  if (validators.some(({ id, publicKey }) => id === node.id || sameBytes(publicKey, pair.value.publicKey)))
    return undefined;
  if (peers.every(({ clients }) => clients === undefined)) {
    const where = 'add where some validators listen for clients, as clients = "tcp://host:port"';
    return refuse(
      `[[peer]]: ${node.name} joins after the genesis and needs nodes from which it gets the log; ${where}`,
    );
  }
  return { ok: true, value: { ...founding.value, ...pair.value } };
}

/** Reads a client's key and genesis; refuses if the newest known configuration lists another key or name for it. */
export function readClientIdentity(config: ClientConfig): Checked<Identity> {
  return (
    readLater(config.client, "clients") ?? readIdentity("client", config.client, membersIn("clients", config.client))
  );
}

/** Reads an admin's key and genesis, with the same checks. */
export function readAdminIdentity(config: AdminConfig): Checked<Identity> {
  return readLater(config.admin, "admins") ?? readIdentity("admin", config.admin, membersIn("admins", config.admin));
}

type Listed = "validators" | "clients" | "admins";

/** The members that the newest configuration known here lists: it is in a file, once that was changed. */
function membersIn(group: Listed, self: Self): (founding: Founding) => readonly Member[] {
  return ({ genesis, clusterId }) => {
    const known = newestKnown(self, clusterId);
    return (known?.configuration ?? genesis)[group];
  };
}

/** A member whose id and key are both unknown here was added after the genesis. Undefined for others. */
function readLater(self: Self, group: Listed): Checked<Identity> | undefined {
  const founding = readGenesisFile(self.genesis);
  const pair = readKeyFile(self.key, self.passphraseCommand);
  if (!founding.ok || !pair.ok) return undefined;
  const members = membersIn(group, self)(founding.value);
  if (members.some(({ id, publicKey }) => id === self.id || sameBytes(publicKey, pair.value.publicKey)))
    return undefined;
  return { ok: true, value: { ...founding.value, ...pair.value } };
}

type Self = KeyPlace & { readonly id: number; readonly name: string; readonly genesis: string };

function readIdentity(
  section: string,
  self: Self,
  membersOf: (founding: Founding) => readonly Member[],
): Checked<Identity> {
  const founding = readGenesisFile(self.genesis);
  if (!founding.ok) return founding;
  const pair = readKeyFile(self.key, self.passphraseCommand);
  if (!pair.ok) return pair;
  const members = membersOf(founding.value);
  const member = members.find(({ id }) => id === self.id);
  if (member === undefined) {
    const ids = members.map(({ id }) => id).join(", ");
    return refuse(`[${section}] id: ${self.id} is not in ${self.genesis}; must be one of ${ids}`);
  }
  if (member.name !== self.name) {
    return refuse(`[${section}] name: must be "${member.name}" as in ${self.genesis}; is "${self.name}"`);
  }
  if (!sameBytes(member.publicKey, pair.value.publicKey)) {
    const next = readNextKey(self, member.publicKey);
    if (next !== undefined) return { ok: true, value: { ...founding.value, ...next } };
    const foreign = unreadableKey(self.key);
    if (foreign !== undefined) return refuse(foreign);
    const [have, want] = [pair.value.publicKey, member.publicKey].map((key) => Buffer.from(key).toString("hex"));
    return refuse(
      `[${section}] key: ${self.key} has public key ${have}; the genesis has ${want} for ${self.name}; use the file of that key`,
    );
  }
  return { ok: true, value: { ...founding.value, ...pair.value } };
}

function missing(
  list: string,
  configured: readonly { readonly id: number }[],
  inGenesis: readonly Member[],
): Checked<never> | undefined {
  const absent = inGenesis.find((member) => !configured.some(({ id }) => id === member.id));
  return absent === undefined
    ? undefined
    : refuse(`${list}: ${absent.name} is missing; add an item with id = ${absent.id}`);
}

function refuse(reason: string): Checked<never> {
  return { ok: false, reason };
}
