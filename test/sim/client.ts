/**
 * One process of a client in the simulator: the host of the real client's core, with virtual timers, and a record of signed commands that
 * survives the process. Several may share a key.
 */

import type { Members } from "../../actors/receiver/members.ts";
import { urlsOf } from "../../client/addresses.ts";
import { createJob, type Job, type SignedCommand } from "../../client/core/command.ts";
import type { Signers } from "../../client/core/drafts.ts";
import { createIdentity, type Identity } from "../../client/core/identity.ts";
import type { Agreement } from "../../client/core/matching.ts";
import type { MembersWait } from "../../client/core/member-check.ts";
import { type Effect, type Event, tickMs } from "../../client/core/protocol.ts";
import { type Answer, createQuery, type Query } from "../../client/core/queries.ts";
import { createState, type Limits, newestOf, type State } from "../../client/core/state.ts";
import { step } from "../../client/core/step.ts";
import { helloIdOf } from "../../wire/answer-tree.ts";
import { sealDrafts } from "../../wire/seal-drafts.ts";
import { beginsWith, signedPrefix } from "../../wire/signed-prefix.ts";
import type { ClientId, Configuration, NodeId } from "../../wire/types.ts";
import { clientName } from "./cluster.ts";
import { type SimCrypto, seedFor } from "./crypto.ts";
import type { Schedule } from "./schedule.ts";

/** A payload of the program, and what it does with the end of its command. */
export type Wish = { readonly payload: Uint8Array; readonly onEnd: (agreement: Agreement) => void };

type Parts = {
  readonly id: ClientId;
  readonly crypto: SimCrypto;
  /** Those of the genesis. */
  readonly members: Members;
  /** All nodes whose addresses the client has. */
  readonly nodes: readonly NodeId[];
  readonly schedule: Pick<Schedule, "now" | "after">;
  readonly limits: Limits;
  /** False stands for a released client, which wants each answer signed alone. */
  readonly readsPaths: boolean;
  readonly followsMembers: boolean;
  /** How long it takes until a record of signed commands is durable; undefined if the program keeps none. */
  readonly recordMs: (() => number) | undefined;
  /** Threads that sign, and how long they take for a draft. */
  readonly signers?: (Signers & { readonly signMs: () => number }) | undefined;
  /** `isNew` for the first sending of commands. */
  readonly transmit: (node: NodeId, frame: Uint8Array, isNew: boolean) => void;
};

export type Client = Parts & {
  readonly identity: Identity;
  core: State;
  dialed: ReadonlySet<NodeId>;
  readonly jobs: Map<Job, readonly Wish[]>;
  /** Its disk: the wishes without an end, each with its last durable envelope. */
  readonly open: Map<Wish, SignedCommand | undefined>;
  readonly queries: Map<Query, (answer: Answer) => void>;
  /** Calls that wait to look up a name. */
  readonly membersWaits: Map<MembersWait, (configuration: Configuration) => void>;
  /** Until this time its links are open, but frames from nodes are held back. */
  silentUntil: number;
  isTicking: boolean;
};

/** The wall clock moves in such steps, so that processes with one key often choose the same number. */
const clockStepMs = 250;
const clockStartMicros = 1_800_000_000_000_000;

export function createClient(parts: Parts): Client {
  const { id, crypto, members, nodes } = parts;
  const seed = seedFor(clientName(id));
  const identity = createIdentity(members.cluster, id, members.hash, (message) => crypto.engine.sign(message, seed));
  const core = createCore(parts, identity);
  return {
    ...parts,
    identity,
    core,
    dialed: new Set(nodes),
    jobs: new Map(),
    open: new Map(),
    queries: new Map(),
    membersWaits: new Map(),
    silentUntil: 0,
    isTicking: false,
  };
}

function createCore(parts: Parts, identity: Identity): State {
  const { id, crypto, members, nodes, schedule, limits, readsPaths, followsMembers } = parts;
  const { cluster, hash, checks } = members;
  const clockMicros = (): number => clockStartMicros + Math.floor(schedule.now() / clockStepMs) * clockStepMs * 1000;
  return createState({
    ...{ cluster, client: id, hash, verify: crypto.engine.verify, inForce: members, trust: undefined, limits },
    dialed: nodes.length,
    greeting: (node) => identity.hello(readsPaths ? helloIdOf("paths", node) : node),
    key: { identity, clockMicros, signers: parts.signers },
    ...(readsPaths && { roots: new Map() }),
    ...(followsMembers && { poll: { checks, ask: identity.askConfiguration } }),
  });
}

export function sendWishes(client: Client, wishes: readonly Wish[], batched: boolean): void {
  for (const wish of wishes) client.open.set(wish, undefined);
  const payloads = wishes.map(({ payload }) => payload);
  const job = createJob(payloads, batched, client.recordMs !== undefined);
  client.jobs.set(job, wishes);
  handle(client, { kind: "start", job });
}

export function ask(client: Client, question: Uint8Array, onAnswer: (answer: Answer) => void): void {
  const query = createQuery(question);
  client.queries.set(query, onAnswer);
  handle(client, { kind: "ask", query });
}

