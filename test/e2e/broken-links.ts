/** Four real nodes whose links can be cut. */
import type { ExecutionContext } from "ava";
import type { JunoClient } from "../../client/client.ts";
import type { NodeId } from "../../wire/types.ts";
import { linkOf, openClusterLinks } from "../chaos/cluster-links.ts";
import type { LinkProxy } from "../chaos/link-proxy.ts";
import { seeded } from "../chaos/seeded.ts";
import { eventually } from "../eventually.ts";
import { makeCluster, oneThread, type TestCluster } from "./cluster-processes.ts";
import { startTwoFaced } from "./two-faced-validator.ts";

export const nodes: readonly number[] = [0, 1, 2, 3];

export type Linked = { readonly cluster: TestCluster; readonly between: (a: number, b: number) => LinkProxy[] };

/** Four nodes that have not started, with a proxy in each link. */
export async function linkedCluster(t: ExecutionContext): Promise<Linked> {
  const cluster = await makeCluster(nodes.length);
  t.teardown(cluster.dispose);
  const { peers, clients } = await openClusterLinks(cluster.layout, seeded(1, "links"));
  t.teardown(() => Promise.all([...peers.values(), ...clients.values()].map((link) => link.close())));
  return { cluster, between: (a, b) => [linkOf(peers, a, b), linkOf(peers, b, a)] };
}

export function cutAllBetween({ between }: Linked, leaves: readonly number[]): void {
  for (const a of leaves) for (const b of leaves) if (a < b) for (const link of between(a, b)) link.cut();
}

/** Sends commands one after the other, and waits until all running nodes have applied them. */
export async function commitEverywhere(t: ExecutionContext, cluster: TestCluster, client: JunoClient): Promise<void> {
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

/** Breaks a link next to a liar that begins each term at another node. Returns the terms that pass until the hub leads. */
export async function bringHubToLead(t: ExecutionContext): Promise<number> {
  const linked = await linkedCluster(t);
  const { cluster } = linked;
  for (const node of nodes) cluster.start(node, oneThread);
  await using client = await cluster.client();
  await commitEverywhere(t, cluster, client);
  const liar = await cluster.leader();
  const { term } = await cluster.agreement();
  // The hub has the last rank among the honest validators.
  const [favourite = 0, neighbour = 0, hub = 0] = [1, 2, 3].map((offset) => (liar + offset) % nodes.length);
  cutAllBetween(linked, [favourite, neighbour]);
  // No term can begin until the liar has taken the leader's place.
  const hubProcess = cluster.processes[hub]?.child;
  hubProcess?.kill("SIGSTOP");
  await cluster.end(liar, "SIGKILL");
  const twoFaced = await startTwoFaced(cluster.layout, liar as NodeId, favourite);
  t.teardown(twoFaced.close);
  await eventually("the first lies", () => Boolean(twoFaced.sent.ping && twoFaced.sent.timeout));
  hubProcess?.kill("SIGCONT");
  await commitEverywhere(t, cluster, client);
  t.is(await cluster.leader(), hub);
  return (await cluster.agreement()).term - term;
}
