/** A node's status in Prometheus' text format. A pure function, so that `/metrics` and `juno status` agree. */

import { commitsThroughPeer } from "../status/attendance.ts";
import { healthSamples } from "../status/health.ts";
import { allParts } from "../status/node-parts.ts";
import type { NodeStatus } from "../status/node-status.ts";
import { canVote } from "../status/position.ts";
import { catchUpGauges } from "./catch-up-gauges.ts";
import { histogram, type Labels, metric, type Sample } from "./metrics-text.ts";
import { connectedValidators, isValidator, sickHelp } from "./readiness.ts";

/** Facts that do not change while a node runs. */
export type NodeFacts = {
  readonly version: string;
  /** The cluster's id in hex, shortened. */
  readonly cluster: string;
};

/** The histograms that follow a command through a node. */
const durationHelp: Readonly<Record<string, string>> = {
  lane_wait_duration: "Each command's wait until its signature is checked.",
  batch_wait_duration: "On the leader, each checked command's wait until its batch is cut.",
  commit_duration: "Each batch's time from when it is passed to the log until its commit.",
  log_sync_duration: "Each write of the log, with its sync.",
  apply_duration: "The time from the start of applying committed batches until their answers are ready.",
};

/** Counters with a name of their own; all others are `juno_debug_events_total`. */
const named: readonly (readonly [string, string, string, string])[] = [
  ["juno_commands_applied_total", "Commands that took effect.", "applier", "applied"],
  ["juno_signatures_checked_total", "Signatures checked.", "receiver", "signatures checked"],
];

export function metricsText(status: NodeStatus, facts: NodeFacts): string {
  const { counters, rejects, peers, mailboxes, starting, left } = status;
  const { store = {}, endedTerms = {} } = counters;
  const { validators, quorum } = connectedValidators(status);
  const one = (value: number): Sample[] => [[{}, value]];
  const text = [
    metric("juno_build_info", "gauge", "Version and identity.", [
      [{ version: facts.version, node: status.name, cluster: facts.cluster }, 1],
    ]),
    metric("juno_validators", "gauge", "Validators of the cluster.", one(validators)),
    metric("juno_quorum", "gauge", "Validators that must agree.", one(quorum)),
    metric("juno_ready", "gauge", "1 once the log is replayed.", one(starting === undefined ? 1 : 0)),
    metric("juno_left", "gauge", "1 once this node has left the cluster because its state diverged twice.", [
      left === undefined ? [{}, 0] : [labelsOf(left), 1],
    ]),
    metric(
      "juno_disagreement_index",
      "gauge",
      "The index by which f+1 validators differ from this node; 0 if they do not.",
      one(status.disagreement?.index ?? 0),
    ),
    metric("juno_term", "gauge", "The term that this node is in.", one(status.term)),
    metric(
      "juno_hand_overs_total",
      "counter",
      "Terms that ended by a planned hand-over.",
      one(endedTerms.planned ?? 0),
    ),
    metric("juno_failed_terms_total", "counter", "Terms that ended for any other reason.", one(endedTerms.failed ?? 0)),
    metric(
      "juno_clock_ahead_seconds",
      "gauge",
      "How far the clock is ahead while this node does not report it; otherwise 0.",
      one((status.clockAheadMs ?? 0) / 1000),
    ),
    metric("juno_is_leader", "gauge", "1 while this node leads.", one(status.role === "leader" ? 1 : 0)),
    ...quorumMetrics(status),
    ...diskMetrics(status),
    ...quotaMetrics(status),
    metric("juno_commit_index", "gauge", "The last committed log entry.", one(status.commitIndex)),
    metric("juno_applied_index", "gauge", "The last log entry that took effect.", one(status.appliedIndex)),
    metric("juno_last_index", "gauge", "The last log entry.", one(status.lastIndex)),
    metric("juno_checkpoint_index", "gauge", "The last checkpoint agreed on.", one(status.checkpointIndex)),
    ...catchUpMetrics(status),
    tlsMetric(status),
    ...healthMetrics(status),
    metric("juno_store_bytes", "gauge", "Size of the ledger's files.", one(store.bytes ?? 0)),
    metric("juno_mailbox_depth", "gauge", "Items waiting in a queue.", queues(mailboxes, "depth")),
    metric("juno_mailbox_capacity", "gauge", "The capacity of a queue, in items.", queues(mailboxes, "max")),
    metric(
      "juno_peer_connected",
      "gauge",
      "1 while the link to a peer is open.",
      peers.map(({ id, connected }) => [{ peer: id }, connected ? 1 : 0]),
    ),
    metric(
      "juno_peer_queue_bytes",
      "gauge",
      "Bytes that wait for a peer.",
      peers.map(({ id, queuedBytes }) => [{ peer: id }, queuedBytes]),
    ),
    metric(
      "juno_peer_dropped_total",
      "counter",
      "Frames dropped because a peer's queue was full.",
      peers.map(({ id, dropped }) => [{ peer: id }, dropped]),
    ),
    ...named.map(([name, help, actor, event]) => metric(name, "counter", help, one(counters[actor]?.[event] ?? 0))),
    metric(
      "juno_signatures_invalid_total",
      "counter",
      "Signatures that were wrong.",
      one(rejects["invalid signature"] ?? 0),
    ),
    metric(
      "juno_frames_refused_total",
      "counter",
      "Messages refused, by reason.",
      Object.entries(rejects).map(([reason, count]) => [{ reason }, count]),
    ),
    metric(
      "juno_thread_busy_seconds_total",
      "counter",
      "Busy time of a thread.",
      Object.entries(status.threads ?? {}).map(([thread, seconds]) => [{ thread }, seconds]),
    ),
    ...loadMetrics(status),
    metric("juno_debug_events_total", "counter", "All other counters; their names may change.", events(counters)),
    ...Object.entries(status.durations ?? {}).map(([name, durations]) =>
      histogram(`juno_${name}_seconds`, durationHelp[name] ?? "Durations.", [[{}, durations]]),
    ),
    metric("process_cpu_seconds_total", "counter", "Processor time.", one(status.cpuMs / 1000)),
    metric("process_resident_memory_bytes", "gauge", "Memory in use.", one(status.rssBytes)),
    metric("process_uptime_seconds", "gauge", "Time since the start.", one(status.uptimeMs / 1000)),
  ];
  return text.join("");
}

