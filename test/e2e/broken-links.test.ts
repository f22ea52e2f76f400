/** docs/internals/consensus.md, Broken links: real nodes answer while one of them has links to a quorum, and all keep up. */
import test from "ava";
import { eventually } from "../eventually.ts";
import { bringHubToLead, commitEverywhere, cutAllBetween, linkedCluster, nodes } from "./broken-links.ts";
import { oneThread } from "./cluster-processes.ts";

test.serial("a ring commits, and so does a star around the node that the leader did not reach", async (t) => {
  const linked = await linkedCluster(t);
  const { cluster, between } = linked;
  cutAllBetween(linked, [0, 2]);
  cutAllBetween(linked, [1, 3]);
  for (const node of nodes) cluster.start(node, oneThread);
  await using client = await cluster.client();
  await commitEverywhere(t, cluster, client);

  const leader = await cluster.leader();
  const hub = (leader + 2) % nodes.length;
  const leaves = nodes.filter((node) => node !== hub);
  cutAllBetween(linked, leaves);
  for (const link of between(hub, leader)) link.repair();
  await commitEverywhere(t, cluster, client);
  t.is(await cluster.leader(), hub);
});

test.serial("nodes restart one after the other next to a link that drops all bytes", async (t) => {
  const { cluster, between } = await linkedCluster(t);
  for (const node of nodes) cluster.start(node, oneThread);
  await using client = await cluster.client();
  await commitEverywhere(t, cluster, client);
  const leader = await cluster.leader();
  for (const link of between(leader, (leader + 1) % nodes.length))
    for (const way of ["up", "down"] as const) link.setWeather(way, { kind: "blackHole" });
  for (const node of [2, 3, 0, 1].map((offset) => (leader + offset) % nodes.length)) {
    await cluster.end(node, "SIGTERM");
    await commitEverywhere(t, cluster, client);
    cluster.start(node, oneThread);
    await eventually(`node ${node} to start`, () => cluster.status(node));
  }
  await commitEverywhere(t, cluster, client);
});

test.serial(
  "the hub comes to lead next to a broken link and a liar that begins each term at another node",
  async (t) => {
    await bringHubToLead(t);
  },
);

test.serial(
  "three nodes return from an orderly shutdown next to a closed link, one of them a term behind",
  async (t) => {
    const linked = await linkedCluster(t);
    const { cluster } = linked;
    for (const node of nodes) cluster.start(node, oneThread);
    await using client = await cluster.client();
    await commitEverywhere(t, cluster, client);
    const first = await cluster.leader();
    const { term } = await cluster.agreement();
    await cluster.end(first, "SIGTERM");
    const others = nodes.filter((node) => node !== first);
    for (const node of others) {
      const hasEntered = async () => ((await cluster.status(node))?.term ?? 0) > term || undefined;
      await eventually(`node ${node} to enter the next term`, hasEntered);
    }
    for (const node of others) await cluster.end(node, "SIGTERM");
    const [cutOff, hub] = others;
    cutAllBetween(linked, [first, cutOff]);
    for (const node of [first, cutOff, hub]) cluster.start(node, oneThread);
    await commitEverywhere(t, cluster, client);
    t.is(await cluster.leader(), hub);
  },
);
