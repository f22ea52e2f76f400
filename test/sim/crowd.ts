/**
 * A cluster without faults whose threads take virtual time, to measure how long a client waits while others flood. Clients use the real
 * client's code.
 */
import type { Members } from "../../actors/receiver/members.ts";
import { createIdentity, type Identity } from "../../client/core/identity.ts";
import { createMatching, type Matching, matchFrame } from "../../client/core/matching.ts";
import { addRequest, createPending, type Pending } from "../../client/core/pending.ts";
import { wireBounds } from "../../consensus/bounds.ts";
import type { ClientId, RequestId } from "../../wire/types.ts";
import { clientName, nodeName, simMembers } from "./cluster.ts";
import { idealCrypto, type SimCrypto, seedFor } from "./crypto.ts";
import { randomBy } from "./random.ts";
import { createSchedule, inOrder, type Pace, type Schedule } from "./schedule.ts";
import { boot, createNode, deliverFrame, type SimNode, type Surroundings } from "./sim-node.ts";

export type Crowd = {
  /** Virtual milliseconds. */
  readonly now: () => number;
  /** A client sends commands to a node, in one message or one for each. */
  readonly send: (client: number, node: number, payloads: readonly Uint8Array[], batched: boolean) => void;
  /** Commands of the client without an answer. */
  readonly open: (client: number) => number;
  /** Runs until the condition holds; throws if that takes more than `withinMs` of virtual time. */
  readonly until: (condition: () => boolean, withinMs: number) => void;
  readonly leader: () => number;
  /** The highest term of any node. */
  readonly term: () => number;
};

const nodeCount = 4;
/** Milliseconds from one member to another, and of a verifier's thread for one signature. */
const frameMs = 0.5;
const checkMs = 0.02;
/** The connection of client 0 to each node; peers' are numbered from 1. */
const firstConnection = 100;

const core: Surroundings["core"] = {
  heartbeatTicks: 10,
  electionTimeoutTicksMin: 100,
  electionTimeoutTicksMax: 200,
  candidateDelayTicks: 5,
  fairnessTimeoutTicks: 1500,
  windowBatches: 4,
  batchDelayTicks: 2,
  batchCommandsMax: 2000,
};

type Client = {
  readonly pending: Pending;
  readonly matching: Matching;
  readonly identity: Identity;
};

type State = {
  readonly crypto: SimCrypto;
  readonly members: Members;
  readonly schedule: Schedule;
  /** Delivers frames between members, in order for each pair. */
  readonly wires: Pace;
  readonly nodes: readonly SimNode[];
  readonly clients: readonly Client[];
};

/** `apply` says how many milliseconds a command takes the state machine. Returns once there is a leader. */
export function createCrowd(clientCount: number, apply: (payload: Uint8Array) => number, isSaturated = false): Crowd {
  const crypto = idealCrypto();
  const members = simMembers(crypto, nodeCount, clientCount);
  const schedule = createSchedule();
  const nodes = [...members.validators.keys()].map((id) => createNode(id, members));
  const clients = Array.from({ length: clientCount }, (_, id) => createClient(crypto, members, id as ClientId));
  const crowd: State = { crypto, members, schedule, wires: inOrder(schedule), nodes, clients };

  const around = surroundingsOf(crowd, apply, isSaturated);
  for (const node of nodes) boot(node, around, seedFor(nodeName(node.id)));
  clients.forEach(({ identity }, id) => {
    for (const node of nodes) fromClient(crowd, id, node.id, identity.hello(node.id));
  });
  until(crowd, () => leaderOf(crowd) >= 0, 10_000);

  return {
    now: schedule.now,
    send: (client, node, payloads, batched) => send(crowd, client, node, payloads, batched),
    open: (client) => clients[client]?.pending.requests.size ?? 0,
    until: (condition, withinMs) => until(crowd, condition, withinMs),
    leader: () => leaderOf(crowd),
    term: () => Math.max(...nodes.map(({ actors }) => actors?.consensus.core.term ?? 0)),
  };
}

function createClient({ engine }: SimCrypto, { cluster, validators, hash }: Members, id: ClientId): Client {
  const sign = (message: Uint8Array): Uint8Array => engine.sign(message, seedFor(clientName(id)));
  const pending = createPending({ requestsMax: Number.POSITIVE_INFINITY, bytesMax: Number.POSITIVE_INFINITY });
  const matching = createMatching({ cluster, client: id, validators, verify: engine.verify, hash }, pending);
  return { pending, matching, identity: createIdentity(cluster, id, hash, sign) };
}

function surroundingsOf(crowd: State, apply: (payload: Uint8Array) => number, isSaturated: boolean): Surroundings {
  const { crypto, members, schedule } = crowd;
  return {
    paceOf: () => inOrder(schedule),
    random: randomBy(() => 2 ** 31),
    crypto,
    members,
    tickMs: 10,
    core,
    chunkCommandsMax: 2000,
    load: {
      commandsWaitingMax: 20_000,
      checkpointEvery: 1_000_000,
      bounds: wireBounds,
      check: checkMs,
      apply,
      isSaturated,
    },
    remember: (durable) => durable,
    transmit: (from, to, frame) => toNode(crowd, `${from} to ${to}`, to, "peer", from + 1, frame.slice()),
    reply: (from, connection, frame) => {
      const copy = frame.slice();
      const client = crowd.clients[connection - firstConnection];
      crowd.wires(`${from} to ${connection}`, frameMs, () => client && matchFrame(client.matching, from, copy));
    },
    onSign: () => undefined,
    onStep: () => undefined,
    onApply: () => undefined,
    onNote: () => undefined,
    onForgotten: (_, what) => {
      throw new Error(what);
    },
  };
}

function toNode(
  { wires, nodes }: State,
  way: string,
  to: number,
  entrance: "peer" | "client",
  connection: number,
  frame: Uint8Array,
): void {
  wires(way, frameMs, () => deliverFrame(nodes[to] as SimNode, entrance, connection, frame));
}

function fromClient(crowd: State, client: number, node: number, frame: Uint8Array): void {
  toNode(crowd, `client ${client} to ${node}`, node, "client", firstConnection + client, frame);
}

function send(crowd: State, client: number, node: number, payloads: readonly Uint8Array[], batched: boolean): void {
  const sender = crowd.clients[client];
  if (sender === undefined) throw new Error(`there is no client ${client}`);
  const { pending, identity } = sender;
  const commands = payloads.map((payload) => {
    const request = (pending.lastRequest + 1) as RequestId;
    const command = identity.command(request, payload);
    addRequest(pending, request, command, crowd.schedule.now());
    return command;
  });
  for (const frame of batched ? [identity.batch(commands)] : commands) fromClient(crowd, client, node, frame);
}

function until({ schedule }: State, condition: () => boolean, withinMs: number): void {
  const deadline = schedule.now() + withinMs;
  while (!condition()) {
    if (schedule.now() > deadline) throw new Error(`not so within ${withinMs} virtual ms`);
    schedule.step();
  }
}

/** Its number, or -1. */
function leaderOf({ nodes }: State): number {
  return nodes.findIndex(({ actors }) => actors?.consensus.core.role.kind === "leader");
}
