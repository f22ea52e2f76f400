/** A flood of HTTP requests at the gateway and the nodes, while learners read the log: votes must not wait, and memory must stay flat. */

import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { initCluster } from "../../cluster/ops/init/init-cluster.ts";
import { followLog } from "../../cluster/replica/follow-log.ts";
import { readClientConfig } from "../../config/client-config.ts";
import { readGatewayConfig } from "../../config/gateway-config.ts";
import { readClientIdentity } from "../../config/identity.ts";
import { loadEngine } from "../../pools/engine.ts";
import { sha256 } from "../../pools/sha256.ts";
import { openLedger } from "../../sdk/index.ts";
import { inForceAtFirst } from "../../wire/configuration.ts";
import { lastOf } from "../../wire/entries.ts";
import { clusterIdOf } from "../../wire/genesis.ts";
import type { ClientId, NodeId } from "../../wire/types.ts";
import { clusterOf, junoEntry, type TestCluster } from "../e2e/cluster-processes.ts";
import { eventually } from "../eventually.ts";
import { slopeOf } from "./measure-flood.ts";

export type HttpFloodReport = {
  readonly floodMs: number;
  /** Answers by status code; `refused` connections are no fault. */
  readonly answers: Readonly<Record<string, number>>;
  /** Entries that the learners read. */
  readonly learned: number;
  /** How much the term rose. */
  readonly terms: number;
  /** The most votes that waited at a node. */
  readonly votesMax: number;
  /** Of each process: at most, and the growth in the second half of the flood. */
  readonly memory: Readonly<Record<string, { readonly maxMb: number; readonly growthMb: number }>>;
};

export const votesWaitingMax = 64;
const rssMbMax = 700;
/** Once the heaps have their working size, which takes some ten seconds. */
const growthMbMax = 60;
const growthAfterMs = 20_000;

/** Limits that the flood has to respect. */
export function flawsOfHttpFlood({ floodMs, answers, learned, votesMax, memory }: HttpFloodReport): string[] {
  return [
    ...((answers["200"] ?? 0) === 0 ? ["nobody was answered"] : []),
    ...(learned === 0 ? ["the learners read nothing"] : []),
    ...(votesMax > votesWaitingMax ? [`${votesMax} votes waited at a node`] : []),
    ...Object.entries(memory).flatMap(([name, { maxMb, growthMb }]) => [
      ...(maxMb > rssMbMax ? [`${name} takes ${maxMb.toFixed(0)} MB`] : []),
      ...(floodMs >= growthAfterMs && growthMb > growthMbMax ? [`${name} grew by ${growthMb.toFixed(0)} MB`] : []),
    ]),
  ];
}

export async function floodHttp(connections: number, floodMs: number): Promise<HttpFloodReport> {
  const dir = mkdtempSync(join(tmpdir(), "juno-http-flood-"));
  const made = await initCluster({ dir, nodes: 4, clients: 2, basePort: 0, threads: 1, gateway: true });
  if (!made.ok) throw new Error(made.reason);
  const cluster = clusterOf(made.value);
  const children: ChildProcess[] = [];
  const start = (...args: string[]): ChildProcess => {
    const child = spawn(process.execPath, args, { stdio: ["pipe", "pipe", "ignore"] });
    children.push(child);
    return child;
  };
  try {
    for (const node of made.value.nodes.keys()) cluster.start(node);
    const config = readGatewayConfig(made.value.gateway, {}, {});
    if (!config.ok) throw new Error(config.reason);
    const gateway = start(junoEntry, "gateway", "--config", made.value.gateway);
    const { listen } = config.value.gateway;
    const ledger = openLedger(listen);
    await cluster.leader();
    await eventually("the gateway", () => ledger.accounts().catch(() => undefined));
    await ledger.batch(["CreateAccount Acct1", "CreateAccount Acct2", "AdjustAccount Acct1 100000%1"]);

    const learners = [await startLearner(cluster, 0), await startLearner(cluster, 1)];
    const watch = watchProcesses(cluster, { gateway: gateway.pid ?? 0 });
    const script = fileURLToPath(new URL("http-attackers.ts", import.meta.url));
    const attackers = start(script, String(connections), listen, ...config.value.node.map(({ http }) => http));
    await once(attackers.stdout ?? attackers, "data");
    await sleep(floodMs);
    await eventually("entries at the learners", () => learners.some((learner) => learner.learned() > 0));
    const seen = await watch();
    await Promise.all(learners.map((learner) => learner.close()));
    const learned = learners.reduce((sum, learner) => sum + learner.learned(), 0);
    const output = once(attackers.stdout ?? attackers, "data");
    attackers.stdin?.end();
    return { floodMs, answers: JSON.parse(String((await output)[0])), learned, ...seen };
  } finally {
    for (const child of children) child.kill("SIGKILL");
    await cluster.dispose();
  }
}

