/**
 * Translates between principals and the names of a cluster's members. Names exist only in tools: commands and outcomes have keys.
 *
 *     principalNamed(members, "north-gateway");            // { ok: true, value: "key:4173…" }
 *     resolveNames(members, "main(@north-gateway)");       // { ok: true, value: 'main(key("4173…"))' }
 *     nameOfPrincipal(members, "key:4173…");               // { name: "north-gateway" }
 *
 * The clients `north-client` and `north-gateway`, which `juno found` makes, form the organisation `north`. Either signs for it.
 * A name never passes to another member: once its bearer is removed, it is refused with the principal that it had.
 */
import type { Encoded } from "./encode-json.ts";
import { type JsonValue, memberOf } from "./interface.ts";
import { principalNotation } from "./readable.ts";

/** As `/v1/members` lists it, under `members` or `removed`. Keys are written `key:HASH`. */
export type NamedMember = {
  readonly role: string;
  readonly name: string;
  /** Its first key since its last theft. */
  readonly principal: string;
  /** The present key, which signs for `principal`. */
  readonly key?: string;
  readonly former: readonly string[];
  /** Of all its keys, in hex. */
  readonly publicKeys?: readonly string[];
};

/** With `other`, it has a key of the member for which the name does not stand. A former one may have been stolen. */
export type Naming = { readonly name: string; readonly other?: "former key" | "present key" };

const listedMax = 20;
const partOfOrganisation = /^(.+)-(?:client|gateway)$/;

/** One member, or the two clients of an organisation. */
type Bearer = readonly NamedMember[];

export function isRemoved({ role }: NamedMember): boolean {
  return role.startsWith("removed ");
}

function isNode({ role }: NamedMember): boolean {
  return role === "validator" || role === "standby";
}

/**
 * All who have or had this name. Nodes are not among them: a founder's node is called like its organisation, and a recovery gives the
 * names of nodes to new ones.
 */
function bearersOf(members: readonly NamedMember[], name: string): readonly Bearer[] {
  const named = members.filter((member) => member.name === name && !isNode(member));
  const alone = named.map((member) => [member]);
  // In deals that version 0.4 has stored, a party's name comes first.
  if (named.some(({ role }) => role === "party")) return alone;
  const clientsCalled = (wanted: string): readonly NamedMember[] =>
    members.filter((member) => member.name === wanted && member.role.endsWith("client"));
  const gateways = clientsCalled(`${name}-gateway`);
  const pairs = clientsCalled(`${name}-client`).flatMap((client) => gateways.map((gateway) => [client, gateway]));
  return [...alone, ...pairs];
}

/** The members for which a name stands. It has a meaning only while its first bearer is whole, and nobody else has had it. */
function membersCalled(members: readonly NamedMember[], name: string): Bearer | undefined {
  const [bearer, ...others] = bearersOf(members, name);
  return others.length > 0 || bearer?.some(isRemoved) ? undefined : bearer;
}

/** The name of the organisation for which this member signs. */
export function organisationOf(members: readonly NamedMember[], member: string): string | undefined {
  const organisation = partOfOrganisation.exec(member)?.[1];
  return organisation !== undefined && membersCalled(members, organisation)?.length === 2 ? organisation : undefined;
}

/** The principal for which any one of these keys signs. It does not depend on their order. */
export function anyOf(keys: readonly string[]): JsonValue {
  const distinct = [...new Set(keys)].sort();
  return distinct.length === 1 ? distinct.join() : { $: "atLeast", 0: "1", 1: distinct };
}

/** The keys that stand for a client, an admin or an organisation. Every `@name` gets its meaning here. */
export function keysNamed(members: readonly NamedMember[], name: string): Encoded<readonly string[]> {
  const bearer = membersCalled(members, name);
  if (bearer === undefined) return { ok: false, reason: whyNoMeaning(members, name) };
  return { ok: true, value: bearer.map(({ principal }) => principal) };
}

