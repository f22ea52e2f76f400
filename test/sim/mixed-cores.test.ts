/**
 * Nodes with and without pings in one simulated cluster. The older ones run the consensus actor and the core of release 0.12, from the git
 * history. All other actors are today's.
 */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import type { ExecutionContext } from "ava";
import { cases, searchSeed } from "../search-size.ts";
import { testWith, unpackReleased } from "../upgrades/released.ts";
import { firstLeader, shutDownFour, startAgain } from "./hard-elections.ts";
import { pass, startOutage, timeoutMs, waitsMs } from "./link-outage.ts";
import { allLinkSets, describeLinks, hubsOf, idsOf } from "./link-sets.ts";
import { calm } from "./options.ts";
import { shutDown } from "./process-ends.ts";
import type { ConsensusActor, SimNode } from "./sim-node.ts";
import { simulate } from "./simulation.ts";
import { type Stage, start } from "./stage.ts";
import { broken, type Invariant } from "./world.ts";

const commit = "7e60e4af";
let loaded: Promise<ConsensusActor> | undefined;

/** A real node of 0.12 closes the connection that brings a ping. This one throws. */
async function loadOlder(): Promise<ConsensusActor> {
  const folder = mkdtempSync(join(tmpdir(), "juno-cores-"));
  try {
    unpackReleased(commit, join(folder, "release"));
    const older: ConsensusActor = await import(pathToFileURL(join(folder, "release/actors/consensus.ts")).href);
    return {
      start: older.start,
      receive: (state, mail) =>
        mail.kind === "ping" ? broken("NoPingToOlder", "one arrives") : older.receive(state, mail),
    };
  } finally {
    rmSync(folder, { recursive: true });
  }
}

function testMixed(title: string, run: (t: ExecutionContext, older: ConsensusActor) => void): void {
  testWith(commit, title, async (t) => {
    loaded ??= loadOlder();
    run(t, await loaded);
  });
}

/** Counts the pings of all runs, and throws at one for an older node. */
function watchPings(): Invariant & { count: number } {
  const watch: Invariant & { count: number } = {
    name: "NoPingToOlder",
    count: 0,
    onSign: ({ nodes }, node, { $case, value }) => {
      if ($case !== "ping") return;
      watch.count++;
      if (nodes[value.to]?.olderConsensus !== undefined) broken(watch.name, `node ${node.id} pings node ${value.to}`);
    },
  };
  return watch;
}

function restartAs(stage: Stage, node: SimNode, olderConsensus: ConsensusActor | undefined): void {
  shutDown(stage.schedule, node, stage.nodes);
  stage.schedule.after(200, () => {
    node.olderConsensus = olderConsensus;
    start(stage, node);
  });
}

testMixed("nodes upgrade one at a time under load, and one goes back with its disk", (t, older) => {
  const apartMs = 700;
  const pings = watchPings();
  for (const nodes of [4, 7]) {
    const faultMs = (nodes + 3) * apartMs;
    const answered: number[] = [];
    const plan = (stage: Stage): void => {
      const { schedule, clients } = stage;
      for (const node of stage.nodes) {
        node.olderConsensus = older;
        schedule.after((node.id + 1) * apartMs, () => restartAs(stage, node, undefined));
      }
      schedule.after((nodes + 1) * apartMs, () => {
        const leader = stage.nodes.find(({ actors }) => actors?.consensus.core.role.kind === "leader") as SimNode;
        t.not(leader.disk.durable().termProof, undefined);
        restartAs(stage, leader, older);
      });
      for (const step of idsOf(nodes + 3))
        schedule.after((step + 1) * apartMs - 1, () => {
          answered.push(clients.operations.filter(({ answeredAt }) => answeredAt !== undefined).length);
        });
    };
    const options = { ...calm, nodes, faultMs, steadyEveryMs: 60, totalRestart: true };
    t.is(simulate({ seed: searchSeed, options, plan, watch: [pings] }).failure, undefined);
    t.true(
      answered.every((count, step) => count > (answered[step - 1] ?? 0)),
      `answers after each restart: ${answered}`,
    );
  }
  t.true(pings.count > 0);
});

testMixed("every invariant holds in random schedules in which each second node is older", (t, older) => {
  const pings = watchPings();
  for (const seed of idsOf(cases(6)).map((at) => searchSeed + at)) {
    const plan = ({ nodes }: Stage): void => {
      for (const node of nodes) if ((node.id + seed) % 2 === 0) node.olderConsensus = older;
    };
    const options = { nodes: seed % 3 === 0 ? 5 : 4 };
    t.is(simulate({ seed, options, plan, watch: [pings] }).failure, undefined, `seed ${seed}`);
  }
  t.true(pings.count > 0);
});

testMixed("a mixed cluster of four answers next to two broken links", (t, older) => {
  const sets = allLinkSets(4, false).filter((links) => links.broken.length === 4 && hubsOf(links).length > 0);
  const withoutLeader = sets.filter((links) => !hubsOf(links).includes(firstLeader));
  t.is(withoutLeader.length, 3);
  for (const links of withoutLeader) {
    // Each bit says whether one node is older.
    for (const versions of idsOf(14).map((at) => at + 1)) {
      const olderConsensus = (node: number) => ((versions >> node) & 1 ? older : undefined);
      const outage = startOutage(4, searchSeed, undefined, { olderConsensus });
      const brokenMs = outage.cluster.now();
      outage.setLinks(links);
      const isAnswered = (): boolean =>
        outage.commands.some(({ sentMs, answeredMs }) => sentMs > brokenMs && Number.isFinite(answeredMs));
      while (!isAnswered() && outage.cluster.now() < brokenMs + 11 * timeoutMs) pass(outage, 250);
      const pause = Math.max(...waitsMs(outage, brokenMs)) / timeoutMs;
      t.true(pause <= 10, `versions ${versions}: a pause of ${pause} with ${describeLinks(links)}`);
    }
  }
});

testMixed("nodes whose disks have no proof of their term help a peer that is behind", (t, older) => {
  const outage = shutDownFour([firstLeader, 0, 1, 3], searchSeed, { olderConsensus: () => older });
  const { nodes } = outage.cluster;
  const stored = nodes.map(({ disk }) => disk.durable());
  t.deepEqual(
    stored.map(({ term }) => term),
    [3, 3, 2, 3],
  );
  t.true(stored.every(({ termProof }) => termProof === undefined));
  for (const node of nodes) node.olderConsensus = undefined;
  const { ms } = startAgain(outage, [firstLeader, 0, 1], { nodes: 4, broken: [] }, searchSeed);
  t.true(ms <= 10_000, `${ms} ms`);
});
