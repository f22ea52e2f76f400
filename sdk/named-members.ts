/** The members of a configuration, with the principals that they are in contracts. */
import type { NamedMember } from "../hopper/json/member-names.ts";
import type { Configuration } from "../wire/types.ts";
import { principalOf } from "./sign-call.ts";

export const memberRoles = ["validator", "standby", "client", "admin"] as const;

export type ListedMember = NamedMember & {
  readonly role: (typeof memberRoles)[number];
  readonly id: number;
};

/** Each call may need the list, and making it hashes every key. */
const lists = new WeakMap<Configuration, readonly ListedMember[]>();

export function namedMembersOf(configuration: Configuration): readonly ListedMember[] {
  const list = lists.get(configuration) ?? listOf(configuration);
  lists.set(configuration, list);
  return list;
}

function listOf({ validators, standbys, clients, admins, retired }: Configuration): readonly ListedMember[] {
  const groups = { validator: validators, standby: standbys, client: clients, admin: admins };
  const retiredOf = Map.groupBy(retired, ({ role, id }) => `${role} ${id}`);
  return memberRoles.flatMap((role) =>
    groups[role].map(({ id, name, publicKey }) => {
      const old = retiredOf.get(`${role === "client" || role === "admin" ? role : "node"} ${id}`) ?? [];
      const former = old.map((one) => principalOf(one.publicKey));
      return { role, id, name, principal: principalOf(publicKey), former };
    }),
  );
}
