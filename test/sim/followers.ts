/**
 * Nodes that follow the log as learners: standbys, removed nodes, and validators whose peers do not answer. As in real nodes
 * (cluster/learner/node-follower.ts), the learner asks one node after the other, and consensus writes and applies what it learns.
 * Answers come from the other node's disk, without frames.
 */

import type { Members } from "../../actors/members.ts";
import {
  createLearner,
  knownCommitIndex,
  type Learner,
  type LearnerEvent,
  learn,
} from "../../consensus/catch-up/learner.ts";
import { logSources } from "../../consensus/catch-up/log-sources.ts";
import { isActive } from "../../consensus/change.ts";
import { needsLearner } from "../../consensus/next-core.ts";
import { type State as Core, commitIndexOf } from "../../consensus/state.ts";
import { encodeReady } from "../../wire/change.ts";
import { commandWriter } from "../../wire/command-writer.ts";
import { type InForce, standbyClientOf } from "../../wire/configuration.ts";
import { gather, type Row, type Segment } from "../../wire/entries.ts";
import type { ClientId, Digest, LogIndex, NodeId, RequestId } from "../../wire/types.ts";
import { nodeName } from "./cluster.ts";
import { type SimCrypto, seedFor } from "./crypto.ts";
import type { Network } from "./network.ts";
import type { Random } from "./random.ts";
import type { Schedule } from "./schedule.ts";
import { learnNow, type SimNode } from "./sim-node.ts";

export type Around = {
  readonly crypto: SimCrypto;
  readonly members: Members;
  readonly schedule: Schedule;
  readonly choose: Random;
  readonly nodes: readonly SimNode[];
  readonly network: Pick<Network, "reaches">;
  readonly healed: () => boolean;
  readonly put: (client: ClientId, to: NodeId, frame: Uint8Array) => void;
  readonly noteSigned: (payload: Uint8Array) => void;
};

/** What one life of a node learns. */
type Follower = {
  readonly life: number;
  /** As its settings were when it last read them. */
  peers: SimNode["peers"];
  learner: Learner | undefined;
  /** The newest configuration that it has heard of: the log may be behind it. */
  newest: InForce;
  readonly waiting: Parameters<typeof learnNow>[1][];
};

export type Followers = {
  /** To be called at each tick of a node's consensus. */
  readonly tick: (node: SimNode) => void;
};

/** A standby has caught up if so many entries or fewer are missing. */
const behindMax = 3;
/** How long a node waits for new entries before it answers. */
const newsMs = 100;
const waitingMax = 4;

export function createFollowers(around: Around): Followers {
  const followers = new Map<number, Follower>();
  const requests = new Map<NodeId, number>();
  return {
    tick: (node) => {
      const core = node.actors?.consensus.core;
      if (core === undefined || core.successor !== undefined) return;
      const known = followers.get(node.slot);
      if (known?.life !== node.life && !needsLearner(core, false)) return;
      const own = known?.life === node.life ? known : createFollower(node, core);
      followers.set(node.slot, own);
      update(around, node, own, core);
      if (isActive(core) || around.healed() || !isReady(node, own, core) || !around.choose.chance(0.2)) return;
      const request = (requests.get(node.id) ?? 0) + 1;
      requests.set(node.id, request);
      sayReady(around, node, core, request as RequestId);
    },
  };
}

function createFollower({ life, peers }: SimNode, { configuration, origin }: Core): Follower {
  return { life, peers, learner: undefined, newest: { configuration, origin }, waiting: [] };
}

function update(around: Around, node: SimNode, own: Follower, core: Core): void {
  const next = own.waiting.shift();
  if (next !== undefined) learnNow(node, next);
  else if (!needsLearner(core, own.learner !== undefined)) own.learner = undefined;
  else if (own.learner === undefined) {
    const { configuration, origin } = core;
    const inForce = { configuration, origin };
    own.learner = createLearner({
      nodes: sourcesOf(node, own.newest, inForce),
      hash: around.members.hash,
      verify: around.crypto.engine.verify,
      from: { index: commitIndexOf(core), hash: core.tail.baseHash },
      inForce,
    });
  }
  if (own.learner !== undefined && own.peers !== node.peers) {
    own.peers = node.peers;
    handle(around, node, own, { kind: "nodes", nodes: sourcesOf(node, own.newest, own.learner.inForce) });
  }
  handle(around, node, own, { kind: "room", hasRoom: own.waiting.length < waitingMax });
  handle(around, node, own, { kind: "tick", now: around.schedule.now() });
}

