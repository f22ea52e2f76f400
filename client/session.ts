/**
 * The state of a connected client, and what it does when a connection opens or closes, a frame comes, or time passes.
 *
 * In    connections, frames and ticks
 * Out   commands, repeats and queries to validators; receipts to jobs
 * Owns  the requests under way
 * Rule  docs/internals/requests.md, Clients
 */

import { type Links, openLinks } from "../cluster/links.ts";
import { checksFor } from "../pools/change-checks.ts";
import type { TlsOptions } from "../transport/credentials.ts";
import { helloIdOf } from "../wire/answer-tree.ts";
import { clientsUrlOf, type InForce } from "../wire/configuration.ts";
import {
  addNode,
  askNext,
  createFollower,
  type Follower,
  receiveConfiguration,
  removeNode,
} from "../wire/configuration-poll.ts";
import { beginsWith, signedPrefix } from "../wire/signed-prefix.ts";
import type { NodeId } from "../wire/types.ts";
import { adoptConfiguration, repeatTo, urlsOf } from "./adopt-configuration.ts";
import type { Identity } from "./core/identity.ts";
import { type Agreement, createMatching, type Matching, type MatchingConfig, matchFrame } from "./core/matching.ts";
import {
  addNumberSource,
  addUsedNumbers,
  createNumbering,
  endNumberingGrace,
  type Numbering,
  nextQueryNumber,
  removeNumberSource,
  stopNumbering,
  whenNumbered,
} from "./core/numbering.ts";
import { createPending, type Pending, type PendingLimits } from "./core/pending.ts";
import {
  addConnected,
  chooseAnother,
  countAgreements,
  countFirst,
  createPreference,
  endGrace,
  type Preference,
  preferLeader,
  removeConnected,
} from "./core/preference.ts";
import { createPump, type Pump, settleRequest, stopPump, wakePump } from "./core/pump.ts";
import {
  createRetry,
  dueRequests,
  endSilence,
  excuseStall,
  isChosenLate,
  lateRequest,
  type Retry,
  type RetryLimits,
  repeatAll,
} from "./core/retry.ts";
import {
  chooseSpare,
  createSpareNodes,
  endOfSpare,
  endSpare,
  type SpareEnd,
  type SpareNodes,
  sparingRequestsMax,
} from "./core/spare-nodes.ts";
import { ConflictingChanges } from "./job.ts";
import { askNewcomer, createQueries, type Queries, receiveAnswer, stopQueries } from "./queries.ts";

export type SessionLimits = PendingLimits & RetryLimits;

type SessionConfig = {
  readonly members: MatchingConfig & { readonly validators: Map<NodeId, Uint8Array> };
  readonly identity: Identity;
  /** Addresses that take precedence over those in the configuration. */
  readonly urls: ReadonlyMap<NodeId, string>;
  readonly following: Following;
  /** Only the answers of this node count; undefined: those of the validators. */
  readonly trust: NodeId | undefined;
  readonly tls: TlsOptions | undefined;
  readonly limits: SessionLimits;
};

/** The configuration to begin with, and what to do with newer ones once f+1 of their validators have confirmed them. */
export type Following = {
  readonly newest: InForce;
  readonly onChange?: (newest: InForce) => void;
};

export type Session = {
  readonly config: SessionConfig;
  readonly limits: SessionLimits;
  readonly follower: Follower;
  readonly identity: Identity;
  readonly links: Links;
  readonly pending: Pending;
  readonly matching: Matching;
  readonly retry: Retry;
  readonly preference: Preference;
  readonly spare: SpareNodes;
  readonly numbering: Numbering;
  readonly pump: Pump;
  readonly queries: Queries;
  /** They see each frame first, while receipts are completed. */
  readonly watchers: Set<(node: NodeId, frame: Uint8Array) => void>;
  /** The first bytes of frames with entries of the log, which only watchers read. */
  readonly logPrefix: Uint8Array;
  readonly ticker: NodeJS.Timeout;
  tickedAt: number;
  /** Runs from the first connection on. */
  grace: NodeJS.Timeout | undefined;
  /** Commands that were sent again. */
  repeated: number;
  closing: Promise<void> | undefined;
};

