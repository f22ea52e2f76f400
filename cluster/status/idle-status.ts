/** The status of a node whose actors cannot be asked: it still replays its log, or has left the others. */

import { junoVersion } from "../../config/version.ts";
import type { Difference } from "../files/left-file.ts";
import type { NodeSetup } from "../threads/boot.ts";
import type { NodeStatus, Replayed } from "./node-status.ts";

const version = junoVersion();

export function startingStatus(setup: NodeSetup, starting: Replayed, missingApplication?: string): NodeStatus {
  return {
    ...idleStatus(setup, starting.applied, starting.total),
    starting,
    ...(missingApplication && { missingApplication }),
  };
}

/** Its log may go on after the difference, but nothing in it is applied. */
export function leftStatus(setup: NodeSetup, left: Difference): NodeStatus {
  return { ...idleStatus(setup, left.index, left.index), membership: "left", left };
}

function idleStatus(
  { name, self, peers, processNodes }: NodeSetup,
  appliedIndex: number,
  lastIndex: number,
): NodeStatus {
  const cpu = process.cpuUsage();
  return {
    name,
    id: self,
    pid: process.pid,
    ...(processNodes && { processNodes }),
    role: "follower",
    term: 0,
    leader: null,
    commitIndex: lastIndex,
    appliedIndex,
    lastIndex,
    logHash: "",
    stateHash: "",
    checkpointIndex: 0,
    uptimeMs: Math.round(process.uptime() * 1000),
    cpuMs: Math.round((cpu.user + cpu.system) / 1000),
    rssBytes: process.memoryUsage.rss(),
    mailboxes: {},
    counters: {},
    rejects: {},
    peers: [...peers.keys()].map((id) => ({ id, connected: false, queuedBytes: 0, dropped: 0 })),
    version,
  };
}
