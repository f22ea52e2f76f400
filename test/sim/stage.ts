/** How nodes, clients, network and liars of a run meet: each frame, start and crash passes here. */

import type { Members } from "../../actors/receiver/members.ts";
import type { Bulk } from "../../actors/sender/bulk.ts";
import { wireBounds } from "../../consensus/bounds.ts";
import * as proto from "../../wire/gen/juno.ts";
import { batchBytesMax } from "../../wire/limits.ts";
import type { Body, ClientId, NodeId } from "../../wire/types.ts";
import type { Cast, Envelope, Tricks } from "./adversary.ts";
import type { ClientTraffic } from "./client-traffic.ts";
import { nodeName } from "./cluster.ts";
import { type SimCrypto, seedFor } from "./crypto.ts";
import { openAny } from "./describe-frame.ts";
import type { Ending } from "./ending.ts";
import type { Hosts } from "./hosts.ts";
import type { Intervals } from "./intervals.ts";
import type { createMarkers } from "./markers.ts";
import type { Network } from "./network.ts";
import type { NodeFaults } from "./node-faults.ts";
import type { NodeLinks } from "./node-links.ts";
import { isFlood, type Options } from "./options.ts";
import type { Random } from "./random.ts";
import { inOrder, type Schedule } from "./schedule.ts";
import {
  boot,
  closeConnection,
  crash,
  deliverFrame,
  greet,
  type Load,
  type SimNode,
  type Surroundings,
} from "./sim-node.ts";
import type { Run } from "./simulation.ts";
import type { Tape } from "./tape.ts";
import type { Trace } from "./trace.ts";
import { Broken, type Invariant, type World } from "./world.ts";

/** Connections between nodes are numbered from here, above those of clients, which have their client's number. */
const peerConnections = 1_000;
/** Liars' further connections are numbered from here. */
const asideConnections = 1_500;

/** Everything that takes part in a run. */
export type Stage = Ground & {
  readonly trace: Trace;
  readonly describe: (frame: Uint8Array) => string;
  readonly clients: ClientTraffic;
  readonly world: World;
  readonly invariants: readonly Invariant[];
  readonly watchers: Watchers;
  readonly markers: ReturnType<typeof createMarkers>["counts"];
  readonly network: Network;
  readonly links: NodeLinks;
  /** Partitions, by kind. */
  readonly cuts: Readonly<Record<string, number>>;
  readonly faults: NodeFaults;
  readonly tricks: Tricks;
  readonly ending: Ending;
  /** Undefined in runs without changes of the members and without agreed checkpoints. */
  readonly hosts: Hosts | undefined;
  /** By slot: what waits for the end of a pause. */
  readonly paused: readonly (() => void)[][];
  events: number;
  clientDeliveries: number;
  healed: boolean;
};

/** The members of a run, and the sources of its choices. */
export type Ground = {
  readonly run: Run;
  readonly crypto: SimCrypto;
  readonly tape: Tape;
  readonly options: Options;
  readonly members: Members;
  readonly cast: Cast;
  readonly schedule: Schedule;
  readonly nodes: readonly SimNode[];
  /** By id: a node, or both copies of a twin. */
  readonly copies: readonly (readonly SimNode[])[];
  readonly honest: readonly SimNode[];
  readonly liars: ReadonlySet<NodeId>;
  /** By slot, like rates of clocks and choices inside a node. */
  readonly isHonest: readonly boolean[];
  readonly rates: readonly number[];
  readonly streams: readonly Random[];
  readonly disks: Random;
  readonly setup: Random;
  readonly hashing: Random;
  readonly intervals: Intervals;
};

export type Watchers = {
  readonly sign: readonly NonNullable<Invariant["onSign"]>[];
  readonly step: readonly NonNullable<Invariant["onStep"]>[];
  readonly apply: readonly NonNullable<Invariant["onApply"]>[];
  readonly applied: readonly NonNullable<Invariant["onApplied"]>[];
  readonly report: readonly NonNullable<Invariant["onReport"]>[];
  readonly boot: readonly NonNullable<Invariant["onBoot"]>[];
  readonly carried: readonly NonNullable<Invariant["onCarried"]>[];
  readonly survey: readonly NonNullable<Invariant["onSurvey"]>[];
};

