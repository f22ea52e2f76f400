/** Starts a cluster to measure with adjusted configurations and, if asked, slow links between its nodes. */

import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { JunoClient } from "../../client/client.ts";
import { initCluster } from "../../cluster/ops/init/init-cluster.ts";
import { type Supervisor, supervise } from "../../cluster/ops/launch/supervisor.ts";
import type { NodeStatus } from "../../cluster/status/node-status.ts";
import { readStatus } from "../../cluster/status/read-status.ts";
import { type NodeConfig, readNodeConfig, renderNodeConfig } from "../../config/node-config.ts";
import type { EngineName } from "../../pools/engine.ts";
import { connectSenders, environmentWithoutSettings, mustHave, untilLed } from "../harness/bench-cluster.ts";
import { junoEntry } from "../harness/installation.ts";
import { type SlowLink, startSlowLink, tcpTarget } from "../harness/slow-link.ts";
import { at } from "../harness/workloads.ts";

export type ShapedClusterOptions = {
  readonly nodes: number;
  readonly engine: EngineName;
  /** Changes the configuration that `juno init` gives to each node. */
  readonly adjust: (config: NodeConfig) => NodeConfig;
  /** One-way delay between any two nodes, by relays in this process; no relays unless given. Clients are not delayed. */
  readonly delayMs?: number;
  /** Commands that the client may have under way. */
  readonly openMax?: number;
  /** Stops waiting for the cluster to start; the caller must stop a started cluster in any case. */
  readonly signal: AbortSignal;
};

export type ShapedCluster = AsyncDisposable & {
  readonly client: JunoClient;
  /** Aborts when the measurement is cancelled, or a node crashes. */
  readonly signal: AbortSignal;
  readonly statuses: () => Promise<NodeStatus[]>;
};

const stopMs = 10_000;
/** A crashed node ends the measurement, so it must not restart. */
const noRestart = { firstMs: 3_600_000, maxMs: 3_600_000, recoveredMs: 3_600_000 };

/** Creates and starts a cluster with one client, and waits for its leader; cleans up if that fails. */
export async function startShapedCluster(options: ShapedClusterOptions): Promise<ShapedCluster> {
  const { nodes, engine, adjust, delayMs, openMax, signal: given } = options;
  given.throwIfAborted();
  await using cleaning = new AsyncDisposableStack();
  const dir = mkdtempSync(join(tmpdir(), "juno-bench-"));
  cleaning.defer(() => rmSync(dir, { recursive: true, force: true }));
  // Under later rules, validators add batches of their own with reports.
  const layout = mustHave(await initCluster({ dir, nodes, clients: 1, basePort: 0, engine, rules: 3 }));
  const linkTo = async (url: string): Promise<string> => {
    if (delayMs === undefined) return url;
    const link: SlowLink = cleaning.use(await startSlowLink({ target: tcpTarget(url), delayMs }));
    return `tcp://127.0.0.1:${link.port}`;
  };
  for (const { config: file } of layout.nodes) {
    const config = mustHave(readNodeConfig(file, {}, {}));
    const peers = await Promise.all(config.peers.map(async ({ id, url }) => ({ id, url: await linkTo(url) })));
    writeFileSync(file, renderNodeConfig(adjust({ ...config, peers, log: { ...config.log, level: "warn" } })));
  }
  const broken = new AbortController();
  const signal = AbortSignal.any([given, broken.signal]);
  const nodesRunning = layout.nodes.map(({ name, config }) => startNode(name, config, broken));
  cleaning.defer(async () => {
    for (const node of nodesRunning) node.stop();
    await Promise.all(nodesRunning.map(({ down }) => down));
  });
  const client = cleaning.use(at(await connectSenders(layout, 1, { openMax }), 0).client);
  const statuses = (): Promise<NodeStatus[]> =>
    Promise.all(layout.nodes.map(async (node) => mustHave(await readStatus(join(node.dir, "data"), 10_000, "brief"))));
  await untilLed(statuses, signal);
  const whole = cleaning.move();
  return { client, signal, statuses, [Symbol.asyncDispose]: () => whole.disposeAsync() };
}

function startNode(name: string, config: string, broken: AbortController): Supervisor {
  let last = "";
  const fail = ({ how }: { readonly how: string }) =>
    broken.abort(new Error(`${name} ended by itself (${how}): ${last}`));
  const command = {
    args: [junoEntry(), "start", "--config", config],
    // A hand-over during a measurement would mix the costs of leaders and followers.
    env: { ...environmentWithoutSettings(), JUNO_CONSENSUS_ELECTION_TIMEOUT_MS: "[3000, 3500]" },
    backOff: noRestart,
    stopMs,
  };
  return supervise(command, {
    onLine: (line) => {
      last = line;
    },
    onCrash: fail,
    onGone: fail,
  });
}
