/** With broken links between real nodes, `status`, `/v1/cluster`, the console and the alerts agree with what commits. */
import { readFileSync, writeFileSync } from "node:fs";
import test, { type ExecutionContext } from "ava";
import { rerouteLinks } from "../../bench/testbed/links/reroute-links.ts";
import { type Rewriter, startSlowLink, tcpTarget } from "../../bench/testbed/links/slow-link.ts";
import { missingQuorum } from "../../cluster/status/quorum-line.ts";
import { openLedger } from "../../sdk/index.ts";
import { linkOf } from "../chaos/cluster-links.ts";
import { ring, star } from "../cluster/sample-status.ts";
import { eventually } from "../eventually.ts";
import { bankOf } from "../gateway/bank.ts";
import { expectAlerts, lasting, scrape } from "../monitoring/alerts.ts";
import {
  breakOnly,
  linkedCluster,
  noWarning,
  sendCommands,
  settled,
  untilConsole,
  untilPages,
  untilStatus,
  type WatchedCluster,
  watchedCluster,
} from "../monitoring/watched-cluster.ts";
import { gatewayOf } from "./application-cluster.ts";
import { mostlyIdle } from "./cluster-processes.ts";
import "../gateway/as-own-user.ts";

async function startAll(t: ExecutionContext, cluster: WatchedCluster) {
  for (const node of cluster.urls.keys()) cluster.start(node, mostlyIdle);
  await settled(cluster);
  return { urls: cluster.urls, gateway: await gatewayOf(t, cluster) };
}

/** A single scrape may catch a command on its way, or a node that is fetching it. `lasting` would make that last. */
const lastingOnly = { among: 'alertname!~"JunoStalled|JunoBehind"' };

test("a ring, a star, and a broken link next to a stopped node commit, and links without a hub do not", async (t) => {
  const cluster = await linkedCluster(t, 4);
  const { urls, gateway } = await startAll(t, cluster);
  const expectLasting = async (names: readonly string[], among = urls): Promise<void> => {
    // An election may be under way.
    await eventually("a leader", async () => {
      await sendCommands(cluster, 1);
      const values = await scrape(among);
      const gauges = (name: string) => [...values].filter(([series]) => series.startsWith(name)).map(([, on]) => on);
      // During an election, a leaf may still report commits through its hub, which itself has no leader.
      const isLed =
        gauges("juno_has_leader{").includes(1) || gauges("juno_commits_through_peer{").every((on) => on === 1);
      if (isLed) await expectAlerts(t, lasting(values), names, lastingOnly);
      return isLed || undefined;
    });
  };
  breakOnly(cluster, ring);
  await untilStatus(cluster, /^(?!.*next failure).*broken between node0 and node2, between node1 and node3;.*exit 0/s);
  await untilConsole(gateway, /^2 links are broken; 1 node may crash/);
  await expectLasting(["JunoPeerUnreachable"]);

  breakOnly(cluster, star);
  await untilStatus(cluster, /between node1 and node2;.*the next failure can stop the cluster.*exit 0/s);
  await untilConsole(gateway, /^3 links are broken; no node may crash/);
  await untilPages([gateway], "/v1/cluster", /"faultsLeft": ?0/);
  await expectLasting(["JunoCutOff", "JunoNoMoreFaults"]);
  await untilPages(urls.slice(3), "/readyz", /^ready/);
  await untilPages(urls.slice(0, 3), "/readyz?verbose", /\[-\] quorum: 2 of 4/);
  // An operator who sees only a leaf.
  await expectLasting(["JunoCutOff", "JunoPeerUnreachable"], urls.slice(0, 1));
  await eventually("the leaf's own status", async () => {
    const own = await cluster.status(0);
    return (own !== undefined && missingQuorum([own], []) === undefined) || undefined;
  });

  breakOnly(cluster, [[0, 2]]);
  await cluster.end(3, "SIGTERM");
  await untilStatus(cluster, /node3 not heard.*broken between node0 and node2;.*only 3 of 4.*exit 0/s);
  await untilConsole(gateway, /^1 link is broken; no node may crash/);
  await expectLasting(["JunoCutOff", "JunoNodeDown", "JunoNoMoreFaults", "JunoPeerUnreachable"]);

  breakOnly(cluster, [
    [0, 2],
    [1, 2],
  ]);
  await untilStatus(cluster, /^NO QUORUM: 2 of 4 validators reach each other.*exit 1/s);
  await untilConsole(gateway, /^Stopped/);
  await untilPages([gateway], "/v1/cluster", /"faultsLeft": ?-1/);
  await untilPages(urls.slice(0, 3), "/metrics", /^juno_has_quorum 0$/m);
  await expectAlerts(t, lasting(await scrape(urls)), ["JunoClusterStopped"], { among: 'severity="page"' });
});

