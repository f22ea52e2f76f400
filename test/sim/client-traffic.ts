/** All clients of a run: their connections and the schedule of their commands. */
import { scaledLimits } from "../../client/client.ts";
import type { Agreement } from "../../client/core/matching.ts";
import type { Limits } from "../../client/core/state.ts";
import { commandWriter } from "../../wire/command-writer.ts";
import { beginsWith, signedPrefix } from "../../wire/signed-prefix.ts";
import type { Body, ClientId, NodeId } from "../../wire/types.ts";
import { type Client, connect, createClient, disconnect, receive, restart, sendWishes, type Wish } from "./client.ts";
import { clientName } from "./cluster.ts";
import { type SimCrypto, seedFor } from "./crypto.ts";
import type { Membership } from "./membership.ts";
import type { NodeLinks } from "./node-links.ts";
import { isFlood, type Options } from "./options.ts";
import type { Random } from "./random.ts";
import { inOrder, type Pace, type Schedule } from "./schedule.ts";
import type { SimNode } from "./sim-node.ts";
import { createWorkload } from "./workload.ts";
import { key, type Operation } from "./world.ts";

type Around = {
  readonly crypto: SimCrypto;
  readonly membership: Membership;
  readonly options: Options;
  readonly nodes: readonly SimNode[];
  readonly schedule: Schedule;
  readonly links: NodeLinks;
  readonly choose: Random;
  /** Clients whose keys an adversary holds; they send nothing by themselves. */
  readonly held: ReadonlySet<ClientId>;
  readonly event: () => number;
  readonly healed: () => boolean;
  readonly arrive: (node: SimNode, client: ClientId, frame: Uint8Array) => void;
  /** The node learns of the end of a connection, after all frames that have arrived on it. */
  readonly end: (node: SimNode, client: ClientId) => void;
};

export type ClientTraffic = {
  readonly signedPayloads: ReadonlySet<string>;
  readonly operations: readonly Operation[];
  /** Schedules the clients' commands and restarts during the faults. */
  readonly plan: () => void;
  readonly greet: (node: SimNode) => void;
  /** A node's answer leaves for a client. */
  readonly answer: (from: SimNode, connection: number, frame: Uint8Array) => void;
  readonly close: (node: SimNode, connection: number) => void;
  /** Sends bytes to a node's entrance for clients. */
  readonly put: (client: ClientId, to: NodeId, frame: Uint8Array) => void;
  /** An adversary's client has signed something. */
  readonly noteSigned: (body: Body) => void;
  /** Sends one more command, and tells when it was answered. */
  readonly sendOne: () => Operation;
  readonly processes: () => readonly Client[];
  /** Commands without an end. */
  readonly waiting: () => number;
  readonly tally: ClientTally;
};

export type ClientTally = {
  /** Frames that clients sent after a silence, and how often a node closed its connection. */
  again: number;
  closed: number;
  /** Batches with a forged command in them. */
  badBatches: number;
  /** Commands that were sent all at once. */
  burst: number;
  restarts: number;
  /** Commands that ended as too old to tell. */
  tooOld: number;
};

/** Shorter than the library's, since runs take only seconds. */
const limits: Limits = {
  ...{ requestsMax: 8192, bytesMax: 2 ** 23, chunkRequestsMax: 1000, chunkBytesMax: 2 ** 20 },
  ...{ minMs: 700, maxMs: 700, lateMs: 250 },
};
/** By then all nodes have started, and have a leader. */
const floodFromMs = 700;
/** A closed connection is reopened after this time. */
const reconnectMs = 50;
/** The first process of a client has the client's number for its connections; each further one this much more. */
const connectionsApart = 100;
/** The longest time until a record is durable: long enough for a command that left too early to take effect. */
const recordMsMax = 100;

type State = Around & {
  /** By connection. */
  readonly clients: Map<number, Client>;
  readonly signedPayloads: Set<string>;
  readonly operations: Operation[];
  readonly wires: Pace;
  /** With `Options.streams`: the open connections, each with the life of the node that accepted it. */
  readonly streams: Map<string, { readonly life: number }>;
  readonly nextText: () => string;
  readonly tally: ClientTally;
};

