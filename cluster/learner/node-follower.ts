/**
 * Lets a node follow the log as a learner: while it is no validator, and while its peers answer no requests, since these may all
 * have been replaced. What it learns goes to consensus, which writes and applies it like what it has committed itself.
 */

import { knownIndex } from "../../consensus/catch-up/sync.ts";
import { isActive } from "../../consensus/change.ts";
import { needsLearner } from "../../consensus/next-core.ts";
import { type State as Core, commitIndexOf } from "../../consensus/state.ts";
import { loadEngine } from "../../pools/engine.ts";
import { standbyClientOf } from "../../wire/configuration.ts";
import { decodeGenesis } from "../../wire/genesis.ts";
import type { LogIndex } from "../../wire/types.ts";
import type { NodeSetup } from "../threads/boot.ts";
import { type FollowOptions, followLog, type LogFollower } from "./follow-log.ts";
import { hasBegun, reportedCommitIndex } from "./node-reports.ts";

/** Entries for consensus, with the certificate for the last one. */
type Learned = {
  readonly kind: "learned";
  readonly segments: Parameters<FollowOptions["onCommitted"]>[0];
  readonly certificate: Parameters<FollowOptions["onCommitted"]>[1];
};

export type NodeFollower = {
  readonly setup: NodeSetup;
  readonly deliver: (mail: Learned) => void;
  readonly note: (level: "info" | "warn", text: string) => void;
  log: LogFollower | undefined;
  /** Entries that wait until consensus has entered their configuration. */
  readonly waiting: Learned[];
  isStarting: boolean;
  isClosed: boolean;
  begunAt: number;
  /** Set once this node was removed and nobody needs it any more: it asks no more then. */
  farewell: string | undefined;
  /** What the operator was last told, and when. */
  noted: { readonly text: string; readonly at: number } | undefined;
};

/** No more entries are requested while the state machine has so much work ahead, in microseconds, or so many chunks wait. */
const aheadWorkMax = 1_000_000;
const waitingMax = 4;
/** A standby has caught up if so many entries or fewer are missing. */
const behindMax = 1_024;
const noteMs = 60_000;
/** Members answer within this time. */
const answerMs = 5_000;

export function createNodeFollower(parts: Pick<NodeFollower, "setup" | "deliver" | "note">): NodeFollower {
  return {
    ...parts,
    log: undefined,
    waiting: [],
    isStarting: false,
    isClosed: false,
    begunAt: 0,
    farewell: undefined,
    noted: undefined,
  };
}

/** To be called at each tick of consensus. */
export function updateFollower(follower: NodeFollower, coreNow: () => Core): void {
  const core = coreNow();
  // Consensus takes a moment to enter a configuration.
  if (core.successor !== undefined) return;
  const { log, waiting } = follower;
  const next = waiting.shift();
  if (next !== undefined) follower.deliver(next);
  else if (follower.farewell !== undefined || !needsLearner(core, log !== undefined)) {
    void log?.close();
    follower.log = undefined;
  } else if (log === undefined && !follower.isStarting) void begin(follower, coreNow);
  log?.setRoom(core.backlog.committedWork < aheadWorkMax && waiting.length < waitingMax);
  // The entries may have ended the configuration.
  if (core.successor === undefined && !isActive(core)) noteAdvice(follower, core);
}

async function begin(follower: NodeFollower, coreNow: () => Core): Promise<void> {
  const { setup, note } = follower;
  follower.isStarting = true;
  const genesis = decodeGenesis(setup.genesis);
  if (!genesis.ok) throw new Error(genesis.reason);
  // It signs and checks little, so an engine for batches would only take memory.
  const engine = await loadEngine("openssl");
  follower.isStarting = false;
  const core = coreNow();
  if (follower.isClosed || core.successor !== undefined) return;
  follower.begunAt = performance.now();
  follower.log = followLog({
    genesis: genesis.value,
    client: standbyClientOf(setup.self),
    self: setup.self,
    sign: (message) => engine.sign(message, setup.secretSeed),
    verify: engine.verify,
    urls: setup.learnFrom,
    ...(setup.tls === undefined ? {} : { tls: setup.tls }),
    from: { index: commitIndexOf(core), hash: core.tail.baseHash },
    inForce: core,
    allocate: (bytes) => new Uint8Array(new SharedArrayBuffer(bytes)),
    onCommitted: (segments, certificate) => follower.waiting.push({ kind: "learned", segments, certificate }),
    onLie: (node, reason) => note("warn", `node ${node} sent ${reason}`),
    onConflict: (reason) => {
      // It ends the node.
      throw new Error(`${reason}. This node cannot go on: put a new one in its place`);
    },
  });
}

export async function closeFollower(follower: NodeFollower): Promise<void> {
  follower.isClosed = true;
  await follower.log?.close();
}

/** The configuration in which this standby can say that it is ready to become a validator; undefined if it cannot. */
export function readyFor({ setup, log }: NodeFollower, core: Core): LogIndex | undefined {
  const { joining, index } = core.configuration;
  const isExpected = joining?.join.includes(setup.self) === true && !joining.ready.includes(setup.self);
  const reported = log === undefined || !isExpected ? undefined : reportedCommitIndex(log.reports(), core);
  return reported !== undefined && commitIndexOf(core) + behindMax >= reported ? (index as LogIndex) : undefined;
}

/** How far the log is committed, as far as consensus or f+1 validators say. */
export function knownIndexOf({ log }: NodeFollower, core: Core): number {
  return Math.max(knownIndex(core), (log && reportedCommitIndex(log.reports(), log.newest())) ?? 0);
}

/** Tells the operator, once a minute, what can be done with a node that is no member. */
function noteAdvice(follower: NodeFollower, core: Core): void {
  const text = follower.farewell ?? adviceFor(follower, core);
  const now = performance.now();
  const { noted } = follower;
  if (text === undefined || (text === noted?.text && now < noted.at + noteMs)) return;
  follower.noted = { text, at: now };
  follower.note("info", text);
}

function adviceFor(follower: NodeFollower, core: Core): string | undefined {
  const { setup, log, begunAt } = follower;
  const { standbys, retired } = core.configuration;
  if (log === undefined) return undefined;
  const hasWaited = performance.now() >= begunAt + answerMs;
  if (hasWaited && !log.haveReached())
    return "no node answers at the known addresses: add a [[peer]] with the clients address of a present member";
  if (standbys.some(({ id }) => id === setup.self)) return undefined;
  const reports = log.reports();
  const removal = retired.find(({ role, id }) => role === "node" && id === setup.self);
  if (removal === undefined) {
    const isUnknown = hasWaited && reports.size === 0;
    return isUnknown ? `no member knows this node yet. Next: juno member add ${setup.name}.card` : undefined;
  }
  // Before, this node may be one of those that alone have the certificate of its removal.
  if (hasBegun(reports, log.newest()))
    follower.farewell = `this node was removed at #${removal.lastIndex} and may be switched off`;
  return follower.farewell;
}
