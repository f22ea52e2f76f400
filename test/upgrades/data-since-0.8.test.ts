import { appendFileSync, copyFileSync, cpSync, existsSync, globSync, rmSync } from "node:fs";
import { join } from "node:path";
import test from "ava";
import { crashLoopWarning, recordStart } from "../../cluster/files/starts-file.ts";
import { findCluster } from "../../config/files/cluster-layout.ts";
import { readGenesisFile } from "../../config/files/genesis-file.ts";
import { openDatabase } from "../../ledger/sqlite.ts";
import { inForceAt, readConfigurations } from "../../ledger/store/configuration-rows.ts";
import { readTermProof } from "../../ledger/store/term-proof-row.ts";
import { loadEngine } from "../../pools/engine.ts";
import { accepted } from "../cluster/reason-of.ts";
import { clusterOf, oneThread } from "../e2e/cluster-processes.ts";
import { eventually } from "../eventually.ts";
import { checkReplay } from "./check-replay.ts";
import { junoIn } from "./programs.ts";
import { checkHashes, folder, read, resume, withoutIndex } from "./saved-cluster.ts";

for (const version of ["0.8", "0.9", "0.10", "0.11", "0.12", "0.13"]) {
  test.serial(`a log of ${version} replays to the same outcomes and hashes`, async (t) => {
    const dir = folder(t, `${version}/cluster`);
    await checkHashes(t, dir);
    await checkReplay(dir, t);
    await junoIn(dir, t, 0, "audit", join(dir, "backup.sqlite"));
    for (const reference of ["INV-1", "INV-2"])
      t.regex(await junoIn(dir, t, 0, "verify", join(dir, `receipt-${reference}.json`)), new RegExp(reference));
  });

  test.serial(
    `a node and a gateway of ${version} continue, and recognise its imports and its stored keys`,
    async (t) => {
      const dir = folder(t, `${version}/cluster`);
      const juno = (...args: string[]) => junoIn(dir, t, 0, ...args, "--timeout", "120");
      const statement = () => juno("books", "statement", "trade", "Unsorted", "-o", "csv");
      await resume(t, dir, [JSON.parse(read(dir, "entries.json"))]);
      t.is(withoutIndex(await statement()), withoutIndex(read(dir, "statement.csv")));
      for (const [account, row] of [
        ["Bank", "y04d,2026-03-13,Tram,-2.90"],
        ["Card", "2026-03-09,Hotel,-210.00"],
      ]) {
        const file = join(dir, `${account}.csv`);
        appendFileSync(file, row);
        const imported = await juno(
          "books",
          "import",
          "trade",
          file,
          "--account",
          account,
          "--counterpart",
          "Unsorted",
        );
        t.regex(imported, /1 new, 3 already/);
      }
      t.regex(await statement(), /Closing balance.*,915\.05$/m);

      // The row has the factors 3 and 20, and applies its functions in the order of their bytes.
      for (const factor of [3, 2]) await juno("contract", "call", "steps", `add(0, "a", ${factor}, [1, 2])`);
      t.regex(await juno("contract", "call", "steps", "run(0, 1)"), /^282\b/);
    },
  );
}

test.serial("a store that 0.10 has marked as old stays refused, until the newest one is back", async (t) => {
  const dir = folder(t, "0.10/old-store");
  const cluster = clusterOf(accepted(findCluster(dir)));
  t.teardown(cluster.dispose);
  const data = join(dir, "node1/data");
  // No peer runs, so only the marker can stop the node.
  const refused = cluster.start(1, oneThread);
  t.is(await eventually("the refusal", async () => refused.child.exitCode ?? undefined), 1);
  await refused.exited;
  t.true(refused.output.includes(`peers have ${JSON.parse(read(data, "old-store")).text}`), refused.output);

  for (const file of globSync(join(data, "ledger.sqlite*"))) rmSync(file);
  cpSync(join(dir, "newest"), data, { recursive: true });
  for (const node of [0, 1]) cluster.start(node, oneThread);
  await cluster.leader();
  t.false(existsSync(join(data, "old-store")));
  t.regex(await junoIn(dir, t, 0, "send", "ObserveAccounts", "--timeout", "120"), /\b123\b/);
});

test.serial("the crashes that 0.11 has recorded count for an hour", (t) => {
  const data = join(folder(t, "0.11/cluster"), "node0/data");
  copyFileSync(new URL("0.11/starts", import.meta.url), join(data, "starts"));
  const [, second, third] = read(data, "starts").trim().split("\n").map(Number) as [number, number, number];
  const restarts = recordStart(data, third + 1000);
  t.deepEqual(restarts, [second, third, third + 1000]);
  t.regex(crashLoopWarning(restarts, third + 1000) ?? "", /at least 3 times/);
  t.is(crashLoopWarning(restarts, second + 3_600_000), undefined);
});

test.serial("the proof of its term that 0.13 has stored is valid", async (t) => {
  const dir = folder(t, "0.13/cluster");
  const { genesis, clusterId } = accepted(readGenesisFile(join(dir, "genesis.json")));
  const { verify } = await loadEngine("simd");
  using db = openDatabase(join(dir, "node0/data/ledger.sqlite"), "write");
  const inForce = inForceAt(accepted(readConfigurations(db, genesis, clusterId, verify)), Infinity);
  t.truthy(readTermProof(db, inForce, verify));
});
