/** A real node that cannot answer commands, since it has no quorum. */
import test from "ava";
import { createIdentity } from "../../client/core/identity.ts";
import { carryOut, closeCatchUpHost, openCatchUpHost } from "../../cluster/replica/catch-up-host.ts";
import { readClientConfig } from "../../config/client-config.ts";
import { readClientIdentity } from "../../config/identity.ts";
import {
  closeRelayedClients,
  createRelayedClients,
  relayCommand,
  relayConfig,
} from "../../gateway/commands/relayed-clients.ts";
import { sha256 } from "../../pools/sha256.ts";
import { sodiumEngine } from "../../pools/sodium.ts";
import { inForceAtFirst } from "../../wire/configuration.ts";
import { keepAlive } from "../../wire/keep-alive.ts";
import { eventually } from "../eventually.ts";
import { makeCluster } from "./cluster-processes.ts";
import { openRawClient } from "./raw-client.ts";
import { watchLinks } from "./watch-links.ts";

for (const layout of ["single", "spread"]) {
  test(`in ${layout}, the library gets keep-alives, and a client that has not asked gets none`, async (t) => {
    const cluster = await makeCluster(2, 2);
    t.teardown(cluster.dispose);
    let keepAlives = 0;
    await watchLinks(t, cluster.layout.clients[0].config, (bytes) => {
      if (bytes.includes(keepAlive)) keepAlives++;
    });
    cluster.start(0, { JUNO_THREADS_LAYOUT: layout });
    const older = await openRawClient(cluster, 1);
    t.teardown(older.close);
    await using client = await cluster.client(0);
    await eventually("three keep-alives", async () => {
      client.send("ObserveAccounts").catch(() => undefined);
      older.sendToAll(older.identity.hello(0));
      return keepAlives >= 3 || undefined;
    });
    t.is(older.answers(), 0);
    t.deepEqual(client.status().rejected, {});
    t.deepEqual((await cluster.status(0)).rejects, {});
  });
}

/** A client's files, with links on which keep-alives are counted. */
async function watchedMember(t, { config: file }) {
  const seen = { keepAlives: 0 };
  await watchLinks(t, file, (bytes) => bytes.includes(keepAlive) && seen.keepAlives++);
  const config = readClientConfig(file, {}, {}).value;
  const identity = readClientIdentity(config).value;
  const sign = (message) => sodiumEngine.sign(message, identity.secretSeed);
  const urls = new Map(config.nodes.map(({ id, url }) => [id, url]));
  return { seen, config, identity, sign, urls, client: config.client.id };
}

test("relayed clients and followers of the log get keep-alives too", async (t) => {
  const cluster = await makeCluster(2, 3);
  t.teardown(cluster.dispose);
  const [gateway, caller, follower] = await Promise.all(cluster.layout.clients.map((files) => watchedMember(t, files)));
  const { genesis, clusterId } = gateway.identity;
  const inForce = inForceAtFirst(genesis, clusterId);
  cluster.start(0, { JUNO_THREADS_LAYOUT: "single" });
  await eventually("the node", () => cluster.status(0));

  const relays = createRelayedClients(
    await relayConfig({ ...gateway, client: gateway.config, genesis }, () => inForce),
  );
  t.teardown(() => closeRelayedClients(relays));
  const { command, hello } = createIdentity(clusterId, caller.client, sha256, caller.sign);
  const envelope = command(1, Buffer.from("ObserveAccounts"));
  void relayCommand(relays, { client: caller.client, request: 1, envelope, greetings: new Map([[0, hello(0)]]) });

  const frames = [];
  const host = openCatchUpHost({ ...follower, genesis, folder: cluster.layout.dir, onNote: t.log }, (event) => {
    const value = { client: follower.client, node: 0, fromIndex: 100, wait: 5000 };
    if (event.kind === "frame") frames.push(Buffer.from(event.frame));
    if (event.kind !== "closed") carryOut(host, { kind: "ask", node: 0, body: { $case: "logRequest", value } });
  });
  t.teardown(() => closeCatchUpHost(host));
  carryOut(host, { kind: "connect", nodes: [0], configurations: [] });

  await eventually(
    "keep-alives",
    async () => [gateway, follower].every(({ seen }) => seen.keepAlives > 0) || undefined,
  );
  t.false(frames.some((frame) => frame.equals(keepAlive)));
  t.deepEqual((await cluster.status(0)).rejects, {});
});