export function createClients(around: Around): ClientTraffic {
  const { membership, held, choose, options } = around;
  const traffic: State = {
    ...around,
    clients: new Map(),
    signedPayloads: new Set(),
    operations: [],
    nextText: createWorkload(choose, options.readsTime),
    wires: inOrder(around.schedule),
    streams: new Map(),
    tally: { again: 0, closed: 0, badBatches: 0, burst: 0, restarts: 0, tooOld: 0 },
  };
  const { clients, signedPayloads, operations, tally } = traffic;
  for (const { id } of membership.newest().configuration.clients) {
    if (held.has(id as ClientId)) continue;
    for (let process = 0; process < options.processes; process++)
      addClient(traffic, id as ClientId, id + process * connectionsApart);
  }
  return {
    signedPayloads,
    operations,
    plan: () => plan(traffic),
    greet: (node) => {
      for (const [connection, client] of clients) reconnect(traffic, connection, client, node);
    },
    answer: (from, connection, frame) => answer(traffic, from, connection, frame),
    close: (node, connection) => close(traffic, node, connection),
    put: (client, to, frame) => toNode(traffic, client, to, frame),
    noteSigned: (body) => {
      if (body.$case === "command") signedPayloads.add(Buffer.from(body.value.payload).toString("latin1"));
    },
    sendOne: () => {
      const operation = send(traffic);
      if (operation === undefined) throw new Error("there is no honest client");
      return operation;
    },
    processes: () => [...clients.values()],
    waiting: () => clients.values().reduce((sum, client) => sum + client.open.size, 0),
    tally,
  };
}

function addClient(traffic: State, id: ClientId, connection: number): void {
  const { crypto, membership, nodes, schedule, options, choose, tally } = traffic;
  const client = createClient({
    ...{ id, crypto, schedule },
    limits: isFlood(options) ? scaledLimits() : limits,
    members: membership.newest(),
    nodes: [...new Set(nodes.map((node) => node.id))],
    readsPaths: id % 3 !== 2,
    followsMembers: options.changeEveryMs > 0,
    recordMs: options.clientRestartEveryMs > 0 ? () => choose.next() * recordMsMax : undefined,
    signers:
      options.signMsMax > 0
        ? { commandsMin: 2, draftsMax: 3, signMs: () => choose.next() * options.signMsMax }
        : undefined,
    transmit: (chosen, frame, isNew) => {
      if (client.core.retry.silentRounds > 0) tally.again++;
      const to = isNew && choose.chance(options.detour) ? choose.pick(nodes).id : chosen;
      const isBad =
        isNew && beginsWith(frame, signedPrefix("command", client.members.cluster)) && choose.chance(options.badBatch);
      toNode(traffic, connection, to, isBad ? badBatchOf(traffic, client, frame) : frame);
    },
  });
  traffic.clients.set(connection, client);
}

/** C05: a batch with the command, and a forged one under its number. */
function badBatchOf({ crypto, tally }: State, { id, members, identity }: Client, command: Uint8Array): Uint8Array {
  tally.badBatches++;
  const { request, payload } = identity.read(command);
  const seed = seedFor(`${clientName(id)}, a stranger`);
  const forge = commandWriter(members.cluster, id, (message) => crypto.engine.sign(message, seed));
  return identity.batch([forge(request, Buffer.from([...payload, 32])), command]);
}

function plan(traffic: State): void {
  const { options, schedule, choose, tally } = traffic;
  for (let i = 0; i < options.commands; i++) schedule.after(choose.next() * options.faultMs, () => send(traffic));
  if (options.burst > 0) {
    schedule.after(options.faultMs / 2, () => {
      tally.burst += options.burst;
      for (let i = 0; i < options.burst; i++) send(traffic);
    });
  }
  const clients = [...traffic.clients.values()];
  const [steady] = clients;
  if (steady === undefined) return;
  for (let ms = options.steadyEveryMs; ms > 0 && ms < options.faultMs; ms += options.steadyEveryMs)
    schedule.after(ms, () => sendJob(traffic, steady, 1));
  for (let i = 0; i < options.batches; i++) {
    const [client, ms] = [choose.pick(clients), choose.next() * options.faultMs];
    for (const part of [0.94, 0.97, 1]) schedule.after(part * ms, () => sendJob(traffic, client, choose.between(2, 6)));
  }
  if (options.clientRestartEveryMs > 0) planRestart(traffic);
  for (const client of clients)
    for (let i = 0; i < options.floodOpen; i++) schedule.after(floodFromMs, () => flood(traffic, client));
}

/** Sends one command after the other until the faults end. */
function flood(traffic: State, client: Client): void {
  if (traffic.healed()) return;
  const wish = nextWish(traffic, client);
  const onEnd = (agreement: Agreement): void => {
    wish.onEnd(agreement);
    traffic.schedule.after(0, () => flood(traffic, client));
  };
  sendWishes(client, [{ ...wish, onEnd }], false);
}

