/** Warns of ports that a cluster's own outgoing connections can take before a node listens there. */
import type { ClusterLayout } from "../../../config/files/cluster-layout.ts";
import { readGatewayConfig } from "../../../config/gateway-config.ts";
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
  const gateway = readGatewayConfig(layout.gateway, env, {});
  const listens = layout.nodes
    .map(({ config }) => readNodeConfig(config, env, {}))
    .filter((config) => config.ok)
    .flatMap(({ value: { listen } }) => [listen.peers, listen.clients, listen.http ?? ""]);
  return portsWarning(gateway.ok ? [...listens, gateway.value.gateway.listen] : listens);
}
