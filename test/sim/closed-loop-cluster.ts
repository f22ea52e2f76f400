/**
 * A cluster with default settings whose threads take virtual time, to measure how long clients wait: during floods, or under a faulty
 * leader. Clients use the real client's core.
 */

import type { Entrance } from "../../actors/receiver/admission.ts";
import type { Members } from "../../actors/receiver/members.ts";
import type { Bulk } from "../../actors/sender/bulk.ts";
import { scaledLimits } from "../../client/client.ts";
import { chooseVoting } from "../../cluster/node/choose-rounds.ts";
import { wireBounds } from "../../consensus/bounds.ts";
import { encodeSigned, open } from "../../wire/envelope.ts";
import { splitHints } from "../../wire/hints.ts";
import { batchBytesMax } from "../../wire/limits.ts";
import { seal } from "../../wire/signature-input.ts";
import type { Body, ClientId, NodeId } from "../../wire/types.ts";
import { seeded } from "../chaos/seeded.ts";
import type { PeerLair, PeerTricks } from "./adversary.ts";
import { type Client, connect, createClient, receive, sendWishes, type Wish } from "./client.ts";
import { rightClocks } from "./clocks.ts";
import { nodeName, simMembers } from "./cluster.ts";
import { idealCrypto, type SimCrypto, seedFor } from "./crypto.ts";
import { createDisk } from "./disk.ts";
import { type NarrowLink, narrowLink } from "./narrow-link.ts";
import { shutDown } from "./process-ends.ts";
import { addInput, costsMs, createThread, paceOn, sendOut, spend, type Thread } from "./processors.ts";
import { createSchedule, inOrder, type Pace, type Schedule } from "./schedule.ts";
import {
  boot,
  closeConnection,
  createNode,
  deliverFrame,
  greet,
  postNow,
  type SimNode,
  type Surroundings,
} from "./sim-node.ts";

type Falsify = (body: Body) => Body | undefined;

/** A frame between a faulty node and a peer or a client. */
export type Passage = {
  readonly direction: "in" | "out";
  readonly other: { readonly node: number } | { readonly client: number };
  readonly body: Body;
};

/** Returns how many milliseconds the faulty node holds a frame back; infinity drops it. */
export type Hold = (passage: Passage) => number;

export type ClosedLoopClusterOptions = {
  readonly nodes?: number;
  /** Each node draws its timeouts, the phase of its clock and its delays from its own stream of this seed. Default: 1. */
  readonly seed?: number;
  /** The rate of each node's link in each direction, for all peers and clients together. */
  readonly linkBitsPerSecond?: number;
  /** The rate of one direction of one node's link, where it differs. It is asked for each packet, so it may change. */
  readonly rateOf?: (node: number, direction: "up" | "down") => number | undefined;
  /** Between any two members. Default: 1. */
  readonly roundTripMs?: number;
  readonly timeoutScale?: number;
  readonly fairnessTimeoutMs?: number;
  /** Default: as in real nodes. */
  readonly votesThroughLeader?: boolean;
  /** All nodes share these, and pay for frames, signatures and syncs. Without them, only checking and applying commands takes time. */
  readonly processors?: { readonly count: number; readonly slowness: number };
  /** Each tick of this node comes so much too late, as on a busy thread. */
  readonly tickDelayMs?: (node: number) => number;
  /** Holds a node's frames back from its start, like `corrupt`. */
  readonly holds?: ReadonlyMap<number, Hold>;
  /** True while the link from one node to another loses all frames. */
  readonly isBroken?: (from: number, to: number) => boolean;
  /** Followers forget at once that commands were late: the baseline for the cost of hand-overs. */
  readonly isForgiving?: boolean;
  /** Leaders count on no work being done during a round: the baseline for consensus/pacing/round-work.ts. */
  readonly ignoresRounds?: boolean;
  readonly windowBatches?: number;
  /** Default: as in real nodes (consensus/parts.ts). */
  readonly savedBytesMin?: number;
};

