/** Real nodes and a client with the files that `init --timeout-scale` writes. */
import { once } from "node:events";
import { readFileSync, writeFileSync } from "node:fs";
import { type AddressInfo, connect as connectSocket, createServer } from "node:net";
import { pipeline } from "node:stream";
import { setTimeout as sleep } from "node:timers/promises";
import test, { type ExecutionContext } from "ava";
import { connect } from "../../client/index.ts";
import { initCluster } from "../../cluster/ops/init/init-cluster.ts";
import { accepted } from "../cluster/reason-of.ts";
import { temporaryFolder } from "../cluster/temporary-folder.ts";
import { clusterOf, eventually, mostlyIdle } from "./cluster-processes.ts";

/** Leads a member's links through relays. The result counts their connections so far. */
async function countConnections(t: ExecutionContext, config: string): Promise<() => number> {
  let count = 0;
  let text = readFileSync(config, "utf8");
  for (const [line, port] of text.matchAll(/^url = "tcp:.*:(\d+)"/gm)) {
    const relay = createServer((socket) => {
      count++;
      pipeline(socket, connectSocket(Number(port), "127.0.0.1"), socket, () => undefined);
    });
    await once(relay.listen(0, "127.0.0.1"), "listening");
    t.teardown(() => relay.close());
    text = text.replace(line, `url = "tcp://127.0.0.1:${(relay.address() as AddressInfo).port}"`);
  }
  writeFileSync(config, text);
  return () => count;
}

test("with timeoutScale, a leader that pauses for five seconds stays, and nobody repeats or dials again", async (t) => {
  t.timeout(360_000);
  const options = { dir: temporaryFolder(t), nodes: 4, clients: 1, basePort: 0, threads: 1, timeoutScale: 60 };
  const layout = accepted(await initCluster(options));
  const client = layout.clients[0] ?? t.fail();
  const counters = await Promise.all([...layout.nodes, client].map(({ config }) => countConnections(t, config)));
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