function loadMetrics({ load }: NodeStatus): string[] {
  const threads = Object.entries(load?.threads ?? {}).map(([thread, share]): Sample => [{ thread }, share]);
  const actors = Object.entries(load?.actors ?? {}).map(
    ([actor, { busy, thread }]): Sample => [{ actor, thread }, busy],
  );
  const mailboxes = Object.entries(load?.mailboxes ?? {}).map(([mailbox, share]): Sample => [{ mailbox }, share]);
  return [
    metric("juno_thread_busy_ratio", "gauge", "Share of the last seconds in which a thread had work.", threads),
    metric("juno_actor_busy_ratio", "gauge", "Share of the last seconds in which an actor handled mail.", actors),
    metric("juno_mailbox_fill_ratio", "gauge", "How full a queue was in the last seconds, on average.", mailboxes),
  ];
}

function healthMetrics({ health = [], counters: { store = {} } }: NodeStatus): string[] {
  // Unknown during a start. After a 0, old evidence would look new.
  const evidence: Sample[] = store.evidence === undefined ? [] : [[{}, store.evidence]];
  return [
    metric("juno_node_health", "gauge", "1 for the state of each part.", healthSamples(allParts(health))),
    metric("juno_evidence", "gauge", "Stored proofs that a validator lied.", evidence),
  ];
}

function labelsOf({ index, ownHash, agreedHash, dump }: NonNullable<NodeStatus["left"]>): Labels {
  return { index, own_hash: ownHash, agreed_hash: agreedHash, dump };
}

