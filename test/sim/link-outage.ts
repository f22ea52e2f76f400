/**
 * Breaks links of a cluster with default settings, without closing them, while a client sends a command every 500 ms. As a program, it
 * prints the waits for many sets of links.
 *
 *   node test/sim/link-outage.ts [SEEDS] [TITLE]     only the rows whose title contains TITLE, such as "shut down"
 */
import type { Body } from "../../wire/types.ts";
import { seeded } from "../chaos/seeded.ts";
import {
  type ClosedLoopCluster,
  type ClosedLoopClusterOptions,
  createClosedLoopCluster,
  type Hold,
} from "./closed-loop-cluster.ts";
import {
  allLinkSets,
  describeLinks,
  drawLinkSet,
  hubsOf,
  idsOf,
  isBroken,
  isLinked,
  type LinkSet,
  reachedFrom,
} from "./link-sets.ts";

import { beginStop, crash, type SimNode } from "./sim-node.ts";

/** The longest election timeout. */
export const timeoutMs = 2000;
const everyMs = 500;
const transfer = new TextEncoder().encode("transfer(Acct1->Acct2, 1%1)");

/** A liar runs the honest actors, but does not send the messages for which `withholds` is true. */
export type Liar = { readonly node: number; readonly withholds: (body: Body) => boolean };

export type Outage = {
  readonly cluster: ClosedLoopCluster;
  /** When each command was sent and answered, and how many terms began between the two. */
  readonly commands: { readonly sentMs: number; answeredMs: number; terms: number }[];
  readonly setLinks: (links: LinkSet) => void;
  isSending: boolean;
};

/** Returns a cluster whose links work, at a random moment after its first answers. */
export function startOutage(nodes: number, seed: number, liar?: Liar, options: ClosedLoopClusterOptions = {}): Outage {
  let links: LinkSet = { nodes, broken: [] };
  const outage: Outage = {
    cluster: createClosedLoopCluster(1, () => 0.012, {
      nodes,
      seed,
      ...options,
      isBroken: (from, to) => isBroken(links, from, to),
    }),
    commands: [],
    setLinks: (next) => {
      links = next;
    },
    isSending: true,
  };
  const { cluster } = outage;
  if (liar !== undefined) cluster.corrupt(liar.node, holdOf(liar));
  const send = (): void => {
    cluster.after(everyMs, send);
    if (!outage.isSending) return;
    const command = { sentMs: cluster.now(), answeredMs: Number.POSITIVE_INFINITY, terms: 0 };
    const term = cluster.term();
    outage.commands.push(command);
    cluster.send(0, undefined, [transfer], false, () => {
      command.answeredMs = cluster.now();
      command.terms = cluster.term() - term;
    });
  };
  send();
  // A real cluster has its first leader in term 2.
  pass(outage, everyMs);
  beginStop(cluster.nodes[cluster.leader()] as SimNode);
  pass(outage, 1000 + everyMs * seeded(seed, "break").next());
  return outage;
}

function holdOf({ withholds }: Liar): Hold {
  return ({ direction, body }) => (direction === "out" && withholds(body) ? Number.POSITIVE_INFINITY : 0);
}

export function pass({ cluster }: Outage, ms: number): void {
  const endMs = cluster.now() + ms;
  cluster.until(() => cluster.now() >= endMs, 2 * ms + 100);
}

/** The waits of the commands that were sent from `fromMs` on; an open one has waited until now. */
export function waitsMs({ cluster, commands }: Outage, fromMs: number): number[] {
  const sent = commands.filter(({ sentMs }) => sentMs >= fromMs);
  return sent.map(({ sentMs, answeredMs }) => Math.min(answeredMs, cluster.now()) - sentMs);
}

export type AfterBreak = {
  /** The longest wait of a command, in longest election timeouts. */
  readonly pause: number;
  /** The median wait of the last ten commands. */
  readonly settledMs: number;
  /** The time from then until all honest validators with a path to a hub have applied them. */
  readonly lagMs: number;
};

/** Breaks the links, and goes on until twenty commands in a row had their answer within a timeout, or for a minute. */
export function breakLinks(links: LinkSet, seed: number, liar?: Liar): AfterBreak {
  const outage = startOutage(links.nodes, seed, liar);
  const { cluster } = outage;
  const endMs = cluster.now() + 60_000;
  outage.setLinks(links);
  const isSteady = (): boolean => Math.max(...waitsMs(outage, 0).slice(-20)) < timeoutMs / 2;
  pass(outage, 20 * everyMs);
  while (!isSteady() && cluster.now() < endMs) pass(outage, everyMs);
  const last = waitsMs(outage, 0).slice(-10);
  const liars = liar === undefined ? [] : [liar.node];
  const reached = reachedFrom(links, hubsOf(links, liars), liars);
  const indexes = (): number[] => reached.map((id) => cluster.nodes[id]?.actors?.applier.appliedIndex ?? 0);
  const pause = Math.max(...waitsMs(outage, 0)) / timeoutMs;
  const index = Math.max(...indexes());
  const appliedMs = cluster.now();
  while (Math.min(...indexes()) < index && cluster.now() < appliedMs + 30_000) pass(outage, 100);
  return { pause, settledMs: last.sort((a, b) => a - b)[5] ?? Number.NaN, lagMs: cluster.now() - appliedMs };
}

