/**
 * Consensus: runs the pure core, and turns its effects into mail.
 *
 * In    every event of consensus/protocol.ts: votes, AEs, commands, `awaited` from receiver; own votes, `refused` from sender; certificates
 *       from the commit tracker; ticks from its clock; `replayed` from log and `restored` from applier at the start;
 *       `configured` from receiver, sender and commit tracker; `missed` from applier
 * Out   `write`, `serve`, `applyStored` to log; `send`, `leader` to sender; `apply`, `repeat` to applier; `committedUpTo` to commit tracker and
 *       receiver; `credit`, `term`, `gathering`, `partsRules` to receiver; `configured` to receiver and sender
 * Owns  term, vote, lock, role, the uncommitted log, the leader's batches and windows
 * Rule  docs/internals/consensus.md, and the pages that it lists
 */

import type { Missed } from "../consensus/catch-up/manifest-request.ts";
import { knownIndex } from "../consensus/catch-up/pauses.ts";
import { isActive } from "../consensus/change.ts";
import { idleTicks } from "../consensus/idle.ts";
import { enterNext } from "../consensus/next-core.ts";
import { heldCounterOf, isGathering, workBoundOf } from "../consensus/pacing/batching.ts";
import { declareWork, restoreCommitted } from "../consensus/pacing/command-pool.ts";
import { tickMsOf } from "../consensus/pacing/round-work.ts";
import { partsWaitTicks, readersOfParts } from "../consensus/parts.ts";
import type { Effect, Event } from "../consensus/protocol.ts";
import { unrelayedClients } from "../consensus/relay.ts";
import type { RequestWindow } from "../consensus/request-window.ts";
import { type Forgotten, forgottenIn } from "../consensus/rolled-back.ts";
import {
  type State as Core,
  type Config as CoreConfig,
  commitIndexOf,
  createState,
  isAbstaining,
  leaderOf,
} from "../consensus/state.ts";
import { step } from "../consensus/step.ts";
import { lastIndex } from "../consensus/tail.ts";
import { markUsed } from "../consensus/used-requests.ts";
import type { Durable } from "../wire/durable.ts";
import type { Segment } from "../wire/entries.ts";
import type { ClientId, NodeId, Term } from "../wire/types.ts";
import { abstentionText } from "./abstention-text.ts";
import { type Barrier, type Configured, createBarrier, isComplete } from "./configured.ts";
import {
  createHeldWrites,
  type HeldWrites,
  hold,
  releaseAll,
  releaseAwaited,
  releaseLate,
  releaseWith,
} from "./held-writes.ts";
import { type Counters, type Post, tally, unreachable } from "./mailbox.ts";

export type Config = { readonly core: CoreConfig; readonly durable: Durable };

export type Mail =
  | Event
  /** From log, at the start of the node: entries committed before the restart, whose commands are not pending. */
  | {
      readonly kind: "replayed";
      readonly segments: readonly Segment[];
      /** The rules that decide about the first entry; by default those in force now. */
      readonly rules?: number;
    }
  /** From applier, if it starts from a checkpoint: the requests that took effect before it, which are not replayed. */
  | { readonly kind: "restored"; readonly clients: readonly (readonly [ClientId, RequestWindow])[] }
  /** From applier: the microseconds that the application in force declares for each command. */
  | { readonly kind: "declared"; readonly work: number }
  /** From the receiver of a standby: the nodes that have a link to it. */
  | { readonly kind: "reachedBy"; readonly nodes: readonly NodeId[] }
  /** From receiver: a client waits for the reader to send the entry at `index`. */
  | { readonly kind: "awaited"; readonly index: number }
  /** From applier: an agreed checkpoint whose size it needs. */
  | Missed
  | Configured;

export type Io = {
  /** Writes a line to the node's log for operators. */
  readonly note: (level: "info" | "warn", text: string, facts: object) => void;
  /**
   * Called when peers prove that this node signed something that its store does not have. Throws: the node could
   * contradict its own votes.
   */
  readonly forgotten: (what: Forgotten) => void;
};