/** For an argument of a verb: a name with or without `@`, `key:HASH` or `key("HASH")`. */
export function keysWritten(members: readonly NamedMember[], written: string): Encoded<readonly string[]> {
  const [, plain, quoted] = /^key(?::([\da-f]{64})|\("([\da-f]{64})"\))$/.exec(written) ?? [];
  const hash = plain ?? quoted;
  return hash === undefined ? keysNamed(members, written.replace(/^@/, "")) : { ok: true, value: [`key:${hash}`] };
}

function whyNoMeaning(members: readonly NamedMember[], name: string): string {
  const shown = JSON.stringify(name.slice(0, 100));
  const [first, ...others] = bearersOf(members, name);
  if (first !== undefined && others.length > 0) {
    const meanings = [first, ...others].slice(0, listedMax).map((one) => `${notationOf(one)} for ${describe(one)}`);
    return `the name ${shown} has had several meanings; write ${meanings.join(", or ")}`;
  }
  if (first !== undefined) {
    const gone = first.filter(isRemoved).map((member) => member.name);
    const since = `${gone.join(" and ")} ${gone.length > 1 ? "were" : "was"} removed`;
    const earliest = firstNotationOf(first);
    const before = earliest === notationOf(first) ? "" : `, and at first for ${earliest}`;
    return `the name ${shown} has no meaning since ${since}; it stood for ${notationOf(first)}${before}`;
  }
  if (members.length === 0) return `the members are not known here; give the key of ${shown}`;
  const owners = members.filter((member) => !isNode(member) && !isRemoved(member)).map((member) => member.name);
  const known = `${owners.slice(0, listedMax).join(", ")}${owners.length > listedMax ? ", …" : ""}`;
  const node = members.find((member) => member.name === name);
  if (node === undefined) return `${shown} is not a member; the clients and admins are ${known}`;
  return `${shown} is a node, and only clients and admins have names in contracts: ${known}. The node's key is ${notationOf([node])}`;
}

function notationOf(bearer: Bearer): string {
  return principalNotation(anyOf(bearer.map(({ principal }) => principal)));
}

/** It differs from the present one after a theft, or after a rotation before rules 7. */
function firstNotationOf(bearer: Bearer): string {
  return principalNotation(anyOf(bearer.map(({ former, principal }) => former[0] ?? principal)));
}

function describe(bearer: Bearer): string {
  return bearer.map(({ role, name }) => `the ${role} ${name}`).join(" with ");
}

/** The names that these members have or had, with those of their organisations. */
function namesOf(members: readonly NamedMember[]): readonly string[] {
  return [...new Set(members.flatMap(({ name }) => [name, partOfOrganisation.exec(name)?.[1] ?? name]))];
}

/** Why a change of the members would take the meaning from a name by giving it a further bearer; undefined if it would not. */
export function whyNameIsTaken(before: readonly NamedMember[], after: readonly NamedMember[]): string | undefined {
  const known = new Set(before.flatMap(({ key, former }) => [key, ...former]));
  const added = after.filter(({ key, former }) => !known.has(former[0] ?? key));
  for (const name of namesOf(added)) {
    const [first] = bearersOf(before, name);
    const count = bearersOf(after, name).length;
    if (count <= Math.max(1, bearersOf(before, name).length)) continue;
    const whose = first === undefined ? "would belong to several members" : `belongs to ${describe(first)}`;
    return `the name @${name} ${whose}, and a name never passes to another member: choose another one`;
  }
  return undefined;
}

/** A line for each organisation that loses its name by a change of the members. */
export function namesEnded(before: readonly NamedMember[], after: readonly NamedMember[]): readonly string[] {
  const gone = new Set(before.filter(isRemoved).map(({ key }) => key));
  return namesOf(after.filter((member) => isRemoved(member) && !gone.has(member.key))).flatMap((name) => {
    const bearer = membersCalled(before, name);
    return bearer?.length === 2 ? `@${name} has no meaning after this change; it stands for ${notationOf(bearer)}` : [];
  });
}

