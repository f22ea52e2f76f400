/** Connects a spare client of a cluster as an honest one. */
import type { JunoClient } from "../../client/client.ts";
import { at } from "../data/at.ts";

import { type BenchCluster, connectSenders } from "./bench-cluster.ts";

export async function connectSpareClient({
  cluster: { layout },
  spare,
}: {
  readonly cluster: Pick<BenchCluster, "layout">;
  readonly spare: number;
}): Promise<JunoClient> {
  const senders = await connectSenders({ ...layout, clients: layout.clients.slice(spare) }, 1, { signingThreads: 0 });
  return at(senders, 0).client;
}
