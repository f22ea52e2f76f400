/** The status that a node reports on its control socket and over HTTP, as one JSON document. */

import type { Disagreement } from "../../actors/applier/disagreement.ts";
import type { Layout } from "../../config/layouts.ts";
import type { Standing } from "../../consensus/catch-up/catch-up.ts";
import type { ClientUse } from "../../hopper/run/quota.ts";
import type { Difference } from "../files/left-file.ts";
import type { Reached } from "../files/reached.ts";
import type { Load } from "./bottleneck.ts";
import type { Health } from "./health.ts";

/** Indices and counts are since the node's start or from its log; times are in milliseconds. */
export type NodeStatus = {
  readonly name: string;
  readonly id: number;
  readonly pid: number;
  /** The number of nodes in its process, if there are others. Processor times, memory and threads are then those of all of them. */
  readonly processNodes?: number;
  readonly role: "follower" | "candidate" | "leader";
  readonly term: number;
  /** Id of the leader that it follows, or its own. */
  readonly leader: number | null;
  readonly commitIndex: number;
  readonly appliedIndex: number;
  readonly lastIndex: number;
  /** The first entry that is still in its log. */
  readonly logFrom?: number;
  /** Chain hash at the commit index, in hex. */
  readonly logHash: string;
  /** Hash of the state at the applied index, in hex; "" in a brief status. */
  readonly stateHash: string;
  /** The last checkpoint at which validators agreed with this node's state; 0 before the first. */
  readonly checkpointIndex: number;
  readonly uptimeMs: number;
  /** Since it has replayed its log, and accepts connections; absent during the start. */
  readonly sinceReplayMs?: number;
  /** Since its commit index last rose; absent if it has not since the replay. */
  readonly sinceCommitMs?: number;
  /** Present once commands have waited at this validator for long, and it has committed nothing meanwhile. */
  readonly stalledMs?: number;
  /** Processor time of all threads. */
  readonly cpuMs: number;
  readonly rssBytes: number;
  /** By actor. */
  readonly mailboxes: Readonly<Record<string, MailboxStatus>>;
  /** All that the thread of consensus has allocated on its heap so far, if Node.js counts it. */
  readonly allocatedBytes?: number;
  /** By actor, then by event. */
  readonly counters: Readonly<Record<string, Readonly<Record<string, number>>>>;
  /** Refused messages, by reason. */
  readonly rejects: Readonly<Record<string, number>>;
  /** The other validators. */
  readonly peers: readonly PeerStatus[];
  /** Its part in the cluster. `role` stays "follower" for all that do not vote. */
  readonly membership?: Membership;
  /** The log entry that created the configuration in which it acts; 0 for the genesis. */
  readonly configurationIndex?: number;
  /** Why the cluster refuses commands; "" if it does not. */
  readonly readOnly?: string;
  /** The rules of contracts that are in force. */
  readonly rules?: number;
  /** Hand-overs that late commands have caused in the last minutes, if any. */
  readonly recentHandOvers?: number;
  /** Present while the validator acknowledges no entries, which lasts until the next term. */
  readonly isAbstaining?: boolean;
  /** Present while the validator holds back its clock, which is this far ahead. */
  readonly clockAheadMs?: number;
  /** From rules 4 on: the bytes that clients have added to the state, for those that are closest to their quotas, the closest first. */
  readonly quotas?: readonly ClientUse[];
  /** How it gets the entries that it lacks; absent during the start. */
  readonly catchUp?: Standing;
  /** When its TLS certificate or the authority's expires, since 1970; absent without TLS. */
  readonly tlsExpiresMs?: number;
  /** Of its program. */
  readonly version?: string;
  /** Actors that did not answer in time: their part of the status is older. */
  readonly busy?: readonly string[];
  /** Those of them that have not answered for `stuckMs`; absent if there are none. */
  readonly stuck?: readonly string[];
  /** State on the disk; the other numbers may be slightly ahead. */
  readonly durable?: Reached;
  /** How its actors share threads. */
  readonly layout?: Layout;
  /** Why the node has this layout, as a clause. */
  readonly layoutReason?: string;
  /** The number of validators from which on it votes through the leader; 0 for never. */
  readonly throughLeaderFrom?: number;
  /** The value that the node uses, which it may have chosen itself. */
  readonly batchDelayMs?: number;
  /** Seconds that each thread was busy: those of the actors, and their helpers such as the verifier's. */
  readonly threads?: Readonly<Record<string, number>>;
  /** Processor time of the same threads. Unlike `threads`, it leaves out waits for a core or the disk. */
  readonly threadsCpuMs?: Readonly<Record<string, number>>;
  /** Absent unless its actors run. */
  readonly load?: Load;
  /** Histograms in seconds, by name: `lane_wait_duration`, `batch_wait_duration`, `commit_duration`, `log_sync_duration`, `apply_duration`. */
  readonly durations?: Readonly<Record<string, Durations>>;
  /** Present while more validators than may lie report other results or states than it has. */
  readonly disagreement?: Disagreement;
  /** SHA-256 of the application's version in force, and of one that the node waits for, in hex. */
  readonly application?: string;
  readonly missingApplication?: string;
  /** The size of the application's last snapshot. */
  readonly snapshotBytes?: number;
  /** Its parts that have a lasting warning. */
  readonly health?: readonly Health[];
  /** Ids of the nodes against which it holds evidence; absent during the start. */
  readonly accused?: readonly number[];
  /** Why it has left the others, if `membership` says so. */
  readonly left?: Difference;
  /** Only during the start, while the log is replayed. The node does not vote yet. */
  readonly starting?: Replayed;
};

export const memberships = ["validator", "standby", "left", "removed"] as const;
export type Membership = (typeof memberships)[number];

/** A histogram. `counts` has one item more than `bounds`, for durations above all bounds. */
export type Durations = {
  readonly bounds: readonly number[];
  readonly counts: readonly number[];
  /** The sum of each class, which places a percentile within it. */
  readonly sums?: readonly number[];
  readonly sum: number;
};

/** Log entries applied so far, and to be applied in all. */
export type Replayed = { readonly applied: number; readonly total: number };

/** A brief status leaves out the hash of the state, whose cost grows with the state. */
export type Wanted = "everything" | "brief";

export type MailboxStatus = { readonly depth: number; readonly bytes?: number; readonly max: number };

export type PeerStatus = {
  readonly id: number;
  /** This node's connection to the peer is open. */
  readonly connected: boolean;
  /** The peer's connection to this node is open; absent during the start. */
  readonly incoming?: boolean;
  readonly queuedBytes: number;
  readonly dropped: number;
  /** Bytes of all frames sent to it. */
  readonly sentBytes?: number;
  /** Milliseconds since the peer was last reached. */
  readonly silentMs?: number;
};
