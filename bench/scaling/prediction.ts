/** Predicts throughput and latency of a cluster from a cost model: pure arithmetic on processor time, bytes on the wire, and waiting. */
import type { MessageSizes, Size } from "./message-sizes.ts";
import { type CostModel, nodeUs, type ThreadName, threadNames, threadUs, type Work } from "./model.ts";

export type Network = {
  readonly oneWayMs: number;
  readonly bitsPerSecond: number;
  /** Size of the largest packet. */
  readonly packetBytesMax: number;
  /** Whether all traffic shares one wire, as on a loopback; otherwise each machine has its own, full-duplex. */
  readonly shared: boolean;
};

export type Machine = {
  readonly cores: number;
  /** Nodes of the cluster on this machine: one, or all of them. */
  readonly nodesHere: number;
  /** Processor time for each command of a client on the same machine. */
  readonly clientUs: number;
  readonly syncMs: number;
};

export type Rules = { readonly windowBatches: number; readonly batchCommands: number };

export type Cluster = {
  readonly nodes: number;
  readonly machine: Machine;
  readonly network: Network;
  readonly rules: Rules;
  readonly sizes: MessageSizes;
};

export type Limit = { readonly name: string; readonly commandsPerSecond: number };

export type Prediction = {
  readonly commandsPerSecond: number;
  /** Name of the lowest limit. */
  readonly limitedBy: string;
  /** All limits, the lowest first. */
  readonly limits: readonly Limit[];
  /** The leader's and a follower's processor time for each command, in full batches. */
  readonly leaderUs: number;
  readonly followerUs: number;
  /** For each command in full batches: bytes that the leader sends, and bytes that all nodes and the client send together. */
  readonly leaderBytes: number;
  readonly allBytes: number;
  /** Time to commit a full batch, and the latency of a single command in an idle cluster. */
  readonly batchMs: number;
  readonly aloneMs: number;
};

export function predict(model: CostModel, cluster: Cluster): Prediction {
  const { nodes, machine, rules } = cluster;
  const batch = rules.batchCommands;
  const leader: Work = { nodes, leads: true, commands: batch, batches: 1 };
  const follower: Work = { ...leader, leads: false };
  const each = (us: number) => us / batch;
  const leaderUs = each(nodeUs(model, leader));
  const followerUs = each(nodeUs(model, follower));
  const busiest = busiestThread(model, nodes > 1 ? [leader, follower] : [leader]);
  const verifierUs = each(threadUs(model, "verifier", follower));
  const { leaderBytes, allBytes } = bytesOf(cluster, batch);
  const batchMs = commitMs(model, cluster, batch);
  const limits: Limit[] = [
    processors(machine, nodes, leaderUs, followerUs),
    { name: `thread ${busiest.thread}`, commandsPerSecond: 1e6 / each(busiest.us) },
    { name: "verifying threads", commandsPerSecond: (verifiersOf(machine) * 1e6) / verifierUs },
    wire(cluster.network, leaderBytes, allBytes),
    { name: "window of batches", commandsPerSecond: (rules.windowBatches * batch * 1000) / batchMs },
  ];
  limits.sort((a, b) => a.commandsPerSecond - b.commandsPerSecond);
  const [lowest] = limits;
  if (lowest === undefined) throw new Error("no limits");
  const aloneMs = commitMs(model, cluster, 1) + answerMs(model, cluster);
  const { name: limitedBy, commandsPerSecond } = lowest;
  return { commandsPerSecond, limitedBy, limits, leaderUs, followerUs, leaderBytes, allBytes, batchMs, aloneMs };
}

/** Half of the processors, which is the default of nodes and of `juno init`. */
function verifiersOf({ cores, nodesHere }: Machine): number {
  return Math.max(1, Math.floor(cores / 2 / nodesHere));
}

function processors(
  { cores, nodesHere, clientUs }: Machine,
  nodes: number,
  leaderUs: number,
  followerUs: number,
): Limit {
  const alone = Math.max(leaderUs, nodes > 1 ? followerUs : 0);
  const together = leaderUs + (nodes - 1) * followerUs;
  const us = (nodesHere === 1 ? alone : together) + clientUs;
  return { name: "processors", commandsPerSecond: (cores * 1e6) / us };
}

