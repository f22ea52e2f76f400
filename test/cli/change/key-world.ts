/** A cluster's state machine and members without a network. It changes by the decisions that the verbs and `recover` make. */
import { policyCommand, principalOfText } from "../../../cli/contract/policy-command.ts";
import { signCard } from "../../../cli/members/change/card.ts";
import { changeOf, checkSteps, freeId, stepsToAdd, stepsToRemove } from "../../../cli/members/change/steps.ts";
import { grantsToReclaim, stolenIn } from "../../../cli/members/reclaim.ts";
import { markReclaimed, reclaimedKeys } from "../../../cluster/ops/recover/reclaimed-keys.ts";
import { successorMembers } from "../../../cluster/ops/recover/successor-members.ts";
import { membersOf } from "../../../cluster/replica/changed-members.ts";
import { createNodeStateMachine, type NodeStateMachine } from "../../../cluster/replica/node-state-machine.ts";
import { newestRules } from "../../../hopper/ir/rules.ts";
import { textOfBytes } from "../../../hopper/run/codec/canonical.ts";
import { attempt } from "../../../hopper/run/machine.ts";
import { policyOf } from "../../../hopper/run/policies.ts";
import { setPolicy } from "../../../hopper/run/set-policy.ts";
import { type Data, principal } from "../../../hopper/run/value.ts";
import { checksFor } from "../../../pools/change-checks.ts";
import { generateKeyPair, type KeyPair } from "../../../pools/public-key.ts";
import { sha256 } from "../../../pools/sha256.ts";
import { type ListedMember, namedMembersOf } from "../../../sdk/named-members.ts";
import { keyPrincipal } from "../../../state-machine/change-members.ts";
import { encodeChange, type Step } from "../../../wire/change.ts";
import { changerIdOf, configurationOf } from "../../../wire/configuration.ts";
import type { Checked, Configuration, Digest, LogIndex } from "../../../wire/types.ts";

export type World = { machine: NodeStateMachine; index: number; readonly keys: Map<string, KeyPair> };
export type Backup = { readonly state: Uint8Array; readonly configuration: Configuration; readonly index: number };
export type Role = "client" | "admin";

const cluster = new Uint8Array(32) as Digest;
const admin = generateKeyPair();
const hashOf = ({ publicKey }: { publicKey: Uint8Array }) => textOfBytes(sha256(publicKey));
const signedBy = (key: KeyPair) => ({ signers: new Set([hashOf(key)]), now: 0, gasLimit: 1_000_000 });

/** The organisation `north`, with a validator of its name, and the client `shop`. */
export function foundWorld(): World {
  const keys = new Map(["north-client", "north-gateway", "shop"].map((name) => [name, generateKeyPair()]));
  const configuration = configurationOf({
    name: "trade",
    validators: [{ id: 0, name: "north", publicKey: generateKeyPair().publicKey }],
    clients: [...keys].map(([name, { publicKey }], id) => ({ id, name, publicKey })),
    admins: [{ id: 0, name: "root", publicKey: admin.publicKey }],
    threshold: 1,
    rules: newestRules,
  });
  return { machine: createNodeStateMachine(cluster, configuration), index: 1, keys };
}

export const membersIn = (world: World): readonly ListedMember[] => namedMembersOf(world.machine.configuration());

export function keyOf(world: World, name: string): KeyPair {
  const key = world.keys.get(name);
  if (key === undefined) throw new Error(`${name} has no key`);
  return key;
}

/** Returns the reclaim that the verb sends next, or undefined if the verb refuses the change. */
function change(world: World, steps: Checked<Step[]>): (() => void) | undefined {
  const before = world.machine.configuration();
  if (!steps.ok || !checkSteps(checksFor(cluster), before, steps.value).ok) return undefined;
  const sent = changeOf(before, steps.value);
  world.machine.apply(encodeChange(sent), changerIdOf(0), ++world.index);
  const after = world.machine.configuration();
  return () => {
    for (const holder of stolenIn(after, sent)) {
      const grants = grantsToReclaim(after, holder);
      for (const { who, policy } of grants.ok ? grants.value : []) sendPolicy(world, admin, who, policy);
    }
  };
}

