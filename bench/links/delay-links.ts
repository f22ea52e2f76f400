/** Delays the connections of a cluster by relays on a thread of their own, since many kernels lack `netem`. */
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { Worker } from "node:worker_threads";
import { readClientConfig, renderClientConfig } from "../../config/client-config.ts";
import type { ClusterLayout } from "../../config/files/cluster-layout.ts";
import { readNodeConfig, renderNodeConfig } from "../../config/node-config.ts";
import { type BenchClusterOptions, mustHave } from "../harness/bench-cluster.ts";
import { moduleFile } from "../harness/installation.ts";
import { advisedScale, delayMsBetween, type Regions } from "../regions/regions.ts";
import type { RelayJob, Route } from "./relay-thread.ts";

/** The options of a cluster in these regions; none without regions. The relays listen at `host`, and end with `relays`. */
export function relayOptions(
  regions: Regions | undefined,
  relays: AsyncDisposableStack,
  host = "127.0.0.1",
): Pick<BenchClusterOptions, "prepare" | "signingThreads" | "networkScale"> {
  if (regions === undefined) return {};
  return {
    prepare: (layout) => delayLinks(layout, regions, { host }, relays),
    // Signing threads would count as time of the relays (observe.ts).
    signingThreads: 0,
    networkScale: advisedScale(regions),
  };
}

type Target = { readonly id: number; readonly url: string };

/** Rewrites the configurations of these nodes and clients. Connections with the same route share a relay. */
async function delayLinks(
  layout: ClusterLayout,
  regions: Regions,
  workerData: RelayJob,
  relays: AsyncDisposableStack,
): Promise<void> {
  const thread = new Worker(moduleFile("bench/links/relay-thread"), { workerData });
  relays.defer(async () => void (await thread.terminate()));
  const ports = new Map<string, number>();
  const relayed = async <Item extends Target>(from: number, targets: readonly Item[]): Promise<Item[]> => {
    const rewritten: Item[] = [];
    for (const target of targets) {
      const route: Route = { url: target.url, delayMs: delayMsBetween(regions, from, target.id) };
      const key = JSON.stringify(route);
      if (!ports.has(key)) {
        thread.postMessage(route);
        const [port] = await once(thread, "message");
        ports.set(key, port);
      }
      rewritten.push({ ...target, url: `tcp://${workerData.host}:${ports.get(key)}` });
    }
    return rewritten;
  };
  for (const { config: file } of layout.nodes) {
    const config = mustHave(readNodeConfig(file, {}, {}));
    writeFileSync(file, renderNodeConfig({ ...config, peers: await relayed(config.node.id, config.peers) }));
  }
  for (const { config: file } of layout.clients) {
    const config = mustHave(readClientConfig(file, {}, {}));
    writeFileSync(file, renderClientConfig({ ...config, nodes: await relayed(config.client.id, config.nodes) }));
  }
}