export function principalNamed(members: readonly NamedMember[], name: string): Encoded<JsonValue> {
  const keys = keysNamed(members, name);
  return keys.ok ? { ok: true, value: anyOf(keys.value) } : keys;
}

/** Undefined unless it is a key of a client or admin, or an organisation's principal, whose name has a meaning. */
export function nameOfPrincipal(members: readonly NamedMember[], principal: JsonValue): Naming | undefined {
  if (typeof principal === "string") {
    const member = members.find((one) => [one.principal, one.key, ...one.former].includes(principal));
    if (member === undefined || membersCalled(members, member.name)?.[0] !== member) return undefined;
    const { name } = member;
    if (member.principal === principal) return { name };
    return { name, other: member.key === principal ? "present key" : "former key" };
  }
  const keys = keysOfAnyOne(principal);
  const [one, other] = keys?.length === 2 ? keys.map((key) => nameOfPrincipal(members, key)) : [];
  if (one === undefined || other === undefined || one.name === other.name) return undefined;
  const name = organisationOf(members, one.name);
  if (name === undefined || name !== organisationOf(members, other.name)) return undefined;
  const note = one.other === "former key" ? one.other : (other.other ?? one.other);
  return note === undefined ? { name } : { name, other: note };
}

/** The reverse of `anyOf`, for two keys or more. The same keys in another order are another principal. */
export function keysOfAnyOne(principal: JsonValue): readonly string[] | undefined {
  const keys = memberOf(principal, "1");
  if (memberOf(principal, "$") !== "atLeast" || memberOf(principal, "0") !== "1" || !Array.isArray(keys))
    return undefined;
  const isSorted = keys.every((key, i) => typeof key === "string" && (i === 0 || keys[i - 1] < key));
  return isSorted && keys.length > 1 ? keys : undefined;
}

/** For the `nameOf` of a style: `@north`, or `@north (former key)`. */
export function namesFor(members: readonly NamedMember[]): (principal: JsonValue) => string | undefined {
  return (principal) => {
    const naming = nameOfPrincipal(members, principal);
    return naming && `@${naming.name}${naming.other ? ` (${naming.other})` : ""}`;
  };
}

/** Matches texts and comments first, so that nothing inside them counts. An unclosed text runs to the end, which keeps a search linear. */
const skipped = /"(?:[^"\\]|\\.)*"?|--[^\n]*/.source;
const nameTokens = new RegExp(`${skipped}|@([A-Za-z\\d][\\w.-]*)`, "gs");
const keyTokens = new RegExp(`\\bkey\\(\\s*"([^"\\\\\\n]*)"\\s*\\)|${skipped}`, "gs");
const dayTokens = new RegExp(`${skipped}|(?<![\\w.-])(\\d{4}-\\d\\d-\\d\\d)(?![\\w.-])`, "gs");

/** Each `@name` in a text in Hopper's notation. */
export function namesUsedIn(text: string): readonly string[] {
  return text.includes("@") ? [...text.matchAll(nameTokens)].flatMap(([, name]) => name ?? []) : [];
}

/** Replaces each `@name` in Hopper's notation by its principal. */
export function resolveNames(members: readonly NamedMember[], text: string): Encoded<string> {
  const written = new Map<string | undefined, string>();
  for (const name of new Set(namesUsedIn(text))) {
    const principal = principalNamed(members, name);
    if (!principal.ok) return principal;
    written.set(name, principalNotation(principal.value));
  }
  if (written.size === 0) return { ok: true, value: text };
  return { ok: true, value: text.replaceAll(nameTokens, (token, name?: string) => written.get(name) ?? token) };
}

/** Turns each day into a time. Hopper itself reads `2016-03-01` as a subtraction. */
export function withDaysAsTimes(text: string): string {
  return text.replaceAll(dayTokens, (token, day?: string) => (day === undefined ? token : `${day}T00:00Z`));
}

