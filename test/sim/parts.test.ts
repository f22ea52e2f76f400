/** docs/internals/consensus.md, Large batches in parts: seven nodes with links of 10 Mbit/s, flooded by one client. */
import test from "ava";
import { seeded } from "../chaos/seeded.ts";
import { isLongForm } from "../search-size.ts";
import type { PeerLair } from "./adversary.ts";
import { createClosedLoopCluster } from "./closed-loop-cluster.ts";
import { alwaysCut, type Flood, measureLinkFlood, rateFor, startLinkFlood, whole } from "./link-floods.ts";
import { abuseParts, followerLies, type PartAbuse } from "./part-abuse.ts";

const narrow: Flood = { nodes: 7, linkBitsPerSecond: 10e6, open: 1024, ...alwaysCut };
const wholeRate = measureLinkFlood({ ...narrow, ...whole }, 2000, 3000).rate;

function tricksOf(abuse: PartAbuse) {
  return (lair: PeerLair) => {
    const rewrite = abuseParts(lair, abuse);
    return {
      rewrite: (sent) => (sent.body.$case === "part" ? rewrite(sent, sent.body.value) : [sent]),
      overhear: () => undefined,
    };
  };
}

for (const [title, flood, timesMin] of [
  ["parts double the rate", narrow, 2],
  ["parts need no more followers than a quorum does", { ...narrow, down: 2 }, 2],
  ["a needed follower without links to the others gets whole AEs", { ...narrow, down: 2, broken: "one follower" }, 0.8],
  ["a star keeps its rate", { ...narrow, broken: "star" }, 0.8],
] as const) {
  if (!isLongForm && flood !== narrow) continue;
  test(`${title}, and no term fails`, (t) => {
    const { rate, failedTerms } = measureLinkFlood(flood, flood.broken ? 3000 : 1500, flood.broken ? 9000 : 1000);
    t.true(rate > timesMin * wholeRate, `${rate} and ${wholeRate}`);
    t.is(failedTerms, 0);
  });
}

if (isLongForm)
  test("nodes that pause now and then do not make the leader fill its link with whole copies", (t) => {
    const flooded = startLinkFlood({ ...narrow, open: 4096 });
    const { cluster } = flooded;
    const random = seeded(2, "pauses");
    for (const { id } of cluster.nodes) {
      let untilMs = 0;
      const pause = (): void => {
        const pauseMs = random.between(0, 400);
        untilMs = cluster.now() + pauseMs;
        cluster.after(pauseMs + random.between(0, 1800), pause);
      };
      cluster.after(random.between(0, 900), pause);
      cluster.corrupt(id, ({ direction }) => (direction === "in" ? Math.max(0, untilMs - cluster.now()) : 0));
    }
    const term = cluster.term();
    const rate = rateFor(flooded, 15_000);
    t.true(rate > 1.1 * wholeRate, `${rate} and ${wholeRate}`);
    t.is(cluster.term(), term);
  });

test("liars that time their parts for a needed follower with broken links make no term fail", (t) => {
  let isBroken = (_from: number, _to: number): boolean => false;
  const options = { ...alwaysCut, nodes: 7, linkBitsPerSecond: 100e6, isBroken: (from, to) => isBroken(from, to) };
  const cluster = createClosedLoopCluster(1, () => 0.012, options);
  const leader = cluster.leader();
  const [victim, late, silent, ...cutOff] = [1, 2, 3, 4, 5].map((step) => (leader + step) % 7);
  isBroken = (from, to) => to === victim && cutOff.includes(from);
  for (const liar of [late, silent])
    cluster.corrupt(liar, ({ direction, other, body }) => {
      if (direction === "in" || !("node" in other)) return 0;
      const isTimed = body.$case === "part" && liar === late && other.node === victim;
      return isTimed ? 300 : Number.POSITIVE_INFINITY;
    });
  const term = cluster.term();
  let answered = 0;
  for (let sent = 0; sent < 20; sent++)
    cluster.after(300 * sent, () => cluster.send(0, leader, [new Uint8Array(20_000)], false, () => answered++));
  cluster.until(() => answered === 20, 10_000);
  t.is(cluster.term(), term);
});

for (const asFollower of followerLies.filter((lie) => lie !== "none")) {
  if (!isLongForm && asFollower !== "corrupts") continue;
  test(`f followers of which each ${asFollower} parts cost less than whole copies would`, (t) => {
    const flooded = startLinkFlood(narrow);
    const { cluster } = flooded;
    const leader = cluster.leader();
    const term = cluster.term();
    cluster.surrender([(leader + 1) % 7, (leader + 2) % 7], tricksOf({ asFollower, asLeader: "none" }));
    rateFor(flooded, 1000);
    const rate = rateFor(flooded, 700);
    t.true(rate > wholeRate, `${rate} and ${wholeRate}`);
    t.is(cluster.term(), term);
  });
}

for (const asLeader of ["misfits", "one victim"] as const) {
  if (!isLongForm && asLeader !== "misfits") continue;
  test(`a leader that lies with its parts (${asLeader}) convicts nobody else, and does not stop the cluster`, (t) => {
    const flooded = startLinkFlood(narrow);
    const { cluster } = flooded;
    const liar = cluster.leader();
    cluster.surrender([liar], tricksOf({ asFollower: "none", asLeader }));
    rateFor(flooded, 3000);
    // The leader alternates between whole AEs and bad parts, so a single second says little.
    t.true(rateFor(flooded, 3000) > wholeRate / 2);
    for (const { disk } of cluster.nodes)
      t.true(disk.evidence.every(({ accused }) => accused.every((node) => node === liar)));
  });
}
