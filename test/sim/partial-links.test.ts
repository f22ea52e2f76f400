/** docs/internals/consensus.md, Broken links: the cluster answers while it has a hub. Pauses are in longest election timeouts. */
import test from "ava";
import { seeded } from "../chaos/seeded.ts";
import { cases, isLongForm, searchSeed } from "../search-size.ts";
import { breakLinks, drawStop, flawOf, type Liar, pass, repairLinks, startOutage, stopLeader } from "./link-outage.ts";
import { allLinkSets, describeLinks, drawLinkSet, hubsOf, idsOf, starAround } from "./link-sets.ts";

const whichSets = isLongForm ? "every set" : "every ninth set";

test(`four nodes answer and keep up with ${whichSets} of broken links that leaves a hub`, (t) => {
  const sets = allLinkSets(4, false).filter((links) => hubsOf(links).length > 0);
  t.is(sets.length, 53);
  const chosen = sets.filter((_, at) => isLongForm || at % 9 === 0);
  for (const links of chosen) t.is(flawOf(breakLinks(links, searchSeed), 2), undefined, describeLinks(links));
});

test("four nodes replace a leader that is shut down next to broken links", (t) => {
  const sets = allLinkSets(4, false).filter((links) => hubsOf(links).length > 0 && links.broken.length <= 4);
  const runs = (isLongForm ? sets : sets.slice(0, 6)).map((links) => ({ links, pause: stopLeader(links, searchSeed) }));
  const withHub = runs.filter(({ pause }) => !Number.isNaN(pause));
  t.true(withHub.length >= (isLongForm ? 10 : 2));
  for (const { links, pause } of withHub) t.true(pause <= 2, `a pause of ${pause} with ${describeLinks(links)}`);
});

for (const [nodes, isOneWay, longCount, pauseMax] of [
  [4, true, 12, 3],
  [7, false, 4, 3],
  [7, true, 4, 3],
  [10, false, 2, 3],
  [10, true, 2, 3],
] as const) {
  if (!isLongForm && nodes > 7) continue;
  test(`${nodes} nodes answer and keep up with links broken ${isOneWay ? "one way" : "both ways"}`, (t) => {
    const count = isLongForm ? cases(longCount) : 1;
    for (const seed of idsOf(count).map((at) => searchSeed + at)) {
      const links = drawLinkSet(seeded(seed, "links"), nodes, isOneWay);
      t.is(flawOf(breakLinks(links, seed), pauseMax), undefined, `seed ${seed}: ${describeLinks(links)}`);
    }
  });
}

if (isLongForm)
  test("a hub wins in a large cluster although it has a late rank", (t) => {
    // Node 1 has the last rank but one in term 3.
    t.is(flawOf(breakLinks(starAround(1, 22), searchSeed), 3), undefined);
  });

const lies: Readonly<Record<string, Liar["withholds"]>> = {
  "its TOs": ({ $case }) => $case === "timeout",
  "certificates and its votes to commit": ({ $case }) => $case === "syncResponse" || $case === "commitVote",
  "its entries": (body) => body.$case === "appendEntries" && body.value.entries.length > 0,
};

for (const [what, withholds] of Object.entries(lies)) {
  test(`a cluster with an honest hub answers although a liar withholds ${what}`, (t) => {
    const sizes = isLongForm ? [4, 4, 4, 4, 7, 10] : [4, 4];
    for (const [at, nodes] of sizes.entries()) {
      const seed = searchSeed + at;
      const liar = { node: seed % nodes, withholds };
      const links = drawLinkSet(seeded(seed, "links"), nodes, at % 2 === 1, [liar.node]);
      const { pause } = breakLinks(links, seed, liar);
      t.true(pause <= 10, `seed ${seed}, liar ${liar.node}: a pause of ${pause} with ${describeLinks(links)}`);
    }
  });
}

test("a liar that withholds its TO does not lead before the first rank, also between regions", (t) => {
  for (const roundTripMs of [1, 80]) {
    for (const nodes of [4, 7]) {
      // Node 2 leads term 2. In term 3, node 3 has the first rank and the liar the second.
      const liar = { node: 4 % nodes, withholds: lies["its TOs"] };
      const outage = startOutage(nodes, searchSeed, liar, { roundTripMs });
      const { cluster } = outage;
      t.is(cluster.leader(), 2);
      outage.isSending = false;
      pass(outage, 1000);
      // The leader's heartbeats reach only node 5. These two ask for no term, so only the liar has the TOs of a quorum.
      cluster.corrupt(2, ({ direction, other, body }) => {
        const isLost = direction === "out" && body.$case === "appendEntries" && "node" in other && other.node !== 5;
        return isLost ? Number.POSITIVE_INFINITY : 0;
      });
      cluster.until(() => cluster.term() > 2, 60_000);
      pass(outage, 1500);
      t.deepEqual([cluster.term(), cluster.leader()], [3, 3], `${nodes} nodes, round trips of ${roundTripMs} ms`);
    }
  }
});

if (isLongForm)
  test("a cluster that had no hub for five minutes answers soon after the repair", (t) => {
    for (const [nodes, isOneWay] of [
      [4, false],
      [4, true],
      [7, true],
    ] as const) {
      const links = drawStop(nodes, searchSeed, isOneWay);
      const timeouts = repairLinks(links, searchSeed);
      t.true(timeouts <= 3, `${timeouts} timeouts after ${describeLinks(links)}`);
    }
  });
