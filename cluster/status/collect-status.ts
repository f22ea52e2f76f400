/** Assembles a node's status from the answers of its actors. */

import { isTable } from "../../config/settings/layers.ts";
import { junoVersion } from "../../config/version.ts";
import type { ThreadTime } from "../../pools/pool-times.ts";
import type { LogIndex } from "../../wire/types.ts";
import type { Reached } from "../files/reached.ts";
import type { NodeSetup } from "../threads/boot.ts";
import type { Crew } from "../threads/crew.ts";
import { actorNames } from "../threads/layout.ts";
import { expiryOf } from "../tls/expiry.ts";
import { type ActorAnswers, askingOf } from "./actor-answers.ts";
import { mailboxShares } from "./bottleneck.ts";
import { type Durations, type MailboxStatus, memberships, type NodeStatus, type Wanted } from "./node-status.ts";
import { addSample, type LoadSample, loadOf, mapValues } from "./recent-load.ts";

const version = junoVersion();

/** How long a brief status waits for an actor: half of what the launcher allows for the whole status. */
const actorMs = 250;

/** A busy node samples its queues this often. An idle one saves the work: the checks for stuck actors sample it often enough. */
const sampleMs = 1_000;
/** A node is busy if its actors have spent this share of the time on mail. */
const busyShareMin = 0.05;

export type StatusSource = {
  /** The hash of a large state, which "everything" includes, takes seconds. */
  readonly status: (wanted?: Wanted) => Promise<NodeStatus>;
  /** To be called before the actors stop. */
  readonly stopSampling: () => void;
};

type Observed = Pick<Crew, "controls" | "busySeconds" | "actorSeconds">;

/** To be called once the node has replayed its log. */
export function statusOf(setup: NodeSetup, crew: Observed, startedMs: number): StatusSource {
  const { controls, busySeconds, actorSeconds } = crew;
  const replayedMs = performance.now();
  const ask = askingOf(controls);
  let samples: readonly LoadSample[] = [];
  const statusFrom = (answers: ActorAnswers): NodeStatus => {
    const status = nodeStatus(setup, startedMs, answers);
    const times = threadTimesIn(answers);
    // This thread reads the times of the actors' threads itself, so these are up to date even if an actor does not answer.
    const threads = { ...mapValues(times, ({ busyMs }) => busyMs / 1000), ...busySeconds() };
    const now = { atMs: performance.now(), threads, actors: actorSeconds(), mailboxes: mailboxShares(status) };
    samples = addSample(samples, now);
    return {
      ...status,
      sinceReplayMs: Math.round(now.atMs - replayedMs),
      threads,
      threadsCpuMs: mapValues(times, ({ cpuMs }) => cpuMs),
      load: loadOf(samples, now),
    };
  };
  const status: StatusSource["status"] = async (wanted = "everything") => {
    if (wanted === "brief") return statusFrom(await ask(actorMs));
    const { index, hash } = await controls.applier.stateHash(0 as LogIndex);
    // The rest is asked afterwards, so that no index in it is behind the state.
    return { ...statusFrom(await ask()), appliedIndex: index, stateHash: hash };
  };
  const sample = (): void => {
    const last = samples.at(-1);
    if (last === undefined || performance.now() - last.atMs >= sampleMs / 2) status("brief").catch(() => undefined);
  };
  sample();
  const timer = whileBusy(crew, sample);
  return { status, stopSampling: () => clearInterval(timer) };
}

/** Calls `sample` after each `sampleMs` in which the node was busy. It wakes no actor to find that out. */
function whileBusy({ actorSeconds }: Observed, sample: () => void): NodeJS.Timeout {
  const totalMs = (): number => 1000 * Object.values(actorSeconds()).reduce((sum, { busy }) => sum + busy, 0);
  let beforeMs = totalMs();
  const timer = setInterval(() => {
    const nowMs = totalMs();
    if (nowMs - beforeMs >= busyShareMin * sampleMs) sample();
    beforeMs = nowMs;
  }, sampleMs);
  return timer.unref();
}

function threadTimesIn({ actors }: ActorAnswers): Record<string, ThreadTime> {
  return Object.assign({}, ...actorNames.map((name) => actors[name].threadTimes));
}

