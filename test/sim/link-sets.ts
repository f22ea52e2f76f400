/** Sets of broken links between validators, and the hubs that they leave. */
import { quorumOf } from "../../wire/quorum.ts";
import type { Link } from "./network.ts";
import type { Random } from "./random.ts";

/** Each link is one direction. */
export type LinkSet = { readonly nodes: number; readonly broken: readonly Link[] };

export function isBroken({ broken }: LinkSet, from: number, to: number): boolean {
  return broken.some((link) => link.from === from && link.to === to);
}

export function isLinked(set: LinkSet, a: number, b: number): boolean {
  return !isBroken(set, a, b) && !isBroken(set, b, a);
}

export function idsOf(nodes: number): number[] {
  return Array.from({ length: nodes }, (_, id) => id);
}

/** The honest validators that have links in both directions to a quorum of honest ones. */
export function hubsOf(set: LinkSet, liars: readonly number[] = []): number[] {
  const honest = idsOf(set.nodes).filter((id) => !liars.includes(id));
  return honest.filter((hub) => honest.filter((id) => isLinked(set, hub, id)).length >= quorumOf(set.nodes));
}

/** The honest validators that have a path to one of `from`, over honest ones and links that work in both directions. */
export function reachedFrom(set: LinkSet, from: readonly number[], liars: readonly number[] = []): number[] {
  const reached = new Set(from);
  for (const node of reached)
    for (const id of idsOf(set.nodes)) if (!liars.includes(id) && isLinked(set, node, id)) reached.add(id);
  return [...reached];
}

/** Both directions between the nodes of each pair. */
export function bothWays(nodes: number, pairs: readonly (readonly [number, number])[]): LinkSet {
  const broken = pairs.flatMap(([a, b]) => [
    { from: a, to: b },
    { from: b, to: a },
  ]);
  return { nodes, broken };
}

function pairsOf(nodes: number): [number, number][] {
  return idsOf(nodes).flatMap((b) => idsOf(b).map((a): [number, number] => [a, b]));
}

/** All sets with at least one broken link. With `isOneWay`, each direction breaks by itself. */
export function allLinkSets(nodes: number, isOneWay: boolean): LinkSet[] {
  const pairs = pairsOf(nodes);
  const subsets = <T>(items: readonly T[]): T[][] =>
    idsOf(2 ** items.length - 1).map((bits) => items.filter((_, at) => ((bits + 1) >> at) & 1));
  if (isOneWay) return subsets(bothWays(nodes, pairs).broken).map((broken) => ({ nodes, broken }));
  return subsets(pairs).map((some) => bothWays(nodes, some));
}

/** Breaks links at random, except those between one honest validator and a quorum of honest ones. */
export function drawLinkSet(choose: Random, nodes: number, isOneWay: boolean, liars: readonly number[] = []): LinkSet {
  const places = idsOf(nodes).map(() => choose.next());
  const honest = idsOf(nodes).filter((id) => !liars.includes(id));
  const quorum = honest.sort((a, b) => (places[a] ?? 0) - (places[b] ?? 0)).slice(0, quorumOf(nodes));
  const isKept = ([a, b]: [number, number]): boolean =>
    quorum.includes(a) && quorum.includes(b) && (a === quorum[0] || b === quorum[0]);
  const breakable = pairsOf(nodes).filter((pair) => !isKept(pair));
  const part = 0.15 + 0.7 * choose.next();
  const breaks = (): boolean => choose.chance(part);
  if (isOneWay) return { nodes, broken: bothWays(nodes, breakable).broken.filter(breaks) };
  return bothWays(nodes, breakable.filter(breaks));
}

/** As in "0-2 1>3": the first link is broken in both directions, the second from node 1 to node 3. */
export function describeLinks(set: LinkSet): string {
  const shown = set.broken.filter(({ from, to }) => from < to || !isBroken(set, to, from));
  return shown.map(({ from, to }) => `${from}${isBroken(set, to, from) ? "-" : ">"}${to}`).join(" ");
}

/** Only the links of `hub` work. */
export function starAround(hub: number, nodes: number): LinkSet {
  const others = idsOf(nodes).filter((id) => id !== hub);
  return { nodes, broken: others.flatMap((from) => others.filter((to) => to !== from).map((to) => ({ from, to }))) };
}