/** How often the client looks for requests to repeat, and so the pause between chunks of them. */
const tickMs = 50;
/** How long the first connection waits for the others before commands are sent without them. */
const graceMs = 250;
/** Time between two requests for the configuration, once all nodes have answered: each of them sends changes unasked from then on. */
const calmMs = 15_000;
/** A validator with a longer backlog gets no repeats on top. */
const backlogBytesMax = 4 * 1024 * 1024;

/** Starts to dial all validators. Throws one line that says what to correct if a URL is wrong or too few are listed. */
export function openSession(config: SessionConfig): Session {
  const { members, identity, tls, limits, following } = config;
  const { configuration } = following.newest;
  const urls = urlsOf(configuration, config.urls, config.trust);
  const pending = createPending(limits);
  const matching = createMatching(members, pending);
  if (urls.size < matching.agreeing) {
    throw new Error(
      `urls lists ${urls.size} validators, but ${matching.agreeing} must agree on each answer; list all validators`,
    );
  }
  const links = openLinks({
    urls,
    given: config.urls,
    otherwise: (node) => clientsUrlOf(follower.newest.configuration, node),
    ...(tls === undefined ? {} : { tls }),
    hello: identity.hello,
    onOpen: (node) => onOpen(session, node),
    onClose: (node) => {
      if (node === preference.chosen) repeatAll(retry);
      removeConnected(preference, node);
      askSpareAgain(session, "missing");
      removeNumberSource(numbering, node);
      removeNode(follower, node, performance.now());
    },
    onFrame: (node, frame) => onFrame(session, node, frame),
  });
  const retry = createRetry(limits);
  const preference = createPreference(urls.size, matching.agreeing);
  const numbering = createNumbering({ validators: members.validators.size, query: identity.query, send: links.send });
  const queries = createQueries({
    config: members,
    query: identity.query,
    send: (frame, node) => {
      for (const one of node === undefined ? preference.connected : [node]) links.send(one, frame);
    },
    numbers: {
      next: () => nextQueryNumber(numbering),
      whenReady: (callback) => whenNumbered(numbering, callback),
      hasAsked: (request) => numbering.asked.has(request),
      addAnswer: (from, outcome) => addUsedNumbers(numbering, from, outcome),
    },
  });
  const follower = createFollower(
    {
      hash: members.hash,
      checks: checksFor(members.cluster),
      ask: (node, from) => links.send(node, identity.askConfiguration(node, from)),
      calmMs,
      onChange: (newest) => {
        askSpareAgain(session, "over");
        adoptConfiguration(session, newest.configuration);
      },
      onConfirmed: (newest) => following.onChange?.(newest),
      onConflict: (reason) => void closeSession(session, new ConflictingChanges(reason)),
    },
    following.newest,
  );
  const session: Session = {
    config,
    limits,
    follower,
    identity,
    links,
    pending,
    matching,
    retry,
    preference,
    spare: createSpareNodes(),
    numbering,
    pump: createPump({ pending, retry, preference, identity, numbering, send: links.send }),
    queries,
    watchers: new Set(),
    logPrefix: signedPrefix("logResponse", members.cluster),
    ticker: setInterval(() => tick(session), tickMs),
    tickedAt: performance.now(),
    grace: undefined,
    repeated: 0,
    closing: undefined,
  };
  return session;
}

/** Ends the connections; what is under way fails. May be called again. */
export function closeSession(session: Session, reason: Error = new Error("the client is closed")): Promise<void> {
  clearInterval(session.ticker);
  clearTimeout(session.grace);
  stopNumbering(session.numbering);
  stopPump(session.pump, reason);
  stopQueries(session.queries, reason);
  session.closing ??= session.links.close(0);
  return session.closing;
}

function onOpen(session: Session, node: NodeId): void {
  const { preference, numbering, queries, pump } = session;
  session.links.send(node, session.identity.hello(helloIdOf("paths", node)));
  addConnected(preference, node);
  session.grace ??= setTimeout(() => {
    endGrace(preference);
    endNumberingGrace(numbering);
    wakePump(pump);
  }, graceMs);
  addNumberSource(numbering, node);
  repeatTo(session, node);
  askNewcomer(queries, node);
  addNode(session.follower, node, performance.now());
  wakePump(pump);
}

