/** Delays the connections of a cluster by relays on a thread of their own, since many kernels lack `netem`. */
import { once } from "node:events";
import { Worker } from "node:worker_threads";
import type { ClusterLayout } from "../../../config/files/cluster-layout.ts";
import { moduleFile } from "../../data/installation.ts";
import { advisedScale, delayMsBetween, type Regions } from "../../data/regions.ts";
import type { BenchClusterOptions } from "../bench-cluster.ts";
import type { RelayJob, Route } from "./relay-thread.ts";
import { rerouteLinks } from "./reroute-links.ts";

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

/** Rewrites the configurations of these nodes and clients. Connections with the same route share a relay. */
async function delayLinks(
  layout: ClusterLayout,
  regions: Regions,
  workerData: RelayJob,
  relays: AsyncDisposableStack,
): Promise<void> {
  const thread = new Worker(moduleFile("bench/testbed/links/relay-thread"), { name: "bench/relay", workerData });
  relays.defer(async () => void (await thread.terminate()));
  const ports = new Map<string, number>();
  await rerouteLinks(layout, async (from, target) => {
    const route: Route = { url: target.url, delayMs: delayMsBetween(regions, from, target.id) };
    const key = JSON.stringify(route);
    if (!ports.has(key)) {
      thread.postMessage(route);
      const [port] = await once(thread, "message");
      ports.set(key, port);
    }
    return `tcp://${workerData.host}:${ports.get(key)}`;
  });
}
