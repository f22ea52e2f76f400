/** A cluster of one validator and a gateway, as a released version has left it. */
import { globSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import type { ExecutionContext } from "ava";
import { freePorts } from "../../cluster/ops/init/free-ports.ts";
import { stateAt } from "../../cluster/replica/state-at.ts";
import { findCluster } from "../../config/files/cluster-layout.ts";
import { readGenesisFile } from "../../config/files/genesis-file.ts";
import { auditFiles } from "../../ledger/audit/audit-files.ts";
import { loadEngine } from "../../pools/engine.ts";
import { accepted } from "../cluster/reason-of.ts";
import { clusterOf, mostlyIdle } from "../e2e/cluster-processes.ts";
import { eventually } from "../eventually.ts";
import { settled } from "../gateway/settled.ts";
import { tokenOf } from "../gateway/token-of.ts";
import { startGateway } from "./programs.ts";
import { unpack } from "./unpack.ts";

export const read = (dir: string, name: string): string => readFileSync(join(dir, name), "utf8");

/** Returns a copy of a folder such as `0.5/origin`, which is removed after the test. */
export function folder(t: ExecutionContext, path: string): string {
  const dir = unpack(new URL(`${path}/`, import.meta.url), "juno-data");
  t.teardown(() => rmSync(dirname(dir), { recursive: true, force: true }));
  return dir;
}

/** Audits and replays node0's log with its archives, and compares the hashes with `expected.json`. */
export async function checkHashes(t: ExecutionContext, dir: string): Promise<void> {
  const { commitIndex, logHash, stateHash } = JSON.parse(read(dir, "expected.json"));
  const { genesis } = accepted(readGenesisFile(join(dir, "genesis.json")));
  const { verify } = await loadEngine("simd");
  const options = { files: globSync(join(dir, "node0/data/ledger*.sqlite")), genesis, verify };
  t.like(auditFiles(options), { ok: true, commitIndex, head: logHash, missing: [] });
  const { stateMachine } = accepted(stateAt(options, undefined));
  t.is(Buffer.from(stateMachine.stateHash()).toString("hex"), stateHash);
}

/** Starts the node and the gateway, which must serve the recorded pages of entries. Returns the gateway's address. */
export async function resume(
  t: ExecutionContext,
  dir: string,
  pages: readonly { readonly entries: readonly { readonly index: number }[] }[],
): Promise<string> {
  const cluster = clusterOf(accepted(findCluster(dir)));
  t.teardown(cluster.dispose);
  // A sole validator has no peer to give up on, and waits for one election timeout after a restart.
  cluster.start(0, { JUNO_CONSENSUS_CHECKPOINT_ENTRIES: "100", JUNO_CONSENSUS_TIMEOUT_SCALE: "1", ...mostlyIdle });
  const [port] = await freePorts(1, "127.0.0.1");
  writeFileSync(
    join(dir, "gateway/config.toml"),
    read(dir, "gateway/config.toml").replace("127.0.0.1:0", `127.0.0.1:${port}`),
  );
  const url = await startGateway(dir, t);
  await eventually(url, async () => (await fetch(`${url}/readyz`)).ok);
  for (const { entries } of pages) {
    const page = await settled(
      `${url}/v1/entries?from=${entries[0]?.index}&limit=${entries.length}&text=1&typed=1`,
      tokenOf(dir),
    );
    t.like(page.entries, entries);
  }
  return url;
}

/** The opening and the closing balance of a statement name the index at which they were read. */
export const withoutIndex = (csv: string): string => csv.trim().replaceAll(/(?<= balance,,)\d+/g, "");
