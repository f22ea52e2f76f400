/** A cluster of real processes on loopback for a test: each node is `juno start` on free ports in a temporary folder. */

import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { connect, type JunoClient } from "../../client/client.ts";
import { initCluster } from "../../cluster/ops/init/init-cluster.ts";
import { launchedMark } from "../../cluster/ops/launch/stop-signals.ts";
import type { NodeStatus } from "../../cluster/status/node-status.ts";
import { readStatus } from "../../cluster/status/read-status.ts";
import { readClientConfig } from "../../config/client-config.ts";
import type { ClusterLayout } from "../../config/files/cluster-layout.ts";
import { readClientIdentity } from "../../config/identity.ts";
import { layouts } from "../../config/layouts.ts";
import { readTls } from "../../config/settings/tls-setting.ts";
import { newestRules } from "../../hopper/ir/rules.ts";
import { eventually } from "../eventually.ts";

export const junoEntry: string = fileURLToPath(new URL("../../cli/juno.ts", import.meta.url));

const ownOptions = process.env.NODE_OPTIONS ?? "";

/** The environment in which each thread of a process loads `module` first. */
export function importing(module: URL): { readonly NODE_OPTIONS: string } {
  return { NODE_OPTIONS: `${ownOptions} --require=${JSON.stringify(fileURLToPath(module))}` };
}

/** These nodes mostly wait, and most of that time goes into their ticks. Timeouts stay as long as they are. */
export const rareTicks = { JUNO_CONSENSUS_TICK_MS: "25" } as const;

/** For nodes whose threads are not the point of a test: each further thread loads and compiles its own copy of the code. */
export const oneThread = { JUNO_THREADS_LAYOUT: "single" } as const;

/** For searches that hold in every layout: `single` is the cheapest, and the environment can ask for another. */
export const layoutOfRun: string = process.env.JUNO_THREADS_LAYOUT ?? "single";

/** For clusters that live long and mostly wait: an idle node takes 40 % less processor time than with `rareTicks`. */
export const rareHeartbeats = { JUNO_CONSENSUS_TICK_MS: "50", JUNO_CONSENSUS_HEARTBEAT_MS: "250" } as const;

export const mostlyIdle: Readonly<Record<string, string>> = { ...oneThread, ...rareHeartbeats };

/** For journeys: nodes, clients and gateways wait so long for each other that a starved machine seldom meets a limit. */
export const patient = { JUNO_CONSENSUS_TIMEOUT_SCALE: "10", JUNO_CLIENT_TIMEOUT_SCALE: "10" } as const;

export type NodeProcess = { readonly child: ChildProcess; readonly exited: Promise<number | null>; output: string };

export type TestCluster = {
  readonly layout: ClusterLayout;
  /** The running process of each node; undefined where none runs. */
  readonly processes: (NodeProcess | undefined)[];
  /** Its environment has `more` besides. `entry` is the program, by default this version. */
  readonly start: (node: number, more?: Readonly<Record<string, string>>, entry?: string) => NodeProcess;
  /** Sends a signal and waits for the end; returns the exit code, null where a signal ended it. */
  readonly end: (node: number, signal: NodeJS.Signals) => Promise<number | null>;
  /** Undefined until the node has started. */
  readonly status: (node: number) => Promise<NodeStatus | undefined>;
  /** Waits until the node that most follow is known, and running. */
  readonly leader: () => Promise<number>;
  /** Waits until all running nodes hold and have applied the same log; returns one of their statuses. */
  readonly agreement: () => Promise<NodeStatus>;
  readonly client: (number?: number) => Promise<JunoClient>;
  /** Ends every process by SIGKILL and removes the folder. */
  readonly dispose: () => Promise<void>;
};

/** The log begins with the change to these rules, unless they are rules 1. */
export async function makeCluster(
  nodes: number,
  clients = 1,
  admins = 0,
  rules: number = newestRules,
): Promise<TestCluster> {
  const dir = mkdtempSync(join(tmpdir(), "juno-e2e-"));
  const made = await initCluster({ dir, nodes, clients, admins, rules, basePort: 0, threads: 1 });
  if (!made.ok) throw new Error(made.reason);
  return clusterOf(made.value);
}

type State = Pick<TestCluster, "layout" | "processes">;

