/**
 * How a run ends: faults heal, up to f nodes may stay away for good, and the others have to answer every command and agree (L2,
 * L3, L7, L9), keep their leader while nothing is wrong (L4, L5), commit a new command soon (L1, L2), and come back from a stop
 * of all of them at once with everything they answered (L8). Last, they have to agree on a new checkpoint. In some runs, links stay
 * broken at first, and the cluster has to answer in spite of them, also after a shutdown of all nodes. A flood first ends with
 * the death of f nodes, while the links keep their rates.
 */
import { standingOf } from "../../consensus/request-window.ts";
import type { State as Core } from "../../consensus/state.ts";
import { lastIndex } from "../../consensus/tail.ts";
import { quorumOf } from "../../wire/quorum.ts";
import type { NodeId, RequestId } from "../../wire/types.ts";
import type { ClientTraffic } from "./client-traffic.ts";
import { drawExiles } from "./exiles.ts";
import { electionsMsMax, killNodes, transferMsMax } from "./flood-end.ts";
import type { Intervals } from "./intervals.ts";
import { describeLinks, drawLinkSet, hubsOf, idsOf, type LinkSet, reachedFrom } from "./link-sets.ts";
import type { Membership } from "./membership.ts";
import type { Network } from "./network.ts";
import type { NodeLinks } from "./node-links.ts";
import { isFlood, type Options } from "./options.ts";
import { shutDown, stopMs } from "./process-ends.ts";
import { type Random, shuffled } from "./random.ts";
import type { Schedule } from "./schedule.ts";
import { crash, type SimNode } from "./sim-node.ts";
import { Broken, type Invariant } from "./world.ts";

type Around = {
  readonly options: Options;
  readonly intervals: Intervals;
  readonly healMsMax: number;
  readonly membership: Membership;
  readonly nodes: readonly SimNode[];
  readonly honest: readonly SimNode[];
  readonly liars: ReadonlySet<NodeId>;
  readonly clients: ClientTraffic;
  readonly schedule: Schedule;
  readonly network: Network;
  readonly links: NodeLinks;
  readonly choose: Random;
  readonly start: (node: SimNode) => void;
  readonly onlyRemovedKnow: () => void;
  readonly tell: (text: string) => void;
};

export type Ending = {
  /** The faults end now. */
  readonly heal: () => void;
  readonly isReached: () => boolean;
  /** False in the last step: behind logs of a single entry, a slow node could get every checkpoint as a snapshot. */
  readonly mayPrune: () => boolean;
  /** Has to be among the run's invariants. */
  readonly watch: Invariant;
};

/** Timers may be stretched 64 times when faults end; a few of the longest, and an election for each node that is away. */
export const healMsMax = 300_000;
/** A receiver works off so many repeated commands in a few seconds. */
const backlogMax = 2_000;
/** Timeouts that were asked for before the end are forgotten. */
const settleMs = 1_000;
const calmMs = 1_500;
/** A node whose clock runs twice as fast as others' considers every leader dead. */
const driftMax = 0.3;
const answerMsMax = 10_000;
const pollMs = 7;
/** Validators report a checkpoint within this time. */
const reportMs = 200;
/** A node that is out of step needs one agreement to notice, and takes part in the next. The rest is for skipped reports. */
const intervalsMax = 8;

type State = Around & {
  /** Nodes that do not stay away for good. */
  core: readonly SimNode[];
  /** Where the newest configuration began when they were drawn. */
  drawnAt: number;
  reached: boolean;
  mayPrune: boolean;
  /** When a validator that does not stay away last signed a ping or a TO. */
  soughtMs: number;
};

export function createEnding(around: Around): Ending {
  const run: State = {
    ...around,
    core: around.honest,
    drawnAt: 0,
    reached: false,
    mayPrune: true,
    soughtMs: 0,
  };
  const watch: Invariant = {
    name: "CalmIsSilent",
    onSign: (_, node, { $case }) => {
      if (($case === "ping" || $case === "timeout") && present(run).includes(node)) run.soughtMs = run.schedule.now();
    },
  };
  const endFaults = (): void => (isFlood(run.options) ? answerAfterDeaths(run, () => heal(run)) : heal(run));
  return { heal: endFaults, isReached: () => run.reached, mayPrune: () => run.mayPrune, watch };
}