/** Runs a function at a node once it is not paused. One queue keeps the order, also if the pause is extended. */
export function atNode(stage: Stage, node: SimNode, act: () => void): void {
  const waiting = stage.paused[node.slot] ?? [];
  if (waiting.length === 0 && (stage.faults.pausedUntil[node.slot] ?? 0) <= stage.schedule.now()) act();
  else if (waiting.push(act) === 1) resume(stage, node, waiting);
}

function resume(stage: Stage, node: SimNode, waiting: (() => void)[]): void {
  const until = stage.faults.pausedUntil[node.slot] ?? 0;
  if (until > stage.schedule.now()) stage.schedule.at(until, () => resume(stage, node, waiting));
  else for (const act of waiting.splice(0)) act();
}

/** A frame of a client arrives at a node. The node numbers the connection one higher, since 0 is that of its own reports. */
export function hear(stage: Stage, node: SimNode, client: ClientId, frame: Uint8Array): void {
  stage.clientDeliveries++;
  stage.trace.line(node, () => `<- c${client} ${stage.describe(frame)}`);
  const isHeard = stage.isHonest[node.slot] === true || (stage.tricks.listen?.(node.id, client, frame) ?? true);
  const { life } = node;
  if (isHeard) atNode(stage, node, () => node.life === life && deliverFrame(node, "client", client + 1, frame));
}

/** A client's connection ends. A paused node first reads the frames that came before. */
export function hearEnd(stage: Stage, node: SimNode, client: ClientId): void {
  const { life } = node;
  atNode(stage, node, () => node.life === life && closeConnection(node, client + 1));
}

/** A frame has passed the links of two nodes. */
export function noteCarried(stage: Stage, fromSlot: number, toSlot: number, frame: Uint8Array, sentMs: number): void {
  const from = stage.nodes[fromSlot];
  const to = stage.nodes[toSlot];
  if (from === undefined || to === undefined || !stage.isHonest[fromSlot]) return;
  for (const look of stage.watchers.carried)
    look(stage.world, { from, to, frame, sentMs, passedMs: stage.schedule.now() });
}

/** A frame of another node arrives. */
export function arrive(stage: Stage, from: number, node: SimNode, frame: Uint8Array): void {
  if (node.actors === undefined) return;
  const at = frame.length - 64;
  stage.trace.mix((from << 8) | node.slot);
  stage.trace.mix(
    ((frame[at] ?? 0) << 24) | ((frame[at + 1] ?? 0) << 16) | ((frame[at + 2] ?? 0) << 8) | (frame[at + 3] ?? 0),
  );
  if (stage.trace.isOn)
    stage.trace.line(node, () => `<- n${stage.nodes[from]?.id} ${stage.describe(frame)}`, stage.nodes[from]);
  if (stage.tricks.accept !== undefined && stage.isHonest[node.slot] === false) {
    const envelope = envelopeOf(stage, stage.nodes[from] ?? node, node.id, frame);
    if (envelope !== undefined && !stage.tricks.accept(envelope, node.copy)) return;
  }
  deliverFrame(node, "peer", peerConnections + from, frame);
}

function bodyIn(stage: Stage, frame: Uint8Array): Body | undefined {
  const opened = openAny(frame, stage.members.cluster);
  return opened.ok ? opened.value.body : undefined;
}

function envelopeOf(stage: Stage, from: SimNode, to: NodeId, frame: Uint8Array): Envelope | undefined {
  const body = bodyIn(stage, frame);
  return body === undefined ? undefined : { from: from.id, to, copy: from.copy, frame, body };
}

/** Sends a frame to each copy of its receiver. */
export function put(stage: Stage, from: SimNode, to: NodeId, frame: Uint8Array, bulk?: Bulk): void {
  if (stage.tricks.overhear !== undefined) {
    const envelope = envelopeOf(stage, from, to, frame);
    if (envelope !== undefined) stage.tricks.overhear(envelope);
  }
  for (const node of stage.copies[to] ?? []) {
    const passes =
      stage.tricks.passes?.({ node: from.id, copy: from.copy }, { node: to, copy: node.copy }, frame) ?? true;
    if (passes) stage.network.send(from.slot, node.slot, frame, bulk);
  }
  stage.faults.onFrame(from);
}

