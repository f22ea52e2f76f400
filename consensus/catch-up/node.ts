/**
 * Catching up for a node: reads its position from the consensus core, hands learned entries to the core, and decides when a standby is
 * ready to become a validator. Source: docs/internals/catching-up.md.
 */
import { encodeReady } from "../../wire/change.ts";
import { clientIdOf } from "../../wire/commanders.ts";
import { standbyClientOf, whyUnchangeable } from "../../wire/configuration.ts";
import { quorumOf } from "../../wire/quorum.ts";
import type { ClientId, Configuration, NodeId, RequestId } from "../../wire/types.ts";
import { isActive } from "../change.ts";
import { appliedIndexOf } from "../pacing/backlog.ts";
import type { Learned } from "../protocol.ts";
import { type State as Core, commitIndexOf, leaderOf } from "../state.ts";
import { lastIndex } from "../tail.ts";
import { seesProgress } from "../terms/timers.ts";
import { type CatchUp, catchUp, createCatchUp, sessionOf } from "./catch-up.ts";
import { nearEntriesMax } from "./limits.ts";
import {
  askForManifest,
  createManifestRequest,
  type ManifestRequest,
  type Measured,
  type Missed,
  receiveManifest,
  wantsManifest,
} from "./manifest-request.ts";
import { hasBegun, reportedCommitIndex } from "./node-reports.ts";
import { knownIndex, lackingBytes } from "./pauses.ts";
import type { Config, Effect, Event, Position } from "./protocol.ts";
import { knownIndexOf, newestOf, type Session } from "./session.ts";

export type NodeEffect =
  | Exclude<Effect, { kind: "committed" | "configured" }>
  /** An event for the core. */
  | Learned
  /** Mail for the applier. */
  | Measured
  /** Sign this command with the node's key, and submit it like a client's. */
  | { readonly kind: "command"; readonly client: ClientId; readonly request: RequestId; readonly payload: Uint8Array };

export type NodeCatchUp = {
  readonly name: string;
  readonly state: CatchUp;
  /** Entries that wait until the core has entered their configuration. */
  readonly waiting: Learned[];
  readonly manifest: ManifestRequest;
  /** The configuration for which this standby last said that it is ready, and when. */
  ready: { readonly base: number; readonly at: number } | undefined;
  /** Set once this node was removed and nobody needs it any more: it asks no more then. */
  farewell: string | undefined;
  /** The last advice to the operator, and its time. */
  noted: { readonly text: string; readonly at: number } | undefined;
};

/** No more entries are requested while so many answers wait for the core. */
const waitingMax = 4;
/** After so many SYNC requests without a useful answer, a validator also asks as a learner: its peers may all have been replaced. */
const failuresMin = 3;
const noteMs = 60_000;
/** Members answer within this time. */
const answerMs = 5_000;

export function createNodeCatchUp(name: string, config: Config): NodeCatchUp {
  return {
    name,
    state: createCatchUp(config),
    waiting: [],
    manifest: createManifestRequest(),
    ready: undefined,
    farewell: undefined,
    noted: undefined,
  };
}

/** A node may have become or ceased to be a validator without knowing, so it asks like a standby. Old clusters have none. */
export function askingIdOf(self: NodeId, configuration: Configuration): ClientId {
  return whyUnchangeable(configuration) === undefined ? standbyClientOf(self) : clientIdOf(self);
}

export function catchUpNode({ state, waiting, manifest }: NodeCatchUp, event: Event, now: number): NodeEffect[] {
  const measured = event.kind === "frame" && receiveManifest(manifest, state.config, event.node, event.frame);
  const effects: NodeEffect[] = measured ? [measured] : [];
  for (const effect of catchUp(state, event, now)) {
    if (effect.kind === "committed") waiting.push({ ...effect, kind: "learned", isFar: isLearnerFar(state) });
    else if (effect.kind !== "configured") effects.push(effect);
  }
  return effects;
}

/** True if f+1 validators have committed far more than the learner has got. */
function isLearnerFar(state: CatchUp): boolean {
  const session = sessionOf(state);
  return session !== undefined && (knownIndexOf(session) ?? 0) > session.learner.index + nearEntriesMax;
}

/** Whether this node has a link from another one. */
type IsReachedBy = (node: number) => boolean;