/** Answers that were on their way do not count: the survivors have to commit an entry that none of them had. */
function answerAfterDeaths(run: State, then: () => void): void {
  const survivors = killNodes(run);
  if (run.options.slowLink === "down" && survivors.some(({ slot }) => slot === run.links.slowSlot)) {
    // A known limit: clients' repeats and relays can fill that downlink, and then its node takes minutes to catch up.
    run.schedule.after(electionsMsMax(run), then);
    return;
  }
  const logsEnd = Math.max(...survivors.map(({ disk }) => disk.lastIndex()));
  const last = run.clients.sendOne();
  const isAnswered = (): boolean =>
    last.answeredAt !== undefined || run.clients.operations.some(({ index = 0 }) => index > logsEnd);
  const msMax = electionsMsMax(run) + transferMsMax(run, survivors);
  waitFor(run, isAnswered, msMax, "answer after the deaths that end a flood", then);
}

function heal(run: State): void {
  exile(run, run.options.coreOnly ? drawExiles(run) : new Set());
  for (const node of run.honest) if (node.actors === undefined) run.start(node);
  for (const node of run.core) run.clients.greet(node);
  const { brokenLinks, changeEveryMs, checkpointEvery, keepEntries } = run.options;
  // A node needs the word of f+1 validators to install a snapshot, or to follow a change that has replaced its peers.
  const needsManyPeers = changeEveryMs > 0 || (checkpointEvery > 0 && keepEntries > 0);
  const rest = (): void => restOnceConverged(run);
  const next = brokenLinks === "none" || needsManyPeers ? rest : () => answerWithBrokenLinks(run, rest);
  if (run.options.burstEveryMs > 0) answerWithBursts(run, next);
  else next();
}

/**
 * Every link holds its bytes back for longer than a timeout, again and again. Some node has to stand, commit a new entry, and answer a
 * command. It need not be the newest one: each commit shortens the timeouts again, so a backlog takes several terms for each window.
 */
function answerWithBursts(run: State, then: () => void): void {
  run.tell("all links deliver in bursts");
  run.network.keepBursts(run.options.burstEveryMs);
  const operation = run.clients.sendOne();
  const waiting = run.clients.waiting();
  const logsEnd = Math.max(...run.core.map(({ actors }) => (actors ? lastIndex(actors.consensus.core.tail) : 0)));
  const patientUntil = run.schedule.now() + run.healMsMax / 2;
  // If every commit takes longer than `timeAgeMsMax`, no report is fresh when it arrives, and the time gate holds calls until the bursts end.
  const isHeld = (): boolean =>
    run.schedule.now() > patientUntil && run.core.some(({ actors }) => actors?.receiver.timeGate.held.length);
  const isAnswered = (): boolean => {
    endExileAfterChange(run);
    const hasCommitted = appliedIndex(run) > logsEnd && (run.clients.waiting() < waiting || isHeld());
    return operation.answeredAt !== undefined || operation.refusal === "old" || hasCommitted;
  };
  waitFor(run, isAnswered, run.healMsMax, "answer over links that deliver in bursts", () => {
    run.network.keepBursts(0);
    // The last bursts are still on their way.
    run.schedule.after(run.options.burstEveryMs, then);
  });
}

/** All commands and a new one have to be answered, and every node that has a path to a hub has to apply them. */
function answerWithBrokenLinks(run: State, then: () => void): void {
  const repair = (): void => {
    run.tell("the links are repaired");
    run.network.keepBroken([]);
    for (const node of run.core) if (node.actors === undefined) run.start(node);
    then();
  };
  const links = drawLinks(run, run.core);
  keepBroken(run, links);
  awaitService(run, links, run.core, () => (run.options.shutdowns ? shutDownAndReturn(run, repair) : repair()));
}

function awayIds({ options }: State, running: readonly SimNode[]): number[] {
  return idsOf(options.nodes).filter((id) => !running.some((node) => node.id === id));
}

/** One of these nodes remains a hub. */
function drawLinks(run: State, running: readonly SimNode[]): LinkSet {
  const { nodes, brokenLinks } = run.options;
  return drawLinkSet(run.choose, nodes, brokenLinks === "oneWay", awayIds(run, running));
}

