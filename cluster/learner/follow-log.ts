/**
 * Follows the committed log of a cluster: runs the learner (consensus/catch-up/learner.ts) with a connection to each validator, also after
 * the validators have changed.
 *
 *     const follower = followLog({ genesis, client, sign, verify, urls, from, onCommitted, onConflict });
 *     follower.setRoom(false);      // while the caller is busy with the entries that it has
 *     await follower.close();
 */
import {
  createLearner,
  knownCommitIndex,
  type Learner,
  type LearnerEffect,
  type LearnerEvent,
  learn,
} from "../../consensus/catch-up/learner.ts";
import { flawOfPublicKey } from "../../pools/public-key.ts";
import { sha256 } from "../../pools/sha256.ts";
import { type CommandReader, createCommandReader } from "../../wire/command-reader.ts";
import { type InForce, inForceAtFirst, whyUnchangeable } from "../../wire/configuration.ts";
import type { Allocate, Segment } from "../../wire/entries.ts";
import { encodeSigned } from "../../wire/envelope.ts";
import { clusterIdOf, originIndexOf } from "../../wire/genesis.ts";
import {
  addCommitted,
  askFrom,
  conflictText,
  createProvenChanges,
  type ProvenChanges,
  receiveProofs,
  successorOf,
} from "../../wire/proven-changes.ts";
import { seal } from "../../wire/signature-input.ts";
import {
  type Body,
  type Certificate,
  type ClientId,
  type ConfigurationProof,
  type ConfigurationResponse,
  type Digest,
  type Genesis,
  type LogIndex,
  type NodeId,
  sameBytes,
  type VerifySignature,
} from "../../wire/types.ts";
import type { TlsOptions } from "../nng/credentials.ts";
import { lastEntry } from "./last-entry.ts";
import { type NodeLinks, openNodeLinks } from "./node-links.ts";
import { isReport, type NodeReports } from "./node-reports.ts";
import { readAnswer } from "./read-answer.ts";

export type FollowOptions = {
  readonly genesis: Genesis;
  readonly client: ClientId;
  /** Signs with this client's key. */
  readonly sign: (message: Uint8Array) => Uint8Array;
  readonly verify: VerifySignature;
  /** Where validators listen for clients, as URLs. Those that joined later are in the configuration too. */
  readonly urls: ReadonlyMap<NodeId, string>;
  /** For `tls+tcp` URLs. */
  readonly tls?: TlsOptions;
  /** The last entry that the caller has; without it, the log is read from its beginning. */
  readonly from?: { readonly index: LogIndex; readonly hash: Digest };
  /** The configuration in force after `from`; without it, that of the genesis. */
  readonly inForce?: InForce;
  /** For a node: it does not ask itself, and asks validators more often how far they are. */
  readonly self?: NodeId;
  /** Memory for the entries; without it, they stay where they were received. */
  readonly allocate?: Allocate;
  /** Committed entries that follow those before, and the certificate for the last one. */
  readonly onCommitted: (segments: readonly Segment[], certificate: Certificate) => void;
  /** The last of those entries has changed the configuration. */
  readonly onConfigured?: (inForce: InForce, proof: ConfigurationProof) => void;
  /** A node sent something false. It is asked again after a while. */
  readonly onLie?: (node: NodeId, reason: string) => void;
  /**
   * More than f validators lie, or their old keys were stolen: present validators have another log than the one that was committed here.
   * Nothing more is followed.
   */
  readonly onConflict: (reason: string) => void;
};

export type LogFollower = {
  /** False stops further requests; entries that were asked for may still come. */
  readonly setRoom: (hasRoom: boolean) => void;
  /** The commit index that f+1 nodes report to have reached; undefined before f+1 have answered. */
  readonly commitIndex: () => LogIndex | undefined;
  /** The newest report of each validator, if `self` was given. */
  readonly reports: () => NodeReports;
  /** True once any node could be reached. */
  readonly haveReached: () => boolean;
  /** The newest configuration that is proven; the log may be behind it. */
  readonly newest: () => InForce;
  readonly close: () => Promise<void>;
};

type Own = {
  readonly options: FollowOptions;
  readonly cluster: Digest;
  readonly reader: CommandReader;
  readonly links: NodeLinks;
  readonly learner: Learner;
  readonly changes: ProvenChanges;
  readonly reports: Map<NodeId, ConfigurationResponse>;
  /** The configuration after the entries that the caller has, and the last one of them. */
  inForce: InForce;
  last: ConfigurationProof;
  /** The configurations whose nodes are dialed. */
  dialed: { readonly newest: InForce; readonly reached: InForce };
  isStopped: boolean;
  /** No request for reports before this time. */
  reportAt: number;
};

const tickMs = 100;
const reportMs = 1_000;
const reportMsOfOthers = 10_000;

