/** The surroundings of a scenario's nodes: clocks, disks and a network that wait for the script, and hooks that watch what the nodes do. */
import { encodeEnvelope, open } from "../../../wire/envelope.ts";
import type { Body, NodeId } from "../../../wire/types.ts";
import type { Random } from "../../sim/random.ts";
import type { Pace } from "../../sim/schedule.ts";
import type { SimNode, Surroundings } from "../../sim/sim-node.ts";
import type { Invariant, World } from "../../sim/world.ts";
import type { Client } from "./client.ts";
import type { Narrator } from "./narrator.ts";
import type { Network } from "./network.ts";
import type { Words } from "./words.ts";

export type State = {
  readonly world: World;
  readonly invariants: readonly Invariant[];
  readonly words: Words;
  readonly network: Network;
  readonly narrator: Narrator;
  readonly client: Client;
  /** Commands that each node has applied in this life. */
  readonly applied: Map<NodeId, string[]>;
  /** What waits for neither clock nor disk nor network, in its order. */
  readonly ready: (() => void)[];
  /** The next tick of each node. */
  readonly clocks: Map<NodeId, () => void>;
  /** The nodes that are starting without the proof of their term. */
  readonly withoutProof: Set<NodeId>;
  readonly heldDisks: Set<NodeId>;
  /** What waits for the sync of a held disk. */
  readonly disks: Map<NodeId, () => void>;
};

export function surroundingsOf(state: State, id: NodeId): Surroundings {
  const { world, invariants, narrator } = state;
  return {
    paceOf: (node) => paceOf(state, node),
    random: still(id),
    crypto: world.crypto,
    members: world.members,
    tickMs: 20,
    core: {
      heartbeatTicks: 5,
      electionTimeoutTicksMin: 20,
      electionTimeoutTicksMax: 40,
      candidateDelayTicks: 2,
      fairnessTimeoutTicks: 200,
      windowBatches: 3,
      batchDelayTicks: 1,
      batchCommandsMax: 4,
    },
    chunkCommandsMax: 5,
    remember: (durable) => (state.withoutProof.has(id) ? { ...durable, termProof: undefined } : durable),
    transmit: (from, to, frame) => {
      const body = bodyOf(state, frame);
      narrator.sent(from, to, frame, body);
      putInFlight(state, from, to, frame, body);
    },
    reply: (from, _, frame) => narrator.replied(from, bodyOf(state, frame)),
    onSign: (node, signed) => {
      const body = bodyOf(state, encodeEnvelope(signed, new Uint8Array(64)));
      for (const invariant of invariants) invariant.onSign?.(world, node, body, world.members.cluster);
    },
    onStep: (node, actor, mail) => {
      narrator.stepped(node);
      for (const invariant of invariants) invariant.onStep?.(world, node, actor, mail);
    },
    onApply: (node, payload) => {
      state.applied.get(node.id)?.push(Buffer.from(payload).toString());
      for (const invariant of invariants) invariant.onApply?.(world, node, payload);
    },
    onNote: (node, text) => narrator.noted(node.id, text),
    onForgotten: (node, what) => narrator.noted(node.id, `it has forgotten ${what}`),
  };
}

function paceOf({ clocks, heldDisks, disks, ready }: State, { id }: SimNode): Pace {
  return (way, _, run) => {
    if (way === "clock") clocks.set(id, run);
    else if (way === "log drains" && heldDisks.has(id)) disks.set(id, run);
    else ready.push(run);
  };
}

/** The body of a frame that a node sends; the chains that it shows can be named from now on. */
export function bodyOf({ world, words }: State, frame: Uint8Array): Body {
  const opened = open(frame, world.members.cluster);
  if (!opened.ok) throw new Error(`a node sends what nobody accepts: ${opened.reason}`);
  const { body } = opened.value;
  if (body.$case === "appendEntries" || body.$case === "syncResponse") {
    words.learn(body.value.prevIndex, body.value.prevHash, body.value.entries);
  }
  return body;
}

export function putInFlight({ words, network }: State, from: NodeId, to: NodeId, frame: Uint8Array, body: Body): void {
  const message = { from, to, kind: body.$case, text: words.body(body), frame: frame.slice() };
  if (network.passes(message)) network.add(message);
}

/** No randomness, but a little difference between nodes. */
function still(id: number): Random {
  return {
    next: () => 0,
    between: (min, max) => Math.min(max, min + id),
    chance: () => false,
    pick: () => {
      throw new Error("nothing in a scenario is picked at random");
    },
  };
}