/** A liar's frame on its further connection for this signer. Cuts stop it, but the other faults of the network do not. */
export function putAside(stage: Stage, from: NodeId, to: NodeId, signer: NodeId, frame: Uint8Array): void {
  const node = stage.nodes[to];
  if (node === undefined || !stage.network.reaches(from, to)) return;
  const deliver = (): void => {
    stage.trace.line(node, () => `<- n${from}, aside: ${stage.describe(frame)}`);
    deliverFrame(node, "peer", asideConnections + signer, frame);
  };
  stage.schedule.after(stage.options.distanceMs, () => atNode(stage, node, deliver));
}

function transmit(stage: Stage, from: SimNode, to: NodeId, frame: Uint8Array, bulk: Bulk | undefined): void {
  if (stage.isHonest[from.slot] === true || stage.tricks.rewrite === undefined) {
    put(stage, from, to, frame, bulk);
    return;
  }
  const envelope = envelopeOf(stage, from, to, frame);
  const said = envelope === undefined ? [{ to, frame }] : stage.tricks.rewrite(envelope);
  for (const one of said) put(stage, from, one.to, one.frame, bulk);
}

function reply(stage: Stage, from: SimNode, connection: number, frame: Uint8Array): void {
  if (stage.isHonest[from.slot] === true || stage.tricks.answer === undefined) {
    stage.clients.answer(from, connection, frame);
    return;
  }
  const body = bodyIn(stage, frame);
  if (body === undefined) return;
  for (const one of stage.tricks.answer(from.id, connection as ClientId, frame, body))
    stage.clients.answer(from, connection, one);
}

function paceOf(stage: Stage, node: SimNode): ReturnType<Surroundings["paceOf"]> {
  const pace = inOrder(stage.schedule);
  const rate = stage.rates[node.slot] ?? 1;
  return (way, delay, act) => {
    let time = delay;
    if (way === "clock") time = delay * rate;
    if (way === "log drains") time = stage.healed ? delay : syncTime(stage);
    pace(way, time, () => atNode(stage, node, act));
  };
}

function syncTime(stage: Stage): number {
  const time = -Math.log(1 - stage.disks.next()) * stage.options.syncMs;
  return stage.disks.chance(stage.options.slowSync) ? time * 100 : time;
}

function hashTime({ hashing, healed, options }: Stage): number {
  const time = 10 * hashing.next();
  return !healed && hashing.chance(options.slowHash) ? time * 100 : time;
}

