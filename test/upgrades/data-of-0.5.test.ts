import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import test, { type ExecutionContext } from "ava";
import { freePorts } from "../../cluster/ops/init/free-ports.ts";
import { stateAt } from "../../cluster/replica/state-at.ts";
import { loadApplication } from "../../config/files/application-file.ts";
import { findCluster } from "../../config/files/cluster-layout.ts";
import { readGenesisFile } from "../../config/files/genesis-file.ts";
import { audit } from "../../ledger/audit/audit.ts";
import { loadEngine } from "../../pools/engine.ts";
import { accepted } from "../cluster/reason-of.ts";
import { clusterOf, eventually, mostlyIdle } from "../e2e/cluster-processes.ts";
import { askAt } from "../gateway/configured-gateway.ts";
import { checkReplay } from "./check-replay.ts";
import { junoIn, startGateway } from "./programs.ts";
import { unpack } from "./unpack.ts";

const read = (dir: string, name: string): string => readFileSync(join(dir, name), "utf8");

function folder(t: ExecutionContext, name: string): string {
  const dir = unpack(new URL(`0.5/${name}/`, import.meta.url), "juno-data");
  t.teardown(() => rmSync(dirname(dir), { recursive: true, force: true }));
  return dir;
}

async function checkHashes(t: ExecutionContext, dir: string): Promise<void> {
  const { commitIndex, logHash, stateHash } = JSON.parse(read(dir, "expected.json"));
  const { genesis } = accepted(readGenesisFile(join(dir, "genesis.json")));
  const { verify } = await loadEngine("simd");
  const file = join(dir, "node0/data/ledger.sqlite");
  t.like(audit({ file, genesis, verify }), { ok: true, commitIndex, head: logHash });
  const { stateMachine } = accepted(stateAt({ files: [file], genesis, verify }, undefined));
  t.is(Buffer.from(stateMachine.stateHash()).toString("hex"), stateHash);
}

/** Starts the node and the gateway, which must serve the recorded entries. */
async function resume(t: ExecutionContext, dir: string): Promise<void> {
  const cluster = clusterOf(accepted(findCluster(dir)));
  t.teardown(cluster.dispose);
  cluster.start(0, { JUNO_CONSENSUS_CHECKPOINT_ENTRIES: "100", ...mostlyIdle });
  const [port] = await freePorts(1, "127.0.0.1");
  writeFileSync(
    join(dir, "gateway/config.toml"),
    read(dir, "gateway/config.toml").replace("127.0.0.1:0", `127.0.0.1:${port}`),
  );
  const url = await startGateway(dir, t);
  await eventually(url, async () => (await fetch(`${url}/readyz`)).ok || undefined);
  const { entries } = JSON.parse(read(dir, "entries.json"));
  t.like((await askAt(`${url}/v1/entries?from=1&limit=${entries.length}&text=1&typed=1`)).entries, entries);
}

test.serial(
  "an application replays to the hashes that version 0.5 gave it, and continues from its checkpoint",
  async (t) => {
    const dir = folder(t, "application");
    const juno = (...args: string[]) => junoIn(dir, t, 0, ...args);
    accepted(await loadApplication(join(dir, "application.mjs")));
    await checkHashes(t, dir);
    await juno("audit", join(dir, "backup.sqlite"));
    t.regex(await juno("verify", join(dir, "receipt.json")), /cas rice 0 white/);
    await resume(t, dir);
    t.regex(await juno("send", "get tea", "get count", "get rice", "--timeout", "120"), /grün 🫖.*"99".*white/s);
  },
);

test.serial("a book with an undone import replays, and keeps its history across a recovery", async (t) => {
  const origin = folder(t, "origin");
  await checkReplay(origin, t);
  t.regex(await junoIn(origin, t, 0, "verify", join(origin, "receipt.json"), "--strict"), /Undoes INV-3/);

  const dir = folder(t, "recovered");
  const juno = (...args: string[]) => junoIn(dir, t, 0, ...args);
  await checkHashes(t, dir);
  t.regex(await juno("verify", join(dir, "receipt.json"), "--strict"), /INV-4/);
  await resume(t, dir);
  const statement = () => juno("books", "statement", "trade", "Assets:Bank", "--month", "2026-02", "-o", "csv");
  // The opening and the closing balance name the index at which they were read.
  const withoutIndex = (csv: string) => csv.trim().replaceAll(/(?<= balance,,)\d+/g, "");
  t.is(withoutIndex(await statement()), withoutIndex(read(dir, "statement.csv")));
  t.regex(await juno("books", "import", "trade", join(dir, "later.csv")), /0 new, 1 already in the book/);

  await juno("books", "undo", "trade", join(origin, "mistaken.csv"));
  writeFileSync(join(dir, "corrected.csv"), read(origin, "mistaken.csv").replace("700.00", "70.00"));
  await juno("books", "import", "trade", join(dir, "corrected.csv"));
  t.regex(await statement(), /Closing balance.*,7764\.50$/m);
});
