/** Carries the old cluster's settings over to a successor: those of nodes, TLS, and the gateway. Warns of any that it cannot. */

import { copyFileSync, cpSync, existsSync, mkdirSync, writeFileSync } from "node:fs";
import { dirname, join, relative } from "node:path";
import { applicationSetting } from "../../../config/files/application-file.ts";
import type { ClusterLayout } from "../../../config/files/cluster-layout.ts";
import { dealFolderOf, type GatewayConfig, renderGatewayConfig } from "../../../config/gateway-config.ts";
import { httpOff } from "../../../config/http-address.ts";
import { juno } from "../../../config/juno-command.ts";
import { type NodeConfig, readNodeConfig } from "../../../config/node-config.ts";
import type { Configuration } from "../../../wire/types.ts";
import { type ClusterTls, findClusterTls, newClusterTls } from "../../tls/member-tls.ts";
import { gatewayUrl } from "../init/gateway-files.ts";
import type { InitOptions } from "../init/init-cluster.ts";
import type { OldCluster, OldGateway } from "./old-cluster.ts";

type Warn = (text: string) => void;

/** Those of the old node with this id, or else of the first survivor. */
export function settingsOfNode(
  { nodeConfigs }: OldCluster,
  id: number,
): Partial<Pick<NodeConfig, "log" | "consensus" | "limits">> {
  const old = nodeConfigs.find(({ node }) => node.id === id) ?? nodeConfigs[0];
  return old === undefined ? {} : { log: old.log, consensus: old.consensus, limits: old.limits };
}

export function usedTls({ tlsPaths }: OldCluster, { validators }: Configuration): boolean {
  return tlsPaths.length > 0 || validators.some(({ peers }) => peers.startsWith("tls+tcp:"));
}

/** Keeps the old authority if its key is here, so that the certificates of members elsewhere stay valid. */
export async function tlsOfSuccessor({ tlsPaths }: OldCluster, warn: Warn): Promise<ClusterTls> {
  const old = findClusterTls(tlsPaths);
  if (!old.ok) warn(old.reason);
  else if (old.value?.authority !== undefined) return old.value;
  warn(
    `no admin's tls/ca-key.pem is here, so TLS has a new authority: members elsewhere need its ca.pem, and ${juno} keys certify`,
  );
  return newClusterTls();
}

/** Writes the gateway's folder, without its data. Returns false if its client has no folder in the successor. */
export async function writeOldGateway(
  layout: ClusterLayout,
  old: OldGateway,
  { basePort, hosts }: Pick<InitOptions, "basePort" | "hosts">,
): Promise<boolean> {
  const client = layout.clients.find(({ id, config }) => id === old.client && existsSync(config));
  if (client === undefined) return false;
  const { gateway, tls } = old.config;
  const folder = dirname(layout.gateway);
  mkdirSync(folder, { mode: 0o700 });
  const cards = dealFolderOf(gateway.client);
  if (existsSync(cards)) cpSync(cards, dealFolderOf(client.config), { recursive: true });
  const copy = (file: string, name: string): string => {
    if (!existsSync(file)) return file;
    copyFileSync(file, join(folder, name));
    return name;
  };
  const listen =
    basePort === undefined
      ? gateway.listen
      : gateway.listen.replace(/\d+\/?$/, new URL(await gatewayUrl(basePort)).port);
  const token = gateway.tokenFile === undefined ? {} : { tokenFile: copy(gateway.tokenFile, "token") };
  const config: GatewayConfig = {
    ...old.config,
    gateway: {
      ...gateway,
      ...token,
      ...applicationSetting(layout),
      listen,
      client: relative(folder, client.config),
      data: "data",
    },
    // The nodes of other machines answer HTTP only there.
    node: hosts === undefined ? httpOfNodes(layout) : [],
    ...(tls === undefined
      ? {}
      : { tls: { cert: copy(tls.cert, "https-cert.pem"), key: copy(tls.key, "https-key.pem") } }),
  };
  writeFileSync(layout.gateway, renderGatewayConfig(config), { flag: "wx" });
  return true;
}

function httpOfNodes({ nodes }: ClusterLayout): GatewayConfig["node"] {
  return nodes.flatMap(({ id, config }) => {
    const read = readNodeConfig(config, {}, {});
    const http = read.ok ? read.value.listen.http : undefined;
    return http === undefined || http === httpOff ? [] : [{ id, http }];
  });
}
