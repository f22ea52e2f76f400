import { setTimeout as sleep } from "node:timers/promises";
import test from "ava";
import { oneThread } from "../e2e/cluster-processes.ts";
import { expectAlerts, lasting, scrapeDuring } from "./alerts.ts";
import { floodDuring, noWarning, settled, untilStatus, watchedCluster } from "./watched-cluster.ts";
import "../gateway/as-own-user.ts";

/** The longer timeouts keep a loaded machine from causing elections. */
const settings = {
  ...oneThread,
  JUNO_CONSENSUS_TIMEOUT_SCALE: "4",
  JUNO_CONSENSUS_CHECKPOINT_ENTRIES: "2000",
  JUNO_LOG_KEEP_ENTRIES: "2000",
};

test("a healthy cluster fires no alert when idle, in a flood or in a rolling restart", async (t) => {
  const cluster = await watchedCluster(t, 4);
  const { urls } = cluster;
  for (const node of urls.keys()) cluster.start(node, settings);
  await expectAlerts(t, lasting(await settled(cluster)), []);

  const flood = await floodDuring(cluster, () => scrapeDuring(urls, sleep(4000)));
  await cluster.agreement();
  const restartAll = async (): Promise<void> => {
    for (const node of urls.keys()) {
      t.is(await cluster.end(node, "SIGTERM"), 0);
      cluster.start(node, settings);
      await settled(cluster);
    }
  };
  await expectAlerts(t, [...flood, ...(await scrapeDuring(urls, restartAll()))], [], { seconds: 1 });
  await untilStatus(cluster, noWarning);
});
