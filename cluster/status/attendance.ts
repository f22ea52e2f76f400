/** Finds out from nodes' statuses which validators vote, and whether the cluster commits. `juno status` and `/v1/cluster` both ask here. */

import { quorumOf } from "../../wire/quorum.ts";
import { connectedValidators, isLinked } from "../http/readiness.ts";
import { brokenAmong, crashesTolerated, cutOffAmong, type Links, without } from "./hubs.ts";
import type { NodeStatus } from "./node-status.ts";
import { canVote } from "./position.ts";

/** All that an observer knows about the validators. The lists hold ids. */
export type Observed = {
  readonly validators: number;
  readonly statuses: readonly NodeStatus[];
  /** Known not to run, even if a peer still has a connection. */
  readonly down: readonly number[];
  /** Known to run, although they have no status for this observer. */
  readonly connected?: readonly number[];
  /** Connected, but their status is overdue: they are busy or frozen. */
  readonly late?: readonly number[];
};

export type Attendance = {
  /** The validators that can vote, as far as it depends on themselves. */
  readonly running: readonly number[];
  /** Those of them whose votes can reach no leader. */
  readonly cutOff: readonly number[];
  /** The pairs of the others that lack a connection in one direction or both. */
  readonly brokenLinks: readonly (readonly [number, number])[];
  /** How many more validators may crash; negative if the cluster has stopped. */
  readonly faultsLeft: number;
  /** Why the cluster has stopped. */
  readonly stop: "too few" | "no hub" | "stalled" | undefined;
};

/** Peers dial a node again at least once a second, so its links say nothing this soon after it has begun to listen. */
const connectingMs = 5_000;

export function attendanceOf({ validators, statuses, down, connected = [], late = [] }: Observed): Attendance {
  const quorum = quorumOf(validators);
  const absent = new Set([...down, ...statuses.filter((status) => !canVote(status)).map(({ id }) => id)]);
  // Nodes on other machines cannot be asked, but their peers know whether they are connected.
  const peers = statuses.flatMap((status) => status.peers.filter((peer) => peer.connected));
  const seen = new Set([...[...statuses, ...peers].map(({ id }) => id), ...connected]);
  const presumed = [...late, ...behindUnknownHub(statuses, absent).filter((id) => !seen.has(id))];
  const running = [...new Set([...seen, ...presumed])].filter((id) => !absent.has(id));
  const links = linksAmong(running, statuses, validators);
  const cutOff = cutOffAmong(links);
  const found = { running, cutOff, brokenLinks: brokenAmong(without(links, cutOff)) };
  const tolerated = crashesTolerated(links);
  if (tolerated < 0) {
    const stop = running.length - cutOff.length < quorum ? "too few" : "no hub";
    return { ...found, faultsLeft: tolerated, stop };
  }
  // Commands also wait at a node that has a fault of its own. They prove a stop only if the rest are too few for a quorum.
  const stalled = statuses.filter(({ id, stalledMs }) => stalledMs !== undefined && !cutOff.includes(id));
  const listed = new Set(statuses.flatMap(({ id, peers }) => [id, ...peers.map((peer) => peer.id)]));
  const unable = new Set([...stalled.map(({ id }) => id), ...[...absent].filter((id) => listed.has(id))]);
  if (stalled.length > 0 && validators - unable.size < quorum) return { ...found, faultsLeft: -1, stop: "stalled" };
  // A validator that may be running keeps the cluster from counting as stopped, but is no reserve.
  const sure = presumed.length === 0 ? tolerated : crashesTolerated(without(links, presumed));
  return { ...found, faultsLeft: Math.max(0, sure), stop: undefined };
}

/** The peers of nodes that commit through a validator which cannot be asked. That one may reach all of them. */
function behindUnknownHub(statuses: readonly NodeStatus[], absent: ReadonlySet<number>): number[] {
  const known = new Set([...absent, ...statuses.map(({ id }) => id)]);
  return statuses
    .filter(
      (status) => commitsThroughPeer(status) && status.peers.some((peer) => isLinked(peer) && !known.has(peer.id)),
    )
    .flatMap(({ peers }) => peers.map(({ id }) => id));
}

/**
 * True if the node lacks links to a quorum or to the leader, but has seen a commit well after it lost the last of its links, and no
 * stall since. Then some other validator is a hub.
 */
export function commitsThroughPeer(status: NodeStatus): boolean {
  const { peers, leader, sinceCommitMs, stalledMs } = status;
  const { connected, quorum } = connectedValidators(status);
  const needsNoPeer = connected >= quorum && leader !== null;
  if (needsNoPeer || sinceCommitMs === undefined || stalledMs !== undefined) return false;
  const lost = peers.filter((peer) => !isLinked(peer));
  return (
    lost.length > 0 &&
    lost.length < peers.length &&
    lost.every(({ silentMs = 0 }) => silentMs > sinceCommitMs + connectingMs)
  );
}

/** A connection counts as open unless one of its ends reports that it is closed, so a missing status breaks no link. */
function linksAmong(running: readonly number[], statuses: readonly NodeStatus[], validators: number): Links {
  const byId = new Map(statuses.map((status) => [status.id, status]));
  const isYoung = (id: number): boolean => {
    const status = byId.get(id);
    return status !== undefined && (status.sinceReplayMs ?? status.uptimeMs) < connectingMs;
  };
  const neighbours = new Map(running.map((id) => [id, new Set(running)]));
  for (const { id, peers } of statuses) {
    for (const peer of peers) {
      if (isLinked(peer) || peer.id === id || isYoung(id) || isYoung(peer.id)) continue;
      neighbours.get(id)?.delete(peer.id);
      neighbours.get(peer.id)?.delete(id);
    }
  }
  return { quorum: quorumOf(validators), neighbours };
}
