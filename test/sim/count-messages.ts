/**
 * Counts the messages between the validators of a cluster whose links all work, and measures the gap after a killed leader. To compare
 * two versions, run this file in a checkout of each.
 *
 *   node test/sim/count-messages.ts [SEEDS] [NODES]     NODES is 4, 7 or 32; by default all three
 */
import { seeded } from "../chaos/seeded.ts";
import type { ClosedLoopClusterOptions } from "./closed-loop-cluster.ts";
import { createTraffic, offer } from "./overload.ts";
import { crash, postNow, type SimNode, stallDisk } from "./sim-node.ts";

type Load = {
  readonly options: ClosedLoopClusterOptions;
  readonly keys: number;
  readonly rate: number;
  readonly forMs: number;
  /** Each disk hangs for up to this long, about once a second. */
  readonly stallMs?: number;
};

const loads: Readonly<Record<string, Load>> = {
  healthy: { options: {}, keys: 4, rate: 20, forMs: 5000 },
  flood: { options: { processors: { count: 2, slowness: 4 } }, keys: 200, rate: 10_000, forMs: 1000 },
  "slow disks": { options: {}, keys: 20, rate: 20, forMs: 10_000, stallMs: 400 },
  regions: { options: { roundTripMs: 150, timeoutScale: 3 }, keys: 20, rate: 20, forMs: 10_000 },
};

function count({ options, keys, rate, forMs, stallMs }: Load, nodes: number, seed: number) {
  const traffic = createTraffic(keys, { ...options, nodes, seed });
  const { cluster, waitsMs } = traffic;
  const stallNowAndThen = (node: SimNode, mostMs: number): void => {
    const random = seeded(seed, `stalls of ${node.id}`);
    for (let fromMs = 0; fromMs < forMs; fromMs += 1000) {
      const lengthMs = mostMs * random.next();
      cluster.after(fromMs + (1000 - mostMs) * random.next(), () => cluster.after(lengthMs, stallDisk(node)));
    }
  };
  if (stallMs !== undefined) for (const node of cluster.nodes) stallNowAndThen(node, stallMs);
  const before = cluster.frames().peer;
  offer(traffic, rate, forMs);
  return { messages: cluster.frames().peer - before, answers: waitsMs.length };
}

/** Milliseconds from the end of the leader's process to the answer for a new command, and the messages until a second after that. */
function killLeader(options: ClosedLoopClusterOptions, nodes: number, seed: number): { ms: number; messages: number } {
  const traffic = createTraffic(1, { ...options, nodes, seed });
  const { cluster } = traffic;
  offer(traffic, 20, 500 + 100 * seeded(seed, "kill").next());
  const leader = cluster.nodes[cluster.leader()] as SimNode;
  crash(leader);
  for (const node of cluster.nodes)
    for (const kind of ["disconnected", "refused"] as const)
      postNow(node, { to: "consensus", mail: { kind, node: leader.id } });
  const killedMs = cluster.now();
  const before = cluster.frames().peer;
  cluster.send(0, (leader.id + 2) % nodes, [new TextEncoder().encode("ObserveAccounts")], false);
  cluster.until(() => cluster.open(0) === 0, 60_000);
  const ms = cluster.now() - killedMs;
  offer(traffic, 0, 1000);
  return { ms, messages: cluster.frames().peer - before };
}

function printKills(title: string, options: ClosedLoopClusterOptions, nodes: number): void {
  const kills = seeds.map((seed) => killLeader(options, nodes, seed));
  const gaps = kills.map(({ ms }) => ms.toFixed(1)).join(", ");
  const messages = kills.map((kill) => kill.messages).join(", ");
  console.log(`${title}, gaps after a killed leader: ${gaps} ms, with ${messages} messages`);
}

const seeds = Array.from({ length: Number(process.argv[2] ?? 5) }, (_, at) => at + 1);
const sum = (values: readonly number[]): number => values.reduce((total, value) => total + value, 0);
const isWanted = (nodes: number): boolean => nodes === Number(process.argv[3] ?? nodes);
for (const nodes of [4, 7].filter(isWanted)) {
  for (const [name, load] of Object.entries(loads)) {
    const runs = seeds.map((seed) => count(load, nodes, seed));
    const messages = sum(runs.map((run) => run.messages));
    const answers = sum(runs.map((run) => run.answers));
    console.log(`${nodes} nodes, ${name}: ${messages} messages for ${answers} answers`);
  }
  printKills(`${nodes} nodes`, {}, nodes);
}
if (isWanted(32)) printKills("32 nodes on two processors", { processors: { count: 2, slowness: 1 } }, 32);
