/**
 * Computes from the links between validators whether they can commit. A hub is a validator with links to a quorum that
 * includes itself, and only a hub can lead. Source: docs/internals/consensus.md, Broken links.
 */

export type Links = {
  readonly quorum: number;
  /** For each validator that can vote: itself, and those with which it has connections in both directions. */
  readonly neighbours: ReadonlyMap<number, ReadonlySet<number>>;
};

/** Up to this many validators, every combination of crashes is tried: at most about a thousand. */
const searchedMax = 13;

/**
 * How many validators may crash, whichever they are, before no leader can commit; negative if none can now. In a large
 * cluster with many broken links, the result may be lower than the truth, but its sign is right.
 */
export function crashesTolerated(links: Links): number {
  const voters = [...links.neighbours.keys()];
  const margins = voters.map((leader) => marginOf(links, leader)).sort((a, b) => b - a);
  const [best = -links.quorum] = margins;
  if (best < 0) return best;
  // If more than k leaders each have k votes to spare, one of them outlasts any k crashes.
  let crashes = margins.findLastIndex((margin, place) => margin >= place);
  if (voters.length > searchedMax) return crashes;
  while (crashes < voters.length - links.quorum && outlasts(links, crashes + 1, voters)) crashes++;
  return crashes;
}

/** The votes that this leader would have beyond a quorum. */
function marginOf({ quorum, neighbours }: Links, leader: number): number {
  return (neighbours.get(leader)?.size ?? 0) - quorum;
}

/** True if a leader can commit after any `crashes` of the candidates have crashed. */
function outlasts(links: Links, crashes: number, candidates: readonly number[]): boolean {
  if (crashes === 0) return links.neighbours.keys().some((leader) => marginOf(links, leader) >= 0);
  return candidates.every((id, place) => outlasts(without(links, [id]), crashes - 1, candidates.slice(place + 1)));
}

export function without(links: Links, ids: readonly number[]): Links {
  const stays = (id: number): boolean => !ids.includes(id);
  const rest = [...links.neighbours].filter(([id]) => stays(id));
  return { ...links, neighbours: new Map(rest.map(([id, linked]) => [id, new Set([...linked].filter(stays))])) };
}

/** The validators that have no link to a hub. If there is no hub, those outside the largest connected group. */
export function cutOffAmong({ quorum, neighbours }: Links): number[] {
  const ofHubs = [...neighbours.values()].filter((linked) => linked.size >= quorum);
  const inside = ofHubs.length > 0 ? new Set(ofHubs.flatMap((linked) => [...linked])) : largestGroup(neighbours);
  return [...neighbours.keys()].filter((id) => !inside.has(id));
}

function largestGroup(neighbours: Links["neighbours"]): ReadonlySet<number> {
  const ungrouped = new Set(neighbours.keys());
  let largest = new Set<number>();
  for (const first of ungrouped) {
    const group = new Set([first]);
    for (const member of group) {
      ungrouped.delete(member);
      for (const next of neighbours.get(member) ?? []) group.add(next);
    }
    if (group.size > largest.size) largest = group;
  }
  return largest;
}

/** The pairs without a link, each with its lower id first. */
export function brokenAmong({ neighbours }: Links): [number, number][] {
  const ids = [...neighbours.keys()].sort((a, b) => a - b);
  return ids.flatMap((id) =>
    ids.filter((other) => other > id && !neighbours.get(id)?.has(other)).map((other): [number, number] => [id, other]),
  );
}
