/** Writes the gateway's configuration: for a new cluster, and for one that was made before there was a gateway. */

import { mkdirSync, writeFileSync } from "node:fs";
import { dirname, join, relative } from "node:path";
import { applicationSetting } from "../../../config/files/application-file.ts";
import { because } from "../../../config/files/because.ts";
import type { ClusterLayout } from "../../../config/files/cluster-layout.ts";
import { type GatewayConfig, renderGatewayConfig } from "../../../config/gateway-config.ts";
import { knowsUsers, writeToken } from "../../../config/gateway-token.ts";
import { formatHttpAddress, httpOff, parseHttpAddress } from "../../../config/http-address.ts";
import type { NodeConfig } from "../../../config/node-config.ts";
import { parseAddress } from "../../../transport/address.ts";
import type { Checked } from "../../../wire/types.ts";
import { freePorts } from "./free-ports.ts";

/** Added to the first port for nodes. */
const gatewayPortOffset = 300;
const loopback = "127.0.0.1";

/** Where the gateway answers; `basePort` 0 uses a free port. */
export async function gatewayUrl(basePort: number): Promise<string> {
  const wanted = basePort + gatewayPortOffset;
  const [port = wanted] = basePort === 0 || wanted > 65_535 ? await freePorts(1, loopback) : [];
  return formatHttpAddress({ host: loopback, port });
}

/** Writes the configuration of a new cluster's gateway, which has a client of its own: the last one. */
export function writeNewGateway(layout: ClusterLayout, listen: string, http: readonly string[]): void {
  const own = layout.clients.at(-1);
  if (own === undefined) throw new Error("assert: init makes a client for the gateway");
  writeGateway(layout, own.config, { listen, unsigned: true, flood: true }, http.entries());
}

/**
 * Writes the configuration for a cluster without a gateway. It uses the last client's key, whose owner may have things in contracts, so
 * the gateway does not sign with it unless a person allows that.
 */
export async function addGateway(layout: ClusterLayout, configs: readonly NodeConfig[]): Promise<Checked<string>> {
  const client = layout.clients.at(-1);
  if (client === undefined) return { ok: false, reason: "the cluster has no client here whose key it could use" };
  const peers = parseAddress(configs[0]?.listen.peers ?? "");
  const basePort = peers.ok && peers.address.scheme !== "ipc" ? peers.address.port : 0;
  const http = configs.map(({ node, listen }) => [node.id, listen.http ?? httpOff] as const);
  try {
    writeGateway(layout, client.config, { listen: await gatewayUrl(basePort), unsigned: false, flood: false }, http);
    return { ok: true, value: layout.gateway };
  } catch (error) {
    return { ok: false, reason: because(error) };
  }
}

/** With the flag "wx" it refuses to overwrite a file. */
export function writeGateway(
  { gateway: file, application }: ClusterLayout,
  client: string,
  more: Pick<GatewayConfig["gateway"], "listen" | "unsigned" | "flood">,
  http: Iterable<readonly [number, string]>,
  flag: "w" | "wx" = "wx",
): void {
  const folder = dirname(file);
  const needsToken = !knowsUsers();
  const config: GatewayConfig = {
    gateway: {
      client: relative(folder, client),
      data: "data",
      hosts: [],
      origins: [],
      ...(needsToken && { tokenFile: "token" }),
      ...more,
      ...applicationSetting({ application }),
    },
    node: [...http].flatMap(([id, url]) => (parseHttpAddress(url).ok ? [{ id, http: url }] : [])),
  };
  mkdirSync(folder, { mode: 0o700, recursive: flag === "w" });
  if (needsToken) writeToken(join(folder, "token"));
  writeFileSync(join(folder, "config.toml"), renderGatewayConfig(config), { flag });
}
