/**
 * The cluster of a scenario: the simulator's nodes, whose clocks, disks and network move only when the script says so. All that goes
 * on inside a node happens at once, in order. Every invariant of the simulator that bears liars is checked at each step.
 */

import { hash } from "node:crypto";
import { type Members, membersOf } from "../../../actors/receiver/members.ts";
import { newestRules } from "../../../hopper/ir/rules.ts";
import { sha256 } from "../../../pools/sha256.ts";
import { inForceAtFirst } from "../../../wire/configuration.ts";
import { encodeSigned } from "../../../wire/envelope.ts";
import { clusterIdOf } from "../../../wire/genesis.ts";
import { seal } from "../../../wire/signature-input.ts";
import type { Body, Genesis, NodeId } from "../../../wire/types.ts";
import { rightClocks } from "../../sim/clocks.ts";
import { type SimCrypto, seedFor } from "../../sim/crypto.ts";
import type { Disk } from "../../sim/disk.ts";
import { stateMachineSafety } from "../../sim/invariants/answers.ts";
import { certificateSound } from "../../sim/invariants/certificates.ts";
import { durableBeforeSent } from "../../sim/invariants/durability.ts";
import { agreementOnCommit, createChainBook, hashChain } from "../../sim/invariants/log.ts";
import { electionSafety, oneChainPerTermAck, oneVotePerTerm } from "../../sim/invariants/votes.ts";
import { createMembership } from "../../sim/membership.ts";
import { calm } from "../../sim/options.ts";
import { beginStop, boot, crash, createNode, deliverFrame, postNow, type SimNode } from "../../sim/sim-node.ts";
import type { Invariant } from "../../sim/world.ts";
import { type Client, clientId, clientPublicKey, createClient } from "./client.ts";
import { createNarrator } from "./narrator.ts";
import { createNetwork, type InFlight, type Network } from "./network.ts";
import { bodyOf, putInFlight, type State, surroundingsOf } from "./surroundings.ts";
import { createWords, type Words } from "./words.ts";

export type Cluster = {
  readonly nodes: readonly SimNode[];
  readonly words: Words;
  readonly network: Network;
  /** Commands that each node has applied in this life. */
  readonly applied: ReadonlyMap<NodeId, readonly string[]>;
  readonly command: Client["command"];
  /** The client sends one command to a node. */
  readonly propose: (node: SimNode, payload: string) => void;
  /** The client greets a node, which from now on sends it its answers. */
  readonly greet: (node: SimNode) => void;
  readonly deliver: (messages: readonly InFlight[]) => void;
  /** Puts a message into flight that the node's key signs, whatever the node thinks of it. */
  readonly forge: (from: NodeId, to: readonly NodeId[], body: Body) => void;
  readonly tick: (node: SimNode) => void;
  /** From now on each write of this node waits for `sync`. */
  readonly holdDisk: (node: SimNode) => void;
  readonly sync: (node: SimNode) => void;
  readonly freeDisk: (node: SimNode) => void;
  readonly crash: (node: SimNode) => void;
  readonly restart: (node: SimNode) => void;
  /** From now on, messages of this kind are sent and lost without a line. */
  readonly hide: (shortName: string) => void;
  /** The node handles an orderly stop, and its process ends. */
  readonly stop: (node: SimNode) => void;
  /** The connection from a peer to a node closes. */
  readonly disconnect: (peer: SimNode, node: SimNode) => void;
  /** Restarts the node from a store without the proof of its term. */
  readonly loseProof: (node: SimNode) => void;
};

/** A cluster that has just been started; `tell` is given each thing that happens, as one line. */
export function createCluster(crypto: SimCrypto, count: number, tell: (line: string) => void): Cluster {
  const state = createState(crypto, count, tell);
  const { world, words, network, applied, client, heldDisks } = state;
  const { nodes } = world;
  for (const node of nodes) start(state, node);
  return {
    nodes,
    words,
    network,
    applied,
    command: client.command,
    propose: (node, payload) => {
      if (node.actors === undefined) throw new Error(`n${node.id} is down`);
      deliverFrame(node, "client", clientId, client.command(payload));
      settle(state);
    },
    greet: (node) => {
      deliverFrame(node, "client", clientId, client.hello(node.id));
      settle(state);
    },
    deliver: (messages) => {
      for (const message of messages) deliver(state, message);
    },
    forge: (from, to, body) => forge(state, from, to, body),
    tick: (node) => {
      state.clocks.get(node.id)?.();
      settle(state);
    },
    holdDisk: ({ id }) => heldDisks.add(id),
    sync: (node) => sync(state, node),
    freeDisk: (node) => {
      heldDisks.delete(node.id);
      if (state.disks.has(node.id)) sync(state, node);
    },
    crash: (node) => end(state, node),
    restart: (node) => start(state, node),
    hide: (shortName) => state.narrator.hidden.add(shortName),
    stop: (node) => {
      beginStop(node);
      settle(state);
      end(state, node);
    },
    disconnect: (peer, node) => {
      postNow(node, { to: "consensus", mail: { kind: "disconnected", node: peer.id } });
      settle(state);
    },
    loseProof: (node) => loseProof(state, node),
  };
}

