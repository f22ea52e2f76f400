import { copyFileSync, cpSync, existsSync, globSync, rmSync } from "node:fs";
import { dirname, join } from "node:path";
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
import { blocksOf, follow } from "../package/follow-page.ts";
import { dismiss, newReader } from "../pages/reader.ts";
import { continueCluster } from "./continue-cluster.ts";
import { junoIn } from "./programs.ts";
import { folder, read, resume } from "./saved-cluster.ts";
import "../gateway/as-own-user.ts";

// journeys/releases-continue.test.ts has the last release.
for (const version of ["0.8", "0.9", "0.10", "0.11", "0.12", "0.13"]) {
  test.serial(
    `a node and a gateway of ${version} continue, and recognise its imports and its stored keys`,
    async (t) => {
      await continueCluster(t, folder(t, `${version}/cluster`));
    },
  );
}

test.serial("a cluster of 0.13 changes to the newest rules as the page says", async (t) => {
  const dir = folder(t, "0.13/cluster");
  const reader = newReader();
  t.teardown(() => dismiss(reader));
  await resume(t, dir, []);
  await follow(
    t,
    { ...reader, folder: dirname(dir) },
    blocksOf("docs/operating/upgrading.md", "console", "Newer rules"),
  );
  t.regex(await junoIn(dir, t, 0, "contract", "call", "steps", "run(0, 1)", "--timeout", "0"), /^102\b/);
});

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
