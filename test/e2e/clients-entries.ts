import { join } from "node:path";
import { readGenesisFile } from "../../config/files/genesis-file.ts";
import { audit, type CommittedCommand } from "../../ledger/audit/audit.ts";
import { loadEngine } from "../../pools/engine.ts";
import { accepted } from "../cluster/reason-of.ts";
import { eventually } from "../eventually.ts";
import type { TestCluster } from "./cluster-processes.ts";

/**
 * The clients' commands in a running node's audited log, once all nodes agree. Validators add reports at any time, so the commit index
 * does not tell how many commands there are.
 */
export async function clientsEntries(cluster: TestCluster, node = 0): Promise<CommittedCommand[]> {
  const { commitIndex } = await cluster.agreement();
  const { genesis } = accepted(readGenesisFile(cluster.layout.genesis));
  const { verify } = await loadEngine("simd");
  const file = join(cluster.layout.nodes[node]?.dir ?? "", "data/ledger.sqlite");
  return eventually("the last certificate on disk", async () => {
    const all: CommittedCommand[] = [];
    const report = audit({ file, genesis, verify, onCommitted: (one) => all.push(one) });
    if (!report.ok) throw new Error(JSON.stringify(report));
    return report.commitIndex < commitIndex
      ? undefined
      : all.filter(({ client }) => genesis.clients.some(({ id }) => id === client));
  });
}