export type ClosedLoopCluster = {
  /** Virtual milliseconds. */
  readonly now: () => number;
  /** A client sends commands, in one message or one for each: to this node, or to the one that it chooses. */
  readonly send: (
    client: number,
    node: number | undefined,
    payloads: readonly Uint8Array[],
    batched: boolean,
    onEnd?: (position: number, index: number) => void,
  ) => void;
  readonly clients: readonly Client[];
  readonly nodes: readonly SimNode[];
  readonly after: Schedule["after"];
  readonly corrupt: (node: number, hold: Hold) => void;
  /** From now on, an adversary runs these nodes, and sees all frames between nodes. */
  readonly surrender: (liars: readonly number[], start: (lair: PeerLair) => PeerTricks) => void;
  /** Stops a node in an orderly way. Its process ends a millisecond later. */
  readonly shutDown: (node: number) => void;
  /** Starts a node that is down, with its disk. */
  readonly start: (node: number) => void;
  /** The most terms that any node has seen end, by a planned hand-over and otherwise. */
  readonly ended: () => { planned: number; failed: number };
  /** Commands of the client without an answer. */
  readonly open: (client: number) => number;
  /** Runs until the condition holds; throws if that takes more than `withinMs` of virtual time. */
  readonly until: (condition: () => boolean, withinMs: number) => void;
  readonly leader: () => number;
  /** The validators that a client calls spare. */
  readonly spareOf: (client: number) => readonly number[];
  /** The node that a client sends its commands to. */
  readonly chosenBy: (client: number) => number | undefined;
  /** From now on, a node's answers reach clients as `change` returns them, if it returns any. */
  readonly falsify: (node: number, change: Falsify | undefined) => void;
  /** The highest term of any node. */
  readonly term: () => number;
  /** Frames that all nodes have received. */
  readonly frames: () => Readonly<Record<Entrance, number>>;
};

/** Milliseconds of a verifier's thread for one signature. */
const checkMs = 0.02;
/** The connection of client 0 to each node; peers' are numbered from 1. */
const firstConnection = 100;
/** Liars' further connections are numbered from here, above those of all clients. */
const asideConnections = 1_000_000;

const coreOf = ({
  timeoutScale = 1,
  fairnessTimeoutMs = 15_000,
  windowBatches = 4,
  savedBytesMin,
}: ClosedLoopClusterOptions): Surroundings["core"] => ({
  heartbeatTicks: 10,
  electionTimeoutTicksMin: 100 * timeoutScale,
  electionTimeoutTicksMax: 200 * timeoutScale,
  candidateDelayTicks: 5 * timeoutScale,
  fairnessTimeoutTicks: (fairnessTimeoutMs / 10) * timeoutScale,
  windowBatches,
  batchDelayTicks: 2,
  batchCommandsMax: 2000,
  batchBytesMax,
  ...(savedBytesMin !== undefined && { savedBytesMin }),
});

type State = {
  readonly crypto: SimCrypto;
  readonly members: Members;
  readonly schedule: Schedule;
  /** Delivers frames between members, in order for each pair. */
  readonly wires: Pace;
  readonly nodes: readonly SimNode[];
  readonly clients: Client[];
  /** By client: the node that gets its new commands. */
  readonly entrances: Map<number, number | undefined>;
  readonly liars: Map<number, Falsify | undefined>;
  readonly holds: Map<number, Hold>;
  readonly options: ClosedLoopClusterOptions;
  /** By node. */
  readonly links: readonly { readonly up: NarrowLink; readonly down: NarrowLink }[];
  /** By node; empty without `processors`. */
  readonly threads: readonly Thread[];
  readonly frames: Record<Entrance, number>;
  adversary?: PeerTricks & { readonly liars: readonly number[] };
};

