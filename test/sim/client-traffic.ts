/** All clients of a run: their connections and the schedule of their commands. */
import { helloIdOf } from "../../wire/answer-tree.ts";
import type { Body, ClientId, NodeId } from "../../wire/types.ts";
import { type Client, createClient } from "./client.ts";
import { clientName } from "./cluster.ts";
import type { SimCrypto } from "./crypto.ts";
import type { Membership } from "./membership.ts";
import type { Options } from "./options.ts";
import type { Random } from "./random.ts";
import type { Schedule } from "./schedule.ts";
import { closeConnection, type SimNode } from "./sim-node.ts";
import { createWorkload } from "./workload.ts";
import type { Operation } from "./world.ts";

type Around = {
  readonly crypto: SimCrypto;
  readonly membership: Membership;
  readonly options: Options;
  readonly nodes: readonly SimNode[];
  readonly schedule: Schedule;
  readonly choose: Random;
  /** Clients whose keys an adversary holds; they send nothing by themselves. */
  readonly held: ReadonlySet<ClientId>;
  readonly event: () => number;
  readonly healed: () => boolean;
  readonly arrive: (node: SimNode, client: ClientId, frame: Uint8Array) => void;
};

export type ClientTraffic = {
  readonly signedPayloads: ReadonlySet<string>;
  readonly operations: readonly Operation[];
  /** Schedules the clients' commands during the faults, and their repeats. */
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
  /** Requests without an answer. */
  readonly waiting: () => number;
  readonly tally: ClientTally;
};

export type ClientTally = {
  /** How often a client asked all nodes again, and how often a node closed its connection. */
  again: number;
  closed: number;
  /** Batches with a forged command in them. */
  badBatches: number;
  /** Commands that were sent all at once. */
  burst: number;
};

/** Interval at which a client without an answer asks all nodes again. */
const retryMs = 700;
/** A closed connection is reopened after this time. */
const reconnectMs = 50;

type State = Around & {
  readonly clients: readonly Client[];
  readonly signedPayloads: Set<string>;
  readonly operations: Operation[];
  readonly nextText: () => string;
  readonly tally: ClientTally;
};

export function createClients(around: Around): ClientTraffic {
  const { crypto, membership, held, choose } = around;
  const clients = membership
    .newest()
    .configuration.clients.map(({ id }) => id as ClientId)
    .filter((id) => !held.has(id))
    .map((id) => createClient(id, clientName(id), crypto, membership));
  const traffic: State = {
    ...around,
    clients,
    signedPayloads: new Set(),
    operations: [],
    nextText: createWorkload(choose),
    tally: { again: 0, closed: 0, badBatches: 0, burst: 0 },
  };
  const { signedPayloads, operations, tally } = traffic;
  return {
    signedPayloads,
    operations,
    plan: () => plan(traffic),
    greet: (node) => {
      for (const client of clients) greet(traffic, client, node);
    },
    answer: (from, connection, frame) => answer(traffic, from, connection, frame),
    close: (node, connection) => close(traffic, node, connection),
    put: (client, to, frame) => {
      for (const node of around.nodes) if (node.id === to) toNode(traffic, client, node, frame);
    },
    noteSigned: (body) => {
      if (body.$case === "command") signedPayloads.add(Buffer.from(body.value.payload).toString("latin1"));
    },
    sendOne: () => {
      const operation = send(traffic);
      if (operation === undefined) throw new Error("there is no honest client");
      return operation;
    },
    waiting: () => clients.reduce((sum, client) => sum + client.waiting(), 0),
    tally,
  };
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
  for (const client of traffic.clients) schedule.after(retryMs, () => again(traffic, client));
}

/** A client sends a new command to a node. */
function send(traffic: State): Operation | undefined {
  const { clients, options, choose, tally } = traffic;
  if (clients.length === 0) return undefined;
  const client = choose.pick(clients);
  const payload = traffic.nextText();
  traffic.signedPayloads.add(payload);
  const isBad = choose.chance(options.badBatch);
  if (isBad) tally.badBatches++;
  const frame = client.command(payload, traffic.event(), isBad);
  const operation = client.operations.at(-1);
  if (operation !== undefined) traffic.operations.push(operation);
  toNode(traffic, client.id, choose.pick(traffic.nodes), frame);
  return operation;
}

/** A client asks all nodes for the answers that it lacks, now and after each interval. */
function again(traffic: State, client: Client): void {
  const { nodes, schedule, tally } = traffic;
  if (client.waiting() > 0) tally.again++;
  for (const frame of client.again()) for (const node of nodes) toNode(traffic, client.id, node, frame);
  if (client.waiting() > 0) for (const node of nodes) greet(traffic, client, node);
  schedule.after(retryMs, () => again(traffic, client));
}

function greet(traffic: State, client: Client, node: SimNode): void {
  toNode(traffic, client.id, node, client.hello(node.id));
  // One client in three stands for a released one, which reads no paths.
  if (client.id % 3 !== 2) toNode(traffic, client.id, node, client.hello(helloIdOf("paths", node.id)));
}

function toNode(traffic: State, client: ClientId, node: SimNode, frame: Uint8Array): void {
  travel(traffic, () => {
    if (node.actors !== undefined) traffic.arrive(node, client, frame);
  });
}

function answer(traffic: State, from: SimNode, connection: number, frame: Uint8Array): void {
  travel(traffic, () => clientAt(traffic, connection)?.take(from.id, frame, traffic.event()));
}

/** Runs `arrive` when a frame between a client and a node arrives, unless the frame is lost. */
function travel({ healed, choose, options, schedule }: State, arrive: () => void): void {
  if (!healed() && choose.chance(options.clientLoss)) return;
  schedule.after(0.1 + choose.next() * 3, arrive);
}

function close(traffic: State, node: SimNode, connection: number): void {
  const client = clientAt(traffic, connection);
  if (client === undefined) return;
  traffic.tally.closed++;
  traffic.schedule.after(0, () => closeConnection(node, connection));
  traffic.schedule.after(reconnectMs, () => greet(traffic, client, node));
}

/** A client's connections have its number. */
function clientAt({ clients }: State, connection: number): Client | undefined {
  return clients.find(({ id }) => id === connection);
}
