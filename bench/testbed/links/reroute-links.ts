/** Points the connections of a cluster at relays, before its nodes start. */
import { writeFileSync } from "node:fs";
import { readClientConfig, renderClientConfig } from "../../../config/client-config.ts";
import type { ClusterLayout } from "../../../config/files/cluster-layout.ts";
import { readNodeConfig, renderNodeConfig } from "../../../config/node-config.ts";
import { mustHave } from "../../data/must-have.ts";

type Target = { readonly id: number; readonly url: string };

/** Rewrites the configurations of these nodes and clients. `urlOf` gets the id of the member that dials, and the node that it dials. */
export async function rerouteLinks(
  { nodes, clients }: Pick<ClusterLayout, "nodes" | "clients">,
  urlOf: (from: number, target: Target) => Promise<string>,
): Promise<void> {
  const relayed = async <Item extends Target>(from: number, targets: readonly Item[]): Promise<Item[]> => {
    const rewritten: Item[] = [];
    for (const target of targets) rewritten.push({ ...target, url: await urlOf(from, target) });
    return rewritten;
  };
  for (const { config: file } of nodes) {
    const config = mustHave(readNodeConfig(file, {}, {}));
    writeFileSync(file, renderNodeConfig({ ...config, peers: await relayed(config.node.id, config.peers) }));
  }
  for (const { config: file } of clients) {
    const config = mustHave(readClientConfig(file, {}, {}));
    writeFileSync(file, renderClientConfig({ ...config, nodes: await relayed(config.client.id, config.nodes) }));
  }
}