function keepBroken(run: State, links: LinkSet): void {
  run.tell(`broken links ${describeLinks(links)} remain`);
  run.network.keepBroken(links.broken);
}

function awaitService(run: State, links: LinkSet, running: readonly SimNode[], then: () => void): void {
  const { clients, healMsMax } = run;
  const shown = `broken links ${describeLinks(links)}`;
  const away = awayIds(run, running);
  const reached = reachedFrom(links, hubsOf(links, away), away);
  const followers = running.filter(({ id }) => reached.includes(id));
  const checkTerms = boundFailedTerms(run);
  const isAnswered = (): boolean => {
    checkTerms();
    return clients.waiting() === 0;
  };
  const awaitAnswers = (next: () => void): void => waitFor(run, isAnswered, healMsMax, `answers with ${shown}`, next);
  const awaitFollowers = (): void => {
    const index = appliedIndex(run);
    const hasApplied = ({ actors }: SimNode): boolean => (actors?.applier.appliedIndex ?? 0) >= index;
    waitFor(run, () => followers.every(hasApplied), healMsMax, `catching up with ${shown}`, then);
  };
  awaitAnswers(() => {
    clients.sendOne();
    awaitAnswers(awaitFollowers);
  });
}

/**
 * Returns a check that throws if a hub's turn passes without a commit. Nodes may be out of step in the present term and in the next one.
 * After those, a hub has rank 0 within n terms, so at most n-1 fail.
 */
function boundFailedTerms(run: State): () => void {
  const highestTerm = (): number => Math.max(...run.core.map(termOf));
  const { nodes, drift } = run.options;
  const isBounded = drift <= driftMax;
  let last = { index: appliedIndex(run), term: highestTerm() + 1 };
  return () => {
    const index = appliedIndex(run);
    const term = highestTerm();
    if (index > last.index) last = { index, term: Math.max(term, last.term) };
    if (isBounded && term > last.term + nodes)
      throw new Broken("FailedTerms", `no commit in the terms from ${last.term + 1} to ${term - 1}\n${describe(run)}`);
  };
}

/** Stops all honest nodes in a random order, and starts at least a quorum in another. Links break before the stops, or after them. */
function shutDownAndReturn(run: State, then: () => void): void {
  const { choose, schedule, network, options } = run;
  const returning = shuffled(choose, run.core).slice(choose.between(0, run.core.length - quorumOf(options.nodes)));
  const links = drawLinks(run, returning);
  const apartMsMax = choose.pick([10, 1, 3 * options.electionTicksMin * options.tickMs]);
  const inTurn = ([node, ...rest]: readonly SimNode[], act: (node: SimNode) => void, next: () => void): void => {
    if (node === undefined) next();
    else {
      act(node);
      schedule.after(stopMs + apartMsMax * choose.next(), () => inTurn(rest, act, next));
    }
  };
  const stop = (node: SimNode): void => {
    run.tell(`n${node.id} is shut down`);
    const peers = run.nodes.filter(({ slot }) => network.reaches(node.slot, slot));
    shutDown(schedule, node, peers);
  };
  // A restart that the faults had scheduled may have come first.
  const start = (node: SimNode): void => (node.actors === undefined ? run.start(node) : undefined);
  if (choose.chance(0.5)) keepBroken(run, links);
  inTurn(shuffled(choose, run.core), stop, () => {
    keepBroken(run, links);
    inTurn(returning, start, () => awaitService(run, links, returning, then));
  });
}

function restOnceConverged(run: State): void {
  waitFor(
    run,
    () => isConverged(run),
    run.healMsMax,
    "convergence after healing",
    () => restCalm(run),
  );
}

function exile(run: State, gone: ReadonlySet<SimNode>): void {
  run.core = run.honest.filter((node) => !gone.has(node));
  run.drawnAt = run.membership.newest().origin.index;
  run.network.heal(new Set([...gone].map(({ slot }) => slot)));
  // An operator tells nodes whose known members are all gone where the others are.
  if (gone.size > 0) for (const node of run.core) node.peers &&= run.core.map(({ id }) => id);
}