/** `apply` says how many milliseconds a command takes the state machine. Returns once there is a leader. */
export function createClosedLoopCluster(
  clientCount: number,
  apply: (payload: Uint8Array) => number,
  options: ClosedLoopClusterOptions = {},
): ClosedLoopCluster {
  const crypto = idealCrypto();
  const members = simMembers(crypto, options.nodes ?? 4, clientCount);
  const schedule = createSchedule();
  const nodes = [...members.validators.keys()].map((id) =>
    Object.assign(createNode(id, members), {
      disk: createDisk(members, "journal", wireBounds),
    }),
  );
  const clients: Client[] = [];
  const link = (node: number, direction: "up" | "down"): NarrowLink =>
    narrowLink(schedule, () => options.rateOf?.(node, direction) ?? options.linkBitsPerSecond);
  const state: State = {
    crypto,
    members,
    schedule,
    wires: inOrder(schedule),
    nodes,
    clients,
    entrances: new Map(),
    liars: new Map(),
    holds: new Map(options.holds),
    options,
    links: nodes.map(({ id }) => ({ up: link(id, "up"), down: link(id, "down") })),
    threads: threadsOf(nodes, schedule, options),
    frames: { client: 0, peer: 0 },
  };

  const around = surroundingsOf(state, apply);
  for (const node of nodes) bootNode(state, around, node);
  for (let id = 0; id < clientCount; id++) addClient(state, id as ClientId);
  until(state, () => leaderOf(state) >= 0, 60_000);

  return {
    now: schedule.now,
    send: (...parameters) => send(state, ...parameters),
    clients,
    nodes,
    after: schedule.after,
    corrupt: (node, hold) => void state.holds.set(node, hold),
    surrender: (liars, start) => {
      state.adversary = { liars, ...start(lairOf(state, liars as NodeId[])) };
    },
    shutDown: (id) => shutDown(schedule, nodes[id] as SimNode, peersOf(state, id)),
    start: (id) => restart(state, around, nodes[id] as SimNode),
    ended: () => {
      const most = (kind: "planned" | "failed") =>
        Math.max(...nodes.map(({ actors }) => actors?.consensus.core.endedTerms[kind] ?? 0));
      return { planned: most("planned"), failed: most("failed") };
    },
    open: (client) => clients[client]?.open.size ?? 0,
    spareOf: (client) => clients[client]?.core.spare.nodes ?? [],
    chosenBy: (client) => clients[client]?.core.preference.chosen,
    falsify: (node, change) => void state.liars.set(node, change),
    until: (condition, withinMs) => until(state, condition, withinMs),
    leader: () => leaderOf(state),
    frames: () => ({ ...state.frames }),
    term: () => Math.max(...nodes.map(({ actors }) => actors?.consensus.core.term ?? 0)),
  };
}

function bootNode({ options }: State, around: Omit<Surroundings, "random">, node: SimNode): void {
  const name = nodeName(node.id);
  const stream = node.life === 0 ? name : `${name}, life ${node.life}`;
  boot(node, { ...around, random: seeded(options.seed ?? 1, stream) }, seedFor(name));
}

function restart(state: State, around: Omit<Surroundings, "random">, node: SimNode): void {
  bootNode(state, around, node);
  for (const peer of peersOf(state, node.id)) greet(node, peer);
  for (const client of state.clients) connect(client, node.id);
}

/** The nodes that get this node's frames. */
function peersOf({ nodes, options }: State, id: number): SimNode[] {
  return nodes.filter((peer) => peer.id !== id && !options.isBroken?.(id, peer.id));
}

function lairOf(state: State, liars: readonly NodeId[]): PeerLair {
  const { members, nodes, schedule, options } = state;
  return {
    members,
    cast: { liars },
    choose: seeded(options.seed ?? 1, "adversary"),
    sign: (signer, body) => signAs(state, signer, body),
    send: (from, to, frame) => putOnLink(state, from, to, frame),
    sendAside: (from, to, signer, frame) => putOnLink(state, from, to, frame, undefined, asideConnections + signer),
    later: schedule.after,
    actors: (id) => nodes[id]?.actors,
  };
}

