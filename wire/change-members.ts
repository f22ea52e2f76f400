/** Adds, replaces and removes members of a configuration that is being changed. */
import { consentInput, type Put, possessionInput } from "./change.ts";
import { changersFrom } from "./commanders.ts";
import { memberIdsMax } from "./configuration.ts";
import type { Configuration, Digest, LogIndex, VerifySignature } from "./types.ts";
import { compareBytes, sameBytes } from "./types.ts";

export type ChangeChecks = {
  readonly cluster: Digest;
  readonly verify: VerifySignature;
  /** Why bytes cannot be a new member's public key (pools/public-key.ts). */
  readonly flawOfKey: (publicKey: Uint8Array) => string | undefined;
};

/** A configuration that steps are changing. */
export type Draft = { -readonly [Key in keyof Configuration]: Configuration[Key] };
type Group = "validators" | "standbys" | "clients" | "admins";
type Member = Configuration["validators"][number];

/** Under earlier rules, a member's name always stands for its present key. Stored configurations of those rules have no marks. */
export const lastingNamesRules = 7;

/** A refusal inside a step; `nextConfiguration` returns its text. */
export class Refusal extends Error {}

export function refuse(reason: string): never {
  throw new Refusal(reason);
}

export function groupOf(role: string): Group {
  switch (role) {
    case "validator":
      return "validators";
    case "standby":
      return "standbys";
    case "client":
      return "clients";
    case "admin":
      return "admins";
    default:
      return refuse(`unknown role "${role}"`);
  }
}

/** Validators and standbys share their ids. */
function retiredRoleOf(group: Group): string {
  return group === "clients" ? "client" : group === "admins" ? "admin" : "node";
}

export function put(checks: ChangeChecks, draft: Draft, step: Put, index: LogIndex): void {
  const group = groupOf(step.role);
  const { member } = step;
  if (member === undefined || member.name === "") throw new Refusal("a member without a name");
  const isNode = group === "validators" || group === "standbys";
  if (!isNode && (member.peers !== "" || member.clients !== ""))
    refuse(`"${member.name}" has addresses but is no node`);
  const before = membersOf(draft, group).find(({ id }) => id === member.id);
  if (before === undefined) requireNew(draft, group, member);
  if (before === undefined || !sameBytes(before.publicKey, member.publicKey)) requireKey(checks, draft, step, member);
  if (step.consent.length > 0) {
    const agrees =
      before !== undefined && checks.verify(step.consent, consentInput(checks.cluster, step), before.publicKey);
    if (!agrees) refuse(`the old key of "${member.name}" did not sign this replacement`);
  }
  const changesKey = before !== undefined && !sameBytes(before.publicKey, member.publicKey);
  if (changesKey) retire(draft, group, before, index);
  if (changesKey && !isNode && draft.rules >= lastingNamesRules) markPrincipal(draft, step, before);
  const others = membersOf(draft, group).filter(({ id }) => id !== member.id);
  setGroup(
    draft,
    group,
    [...others, member].sort((a, b) => a.id - b.id),
  );
}

function requireNew(draft: Draft, group: Group, { id, name }: Member): void {
  if (group === "validators") refuse(`"${name}" is no validator: add it as a standby, then let it join`);
  const limit = group === "clients" ? changersFrom : memberIdsMax;
  if (id >= limit) refuse(`the id of "${name}" is not below ${limit}`);
  const role = retiredRoleOf(group);
  const taken =
    (group === "standbys" && draft.validators.some((one) => one.id === id)) ||
    draft.retired.some((one) => one.role === role && one.id === id);
  if (taken) refuse(`the id ${id} of "${name}" belongs or belonged to another ${role}`);
}

function requireKey(checks: ChangeChecks, draft: Draft, { possession }: Put, { name, publicKey }: Member): void {
  const flaw = checks.flawOfKey(publicKey);
  if (flaw !== undefined) refuse(`the key of "${name}": ${flaw}`);
  const holders = [...draft.validators, ...draft.standbys, ...draft.clients, ...draft.admins, ...draft.retired];
  if (holders.some((one) => sameBytes(one.publicKey, publicKey)))
    refuse(`the key of "${name}" belongs or belonged to another member`);
  if (possession.length !== 64 || !checks.verify(possession, possessionInput(checks.cluster, publicKey), publicKey))
    refuse(`the new key of "${name}" did not sign its card`);
}

function retire(draft: Draft, group: Group, { id, publicKey }: Member, lastIndex: LogIndex, name?: string): void {
  const retired = { role: retiredRoleOf(group), id, publicKey, lastIndex, ...(name !== undefined && { name }) };
  draft.retired = [...draft.retired, retired].sort((a, b) => compareBytes(a.publicKey, b.publicKey));
}

/**
 * A member's name stands for its first key since its last theft. After a rotation with the old key's consent, the new key signs for
 * that one. Without consent, a thief may have left policies or mandates on it, so the name moves to the new key.
 */
function markPrincipal(draft: Draft, { role, consent }: Put, old: Member): void {
  const marked = draft.retired.find((one) => one.isPrincipal && one.role === role && one.id === old.id);
  if (consent.length === 0)
    draft.retired = draft.retired.map((one) => (one === marked ? { ...one, isPrincipal: undefined } : one));
  else if (marked === undefined)
    draft.retired = draft.retired.map((one) =>
      sameBytes(one.publicKey, old.publicKey) ? { ...one, isPrincipal: true } : one,
    );
}

/** Only tools read the name of a removed client or admin, so that they give it to nobody else. It decides no outcome. */
export function remove(draft: Draft, group: Group, member: Member, index: LogIndex): void {
  retire(draft, group, member, index, retiredRoleOf(group) === "node" ? undefined : member.name);
  setGroup(
    draft,
    group,
    membersOf(draft, group).filter(({ id }) => id !== member.id),
  );
}

/** Clients and admins have no addresses. */
export function membersOf(draft: Draft, group: Group): readonly Member[] {
  if (group === "validators" || group === "standbys") return draft[group];
  return draft[group].map((member) => ({ ...member, peers: "", clients: "" }));
}

function setGroup(draft: Draft, group: Group, members: readonly Member[]): void {
  if (group === "validators" || group === "standbys") draft[group] = members;
  else draft[group] = members.map(({ id, name, publicKey }) => ({ id, name, publicKey }));
}