/** Why the cluster has not coped; undefined if it has. */
export function flawOf({ pause, settledMs, lagMs }: AfterBreak, pauseMax: number): string | undefined {
  if (pause > pauseMax) return `a pause of ${pause.toFixed(1)} timeouts`;
  if (settledMs > 50) return `commands go on waiting for ${settledMs.toFixed(0)} ms`;
  return lagMs > 2 * timeoutMs ? `a validator is ${lagMs.toFixed(0)} ms behind` : undefined;
}

/**
 * Breaks the links, and later stops the leader in an orderly way. Returns the longest wait from then on, in longest election timeouts,
 * or NaN if the other validators have no hub.
 */
export function stopLeader(links: LinkSet, seed: number): number {
  const outage = startOutage(links.nodes, seed);
  const { cluster } = outage;
  outage.setLinks(links);
  pass(outage, 4 * timeoutMs);
  const leader = cluster.leader();
  if (hubsOf(links, [leader]).length === 0) return Number.NaN;
  const stoppedMs = cluster.now();
  beginStop(cluster.nodes[leader] as SimNode);
  // The last message leaves before the process ends.
  pass(outage, 2);
  crash(cluster.nodes[leader] as SimNode);
  // Longer than any bound on the pause, so that a halt exceeds it.
  pass(outage, 12 * timeoutMs);
  return Math.max(...waitsMs(outage, stoppedMs)) / timeoutMs;
}

/** Links without a hub stop the cluster for five minutes. Returns the time from their repair to the first answer, in longest timeouts. */
export function repairLinks(links: LinkSet, seed: number): number {
  const outage = startOutage(links.nodes, seed);
  const { cluster, commands } = outage;
  outage.setLinks(links);
  pass(outage, 10_000);
  // More waiting commands would only make the run slower.
  outage.isSending = false;
  pass(outage, 290_000 + 60_000 * seeded(seed, "repair").next());
  outage.setLinks({ ...links, broken: [] });
  outage.isSending = true;
  const repairedMs = cluster.now();
  cluster.until(
    () => commands.some(({ answeredMs }) => answeredMs >= repairedMs && answeredMs <= cluster.now()),
    600_000,
  );
  return (cluster.now() - repairedMs) / timeoutMs;
}

/** A set without a hub. One-way links let validators hear a quorum, so terms may go on failing. */
export function drawStop(nodes: number, seed: number, isOneWay: boolean): LinkSet {
  const choose = seeded(seed, "stop");
  const broken = [...drawLinkSet(choose, nodes, isOneWay).broken];
  const set = { nodes, broken };
  for (let [hub] = hubsOf(set); hub !== undefined; [hub] = hubsOf(set)) {
    const other = choose.pick(idsOf(nodes).filter((id) => id !== hub && isLinked(set, id, hub)));
    broken.push({ from: hub, to: other });
    if (!isOneWay) broken.push({ from: other, to: hub });
  }
  return set;
}

type Measured = { readonly name: string; readonly timeouts: number };

function printRow(title: string, measure: () => readonly Measured[]): void {
  if (!title.includes(process.argv[3] ?? "")) return;
  const runs = measure().filter(({ timeouts }) => !Number.isNaN(timeouts));
  const sorted = runs.toSorted((a, b) => a.timeouts - b.timeouts);
  const at = (part: number): string => sorted[Math.floor(part * (sorted.length - 1))]?.timeouts.toFixed(2) ?? "";
  console.log(
    `${title}: ${runs.length} runs, median ${at(0.5)}, 90 % ${at(0.9)}, longest ${at(1)} (${sorted.at(-1)?.name})`,
  );
}

if (import.meta.main) {
  const seeds = idsOf(Number(process.argv[2] ?? 100)).map((at) => at + 1);
  const run = (links: LinkSet, seed: number, measure: typeof repairLinks) => ({
    name: `seed ${seed}, links ${describeLinks(links)}`,
    timeouts: measure(links, seed),
  });
  const pauseOf = (links: LinkSet, seed: number): number => breakLinks(links, seed).pause;
  const withHub = allLinkSets(4, false).filter((links) => hubsOf(links).length > 0);
  const everySet = (measure: typeof repairLinks): Measured[] =>
    withHub.flatMap((links) => seeds.slice(0, seeds.length / 10).map((seed) => run(links, seed, measure)));
  console.log("In longest election timeouts:");
  printRow("pause, 4 nodes, every set", () => everySet(pauseOf));
  printRow("pause, 4 nodes, the leader is shut down", () => everySet(stopLeader));
  for (const [nodes, isOneWay] of [
    [4, true],
    [7, false],
    [7, true],
  ] as const) {
    printRow(`pause, ${nodes} nodes${isOneWay ? ", one-way" : ""}`, () =>
      seeds.map((seed) => run(drawLinkSet(seeded(seed, "links"), nodes, isOneWay), seed, pauseOf)),
    );
  }
  for (const [nodes, isOneWay] of [
    [4, false],
    [4, true],
    [7, false],
    [7, true],
  ] as const) {
    printRow(`repair, ${nodes} nodes${isOneWay ? ", one-way" : ""}`, () =>
      seeds.slice(0, seeds.length / 4).map((seed) => run(drawStop(nodes, seed, isOneWay), seed, repairLinks)),
    );
  }
}
