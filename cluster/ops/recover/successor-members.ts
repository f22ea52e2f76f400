/** Chooses the members of a successor, and retires all other keys of the old cluster. */

import { adminName, nodeName } from "../../../config/files/cluster-layout.ts";
import { flawOfName } from "../../../config/files/member-name.ts";
import { generateKeyPair, type KeyPair } from "../../../pools/public-key.ts";
import {
  type Configuration,
  compareBytes,
  type Genesis,
  type LogIndex,
  type Member,
  type Retired,
} from "../../../wire/types.ts";

export type MemberChoices = {
  readonly nodes: number;
  /** So many new admins replace all old ones. */
  readonly admins?: number;
  readonly threshold?: number;
  /** Names of clients and admins to leave out. */
  readonly without?: readonly string[];
};

export type SuccessorMembers = {
  readonly members: Omit<Genesis, "name" | "origin">;
  readonly retired: Configuration["retired"];
  /** Of the new validators and admins. */
  readonly keys: readonly KeyPair[];
  /** A line for each member that gets another name. */
  readonly warnings: readonly string[];
};

/** `index` is the last entry that the successor takes over. Throws an error of one line. */
export function successorMembers(old: Configuration, index: LogIndex, choices: MemberChoices): SuccessorMembers {
  const { without = [] } = choices;
  const names = [...old.clients, ...old.admins].map(({ name }) => name);
  const unknown = without.find((name) => !names.includes(name));
  if (unknown !== undefined)
    throw new Error(`--without: no client or admin is called "${unknown}"; the names are ${names.join(", ")}`);
  const stays = ({ name }: Member): boolean => !without.includes(name);
  const keys: KeyPair[] = [];
  const taken = new Set([...names, ...old.retired.map(({ name }) => name)]);
  const create = (id: number, usual: string): Member => {
    let name = usual;
    for (let i = 2; taken.has(name); i++) name = `${usual}-${i}`;
    const pair = generateKeyPair();
    keys.push(pair);
    return { id, name, publicKey: pair.publicKey };
  };
  const validators = Array.from({ length: choices.nodes }, (_, id) => create(id, nodeName(id)));
  const clients = old.clients.filter(stays);
  const admins =
    choices.admins === undefined
      ? old.admins.filter(stays)
      : freeAdminIds(old, choices.admins).map((id) => create(id, adminName(id)));
  const { threshold = choices.admins === undefined ? old.threshold : 0 } = choices;
  if (threshold > admins.length)
    throw new Error(
      `${threshold} of ${admins.length} admins cannot approve a change: give a lower --threshold, or --admins`,
    );
  const staying = new Set([...clients, ...admins]);
  const retire = (role: string, group: readonly Member[]): Configuration["retired"] =>
    group
      .filter((one) => !staying.has(one))
      .map(({ id, name, publicKey }) => ({ role, id, publicKey, lastIndex: index, ...(role !== "node" && { name }) }));
  const retired = [
    ...old.retired.map((key) => endingAt(index, key)),
    ...retire("node", [...old.validators, ...old.standbys]),
    ...retire("client", old.clients),
    ...retire("admin", old.admins),
  ].sort((a, b) => compareBytes(a.publicKey, b.publicKey));
  const { warnings, ...named } = withFolderNames(validators, { clients, admins }, retired);
  return { members: { validators, ...named, ...(threshold === 0 ? {} : { threshold }) }, retired, keys, warnings };
}

function endingAt(index: LogIndex, key: Retired): Retired {
  if (key.lastIndex <= index) return key;
  return { ...key, lastIndex: index, ...(key.role !== "node" && { lostIndex: key.lastIndex }) };
}

type Others = Pick<Genesis, "clients" | "admins">;

/** A running cluster accepts any name, but in a successor each member needs a valid one, and a folder of its own. */
function withFolderNames(
  validators: readonly Member[],
  others: Others,
  retired: Configuration["retired"],
): Others & { readonly warnings: string[] } {
  const given = new Set(["gateway", "genesis.json", "configuration.json", ...validators.map(({ name }) => name)]);
  const old = new Set([...others.admins, ...others.clients, ...retired].map(({ name }) => name));
  const warnings: string[] = [];
  const rename = (role: string, member: Member): Member => {
    let { name } = member;
    if (given.has(name) || flawOfName(name) !== undefined) {
      name = `${role}${member.id}`;
      for (let i = 2; given.has(name) || old.has(name); i++) name = `${role}${member.id}-${i}`;
      warnings.push(`${role} ${JSON.stringify(member.name)} is called ${name} now: its config.toml needs that name`);
    }
    given.add(name);
    return { ...member, name };
  };
  const admins = others.admins.map((one) => rename("admin", one));
  return { admins, clients: others.clients.map((one) => rename("client", one)), warnings };
}

/** A new admin must not inherit the request numbers of an old one, which a thief may have used up. */
function freeAdminIds({ admins, retired }: Configuration, count: number): number[] {
  const used = new Set([...admins, ...retired.filter(({ role }) => role === "admin")].map(({ id }) => id));
  return Array.from({ length: used.size + count }, (_, id) => id)
    .filter((id) => !used.has(id))
    .slice(0, count);
}
