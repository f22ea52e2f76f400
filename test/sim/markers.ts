/** Rare events by name. A run counts them, and a test asserts that runs reach them. */

import type { ActorName, Mailbox } from "../../actors/mailbox.ts";
import { commitIndexOf, nothingMore, type State } from "../../consensus/state.ts";
import type { Point } from "../../wire/types.ts";
import {
  type ChangeMarker,
  type ChangesSeen,
  changeMarkers,
  changesSeen,
  createChangesSeen,
  lastChange,
} from "./change-markers.ts";
import type { SimNode } from "./sim-node.ts";
import type { Invariant } from "./world.ts";

const others = [
  "a leader is elected with a lock of an earlier term",
  "a lock is carried over an election and committed",
  "a suffix is displaced",
  "a locked suffix is displaced and kept aside",
  "a displaced suffix is proposed again",
  "a candidate is refused for its lock",
  "a refused candidate learns the lock and wins",
  "a commit is learned by catching up",
  "a commit certificate waits for its chain",
  "a replication certificate waits for its chain",
  "a certificate brings a node into a term",
  "a vote is held back until its rank is due",
  "a candidate of a later rank wins",
  "a node restarts with a lock above its commit",
  "a node restarts in a term it voted in",
  "a leader falls and comes back",
  "two nodes lead different terms at once",
  "an entry is committed in a later term than its own",
  "a command has two places in the log",
  "a leader hands over",
  "a log ends at a heartbeat",
  "a node catches up from genesis",
  "a node restarts from a checkpoint",
  "validators agree on a checkpoint before a node has its hash",
  "a node gets the manifest of a missed checkpoint",
  "a term ends without a leader",
  "the election timer fires six times without progress",
  "a leader gives way to a higher term",
  "a candidate gives up its term",
  "two candidates in one term",
  "a node behind is shown the term",
  "what was acknowledged is displaced by a commit",
  "a leader's window is full",
  "a node asks for a term while it leads",
  "a complaint of a follower reaches its leader",
  "a leader serves what is committed",
  "a vote comes after its term",
  "a command comes again after its commit",
  "commands wait while nobody leads",
  "a node applies what it had committed in an earlier life",
] as const;

/** Counted by hosts.ts. */
const ofHosts = [
  "a node prunes its log",
  "a node installs a snapshot",
  "a snapshot brings changes of the members",
  "a source lies to a node that catches up",
] as const;

export type Marker = (typeof others)[number] | (typeof ofHosts)[number] | ChangeMarker;

export const markers: readonly Marker[] = [...others, ...ofHosts, ...changeMarkers];

/** Knowledge of each node, by id. */
type Book = {
  readonly counts: Map<Marker, number>;
  readonly before: Map<number, Seen>;
  readonly refused: Set<number>;
  readonly led: Set<number>;
  /** Terms that nodes lead now, and for which they are candidates. */
  readonly leading: Map<number, number>;
  readonly running: Map<number, number>;
  /** Term of the leader's lock, by term. */
  readonly ledTerms: Map<number, number>;
  readonly changes: ChangesSeen;
};

/** Counts markers. It watches the run like an invariant, but never fails. */
export function createMarkers(): {
  readonly watch: Invariant;
  readonly counts: Map<Marker, number>;
  readonly count: (marker: Marker) => void;
} {
  const seen: Book = {
    counts: new Map(),
    before: new Map(),
    refused: new Set(),
    led: new Set(),
    leading: new Map(),
    running: new Map(),
    ledTerms: new Map(),
    changes: createChangesSeen(),
  };
  const watch: Invariant = {
    name: "markers",
    onBoot: (_, node) => onBoot(seen, node),
    onStep: (_, node, actor, mail) => onStep(seen, node, actor, mail),
    onSurvey: ({ nodes }) => {
      for (const { actors } of nodes) {
        if ((actors?.applier.counters.repeats ?? 0) > 0) hit(seen, "a command has two places in the log");
      }
    },
  };
  return { watch, counts: seen.counts, count: (marker) => hit(seen, marker) };
}

function hit({ counts }: Book, marker: Marker): void {
  counts.set(marker, (counts.get(marker) ?? 0) + 1);
}

function onBoot(seen: Book, node: SimNode): void {
  if ((node.actors?.restoredIndex ?? 0) > 0) hit(seen, "a node restarts from a checkpoint");
  seen.before.delete(node.id);
  seen.leading.delete(node.id);
  seen.running.delete(node.id);
  const core = node.actors?.consensus.core;
  if (core === undefined) return;
  if (core.lock !== undefined && core.lock.index > commitIndexOf(core)) {
    hit(seen, "a node restarts with a lock above its commit");
  }
  if (core.vote !== undefined) hit(seen, "a node restarts in a term it voted in");
  if (core.origin.index > 0 && core.term === core.origin.term)
    hit(seen, "a node restarts between a change and its first term");
}