/** Polls a condition; throws a broken `Liveness` if it does not hold in time. */
function waitFor(run: State, isTrue: () => boolean, msMax: number, what: string, then: () => void): void {
  const deadline = run.schedule.now() + msMax;
  const look = (): void => {
    if (isTrue()) {
      then();
      return;
    }
    if (run.schedule.now() > deadline) {
      throw new Broken(
        "Liveness",
        `no ${what} within ${msMax} ms; ${run.clients.waiting()} requests wait\n${describe(run)}`,
      );
    }
    run.schedule.after(pollMs, look);
  };
  look();
}

/** Without faults and work, no node may start an election once delayed frames have arrived and old timeouts are forgotten. */
function restCalm(run: State): void {
  const delayedMs = Math.max(0, run.network.delayedUntilMs() - run.schedule.now());
  run.schedule.after(delayedMs + settleMs, () => {
    const before = calmTerm(run);
    run.schedule.after(calmMs, () => {
      const after = Math.max(...present(run).map(termOf));
      if (before !== undefined && after > before) {
        // A change of the members was still on its way, and its validators begin with an election.
        if (run.membership.newest().origin.index !== run.drawnAt) return restOnceConverged(run);
        throw new Broken("Liveness", `an election to term ${after} with nothing wrong\n${describe(run)}`);
      }
      const ask = (): void => askOnce(run, () => (run.options.totalRestart ? stopAll(run) : end(run)));
      if (before === undefined) ask();
      else awaitSilence(run, ask);
    });
  });
}

/** A calm, idle cluster sends no pings and no TOs. A node seeks for a timeout after its last TO, and its peers answer for another. */
function awaitSilence(run: State, then: () => void): void {
  const timeoutMs = run.options.electionTicksMax * run.options.tickMs;
  const isSilent = (): boolean => run.schedule.now() - run.soughtMs > timeoutMs;
  waitFor(run, isSilent, 2 * timeoutMs, "end of pings and TOs in calm weather", then);
}

/** The term that all nodes are in, under one leader, with timers as short as they begin and clocks that fit together. */
function calmTerm(run: State): number | undefined {
  const [first, ...rest] = present(run).map(termOf);
  const isCalm =
    run.liars.size === 0 && run.options.drift <= driftMax && leaders(run) === 1 && rest.every((term) => term === first);
  return isCalm ? first : undefined;
}

function askOnce(run: State, then: () => void): void {
  const operation = run.clients.sendOne();
  // While a client has no room, its repeats pile up at the receivers. After minutes of that, it waits until they are worked off as waste.
  const hasBacklog = run.core.some(({ actors }) => (actors?.receiver.lanes.commands.commands ?? 0) > backlogMax);
  // With a leader in office it takes a moment; liars may cost elections first.
  const msMax = run.liars.size === 0 && leaders(run) > 0 && !hasBacklog ? answerMsMax : run.healMsMax;
  waitFor(
    run,
    // Another process of its client may have used much higher numbers: then "too old to tell" is the answer.
    () => operation.answeredAt !== undefined || operation.refusal === "old",
    msMax,
    "answer to a command in calm weather",
    () => waitFor(run, () => isConverged(run), run.healMsMax, "convergence in calm weather", then),
  );
}

function stopAll(run: State): void {
  restart(run, run.core, "convergence after a stop of all nodes", () => askOnce(run, () => end(run)));
}

function restart(run: State, nodes: readonly SimNode[], what: string, then: () => void): void {
  for (const node of nodes) {
    if (node.actors === undefined) continue;
    node.disk.crash(node.actors.log.writes, run.choose);
    crash(node);
  }
  run.schedule.after(20, () => {
    for (const node of nodes) if (node.actors === undefined) run.start(node);
    waitFor(run, () => isConverged(run), run.healMsMax, what, then);
  });
}

function end(run: State): void {
  if (run.options.checkpointEvery === 0) {
    run.reached = true;
    return;
  }
  run.mayPrune = false;
  const every = run.intervals.changeAll();
  const outdated = run.core.filter(({ actors }) => actors?.applier.checkpoints.every !== every);
  restart(run, outdated, "convergence after a change of the interval", () => {
    const index = appliedIndex(run);
    awaitCheckpoint(run, index, index + intervalsMax * every);
  });
}

