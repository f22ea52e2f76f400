/** The links of a cluster that has not started yet: each of its files then names links in place of nodes. */
import { readFileSync, writeFileSync } from "node:fs";
import { freePorts } from "../../cluster/ops/init/free-ports.ts";
import type { ClusterLayout } from "../../config/files/cluster-layout.ts";
import { readNodeConfig } from "../../config/node-config.ts";
import type { Random } from "../sim/random.ts";
import { type LinkProxy, openLink } from "./link-proxy.ts";

/** The addresses at which a node itself listens, behind all links. */
export type Entrances = { readonly peers: string; readonly clients: string };

type Side = keyof Entrances;

const sides: readonly Side[] = ["peers", "clients"];

export type ClusterLinks = {
  readonly entrances: readonly Entrances[];
  /** Links between nodes and from clients, by both ends: `linkOf` finds them. */
  readonly peers: ReadonlyMap<string, LinkProxy>;
  readonly clients: ReadonlyMap<string, LinkProxy>;
};

type Wiring = {
  readonly random: Random;
  /** Each node's addresses in the files, which become those of its links. */
  readonly founded: readonly Entrances[];
  readonly ports: readonly Readonly<Record<Side, number>>[];
  readonly links: Readonly<Record<Side, Map<string, LinkProxy>>>;
};

/** Opens a link for each ordered pair of nodes, and one from each client to each node. */
export async function openClusterLinks(layout: ClusterLayout, random: Random): Promise<ClusterLinks> {
  const free = await freePorts(2 * layout.nodes.length, "127.0.0.1");
  const ports = layout.nodes.map((_, node) => ({ peers: free[2 * node] ?? 0, clients: free[2 * node + 1] ?? 0 }));
  const entrances = ports.map(({ peers, clients }) => ({ peers: addressOf(peers), clients: addressOf(clients) }));
  const founded = layout.nodes.map(({ config }) => listenOf(config));
  const links = { peers: new Map<string, LinkProxy>(), clients: new Map<string, LinkProxy>() };
  const wiring: Wiring = { random, founded, ports, links };

  const all = layout.nodes.map(({ id }) => id);
  for (const { config, id } of layout.nodes) {
    const others = all.filter((other) => other !== id);
    const [own, moved] = [founded[id], entrances[id]];
    if (own === undefined || moved === undefined) throw new Error(`node ${id} has no address`);
    const dialed = await linksFor(wiring, "peers", id, others);
    readdress(config, [...dialed, [own.peers, moved.peers], [own.clients, moved.clients]]);
  }
  for (const { config, id } of layout.clients) readdress(config, await linksFor(wiring, "clients", id, all));
  // Admins reach the nodes without a link.
  const moves = founded.flatMap((own, id) => sides.map((side) => [own[side], entrances[id]?.[side] ?? ""] as const));
  for (const { config } of layout.admins) readdress(config, moves);
  return { entrances, ...links };
}

export function linkOf(links: ReadonlyMap<string, LinkProxy>, from: number, to: number): LinkProxy {
  const link = links.get(`${from} ${to}`);
  if (link === undefined) throw new Error(`there is no link from ${from} to ${to}`);
  return link;
}

function addressOf(port: number): string {
  return `tcp://127.0.0.1:${port}`;
}

function listenOf(config: string): Entrances {
  const read = readNodeConfig(config, {}, {});
  if (!read.ok) throw new Error(read.reason);
  return read.value.listen;
}

/** Opens links from a node or client to the given nodes; returns the addresses to change in its configuration. */
async function linksFor(
  { random, founded, ports, links }: Wiring,
  side: Side,
  from: number,
  nodes: readonly number[],
): Promise<(readonly [from: string, to: string])[]> {
  return Promise.all(
    nodes.map(async (to) => {
      const link = await openLink({ host: "127.0.0.1", port: ports[to]?.[side] ?? 0 }, random);
      links[side].set(`${from} ${to}`, link);
      return [founded[to]?.[side] ?? "", addressOf(link.port)] as const;
    }),
  );
}

/** Writes other addresses into a configuration. */
function readdress(config: string, changes: readonly (readonly [from: string, to: string])[]): void {
  const text = readFileSync(config, "utf8");
  for (const [from] of changes) if (!text.includes(`"${from}"`)) throw new Error(`${config} does not name ${from}`);
  // All at once: a link may have got a port that the file gave to another node, and must not be taken for that one.
  const becomes = new Map(changes);
  writeFileSync(
    config,
    text.replaceAll(/"([^"\n]*)"/g, (whole, named) => {
      const to = becomes.get(named);
      return to === undefined ? whole : `"${to}"`;
    }),
  );
}