function transmit(state: State, from: NodeId, to: NodeId, frame: Uint8Array, bulk: Bulk | undefined): void {
  const { adversary, members } = state;
  const opened = adversary && open(splitHints(frame).envelope, members.cluster);
  if (adversary === undefined || !opened?.ok) {
    putOnLink(state, from, to, frame, bulk);
    return;
  }
  const envelope = { from, to, copy: 0, frame, body: opened.value.body };
  for (const said of adversary.liars.includes(from) ? adversary.rewrite(envelope) : [envelope])
    putOnLink(state, from, said.to, said.frame, bulk);
  adversary.overhear(envelope);
}

function putOnLink(
  state: State,
  from: number,
  to: number,
  frame: Uint8Array,
  bulk?: Bulk,
  connection = from + 1,
): void {
  if (state.options.isBroken?.(from, to)) return;
  const copy = frame.slice();
  const arrive = () =>
    hold(state, to, "in", { node: from }, copy, () => enterNode(state, to, "peer", connection, copy));
  hold(state, from, "out", { node: to }, copy, () => carry(state, from, to, copy, arrive, bulk));
}

function threadsOf(nodes: readonly SimNode[], schedule: Schedule, { processors }: ClosedLoopClusterOptions): Thread[] {
  if (processors === undefined) return [];
  const shared = { schedule, slowness: processors.slowness, free: processors.count, waiting: [] };
  return nodes.map((node) => createThread(shared, () => postNow(node, { to: "receiver", mail: { kind: "drained" } })));
}

function enterNode(state: State, id: number, entrance: Entrance, connection: number, frame: Uint8Array): void {
  const node = state.nodes[id] as SimNode;
  const thread = state.threads[id];
  state.frames[entrance]++;
  if (thread === undefined) deliverFrame(node, entrance, connection, frame);
  else
    addInput(thread, () => {
      spend(thread, costsMs.frameIn);
      deliverFrame(node, entrance, connection, frame, entrance === "client");
    });
}

function addClient(state: State, id: ClientId): void {
  const { crypto, members, schedule, nodes, clients, entrances } = state;
  const client = createClient({
    ...{ id, crypto, members, schedule, limits: scaledLimits(state.options.timeoutScale) },
    ...{ nodes: nodes.map((node) => node.id), readsPaths: true, followsMembers: false, recordMs: undefined },
    transmit: (chosen, frame, isNew) => fromClient(state, id, isNew ? (entrances.get(id) ?? chosen) : chosen, frame),
  });
  clients.push(client);
  for (const node of nodes) connect(client, node.id);
}

function surroundingsOf(state: State, apply: (payload: Uint8Array) => number): Omit<Surroundings, "random"> {
  const { crypto, members, schedule, threads } = state;
  const nodes = members.validators.size;
  const from = chooseVoting("auto", { nodes, processors: state.options.processors?.count ?? nodes });
  const { votesThroughLeader = from > 0 && nodes >= from } = state.options;
  return {
    paceOf: ({ id }) => {
      const pace = threads[id] === undefined ? inOrder(schedule) : paceOn(threads[id]);
      const tickDelayMs = state.options.tickDelayMs?.(id) ?? 0;
      return (way, delay, run) => pace(way, way === "clock" ? delay + tickDelayMs : delay, run);
    },
    crypto,
    members,
    tickMs: 10,
    core: coreOf(state.options),
    chunkCommandsMax: 2000,
    throughLeader: votesThroughLeader ? [...members.validators.keys()] : [],
    load: {
      commandsWaitingMax: 20_000,
      bounds: wireBounds,
      now: schedule.now,
      check: checkMs,
      apply,
      onWork: ({ id }, work) => threads[id] && spend(threads[id], costsMs[work]),
    },
    clock: rightClocks(schedule.now).read,
    remember: (durable) => durable,
    transmit: (from, to, frame, bulk) => transmit(state, from, to, frame, bulk),
    close: (node, connection) => {
      if (connection >= asideConnections) schedule.after(0, () => closeConnection(node, connection));
    },
    reply: (from, connection, frame) => {
      const copy = shownBy(state, from, frame.slice());
      if (copy === undefined) return;
      const client = state.clients[connection - firstConnection];
      hold(state, from, "out", { client: connection - firstConnection }, copy, () =>
        carry(state, from, connection, copy, () => client && receive(client, from, copy)),
      );
    },
    onSign: () => undefined,
    onStep: ({ actors }) => {
      const role = actors?.consensus.core.role;
      if (state.options.isForgiving && role?.kind === "follower") role.suspicion.lateTicks = 0;
      if (state.options.ignoresRounds && actors !== undefined) actors.consensus.core.rounds.own.timed = undefined;
    },
    onApply: () => undefined,
    onNote: () => undefined,
    onForgotten: ({ id }, what) => {
      // A liar signs votes that its actors know nothing of.
      if (!state.adversary?.liars.includes(id)) throw new Error(what);
    },
  };
}

