/** The members of a configuration, and its removed clients and admins, with the principals that they are in contracts. */

import { sha256 } from "@noble/hashes/sha2.js";
import { bytesToHex } from "@noble/hashes/utils.js";
import type { NamedMember } from "../hopper/json/member-names.ts";
import { compareRetired } from "../wire/configuration.ts";
import type { Configuration, Member } from "../wire/types.ts";
import type { GenesisFile } from "./genesis.ts";
import { membersOf } from "./members.ts";

export const memberRoles = ["validator", "standby", "client", "admin"] as const;
export const removedRoles = ["removed client", "removed admin"] as const;

export type ListedMember = Required<NamedMember> & {
  readonly role: (typeof memberRoles | typeof removedRoles)[number];
  readonly id: number;
};

/** Each call may need the list, and making it hashes every key. */
const lists = new WeakMap<Configuration, readonly ListedMember[]>();

export function namedMembersOf(configuration: Configuration): readonly ListedMember[] {
  const list = lists.get(configuration) ?? listOf(configuration);
  lists.set(configuration, list);
  return list;
}

/** Those of the newest configuration that the genesis and these proofs of changes show. */
export function membersAfter(genesis: GenesisFile, changes: readonly string[]): readonly ListedMember[] {
  const members = membersOf(genesis, changes);
  const newest = members.ok ? members.value.configurations.at(-1) : undefined;
  return newest === undefined ? [] : namedMembersOf(newest.configuration);
}

export function principalOfKey(publicKey: Uint8Array): string {
  return `key:${bytesToHex(sha256(publicKey))}`;
}

function listOf({ validators, standbys, clients, admins, retired }: Configuration): readonly ListedMember[] {
  const groups = { validator: validators, standby: standbys, client: clients, admin: admins };
  const retiredOf = Map.groupBy(retired, ({ role, id }) => `${role} ${id}`);
  const present = memberRoles.flatMap((role) =>
    groups[role].map((member) => {
      const kind = role === "client" || role === "admin" ? role : "node";
      return listed(role, member, retiredOf.get(`${kind} ${member.id}`) ?? []);
    }),
  );
  const removed = retired.flatMap((last) => {
    const { role, id, name, publicKey } = last;
    if (name === undefined) return [];
    const earlier = retiredOf.get(`${role} ${id}`)?.filter((key) => key !== last) ?? [];
    return listed(role === "admin" ? "removed admin" : "removed client", { id, name, publicKey }, earlier);
  });
  return [...present, ...removed];
}

function listed(role: ListedMember["role"], member: Member, old: Configuration["retired"]): ListedMember {
  const { id, name, publicKey } = member;
  const replaced = old.toSorted(compareRetired).map((one) => one.publicKey);
  const key = principalOfKey(publicKey);
  const lasting = old.find(({ isPrincipal }) => isPrincipal);
  const principal = lasting === undefined ? key : principalOfKey(lasting.publicKey);
  const publicKeys = [...replaced, publicKey].map((one) => bytesToHex(one));
  return { role, id, name, principal, key, former: replaced.map(principalOfKey), publicKeys };
}

/** The principal of the member who has or had this key; undefined if the members lack that key. */
export function principalOfMember(members: readonly ListedMember[], publicKey: Uint8Array): string | undefined {
  const key = principalOfKey(publicKey);
  return members.find((one) => one.key === key || one.former.includes(key))?.principal;
}