type Learner = { readonly learned: () => number; readonly close: () => Promise<void> };

/** Reads the log again and again, and counts the entries. */
async function startLearner(cluster: TestCluster, client: number): Promise<Learner> {
  const config = readClientConfig(cluster.layout.clients[client]?.config ?? "", {}, {});
  const identity = config.ok ? readClientIdentity(config.value) : config;
  if (!config.ok || !identity.ok) throw new Error("the client's files are wrong");
  const { genesis, secretSeed } = identity.value;
  const engine = await loadEngine("openssl");
  const inForce = inForceAtFirst(genesis, clusterIdOf(sha256, genesis));
  let learned = 0;
  const follow = () => {
    const follower = followLog({
      genesis,
      client: config.value.client.id as ClientId,
      sign: (message) => engine.sign(message, secretSeed),
      verify: engine.verify,
      urls: new Map(config.value.nodes.map(({ id, url }) => [id as NodeId, url])),
      folder: cluster.layout.dir,
      position: () => ({ committed: inForce.origin, inForce, appliedIndex: inForce.origin.index, hasRoom: true }),
      onNote: () => undefined,
      onConflict: (reason) => Promise.reject(new Error(reason)),
      onCommitted: (segments) => {
        for (const { entries } of segments) learned += entries.count;
        const last = segments.at(-1);
        if (last === undefined || lastOf(last) < (follower.standing().knownIndex ?? Number.POSITIVE_INFINITY)) return;
        void follower.close();
        current = follow();
      },
    });
    return follower;
  };
  let current = follow();
  return { learned: () => learned, close: () => current.close() };
}

type Seen = Pick<HttpFloodReport, "terms" | "votesMax" | "memory">;

/** Looks at all processes until the returned function is called. */
function watchProcesses(cluster: TestCluster, others: Readonly<Record<string, number>>): () => Promise<Seen> {
  const samples = new Map<string, { readonly atMs: number; readonly mb: number }[]>();
  const terms: number[] = [];
  let votesMax = 0;
  let ended = false;
  const add = (name: string, mb: number): void => {
    samples.set(name, [...(samples.get(name) ?? []), { atMs: performance.now(), mb }]);
  };
  const watching = (async () => {
    while (!ended) {
      for (const node of cluster.layout.nodes.keys()) {
        const status = await cluster.status(node);
        if (status === undefined) continue;
        terms.push(status.counters.endedTerms?.failed ?? 0);
        votesMax = Math.max(votesMax, status.mailboxes["receiver lane votes"]?.depth ?? 0);
        add(status.name, status.rssBytes / 2 ** 20);
      }
      for (const [name, pid] of Object.entries(others)) add(name, rssMbOf(pid));
      await sleep(250);
    }
  })();
  return async () => {
    ended = true;
    await watching;
    const memory = [...samples].map(([name, all]) => {
      const second = all.slice(Math.floor(all.length / 2));
      const tookMs = (second.at(-1)?.atMs ?? 0) - (second[0]?.atMs ?? 0);
      return [name, { maxMb: Math.max(...all.map(({ mb }) => mb)), growthMb: slopeOf(second) * tookMs }] as const;
    });
    return { terms: Math.max(...terms) - Math.min(...terms), votesMax, memory: Object.fromEntries(memory) };
  };
}

function rssMbOf(pid: number): number {
  return Number(readFileSync(`/proc/${pid}/statm`, "utf8").split(" ")[1]) / 256;
}