export function add(world: World, role: Role, name: string): boolean {
  const configuration = world.machine.configuration();
  const key = generateKeyPair();
  const card = signCard(cluster, role, { id: freeId(configuration, role), name, peers: "", clients: "" }, key);
  const isAdded = change(world, stepsToAdd(configuration, [card], false)) !== undefined;
  if (isAdded) world.keys.set(name, key);
  return isAdded;
}

function placeOf(world: World, name: string) {
  const member = membersIn(world).find((one) => one.name === name && (one.role === "client" || one.role === "admin"));
  if (member === undefined) throw new Error(`${name} is no member`);
  return { role: member.role as Role, id: member.id };
}

export function remove(world: World, name: string): void {
  if (!change(world, stepsToRemove(world.machine.configuration(), placeOf(world, name).role, name)))
    throw new Error(`the removal of ${name} was refused`);
  world.keys.delete(name);
}

/** Returns the reclaim, so that a backup can come first. */
export function rotate(world: World, name: string, isStolen: boolean): () => void {
  const { role, id } = placeOf(world, name);
  const key = generateKeyPair();
  const card = signCard(
    cluster,
    role,
    { id, name, peers: "", clients: "" },
    key,
    isStolen ? undefined : keyOf(world, name),
  );
  const reclaim = change(world, { ok: true, value: [{ $case: "put", value: card }] });
  if (reclaim === undefined) throw new Error(`the rotation of ${name} was refused`);
  world.keys.set(name, key);
  return reclaim;
}

function sendPolicy(world: World, signer: KeyPair, who: Data, policy: Data): boolean {
  world.index++;
  const retired = new Set(world.machine.configuration().retired.map(hashOf));
  return setPolicy(world.machine.contracts.machine, who, policy, signedBy(signer), retired).failure === undefined;
}

/** As `juno contract policy`. Keys are written `key:HASH`. */
export function setPolicyOf(world: World, signer: KeyPair, who: string, policy: string): boolean {
  const command = policyCommand(membersIn(world), principalOfText(who), principalOfText(policy));
  return command.kind === "policy" && sendPolicy(world, signer, command.who, command.policy);
}

/** For a key, or for any one of several. */
export function signsFor(world: World, signer: KeyPair, keys: readonly string[]): boolean {
  const who: Data = [principal.atLeast, 1, { items: keys.map(principalOfText) }];
  let hasSigned = false;
  attempt(world.machine.contracts.machine, signedBy(signer), false, (execution) => {
    hasSigned = execution.hasSigned(who);
    return [0];
  });
  return hasSigned;
}

export function backUp({ machine, index }: World): Backup {
  return { state: machine.snapshot().slice(), configuration: machine.configuration(), index };
}

/** From the backup alone, with the newest `configuration.json`. */
export function recover(world: World, { state, configuration: inLog, index }: Backup): void {
  const machine = createNodeStateMachine(cluster, inLog, state);
  const { members, ...chosen } = successorMembers(world.machine.configuration(), index as LogIndex, { nodes: 1 });
  const { retired } = markReclaimed(
    { ...members, ...chosen },
    {
      inLog,
      policyOf: (key) => policyOf(machine.contracts.machine.own.policies, keyPrincipal(key)),
      mayLackCommands: true,
    },
  );
  const origin = { cluster, index: index as LogIndex, hash: cluster, root: cluster, rules: inLog.rules, retired };
  const successor = configurationOf({ ...members, name: "trade", origin });
  machine.changeMembers(membersOf(successor), reclaimedKeys(successor));
  world.machine = createNodeStateMachine(cluster, successor, machine.snapshot().slice());
  world.index = index;
}