function shownBy(state: State, node: number, frame: Uint8Array): Uint8Array | undefined {
  const { liars, members } = state;
  const change = liars.get(node);
  if (change === undefined) return frame;
  const opened = open(splitHints(frame).envelope, members.cluster);
  const body = opened.ok ? change(opened.value.body) : undefined;
  return body && signAs(state, node, body);
}

function signAs({ members, crypto }: State, node: number, body: Body): Uint8Array {
  const sign = (input: Uint8Array): Uint8Array => crypto.engine.sign(input, seedFor(nodeName(node)));
  return seal(members.hash, body.$case, encodeSigned(members.cluster, node, body), sign);
}

/** Takes a frame through the links of both ends. Clients are numbered from `firstConnection`, and their links have no limit. */
function carry(
  { links, wires, threads, options: { roundTripMs = 1 } }: State,
  from: number,
  to: number,
  frame: Uint8Array,
  arrive: () => void,
  bulk?: Bulk,
): void {
  const up = links[from]?.up;
  const down = links[to]?.down;
  const connectionWith = (other: number): number => 2 * other + (bulk === undefined ? 0 : 1);
  const enter = down === undefined ? arrive : () => down(connectionWith(from), frame.length, arrive);
  const travel = (): void => wires(`${from} to ${to}`, roundTripMs / 2, enter);
  const leave = up === undefined ? travel : () => up(connectionWith(to), frame.length, travel, bulk);
  if (threads[from] === undefined) leave();
  else sendOut(threads[from], leave);
}

function hold(
  { holds, members, schedule }: State,
  node: number,
  direction: Passage["direction"],
  other: Passage["other"],
  frame: Uint8Array,
  pass: () => void,
): void {
  const holdOf = holds.get(node);
  const opened = holdOf && open(splitHints(frame).envelope, members.cluster);
  const ms = opened?.ok ? (holdOf?.({ direction, other, body: opened.value.body }) ?? 0) : 0;
  if (ms === 0) pass();
  else if (Number.isFinite(ms)) schedule.after(ms, pass);
}

function fromClient(state: State, client: number, node: number, frame: Uint8Array): void {
  const deliver = () => enterNode(state, node, "client", firstConnection + client, frame);
  carry(state, firstConnection + client, node, frame, () => hold(state, node, "in", { client }, frame, deliver));
}

function send(
  state: State,
  id: number,
  node: number | undefined,
  payloads: readonly Uint8Array[],
  batched: boolean,
  onEnd?: (position: number, index: number) => void,
): void {
  const client = state.clients[id];
  if (client === undefined) throw new Error(`there is no client ${id}`);
  state.entrances.set(id, node);
  const wishes = payloads.map((payload, at): Wish => ({ payload, onEnd: ({ index }) => onEnd?.(at, index) }));
  sendWishes(client, wishes, batched);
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
