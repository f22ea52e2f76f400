/** docs/internals/elections.md: with default timers, an honest hub leads in its turn at the latest, whatever f liars do. */
import test, { type ExecutionContext } from "ava";
import { cases, isLongForm, searchSeed } from "../search-size.ts";
import {
  besiege,
  drawShutdown,
  drawSiege,
  firstLeader,
  hubComesLast,
  luringFace,
  type Siege,
  shutDownFour,
  startAgain,
} from "./hard-elections.ts";
import { pass, startOutage, waitsMs } from "./link-outage.ts";
import { bothWays, idsOf } from "./link-sets.ts";
import { noAbuse } from "./ping-abuse.ts";
import { type SimNode, stallDisk } from "./sim-node.ts";
import { deliverInBursts } from "./slow-links.ts";
import { type Face, silentFace } from "./two-faced.ts";

/** By the number of nodes. */
const waitMsMax: Readonly<Record<number, number>> = { 4: 20_000, 7: 40_000, 10: 75_000 };

/** At most n-1 terms fail, so the answer comes in the n-th. */
function assertAnswers(t: ExecutionContext, siege: Siege, seed: number): number {
  const { nodes } = siege.links;
  const { ms, terms, about } = besiege(siege, seed);
  t.true(ms <= (waitMsMax[nodes] ?? 0) && terms <= nodes, `${about}: ${terms} terms in ${ms.toFixed(0)} ms`);
  return terms;
}

/** The places of a liar, the hub, and the two ends of a broken link among four nodes. The hub does not lead at first. */
const places = idsOf(4 ** 4)
  .map((digits) => ({ liar: digits & 3, hub: (digits >> 2) & 3, near: (digits >> 4) & 3, far: digits >> 6 }))
  .filter((place) => new Set(Object.values(place)).size === 4 && place.hub !== firstLeader);

for (const votes of [false, true]) {
  test(`a liar gives its TOs${votes ? " and votes" : ""} only to a node that is no hub, and four nodes still answer`, (t) => {
    t.is(places.length, 18);
    for (const { liar, near, far } of places.filter((_, at) => at % (isLongForm ? 2 : 6) === Number(votes))) {
      const faceOf = (_: number, peer: number): Face => {
        const isFavoured = peer === near;
        return { ...silentFace, claimsLink: true, givesTimeouts: isFavoured, votes: votes && isFavoured };
      };
      const plot = () => ({ faceOf, abuse: noAbuse });
      t.true(assertAnswers(t, { links: bothWays(4, [[near, far]]), liars: [liar], plot }, searchSeed) > 0);
    }
  });
}

const onlyAnswers: Face = { ...silentFace, claimsLink: true, givesTimeouts: true };

for (const nodes of isLongForm ? [4, 7, 10] : [4, 7]) {
  test(`${nodes} nodes answer although liars make every node before the hub believe that it can win`, (t) => {
    t.true(assertAnswers(t, hubComesLast(nodes, onlyAnswers), searchSeed) > 1);
  });
}

if (isLongForm)
  test("seven nodes answer although liars also elect nodes that cannot commit, and lead without ordering anything", (t) => {
    t.true(assertAnswers(t, hubComesLast(7, luringFace), searchSeed) > 4);
  });

if (isLongForm)
  test("seven nodes answer next to two broken links while two disks hang", (t) => {
    const { links, liars } = hubComesLast(7, silentFace);
    const outage = startOutage(7, searchSeed);
    outage.setLinks(links);
    for (const node of liars) stallDisk(outage.cluster.nodes[node] as SimNode);
    pass(outage, 41_000);
    const longestMs = Math.max(...waitsMs(outage, 0));
    t.true(longestMs <= 40_000, `${longestMs} ms`);
  });

for (const [what, abuse] of [
  ["forge pings", { forges: true }],
  ["flood peers with pings", { floods: true }],
  ["replay any pings", { replays: "any" }],
  ["replay the pings that deny a link", { replays: "denials" }],
] as const) {
  test(`the hub leads in its turn although liars ${what}`, (t) => {
    for (const nodes of isLongForm ? [4, 7] : [4])
      assertAnswers(t, hubComesLast(nodes, onlyAnswers, { ...noAbuse, ...abuse }), searchSeed);
  });
}

test("clusters answer next to random two-faced liars and broken links", (t) => {
  for (const [nodes, count] of [
    [4, isLongForm ? 6 : 2],
    [7, isLongForm ? 2 : 0],
  ] as const)
    for (const seed of idsOf(cases(count)).map((at) => searchSeed + at)) assertAnswers(t, drawSiege(nodes, seed), seed);
});

test("three of four nodes return from a shutdown next to a broken link, and bring the first leader into their term", (t) => {
  for (const returning of [
    [firstLeader, 0, 1],
    [firstLeader, 1, 3],
    [firstLeader, 3, 0],
  ] as const) {
    const outage = shutDownFour([firstLeader, 0, 1, 3], searchSeed);
    const terms = outage.cluster.nodes.map(({ disk }) => disk.durable().term);
    t.deepEqual(terms, [3, 3, 2, 3]);
    const { ms, about } = startAgain(outage, returning, bothWays(4, [[firstLeader, returning[1]]]), searchSeed);
    t.true(ms <= 10_000, `${about}: ${ms} ms`);
  }
});

test("any three of four nodes return from a shutdown in any order, next to a broken link", (t) => {
  for (const seed of idsOf(cases(isLongForm ? 8 : 3)).map((at) => searchSeed + at)) {
    const { ms, about } = drawShutdown(seed);
    t.true(ms <= 10_000, `${about}: ${ms} ms`);
  }
});

test("distant nodes send no TOs and no pings once their leader has restarted and they are idle", (t) => {
  const outage = startOutage(4, searchSeed, undefined, { roundTripMs: 160, timeoutScale: 5 });
  const { cluster } = outage;
  outage.isSending = false;
  pass(outage, 3000);
  const leader = cluster.leader();
  cluster.shutDown(leader);
  pass(outage, 2);
  cluster.start(leader);
  // Its peers take a while to connect again, so their TOs come late.
  const connectedMs = cluster.now() + 300;
  cluster.corrupt(leader, ({ direction }) => (direction === "in" ? Math.max(0, connectedMs - cluster.now()) : 0));
  pass(outage, 20_000);
  const kinds = new Set<string>();
  for (const { id } of cluster.nodes)
    cluster.corrupt(id, ({ body }) => {
      kinds.add(body.$case);
      return 0;
    });
  pass(outage, 6000);
  t.deepEqual([kinds.has("appendEntries"), kinds.has("timeout"), kinds.has("ping")], [true, false, false]);
});

test("links that deliver only every six seconds get a leader", (t) => {
  for (const seed of idsOf(cases(isLongForm ? 5 : 1)).map((at) => searchSeed + at)) {
    const ms = deliverInBursts(4, seed, 6000);
    t.true(ms <= 300_000, `seed ${seed}: ${ms} ms`);
  }
});
