/** One node in the simulator: a real node's actors in one thread (see life.ts). */

import type { Expiry } from "../../actors/applier/expire-results.ts";
import { type Statements, statementsMs, tickStatements } from "../../actors/applier/statements.ts";
import type * as applier from "../../actors/applier.ts";
import type * as commitTracker from "../../actors/commit-tracker.ts";
import type * as consensus from "../../actors/consensus.ts";
import type * as log from "../../actors/log.ts";
import type { ActorName, Mailbox, Post } from "../../actors/mailbox.ts";
import type { Question } from "../../actors/reader.ts";
import type { Members } from "../../actors/receiver/members.ts";
import type * as receiver from "../../actors/receiver.ts";
import type { Bulk } from "../../actors/sender/bulk.ts";
import type * as sender from "../../actors/sender.ts";
import type { NodeStateMachine } from "../../cluster/replica/node-state-machine.ts";
import type { Bounds } from "../../consensus/bounds.ts";
import type { Config as CoreConfig } from "../../consensus/state.ts";
import { partsBetween } from "../../consensus/tail.ts";
import type { Durable } from "../../wire/durable.ts";
import type { ClientId, LogIndex, NodeId } from "../../wire/types.ts";
import type { SimCrypto } from "./crypto.ts";
import { createDisk, type Disk } from "./disk.ts";
import { beginIntervalLater, beginLife, deliver, isAlive, type Life, later } from "./life.ts";
import type { Random } from "./random.ts";
import type { Pace } from "./schedule.ts";
import { openSnapshot } from "./snapshots.ts";
import { startActors } from "./start-actors.ts";
import type { Applied } from "./world.ts";

export type Actors = {
  readonly receiver: receiver.State;
  readonly consensus: consensus.State;
  readonly log: log.State;
  readonly tracker: commitTracker.State;
  readonly applier: applier.State;
  readonly sender: sender.State;
  readonly machine: NodeStateMachine;
  readonly statements: Statements;
  /** The index of the checkpoint from which they started. */
  readonly restoredIndex: number;
};

export type SimNode = {
  readonly id: NodeId;
  /** Its position among the running copies; with twins there are more copies than ids. */
  readonly slot: number;
  /** 0, or for a twin's second copy 1. */
  readonly copy: number;
  readonly disk: Disk;
  /** The nodes whose addresses are in its settings; undefined for a machine that is not set up. */
  peers: readonly NodeId[] | undefined;
  /** Undefined while it is down. */
  actors: Actors | undefined;
  /** Counts restarts: events scheduled before a restart are dropped. */
  life: number;
  /** While its disk is stalled: the mail that waits for the log's thread. */
  stalledMail?: (() => void)[] | undefined;
};

/** When something happens to a piece of mail. */
export type Moment = "before" | "after";

/** The node's environment, and hooks that watch it. */
export type Surroundings = {
  /** When what happens inside a node does; asked for once in each of its lives. */
  readonly paceOf: (node: SimNode) => Pace;
  readonly random: Random;
  readonly crypto: SimCrypto;
  readonly members: Members;
  readonly tickMs: number;
  /** Of consensus: what the schedule or the story sets. */
  readonly core: Pick<CoreConfig, TimingOrSize> & { readonly batchBytesMax?: number };
  readonly chunkCommandsMax: number;
  /** A node starts as if all of these had greeted it. Default: the first validators. */
  readonly everyone?: readonly NodeId[];
  /** The nodes that vote through the leader. */
  readonly throughLeader?: readonly NodeId[];
  /** A cluster under load: as large as real ones, with threads that take virtual time. */
  readonly load?: Load;
  /** Entries between two checkpoints that validators report; without it they report none. */
  readonly checkpointEvery?: number;
  /** Draws the time from the end of a checkpoint to its hash. */
  readonly hashMs?: () => number;
  readonly expiry?: Expiry;
  /** A node's wall clock and its monotonic one. Without them, validators report nothing, so that a scenario shows only its own messages. */
  readonly clock?: (node: SimNode) => { readonly time: number; readonly now: number };
  readonly askReader?: (question: Question) => void;
  readonly remember: (durable: Durable) => Durable;
  readonly transmit: (from: NodeId, to: NodeId, frame: Uint8Array, bulk?: Bulk) => void;
  readonly reply: (from: NodeId, connection: number, frame: Uint8Array) => void;
  /** The receiver ends a client's connection. */
  readonly close?: (node: SimNode, connection: number) => void;
  /** Called before each body is signed, with what is durable at that moment. */
  readonly onSign: (node: SimNode, signed: Uint8Array) => void;
  /** Called before and after each piece of mail; the node may be crashed there. */
  readonly onMoment?: (node: SimNode, moment: Moment, actor: ActorName, mail: Mailbox[ActorName]) => void;
  /** Called after each piece of mail that the node has outlived. */
  readonly onStep: (node: SimNode, actor: ActorName, mail: Mailbox[ActorName]) => void;
  readonly onApply: (node: SimNode, payload: Uint8Array) => void;
  readonly onApplied?: (node: SimNode, applied: Applied) => void;
  /** A validator signs a report of its clock or its state. */
  readonly onReport?: (node: SimNode, payload: Uint8Array) => void;
  readonly onNote: (node: SimNode, text: string) => void;
  /** Peers show the node a message with its signature that its disk has lost. */
  readonly onForgotten: (node: SimNode, what: string) => void;
  /** An actor threw, which ends the node's process. Without this hook the simulation ends too. */
  readonly onThrow?: (node: SimNode, error: unknown) => void;
};