/** To be called after each tick of the core. `missed` is the last checkpoint that the applier has missed. */
export function tickNode(
  node: NodeCatchUp,
  { core, missed }: { readonly core: Core; readonly missed: Missed | undefined },
  now: number,
  isReachedBy: IsReachedBy,
): NodeEffect[] {
  // The core takes a moment to enter a configuration.
  if (core.successor !== undefined) return [];
  const learned = node.waiting.splice(0, 1);
  const needsManifest = wantsManifest(node.manifest, missed, now);
  const effects = catchUpNode(node, { kind: "tick", position: positionOf(node, core, needsManifest) }, now);
  const { stage } = node.state;
  if (needsManifest && stage.kind === "learning") effects.push(...askForManifest(node.manifest, stage.session));
  if (!isActive(core)) effects.push(...sayReady(node, core, now, isReachedBy), ...advise(node, core, now));
  return [...effects, ...learned];
}

function positionOf({ state, waiting, farewell }: NodeCatchUp, core: Core, needsManifest: boolean): Position {
  const { configuration, origin, tail, sync, backlog } = core;
  const leader = leaderOf(core);
  const hasLeader = leader !== undefined;
  // In a slow round, peers have nothing to answer.
  const isOnlySlow = seesProgress(core) && knownIndex(core) <= lastIndex(tail) && core.pendingCommit === undefined;
  // A validator that began to learn goes on until there is a leader to follow.
  const isLost = (sync.fetchFailures >= failuresMin && !isOnlySlow) || (sessionOf(state) !== undefined && !hasLeader);
  return {
    committed: { index: tail.base, hash: tail.baseHash },
    inForce: { configuration, origin },
    appliedIndex: appliedIndexOf(backlog, tail.base),
    fetchedIndex: tail.base,
    hasRoom: waiting.length < waitingMax,
    needsLearner: !isActive(core) || isLost || sync.isCutOff,
    needsManifest,
    syncIndex: knownIndex(core),
    lackingBytes: lackingBytes(core),
    leader,
    isRetired: farewell !== undefined,
  };
}

/** Repeated until it is in the log. A later configuration gives it a higher request number. */
function sayReady(node: NodeCatchUp, core: Core, now: number, isReachedBy: IsReachedBy): NodeEffect[] {
  const { joining, index: base } = core.configuration;
  const { self } = core.config;
  const session = sessionOf(node.state);
  if (session === undefined || joining?.join.includes(self) !== true || joining.ready.includes(self)) return [];
  const reported = reportedCommitIndex(session.members.reports, core);
  if (reported === undefined || appliedIndexOf(core.backlog, commitIndexOf(core)) + nearEntriesMax < reported)
    return [];
  if (!isReachable(core.configuration, (id) => id === self || isReachedBy(id))) return [];
  if (node.ready?.base === base && now < node.ready.at + session.config.reportMs) return [];
  node.ready = { base, at: now };
  const request = (base + 1) as RequestId;
  return [{ kind: "command", client: standbyClientOf(self), request, payload: encodeReady({ base }) }];
}

/** A standby gets the log over connections that it opens itself, but can vote only if a present and a future quorum reach it. */
function isReachable({ validators, joining }: Configuration, isReachedBy: IsReachedBy): boolean {
  const present = validators.map(({ id }) => id);
  const future = [...present.filter((id) => !joining?.leave.includes(id)), ...(joining?.join ?? [])];
  return [present, future].every((ids) => ids.filter(isReachedBy).length >= quorumOf(ids.length));
}

/** Tells the operator, once a minute, what can be done with a node that is no member. */
function advise(node: NodeCatchUp, core: Core, now: number): NodeEffect[] {
  const session = sessionOf(node.state);
  const text = node.farewell ?? (session && adviceFor(node, session, core));
  const { noted } = node;
  if (text === undefined || (text === noted?.text && now < noted.at + noteMs)) return [];
  node.noted = { text, at: now };
  return [{ kind: "note", level: "info", text }];
}

function adviceFor(node: NodeCatchUp, session: Session, { configuration, config }: Core): string | undefined {
  const { reports } = session.members;
  const hasWaited = session.now >= session.begunAt + answerMs;
  if (hasWaited && !session.hasReached)
    return "no node answers at the known addresses: add a [[peer]] with the clients address of a present member";
  if (configuration.standbys.some(({ id }) => id === config.self)) return undefined;
  const removal = configuration.retired.find(({ role, id }) => role === "node" && id === config.self);
  if (removal === undefined) {
    const isUnknown = hasWaited && reports.size === 0;
    return isUnknown ? `no member knows this node yet. Next: juno member add ${node.name}.card` : undefined;
  }
  // Before, this node may be one of those that alone have the certificate of its removal.
  if (hasBegun(reports, newestOf(session)))
    node.farewell = `this node was removed at #${removal.lastIndex} and may be switched off`;
  return node.farewell;
}