function queues(mailboxes: NodeStatus["mailboxes"], key: "depth" | "max"): Sample[] {
  return Object.entries(mailboxes).map(([mailbox, queue]) => [{ mailbox }, queue[key]]);
}

function events(counters: NodeStatus["counters"]): Sample[] {
  const isNamed = (actor: string, event: string) => named.some(([, , of, what]) => of === actor && what === event);
  return Object.entries(counters).flatMap(([actor, counts]) =>
    actor === "store"
      ? []
      : Object.entries(counts).flatMap(([event, count]): Sample[] =>
          isNamed(actor, event) ? [] : [[{ actor, event }, count]],
        ),
  );
}

function catchUpMetrics({ catchUp }: NodeStatus): string[] {
  const gauges = catchUp === undefined ? {} : catchUpGauges(catchUp);
  return Object.entries(gauges).map(([name, { help, samples }]) => metric(name, "gauge", help, samples));
}

function tlsMetric({ tlsExpiresMs }: NodeStatus): string {
  const samples: Sample[] = tlsExpiresMs === undefined ? [] : [[{}, tlsExpiresMs / 1000]];
  return metric(
    "juno_tls_expiry_timestamp_seconds",
    "gauge",
    "When its certificate or the authority's certificate expires.",
    samples,
  );
}

/** A node keeps its leader until a quorum elects another one, so without a quorum that leader means nothing. */
function quorumMetrics(status: NodeStatus): string[] {
  const { connected: linked, quorum } = connectedValidators(status);
  // A node that takes no part would otherwise count as a cluster of one.
  const connected = status.starting === undefined && status.left === undefined ? linked : 0;
  const hasQuorum = connected >= quorum;
  return [
    gauge("juno_is_validator", "1 unless this node is a standby or not a member.", Number(isValidator(status))),
    gauge(
      "juno_not_voting",
      "1 while this validator casts no votes: it abstains until the next term, replays its log, lacks its key or is stuck.",
      Number(isValidator(status) && !canVote(status)),
    ),
    gauge("juno_validators_connected", "Validators connected with this node, itself included.", connected),
    gauge("juno_has_quorum", "1 while this node reaches a quorum.", Number(hasQuorum)),
    gauge(
      "juno_has_leader",
      "1 while this node knows a leader and reaches a quorum.",
      Number(hasQuorum && status.leader !== null),
    ),
    gauge(
      "juno_commits_through_peer",
      "1 while this node reaches no quorum or no leader, but has seen commits since it lost its links.",
      Number(commitsThroughPeer(status)),
    ),
    gauge(
      "juno_stalled_seconds",
      "How long commands have waited without any commit, once that is long; otherwise 0.",
      (status.stalledMs ?? 0) / 1000,
    ),
  ];
}

function diskMetrics({ counters: { store = {} }, stuck, missingApplication }: NodeStatus): string[] {
  return [
    gauge("juno_sick", sickHelp, Number(stuck !== undefined || missingApplication !== undefined)),
    gauge(
      "juno_kept_results_bytes",
      "Size of the results kept for repeated requests, in memory and on disk.",
      store.keptResultsBytes ?? 0,
    ),
    gauge("juno_checkpoint_bytes", "Size of the last agreed checkpoint.", store.checkpointBytes ?? 0),
    gauge(
      "juno_next_checkpoint_index",
      "The log index by which the next checkpoint is due.",
      store.nextCheckpointIndex ?? 0,
    ),
  ];
}

function quotaMetrics({ quotas = [] }: NodeStatus): string[] {
  const samples = (key: "usedBytes" | "quotaBytes"): Sample[] =>
    quotas.map((use) => [{ client: use.client }, use[key]]);
  return [
    metric("juno_quota_used_bytes", "gauge", "Bytes that a client has added to the state.", samples("usedBytes")),
    metric("juno_quota_bytes", "gauge", "Bytes that a client may add to the state.", samples("quotaBytes")),
  ];
}

function gauge(name: string, help: string, value: number): string {
  return metric(name, "gauge", help, [[{}, value]]);
}
