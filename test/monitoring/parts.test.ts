/** Faults of a single node or gateway. The tests of clocks, quotas, certificates, gaps, sick disks and wrong states check their own alerts. */

import { execFileSync } from "node:child_process";
import { once } from "node:events";
import {
  copyFileSync,
  globSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  symlinkSync,
  truncateSync,
  writeFileSync,
} from "node:fs";
import { createServer } from "node:net";
import { join } from "node:path";
import test, { type ExecutionContext } from "ava";
import { permitFirstStart } from "../../cluster/files/first-start.ts";
import { readGatewayConfig } from "../../config/gateway-config.ts";
import { startGateway } from "../../gateway/start-gateway.ts";
import { rangeOfArchive } from "../../ledger/backup/archive.ts";
import { accepted } from "../cluster/reason-of.ts";
import { clusterIn, gatewayOf, httpOf, initWith, juno } from "../e2e/application-cluster.ts";
import { mostlyIdle, patient } from "../e2e/cluster-processes.ts";
import { eventually } from "../eventually.ts";
import { builtShim, faultyEnvironment, writeFault } from "../ledger/faults/shim.ts";
import { expectAlertAt, expectAlerts, lasting, type Scrape, scrape } from "./alerts.ts";
import {
  noWarning,
  sendCommands,
  settled,
  untilConsole,
  untilPages,
  untilStatus,
  type WatchedCluster,
  watchedCluster,
} from "./watched-cluster.ts";
import "../gateway/as-own-user.ts";

const shim = builtShim("failing-calls.c");
const withShim = shim === undefined ? test.skip : test;
const often = { ...mostlyIdle, JUNO_CONSENSUS_CHECKPOINT_ENTRIES: "100" };

test("an archive folder on a missing disk is reported", async (t) => {
  const cluster = await watchedCluster(t, 1);
  const folder = join(cluster.layout.dir, "archives");
  symlinkSync("missing/disk", folder);
  cluster.start(0, { ...often, JUNO_LOG_KEEP_ENTRIES: "100", JUNO_LOG_ARCHIVE_FOLDER: folder });
  await expectAlerts(t, lasting(await settled(cluster)), []);
  await eventually("a warning", async () => {
    await sendCommands(cluster, 100);
    return (await cluster.status(0))?.health?.find(({ name }) => name === "archives");
  });
  t.truthy(await untilStatus(cluster, /WARNING: node0: old entries stay.*check the disk of .*archives.*exit 0/s));
  await untilConsole(await gatewayOf(t, cluster), /^The cluster has 1 warning\nnode0: old entries stay/);
  await expectAlerts(t, lasting(await settled(cluster)), ["JunoNodeDegraded"]);
});

async function untilPruned(cluster: WatchedCluster) {
  await settled(cluster);
  await eventually("pruning", async () => {
    await sendCommands(cluster, 100);
    return ((await cluster.status(0))?.logFrom ?? 1) > 1 || undefined;
  });
}

/** One node that has pruned its log, and the file of its first archive. */
async function startPruned(t: ExecutionContext) {
  const cluster = await watchedCluster(t, 1);
  cluster.start(0, { ...often, JUNO_LOG_KEEP_ENTRIES: "100" });
  await untilPruned(cluster);
  const data = join(cluster.layout.nodes[0].dir, "data");
  const [first] = readdirSync(data).filter((name) => rangeOfArchive("ledger.sqlite", name)?.first === 1);
  return { cluster, archive: join(data, first) };
}

test("an archive whose disk hangs is reported until the read ends", async (t) => {
  const { cluster, archive } = await startPruned(t);
  rmSync(archive);
  // Opening a pipe blocks until it has a writer.
  execFileSync("mkfifo", [archive]);
  const config = accepted(readGatewayConfig(cluster.layout.gateway, {}, {}));
  t.teardown(accepted(await startGateway(config, { env: {}, onNote: () => undefined })).stop);
  await untilStatus(cluster, /WARNING: node0: clients cannot follow the log.*check the disks.*exit 0/s);
  await sendCommands(cluster, 1);
  renameSync(archive, `${archive}.moved`);
  writeFileSync(`${archive}.moved`, "");
  t.truthy(await untilStatus(cluster, noWarning));
});

test("an archive that the node cannot read for a gateway is reported", async (t) => {
  const { cluster, archive } = await startPruned(t);
  truncateSync(archive, 4096);
  await gatewayOf(t, cluster);
  t.truthy(await untilStatus(cluster, /WARNING: node0: gateways cannot get entries from .*restore it.*exit 0/s));
});

