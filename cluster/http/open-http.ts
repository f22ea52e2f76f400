/** Opens a node's HTTP server, if its configuration has one. */

import { existsSync } from "node:fs";
import type { Logger } from "pino";
import { formatHttpAddress, httpOff, isLoopback, parseHttpAddress } from "../../config/http-address.ts";
import type { NodeConfig } from "../../config/node-config.ts";
import { junoVersion } from "../../config/version.ts";
import type { ReportHealth } from "../status/node-parts.ts";
import type { NodeStatus } from "../status/node-status.ts";
import type { Closable } from "../status/serve-control.ts";
import type { NodeSetup } from "../threads/boot.ts";
import { readTokenFile, tokenCommand } from "./guards.ts";

/** The node works without HTTP, so a failure such as a port in use is only a warning. */
export async function openHttp(
  { listen }: NodeConfig,
  { cluster }: NodeSetup,
  status: () => Promise<NodeStatus>,
  logger: Logger,
  warn: ReportHealth,
): Promise<Closable | undefined> {
  const parsed = parseHttpAddress(listen.http ?? httpOff);
  if (!parsed.ok) return undefined;
  // Loaded on demand: Node's HTTP server adds some milliseconds to each start.
  const { serveHttp } = await import("./node-routes.ts");
  const file = listen.httpTokenFile;
  const read = file === undefined ? undefined : readTokenFile(file);
  // Only other machines need the token, and a new cluster has none. Prometheus and probes work without it.
  if (file !== undefined && read?.ok === false && !isLoopback(parsed.address.host)) {
    if (existsSync(file)) warn(`[listen] httpTokenFile: ${read.reason}`);
    else warn(missingTokenText(file), "ok");
  }
  const token = read?.ok ? read.value : undefined;
  const facts = {
    version: junoVersion(),
    cluster: Buffer.from(cluster).toString("hex").slice(0, 16),
  };
  try {
    const server = await serveHttp({ address: parsed.address, token, facts, status });
    logger.info({ http: formatHttpAddress(server.address) }, "health and metrics");
    return server;
  } catch (error) {
    warn(error instanceof Error ? error.message : String(error));
    return undefined;
  }
}

function missingTokenText(file: string): string {
  const closed = "without a token, /v1/status is closed, so the console has no figures of this node";
  return `${closed}; to open it, run ${tokenCommand(file)} and restart the node`;
}
