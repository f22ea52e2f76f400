/**
 * Elections next to liars, after a shutdown, and on slow links, with default timers. As a program, it prints the waits for an answer.
 *
 *   node test/sim/hard-elections.ts [TITLE] [RUNS] [FIRST_SEED]     only the rows whose title contains TITLE, such as "liars, 7"
 */
import { faultyMax } from "../../wire/quorum.ts";
import { seeded } from "../chaos/seeded.ts";
import type { PeerLair } from "./adversary.ts";
import type { ClosedLoopClusterOptions } from "./closed-loop-cluster.ts";
import { type Outage, pass, startOutage, timeoutMs, waitsMs } from "./link-outage.ts";
import { bothWays, describeLinks, drawLinkSet, hubsOf, idsOf, type LinkSet } from "./link-sets.ts";
import { noAbuse, type PingAbuse } from "./ping-abuse.ts";
import { shuffled } from "./random.ts";
import { slowDownLinks } from "./slow-links.ts";
import { drawPlot, type Face, type Plot, startTwoFaced } from "./two-faced.ts";

export type Wait = {
  /** The longest wait of a command. */
  readonly ms: number;
  /** The most terms that began while a command waited. All but the last of them have failed. */
  readonly terms: number;
  readonly about: string;
};

export type Siege = {
  readonly links: LinkSet;
  readonly liars: readonly number[];
  readonly plot: (lair: PeerLair) => Plot;
};

/** Longer than any bound on the wait, so that a halt exceeds it. */
const patienceMs = 120_000;
/** `startOutage` leaves this node as the leader of term 2. */
export const firstLeader = 2;

/** Links break and liars begin at the same moment. Goes on until ten commands in a row were answered quickly. */
export function besiege({ links, liars, plot }: Siege, seed: number, options: ClosedLoopClusterOptions = {}): Wait {
  const outage = startOutage(links.nodes, seed, undefined, options);
  const { cluster } = outage;
  const fromMs = cluster.now();
  outage.setLinks(links);
  cluster.surrender(liars, (lair) => startTwoFaced(lair, plot(lair)));
  const isSteady = (): boolean => Math.max(...waitsMs(outage, 0).slice(-10)) < timeoutMs / 2;
  pass(outage, 3 * timeoutMs);
  while (!isSteady() && cluster.now() < fromMs + patienceMs) pass(outage, 500);
  return waitOf(outage, fromMs, `seed ${seed}, liars ${liars.join(" ")}, links ${describeLinks(links)}`);
}

function waitOf(outage: Outage, fromMs: number, about: string): Wait {
  const terms = outage.commands.filter(({ sentMs }) => sentMs >= fromMs).map((command) => command.terms);
  return { ms: Math.max(...waitsMs(outage, fromMs)), terms: Math.max(...terms), about };
}

/** f liars, and broken links that leave an honest hub. The leader is not one, so it has to be replaced unless the liars help it. */
export function drawSiege(nodes: number, seed: number): Siege {
  const choose = seeded(seed, "siege");
  for (;;) {
    const liars = shuffled(choose, idsOf(nodes)).slice(0, faultyMax(nodes));
    const links = drawLinkSet(choose, nodes, seed % 4 === 0, liars);
    if (!hubsOf(links, liars).includes(firstLeader)) return { links, liars, plot: drawPlot };
  }
}

/** In term 3, the honest nodes that lack one link each have the first ranks. The liars follow, and then the hub, node 1. */
export function hubComesLast(nodes: number, face: Face, abuse: PingAbuse = noAbuse): Siege {
  const faulty = faultyMax(nodes);
  const byRank = idsOf(nodes).map((rank) => (rank + 3) % nodes);
  const pairs = idsOf(faulty).map((pair) => [byRank[2 * pair] ?? 0, byRank[2 * pair + 1] ?? 0] as const);
  const liars = byRank.slice(2 * faulty).filter((node) => node !== 1);
  return { links: bothWays(nodes, pairs), liars, plot: () => ({ faceOf: () => face, abuse }) };
}