function onStep(seen: Book, node: SimNode, actor: ActorName, mail: Mailbox[ActorName]): void {
  if (mail.kind === "measured") hit(seen, "a node gets the manifest of a missed checkpoint");
  if (mail.kind === "hashed" && node.actors?.applier.checkpoints.sameAt === mail.index)
    hit(seen, "validators agree on a checkpoint before a node has its hash");
  if (actor !== "consensus") {
    noteOthers(seen, node, actor, mail);
    return;
  }
  if (mail.kind === "replayed") hit(seen, "a node applies what it had committed in an earlier life");
  const core = node.actors?.consensus.core;
  if (core === undefined) return;
  const was = seen.before.get(node.id);
  if (was !== undefined) for (const marker of changesSeen(seen.changes, was, core, mail.kind)) hit(seen, marker);
  // Each configuration counts its own terms.
  if (was?.configuration !== core.origin.index) seen.before.delete(node.id);
  if (was?.configuration === core.origin.index) noteConsensus(seen, node, was, core, mail);
  seen.before.set(node.id, seenOf(core));
}

/** Mail of log and applier. */
function noteOthers(seen: Book, node: SimNode, actor: ActorName, mail: Mailbox[ActorName]): void {
  if (actor === "log" && mail.kind === "write") {
    const { truncateAfter, append, displaced } = mail.write;
    if (truncateAfter !== undefined) hit(seen, "a suffix is displaced");
    if (truncateAfter !== undefined && append === undefined && displaced === undefined)
      hit(seen, "a log ends at a heartbeat");
  }
  if (actor === "log" && mail.kind === "serve" && node.actors?.consensus.core.role.kind === "leader") {
    hit(seen, "a leader serves what is committed");
  }
  if (actor === "applier" && mail.kind === "repeat") hit(seen, "a command comes again after its commit");
}

function noteConsensus(seen: Book, node: SimNode, was: Seen, core: State, mail: Mailbox[ActorName]): void {
  const { kind } = mail;
  if (kind === "nack" && core.role.kind === "leader") hit(seen, "a complaint of a follower reaches its leader");
  if (kind === "requestVoteResponse" && mail.value.term < core.term) hit(seen, "a vote comes after its term");
  if (kind === "ping" && mail.value.term < core.term) hit(seen, "a node behind is shown the term");
  const changed = was.term !== core.term;
  if (changed && (kind === "replicated" || kind === "committed" || kind === "syncResponse")) {
    hit(seen, "a certificate brings a node into a term");
  }
  const commitIndex = commitIndexOf(core);
  if (kind === "syncResponse" && commitIndex > was.commit) {
    hit(seen, "a commit is learned by catching up");
    if (was.commit === 0) hit(seen, "a node catches up from genesis");
  }
  if (changed && core.isAfterHandOver) hit(seen, "a leader hands over");
  if (commitIndex > was.commit && core.commit !== undefined) {
    if (was.lowestTerm > 0 && was.lowestTerm < core.commit.term) {
      hit(seen, "an entry is committed in a later term than its own");
    }
  }
  compare(seen, node.id, was, core);
  if (seen.leading.size > 1 && was.role !== "leader" && core.role.kind === "leader") {
    hit(seen, "two nodes lead different terms at once");
  }
}

function compare(seen: Book, id: number, was: Seen, core: State): void {
  if (core.role.kind === "leader" && was.role !== "leader") noteElection(seen, id, was, core, core.role.proof.lock);
  compareRoles(seen, id, was, core);
  compareWork(seen, id, was, core);
  compareLogs(seen, was, core);
}

function noteElection(seen: Book, id: number, was: Seen, core: State, lock: Point | undefined): void {
  const lockTerm = lock?.term ?? 0;
  seen.ledTerms.set(core.term, lockTerm);
  if (lockTerm > 0 && (lock?.index ?? 0) > was.commit) {
    hit(seen, "a leader is elected with a lock of an earlier term");
  }
  if (seen.refused.delete(id)) hit(seen, "a refused candidate learns the lock and wins");
  if (rankIn(core) > 0) hit(seen, "a candidate of a later rank wins");
  if (seen.led.has(id)) hit(seen, "a leader falls and comes back");
  seen.led.add(id);
}