test("a node that gets no snapshot is reported until it has one", async (t) => {
  const cluster = await watchedCluster(t, 4);
  const env = { ...mostlyIdle, JUNO_CONSENSUS_CHECKPOINT_ENTRIES: "3000", JUNO_LOG_KEEP_ENTRIES: "100" };
  for (const node of [0, 1, 2]) cluster.start(node, env);
  await sendCommands(cluster, 1500);
  await sendCommands(cluster, 2000);
  for (const node of [0, 1, 2]) {
    await eventually("pruning", async () => ((await cluster.status(node))?.logFrom ?? 1) > 2 || undefined);
    // A restart empties its queue, which may still hold all entries for node 3.
    await cluster.end(node, "SIGTERM");
    cluster.start(node, env);
  }
  await untilPages(cluster.urls.slice(0, 3), "/readyz", /^ready/);
  for (const { dir } of cluster.layout.nodes.slice(0, 3)) rmSync(join(dir, "data", "snapshot-3000.head"));
  cluster.start(3, env);
  await untilStatus(cluster, /WARNING: node3: a snapshot transfer failed: none sends.*exit 0/s);
  await sendCommands(cluster, 3000);
  t.truthy(await untilStatus(cluster, noWarning));
});

test("a node whose HTTP port is taken says so in its status", async (t) => {
  const cluster = await watchedCluster(t, 1);
  await using other = createServer().listen(Number(new URL(cluster.urls[0]).port), "127.0.0.1");
  await once(other, "listening");
  cluster.start(0, mostlyIdle);
  t.truthy(await untilStatus(cluster, /WARNING: node0: \[listen\] http: .*choose another port.*exit 0/s));
});

test("an open HTTP address without a token gets a note, and an unusable token a warning", async (t) => {
  const cluster = await watchedCluster(t, 1);
  const env = { ...mostlyIdle, JUNO_LISTEN_HTTP: cluster.urls[0].replace("127.0.0.1", "0.0.0.0") };
  cluster.start(0, env);
  await expectAlerts(t, lasting(await settled(cluster)), []);
  const shown = await untilStatus(cluster, /note: node0: without a token, \/v1\/status is closed.*console/);
  t.regex(shown, noWarning);
  execFileSync("sh", ["-c", /run (\(.*\)) and restart/.exec(shown)?.[1] ?? "false"]);
  const file = join(cluster.layout.nodes[0].dir, "http-token");
  const restart = async (): Promise<void> => {
    await cluster.end(0, "SIGTERM");
    cluster.start(0, env);
    await settled(cluster);
  };
  await restart();
  t.notRegex(await untilStatus(cluster, noWarning), /token/);
  const headers = { Authorization: `Bearer ${readFileSync(file, "utf8").trim()}` };
  t.is((await fetch(`${cluster.urls[0]}/v1/status`, { headers })).status, 200);
  writeFileSync(file, "");
  await restart();
  await untilStatus(cluster, /WARNING: node0: \[listen\] httpTokenFile: .*is empty/);
});

withShim("checkpoints that hang, and a slow disk, are reported", async (t) => {
  const cluster = await watchedCluster(t, 1);
  const fault = join(cluster.layout.dir, "fault");
  cluster.start(0, { ...often, ...faultyEnvironment(shim ?? "", fault) });
  await settled(cluster);
  writeFault(fault, { call: "hung", path: "*/checkpoint.*" });
  await sendCommands(cluster, 300);
  await untilStatus(cluster, /WARNING: node0: the last 3 or more checkpoints were not completed.*exit 0/s);
  rmSync(fault);
  t.truthy(await untilStatus(cluster, noWarning));

  writeFault(fault, { call: "slow", path: "*/ledger.sqlite*", ms: 1100 });
  const before = await scrape(cluster.urls);
  await sendCommands(cluster, 1);
  const slowSyncs = (values: Scrape): number => {
    const upTo = (bound: string) => [...values].find(([series]) => series.includes(`le="${bound}"`))?.[1] ?? 0;
    return upTo("+Inf") - upTo("1.024");
  };
  const after = await eventually("a slow sync in the metrics", async () => {
    const values = await scrape(cluster.urls);
    return slowSyncs(values) > slowSyncs(before) ? values : undefined;
  });
  await expectAlerts(t, lasting(after, before), ["JunoSlowDisk"], { among: 'alertname="JunoSlowDisk"' });
});

withShim("a validator whose log hangs does not count towards the quorum", async (t) => {
  const cluster = await watchedCluster(t, 1);
  const fault = join(cluster.layout.dir, "fault");
  cluster.start(0, { ...mostlyIdle, JUNO_THREADS_LAYOUT: "packed", ...faultyEnvironment(shim ?? "", fault) });
  const gateway = await gatewayOf(t, cluster);
  writeFault(fault, { call: "hung", path: "*/ledger.sqlite*" });
  const sent = sendCommands(cluster, 1);
  await untilStatus(cluster, /^NO QUORUM.*WARNING: node0: no answer from log.*exit 1/s);
  await untilConsole(gateway, /^Stopped/);
  await untilPages([gateway], "/v1/cluster", /"faultsLeft": ?-1/);
  rmSync(fault);
  await sent;
  t.truthy(await untilStatus(cluster, noWarning));
});

