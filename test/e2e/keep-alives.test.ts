/** A real node that cannot answer commands, since it has no quorum. */
import test from "ava";
import { keepAlive } from "../../wire/keep-alive.ts";
import { eventually, makeCluster } from "./cluster-processes.ts";
import { openRawClient } from "./raw-client.ts";
import { watchLinks } from "./watch-links.ts";

for (const layout of ["single", "spread"]) {
  test(`in ${layout}, the library gets keep-alives, and a client that has not asked gets none`, async (t) => {
    t.timeout(180_000);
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
