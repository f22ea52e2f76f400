/** Who is in a simulated cluster: ids, keys and the genesis that lists them. */

import { type Members, membersOf } from "../../actors/receiver/members.ts";
import { createNodeStateMachine, type NodeStateMachine } from "../../cluster/replica/node-state-machine.ts";
import { newestRules } from "../../hopper/ir/rules.ts";
import { clusterRole } from "../../hopper/run/consortium.ts";
import { sha256 } from "../../pools/sha256.ts";
import { inForceAtFirst } from "../../wire/configuration.ts";
import { clusterIdOf } from "../../wire/genesis.ts";
import type { Configuration, Digest, Genesis } from "../../wire/types.ts";
import { type SimCrypto, seedFor } from "./crypto.ts";

export function nodeName(id: number): string {
  return `node ${id}`;
}

export function adminName(id: number): string {
  return `admin ${id}`;
}

/** Of a cluster whose members change; two of them approve each change. */
const admins = [0, 1, 2];

export function clientName(id: number): string {
  return `client ${id}`;
}

const knownMembers = new WeakMap<SimCrypto, Map<string, Members>>();

/** The members of a cluster of this size; their keys follow from their names. */
export function simMembers(crypto: SimCrypto, nodes: number, clients: number, changes = false): Members {
  const known = knownMembers.get(crypto) ?? new Map<string, Members>();
  knownMembers.set(crypto, known);
  const size = `${nodes} ${clients} ${changes}`;
  const members = known.get(size) ?? createMembers(crypto, nodes, clients, changes);
  known.set(size, members);
  return members;
}

export function simGenesis(crypto: SimCrypto, nodes: number, clients: number, changes: boolean): Genesis {
  const member = (id: number, name: string) => ({ id, name, publicKey: crypto.publicKeyOf(seedFor(name)) });
  return {
    name: "simulated",
    validators: Array.from({ length: nodes }, (_, id) => member(id, nodeName(id))),
    clients: Array.from({ length: clients }, (_, id) => member(id, clientName(id))),
    admins: changes ? admins.map((id) => member(id, adminName(id))) : [],
    rules: newestRules,
  };
}

function createMembers(crypto: SimCrypto, nodes: number, clients: number, changes: boolean): Members {
  const genesis = simGenesis(crypto, nodes, clients, changes);
  const cluster = clusterIdOf(sha256, genesis);
  const checks = { cluster, verify: crypto.engine.verify, flawOfKey: () => undefined };
  return membersOf(sha256, checks, inForceAtFirst(genesis, cluster));
}

/** A node's state machine. A genesis that names its rules begins with the demo off, and the simulated clients send the demo's commands. */
export function simStateMachine(cluster: Digest, configuration: Configuration, state?: Uint8Array): NodeStateMachine {
  const created = createNodeStateMachine(cluster, configuration, state);
  const { policies } = created.contracts.machine.own;
  const demoPolicy = policies.row(clusterRole(sha256, "demo"));
  if (demoPolicy !== undefined) policies.remove(demoPolicy);
  return created;
}