function planRestart(traffic: State): void {
  const { options, schedule, choose, clients, nodes, healed, tally } = traffic;
  schedule.after(options.clientRestartEveryMs * (0.2 + 1.6 * choose.next()), () => {
    if (healed()) return;
    const [connection, client] = choose.pick([...clients]);
    tally.restarts++;
    restart(client);
    for (const node of nodes) reconnect(traffic, connection, client, node);
    planRestart(traffic);
  });
}

/** A client sends a new command. */
function send(traffic: State): Operation | undefined {
  const { clients, choose, operations } = traffic;
  if (clients.size === 0) return undefined;
  sendJob(traffic, choose.pick([...clients.values()]), 1);
  return operations.at(-1);
}

function sendJob(traffic: State, client: Client, count: number): void {
  sendWishes(
    client,
    Array.from({ length: count }, () => nextWish(traffic, client)),
    count > 1,
  );
}

function nextWish(traffic: State, client: Client): Wish {
  const { tally } = traffic;
  const payload = traffic.nextText().padEnd(traffic.options.commandBytes);
  traffic.signedPayloads.add(payload);
  const operation: Operation = { client: client.id, payload, sentAt: traffic.event(), ...unanswered };
  traffic.operations.push(operation);
  const onEnd = ({ request, index, outcome, refusal }: Agreement): void => {
    if (refusal === "old") tally.tooOld++;
    if (refusal === undefined) Object.assign(operation, { request, answeredAt: traffic.event(), index, outcome });
    else operation.refusal = refusal;
  };
  return { payload: Buffer.from(payload, "latin1"), onEnd };
}

const unanswered = {
  request: undefined,
  answeredAt: undefined,
  index: undefined,
  outcome: undefined,
  refusal: undefined,
};

/** Both copies of a twin get the frame. */
function toNode(traffic: State, connection: number, to: NodeId, frame: Uint8Array): void {
  for (const node of traffic.nodes) {
    if (node.id !== to) continue;
    const arrive = (): void => node.actors && traffic.arrive(node, connection as ClientId, frame);
    if (traffic.options.streams && traffic.clients.has(connection)) stream(traffic, connection, node, frame, arrive);
    else traffic.links.withClient(node.slot, "down", connection, frame.length, () => travel(traffic, arrive));
  }
}

/** As over TCP, a frame arrives only if all earlier ones of its connection have. */
function stream(traffic: State, connection: number, node: SimNode, frame: Uint8Array, arrive: () => void): void {
  const { streams, links, wires, choose, options, healed } = traffic;
  const name = key(node.id, node.copy, connection);
  const open = streams.get(name);
  const end = (): void => {
    if (open?.life !== node.life || streams.get(name) !== open) return;
    if (healed() || !choose.chance(options.clientLoss / 4)) arrive();
    else close(traffic, node, connection);
  };
  links.withClient(node.slot, "down", connection, frame.length, () => wires(name, 0.1 + choose.next() * 3, end));
}

function reconnect({ streams }: State, connection: number, client: Client, node: SimNode): void {
  if (node.actors === undefined) return;
  streams.set(key(node.id, node.copy, connection), { life: node.life });
  connect(client, node.id);
}

function answer(traffic: State, from: SimNode, connection: number, frame: Uint8Array): void {
  const client = traffic.clients.get(connection);
  if (client === undefined) return;
  const leave = (): void => travel(traffic, () => receive(client, from.id, frame));
  traffic.links.withClient(from.slot, "up", connection, frame.length, leave);
}

/** Runs `arrive` when a frame between a client and a node arrives, unless the frame is lost. */
function travel({ healed, choose, options, schedule }: State, arrive: () => void): void {
  if (!healed() && choose.chance(options.clientLoss)) return;
  schedule.after(0.1 + choose.next() * 3, arrive);
}

function close(traffic: State, node: SimNode, connection: number): void {
  const { clients, tally, schedule, streams } = traffic;
  const client = clients.get(connection);
  if (client === undefined) return;
  tally.closed++;
  streams.delete(key(node.id, node.copy, connection));
  schedule.after(0, () => {
    traffic.end(node, connection as ClientId);
    disconnect(client, node.id);
  });
  schedule.after(reconnectMs, () => reconnect(traffic, connection, client, node));
}
