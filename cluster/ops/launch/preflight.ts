/** Finds out before the nodes start what would prevent them from starting: the launcher would restart them again and again. */
import { existsSync, readFileSync } from "node:fs";
import { createServer } from "node:net";
import { join } from "node:path";
import { juno } from "../../../config/juno-command.ts";
import type { NodeConfig } from "../../../config/node-config.ts";
import { lockFile } from "../../../ledger/store/lock.ts";
import { parseAddress } from "../../../transport/address.ts";
import { bind } from "../../../transport/bind.ts";

export type Obstacle =
  /** Another process runs the node; `pid` is that process, if known. */
  | { readonly kind: "running"; readonly node: string; readonly pid: number | undefined }
  /** The node cannot listen on an address; `reason` says why and what to do. */
  | { readonly kind: "address"; readonly node: string; readonly reason: string };

/** The first obstacle, if any. Leaves nothing locked and nothing listening. */
export async function obstacleFor(nodes: readonly NodeConfig[]): Promise<Obstacle | undefined> {
  for (const { node } of nodes) {
    if (isHeld(node.data)) return { kind: "running", node: node.name, pid: pidIn(node.data) };
  }
  const taken = new Map<string, string>();
  for (const { node, listen } of nodes) {
    for (const url of [listen.peers, listen.clients]) {
      const other = taken.get(url);
      if (other !== undefined && !url.endsWith(":0")) {
        const reason = `has the address of ${other}, ${url}: they belong on different machines; start each there with ${juno} start`;
        return { kind: "address", node: node.name, reason };
      }
      taken.set(url, node.name);
      const reason = await flawOfListening(url);
      if (reason !== undefined) return { kind: "address", node: node.name, reason };
    }
  }
  return undefined;
}

/** True while a node runs in this folder. */
export function isHeld(dataFolder: string): boolean {
  const file = join(dataFolder, "node.lock");
  if (!existsSync(file)) return false;
  const lock = lockFile(file);
  if (lock === "held") return true;
  lock.release();
  return false;
}

function pidIn(dataFolder: string): number | undefined {
  try {
    const pid = Number(readFileSync(join(dataFolder, "node.pid"), "utf8"));
    return Number.isSafeInteger(pid) && pid > 0 ? pid : undefined;
  } catch {
    return undefined;
  }
}

/** Why nobody can listen on a URL of the transport now; undefined if one can. */
export async function flawOfListening(url: string): Promise<string | undefined> {
  const parsed = parseAddress(url);
  if (!parsed.ok) return parsed.reason;
  const server = createServer();
  try {
    await bind(server, parsed.address);
    return undefined;
  } catch (error) {
    return error instanceof Error ? error.message : String(error);
  } finally {
    await new Promise((resolve) => server.close(resolve));
  }
}