function wire({ shared, bitsPerSecond }: Network, leaderBytes: number, allBytes: number): Limit {
  const bytes = shared ? allBytes : leaderBytes;
  return { name: shared ? "the shared wire" : "the leader's uplink", commandsPerSecond: bitsPerSecond / 8 / bytes };
}

/** The busiest single thread; `verifier` and `other` are several threads each. */
export function busiestThread(model: CostModel, works: readonly Work[]): { thread: ThreadName; us: number } {
  const serial = threadNames.filter((thread) => thread !== "verifier" && thread !== "other");
  const all = works.flatMap((work) => serial.map((thread) => ({ thread, us: threadUs(model, thread, work) })));
  return all.reduce((busiest, one) => (one.us > busiest.us ? one : busiest));
}

/** Bytes for each command of a batch, packet headers and acknowledgements included. */
export function bytesOf(
  { nodes, sizes, network }: Pick<Cluster, "nodes" | "sizes" | "network">,
  batch: number,
): { leaderBytes: number; allBytes: number } {
  const message = ({ head, each }: Size) => wireBytes(head + each * batch, network);
  const vote = wireBytes(sizes.vote, network);
  const others = nodes - 1;
  const copies = others * message(sizes.entries);
  const answer = message(sizes.results);
  const leader = copies + 2 * others * vote + answer;
  const all = message(sizes.commands) + copies + 2 * nodes * others * vote + nodes * answer;
  return { leaderBytes: leader / batch, allBytes: all / batch };
}

/** Headers of Ethernet, IP and TCP with a time stamp. */
const packetHeadBytes = 66;
const headInPacketBytes = 52;

/** Bytes of a message in packets, with an acknowledgement for every second packet. */
function wireBytes(bytes: number, { packetBytesMax }: Network): number {
  const packets = Math.ceil(bytes / (packetBytesMax - headInPacketBytes));
  return bytes + packets * packetHeadBytes * 1.5;
}

/**
 * AE, AER and CV take a trip each; entries are synced before the AER, and the lock before the CV. In between, the threads on the
 * batch's path work in sequence. Nodes that share a machine also wait for each other's work.
 */
function commitMs(model: CostModel, cluster: Cluster, commands: number): number {
  const { nodes, machine, network } = cluster;
  const leader: Work = { nodes, leads: true, commands, batches: 1 };
  const follower: Work = { ...leader, leads: false };
  const verified = threadUs(model, "verifier", follower) / Math.min(verifiersOf(machine), commands);
  const own = (work: Work, ...threads: ThreadName[]) =>
    threads.reduce((sum, thread) => sum + threadUs(model, thread, work), 0);
  const path =
    own(leader, "consensus", "sender") + own(follower, "receiver", "consensus", "log", "commit-tracker") + verified;
  const together = (nodeUs(model, leader) + (nodes - 1) * nodeUs(model, follower)) / machine.cores;
  const workUs = machine.nodesHere === 1 ? path : Math.max(path, together);
  const { leaderBytes } = bytesOf(cluster, commands);
  const sentMs = (leaderBytes * commands * 8000) / network.bitsPerSecond;
  const trips = nodes === 1 ? 0 : 3 * network.oneWayMs;
  return trips + 2 * machine.syncMs + sentMs + workUs / 1000;
}

/** The client's additional wait: two trips, and the time to check, apply and answer its command. */
function answerMs(model: CostModel, { nodes, machine, network }: Cluster): number {
  // On a shared machine, `commitMs` includes this work.
  const one: Work = { nodes, leads: true, commands: 1, batches: 1 };
  const shared = machine.nodesHere > 1;
  const us = shared
    ? 0
    : (["receiver", "verifier", "applier"] as const).reduce((sum, t) => sum + threadUs(model, t, one), 0);
  return 2 * network.oneWayMs + us / 1000;
}
