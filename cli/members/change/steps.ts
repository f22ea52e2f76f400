/**
 * Builds the steps of a change for each command. Pure: `checkSteps` shows what they lead to, so that nothing is sent that the
 * cluster would refuse.
 *
 *     const steps = stepsToRemove(current, "node", "node2");
 *     const next = steps.ok ? checkSteps(checks, current, steps.value) : steps;
 */
import { flawOfName } from "../../../config/files/member-name.ts";
import { commandLine } from "../../../config/juno-command.ts";
import { whyNameIsTaken } from "../../../hopper/json/member-names.ts";
import { namedMembersOf } from "../../../sdk/named-members.ts";
import { approvalInput, type Change, encodeChange, type Put, type Role, type Step } from "../../../wire/change.ts";
import type { ChangeChecks } from "../../../wire/change-members.ts";
import { approversOf, changerIdOf, thresholdOf } from "../../../wire/configuration.ts";
import { nextConfiguration } from "../../../wire/next-configuration.ts";
import { type Checked, type Configuration, type LogIndex, sameBytes } from "../../../wire/types.ts";

/** What a command calls a member. Nodes are validators and standbys. */
export type Kind = "node" | "client" | "admin";
export type Node = Configuration["validators"][number];
export type Addresses = Pick<Node, "peers" | "clients">;

const noBytes = new Uint8Array();

/** The member with this name, and its role. */
export function findMember(
  current: Configuration,
  kind: Kind,
  name: string,
): Checked<Pick<Put, "role"> & { member: Node }> {
  const members = membersOf(current, kind);
  const found = members.find(({ member }) => member.name === name);
  if (found !== undefined) return { ok: true, value: found };
  const known = members.map(({ member }) => member.name).join(", ");
  return refuse(`no ${kind} is called "${name}"; ${known === "" ? "there is none" : `the names are ${known}`}`);
}

export function membersOf(current: Configuration, kind: Kind): { readonly role: Role; readonly member: Node }[] {
  const as = (role: Role) => (member: Pick<Node, "id" | "name" | "publicKey"> & Partial<Addresses>) => ({
    role,
    member: { peers: "", clients: "", ...member },
  });
  if (kind === "client") return current.clients.map(as("client"));
  if (kind === "admin") return current.admins.map(as("admin"));
  return [...current.validators.map(as("validator")), ...current.standbys.map(as("standby"))];
}

/** Cards that are made away from the admins get a random id from here on. */
export const randomIdsFrom = 2048;

/** The next id that no member of this kind has or had, and that is not `taken`. */
export function freeId(current: Configuration, kind: Kind, taken: readonly number[] = []): number {
  const used = [...membersOf(current, kind).map(({ member }) => member.id), ...retiredIds(current, kind), ...taken];
  let id = Math.max(-1, ...used.filter((one) => one < randomIdsFrom)) + 1;
  while (used.includes(id)) id++;
  return id;
}

/** Machines that know nothing of each other give their nodes the same default name: later ones are named after their ids. */
function withOwnNames(current: Configuration, cards: readonly Put[]): Put[] {
  const names = new Set(membersOf(current, "node").map(({ member }) => member.name));
  return cards.map((card) => {
    const { role, member } = card;
    if (role !== "standby" || member === undefined) return card;
    const isTaken = names.has(member.name) && member.id >= randomIdsFrom && /^node\d+$/.test(member.name);
    names.add(member.name);
    return isTaken ? { ...card, member: { ...member, name: `node${member.id}` } } : card;
  });
}

function retiredIds({ retired }: Configuration, kind: Kind): number[] {
  return retired.filter(({ role }) => role === kind).map(({ id }) => id);
}

/** Adds members by their cards. Nodes become standbys; with `join` also validators, as soon as they have the log. */
export function stepsToAdd(current: Configuration, given: readonly Put[], join: boolean): Checked<Step[]> {
  const cards = withOwnNames(current, given);
  for (const [i, { role, member }] of cards.entries()) {
    if (member === undefined) return refuse("the card names no member");
    const flaw = flawOfName(member.name);
    if (flaw !== undefined) return refuse(`${flaw}: make the card again with another --name`);
    const kind = role === "standby" ? "node" : role;
    if (kind === "validator") return refuse(`the card of "${member.name}" replaces a key: give it to keys rotate`);
    const others = [...membersOf(current, kind as Kind), ...cards.slice(0, i).filter((one) => one.role === role)];
    const isTaken = others.some((one) => one.member?.id === member.id);
    if (isTaken || retiredIds(current, kind as Kind).includes(member.id)) {
      const free = freeId(
        current,
        kind as Kind,
        cards.flatMap((one) => one.member?.id ?? []),
      );
      return refuse(
        `the id ${member.id} belongs or belonged to another ${kind}: make the card again with --id ${free}`,
      );
    }
    const namesake = others.some((one) => one.member?.name === member.name);
    if (namesake)
      return refuse(`a ${kind} is already called "${member.name}": make the card again with another --name`);
  }
  const steps = cards.map((card): Step => ({ $case: "put", value: card }));
  const ids = cards.filter(({ role }) => role === "standby").map(({ member }) => member?.id ?? 0);
  return { ok: true, value: join && ids.length > 0 ? [...steps, joinStep(current, ids, [])] : steps };
}