/** Sends commands until each validator has kept an agreed checkpoint of its own after `after`. */
function awaitCheckpoint(run: State, after: number, indexMax: number): void {
  const lacking = present(run).filter(
    ({ disk }) => !disk.snapshots.some(({ index, proofs }) => index > after && proofs === undefined),
  );
  run.reached = lacking.length === 0;
  if (run.reached) return;
  const index = appliedIndex(run);
  if (index > indexMax) {
    const ids = lacking.map(({ id }) => id).join(", ");
    throw new Broken(
      "CheckpointsGoOn",
      `no agreed checkpoint from ${after} to ${index} on node ${ids}\n${describe(run)}`,
    );
  }
  const next = Math.max(...lacking.map(({ actors }) => actors?.applier.checkpoints.next ?? 0));
  for (let count = Math.max(1, next - index); count > 0; count--) run.clients.sendOne();
  const converge = (then: () => void): void =>
    waitFor(run, () => isConverged(run), run.healMsMax, "convergence at a checkpoint", then);
  converge(() => run.schedule.after(reportMs, () => converge(() => awaitCheckpoint(run, after, indexMax))));
}

function appliedIndex(run: State): number {
  return Math.max(...present(run).map(({ actors }) => actors?.applier.appliedIndex ?? 0));
}

function leaders(run: State): number {
  return run.core.filter((node) => node.actors?.consensus.core.role.kind === "leader").length;
}

/** A change that was under way may need the nodes that went. */
function endExileAfterChange(run: State): void {
  if (run.membership.newest().origin.index !== run.drawnAt) exile(run, new Set());
}

function isConverged(run: State): boolean {
  endExileAfterChange(run);
  if (run.clients.waiting() > 0) return false;
  const [first, ...others] = present(run).map((node) => standing(run, node));
  return first !== undefined && others.every((other) => other === first);
}

/** The validators of the newest configuration; others need not follow. */
function present({ core, membership }: State): readonly SimNode[] {
  const { validators } = membership.newest();
  return core.filter(({ id }) => validators.has(id));
}

function describe(run: State): string {
  return run.honest.map((node) => JSON.stringify(describeNode(node))).join("\n");
}

/** A lying leader may send committed commands again, to one follower. Nobody waits for those entries, so they may stay uncommitted. */
function holdsOnlyRepeatsOfLiar({ liars }: State, { role, tail, pool }: Core): boolean {
  if (role.kind !== "follower" || role.leader === undefined || !liars.has(role.leader)) return false;
  return tail.segments.every(({ entries }) =>
    entries.clients.every((client, row) => {
      const committed = pool.clients.get(client)?.committed;
      return committed !== undefined && standingOf(committed, entries.requests[row] as RequestId) !== "fresh";
    }),
  );
}

/** The position of an idle node; undefined while it has work. */
function standing(run: State, node: SimNode): string | undefined {
  const core = node.actors?.consensus.core;
  if (core === undefined) return undefined;
  if (lastIndex(core.tail) !== core.tail.base && !holdsOnlyRepeatsOfLiar(run, core)) return undefined;
  // A waiting change of the members would begin a new term.
  if (core.successor !== undefined || (core.origin.index > 0 && core.pool.waitingCount > 0)) return undefined;
  if (node.actors?.applier.appliedIndex !== core.tail.base) return undefined;
  if (node.disk.commitIndex() !== core.tail.base) return undefined;
  return `${core.tail.base} ${Buffer.from(core.tail.baseHash).toString("hex")}`;
}

function termOf(node: SimNode): number {
  return node.actors?.consensus.core.term ?? 0;
}

function describeNode(node: SimNode): object {
  const core = node.actors?.consensus.core;
  if (core === undefined) return { id: node.id, down: true };
  const { term, role, lock, tail, tick, deadlineTick, stall, pool, pendingCommit, askedTick, hubTick } = core;
  return {
    id: node.id,
    configuration: core.origin.index,
    term,
    askedTick,
    hubTick,
    role: role.kind,
    leader: role.kind === "follower" ? role.leader : undefined,
    base: tail.base,
    last: lastIndex(tail),
    applied: node.actors?.applier.appliedIndex,
    nextCheckpoint: node.actors?.applier.checkpoints.next,
    lock: lock && [lock.term, lock.index],
    pending: pendingCommit?.index,
    waiting: pool.waitingCount,
    tick,
    deadlineTick,
    stall,
  };
}
