/** Reads the configurations of a cluster's members on this machine, and lists the files that each needs in its container. */

import { existsSync, statSync } from "node:fs";
import { dirname } from "node:path";
import { readClientConfig } from "../../../config/client-config.ts";
import { addedVersions } from "../../../config/files/application-versions.ts";
import type { ClusterLayout } from "../../../config/files/cluster-layout.ts";
import { readGatewayConfig } from "../../../config/gateway-config.ts";
import { readNodeConfig } from "../../../config/node-config.ts";
import type { Checked } from "../../../wire/types.ts";
import type { ComposeService } from "./compose.ts";
import { foldersOfGateway, foldersOfNode } from "./written-folders.ts";

/** The nodes, and the gateway if there is one. */
export function composeServices({ nodes, gateway }: ClusterLayout): Checked<readonly ComposeService[]> {
  const services: ComposeService[] = [];
  for (const { name, config } of nodes) {
    const service = nodeService(name, config);
    if (!service.ok) return service;
    services.push(service.value);
  }
  if (!existsSync(gateway)) return { ok: true, value: services };
  const last = gatewayService(gateway);
  return last.ok ? { ok: true, value: [...services, last.value] } : last;
}

function nodeService(name: string, config: string): Checked<ComposeService> {
  const read = readNodeConfig(config, {}, {});
  if (!read.ok) return read;
  const { node, listen, tls } = read.value;
  if ([listen.peers, listen.clients].some((url) => url.startsWith("ipc:"))) {
    return { ok: false, reason: `${config}: the nodes connect by files (ipc); containers need a cluster with tcp` };
  }
  const writes = [dirname(config), ...foldersOfNode(read.value)];
  const reads = [
    node.genesis,
    ...versionsOf(node.application),
    ...Object.values(tls ?? {}),
    ...existing(listen.httpTokenFile),
  ];
  return { ok: true, value: { name, verb: "start", config, writes, reads, user: ownerOf(config) } };
}

function gatewayService(config: string): Checked<ComposeService> {
  const read = readGatewayConfig(config, {}, {});
  if (!read.ok) return read;
  const { gateway, node, tls } = read.value;
  const client = readClientConfig(gateway.client, {}, {});
  if (!client.ok) return client;
  const { genesis, key } = client.value.client;
  const tokens = [gateway.tokenFile, ...node.map(({ tokenFile }) => tokenFile)].flatMap(existing);
  const certificates = [...Object.values(tls ?? {}), ...Object.values(client.value.tls ?? {})];
  const reads = [gateway.client, genesis, key, ...versionsOf(gateway.application), ...tokens, ...certificates];
  const writes = [dirname(config), ...foldersOfGateway(read.value, client.value)];
  return { ok: true, value: { name: "gateway", verb: "gateway", config, writes, reads, user: ownerOf(config) } };
}

function versionsOf(first: string | undefined): readonly string[] {
  return [...existing(first), ...addedVersions(first).map(({ path }) => path)];
}

function existing(file: string | undefined): readonly string[] {
  return file !== undefined && existsSync(file) ? [file] : [];
}

function ownerOf(file: string): string {
  const { uid, gid } = statSync(file);
  return `${uid}:${gid}`;
}
