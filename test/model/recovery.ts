/**
 * Liveness of a world: the liar falls silent, all messages in flight are lost, and from then on timers run and messages
 * arrive. Each of the three honest cores must commit a new command.
 */
import { count, createEvidenceBook, type EvidenceBook } from "../../consensus/evidence-book.ts";
import type { Effect, Event, Outgoing } from "../../consensus/protocol.ts";
import type { State } from "../../consensus/state.ts";
import { step } from "../../consensus/step.ts";
import { restartTimer } from "../../consensus/terms/timers.ts";
import type { Body, Digest, LogIndex, NodeId, Term } from "../../wire/types.ts";
import { entriesBetween, noteChain } from "./chains.ts";
import {
  cloneCore,
  commands,
  entriesOf,
  hex,
  honest,
  type Known,
  noEntries,
  quorum,
  signature,
  type World,
} from "./world.ts";

const timers = { heartbeatTicks: 2, electionTimeoutTicksMin: 6, electionTimeoutTicksMax: 9 };
/** Enough for ten terms in a row to fail, with timers that grow in equal steps. */
const ticksMax = 600;
/** No move has sent this command. */
const newCommand = entriesOf(commands.length, 0 as Term);

const greetings = new Map(honest.map((node) => [node, { throughLeaderFrom: 0 }]));

type Node = { readonly core: State; readonly book: EvidenceBook; hasCommitted: boolean };
type Run = { readonly nodes: readonly Node[]; readonly known: Known; readonly queue: (readonly [Node, Event])[] };

/** Why the honest nodes do not recover from this world; undefined if they do. */
export function flawOfRecovery(world: World, known: Known): string | undefined {
  const run: Run = { nodes: world.nodes.map(({ core }) => wake(core)), known, queue: [] };
  try {
    for (let tick = 0; tick < ticksMax; tick++) {
      for (const node of run.nodes) {
        run.queue.push([node, { kind: "tick" }]);
        // The client sends its command to all, until it has an answer.
        if (tick % timers.electionTimeoutTicksMin === 0)
          run.queue.push([node, { kind: "commands", entries: newCommand }]);
      }
      drain(run);
      if (run.nodes.every(({ hasCommitted }) => hasCommitted)) return undefined;
    }
  } catch (error) {
    return `NeverThrows: ${String(error)}, once messages flow`;
  }
  const places = run.nodes.map(({ core }) => `${core.role.kind} in term ${core.term} at ${core.tail.base}`);
  return `CommitsAgain: after ${ticksMax} ticks: ${places.join(", ")}`;
}

function wake(frozen: State): Node {
  const core = { ...cloneCore(frozen), greetings, config: { ...frozen.config, ...timers } };
  core.random = 1 + core.config.self;
  restartTimer(core);
  return { core, book: createEvidenceBook(quorum, core.tail.base), hasCommitted: false };
}

function drain(run: Run): void {
  for (let next = run.queue.shift(); next !== undefined; next = run.queue.shift()) {
    const [node, event] = next;
    for (const effect of step(node.core, event)) carryOut(run, node, effect);
  }
}

function carryOut(run: Run, node: Node, effect: Effect): void {
  const { core } = node;
  if (effect.kind === "halt") throw new Error(effect.reason);
  if (effect.kind === "send") send(run, core.config.self, effect.message);
  if (effect.kind === "write") {
    if (effect.write.append !== undefined) noteChain(run.known, core);
    for (const message of effect.release) send(run, core.config.self, message);
  }
  if (effect.kind === "apply") {
    node.hasCommitted ||= effect.segments.some(({ entries }) => entries.requests.includes(commands.length + 1));
  }
  if (effect.kind === "serve" && core.commit !== undefined) {
    const prevIndex = (effect.fromIndex - 1) as LogIndex;
    const prevHash = ancestorOf(run.known, core.commit.hash, prevIndex);
    const end = { $case: "commit", value: core.commit } as const;
    send(run, core.config.self, { kind: "sync", to: [effect.to], prevIndex, prevHash, segments: [], end });
  }
}

function ancestorOf(known: Known, hash: Digest, index: LogIndex): Digest {
  const entry = known.get(hex(hash));
  return entry === undefined || entry.index <= index ? hash : ancestorOf(known, entry.prevHash, index);
}

function send(run: Run, from: NodeId, message: Outgoing): void {
  const { to } = message;
  for (const id of typeof to === "string" ? honest : to) {
    const node = run.nodes[id];
    if (node === undefined || (to === "others" && id === from)) continue;
    const event = eventOf(run.known, from, node, message);
    if (event !== undefined) run.queue.push([node, event]);
  }
}

function eventOf(known: Known, from: NodeId, { book }: Node, message: Outgoing): Event | undefined {
  switch (message.kind) {
    case "append":
      return {
        kind: "appendEntries",
        header: message.header,
        entries: message.entries ?? noEntries,
        frame: noEntries.data,
      };
    case "relay":
      return { kind: "commands", entries: message.entries };
    case "sync": {
      const { prevIndex, prevHash, end } = message;
      if (prevIndex === end.value.index)
        return { kind: end.$case === "commit" ? "committed" : "replicated", certificate: end.value };
      const entries = entriesBetween(known, prevHash, end.value.hash) ?? noEntries;
      return { kind: "syncResponse", header: { node: from, prevIndex, prevHash, end }, entries };
    }
    case "body":
      return eventOfBody(book, message.body);
  }
}

function eventOfBody(book: EvidenceBook, body: Body): Event | undefined {
  switch (body.$case) {
    case "appendEntriesResponse":
    case "commitVote": {
      const isCommit = body.$case === "commitVote";
      const counted = count(book, isCommit ? "commit" : "replication", body.value, signature);
      if (counted.kind !== "certified") return undefined;
      return { kind: isCommit ? "committed" : "replicated", certificate: counted.certificate };
    }
    case "timeout":
      return { kind: "timeout", value: body.value, signature };
    case "requestVoteResponse":
      return { kind: "requestVoteResponse", value: body.value, signature };
    case "ping":
      return { kind: "ping", value: body.value };
    case "requestVote":
      return { kind: "requestVote", value: body.value };
    case "nack":
      return { kind: "nack", value: body.value };
    case "syncRequest":
      return { kind: "syncRequest", value: body.value };
    default:
      throw new Error(`a core sends ${body.$case}`);
  }
}
