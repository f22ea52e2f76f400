/** Delays or cuts the connections of a cluster by relays on a thread of their own, since many kernels lack `netem`. */
import type { ClusterLayout } from "../../../config/files/cluster-layout.ts";
import { moduleFile } from "../../data/installation.ts";
import { advisedScale, delayMsBetween, type Regions } from "../../data/regions.ts";
import type { BenchClusterOptions } from "../bench-cluster.ts";
import { type CallThread, startCalledThread } from "../called-thread.ts";
import type { RelayCalls, Route } from "./relay-thread.ts";
import { rerouteLinks } from "./reroute-links.ts";

export type Network = {
  readonly regions: Regions | undefined;
  /** The links between the two halves of the nodes can be cut. */
  readonly splits?: boolean | undefined;
  /** Where the relays listen; the loopback unless given. */
  readonly host?: string | undefined;
};

export type Relays = {
  readonly options: Pick<BenchClusterOptions, "prepare" | "signingThreads" | "networkScale">;
  /** Only if the network `splits`. */
  readonly setSplit?: (isSplit: boolean) => Promise<void>;
};

/** From 4 nodes on, a quorum is larger than either half. */
export function isInFirstHalf(node: number, nodes: number): boolean {
  return node < nodes / 2;
}

/** Starts nothing for a plain network. The relays end with `cleaning`. */
export function startRelays({ regions, splits, host = "127.0.0.1" }: Network, cleaning: AsyncDisposableStack): Relays {
  if (regions === undefined && !splits) return { options: {} };
  const file = moduleFile("bench/testbed/links/relay-thread");
  const thread = startCalledThread<RelayCalls>(file, "bench/relay", { host }, cleaning);
  return {
    options: {
      prepare: (layout) => delayLinks(layout, { regions, splits, host }, thread),
      // Signing threads would count as time of the relays (observe.ts).
      ...(regions && { signingThreads: 0, networkScale: advisedScale(regions) }),
    },
    ...(splits && { setSplit: (isSplit) => thread((calls) => calls.setSplit(isSplit)) }),
  };
}

/** Rewrites the configurations of these nodes and clients. Connections with the same route share a relay. */
async function delayLinks(
  { nodes, clients }: ClusterLayout,
  { regions, splits = false, host }: Network,
  thread: CallThread<RelayCalls>,
): Promise<void> {
  const ports = new Map<string, number>();
  const urlOf = async (from: number, to: number, url: string, joinsHalves: boolean): Promise<string> => {
    if (regions === undefined && !joinsHalves) return url;
    const route: Route = { url, delayMs: regions ? delayMsBetween(regions, from, to) : 0, joinsHalves };
    const key = JSON.stringify(route);
    if (!ports.has(key)) ports.set(key, await thread((calls) => calls.open(route)));
    return `tcp://${host}:${ports.get(key)}`;
  };
  await rerouteLinks({ nodes, clients: [] }, (from, { id, url }) =>
    urlOf(from, id, url, splits && isInFirstHalf(from, nodes.length) !== isInFirstHalf(id, nodes.length)),
  );
  await rerouteLinks({ nodes: [], clients }, (from, { id, url }) => urlOf(from, id, url, false));
}
