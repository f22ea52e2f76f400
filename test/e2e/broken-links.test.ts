/** docs/internals/consensus.md, Broken links: real nodes answer while one of them has links to a quorum, and all keep up. */
import test, { type ExecutionContext } from "ava";
import type { JunoClient } from "../../client/client.ts";
import { linkOf, openClusterLinks } from "../chaos/cluster-links.ts";
import type { LinkProxy } from "../chaos/link-proxy.ts";
import { seeded } from "../chaos/seeded.ts";
import { eventually } from "../eventually.ts";
import { makeCluster, oneThread, type TestCluster } from "./cluster-processes.ts";
import { startTwoFaced } from "./two-faced-validator.ts";

const nodes = [0, 1, 2, 3];

type Linked = { readonly cluster: TestCluster; readonly between: (a: number, b: number) => LinkProxy[] };

/** Four nodes that have not started, with a proxy in each link. */
async function linkedCluster(t: ExecutionContext): Promise<Linked> {
  const cluster = await makeCluster(nodes.length);
  t.teardown(cluster.dispose);
  const { peers, clients } = await openClusterLinks(cluster.layout, seeded(1, "links"));
  t.teardown(() => Promise.all([...peers.values(), ...clients.values()].map((link) => link.close())));
  return { cluster, between: (a, b) => [linkOf(peers, a, b), linkOf(peers, b, a)] };
}

function cutAllBetween({ between }: Linked, leaves: readonly number[]): void {
  for (const a of leaves) for (const b of leaves) if (a < b) for (const link of between(a, b)) link.cut();
}

/** Sends commands one after the other, and waits until all running nodes have applied them. */
async function commitEverywhere(t: ExecutionContext, cluster: TestCluster, client: JunoClient): Promise<void> {
  let index = 0;
  for (let count = 0; count < 10; count++) {
    const answer = await client.send("ObserveAccounts");
    t.true(answer.index > index);
    index = answer.index;
  }
  for (const node of nodes.filter((id) => cluster.processes[id] !== undefined)) {
    const hasApplied = async () => ((await cluster.status(node))?.appliedIndex ?? 0) >= index || undefined;
    await eventually(`node ${node} to apply entry ${index}`, hasApplied);
  }
}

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
    const linked = await linkedCluster(t);
    const { cluster } = linked;
    for (const node of nodes) cluster.start(node, oneThread);
    await using client = await cluster.client();
    await commitEverywhere(t, cluster, client);
    const liar = await cluster.leader();
    const { term } = await cluster.agreement();
    // The hub has the last rank among the honest validators.
    const [favourite, neighbour, hub] = [1, 2, 3].map((offset) => (liar + offset) % nodes.length);
    cutAllBetween(linked, [favourite, neighbour]);
    // No term can begin until the liar has taken the leader's place.
    const hubProcess = cluster.processes[hub].child;
    hubProcess.kill("SIGSTOP");
    await cluster.end(liar, "SIGKILL");
    const twoFaced = await startTwoFaced(cluster.layout, liar, favourite);
    t.teardown(twoFaced.close);
    await eventually("the first lies", async () => (twoFaced.sent.ping > 0 && twoFaced.sent.timeout > 0) || undefined);
    hubProcess.kill("SIGCONT");
    await commitEverywhere(t, cluster, client);
    t.is(await cluster.leader(), hub);
    // The hub has rank 0 once in n terms. A busy machine may make it miss its first turn.
    t.true((await cluster.agreement()).term <= term + 2 * nodes.length);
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
