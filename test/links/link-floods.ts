/**
 * Floods of large commands through real nodes that have a network namespace each. Needs Linux, root and iproute2.
 *
 *     const figures = await measureManyClients({ ...usualManyClients, tcp: "bbr" }, signal);
 */
import { setTimeout as sleep } from "node:timers/promises";
import { at } from "../../bench/data/at.ts";
import { mustHave } from "../../bench/data/must-have.ts";
import { openDemoAccounts, requireOk } from "../../bench/load/workloads.ts";
import { type BenchCluster, startBenchCluster } from "../../bench/testbed/bench-cluster.ts";
import {
  type LinkedHost,
  limitLink,
  linkBytes,
  makeHosts,
  usualTcp,
} from "../../bench/testbed/links/network-namespace.ts";
import { answerJob, askProcess } from "../../bench/testbed/measuring-process.ts";
import { endedTerms } from "../../bench/testbed/watch-nodes.ts";
import type { JunoClient } from "../../client/client.ts";
import type { NodeStatus } from "../../cluster/status/node-status.ts";

type Flood = {
  readonly nodes: number;
  /** Of each node's link in each direction; 0 is unlimited. */
  readonly mbit: number;
  readonly tcp: string;
  readonly timeoutScale: number;
  readonly clients: number;
  /** Commands that each client keeps in flight. */
  readonly open: number;
  readonly commandBytes: number;
  /** Settings of the nodes, as KEY=VALUE. */
  readonly set: readonly string[];
  /** Runs the nodes and clients of this checkout. */
  readonly checkout?: string;
};

export type SlowUplink = Flood & {
  readonly upMbit: number;
  /** Of the slow node; `mbit` unless given. */
  readonly downMbit: number | undefined;
  readonly megabytes: number;
};
export type ManyClients = Flood & { readonly seconds: number };

const usual = { nodes: 4, tcp: usualTcp, set: [] };
export const usualSlowUplink: SlowUplink = {
  ...usual,
  mbit: 40,
  timeoutScale: 4,
  clients: 1,
  open: 50,
  commandBytes: 16_000,
  upMbit: 1,
  downMbit: undefined,
  megabytes: 20,
};
export const usualManyClients: ManyClients = {
  ...usual,
  mbit: 10,
  timeoutScale: 1,
  clients: 16,
  open: 2,
  commandBytes: 60_000,
  seconds: 30,
};

/** One node's counts during the flood, and the bytes that wait for its peers at the end. */
export type NodeFigures = {
  readonly role: NodeStatus["role"];
  readonly commitIndex: number;
  readonly receivedBytes: number;
  readonly sentBytes: number;
  readonly queuedBytes: number;
  readonly droppedFrames: number;
  readonly batchesCut: number;
  readonly partsForwarded: number;
  readonly relays: number;
  /** A node that lags may count a term as failed that the others count as a planned hand-over. */
  readonly failedTerms: number;
};

export type FloodFigures = {
  readonly answered: number;
  readonly seconds: number;
  readonly failedTerms: number;
  readonly handOvers: number;
  readonly nodes: readonly NodeFigures[];
};

export type SlowUplinkFigures = FloodFigures & {
  readonly slowNode: number;
  /** From the leader's death to the next answer. */
  readonly waitSeconds: number;
  /** Over the slow uplink during that wait. */
  readonly sentInWaitBytes: number;
};

type Job = { readonly flood: SlowUplink | ManyClients; readonly hosts: readonly LinkedHost[] };
type Scene = { readonly cluster: BenchCluster; readonly clients: readonly JunoClient[] };

if (import.meta.main) await answerJob(measureInside);

/** Slows one follower's uplink, floods the cluster, kills the leader, and waits for the answer to one more command. */
export function measureSlowUplink(flood: SlowUplink, signal: AbortSignal): Promise<SlowUplinkFigures> {
  return measureOnBridge(flood, signal);
}

/** Floods the cluster for a fixed time. */
export function measureManyClients(flood: ManyClients, signal: AbortSignal): Promise<FloodFigures> {
  return measureOnBridge(flood, signal);
}

/** All clients share one process in the bridge's namespace, whose link is not limited. */
async function measureOnBridge<Figures>(flood: Job["flood"], signal: AbortSignal): Promise<Figures> {
  using network = mustHave(makeHosts(flood.nodes, flood.mbit, flood.tcp));
  const [program = "", ...args] = [...network.bridge.enter, process.execPath, import.meta.filename];
  return await askProcess<Job, Figures>([program, ...args], { flood, hosts: network.hosts }, signal);
}