/** Throws one line that says what to correct if a URL cannot be dialed. */
export function followLog(options: FollowOptions): LogFollower {
  const { genesis, verify, urls, tls, self, onLie } = options;
  const cluster = clusterIdOf(sha256, genesis);
  const from = options.from ?? { index: originIndexOf(genesis), hash: cluster };
  const inForce = options.inForce ?? inForceAtFirst(genesis, cluster);
  const links = openNodeLinks(
    {
      urls,
      ...(tls === undefined ? {} : { tls }),
      ...(self === undefined ? {} : { self }),
      onFrame: (node, frame) => onFrame(own, node, frame),
      onClose: (node) => handle(own, { kind: "failed", node }),
      onFlaw: (node, reason) => onLie?.(node, `an address that cannot be used: ${reason}`),
    },
    inForce.configuration,
  );
  const own: Own = {
    options,
    cluster,
    reader: createCommandReader(cluster),
    links,
    learner: createLearner({ nodes: links.nodes(), hash: sha256, verify, from, inForce }),
    changes: createProvenChanges(sha256, { cluster, verify, flawOfKey: flawOfPublicKey }, inForce),
    reports: new Map(),
    inForce,
    last: { prevHash: from.hash, entry: undefined, commit: undefined },
    dialed: { newest: inForce, reached: inForce },
    isStopped: false,
    reportAt: 0,
  };
  const timer = setInterval(tick, tickMs, own);
  return {
    setRoom: (hasRoom) => handle(own, { kind: "room", hasRoom }),
    commitIndex: () => knownCommitIndex(own.learner),
    reports: () => own.reports,
    newest: () => own.changes.newest.inForce,
    haveReached: links.haveReached,
    close: async () => {
      clearInterval(timer);
      await links.close();
    },
  };
}

function tick(own: Own): void {
  const now = performance.now();
  handle(own, { kind: "tick", now });
  // In old clusters, which cannot change, validators close the connection at this request.
  if (now < own.reportAt || whyUnchangeable(own.learner.inForce.configuration) !== undefined) return;
  if (own.reports.size > 0) own.reportAt = now + (own.options.self === undefined ? reportMsOfOthers : reportMs);
  for (const node of own.links.nodes()) askForChanges(own, node, askFrom(own.changes));
}

function askForChanges(own: Own, node: NodeId, fromIndex: LogIndex): void {
  const { client } = own.options;
  send(own, node, { $case: "configurationRequest", value: { client, node, fromIndex } });
}

function handle(own: Own, event: LearnerEvent): void {
  if (own.isStopped) return;
  for (const effect of learn(own.learner, event)) carryOut(own, effect);
}

function carryOut(own: Own, effect: LearnerEffect): void {
  const { options } = own;
  switch (effect.kind) {
    case "ask": {
      const { node, fromIndex, wait } = effect;
      const isSent = send(own, node, { $case: "logRequest", value: { client: options.client, node, fromIndex, wait } });
      // Deferred, since the learner is still handling an event.
      if (!isSent) setImmediate(handle, own, { kind: "failed", node });
      return;
    }
    case "committed":
      own.last = lastEntry(effect, own.last.commit?.hash ?? own.last.prevHash);
      options.onCommitted(effect.segments, effect.certificate);
      return;
    case "configured": {
      const { entry, ...rest } = own.last;
      const proof = { ...rest, entry: entry && { ...entry, command: entry.command.slice() } };
      addCommitted(own.changes, own.inForce, proof);
      own.inForce = effect.inForce;
      options.onConfigured?.(effect.inForce, proof);
      followNewest(own);
      return;
    }
    case "lied":
      options.onLie?.(effect.node, effect.reason);
  }
}

/**
 * Connects to the members of the newest configuration, and stays connected to those of the one that the log has reached. Stops if present
 * validators have another log.
 */
function followNewest(own: Own): void {
  const { changes, links, inForce, options, dialed } = own;
  const newest = changes.newest.inForce;
  if (newest !== dialed.newest || inForce !== dialed.reached) {
    own.dialed = { newest, reached: inForce };
    links.follow(newest.configuration, inForce.configuration);
    handle(own, { kind: "nodes", nodes: links.nodes() });
  }
  const isOther = successorOf(changes, inForce) === "other";
  if (own.isStopped || (changes.conflict === undefined && !isOther)) return;
  own.isStopped = true;
  const { index } = inForce.origin;
  options.onConflict(
    changes.conflict === undefined
      ? `the log up to entry ${index} came from old validators, and present ones have another: their old keys may be stolen`
      : conflictText(changes.conflict),
  );
}

/** Whether this certificate is for entries that the present validators do not have. */
function isForeign({ changes, inForce }: Own, commit: Certificate | undefined): boolean {
  const next = successorOf(changes, inForce);
  if (commit === undefined || next === undefined || next === "other") return false;
  const { index, hash } = next.origin;
  return commit.index > index || (commit.index === index && !sameBytes(commit.hash, hash));
}

function send({ links, cluster, options }: Own, node: NodeId, body: Body): boolean {
  return links.send(node, seal(sha256, body.$case, encodeSigned(cluster, options.client, body), options.sign));
}

function onFrame(own: Own, node: NodeId, received: Uint8Array): void {
  const { options, cluster, reader } = own;
  if (isReport(received, cluster)) {
    const answer = receiveProofs(own.changes, node, received);
    if (answer?.report !== undefined) own.reports.set(node, answer.report);
    if (answer?.askAgainFrom !== undefined) askForChanges(own, node, answer.askAgainFrom);
    followNewest(own);
    return;
  }
  const frame = options.allocate?.(received.length) ?? received;
  if (frame !== received) frame.set(received);
  const answer = readAnswer(frame, node, cluster, reader);
  const flaw = answer.ok ? isForeign(own, answer.value.header.commit) && "entries of another log" : answer.reason;
  if (answer.ok && flaw === false) handle(own, { kind: "answer", node, ...answer.value });
  else {
    options.onLie?.(node, String(flaw));
    handle(own, { kind: "failed", node });
  }
}
