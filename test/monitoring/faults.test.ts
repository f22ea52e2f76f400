/** Faults of a cluster of four reach its operator, and `status`, the console and the alerts agree. */
import { symlinkSync } from "node:fs";
import { join } from "node:path";
import test, { type ExecutionContext } from "ava";
import { missingQuorum } from "../../cluster/status/quorum-line.ts";
import { gatewayOf, juno, untilLogged } from "../e2e/application-cluster.ts";
import { mostlyIdle } from "../e2e/cluster-processes.ts";
import { eventually } from "../eventually.ts";
import { expectAlerts, lasting, scrape } from "./alerts.ts";
import {
  noWarning,
  scrapeIdle,
  scrapeStart,
  scrapeWithCutOff,
  sendCommands,
  settled,
  untilConsole,
  untilPages,
  untilStatus,
  valuesOf,
  voteTwice,
  watchedCluster,
} from "./watched-cluster.ts";
import "../gateway/as-own-user.ts";

async function startFour(t: ExecutionContext, settings: Record<string, string> = {}, ofLast = settings) {
  const cluster = await watchedCluster(t, 4);
  for (const node of [0, 1, 2, 3]) cluster.start(node, { ...mostlyIdle, ...(node === 3 ? ofLast : settings) });
  return { cluster, urls: cluster.urls, gateway: await gatewayOf(t, cluster) };
}

test("a validator that nobody reaches is named, and does not count towards the quorum", async (t) => {
  const { cluster, urls, gateway } = await startFour(t, {}, { JUNO_LISTEN_PEERS: "tcp://127.0.0.1:0" });
  await untilStatus(cluster, /WARNING: node3 is cut off.*firewalls.*only 3 of 4.*one may crash or lie\nexit 0/s);
  await untilConsole(gateway, /^node3 is cut off; no other may crash/);
  const seenByOthers = ["JunoNoMoreFaults", "JunoPeerUnreachable"];
  await expectAlerts(t, lasting(await scrapeWithCutOff(cluster)), ["JunoCutOff", ...seenByOthers]);
  await expectAlerts(t, lasting(await scrapeIdle([urls[0]])), seenByOthers);

  await using client = await cluster.client();
  await client.send("ObserveAccounts");
  await cluster.end(1, "SIGTERM");
  client.send("ObserveAccounts").catch(() => undefined);
  await untilStatus(cluster, /^NO QUORUM: 2 of 4 validators reach each other.*exit 1/s);
  await untilConsole(gateway, /^Stopped: 1 more node/);
  for (const node of [0, 3]) {
    const own = await eventually("a status", () => cluster.status(node));
    t.regex(missingQuorum([own], []) ?? "", /^NO QUORUM: 2 of 4/, "also for an operator who sees only this node");
  }
  await untilPages([urls[0], urls[2]], "/metrics", /^juno_has_quorum 0$/m);
  await untilPages([urls[3]], "/metrics", /^juno_mailbox_depth\{mailbox="consensus waiting room"\} [1-9]/m);
  const stopped = ["JunoClusterStopped", "JunoNoLeader", "JunoNodeDown", "JunoPeerUnreachable", "JunoStalled"];
  await expectAlerts(t, lasting(await scrape(urls)), stopped);
});

test("two frozen followers cost the quorum, even of an idle cluster", async (t) => {
  const { cluster, urls, gateway } = await startFour(t);
  await settled(cluster);
  const leader = await cluster.leader();
  const frozen = [1, 2].map((step) => cluster.processes[(leader + step) % 4]?.child);
  for (const child of frozen) child?.kill("SIGSTOP");
  await untilStatus(cluster, /^NO QUORUM: 2 of 4 validators run.*exit 1/s);
  await untilConsole(gateway, /^Stopped: 1 more node/);
  await untilPages([gateway], "/readyz?verbose", /2 of 4 connected, 3 needed/);
  t.is((await fetch(`${gateway}/readyz`)).status, 503);
  const running = [urls[leader], urls[(leader + 3) % 4]];
  await untilPages(running, "/metrics", /^juno_has_quorum 0$/m);
  await expectAlerts(t, lasting(await scrape(running)), ["JunoClusterStopped"], { among: 'severity="page"' });
  for (const child of frozen) child?.kill("SIGCONT");
  await untilPages([gateway], "/readyz?verbose", /4 of 4 connected.*\nready/s);
  t.truthy(await untilStatus(cluster, noWarning));
});