/** Gives a member the key on its card. The card also has a role, a name and addresses, which must not undo later changes. */
export function stepsToRotate(current: Configuration, card: Put): Checked<Step[]> {
  const { role, member } = card;
  const kind = role === "client" || role === "admin" ? role : "node";
  const found = membersOf(current, kind).find((one) => one.member.id === member?.id);
  if (found === undefined || member === undefined)
    return refuse(`its ${kind} is not a member; to add it: ${commandLine("member", "add")} CARD`);
  const fields = ["name", "peers", "clients"] as const;
  if (found.role === role && fields.every((field) => found.member[field] === member[field]))
    return { ok: true, value: [{ $case: "put", value: card }] };
  const { name } = found.member;
  const again = commandLine("keys", "rotate", name);
  return refuse(`${name} now has a different role, name or address. For a new card, on its machine: ${again}`);
}

/** A new node takes the place of `name`, which may be dead, as soon as it has the log. */
export function stepsToReplace(current: Configuration, name: string, card: Put): Checked<Step[]> {
  const found = findMember(current, "node", name);
  if (!found.ok) return found;
  const added = stepsToAdd(current, [card], false);
  if (!added.ok) return added;
  const { role, member } = found.value;
  if (role === "standby") return { ok: true, value: [...removals(current, [found.value]), ...added.value] };
  return { ok: true, value: [...added.value, joinStep(current, [card.member?.id ?? 0], [member.id])] };
}

/** Removes members now. Their keys sign nothing any more, and their ids are never used again. */
export function stepsToRemove(current: Configuration, kind: Kind, ...names: readonly string[]): Checked<Step[]> {
  const members: Found[] = [];
  for (const name of new Set(names)) {
    const found = findMember(current, kind, name);
    if (!found.ok) return found;
    members.push(found.value);
  }
  return { ok: true, value: removals(current, members) };
}

type Found = { readonly role: string; readonly member: Node };

function removals({ joining }: Configuration, members: readonly Found[]): Step[] {
  const steps = members.map(({ role, member }): Step => ({ $case: "remove", value: { role, id: member.id } }));
  const isNode = ({ role }: Found) => role === "standby" || role === "validator";
  const gone = new Set(members.filter(isNode).map(({ member }) => member.id));
  if (joining === undefined || ![...joining.join, ...joining.leave].some((id) => gone.has(id))) return steps;
  const join = joining.join.filter((id) => !gone.has(id));
  // Nobody replaces a node any more: it stays.
  const leave = join.length === 0 ? [] : joining.leave.filter((id) => !gone.has(id));
  return [{ $case: "join", value: { join, leave, ready: [] } }, ...steps];
}

/** Standbys become validators, as soon as they have the log. */
export function stepsToPromote(current: Configuration, names: readonly string[]): Checked<Step[]> {
  const ids: number[] = [];
  for (const name of names) {
    const found = findMember(current, "node", name);
    if (!found.ok) return found;
    if (found.value.role === "validator") return refuse(`${name} is a validator already`);
    ids.push(found.value.member.id);
  }
  return { ok: true, value: [joinStep(current, ids, [])] };
}

/** A new `join` replaces a pending one, so it repeats the nodes of that. */
function joinStep({ joining }: Configuration, join: readonly number[], leave: readonly number[]): Step {
  const all = (before: readonly number[] = [], more: readonly number[]) =>
    [...new Set([...before, ...more])].sort((a, b) => a - b);
  return { $case: "join", value: { join: all(joining?.join, join), leave: all(joining?.leave, leave), ready: [] } };
}

export function stepsToUpdate(current: Configuration, name: string, addresses: Partial<Addresses>): Checked<Step[]> {
  const found = findMember(current, "node", name);
  if (!found.ok) return found;
  const { role, member } = found.value;
  return { ok: true, value: [putStep(role, { ...member, ...addresses })] };
}

/**
 * Puts addresses into the configuration for validators of the genesis, which has none: new members find the others there.
 * `known` has them by id.
 */
export function stepsForAddresses(current: Configuration, known: ReadonlyMap<number, Addresses>): Step[] {
  return current.validators.flatMap((member) => {
    const addresses = known.get(member.id);
    if (addresses === undefined || member.peers !== "" || addresses.peers === "") return [];
    return [putStep("validator", { ...member, ...addresses })];
  });
}

function putStep(role: string, member: Node): Step {
  return { $case: "put", value: { role, member, possession: noBytes, consent: noBytes } };
}

/** What the steps lead to once enough members have approved them, or why the cluster or its tools would refuse them. */
export function checkSteps(
  checks: ChangeChecks,
  current: Configuration,
  steps: readonly Step[],
): Checked<Configuration> {
  const [signer, ...others] = approversOf(current).slice(0, thresholdOf(current));
  const change = changeOf(current, steps);
  const input = approvalInput(checks.cluster, change);
  const approvals = others.map(({ id }) => ({ node: id, signature: new Uint8Array(64) }));
  const approved: ChangeChecks = {
    ...checks,
    verify: (signature, message, key) => sameBytes(message, input) || checks.verify(signature, message, key),
  };
  const payload = encodeChange({ ...change, approvals });
  const command = { client: changerIdOf(signer?.id ?? 0), payload };
  const next = nextConfiguration(approved, current, command, (current.index + 1) as LogIndex);
  const taken = next.ok ? whyNameIsTaken(namedMembersOf(current), namedMembersOf(next.value)) : undefined;
  return taken === undefined ? next : refuse(taken);
}

/** The change with these steps, without approvals. */
export function changeOf({ index }: Configuration, steps: readonly Step[]): Change {
  return { base: index, steps: steps.map((step) => ({ step })), approvals: [] };
}

function refuse(reason: string): Checked<never> {
  return { ok: false, reason };
}
