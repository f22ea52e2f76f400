/** The folders into which a running member writes, for exports that make all others read-only. */
import { dirname } from "node:path";
import type { ClientConfig } from "../../../config/client-config.ts";
import type { GatewayConfig } from "../../../config/gateway-config.ts";
import type { NodeConfig } from "../../../config/node-config.ts";

/** Next to its key, a node keeps notes of its own. */
export function foldersOfNode({ node, log }: NodeConfig): string[] {
  const archives = log.archiveFolder === undefined ? [] : [log.archiveFolder];
  return [dirname(node.key), node.data, ...archives];
}

/** Its client keeps `configuration.json` next to its key. */
export function foldersOfGateway({ gateway }: GatewayConfig, { client }: ClientConfig): string[] {
  return [gateway.data, dirname(client.key)];
}