export type State = {
  core: Core;
  reachedBy: readonly NodeId[];
  missed: Missed | undefined;
  /** From receiver, sender and commit tracker. */
  readonly barrier: Barrier;
  readonly io: Io;
  readonly counters: Counters;
  readonly held: HeldWrites;
  /** The ticks of the recent hand-overs that late commands have caused. */
  handOvers: readonly number[];
  /** The term and leader last reported to the receiver, which drops messages of earlier terms and other leaders. */
  reported: { readonly term: Term; readonly leader: NodeId | undefined };
  /** Whether the receiver lets commands wait unchecked. */
  isReceiverGathering: boolean;
  /** Those from which the last `partsRules` mail was made. */
  reportedGreetings: Core["greetings"] | undefined;
  /** The term in which the node has warned that it abstains, until it votes again. */
  abstainedTerm: Term | undefined;
};

export function start(config: Config, io: Io): State {
  return {
    core: createState(config.core, config.durable),
    reachedBy: [],
    missed: undefined,
    barrier: createBarrier(3),
    io,
    counters: {},
    held: createHeldWrites(),
    handOvers: [],
    reported: noLeader,
    isReceiverGathering: false,
    reportedGreetings: undefined,
    abstainedTerm: undefined,
  };
}

const noLeader = { term: 0 as Term, leader: undefined };

/** Throws if the core halts: a node that is not sure of its state must not vote. */
export function receive(state: State, mail: Mail): readonly Post[] {
  if (mail.kind === "replayed") {
    const { pool, configuration } = state.core;
    markUsed(pool, mail.segments, mail.rules ?? configuration.rules, configuration);
    return [];
  }
  if (mail.kind === "restored") {
    for (const [client, window] of mail.clients) restoreCommitted(state.core.pool, client, window);
    return [];
  }
  if (mail.kind === "declared") {
    declareWork(state.core.pool, mail.work);
    return [];
  }
  if (mail.kind === "reachedBy") {
    state.reachedBy = mail.nodes;
    return [];
  }
  if (mail.kind === "missed") {
    state.missed = mail;
    return [];
  }
  if (mail.kind === "awaited") {
    // A client can name any index. Without this limit, one request would keep all later certificates from sharing a sync.
    return toLog(releaseAwaited(state.held, Math.min(mail.index, lastIndex(state.core.tail) + 1)));
  }
  if (mail.kind === "tick") countHeldTime(state, mail.lag ?? 0);
  else tally(state.counters, mail.kind);
  if (mail.kind === "configured") return isComplete(state.barrier) ? enterConfiguration(state) : [];
  // While the core is closed, votes may be of the next configuration.
  const forgotten = isActive(state.core) ? forgottenIn(state.core, mail) : undefined;
  if (forgotten !== undefined) state.io.forgotten(forgotten);
  const posts: Post[] = [];
  // A leader's receiver begins to gather by itself when it passes commands on.
  if (mail.kind === "commands" && state.core.role.kind === "leader") state.isReceiverGathering = true;
  for (const effect of step(state.core, mail)) carryOut(state, effect, posts);
  logAbstention(state);
  posts.push(...reportParts(state), ...reportTerm(state), ...reportGathering(state));
  if (mail.kind === "tick") posts.push(...toLog(releaseLate(state.held)));
  return posts;
}

/** Counts the time for which each bound on work keeps a leader's commands waiting. */
function countHeldTime({ core, counters }: State, lag: number): void {
  const bound = workBoundOf(core);
  if (bound !== undefined) tally(counters, heldCounterOf(bound), Math.round((1 + lag) * tickMsOf(core.config)));
}

/** No more mail of the old configuration can come. */
function enterConfiguration(state: State): readonly Post[] {
  state.core = enterNext(state.core);
  state.reported = noLeader;
  const { validators, origin, term } = state.core;
  const text = `the configuration of entry ${origin.index} is in force: ${validators.length} validators`;
  state.io.note("info", text, { term, index: origin.index });
  return reportTerm(state);
}

/** Watches the state, since an abstention can also come from the store: after a snapshot, and after any restart. */
function logAbstention(state: State): void {
  const { core, io } = state;
  const term = isAbstaining(core) ? core.term : undefined;
  if (term === state.abstainedTerm) return;
  state.abstainedTerm = term;
  const facts = { term: core.term, index: commitIndexOf(core) };
  if (term === undefined) io.note("info", "this node votes again", facts);
  else io.note("warn", `this node ${abstentionText(term)}`, facts);
}