/** A cluster whose files are there; `dispose` removes its folder. */
export function clusterOf(layout: ClusterLayout): TestCluster {
  const state: State = { layout, processes: layout.nodes.map(() => undefined) };
  const { processes } = state;
  return {
    layout,
    processes,
    start: (node, more = {}, entry = junoEntry) => start(state, node, more, entry),
    end: (node, signal) => end(state, node, signal),
    status: (node) => status(state, node, 20_000),
    leader: () => whileAllRun(state, "a leader", leader),
    agreement: () => whileAllRun(state, "agreement of all nodes", agreement),
    client: (number = 0) => connectClient(layout, number),
    dispose: async () => {
      await Promise.all(processes.map((one, node) => (one === undefined ? undefined : end(state, node, "SIGKILL"))));
      rmSync(layout.dir, { recursive: true, force: true });
    },
  };
}

function start(
  { layout, processes }: State,
  node: number,
  more: Readonly<Record<string, string>>,
  entry: string,
): NodeProcess {
  const config = layout.nodes[node]?.config ?? "";
  const child = spawn(process.execPath, [entry, "start", "--config", config], {
    // The open pipe ties the node's life to ours: should this process die, the node stops.
    stdio: ["pipe", "pipe", "pipe"],
    // By default all layouts in a cluster: they have to get on with each other.
    env: {
      JUNO_THREADS_LAYOUT: layouts[node % layouts.length],
      ...rareTicks,
      ...process.env,
      ...launchedMark,
      ...more,
    },
  });
  const exited = once(child, "exit").then(([code]) => code as number | null);
  const started: NodeProcess = { child, exited, output: "" };
  for (const stream of [child.stdout, child.stderr]) {
    stream.on("data", (data: Buffer) => {
      started.output += data.toString();
    });
  }
  processes[node] = started;
  return started;
}

async function end({ processes }: State, node: number, signal: NodeJS.Signals): Promise<number | null> {
  const running = processes[node];
  if (running === undefined) throw new Error(`node ${node} does not run`);
  processes[node] = undefined;
  running.child.kill(signal);
  return running.exited;
}

async function status({ layout }: State, node: number, withinMs: number): Promise<NodeStatus | undefined> {
  const folder = layout.nodes[node]?.dir ?? "";
  const result = await readStatus(join(folder, "data"), withinMs);
  return result.ok && result.value.starting === undefined ? result.value : undefined;
}

/** Of all running nodes; empty until each of them has started. Asks them in turn, so that it can stop at one that has not. */
async function statuses(state: State): Promise<NodeStatus[]> {
  const found: NodeStatus[] = [];
  for (const node of state.processes.flatMap((one, node) => (one === undefined ? [] : [node])).reverse()) {
    const one = await status(state, node, 2_000);
    if (one === undefined) return [];
    found.unshift(one);
  }
  return found;
}

async function leader(state: State): Promise<number | undefined> {
  const all = await statuses(state);
  const leading = all.filter((one) => one.role === "leader");
  const [first] = leading.sort((a, b) => b.term - a.term);
  const followers = all.filter((one) => one.leader === first?.id && one.term === first.term);
  return first !== undefined && followers.length * 2 > state.layout.nodes.length ? first.id : undefined;
}

async function agreement(state: State): Promise<NodeStatus | undefined> {
  const [first, ...rest] = await statuses(state);
  if (first === undefined) return undefined;
  const key = (one: NodeStatus): string => `${one.commitIndex} ${one.appliedIndex} ${one.logHash} ${one.stateHash}`;
  const idle = first.lastIndex === first.commitIndex && first.appliedIndex === first.commitIndex;
  return idle && rest.every((one) => key(one) === key(first)) ? first : undefined;
}

/** Throws if a node has ended by itself, since the wait would then never end. */
function whileAllRun<T>(state: State, what: string, ask: (state: State) => Promise<T | undefined>): Promise<T> {
  const explained = (): string => {
    const lines = state.processes.map(
      (running, node) => `node ${node}, exit code ${running?.child.exitCode}: ${running?.output.slice(-800)}`,
    );
    return [what, ...lines].join("\n");
  };
  return eventually(explained, () => {
    if (state.processes.some((running) => typeof running?.child.exitCode === "number"))
      throw new Error(`a node has ended during the wait for ${explained()}`);
    return ask(state);
  });
}

async function connectClient(layout: ClusterLayout, number: number): Promise<JunoClient> {
  const config = readClientConfig(layout.clients[number]?.config ?? "", {}, {});
  if (!config.ok) throw new Error(config.reason);
  const identity = readClientIdentity(config.value);
  if (!identity.ok) throw new Error(identity.reason);
  const { genesis, secretSeed } = identity.value;
  const tls = config.value.tls && readTls(config.value.tls);
  const secured = tls?.ok ? { tls: tls.value } : {};
  return connect({ genesis, client: config.value.client.id, secretSeed, urls: config.value.nodes, ...secured });
}
