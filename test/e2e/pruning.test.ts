/** Nodes archive old entries and go on without them. */

import { mkdtempSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import test, { type ExecutionContext } from "ava";
import type { JunoClient } from "../../client/client.ts";
import { initCluster } from "../../cluster/ops/init/init-cluster.ts";
import type { ClusterLayout } from "../../config/files/cluster-layout.ts";
import { type RunningGateway, startGateway } from "../../gateway/start-gateway.ts";
import { snapshotsIn } from "../../ledger/snapshots/snapshot-files.ts";
import { GatewayError, openLedger } from "../../sdk/index.ts";
import { runJunoHere } from "../cli/juno-here.ts";
import { eventually } from "../eventually.ts";
import { localSettings } from "../gateway/local-settings.ts";
import { expectAlerts, lasting } from "../monitoring/alerts.ts";
import { settled, untilPages, watchedCluster } from "../monitoring/watched-cluster.ts";
import { untilLogged } from "./application-cluster.ts";
import { clusterOf, makeCluster, mostlyIdle, type TestCluster } from "./cluster-processes.ts";
import { makeLaterNode, must, sendChange } from "./member-changes.ts";
import { moveArchives } from "./move-archives.ts";
import "../gateway/as-own-user.ts";

const keeping = (entries: number): Record<string, string> => ({
  ...mostlyIdle,
  JUNO_CONSENSUS_CHECKPOINT_ENTRIES: "1000",
  JUNO_LOG_KEEP_ENTRIES: String(entries),
});

/** Starts a gateway with the data folder of this name, and waits until `/readyz` says that it has caught up. */
async function readyGateway(
  t: ExecutionContext,
  layout: ClusterLayout,
  name: string,
  notes: string[] = [],
): Promise<RunningGateway> {
  const places = { client: layout.clients[1]?.config ?? "", data: join(layout.dir, name) };
  const onNote = (_: string, text: string): void => void notes.push(text);
  const gateway = must(await startGateway({ gateway: localSettings(places), node: [] }, { env: {}, onNote }));
  t.teardown(gateway.stop);
  await eventually(
    `gateway ${name}`,
    async () => (await fetch(`${gateway.url}/readyz`).catch(() => undefined))?.ok || undefined,
  );
  return gateway;
}

test("pruned nodes start from their checkpoint, serve what they have, and send their state to others", async (t) => {
  const dir = mkdtempSync(join(tmpdir(), "juno-e2e-"));
  const layout = must(await initCluster({ dir, nodes: 4, clients: 2, admins: 1, basePort: 0, threads: 1 }));
  const standby = await makeLaterNode(layout, 4);
  const cluster = clusterOf({ ...layout, nodes: [...layout.nodes, standby] });
  t.teardown(() => cluster.dispose());
  for (let node = 0; node < 4; node++)
    cluster.start(node, { ...keeping(node === 0 ? 0 : 100), JUNO_THREADS_LAYOUT: node === 1 ? "packed" : "single" });
  await cluster.leader();
  const client = await cluster.client();
  t.teardown(() => client.close());
  const flood = (commands: number): Promise<unknown> =>
    Promise.all(client.sendBatch(Array.from({ length: commands }, () => "AdjustAccount a 1%1")));
  await client.send("CreateAccount a");
  // A gateway does not know the nodes' interval of checkpoints: it fetches the first one, and makes the next one itself.
  const notes: string[] = [];
  const early = await readyGateway(t, layout, "early", notes);
  for (const index of [1000, 2000]) {
    await flood(1000);
    await eventually("the gateway's checkpoint", async () => snapshotsIn(join(dir, "early"))[0] === index || undefined);
  }
  t.deepEqual(
    notes.flatMap((text) => /^getting the state at index (\d+)/.exec(text)?.[1] ?? []),
    ["1000"],
  );
  await early.stop();
  const prunedTo = (node: number, index: number): Promise<true> =>
    eventually(
      () => `node ${node} to prune its log up to ${index}: ${cluster.processes[node]?.output.slice(-2000)}`,
      async () => ((await cluster.status(node))?.logFrom ?? 1) > index,
    );
  await flood(1000);
  await Promise.all([1, 2, 3].map((node) => prunedTo(node, 500)));
  t.is((await cluster.status(0))?.logFrom, 1);

  const copy = join(cluster.layout.dir, "backup.sqlite");
  const inDir = ["--dir", dir];
  t.regex(
    (await runJunoHere(["backup", "node1", copy, ...inDir])).stdout,
    /entries \d{4} to \d+, and the state at index \d000;/,
  );
  t.is((await runJunoHere(["audit", copy, ...inDir])).code, 0);
  const again = await runJunoHere(["backup", "node1", copy, ...inDir]);
  t.deepEqual([again.code, /already exists/.test(again.stderr)], [2, true]);

  t.is(await cluster.end(3, "SIGKILL"), null);
  await flood(50);
  cluster.start(3, keeping(100));
  const { stateHash, lastIndex, configurationIndex = 0 } = await cluster.agreement();
  t.truthy(stateHash);

  t.is(await cluster.end(3, "SIGTERM"), 0);
  t.is(await cluster.end(0, "SIGTERM"), 0);
  cluster.start(0, keeping(100));
  await cluster.leader();
  await sendChange(layout, 0, { index: configurationIndex }, [{ $case: "put", value: standby.card }]);
  // Two checkpoints: nodes keep what follows the one before the last.
  for (const _ of [1, 2]) {
    const { commitIndex = 0 } = (await cluster.status(0)) ?? {};
    await flood(1000);
    await eventually("a checkpoint", async () => {
      const all = await Promise.all([0, 1, 2].map((node) => cluster.status(node)));
      return all.every((status) => (status?.checkpointIndex ?? 0) > commitIndex) || undefined;
    });
  }
  await Promise.all([0, 1, 2].map((node) => prunedTo(node, lastIndex + 1)));
  const late = cluster.start(3, keeping(100));
  await cluster.agreement();
  t.regex(late.output, /starting again with the state of other nodes/);
  t.true(((await cluster.status(3))?.logFrom ?? 0) > lastIndex);
  // A new node needs the change in which it was added, too.
  const added = cluster.start(4, { ...keeping(100), JUNO_THREADS_LAYOUT: "packed" });
  await eventually(
    "its second start",
    async () => /starting again with the state of other nodes/.test(added.output) || undefined,
  );
  t.is(await cluster.end(4, "SIGTERM"), 0);
  t.notRegex(added.output, /"level":60/, "a stop during that start is no failure");
  cluster.start(4, { ...keeping(100), JUNO_THREADS_LAYOUT: "packed" });
  await flood(50);
  await cluster.agreement();
  t.is((await cluster.status(4))?.membership, "standby");
  // It starts from there like from its own checkpoint, and has the older entries in an archive.
  t.is(await cluster.end(3, "SIGKILL"), null);
  t.is(await cluster.end(2, "SIGKILL"), null);
  const data = join(cluster.layout.nodes[2]?.dir ?? "", "data");
  for (const name of readdirSync(data)) if (/^checkpoint|^snapshot/.test(name)) rmSync(join(data, name));
  cluster.start(3, keeping(100));
  const healed = cluster.start(2, { ...keeping(100), JUNO_THREADS_LAYOUT: "spread" });
  await cluster.agreement();
  t.regex(healed.output, /state before the log's first entry is missing/);
  const files = readdirSync(join(cluster.layout.nodes[3]?.dir ?? "", "data"));
  // It may have had some more entries when it was stopped, such as reports of states and clocks.
  const ends = files.map((name) => Number(/^ledger-\d+-(\d+)\.sqlite$/.exec(name)?.[1]));
  t.true(
    ends.some((end) => end >= lastIndex && end < lastIndex + 10),
    `${ends} after ${lastIndex}`,
  );

  // Without the archives, a gateway does not get the next entries either, whether it was down or is new.
  for (const node of cluster.layout.nodes) moveArchives(join(node.dir, "data"));
  const returned = await readyGateway(t, layout, "early");
  t.deepEqual(await openLedger(returned.url).accounts(), [{ name: "a", balance: "5100%1" }]);
  t.regex(await (await fetch(`${returned.url}/metrics`)).text(), /^juno_behind 0$/m);
  await returned.stop();
  const gateway = await readyGateway(t, layout, "new");
  const ledger = openLedger(gateway.url);
  const accounts = await eventually("the state", () => ledger.accounts().catch(() => undefined));
  t.deepEqual(accounts, [{ name: "a", balance: "5100%1" }]);
  const gone = await t.throwsAsync(ledger.entries(1), { instanceOf: GatewayError });
  t.is(gone.code, "gone");
  const { index } = await ledger.send("ObserveAccount a");
  const entry = await eventually("a new entry", async () => (await ledger.entries(index))[0]);
  t.is(entry.index, index);
  return undefined;
});

const pruningSoon = { ...keeping(50), JUNO_CONSENSUS_CHECKPOINT_ENTRIES: "100", JUNO_CONSENSUS_TIMEOUT_SCALE: "10" };

/** Starts a stopped follower once the others have pruned the entries that it lacks. */
async function returnBySnapshot(cluster: TestCluster, client: JunoClient, away: number): Promise<void> {
  await eventually("the others to prune", async () => {
    await Promise.all(client.sendBatch(Array(100).fill("AdjustAccount a 1%1")));
    const statuses = await Promise.all(
      [0, 1, 2, 3].filter((node) => node !== away).map((node) => cluster.status(node)),
    );
    return statuses.every((status) => status?.logFrom > 100) || undefined;
  });
  cluster.start(away, pruningSoon);
  await cluster.agreement();
}

test("a follower that returns by a snapshot votes again in the same term", async (t) => {
  const cluster = await makeCluster(4);
  t.teardown(cluster.dispose);
  for (const node of [0, 1, 2, 3]) cluster.start(node, pruningSoon);
  await using client = await cluster.client();
  await client.send("CreateAccount a");
  const leader = await cluster.leader();
  const [away, other] = [0, 1, 2, 3].filter((node) => node !== leader);
  const { term } = await cluster.agreement();
  await cluster.end(away, "SIGTERM");
  await returnBySnapshot(cluster, client, away);
  t.true((await cluster.status(away)).logFrom > 100, "it has installed a snapshot");
  await cluster.end(other, "SIGTERM");
  await client.send("ObserveAccount a");
  t.like(await cluster.status(away), { term, leader, isAbstaining: undefined });
});

test("a follower that abstains after a snapshot stays ready, and shows in its log, the metrics and the alerts", async (t) => {
  const cluster = await watchedCluster(t, 4);
  for (const node of [0, 1, 2, 3]) cluster.start(node, pruningSoon);
  await using client = await cluster.client();
  await client.send("CreateAccount a");
  await settled(cluster);
  const leader = await cluster.leader();
  const [away, ...others] = [0, 1, 2, 3].filter((node) => node !== leader);
  // Without a quorum, the follower stops with an entry that it has acknowledged, and that is not committed.
  for (const node of others) cluster.processes[node]?.child.kill("SIGSTOP");
  const { lastIndex } = await cluster.status(away);
  const answer = client.send("ObserveAccount a");
  await eventually("an uncommitted entry", async () => (await cluster.status(away)).lastIndex > lastIndex);
  await cluster.end(away, "SIGTERM");
  for (const node of others) cluster.processes[node]?.child.kill("SIGCONT");
  await answer;
  // Their queues still have the votes with which it would commit that entry on its return.
  for (const node of others) {
    await cluster.end(node, "SIGKILL");
    cluster.start(node, pruningSoon);
  }
  await returnBySnapshot(cluster, client, away);
  const warning = /"level":40.*this node does not vote in term \d+.*restart the leader/;
  await untilLogged(cluster, away, warning);

  await cluster.end(away, "SIGKILL");
  cluster.start(away, pruningSoon);
  await untilLogged(cluster, away, warning);
  await expectAlerts(t, lasting(await settled(cluster)), ["JunoNotVoting", "JunoNoMoreFaults"]);
  t.is((await fetch(`${cluster.urls[away]}/readyz`)).status, 200);
  await untilPages([cluster.urls[away]], "/metrics", /^juno_not_voting 1$/m);

  await cluster.end(leader, "SIGTERM");
  cluster.start(leader, pruningSoon);
  await untilLogged(cluster, away, /this node votes again/);
  await expectAlerts(t, lasting(await settled(cluster)), []);
});
