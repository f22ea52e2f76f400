/** Real clusters that run an application. */

import { mkdtempSync, readFileSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { ExecutionContext } from "ava";
import { initCluster } from "../../cluster/ops/init/init-cluster.ts";
import { findCluster } from "../../config/files/cluster-layout.ts";
import { readGatewayConfig } from "../../config/gateway-config.ts";
import { readNodeConfig } from "../../config/node-config.ts";
import { startGateway } from "../../gateway/start-gateway.ts";
import { runJunoHere } from "../cli/juno-here.ts";
import { eventually } from "../eventually.ts";
import { clusterOf, type TestCluster } from "./cluster-processes.ts";
import { must } from "./member-changes.ts";

export const example: string = readFileSync(new URL("../../examples/key-value/store.mjs", import.meta.url), "utf8");

export async function initWith(nodes: number, source: string): Promise<string> {
  const dir = mkdtempSync(join(tmpdir(), "juno-e2e-"));
  const application = saved(dir, "store.mjs", source);
  must(await initCluster({ dir, nodes, clients: 2, admins: 1, gateway: true, basePort: 0, threads: 1, application }));
  return dir;
}

export function saved(dir: string, name: string, text: string): string {
  writeFileSync(join(dir, name), text);
  return join(dir, name);
}

export function clusterIn(t: ExecutionContext, dir: string): TestCluster {
  const cluster = clusterOf(must(findCluster(dir)));
  t.teardown(cluster.dispose);
  return cluster;
}

export async function gatewayOf(
  t: ExecutionContext,
  { layout }: TestCluster,
  env: Record<string, string> = {},
): Promise<string> {
  const config = must(readGatewayConfig(layout.gateway, env, {}));
  const { url, stop } = must(await startGateway(config, { env: {}, onNote: () => undefined }));
  t.teardown(stop);
  await eventually("the gateway", async () => (await fetch(`${url}/readyz`).catch(() => undefined))?.ok || undefined);
  return url;
}

/** Returns all that the verb prints. */
export async function juno(t: ExecutionContext, code: number, dir: string, ...args: string[]): Promise<string> {
  const ended = await runJunoHere([...args, "--dir", dir]);
  t.is(ended.code, code, `${args.join(" ")}: ${ended.stderr}`);
  return ended.stdout + ended.stderr;
}

/** Waits until the body of a GET matches. */
export async function untilPage(url: string, pattern: RegExp): Promise<void> {
  await eventually(`${pattern} at ${url}`, async () => pattern.test(await (await fetch(url)).text()) || undefined);
}

export function httpOf({ layout }: TestCluster, node: number): string {
  return must(readNodeConfig(layout.nodes[node]?.config ?? "", {}, {})).listen.http ?? "";
}

export async function untilLogged({ processes }: TestCluster, node: number, pattern: RegExp): Promise<void> {
  await eventually(
    `${pattern} in the log of node ${node}`,
    async () => pattern.test(processes[node]?.output ?? "") || undefined,
  );
}
