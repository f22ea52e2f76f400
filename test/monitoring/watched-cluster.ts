/** A real cluster, seen as its operator sees it: through `juno status`, the console and the metrics. */
import type { ExecutionContext } from "ava";
import { at } from "../../bench/data/at.ts";
import { readValidatorKeys } from "../../bench/faults/validator-keys.ts";
import { tcpTarget } from "../../bench/testbed/links/slow-link.ts";
import { initCluster } from "../../cluster/ops/init/init-cluster.ts";
import { readNodeConfig } from "../../config/node-config.ts";
import { viewOf } from "../../gateway/console/cluster-view.ts";
import { healthOf } from "../../gateway/console/overview.ts";
import { newestRules } from "../../hopper/ir/rules.ts";
import { dial } from "../../transport/dialer.ts";
import type { PointVote } from "../../wire/types.ts";
import { type ClusterLinks, linkOf, openClusterLinks } from "../chaos/cluster-links.ts";
import { runJunoHere } from "../cli/juno-here.ts";
import { accepted } from "../cluster/reason-of.ts";
import type { Pair } from "../cluster/sample-status.ts";
import { temporaryFolder } from "../cluster/temporary-folder.ts";
import { clusterIn, httpOf } from "../e2e/application-cluster.ts";
import type { TestCluster } from "../e2e/cluster-processes.ts";
import { eventually } from "../eventually.ts";
import { randomBy } from "../sim/random.ts";
import { type Scrape, scrape } from "./alerts.ts";

export type WatchedCluster = TestCluster & { readonly urls: readonly string[] };

/** No node runs yet. */
export async function watchedCluster(
  t: ExecutionContext,
  nodes: number,
  rules: number = newestRules,
): Promise<WatchedCluster> {
  const dir = temporaryFolder(t);
  const members = { nodes, clients: 2, admins: 1, gateway: true };
  accepted(await initCluster({ dir, ...members, rules, basePort: 0, threads: 1 }));
  const cluster = clusterIn(t, dir);
  return { ...cluster, urls: cluster.layout.nodes.map((_, node) => httpOf(cluster, node)) };
}

export type LinkedCluster = WatchedCluster & { readonly links: ClusterLinks };

/** The same with a proxy in each link, which the test can cut. */
export async function linkedCluster(t: ExecutionContext, nodes: number): Promise<LinkedCluster> {
  const cluster = await watchedCluster(t, nodes);
  const links = await openClusterLinks(
    cluster.layout,
    randomBy(() => 0),
  );
  t.teardown(() => Promise.all([...links.peers.values(), ...links.clients.values()].map((link) => link.close())));
  return { ...cluster, links };
}

/** A failure shows the last text. */
async function untilText(pattern: RegExp, read: () => Promise<string>): Promise<string> {
  let text = "";
  const ask = async (): Promise<string | undefined> => {
    text = await read().catch(String);
    return pattern.test(text) ? text : undefined;
  };
  return eventually(() => `${pattern} in:\n${text}`, ask);
}

/** The text ends with the exit code, as in "exit 0". */
export function untilStatus({ layout }: TestCluster, pattern: RegExp): Promise<string> {
  return untilText(pattern, async () => {
    const { stdout, code } = await runJunoHere(["status", "--dir", layout.dir]);
    return `${stdout}exit ${code}`;
  });
}

export const noWarning: RegExp = /^(?!.*WARNING).*exit 0$/s;

/** The text has the console's headline, and then its warnings. */
export function untilConsole(gateway: string, pattern: RegExp): Promise<string> {
  return untilText(pattern, async () => {
    const view = viewOf(await (await fetch(`${gateway}/v1/cluster`)).json(), undefined);
    return [healthOf(view).text, ...view.warnings].join("\n");
  });
}

export async function untilPages(
  urls: readonly string[],
  path: string,
  pattern: RegExp,
  init?: RequestInit,
): Promise<void> {
  for (const url of urls) await untilText(pattern, async () => (await fetch(url + path, init)).text());
}

/** Waits until all nodes are ready and connected with each other. */
export function untilReady({ urls }: WatchedCluster): Promise<void> {
  return untilPages(urls, "/readyz?verbose", /quorum: (\d+) of \1 .*\nready/);
}