/** Helps every candidate to win and none to commit, and orders nothing as a leader. */
export const luringFace: Face = {
  claimsLink: true,
  claimsHub: true,
  givesTimeouts: true,
  votes: true,
  stands: true,
  acknowledges: false,
};

/** Returns a cluster of four idle nodes that have stopped in this order, a second apart. */
export function shutDownFour(stops: readonly number[], seed: number, options: ClosedLoopClusterOptions = {}): Outage {
  const outage = startOutage(4, seed, undefined, options);
  outage.isSending = false;
  pass(outage, 500);
  for (const node of stops) {
    outage.cluster.shutDown(node);
    pass(outage, 1000);
  }
  return outage;
}

/** Breaks the links, and starts these nodes in a random order. The wait is that for the first answer. */
export function startAgain(outage: Outage, returning: readonly number[], links: LinkSet, seed: number): Wait {
  const { cluster, commands } = outage;
  outage.setLinks(links);
  const choose = seeded(seed, "starts");
  for (const node of shuffled(choose, returning)) {
    pass(outage, 300 * choose.next());
    cluster.start(node);
  }
  const fromMs = cluster.now();
  const before = commands.length;
  outage.isSending = true;
  const isOver = (): boolean =>
    Number.isFinite(commands[before]?.answeredMs) || cluster.now() > fromMs + patienceMs / 2;
  cluster.until(isOver, patienceMs);
  const about = `seed ${seed}, ${returning.join(" ")} return, link ${describeLinks(links)}`;
  return { ...waitOf(outage, fromMs, about), ms: cluster.now() - fromMs };
}

/** Four nodes stop in a random order, and any three of them return. */
export function drawShutdown(seed: number): Wait {
  const choose = seeded(seed, "shutdown");
  const [a = 0, b = 0, hub = 0] = shuffled(choose, idsOf(4));
  return startAgain(shutDownFour(shuffled(choose, idsOf(4)), seed), [a, b, hub], bothWays(4, [[a, b]]), seed);
}

type Row = { readonly title: string; readonly runs: number; readonly measure: (seed: number) => Wait };

function liarsRow(nodes: number, runs: number): Row {
  return { title: `two-faced liars, ${nodes} nodes`, runs, measure: (seed) => besiege(drawSiege(nodes, seed), seed) };
}

function worstRow(nodes: number, runs: number): Row {
  const measure = (seed: number): Wait => besiege(hubComesLast(nodes, luringFace), seed);
  return { title: `the hub comes last, ${nodes} nodes`, runs, measure };
}

function slowRow(nodes: number, runs: number): Row {
  const measure = (seed: number): Wait => ({ ms: slowDownLinks(nodes, seed), terms: 0, about: `seed ${seed}` });
  return { title: `slow links, ${nodes} nodes`, runs, measure };
}

if (import.meta.main) {
  const [wanted = "", count, first = "1"] = process.argv.slice(2);
  const shutdown = { title: "three of four return from a shutdown", runs: 72, measure: drawShutdown };
  const withLiars = [
    liarsRow(4, 40),
    liarsRow(7, 20),
    liarsRow(10, 8),
    worstRow(4, 9),
    worstRow(7, 5),
    worstRow(10, 3),
  ];
  const rows = [...withLiars, shutdown, slowRow(4, 9), slowRow(22, 3)];
  for (const { title, runs, measure } of rows.filter((row) => row.title.includes(wanted))) {
    const waits = idsOf(Number(count ?? runs)).map((at) => measure(Number(first) + at));
    waits.sort((a, b) => a.ms - b.ms);
    const at = (part: number): string => ((waits[Math.floor(part * (waits.length - 1))]?.ms ?? 0) / 1000).toFixed(1);
    const terms = Math.max(...waits.map((wait) => wait.terms));
    console.log(
      `${title}: ${waits.length} runs, median ${at(0.5)} s, 90 % ${at(0.9)} s, longest ${at(1)} s (${waits.at(-1)?.about})` +
        (terms > 0 ? `, up to ${terms} terms` : ""),
    );
  }
}