test("a follower that votes twice is named until it is removed, and a restart does not page again", async (t) => {
  const { cluster, urls, gateway } = await startFour(t);
  const before = await settled(cluster);
  const liar = (await cluster.leader()) === 3 ? 2 : 3;
  await voteTwice(cluster, liar, 0);
  const line = `node${liar} has lied, according to evidence on node0`;
  await untilLogged(cluster, 0, new RegExp(`node ${liar} has lied`));
  await untilStatus(cluster, new RegExp(`WARNING: ${line}.*member replace.*exit 0`, "s"));
  await untilConsole(gateway, new RegExp(`^A node has lied.*\n${line}`));
  await expectAlerts(t, [before, ...lasting(await settled(cluster))], ["JunoLiar"]);

  const held = await scrape([urls[0]]);
  await cluster.end(0, "SIGTERM");
  cluster.start(0, mostlyIdle);
  const start = await scrapeStart(urls[0]);
  t.false(start.some((values) => valuesOf(values, "juno_evidence").includes(0)));
  await expectAlerts(t, [held, ...start], [], { among: 'alertname="JunoLiar"' });
  await untilStatus(cluster, new RegExp(line));
  await settled(cluster);
  await juno(t, 0, cluster.layout.dir, "member", "remove", `node${liar}`, "--force", "--timeout", "120");
  await untilStatus(cluster, noWarning);
  await untilConsole(gateway, /^All nodes work$/);
});

test("checkpoints that cannot be written are reported until one succeeds", async (t) => {
  const { cluster, urls, gateway } = await startFour(t, { JUNO_CONSENSUS_CHECKPOINT_ENTRIES: "500" });
  await settled(cluster);
  const block = (node: number, index: number): void =>
    symlinkSync("missing/disk", join(cluster.layout.nodes[node].dir, `data/checkpoint.${index}`));
  for (const node of urls.keys()) block(node, 500);
  await sendCommands(cluster, 500);
  await untilStatus(cluster, /WARNING: node0.*: the state at index 500 is not compared.*disk.*exit 0/s);
  await untilConsole(gateway, /^The cluster has \d warning.*index 500 is not compared/s);
  await untilPages(urls, "/readyz?verbose", /\[\+\] checkpoints: degraded.*\nready/s);
  await expectAlerts(t, lasting(await settled(cluster)), ["JunoNodeDegraded"]);

  block(0, 1000);
  await sendCommands(cluster, 500);
  await untilPages(urls.slice(1), "/metrics", /^juno_checkpoint_index 1000$/m);
  await expectAlerts(t, lasting(await settled(cluster)), ["JunoNodeDegraded", "JunoNoCheckpoints"]);
  await expectAlerts(t, lasting(await scrapeIdle([urls[0]])), ["JunoNodeDegraded"]);

  await sendCommands(cluster, 500);
  t.truthy(await untilStatus(cluster, noWarning));
});

test("a crash loop is reported until an orderly restart, and so are leaders that fail in turn", async (t) => {
  const { cluster, urls, gateway } = await startFour(t);
  await settled(cluster);
  const follower = ((await cluster.leader()) + 1) % 4;
  const restart = async (node: number, signal: NodeJS.Signals) => {
    await cluster.end(node, signal);
    await cluster.leader();
    cluster.start(node, mostlyIdle);
    return settled(cluster);
  };
  await restart(follower, "SIGKILL");
  await restart(follower, "SIGKILL");
  await untilStatus(cluster, noWarning);
  await expectAlerts(t, lasting(await restart(follower, "SIGKILL")), ["JunoCrashLoop"]);
  await untilStatus(
    cluster,
    new RegExp(
      `WARNING: node${follower}: crashed .* 3 times.*its log.*ends an hour after.*orderly restart.*exit 0`,
      "s",
    ),
  );
  await untilConsole(gateway, new RegExp(`^The cluster has 1 warning\nnode${follower}: crashed`));
  const before = await restart(follower, "SIGTERM");
  t.truthy(await untilStatus(cluster, noWarning));

  // `lasting` repeats this failure.
  await cluster.end(await cluster.leader(), "SIGKILL");
  const leader = await cluster.leader();
  await untilPages([urls[leader]], "/metrics", /^juno_is_leader 1$/m);
  await expectAlerts(t, lasting(await scrape(urls), before), ["JunoElections"], { among: 'alertname="JunoElections"' });
});