function aroundOf(stage: Stage, node: SimNode): Surroundings {
  const watched = stage.isHonest[node.slot] === true;
  return {
    paceOf: (one) => paceOf(stage, one),
    random: stage.streams[node.slot] ?? stage.setup,
    crypto: stage.crypto,
    members: stage.members,
    tickMs: stage.options.tickMs,
    core: coreOf(stage.options),
    ...(isFlood(stage.options) && { load: realLoad(stage) }),
    everyone: stage.copies.map((_, id) => id as NodeId),
    throughLeader: throughLeaderIn(stage),
    chunkCommandsMax: stage.options.chunkCommandsMax,
    ...(stage.options.checkpointEvery > 0 ? { checkpointEvery: stage.intervals.atStart(node) } : {}),
    hashMs: () => hashTime(stage),
    ...(stage.options.expiryEntries > 0 && { expiry: { entries: stage.options.expiryEntries, sharedRequests: 24 } }),
    clock: stage.world.clocks.read,
    askReader: (question) => stage.hosts?.askReader(node, question),
    remember: (durable) =>
      watched ? (stage.run.remember?.(durable) ?? durable) : (stage.tricks.remember?.(node.id, durable) ?? durable),
    transmit: (_, to, frame, bulk) => transmit(stage, node, to, frame, bulk),
    reply: (_, connection, frame) => reply(stage, node, connection - 1, frame),
    close: (_, connection) => {
      stage.hosts?.onClosed(connection);
      if (connection < peerConnections) stage.clients.close(node, connection - 1);
      else stage.schedule.after(0, () => closeConnection(node, connection));
    },
    onSign: (_, signed) => {
      if (!watched || stage.watchers.sign.length === 0) return;
      const { body, cluster } = proto.Signed.decode(signed);
      // The wire's types describe every body that an actor signs.
      for (const look of stage.watchers.sign) look(stage.world, node, body as Body, cluster);
    },
    onMoment: stage.faults.onMoment,
    onStep: (_, actor, mail) => {
      stage.trace.mix((node.slot << 16) | (actor.charCodeAt(0) << 8) | mail.kind.length);
      if (actor === "consensus" && mail.kind === "tick") stage.hosts?.tick(node);
      if (!watched) {
        if (actor === "consensus" && mail.kind === "tick") stage.tricks.tick?.(node.id, node.copy);
        return;
      }
      const successor = node.actors?.consensus.core.successor;
      if (successor !== undefined) stage.world.membership.note(successor);
      for (const look of stage.watchers.step) look(stage.world, node, actor, mail);
    },
    onApply: (_, payload) => {
      if (watched) for (const look of stage.watchers.apply) look(stage.world, node, payload);
    },
    onApplied: (_, applied) => {
      if (watched) for (const look of stage.watchers.applied) look(stage.world, node, applied);
    },
    onReport: (_, payload) => {
      if (watched) for (const look of stage.watchers.report) look(stage.world, node, payload);
    },
    onNote: (_, text) => stage.trace.line(node, () => text),
    onForgotten: (_, what) => {
      // A process would end here. Liars go on; so do nodes that forget on purpose: a canary asks what comes of it.
      if (watched && stage.run.remember === undefined)
        throw new Broken("NothingForgotten", `node ${node.id} has forgotten ${what}`);
      stage.tricks.forgotten?.(node.id, what);
    },
    onThrow: (_, error) => {
      if (error instanceof Broken) throw error;
      if (watched) throw new Broken("NoThrow", `node ${node.id}: ${error instanceof Error ? error.stack : error}`);
      // A liar's actors may find themselves in a state that no honest node knows: their process ends, and comes back.
      crash(node);
      stage.schedule.after(200, () => (node.actors === undefined ? start(stage, node) : undefined));
    },
  };
}

/** The limits of a real node. Its threads take no time, so that only links can delay a flood. */
function realLoad({ schedule }: Stage): Load {
  const limits = { commandsWaitingMax: 20_000, bounds: wireBounds };
  return { ...limits, now: schedule.now, check: 0, apply: () => 0, onWork: () => undefined };
}

function throughLeaderIn({ nodes, options: { throughLeader } }: Stage): NodeId[] {
  if (throughLeader === "none") return [];
  return nodes.map(({ id }) => id).filter((id) => throughLeader === "all" || id % 3 !== 2);
}

function coreOf(options: Options): Surroundings["core"] {
  return {
    heartbeatTicks: options.heartbeatTicks,
    electionTimeoutTicksMin: options.electionTicksMin,
    electionTimeoutTicksMax: options.electionTicksMax,
    firstLeaderTicks: 3 * options.heartbeatTicks,
    candidateDelayTicks: options.candidateDelayTicks,
    fairnessTimeoutTicks: options.fairnessTicks,
    windowBatches: options.windowBatches,
    batchDelayTicks: 1,
    ...(options.applierBytesMax !== undefined && { applierBytesMax: options.applierBytesMax }),
    batchCommandsMax: options.batchCommandsMax,
    ...(isFlood(options) && { batchBytesMax }),
    ...(options.inParts && { savedBytesMin: Number.NEGATIVE_INFINITY }),
  };
}

export function start(stage: Stage, node: SimNode): void {
  if (node.peers === undefined) return;
  stage.trace.line(node, () => "starts");
  boot(node, aroundOf(stage, node), seedFor(nodeName(node.id)));
  if (stage.isHonest[node.slot] === true) for (const look of stage.watchers.boot) look(stage.world, node);
  if (node.life > 1) for (const peer of stage.nodes) greet(node, peer);
  stage.clients.greet(node);
}
