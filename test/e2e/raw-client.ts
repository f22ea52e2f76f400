/** A raw client of a test's cluster. */
import { dialRawClient, type RawClient } from "../../bench/faults/raw-client.ts";
import { eventually } from "../eventually.ts";
import type { TestCluster } from "./cluster-processes.ts";

/** Resolves once it is connected to all running nodes. */
export async function openRawClient({ layout, processes }: TestCluster, client: number): Promise<RawClient> {
  const raw = await dialRawClient(layout.clients[client]?.config ?? "");
  await eventually("connections", async () => raw.connections() === processes.filter(Boolean).length || undefined);
  return raw;
}
