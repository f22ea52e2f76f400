/** Delays the connections of a cluster by relays on a thread of their own, since many kernels lack `netem`. */
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { Worker } from "node:worker_threads";
import { readClientConfig, renderClientConfig } from "../../config/client-config.ts";
import type { ClusterLayout } from "../../config/files/cluster-layout.ts";
import { readNodeConfig, renderNodeConfig } from "../../config/node-config.ts";
import { mustHave } from "../harness/bench-cluster.ts";
import { moduleFile } from "../harness/installation.ts";
import type { RelayJob } from "./relay-thread.ts";

/** Rewrites the configurations of these nodes and clients. */
export async function delayLinks(
  layout: ClusterLayout,
  workerData: RelayJob,
  relays: AsyncDisposableStack,
): Promise<void> {
  if (workerData.delayMs === 0) return;
  const thread = new Worker(moduleFile("bench/links/relay-thread"), { workerData });
  relays.defer(async () => void (await thread.terminate()));
  const ports = new Map<string, number>();
  const relayed = async <Target extends { readonly url: string }>(targets: readonly Target[]): Promise<Target[]> => {
    for (const { url } of targets.filter((target) => !ports.has(target.url))) {
      thread.postMessage(url);
      const [port] = await once(thread, "message");
      ports.set(url, port);
    }
    return targets.map((target) => ({ ...target, url: `tcp://${workerData.host}:${ports.get(target.url)}` }));
  };
  for (const { config: file } of layout.nodes) {
    const config = mustHave(readNodeConfig(file, {}, {}));
    writeFileSync(file, renderNodeConfig({ ...config, peers: await relayed(config.peers) }));
  }
  for (const { config: file } of layout.clients) {
    const config = mustHave(readClientConfig(file, {}, {}));
    writeFileSync(file, renderClientConfig({ ...config, nodes: await relayed(config.nodes) }));
  }
}