export type Load = {
  readonly commandsWaitingMax: number;
  readonly bounds: Bounds;
  readonly now: () => number;
  /** Virtual milliseconds of the verifier's thread for a signature, and of the applier's for a command. */
  readonly check: number;
  readonly apply: (payload: Uint8Array) => number;
  /** Called for each single signature and each sync. */
  readonly onWork: (node: SimNode, work: "sign" | "check" | "sync") => void;
};

type TimingOrSize =
  | "heartbeatTicks"
  | "electionTimeoutTicksMin"
  | "electionTimeoutTicksMax"
  | "firstLeaderTicks"
  | "candidateDelayTicks"
  | "fairnessTimeoutTicks"
  | "applierBytesMax"
  | "savedBytesMin"
  | "windowBatches"
  | "batchDelayTicks"
  | "batchCommandsMax";

export function createNode(id: NodeId, members: Members, slot: number = id, copy = 0): SimNode {
  const peers = members.validators.has(id) ? [...members.validators.keys()] : undefined;
  return { id, slot, copy, disk: createDisk(members), peers, actors: undefined, life: 0 };
}

export function crash(node: SimNode): void {
  node.life++;
  node.actors = undefined;
}

/** The log's thread hangs in its next write, while the other actors go on. Returns the function that ends the stall. */
export function stallDisk(node: SimNode): () => void {
  const waiting: (() => void)[] = [];
  node.stalledMail = waiting;
  return () => {
    node.stalledMail = undefined;
    for (const deliverNow of waiting) deliverNow();
  };
}

/** The present life of each node, or its last one. */
const lives = new WeakMap<SimNode, Life>();

export function boot(node: SimNode, around: Surroundings, secretSeed: Uint8Array): void {
  const life = beginLife(node, around);
  const snapshot = openSnapshot(node.disk);
  const durable = around.remember(node.disk.durable());
  const { commit } = durable;
  node.actors = startActors(life, durable, secretSeed, snapshot);
  const {
    restoredIndex,
    applier: { clients },
  } = node.actors;
  if (restoredIndex > 0) {
    const windows = [...clients].map(([id, { window }]) => [id as ClientId, window] as const);
    deliver(life, "consensus", { kind: "restored", clients: windows });
  }
  if (commit !== undefined && commit.index > restoredIndex) replay(life, restoredIndex, commit.index);
  for (const peer of around.everyone ?? around.members.validators.keys())
    if (peer !== node.id) deliver(life, "consensus", greetingOf(around, peer));
  later(life, "clock", around.random.next() * around.tickMs, () => tick(life));
  lives.set(node, life);
  report(life);
}

function greetingOf({ throughLeader }: Surroundings, node: NodeId): Mailbox["consensus"] {
  const throughLeaderFrom = throughLeader?.includes(node) ? 1 : 0;
  return { kind: "greeted", node, throughLeaderFrom };
}

/** A running node connects to a peer that has seen its connection close. */
export function greet(node: SimNode, peer: SimNode): void {
  const life = lifeOf(node);
  if (life !== undefined && peer.id !== node.id)
    postNow(peer, { to: "consensus", mail: greetingOf(life.around, node.id) });
}

function report(life: Life): void {
  const { node, around } = life;
  if (around.clock === undefined || node.actors === undefined) return;
  const { time, now } = around.clock(node);
  for (const post of tickStatements(node.actors.statements, time, now)) postNow(node, post);
  later(life, "statements", statementsMs - (time % statementsMs), () => report(life));
}

function replay(life: Life, after: number, commitIndex: LogIndex): void {
  const segments = partsBetween(life.node.disk.segments(), (after + 1) as LogIndex, commitIndex);
  deliver(life, "applier", { kind: "replay", segments });
  if (isAlive(life)) deliver(life, "consensus", { kind: "replayed", segments });
}

function tick(life: Life, dueAt?: number): void {
  const { tickMs, random, load } = life.around;
  const now = load?.now() ?? 0;
  const lag = (now - (dueAt ?? now)) / tickMs;
  deliver(life, "consensus", { kind: "tick", ...(lag > 0 && { lag }) });
  const delay = tickMs * (0.9 + 0.2 * random.next());
  later(life, "clock", delay, () => tick(life, now + delay));
}

export function deliverFrame(
  node: SimNode,
  entrance: "peer" | "client",
  connection: number,
  frame: Uint8Array,
  hasMore = false,
): void {
  const life = lifeOf(node);
  if (life === undefined) return;
  if (entrance === "peer") beginIntervalLater(life);
  deliver(life, "receiver", { kind: "frame", entrance, connection, frame, ...(hasMore && { more: true }) });
}

/** A connection to the node has ended. */
export function closeConnection(node: SimNode, connection: number): void {
  const life = lifeOf(node);
  if (life !== undefined) deliver(life, "receiver", { kind: "closed", connection });
}

/** One additional tick: the node's clock jumps. */
export function tickNow(node: SimNode): void {
  const life = lifeOf(node);
  if (life !== undefined) deliver(life, "consensus", { kind: "tick" });
}

/** Begins an orderly stop: consensus handles its last event. */
export function beginStop(node: SimNode): void {
  const life = lifeOf(node);
  if (life !== undefined) deliver(life, "consensus", { kind: "stopping" });
}

/** Mail from a host to one of the node's actors. */
export function postNow(node: SimNode, { to, mail }: Post): void {
  const life = lifeOf(node);
  if (life !== undefined) later(life, `host to ${to}`, 0, () => deliver(life, to, mail));
}

/** Runs a function in the node's present life, in order with others of the same way. */
export function runLater(node: SimNode, way: string, delay: number, run: () => void): void {
  const life = lifeOf(node);
  if (life !== undefined) later(life, way, delay, run);
}

/** Undefined while the node is down. */
function lifeOf(node: SimNode): Life | undefined {
  return node.actors === undefined ? undefined : lives.get(node);
}