/** Shows members' keys by name in a printed text whose shape is unknown. */
export function withMemberNames(members: readonly NamedMember[], text: string): string {
  const nameOf = namesFor(members);
  return text.replaceAll(keyTokens, (token, hash?: string) => (hash && nameOf(`key:${hash}`)) || token);
}

/** Whether a principal has the present or former keys of a member or an organisation. */
export function hasName(members: readonly NamedMember[], principal: JsonValue, name: string): boolean {
  return nameOfPrincipal(members, principal)?.name === name;
}

/** A read by name misses the rows under an earlier principal: that of a stolen key, or of a rotation before rules 7. */
export function warningsOfReplacedKeys(members: readonly NamedMember[], names: readonly string[]): readonly string[] {
  return [...new Set(names)].flatMap((name) => {
    const bearer = membersCalled(members, name) ?? [];
    const first = firstNotationOf(bearer);
    if (first === notationOf(bearer)) return [];
    return `@${name} has replaced a key, and the name does not find rows under former keys; its first principal was ${first}`;
  });
}

/** True if a text at any depth begins with `@`. */
export function mayHaveNames(values: object): boolean {
  const open = new Set<unknown>([values]);
  // The loop also visits the values that it adds.
  for (const value of open) {
    if (typeof value === "string" && value.startsWith("@")) return true;
    if (typeof value === "object" && value !== null) for (const part of Object.values(value)) open.add(part);
  }
  return false;
}

/** Each text in a JSON value that has the form of a name. */
export function namesInJson(json: unknown): readonly string[] {
  return [...JSON.stringify(json).matchAll(/"@([A-Za-z\d][\w.-]*)"/g)].flatMap(([, name]) => name ?? []);
}

/** Who signs for a key whose policy is removed: the key itself, or its member's present key if that has replaced it. */
export function ownSignerOf(members: readonly NamedMember[], key: string): string {
  return members.find((member) => !isRemoved(member) && member.former.includes(key))?.key ?? key;
}

/** For a query, which may look for rows under any key. */
export function warningsOfNames(members: readonly NamedMember[], text: string): readonly string[] {
  const dead = deadKeyIn(members, text);
  return [...(dead === undefined ? [] : [dead]), ...warningsOfReplacedKeys(members, namesUsedIn(text))];
}

/** Says why nobody can sign for the first such `key("…")` in Hopper's notation. Coins that are sent to one are lost. */
export function deadKeyIn(members: readonly NamedMember[], text: string): string | undefined {
  for (const [, written] of text.matchAll(keyTokens)) {
    const why = written === undefined ? undefined : whyKeyIsDead(members, written);
    if (why !== undefined) return why;
  }
  return undefined;
}

const ownersOfKeys = new WeakMap<readonly NamedMember[], ReadonlyMap<string, NamedMember>>();

/** `written` is the argument of `key`. */
export function whyKeyIsDead(members: readonly NamedMember[], written: string): string | undefined {
  if (written === "consortium") return undefined;
  const isHex = /^[\da-f]{64}$/i.test(written);
  const name = isHex ? ownerOf(members, written.toLowerCase())?.name : written;
  if (name === undefined) return undefined;
  const meant = principalNamed(members, name);
  const why = isHex ? "a principal is the hash of a public key, not the key" : "such names are for tests";
  const instead = meant.ok
    ? `${name} is ${principalNotation(meant.value)}, or in a call @${name}`
    : "write the hash that juno contract who prints, or in a call @ and a member's name";
  return `nobody can sign for key(${JSON.stringify(written.slice(0, 100))}): ${why}; ${instead}`;
}

function ownerOf(members: readonly NamedMember[], publicKey: string): NamedMember | undefined {
  const owners =
    ownersOfKeys.get(members) ??
    new Map(members.flatMap((member) => (member.publicKeys ?? []).map((key) => [key, member])));
  ownersOfKeys.set(members, owners);
  return owners.get(publicKey);
}
