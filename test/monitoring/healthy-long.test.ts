/** Healthy clusters fire no alert: one of 32 nodes, and one that is upgraded under load. */

import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { promisify } from "node:util";
import test from "ava";
import { readGatewayConfig } from "../../config/gateway-config.ts";
import { accepted } from "../cluster/reason-of.ts";
import { junoEntry, oneThread } from "../e2e/cluster-processes.ts";
import { headersOf } from "../gateway/token-of.ts";
import { testWith, unpackReleased } from "../upgrades/released.ts";
import { lastRelease } from "../upgrades/releases.ts";
import { expectAlerts, lasting, scrape, scrapeDuring } from "./alerts.ts";
import {
  floodDuring,
  noWarning,
  scrapeStart,
  settled,
  untilPages,
  untilReady,
  untilStatus,
  valuesOf,
  voteTwice,
  watchedCluster,
} from "./watched-cluster.ts";

const { version, commit, rules } = lastRelease;
/** With TEST_LOAD_SECONDS=450, the flood outlasts the waits of JunoStalled and JunoBehind. */
const floodSeconds = Number(process.env.TEST_LOAD_SECONDS ?? 40);

test.serial("32 nodes in shared processes fire no alert, idle or flooded", async (t) => {
  const cluster = await watchedCluster(t, 32);
  const flags = ["--processes", "2", "--no-gateway", "--dir", cluster.layout.dir];
  const up = spawn(process.execPath, [junoEntry, "up", ...flags], { stdio: "ignore" });
  const exited = once(up, "exit");
  t.teardown(async () => {
    up.kill();
    await exited;
  });
  await expectAlerts(t, lasting(await settled(cluster)), []);
  await untilStatus(cluster, noWarning);
  const flood = await floodDuring(cluster, () => scrapeDuring(cluster.urls, sleep(1000 * floodSeconds)));
  await expectAlerts(t, flood, [], { seconds: Math.ceil(floodSeconds / flood.length) });
  // Stretched to twelve minutes, for the alerts that wait longer. Two of them would mistake a delay of seconds for one of minutes.
  const among = 'alertname!~"JunoStalled|JunoBehind"';
  await expectAlerts(t, flood, [], { seconds: Math.ceil(720 / flood.length), among });
  const indexes = flood.map((values) => Math.max(...valuesOf(values, "juno_commit_index")));
  t.true(new Set(indexes).size > 1);
  t.truthy(await untilStatus(cluster, noWarning));
});

testWith(commit, `busy nodes of ${version} with old evidence are upgraded in turn without an alert`, async (t) => {
  const cluster = await watchedCluster(t, 4, rules);
  const { urls, layout } = cluster;
  const old = unpackReleased(commit, join(layout.dir, "old"));
  for (const node of urls.keys()) cluster.start(node, oneThread, old);
  await expectAlerts(t, lasting(await settled(cluster)), []);
  await untilStatus(cluster, /^(?!.*WARNING: (?!under rules \d+, the ledger has known faults)).*exit 0$/s);
  await voteTwice(cluster, 3, 0);
  await untilStatus(cluster, /WARNING: node3 has lied.*exit 0/s);
  const held = await scrape([urls[0]]);
  await cluster.end(0, "SIGTERM");
  cluster.start(0, oneThread, old);
  await expectAlerts(t, [held, ...(await scrapeStart(urls[0]))], [], { among: 'alertname="JunoLiar"' });
  await settled(cluster);

  const upgrade = async (): Promise<void> => {
    for (const node of urls.keys()) {
      await cluster.end(node, "SIGTERM");
      cluster.start(node, oneThread);
      await untilReady(cluster);
      for (const entry of [old, junoEntry]) {
        const { stdout } = await promisify(execFile)(process.execPath, [
          entry,
          "status",
          "--timeout",
          "0",
          "--dir",
          layout.dir,
        ]);
        t.is(stdout.match(/^node\d +(leader|follower|candidate)/gm)?.length, 4);
        t.notRegex(stdout, /cut off|crashed/);
      }
    }
  };
  // On a saturated machine, a returning node can stay behind for minutes, so this load is lighter.
  await expectAlerts(t, await floodDuring(cluster, () => scrapeDuring(urls, upgrade()), 1), [], { seconds: 1 });
  await untilStatus(cluster, /WARNING: node3 has lied/);

  const gateway = spawn(process.execPath, [old, "gateway", "--config", layout.gateway], { stdio: "ignore" });
  t.teardown(() => void gateway.kill("SIGKILL"));
  const { listen } = accepted(readGatewayConfig(layout.gateway, {}, {})).gateway;
  await untilPages([listen], "/v1/cluster", /("accused".*){4}/s, { headers: headersOf(layout.dir) });
});