function onFrame(session: Session, node: NodeId, frame: Uint8Array): void {
  const { queries, matching, follower } = session;
  for (const watch of session.watchers) watch(node, frame);
  if (beginsWith(frame, session.logPrefix) || receiveAnswer(queries, node, frame)) return;
  if (receiveConfiguration(follower, node, frame, performance.now())) return;
  const agreements = matchFrame(matching, node, frame);
  if (matching.leading !== undefined) followClaim(session, matching.leading);
  matching.leading = undefined;
  settle(session, agreements);
}

/** The claim to lead may be a lie, which a spare leader has to be able to contradict. */
function followClaim(session: Session, node: NodeId): void {
  const { preference, spare } = session;
  const before = preference.chosen;
  preferLeader(preference, node);
  if (before !== undefined && before !== preference.chosen && spare.nodes.includes(before))
    askSpareAgain(session, "over");
}

function settle(session: Session, agreements: readonly Agreement[]): void {
  const { retry, preference, pump, matching, pending, links, identity, spare } = session;
  const [first] = agreements;
  if (first === undefined) return;
  const now = performance.now();
  endSilence(retry, agreements, now);
  const [quickest] = first.nodes;
  if (quickest !== undefined) countFirst(preference, quickest);
  countAgreements(preference, agreements.length);
  const { chosen } = preference;
  const isChosenSpare = chosen !== undefined && spare.nodes.includes(chosen);
  if (isChosenLate(retry, first, chosen)) {
    // A spare validator is never the first to answer, so that says nothing about it.
    if (isChosenSpare) askSpareAgain(session, "missing");
    else chooseAnother(preference);
  } else if (isChosenSpare && first.request !== retry.lateRequest) links.confirmArrival(chosen);
  if (matching.isBusy && pending.requests.size + agreements.length <= sparingRequestsMax) {
    for (const node of chooseSpare(spare, first.nodes, preference, now))
      links.send(node, identity.hello(helloIdOf(node === preference.chosen ? "spareLeader" : "spare", node)));
  }
  for (const agreement of agreements) settleRequest(pump, agreement, now);
  wakePump(pump);
}

function tick(session: Session): void {
  const { retry, pending, preference, identity, follower } = session;
  const now = performance.now();
  const stallMs = now - session.tickedAt - tickMs;
  session.tickedAt = now;
  if (stallMs > tickMs) excuseStall(retry, stallMs);
  showLateRequest(session, now);
  const due = dueRequests(retry, pending, now);
  if (due.silent) chooseAnother(preference);
  const spareEnd = due.silent ? "over" : endOfSpare(session.spare, pending, now);
  if (spareEnd !== undefined) askSpareAgain(session, spareEnd);
  askNext(follower, now, due.silent);
  if (due.requests.length === 0) return;
  session.repeated += due.requests.length;
  const commands = due.requests.flatMap((request) => pending.requests.get(request)?.command ?? []);
  sendRepeat(session, identity.batch(commands), preference.connected);
}

/** Sends a late command to all validators but the chosen one, which has it already. */
function showLateRequest(session: Session, now: number): void {
  const { retry, pending, preference } = session;
  const late = lateRequest(retry, pending, now);
  const command = late === undefined ? undefined : pending.requests.get(late)?.command;
  if (command === undefined) return;
  const others = [...preference.connected].filter((node) => node !== preference.chosen);
  sendRepeat(session, command, others);
}

function askSpareAgain(session: Session, end: SpareEnd): void {
  for (const node of endSpare(session.spare, end, performance.now())) {
    session.links.send(node, session.identity.hello(helloIdOf("paths", node)));
    // It may have left their answers out.
    repeatTo(session, node);
  }
}

function sendRepeat({ links }: Session, frame: Uint8Array, nodes: Iterable<NodeId>): void {
  for (const node of nodes) if (links.backlogBytes(node) < backlogBytesMax) links.send(node, frame);
}
