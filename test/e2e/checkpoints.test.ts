/** Nodes agree on their state now and then, start from there, and find out when theirs is another. */

import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import test from "ava";
import type { JunoClient } from "../../client/client.ts";
import { reportPayload } from "../../cluster/replica/report-codec.ts";
import { readGenesisFile } from "../../config/files/genesis-file.ts";
import { readNodeConfig } from "../../config/node-config.ts";
import { readSnapshotPart } from "../../ledger/snapshots/snapshot-files.ts";
import { openDatabase } from "../../ledger/sqlite.ts";
import { loadEngine } from "../../pools/engine.ts";
import { sha256 } from "../../pools/sha256.ts";
import { clusterIdOf } from "../../wire/genesis.ts";
import { flawOfSnapshotCertificate, readSnapshotHead, rootOf } from "../../wire/snapshot.ts";
import type { LogIndex } from "../../wire/types.ts";
import { runJunoHere } from "../cli/juno-here.ts";
import { eventually } from "../eventually.ts";
import { editCheckpoint } from "../ledger/edit-checkpoint.ts";
import { expectAlertAt } from "../monitoring/alerts.ts";
import { httpOf } from "./application-cluster.ts";
import { importing, makeCluster, rareHeartbeats } from "./cluster-processes.ts";

const every = { ...rareHeartbeats, JUNO_CONSENSUS_CHECKPOINT_ENTRIES: "200" };

async function flood(client: JunoClient, commands: number): Promise<void> {
  await Promise.all(client.sendBatch(Array.from({ length: commands }, () => "AdjustAccount a 1%1")));
}

test("a node starts from the last checkpoint; a node with a different state stops and rebuilds it, and leaves if it differs again", async (t) => {
  const cluster = await makeCluster(4);
  t.teardown(() => cluster.dispose());
  for (let node = 0; node < 4; node++) cluster.start(node, every);
  await cluster.leader();
  const client = await cluster.client();
  t.teardown(() => client.close());
  await client.send("CreateAccount a");
  await flood(client, 250);
  const agreedAt = (node: number, from: number) =>
    eventually(`node ${node} to agree on its state from ${from} on`, async () => {
      const status = await cluster.status(node);
      return status !== undefined && status.checkpointIndex >= from ? status.checkpointIndex : undefined;
    });
  const [first = 0] = await Promise.all([0, 1, 2, 3].map((node) => agreedAt(node, 200)));
  t.is(first, 200);
  const data = join(cluster.layout.nodes[3]?.dir ?? "", "data");
  const file = join(data, "checkpoint");
  await eventually("its file", async () => existsSync(file) || undefined);
  const head = await eventually("its snapshot", async () => {
    const { index, content } = readSnapshotPart(data, 0 as LogIndex, 0);
    return content.length > 0 && index >= first ? content : undefined;
  });
  const founding = readGenesisFile(cluster.layout.genesis);
  if (!founding.ok) return t.fail(founding.reason);
  const { genesis } = founding.value;
  const id = clusterIdOf(sha256, genesis);
  const snapshot = readSnapshotHead(head);
  if (!snapshot.ok) return t.fail(snapshot.reason);
  const payload = reportPayload(first, rootOf(sha256, snapshot.value.manifest));
  const { verify } = await loadEngine("openssl");
  t.is(
    flawOfSnapshotCertificate(snapshot.value.certificate, {
      cluster: id,
      validators: genesis.validators,
      payload,
      verify,
    }),
    undefined,
  );
  await cluster.agreement();

  t.is(await cluster.end(3, "SIGTERM"), 0);
  cluster.start(3, every);
  // All nodes have the same state then.
  const { appliedIndex } = await cluster.agreement();
  const { applied = 0 } = (await cluster.status(3))?.counters.applier ?? {};
  t.true(applied > 0 && applied <= appliedIndex - first, `${applied} of ${appliedIndex} commands applied`);

  // Damage before the checkpoint is found after the start, and the next start is refused until the file is restored.
  await cluster.end(3, "SIGTERM");
  const ledger = join(data, "ledger.sqlite");
  const commandsOfFirstRow = (commands?: Uint8Array): Uint8Array => {
    using db = openDatabase(ledger, "write");
    const before = db.prepare("SELECT commands FROM log WHERE first = 1").get()?.commands as Uint8Array;
    db.prepare("UPDATE log SET commands = ? WHERE first = 1").run(commands ?? before.with(60, (before[60] ?? 0) ^ 1));
    return before;
  };
  const intact = commandsOfFirstRow();
  for (const found of [
    /ledger.sqlite is damaged at index 1: the chain hash/,
    /ledger.sqlite: index 1: the chain hash/,
  ]) {
    const damaged = cluster.start(3, every);
    t.is(await damaged.exited, 1);
    t.regex(damaged.output, found);
  }
  commandsOfFirstRow(intact);
  cluster.start(3, every);
  await cluster.agreement();
  t.false(existsSync(join(data, "damaged")));

  // An edited checkpoint is refused. This node then computes another state from the log.
  await cluster.end(3, "SIGKILL");
  editCheckpoint(file, "forged");
  const faulty = { ...every, ...importing(new URL("./other-demo.ts", import.meta.url)) };
  const wrong = cluster.start(3, faulty);
  t.is(await wrong.exited, 1);
  t.regex(wrong.output, /checkpoint is not the state that validators certified at index 200/);
  t.regex(
    wrong.output,
    /this node's state at index 200 differs from the one that validators agree on, and is kept in /,
  );
  const [dump = ""] = readdirSync(data).filter((name) => name.startsWith("diverged-"));
  t.true(readFileSync(join(data, dump)).length > 100);
  t.false(existsSync(file));

  // Its state differs again while it replays the log: it leaves the others, and stays up to say so, also after a restart.
  const config = cluster.layout.nodes[3]?.config ?? "";
  const settings = readNodeConfig(config, {}, {});
  for (const signal of ["SIGTERM", undefined] as const) {
    const away = cluster.start(3, faulty);
    const { left, peers } = await eventually("the node to leave", async () => {
      const status = await cluster.status(3);
      return status?.membership === "left" ? status : undefined;
    });
    t.like(left, { index: 200, dump: join(data, "diverged-200") });
    t.regex(`${left?.ownHash} ${left?.agreedHash}`, /^([0-9a-f]{64}) (?!\1)[0-9a-f]{64}$/);
    t.true(existsSync(left?.dump ?? ""));
    t.false(peers.some(({ connected }) => connected));
    t.regex(away.output, /this node has left the cluster.*juno rejoin --config/);
    const metrics = await fetch(`${settings.ok && settings.value.listen.http}/metrics`);
    t.regex(await metrics.text(), /^juno_left\{index="200",own_hash="[^"]+",agreed_hash="[^"]+",dump="[^"]+"\} 1$/m);
    await expectAlertAt(t, httpOf(cluster, 3), "JunoLeft");
    if (signal !== undefined) t.is(await cluster.end(3, signal), 0);
    else {
      t.is((await runJunoHere(["rejoin", "--config", config])).code, 0);
      t.is(await away.exited, 1);
    }
  }
  t.is((await runJunoHere(["rejoin", "--config", config])).code, 1);

  cluster.start(3, every);
  await flood(client, 250);
  await agreedAt(3, 400);
  t.truthy(await cluster.agreement());
});