export function askForMembers(client: Client, onKnown: (configuration: Configuration) => void): void {
  const wait: MembersWait = {};
  client.membersWaits.set(wait, onKnown);
  handle(client, { kind: "members", wait });
}

/** The process is killed and starts without connections. It sends what it has recorded again, and signs the rest. */
export function restart(client: Client): void {
  client.core = createCore(client, client.identity);
  client.dialed = new Set(client.nodes);
  client.jobs.clear();
  client.queries.clear();
  client.membersWaits.clear();
  for (const [wish, signed] of [...client.open]) {
    if (signed === undefined) sendWishes(client, [wish], false);
    else {
      const job = createJob([], false, true);
      client.jobs.set(job, [wish]);
      handle(client, { kind: "carry", job, commands: [{ ...signed, position: 0 }] });
    }
  }
}

/** A new connection to a node replaces the one before, if there was one. */
export function connect(client: Client, node: NodeId): void {
  disconnect(client, node);
  if (!client.dialed.has(node)) return;
  client.transmit(node, client.identity.hello(node), false);
  handle(client, { kind: "opened", node });
}

export function disconnect(client: Client, node: NodeId): void {
  if (client.core.preference.connected.has(node)) handle(client, { kind: "closed", node });
}

export function receive(client: Client, node: NodeId, frame: Uint8Array): void {
  if (client.schedule.now() < client.silentUntil)
    later(client, client.silentUntil - client.schedule.now() + 1, () => receive(client, node, frame));
  else if (client.core.preference.connected.has(node)) handle(client, { kind: "frame", node, frame });
}

function handle(client: Client, event: Event): void {
  const isSending = event.kind === "woken" || event.kind === "signed" || event.kind === "recorded";
  for (const effect of step(client.core, event, client.schedule.now())) carryOut(client, effect, isSending);
  keepTicking(client);
}

/** An idle client gets no ticks: they would be a large part of a run's events. */
function keepTicking(client: Client): void {
  if (client.isTicking) return;
  if (client.open.size + client.queries.size + client.membersWaits.size === 0) {
    client.core.tickedAt = undefined;
    return;
  }
  client.isTicking = true;
  client.schedule.after(tickMs, () => {
    client.isTicking = false;
    handle(client, { kind: "tick" });
  });
}

/** Unless the process is killed before. */
function later(client: Client, ms: number, act: () => void): void {
  const { core } = client;
  client.schedule.after(ms, () => client.core === core && act());
}

function carryOut(client: Client, effect: Effect, isSending: boolean): void {
  switch (effect.kind) {
    case "send": {
      const isNew = isSending && !beginsWith(effect.frame, signedPrefix("query", client.members.cluster));
      client.transmit(effect.node, effect.frame, isNew);
      return;
    }
    case "wake":
      later(client, 0, () => handle(client, { kind: "woken" }));
      return;
    case "alarm":
      later(client, effect.ms, () => handle(client, { kind: "alarm" }));
      return;
    case "sign": {
      const { draft } = effect;
      const envelopes = draft.commands.map(({ envelope }) => envelope.slice());
      const seals = sealDrafts(client.members.hash, client.identity.sign, envelopes);
      later(client, client.signers?.signMs() ?? 0, () => handle(client, { kind: "signed", draft, seals }));
      return;
    }
    case "record":
      later(client, client.recordMs?.() ?? 0, () => record(client, effect));
      return;
    case "ended": {
      const wish = client.jobs.get(effect.job)?.[effect.position];
      if (wish === undefined || !client.open.delete(wish)) throw new Error("a command has ended twice");
      wish.onEnd(effect.agreement);
      return;
    }
    case "finished":
      if (!effect.isComplete) throw effect.error;
      client.jobs.delete(effect.job);
      return;
    case "configured": {
      const given = new Map(client.nodes.map((node) => [node, "an address"]));
      client.dialed = new Set(urlsOf(effect.inForce.configuration, given).keys());
      for (const node of client.nodes) if (!client.dialed.has(node)) later(client, 0, () => disconnect(client, node));
      return;
    }
    case "conflict":
      throw new Error(effect.reason);
    case "answered":
      client.queries.get(effect.query)?.(effect.answer);
      client.queries.delete(effect.query);
      return;
    case "membersKnown":
      client.membersWaits.get(effect.wait)?.(newestOf(client.core).configuration);
      client.membersWaits.delete(effect.wait);
      return;
    case "replaced":
    case "confirmed":
      return;
    default:
      effect satisfies never;
  }
}

function record(client: Client, { job, commands }: Extract<Effect, { kind: "record" }>): void {
  for (const signed of commands) {
    const wish = client.jobs.get(job)?.[signed.position];
    // A disk keeps the order of writes, and the numbers of one command ascend.
    if (wish !== undefined && client.open.has(wish) && signed.request > (client.open.get(wish)?.request ?? 0))
      client.open.set(wish, signed);
  }
  handle(client, { kind: "recorded", job, commands });
}