/** Scrapes when each node has a leader and no waiting command. A validator's report that is on its way would look like a stall. */
export function scrapeIdle(urls: readonly string[]): Promise<Scrape> {
  return eventually("idle nodes", async () => {
    const values = await scrape(urls);
    const isWaiting =
      [...values].some(([series, depth]) => series.includes("waiting room") && depth > 0) ||
      String(valuesOf(values, "juno_last_index")) !== String(valuesOf(values, "juno_commit_index"));
    return isWaiting || valuesOf(values, "juno_has_leader").includes(0) ? undefined : values;
  });
}

export async function settled(cluster: WatchedCluster): Promise<Scrape> {
  await untilReady(cluster);
  return scrapeIdle(cluster.urls);
}

/** For four nodes of which the last is cut off. */
export async function scrapeWithCutOff({ urls }: WatchedCluster): Promise<Scrape> {
  await untilPages(urls.slice(0, 3), "/readyz", /^ready/);
  return new Map([...(await scrapeIdle(urls.slice(0, 3))), ...(await scrape(urls.slice(3)))]);
}

export async function sendCommands(cluster: TestCluster, count: number): Promise<void> {
  await using client = await cluster.client();
  await Promise.all(client.sendBatch(Array(count).fill("ObserveAccount a")));
}

/** Keeps 16 batches of transfers in flight until the work is done. Batches of the default size saturate the cluster. */
export async function floodDuring<T>(cluster: TestCluster, work: () => Promise<T>, batchCount = 256): Promise<T> {
  await using client = await cluster.client();
  await Promise.all(client.sendBatch(["CreateAccount a", "CreateAccount b", "AdjustAccount a 100000000%1"]));
  const keepSending = async (): Promise<void> => {
    for (;;) await Promise.all(client.sendBatch(Array(batchCount).fill("transfer(a->b, 1%1)")));
  };
  void Promise.allSettled(Array.from({ length: 16 }, keepSending));
  return await work();
}

/** Sends `witness` two votes of `liar` for one index, and waits until its metrics count the evidence. */
export async function voteTwice(cluster: WatchedCluster, liar: number, witness: number): Promise<void> {
  const { term } = await cluster.agreement();
  const keys = await readValidatorKeys(cluster.layout, witness);
  const { listen } = accepted(readNodeConfig(at(cluster.layout.nodes, witness).config, {}, {}));
  const dialer = dial({
    address: { scheme: "tcp", ...tcpTarget(listen.peers) },
    protocol: "push",
    limits: { handshakeMs: 60_000, frameMs: 60_000, frameBytesMax: 4096, queueBytesMax: 4096, queueFramesMax: 2 },
    backoffMs: { min: 50, max: 1000 },
  });
  for (const byte of [1, 2]) {
    const value = {
      node: liar,
      term,
      index: 1_000_000,
      hash: new Uint8Array(32).fill(byte) as Uint8Array,
    } as PointVote;
    dialer.send(keys.sign(liar, { $case: "commitVote", value }));
  }
  await untilPages([at(cluster.urls, witness)], "/metrics", /^juno_evidence 1$/m).finally(() => dialer.close(0));
}

/** Scrapes a starting node from its first answer until it has replayed its log. */
export async function scrapeStart(url: string): Promise<Scrape[]> {
  const scrapes: Scrape[] = [];
  await eventually("the start", async () => {
    const values = await scrape([url]);
    if (values.size > 1) scrapes.push(values);
    return valuesOf(values, "juno_ready").includes(1) || undefined;
  });
  return scrapes;
}

export function valuesOf(values: Scrape, metric: string): number[] {
  return [...values].filter(([series]) => series.startsWith(`${metric}{`)).map(([, value]) => value);
}

/** Cuts these links between nodes in both directions, and repairs all others. */
export function breakOnly({ links }: LinkedCluster, pairs: readonly Pair[]): void {
  const broken = pairs.flatMap(([a, b]) => [linkOf(links.peers, a, b), linkOf(links.peers, b, a)]);
  for (const link of links.peers.values()) {
    if (broken.includes(link)) link.cut();
    else link.repair();
  }
}