test.serial("a node that has lost the state before its log says so", async (t) => {
  const cluster = await watchedCluster(t, 2);
  const env = { ...often, JUNO_LOG_KEEP_ENTRIES: "100" };
  for (const node of [0, 1]) cluster.start(node, env);
  await untilPruned(cluster);
  for (const node of [0, 1]) await cluster.end(node, "SIGTERM");
  for (const file of globSync(join(cluster.layout.nodes[0].dir, "data/{checkpoint,snapshot}*"))) rmSync(file);
  // The node ends if nobody offers a state in time, and its peer may be slow to start.
  cluster.start(0, { ...env, ...patient });
  await untilStatus(cluster, /WARNING: node0: the state before the log's first entry is missing.*keep them running/);
  cluster.start(1, env);
  t.truthy(await untilStatus(cluster, noWarning));
});

test.serial("a peer's outdated address gets a note, and a missing new key a warning", async (t) => {
  const cluster = await watchedCluster(t, 4);
  const { dir, nodes } = cluster.layout;
  // Node 3 reads a copy of its key in another folder. In its own, it could find the next key before the rotation moves it.
  const key = join(nodes[3].dir, "key.pem");
  const copy = join(mkdtempSync(join(dir, "keys-")), "copy.pem");
  copyFileSync(key, copy);
  permitFirstStart(copy);
  for (const node of [0, 1, 2]) cluster.start(node, mostlyIdle);
  cluster.start(3, { ...mostlyIdle, JUNO_NODE_KEY: copy });
  await settled(cluster);
  await juno(t, 0, dir, "member", "update", "node1", "--peers", `ipc://${dir}/moved`);
  await untilStatus(cluster, /note: node0.*: node 1 is at ipc:.*remove or correct it/);
  await juno(t, 0, dir, "keys", "rotate", "node3");
  await untilStatus(cluster, /WARNING: node3: this node has a new key.*put its file at .*copy\.pem/);
  copyFileSync(key, copy);
  t.truthy(await untilStatus(cluster, noWarning));
});

test("a gateway is reported when it is down, when its keys fill up, and when it refuses requests", async (t) => {
  const cluster = await watchedCluster(t, 1);
  cluster.start(0, mostlyIdle);
  const { listen } = accepted(readGatewayConfig(cluster.layout.gateway, {}, {})).gateway;
  await expectAlertAt(t, listen, "JunoGatewayDown", "juno-gateway");
  const url = await gatewayOf(t, cluster, { JUNO_GATEWAY_KEY_BYTES_MAX: String(2 ** 16) });
  await expectAlerts(t, lasting(await scrape([url], "juno-gateway")), []);
  const send = async (key: number): Promise<number> => {
    const init = { method: "POST", body: "ObserveAccounts", headers: { "Idempotency-Key": `${key}`.padEnd(200, "k") } };
    return (await fetch(`${url}/v1/commands?wait=60`, init)).status;
  };
  let key = 0;
  while (key < 60) await Promise.all(Array.from({ length: 20 }, () => send(key++)));
  while ((await send(key)) === 200) key++;
  const before = await scrape([url], "juno-gateway");
  t.true((await send(key)) >= 500);
  await expectAlerts(t, lasting(await scrape([url], "juno-gateway"), before), [
    "JunoGatewayErrors",
    "JunoGatewayKeysFull",
  ]);
});

/** Each command takes as long as the variable COMMAND_MS says. */
const slowSource = `export function create() {
  return {
    apply() {
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, Number(process.env.COMMAND_MS ?? 0));
      return { ok: true, text: "" };
    },
    query: () => ({ ok: true, text: "" }),
    snapshot: () => new Uint8Array(),
  };
}`;

test("the terminal, the console and an alert name a node that is behind", async (t) => {
  const cluster = clusterIn(t, await initWith(4, slowSource));
  for (const node of [0, 1, 2]) cluster.start(node, mostlyIdle);
  await cluster.leader();
  cluster.start(3, { ...mostlyIdle, JUNO_THREADS_LAYOUT: "packed", COMMAND_MS: "100" });
  const gateway = await gatewayOf(t, cluster);
  await untilConsole(gateway, /^All nodes work$/);
  await sendCommands(cluster, 3000);
  await untilConsole(gateway, /^node3 is catching up/);
  t.truthy(await untilStatus(cluster, /note: node3: the application's commands take.*node3 is behind.*exit 0/s));
  await expectAlertAt(t, httpOf(cluster, 3), "JunoBehind");
});
