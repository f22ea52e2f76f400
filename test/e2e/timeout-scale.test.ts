/** Real nodes and a client with the files that `init --timeout-scale` writes. */
import { setTimeout as sleep } from "node:timers/promises";
import test from "ava";
import { connect } from "../../client/index.ts";
import { initCluster } from "../../cluster/ops/init/init-cluster.ts";
import { accepted } from "../cluster/reason-of.ts";
import { temporaryFolder } from "../cluster/temporary-folder.ts";
import { eventually } from "../eventually.ts";
import { clusterOf, mostlyIdle } from "./cluster-processes.ts";
import { watchLinks } from "./watch-links.ts";

test("with timeoutScale, a leader that pauses for five seconds stays, and nobody repeats or dials again", async (t) => {
  const options = { dir: temporaryFolder(t), nodes: 4, clients: 1, basePort: 0, threads: 1, timeoutScale: 60 };
  const layout = accepted(await initCluster(options));
  const client = layout.clients[0] ?? t.fail();
  const counters = await Promise.all([...layout.nodes, client].map(({ config }) => watchLinks(t, config)));
  const cluster = clusterOf(layout);
  t.teardown(cluster.dispose);
  for (const node of [0, 1, 2, 3]) cluster.start(node, mostlyIdle);
  await using ledger = await connect(client.config);
  await ledger.send("CreateAccount before");
  await eventually("all links", async () => {
    const statuses = await Promise.all([0, 1, 2, 3].map(cluster.status));
    const isLinked = statuses.every((status) => status?.peers.every(({ connected }) => connected));
    return (isLinked && ledger.status().validators.every(({ connected }) => connected)) || undefined;
  });
  const facts = async () => ({
    term: (await cluster.agreement()).term,
    repeated: ledger.status().repeated,
    connections: counters.map((count) => count()),
  });
  const before = await facts();

  const { child } = cluster.processes[await cluster.leader()] ?? t.fail();
  child.kill("SIGSTOP");
  await Promise.all([ledger.send("CreateAccount during"), sleep(5_000).then(() => child.kill("SIGCONT"))]);
  t.deepEqual(await facts(), before);
});