/** Passes on a connection's hello of eight bytes and its first frame, the greeting. Drops later frames while `isLossy`. */
function frameDropper(isLossy: () => boolean): Rewriter {
  let rest = Buffer.alloc(0);
  let parts = 0;
  const nextBytes = (): number => (rest.length < 8 || parts === 0 ? 8 : 8 + Number(rest.readBigUInt64BE()));
  return (piece) => {
    rest = Buffer.concat([rest, piece]);
    const passed: Buffer[] = [];
    for (let bytes = nextBytes(); bytes <= rest.length; bytes = nextBytes()) {
      if (parts++ < 2 || !isLossy()) passed.push(rest.subarray(0, bytes));
      rest = rest.subarray(bytes);
    }
    return Buffer.concat(passed);
  };
}

/** Four validators whose links carry nothing while `isLossy`. */
async function lossyCluster(t: ExecutionContext, isLossy: () => boolean): Promise<WatchedCluster> {
  const cluster = await watchedCluster(t, 4);
  await rerouteLinks({ nodes: cluster.layout.nodes, clients: [] }, async (_, { url }) => {
    const link = await startSlowLink({
      target: tcpTarget(url),
      delayMs: 0,
      createRewriter: () => frameDropper(isLossy),
    });
    t.teardown(link.close);
    return `tcp://127.0.0.1:${link.port}`;
  });
  return cluster;
}

test("a cluster whose links look whole but carry nothing is reported as stalled until it commits", async (t) => {
  let isLossy = false;
  const cluster = await lossyCluster(t, () => isLossy);
  const { urls, gateway } = await startAll(t, cluster);
  await using client = await cluster.client();
  await client.send("ObserveAccounts");
  isLossy = true;
  const answered = client.send("ObserveAccounts").then(Boolean, () => false);
  await untilStatus(cluster, /^STALLED: commands have waited.*without a commit.*exit 1/s);
  await untilConsole(gateway, /^Stopped: commands wait, and nothing commits/);
  await untilPages([gateway], "/v1/cluster", /"faultsLeft": ?-1/);
  await untilPages(urls, "/metrics", /^juno_stalled_seconds [1-9]/m);
  const among = 'alertname=~"JunoClusterStopped|JunoStalled"';
  await expectAlerts(t, lasting(await scrape(urls)), ["JunoClusterStopped", "JunoStalled"], { among });
  isLossy = false;
  t.true(await answered);
  t.truthy(await untilStatus(cluster, noWarning));
});

for (const sender of ["the gateway", "its caller"]) {
  test(`a gateway that can ask no node warns while a command waits that ${sender} has signed`, async (t) => {
    let isLossy = false;
    const cluster = await lossyCluster(t, () => isLossy);
    // As `init --hosts` writes it.
    const config = readFileSync(cluster.layout.gateway, "utf8");
    writeFileSync(cluster.layout.gateway, config.slice(0, config.search(/^\[\[node\]\]/m)));
    const { gateway } = await startAll(t, cluster);
    const { signer, genesis } = await bankOf(cluster);
    const ledger = openLedger(gateway, sender === "its caller" ? { signer: signer(0), genesis } : {});
    await ledger.send("ObserveAccounts");
    await untilConsole(gateway, /^All nodes are connected$/);
    isLossy = true;
    const answered = ledger.send("ObserveAccounts", { signal: AbortSignal.timeout(500_000) }).then(Boolean, String);
    await untilConsole(gateway, /^The cluster has 1 warning\nthis gateway: commands have waited for .* no commit/);
    await expectAlerts(t, lasting(await scrape([gateway], "juno-gateway")), ["JunoGatewayStalled"]);
    isLossy = false;
    t.is(await answered, true);
    await untilConsole(gateway, /^All nodes are connected$/);
  });
}

test("alerts name a validator that reaches nobody, and a gateway that is cut off", async (t) => {
  const cluster = await linkedCluster(t, 4);
  const { urls, gateway } = await startAll(t, cluster);
  for (const link of cluster.links.clients.values()) link.cut();
  await untilConsole(gateway, /^This gateway is cut off: it reaches 0 of 4/);
  const both = new Map([...(await settled(cluster)), ...(await scrape([gateway], "juno-gateway"))]);
  await expectAlerts(t, lasting(both), ["JunoGatewayCutOff"]);

  for (const peer of [0, 1, 2]) linkOf(cluster.links.peers, 3, peer).cut();
  await untilStatus(cluster, /WARNING: node3 is cut off.*exit 0/s);
  await untilPages(urls.slice(0, 3), "/readyz?verbose", /quorum: 3 of 4.*\nready/);
  await untilPages(urls.slice(3), "/metrics", /^juno_has_quorum 0$/m);
  const values = lasting(await scrape(urls));
  await expectAlerts(t, values, ["JunoCutOff"], { among: `instance="${urls[3]}"` });
  await expectAlerts(t, values, ["JunoNoMoreFaults"], { among: `instance!="${urls[3]}",${lastingOnly.among}` });
});