function sourcesOf({ id, peers = [] }: SimNode, newest: InForce, reached: InForce): NodeId[] {
  return [...logSources(newest.configuration, reached.configuration, peers)].filter((one) => one !== id);
}

function handle(around: Around, node: SimNode, own: Follower, event: LearnerEvent): void {
  if (own.learner === undefined) return;
  for (const effect of learn(own.learner, event)) {
    if (effect.kind === "ask") ask(around, node, own, effect.node, effect.fromIndex);
    if (effect.kind === "committed") own.waiting.push({ ...effect, kind: "learned" });
    if (effect.kind === "configured") hearOf(around, node, own, effect.inForce);
    if (effect.kind === "lied") throw new Error(`node ${effect.node} sent node ${node.id} ${effect.reason}`);
  }
}

function hearOf(around: Around, node: SimNode, own: Follower, inForce: InForce): void {
  if (own.learner === undefined) return;
  if (inForce.origin.index > own.newest.origin.index) own.newest = inForce;
  handle(around, node, own, { kind: "nodes", nodes: sourcesOf(node, own.newest, own.learner.inForce) });
}

/** A request that is lost gets no answer. Nodes that are down, or stay away for good, refuse the connection. */
function ask(around: Around, node: SimNode, own: Follower, to: NodeId, fromIndex: LogIndex): void {
  const { schedule, choose, nodes, network } = around;
  const source = nodes.find(({ id }) => id === to);
  const { learner } = own;
  const isCurrent = (): boolean => node.life === own.life && own.learner === learner;
  const answer = (mayWait: boolean): void => {
    if (source === undefined || !isCurrent()) return;
    const isReached = network.reaches(node.slot, source.slot) && network.reaches(source.slot, node.slot);
    if (source.actors === undefined || (!isReached && around.healed())) {
      handle(around, node, own, { kind: "failed", node: to });
      return;
    }
    if (!isReached) return;
    const found = answerOf(source, standbyClientOf(node.id), fromIndex);
    if (found === undefined) handle(around, node, own, { kind: "failed", node: to });
    else if (found.entries.count === 0 && mayWait) schedule.after(newsMs, () => answer(false));
    else {
      const { members } = source.actors.receiver;
      if (members.origin.index > own.newest.origin.index) hearOf(around, node, own, members);
      handle(around, node, own, { kind: "answer", node: to, ...found });
    }
  };
  schedule.after(0.2 + 4 * choose.next(), () => answer(true));
}

/** Undefined for a node that the source does not know. Former members get no entries above the first ones after their removal. */
function answerOf({ id, actors, disk }: SimNode, client: ClientId, fromIndex: LogIndex) {
  const follower = actors?.receiver.members.followers.get(client);
  if (follower === undefined) return undefined;
  const { segments, commit } = fromIndex <= (follower.lastIndex ?? fromIndex) ? disk.certified(fromIndex) : nothing;
  const rows = segments.flatMap(({ entries }) =>
    Array.from({ length: entries.count }, (_, row): Row => ({ entries, row })),
  );
  const prevIndex = (fromIndex - 1) as LogIndex;
  const prevHash = disk.hashAt(prevIndex) ?? (new Uint8Array(0) as Digest);
  const header = { node: id, prevIndex, prevHash, commit, commitIndex: disk.commitIndex() };
  return { header, entries: gather(rows, (bytes) => new Uint8Array(bytes)) };
}

const nothing: { readonly segments: readonly Segment[]; readonly commit: undefined } = {
  segments: [],
  commit: undefined,
};

function isReady({ id }: SimNode, { learner }: Follower, core: Core): boolean {
  const { joining } = core.configuration;
  if (learner === undefined || joining?.join.includes(id) !== true || joining.ready.includes(id)) return false;
  return commitIndexOf(core) + behindMax >= (knownCommitIndex(learner) ?? Number.POSITIVE_INFINITY);
}

/** A standby that has caught up can become a validator. */
function sayReady(
  { crypto, members, nodes, choose, put, noteSigned }: Around,
  { id }: SimNode,
  core: Core,
  request: RequestId,
): void {
  const payload = encodeReady({ base: core.configuration.index });
  noteSigned(payload);
  const client = standbyClientOf(id);
  const sign = (input: Uint8Array): Uint8Array => crypto.engine.sign(input, seedFor(nodeName(id)));
  put(client, choose.pick(nodes).id, commandWriter(members.cluster, client, sign)(request, payload));
}