function nodeStatus(setup: NodeSetup, startedMs: number, { actors, peers, busy, stuck }: ActorAnswers): NodeStatus {
  const facts: Record<string, unknown> = { ...actors.consensus.facts, ...actors.applier.facts };
  // Others have elected another leader long ago.
  if (stuck.includes("consensus")) Object.assign(facts, { role: "follower", leader: null });
  const expiry = setup.tls && expiryOf(setup.tls);
  const cpu = process.cpuUsage();
  const { durable, baseIndex, accused } = Object(actors.log.facts);
  const { reachedBy } = Object(actors.receiver.facts);
  const { catchUp } = Object(actors.consensus.facts);
  const { disagreement, application, snapshotBytes, missingApplication } = Object(actors.applier.facts);
  const verifier = Object(Object(actors.receiver.facts).verifier);
  return {
    name: setup.name,
    id: setup.self,
    pid: process.pid,
    ...(setup.processNodes && { processNodes: setup.processNodes }),
    role: facts.role === "leader" || facts.role === "candidate" ? facts.role : "follower",
    term: numberOf(facts.term),
    leader: typeof facts.leader === "number" ? facts.leader : null,
    commitIndex: numberOf(facts.commitIndex),
    appliedIndex: numberOf(facts.appliedIndex),
    lastIndex: numberOf(facts.lastIndex),
    logFrom: numberOf(baseIndex) + 1,
    logHash: typeof facts.logHash === "string" ? facts.logHash : "",
    stateHash: "",
    checkpointIndex: numberOf(facts.checkpointIndex),
    uptimeMs: Math.round(performance.now() - startedMs),
    cpuMs: Math.round((cpu.user + cpu.system) / 1000),
    rssBytes: process.memoryUsage.rss(),
    ...(facts.allocatedBytes ? { allocatedBytes: numberOf(facts.allocatedBytes) } : {}),
    mailboxes: mailboxesOf(setup, actors),
    counters: {
      ...Object.fromEntries(actorNames.map((name) => [name, actors[name].counters])),
      endedTerms: numbersOf(Object(facts.endedTerms)),
      verifier: numbersOf(verifier),
      store: numbersOf({ ...actors.log.facts, ...Object(facts.storage) }),
    },
    rejects: numbersOf(Object(Object(actors.receiver.facts).rejects)),
    peers: reachedBy ? peers.map((peer) => ({ ...peer, incoming: reachedBy.includes(peer.id) })) : peers,
    ...(accused && { accused }),
    busy,
    ...(stuck.length === 0 ? {} : { stuck }),
    layout: setup.layout,
    layoutReason: setup.layoutReason,
    throughLeaderFrom: setup.throughLeaderFrom ?? 0,
    batchDelayMs: setup.batchDelayMs,
    version,
    ...(expiry?.ok ? { tlsExpiresMs: expiry.value } : {}),
    ...configurationIn(facts),
    ...(Array.isArray(facts.quotas) && facts.quotas.length > 0 ? { quotas: facts.quotas } : {}),
    ...(facts.recentHandOvers ? { recentHandOvers: numberOf(facts.recentHandOvers) } : {}),
    ...(facts.isAbstaining === true && { isAbstaining: true }),
    ...(facts.clockAheadMs ? { clockAheadMs: numberOf(facts.clockAheadMs) } : {}),
    ...(facts.stalledMs ? { stalledMs: numberOf(facts.stalledMs) } : {}),
    ...(facts.sinceCommitMs === undefined ? {} : { sinceCommitMs: numberOf(facts.sinceCommitMs) }),
    ...(disagreement && { disagreement }),
    ...(application && { application, snapshotBytes }),
    ...(missingApplication && { missingApplication }),
    ...(catchUp === undefined ? {} : { catchUp }),
    ...(isTable(durable) ? { durable: reachedIn(durable) } : {}),
    durations: durationsIn({ ...actors.receiver.facts, ...actors.log.facts, ...facts }),
  };
}

function reachedIn({ term, commitIndex, changeIndex }: Readonly<Record<string, unknown>>): Reached {
  return { term: numberOf(term), commitIndex: numberOf(commitIndex), changeIndex: numberOf(changeIndex) };
}

function configurationIn({ configurationIndex, readOnly, rules, membership }: Readonly<Record<string, unknown>>) {
  const known = memberships.find((one) => one === membership);
  return {
    ...(typeof configurationIndex === "number" ? { configurationIndex } : {}),
    ...(typeof readOnly === "string" ? { readOnly } : {}),
    ...(typeof rules === "number" ? { rules } : {}),
    ...(known === undefined ? {} : { membership: known }),
  };
}

const durationNames = [
  "lane_wait_duration",
  "batch_wait_duration",
  "commit_duration",
  "log_sync_duration",
  "apply_duration",
];

function durationsIn(facts: Readonly<Record<string, unknown>>): Record<string, Durations> {
  const named = durationNames.map((name) => [name, facts[name]] as const);
  return Object.fromEntries(named.filter((pair): pair is [string, Durations] => isTable(pair[1])));
}

/** Messages on their way to each actor; a mailbox holds at most `mailboxMax` from each sender, and the rest waits at the sender. */
function mailboxesOf(setup: NodeSetup, actors: ActorAnswers["actors"]): Record<string, MailboxStatus> {
  const mailboxes: Record<string, MailboxStatus> = {};
  for (const name of actorNames) {
    let depth = 0;
    let senders = 0;
    for (const other of actorNames) {
      const edge = actors[other].edges[name];
      if (edge === undefined) continue;
      senders++;
      const done = actors[name].edges[other]?.toReturn ?? 0;
      // The two ends answer at different times, so the difference may be negative.
      depth += Math.max(0, edge.inMailbox - done) + edge.waiting;
    }
    mailboxes[name] = { depth, max: senders * setup.mailboxMax };
  }
  const { lanes, credit } = Object(actors.receiver.facts);
  for (const [lane, depth] of Object.entries(numbersOf(Object(lanes)))) {
    mailboxes[`receiver lane ${lane}`] = { depth, max: 4096 };
  }
  const waiting = setup.commandsWaitingMax - numberOf(credit);
  mailboxes["consensus waiting room"] = { depth: Math.max(0, waiting), max: setup.commandsWaitingMax };
  return mailboxes;
}

function numberOf(value: unknown): number {
  return typeof value === "number" ? value : 0;
}

function numbersOf(facts: object): Record<string, number> {
  return Object.fromEntries(
    Object.entries(facts).filter((pair): pair is [string, number] => typeof pair[1] === "number"),
  );
}