function createState(crypto: SimCrypto, count: number, tell: (line: string) => void): State {
  const members = scenarioMembers(crypto, count);
  const words = createWords(members.cluster);
  const network = createNetwork();
  const narrator = createNarrator(words, network, tell);
  const client = createClient(crypto, members.cluster);
  const nodes = [...members.validators.keys()].map((id): SimNode => {
    const node = createNode(id, members);
    return { ...node, disk: toldOf(node.disk, (writes) => narrator.written(id, writes)) };
  });
  const { signedPayloads } = client;
  return {
    world: {
      members,
      options: calm,
      clocks: rightClocks(() => 0),
      membership: createMembership(members),
      crypto,
      nodes,
      liars: new Set(),
      signedPayloads,
      operations: [],
    },
    invariants: createInvariants(),
    words,
    network,
    narrator,
    client,
    applied: new Map(),
    ready: [],
    clocks: new Map(),
    withoutProof: new Set(),
    heldDisks: new Set(),
    disks: new Map(),
  };
}

function scenarioMembers(crypto: SimCrypto, count: number): Members {
  const genesis: Genesis = {
    name: "scenario",
    validators: Array.from({ length: count }, (_, id) => ({
      id,
      name: `node ${id}`,
      publicKey: crypto.publicKeyOf(nodeSeed(id)),
    })),
    clients: [{ id: clientId, name: "client", publicKey: clientPublicKey(crypto) }],
    admins: [],
    rules: newestRules,
  };
  const cluster = clusterIdOf((bytes) => hash("sha256", bytes, "buffer"), genesis);
  const checks = { cluster, verify: crypto.engine.verify, flawOfKey: () => undefined };
  return membersOf(sha256, checks, inForceAtFirst(genesis, cluster));
}

function nodeSeed(id: number): Uint8Array {
  return seedFor(`scenario node ${id}`);
}

function createInvariants(): readonly Invariant[] {
  const chains = createChainBook();
  return [
    agreementOnCommit(),
    oneVotePerTerm(),
    hashChain(chains),
    oneChainPerTermAck(chains),
    durableBeforeSent(),
    electionSafety(),
    certificateSound(),
    stateMachineSafety(),
  ];
}

/** Lets happen what waits for neither clock nor disk nor network. */
function settle({ ready, narrator }: State): void {
  for (let next = ready.shift(); next !== undefined; next = ready.shift()) next();
  narrator.flush();
}

function start(state: State, node: SimNode): void {
  state.applied.set(node.id, []);
  boot(node, surroundingsOf(state, node.id), nodeSeed(node.id));
  state.narrator.stepped(node);
  settle(state);
}

function end(state: State, node: SimNode): void {
  crash(node);
  state.disks.delete(node.id);
  state.narrator.stepped(node);
}

function loseProof(state: State, node: SimNode): void {
  end(state, node);
  state.withoutProof.add(node.id);
  start(state, node);
  state.withoutProof.delete(node.id);
}

function sync(state: State, node: SimNode): void {
  const pending = state.disks.get(node.id);
  if (pending === undefined) throw new Error(`the disk of n${node.id} has nothing to write`);
  state.disks.delete(node.id);
  pending();
  settle(state);
}

function deliver(state: State, message: InFlight): void {
  const { from, to, kind, frame } = message;
  const node = state.world.nodes[to];
  if (node?.actors === undefined || !state.network.passes(message)) {
    state.narrator.lost(from, to, kind);
    return;
  }
  deliverFrame(node, "peer", from, frame.slice());
  settle(state);
}

function forge(state: State, from: NodeId, to: readonly NodeId[], body: Body): void {
  const { crypto, members } = state.world;
  const sign = (input: Uint8Array) => crypto.engine.sign(input, nodeSeed(from));
  const frame = seal(sha256, body.$case, encodeSigned(members.cluster, from, body), sign);
  const opened = bodyOf(state, frame);
  for (const node of to) {
    state.narrator.forged(from, node, frame, opened);
    putInFlight(state, from, node, frame, opened);
  }
  settle(state);
}

function toldOf(disk: Disk, tell: (writes: Parameters<Disk["write"]>[0]) => void): Disk {
  return {
    ...disk,
    write: (writes) => {
      tell(writes);
      disk.write(writes);
    },
  };
}
