/** Warns of ports that a cluster's own outgoing connections can take before a node listens there. */
import type { ClusterLayout } from "../../../config/files/cluster-layout.ts";
import { readGatewayConfig } from "../../../config/gateway-config.ts";
import { httpOff } from "../../../config/http-address.ts";
import { readNodeConfig } from "../../../config/node-config.ts";
import type { Environment } from "../../../config/settings/layers.ts";
import {
  isOutgoingPort,
  type OutgoingPorts,
  outgoingPortsText,
  readOutgoingPorts,
} from "../../../transport/outgoing-ports.ts";

/** A line for these URLs of any scheme, or nothing if their ports are safe. */
export function portsWarning(urls: readonly string[], outgoing: OutgoingPorts = readOutgoingPorts()): string {
  const ports = urls
    .filter((url) => !url.startsWith("ipc:"))
    .map((url) => Number(/:(\d+)\/?$/.exec(url)?.[1]))
    .filter((port) => isOutgoingPort(port, outgoing));
  if (ports.length === 0) return "";
  const lowest = Math.min(...ports);
  const highest = Math.max(...ports);
  const which = lowest === highest ? `the port ${lowest}` : `ports from ${lowest} to ${highest}`;
  return (
    `warning: Juno is to listen on ${which}, but ${outgoingPortsText(outgoing)}. ` +
    "If one of those takes a node's port, that node cannot start. Choose a base port outside that range.\n"
  );
}

/** The same for all nodes of a folder, and its gateway. */
export function clusterPortsWarning(layout: ClusterLayout, env: Environment = {}): string {
  return portsWarning(listenersOf(layout, env).flatMap(({ urls }) => Object.values(urls)));
}

/** `urls` has each address under the name of its setting. */
type Listener = { readonly name: string; readonly urls: Readonly<Record<string, string>> };

/** The nodes of a folder, and then its gateway. */
export function listenersOf(layout: ClusterLayout, env: Environment = {}): readonly Listener[] {
  const nodes = layout.nodes
    .map(({ config }) => readNodeConfig(config, env, {}))
    .filter((config) => config.ok)
    .map(({ value: { node, listen } }) => ({
      name: node.name,
      urls: { peers: listen.peers, clients: listen.clients, http: listen.http ?? httpOff },
    }));
  const gateway = readGatewayConfig(layout.gateway, env, {});
  return gateway.ok ? [...nodes, { name: "gateway", urls: { listen: gateway.value.gateway.listen } }] : nodes;
}