async function measureInside({ flood, hosts }: Job, signal: AbortSignal): Promise<FloodFigures> {
  const { nodes, timeoutScale, checkout } = flood;
  await using cluster = await startBenchCluster({
    nodes,
    hosts,
    signal,
    clients: flood.clients,
    engine: "simd",
    layout: "single",
    threads: 1,
    signingThreads: 0,
    set: [`consensus.timeoutScale=${timeoutScale}`, ...flood.set],
    ...(checkout !== undefined && { nodesCheckout: checkout, clientCheckout: checkout }),
  });
  const clients = (await cluster.senders(flood.clients)).map(({ client }) => client);
  await openDemoAccounts(at(clients, 0), cluster.signal);
  const scene = { cluster, clients };
  if ("upMbit" in flood) return await killAfterFlood(scene, flood, hosts);
  return await floodUntil(scene, flood, (sendAll) =>
    Promise.race([
      sendAll(Number.POSITIVE_INFINITY),
      sleep(1000 * flood.seconds, undefined, { signal: cluster.signal }),
    ]),
  );
}

async function killAfterFlood(
  scene: Scene,
  flood: SlowUplink,
  hosts: readonly LinkedHost[],
): Promise<SlowUplinkFigures> {
  const { cluster, clients } = scene;
  // This follower is the last one in line to lead.
  const slowNode = ((await cluster.leader()) + flood.nodes - 1) % flood.nodes;
  limitLink(at(hosts, slowNode), { upMbit: flood.upMbit, downMbit: flood.downMbit ?? flood.mbit });
  const figures = await floodUntil(scene, flood, (sendAll) => sendAll((flood.megabytes * 1e6) / flood.commandBytes));
  const leader = await cluster.leader();
  if (leader === slowNode) throw new Error("the slow node has become the leader during the flood");
  const slowPid = at(cluster.pids, slowNode);
  const sentBefore = linkBytes(slowPid);
  const killedAt = cluster.kill(leader, "SIGKILL");
  requireOk(await at(clients, 0).send("ObserveAccount Acct1", { signal: cluster.signal }));
  const waitSeconds = (performance.now() - killedAt) / 1000;
  return { ...figures, slowNode, waitSeconds, sentInWaitBytes: linkBytes(slowPid) - sentBefore };
}

/** The flood lasts as long as `run`, which gets a function that sends so many commands in closed loops. */
async function floodUntil(
  { cluster, clients }: Scene,
  { open, commandBytes }: Flood,
  run: (sendAll: (count: number) => Promise<unknown>) => Promise<unknown>,
): Promise<FloodFigures> {
  // The demo cannot parse more than 16 KiB. A larger command is still committed, with a short error as its outcome.
  const command = "ObserveAccount Acct1".padEnd(commandBytes);
  let sent = 0;
  let answered = 0;
  const keepSending = async (client: JunoClient, count: number): Promise<void> => {
    while (sent++ < count) {
      await client.send(command, { signal: cluster.signal });
      answered++;
    }
  };
  const senders = clients.flatMap((client) => Array<JunoClient>(open).fill(client));
  const before = await readNodes(cluster);
  const startedAt = performance.now();
  await run((count) => Promise.all(senders.map((client) => keepSending(client, count))));
  const totals = { answered, seconds: (performance.now() - startedAt) / 1000 };
  const after = await readNodes(cluster);
  const ended = (how: "failed" | "planned") => endedTerms(after, how) - endedTerms(before, how);
  const nodes = after.map((node, id) => figuresBetween(at(before, id), node));
  return { ...totals, failedTerms: ended("failed"), handOvers: ended("planned"), nodes };
}

type Reading = NodeStatus & Pick<NodeFigures, "receivedBytes" | "sentBytes">;

async function readNodes(cluster: BenchCluster): Promise<Reading[]> {
  return (await cluster.statuses()).map((status) => ({
    ...status,
    receivedBytes: linkBytes(status.pid, "received"),
    sentBytes: linkBytes(status.pid, "sent"),
  }));
}

function figuresBetween(before: Reading, after: Reading): NodeFigures {
  const growth = (read: (node: Reading) => number | undefined): number => (read(after) ?? 0) - (read(before) ?? 0);
  return {
    role: after.role,
    commitIndex: after.commitIndex,
    receivedBytes: growth((node) => node.receivedBytes),
    sentBytes: growth((node) => node.sentBytes),
    queuedBytes: after.peers.reduce((sum, peer) => sum + peer.queuedBytes, 0),
    droppedFrames: growth(({ peers }) => peers.reduce((sum, peer) => sum + peer.dropped, 0)),
    batchesCut: growth(({ counters }) => counters.sender?.part),
    partsForwarded: growth(({ counters }) => counters.sender?.["parts passed on"]),
    relays: growth(({ counters }) => counters.sender?.relay),
    failedTerms: growth(({ counters }) => counters.endedTerms?.failed),
  };
}