function compareRoles(seen: Book, id: number, was: Seen, { role, term, askedTick }: State): void {
  if (was.role === "leader" && role.kind !== "leader" && term > was.term)
    hit(seen, "a leader gives way to a higher term");
  if (was.role === "leader" && askedTick !== undefined && !was.hasAsked)
    hit(seen, "a node asks for a term while it leads");
  if (was.role === "candidate" && role.kind === "follower" && role.leader === undefined) {
    hit(seen, "a candidate gives up its term");
  }
  if (role.kind !== "candidate") seen.running.delete(id);
  else if (seen.running.get(id) !== term) {
    if ([...seen.running.values()].includes(term)) hit(seen, "two candidates in one term");
    seen.running.set(id, term);
  }
}

function compareWork(seen: Book, id: number, was: Seen, core: State): void {
  const { role, term } = core;
  if (!was.silenced && core.acknowledged === nothingMore) hit(seen, "what was acknowledged is displaced by a commit");
  if (role.kind === "leader" && core.pool.waitingCount > 0 && role.inFlight.length >= core.config.windowBatches) {
    hit(seen, "a leader's window is full");
  }
  if (was.waiting === 0 && core.pool.waitingCount > 0 && role.kind === "follower" && role.leader === undefined) {
    hit(seen, "commands wait while nobody leads");
  }
  if (role.kind === "leader") seen.leading.set(id, term);
  else seen.leading.delete(id);
  if (role.kind === "candidate" && role.shownLocks.size > 0 && !seen.refused.has(id)) {
    seen.refused.add(id);
    hit(seen, "a candidate is refused for its lock");
  }
}

function compareLogs(seen: Book, was: Seen, core: State): void {
  const { role, lock, displaced, term } = core;
  if (was.displaced === 0 && displaced.length > 0) hit(seen, "a locked suffix is displaced and kept aside");
  if (was.displaced > 0 && displaced.length === 0 && role.kind === "candidate" && was.role === "follower") {
    hit(seen, "a displaced suffix is proposed again");
  }
  if (!was.pendingCommit && core.pendingCommit !== undefined) hit(seen, "a commit certificate waits for its chain");
  if (!was.pendingReplication && core.pendingReplication !== undefined) {
    hit(seen, "a replication certificate waits for its chain");
  }
  if (was.held === 0 && core.heldVotes.size > 0) hit(seen, "a vote is held back until its rank is due");
  if ((core.stall?.firings ?? 0) >= 6 && was.firings < 6)
    hit(seen, "the election timer fires six times without progress");
  if (term > was.term + 0 && was.term > 0 && was.leaderless && was.role !== "leader")
    hit(seen, "a term ends without a leader");
  const commitIndex = commitIndexOf(core);
  if (commitIndex > was.commit && core.commit !== undefined && lock !== undefined) {
    if ((seen.ledTerms.get(core.commit.term) ?? 0) > 0 && was.lockTerm > 0 && was.lockTerm < core.commit.term) {
      hit(seen, "a lock is carried over an election and committed");
    }
  }
}

type Seen = {
  readonly role: string;
  readonly term: number;
  readonly hasAsked: boolean;
  readonly commit: number;
  readonly displaced: number;
  readonly pendingCommit: boolean;
  readonly pendingReplication: boolean;
  readonly held: number;
  readonly firings: number;
  readonly leaderless: boolean;
  readonly lockTerm: number;
  readonly lowestTerm: number;
  readonly waiting: number;
  readonly silenced: boolean;
  readonly configuration: number;
  readonly lastChange: string | undefined;
};

function seenOf(core: State): Seen {
  const { role, lock, tail } = core;
  return {
    role: role.kind,
    term: core.term,
    hasAsked: core.askedTick !== undefined,
    commit: commitIndexOf(core),
    displaced: core.displaced.length,
    pendingCommit: core.pendingCommit !== undefined,
    pendingReplication: core.pendingReplication !== undefined,
    held: core.heldVotes.size,
    firings: core.stall?.firings ?? 0,
    leaderless: role.kind === "follower" && role.leader === undefined,
    lockTerm: lock !== undefined && lock.index > commitIndexOf(core) ? lock.term : 0,
    lowestTerm: tail.segments[0]?.entries.terms[0] ?? 0,
    waiting: core.pool.waitingCount,
    silenced: core.acknowledged === nothingMore,
    configuration: core.origin.index,
    lastChange: lastChange(core),
  };
}

function rankIn({ config, validators, term }: State): number {
  return (validators.indexOf(config.self) - (term % validators.length) + validators.length) % validators.length;
}