function reportTerm(state: State): readonly Post[] {
  const { term } = state.core;
  const leader = leaderOf(state.core);
  if (term === state.reported.term && leader === state.reported.leader) return [];
  if (term !== state.reported.term && state.core.isAfterHandOver)
    state.handOvers = [...recentHandOvers(state), state.core.tick];
  state.reported = { term, leader };
  return [
    { to: "receiver", mail: { kind: "term", term, leader } },
    { to: "sender", mail: { kind: "leader", leader, clients: unrelayedClients(state.core) } },
  ];
}

function reportParts(state: State): readonly Post[] {
  const { core } = state;
  if (state.reportedGreetings === core.greetings) return [];
  state.reportedGreetings = core.greetings;
  const waitMs = partsWaitTicks(core) * tickMsOf(core.config);
  return [{ to: "receiver", mail: { kind: "partsRules", waitMs, readers: readersOfParts(core) } }];
}

/** Once checked commands wait, the next batch is cut without notice, so the receiver must not keep others back. */
function reportGathering(state: State): readonly Post[] {
  const { core } = state;
  const isOn = isGathering(core) && core.pool.waitingCount === 0 && isActive(core);
  if (isOn === state.isReceiverGathering) return [];
  state.isReceiverGathering = isOn;
  return [{ to: "receiver", mail: { kind: "gathering", isOn } }];
}

/** In shortest election timeouts: five minutes by default. */
const recentTimeouts = 300;

function recentHandOvers({ handOvers, core }: State): number[] {
  return handOvers.filter((tick) => core.tick - tick < recentTimeouts * core.config.electionTimeoutTicksMin);
}

/** The number of coming ticks that lead to no mail. */
export function quietTicks({ core, held }: State): number {
  return held.writes.length > 0 ? 0 : idleTicks(core);
}

/** Removes and returns the writes that wait, as mail to the log; to be called when the node stops, too. */
export function releaseHeld({ held }: State): readonly Post[] {
  return toLog(releaseAll(held));
}

function toLog(writes: readonly Extract<Effect, { kind: "write" }>[]): readonly Post[] {
  return writes.map((mail) => ({ to: "log", mail }));
}

function carryOut(state: State, effect: Effect, posts: Post[]): void {
  switch (effect.kind) {
    case "send":
      posts.push({ to: "sender", mail: effect });
      return;
    case "write":
      if (!hold(state.held, effect)) posts.push(...toLog(releaseWith(state.held, effect)));
      return;
    case "serve":
    case "applyStored":
      posts.push(...releaseHeld(state), { to: "log", mail: effect });
      return;
    case "apply":
    case "repeat":
      posts.push({ to: "applier", mail: effect });
      return;
    case "committedUpTo":
      posts.push({ to: "commit-tracker", mail: effect }, { to: "receiver", mail: effect });
      return;
    case "configured":
      posts.push({ to: "receiver", mail: effect }, { to: "sender", mail: effect });
      return;
    case "credit":
      posts.push({ to: "receiver", mail: effect });
      return;
    case "note": {
      const { core } = state;
      state.io.note(effect.level, effect.text, { term: core.term, index: commitIndexOf(core) });
      return;
    }
    case "halt":
      throw new Error(effect.reason);
    default:
      unreachable(effect);
  }
}

/** What this node is in the configuration in force. One that joins later is a standby from the beginning. */
export function membershipOf({ configuration, config }: Core): "validator" | "standby" | "removed" {
  const { validators, standbys, retired } = configuration;
  if (validators.some(({ id }) => id === config.self)) return "validator";
  const isStandby = standbys.some(({ id }) => id === config.self);
  return isStandby || !retired.some(({ role, id }) => role === "node" && id === config.self) ? "standby" : "removed";
}

/** Summary shown by `juno status`. */
export function describe(state: State): object {
  const { core } = state;
  const { role } = core;
  const leader = leaderOf(core) ?? null;
  return {
    role: role.kind,
    term: core.term,
    endedTerms: { ...core.endedTerms },
    recentHandOvers: recentHandOvers(state).length,
    leader,
    commitIndex: commitIndexOf(core),
    lastIndex: lastIndex(core.tail),
    knownIndex: knownIndex(core),
    logHash: Buffer.from(core.tail.baseHash).toString("hex"),
    lock: core.lock === undefined ? null : { term: core.lock.term, index: core.lock.index },
    waiting: core.pool.waitingCount,
    isAbstaining: isAbstaining(core),
    configurationIndex: core.configuration.index,
    readOnly: core.configuration.readOnly,
    rules: core.configuration.rules,
    membership: membershipOf(core),
  };
}
