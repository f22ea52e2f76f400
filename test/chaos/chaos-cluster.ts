/**
 * A cluster of real processes in which every connection goes through a link that can fail: one for each ordered pair of nodes, and one from
 * each client to each node. The cluster ends when this process ends, for any reason.
 */
import { rmSync } from "node:fs";
import type { NodeStatus } from "../../cluster/status/node-status.ts";
import { makeCluster, type NodeProcess, type TestCluster } from "../e2e/cluster-processes.ts";
import { eventually } from "../eventually.ts";
import type { Random } from "../sim/random.ts";
import { type ClusterLinks, type Entrances, linkOf, openClusterLinks } from "./cluster-links.ts";
import type { LinkProxy } from "./link-proxy.ts";
import { type Reaper, startReaper } from "./reaper.ts";

export type Condition = "running" | "paused" | "down";

export type ChaosCluster = {
  readonly cluster: TestCluster;
  readonly size: number;
  readonly entrances: readonly Entrances[];
  readonly conditionOf: (node: number) => Condition;
  readonly start: (node: number) => void;
  /** SIGKILL; also a paused node. */
  readonly kill: (node: number) => Promise<void>;
  /** SIGTERM; returns the exit code. */
  readonly terminate: (node: number) => Promise<number | null>;
  /** SIGSTOP, SIGCONT. */
  readonly pause: (node: number) => void;
  readonly resume: (node: number) => void;
  /** The leader according to the running nodes; undefined if no node leads. */
  readonly leading: () => Promise<number | undefined>;
  /** The link on which one node dials another. */
  readonly peerLink: (from: number, to: number) => LinkProxy;
  readonly clientLink: (client: number, to: number) => LinkProxy;
  readonly links: readonly LinkProxy[];
  /** Repairs all links, and resumes and starts all nodes. */
  readonly heal: () => void;
  /** Nodes that ended by themselves, each with the end of its output. */
  readonly deaths: () => readonly string[];
  readonly outputs: () => readonly string[];
  readonly dispose: () => Promise<void>;
};

/** `env` is added to the environment of each node. */
export type ChaosOptions = {
  readonly admins?: number;
  readonly rules?: number;
  readonly env?: Readonly<Record<string, string>>;
};

type State = {
  readonly env: ChaosOptions["env"];
  readonly cluster: TestCluster;
  readonly reaper: Reaper;
  readonly links: ClusterLinks;
  readonly paused: Set<number>;
  /** Processes that were asked to end. */
  readonly ending: Set<NodeProcess>;
  readonly deaths: string[];
  /** Output of each node's ended processes. */
  readonly outputs: string[];
};

export async function makeChaosCluster(
  size: number,
  clients: number,
  random: Random,
  { admins, rules, env }: ChaosOptions = {},
): Promise<ChaosCluster> {
  const cluster = await makeCluster(size, clients, admins, rules);
  const reaper = startReaper();
  // Where a run is ended by a signal, nothing can be waited for any more.
  const abandon = (): void => {
    for (const one of cluster.processes) one?.child.kill("SIGKILL");
    rmSync(cluster.layout.dir, { recursive: true, force: true });
  };
  process.once("exit", abandon);
  const dispose = async (links: readonly LinkProxy[]): Promise<void> => {
    await Promise.all(links.map((link) => link.close()));
    await cluster.dispose();
    await reaper.close();
    process.off("exit", abandon);
  };
  try {
    const links = await openClusterLinks(cluster.layout, random);
    const outputs = cluster.layout.nodes.map(() => "");
    return controlsOf(
      { env, cluster, reaper, links, paused: new Set(), ending: new Set(), deaths: [], outputs },
      dispose,
    );
  } catch (error) {
    await dispose([]);
    throw error;
  }
}

function controlsOf(state: State, dispose: (links: readonly LinkProxy[]) => Promise<void>): ChaosCluster {
  const { cluster, links, deaths, outputs } = state;
  const allLinks = [...links.peers.values(), ...links.clients.values()];
  return {
    cluster,
    size: cluster.layout.nodes.length,
    entrances: links.entrances,
    conditionOf: (node) => conditionOf(state, node),
    start: (node) => start(state, node),
    kill: async (node) => {
      state.paused.delete(node);
      await cluster.end(node, "SIGKILL");
    },
    terminate: (node) => terminate(state, node),
    pause: (node) => {
      running(state, node).child.kill("SIGSTOP");
      state.paused.add(node);
    },
    resume: (node) => resume(state, node),
    leading: () => leading(state),
    peerLink: (from, to) => linkOf(links.peers, from, to),
    clientLink: (client, to) => linkOf(links.clients, client, to),
    links: allLinks,
    heal: () => {
      for (const link of allLinks) link.repair();
      for (const { id } of cluster.layout.nodes) {
        if (conditionOf(state, id) === "paused") resume(state, id);
        if (conditionOf(state, id) === "down") start(state, id);
      }
    },
    deaths: () => deaths,
    outputs: () => outputs.map((earlier, node) => `${earlier}${cluster.processes[node]?.output ?? ""}`),
    dispose: () => dispose(allLinks),
  };
}

function conditionOf({ cluster, paused }: State, node: number): Condition {
  if (cluster.processes[node] === undefined) return "down";
  return paused.has(node) ? "paused" : "running";
}

function running({ cluster }: State, node: number): NodeProcess {
  const one = cluster.processes[node];
  if (one === undefined) throw new Error(`node ${node} does not run`);
  return one;
}

function start({ env, cluster, reaper, ending, deaths, outputs }: State, node: number): void {
  // Few entries between checkpoints, so that nodes start from one and compare their states with the others'.
  const started = cluster.start(node, { JUNO_CONSENSUS_CHECKPOINT_ENTRIES: "100", ...env });
  reaper.watch(started.child);
  void started.exited.then((code) => {
    outputs[node] = `${outputs[node]}${started.output}\n-- ended with ${code}\n`;
    if (cluster.processes[node] !== started) return;
    cluster.processes[node] = undefined;
    if (ending.delete(started)) return;
    deaths.push(`node ${node} ended by itself with ${code}: ${started.output.trimEnd().split("\n").at(-1)}`);
  });
}

async function terminate(state: State, node: number): ReturnType<ChaosCluster["terminate"]> {
  resume(state, node);
  const one = running(state, node);
  state.ending.add(one);
  one.child.kill("SIGTERM");
  await eventually(`node ${node} to end after SIGTERM`, () => state.cluster.processes[node] !== one);
  return one.exited;
}

function resume(state: State, node: number): void {
  if (state.paused.delete(node)) running(state, node).child.kill("SIGCONT");
}

async function leading(state: State): Promise<number | undefined> {
  const { cluster } = state;
  const found = await Promise.all(
    cluster.layout.nodes.map(({ id }) => (conditionOf(state, id) === "running" ? cluster.status(id) : undefined)),
  );
  const leaders = found.filter((one): one is NodeStatus => one?.role === "leader");
  return leaders.sort((a, b) => b.term - a.term)[0]?.id;
}
