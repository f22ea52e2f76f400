/** Simulated schedules of fixed seeds. `npm run sim` runs more. */
import test from "ava";
import { cases, isLongForm } from "../search-size.ts";
import { calm, orderly } from "./options.ts";
import { runSchedules, sum } from "./run-schedules.ts";
import { checked, findBySeed } from "./seed-search.ts";
import { simulate } from "./simulation.ts";
import { twoFaced } from "./two-faced.ts";
import type { Invariant } from "./world.ts";

const count = cases(isLongForm ? 25 : 4);

test(`${count} schedules keep every invariant and heal`, async (t) => {
  // Seed 100 runs on real signatures.
  const reports = [...(await runSchedules(100, 1)), ...(await runSchedules(isLongForm ? 140 : 145, count - 1))];
  // The faults really happened: a simulator without them would keep every invariant too.
  t.true(sum(reports, (report) => report.faults.crashes) > 2.4 * count);
  t.true(sum(reports, (report) => report.network.lost ?? 0) > 16 * count);
  t.true(reports.some((report) => report.terms > 4));
  t.true(sum(reports, (report) => report.commands) > 36 * count);
  t.true(sum(reports, (report) => report.clients.restarts) > 0.8 * count);
});

test("clusters answer next to two-faced liars and broken links, also after a shutdown in any order", (t) => {
  const seen = { stopping: 0, ping: 0 };
  const watch: Invariant = {
    name: "Seen",
    onStep: (_, __, ___, { kind }) => {
      if (kind === "stopping" || kind === "ping") seen[kind]++;
    },
  };
  const runs = cases(isLongForm ? 6 : 2);
  for (let seed = 1; seed <= runs; seed++) {
    const brokenLinks = seed % 2 === 0 ? "oneWay" : "bothWays";
    const options = { ...calm, nodes: seed % 3 === 0 ? 7 : 4, faultMs: 1_000, brokenLinks, shutdowns: true } as const;
    t.is(simulate({ seed, options, adversary: twoFaced, watch: [watch] }).failure, undefined, `seed ${seed}`);
  }
  t.true(seen.stopping >= 3 * runs && seen.ping > 0, JSON.stringify(seen));
});

test("every invariant holds when results expire before their lost answers are repeated", (t) => {
  const load = { nodes: 4, clients: 1, commands: 60, processes: 2, faultMs: 3_000 };
  const options = { ...calm, ...load, expiryEntries: 8, checkpointEvery: 12, clientLoss: 0.5 };
  findBySeed(t, "a client gets the answer tooOld", { saved: 1, seedMax: 50 }, (seed) => {
    const report = checked(simulate({ seed, options }));
    return report.clients.tooOld > 0 ? report : undefined;
  });
});

test("commands that are signed on threads keep their order, and take effect once with shared keys and restarts", (t) => {
  const load = { nodes: 4, clients: 1, commands: 15, batches: 4, faultMs: 1_500, signMsMax: 300, clientLoss: 0.1 };
  for (const [seed, more] of [
    [1, orderly],
    [2, orderly],
    [3, { processes: 3 }],
    [4, { processes: 2, clientRestartEveryMs: 300 }],
  ] as const)
    t.is(simulate({ seed, options: { ...calm, ...load, ...more } }).failure, undefined, `seed ${seed}`);
});

test("entries that an applier has no room for reach it from the disk, in order", (t) => {
  let reads = 0;
  const watch = [
    {
      name: "reads",
      onStep: (_, __, ___, mail) => {
        reads += Number(mail.kind === "applyStored");
      },
    } satisfies Invariant,
  ];
  for (const seed of isLongForm ? [1, 2, 3, 5, 8] : [3, 5])
    t.is(simulate({ seed, options: { applierBytesMax: 16, burst: 60 }, watch }).failure, undefined);
  t.true(reads > 50, `${reads}`);
});

if (isLongForm)
  test("a validator in an earlier configuration catches up, although the next certificate is many messages away", (t) => {
    const faults = { loss: 0.3, clientLoss: 0.3, cutEveryMs: 300, cuts: ["halves", "leader", "oneWay"] } as const;
    const sizes = { faultMs: 6_000, commands: 40, clients: 3, changeEveryMs: 300, fairnessTicks: 30, coreOnly: true };
    t.is(simulate({ seed: 85, options: { ...calm, ...faults, ...sizes }, healMsMax: 30_000 }).failure, undefined);
  });

test("a client learns of a change from the only validator left, which crashed when it was first asked", (t) => {
  const options = { nodes: 4, changeEveryMs: 150, formerCutEveryMs: 500, crashEveryMs: 60, downMs: 200 };
  t.is(simulate({ seed: 101, options, healMsMax: 30_000 }).failure, undefined);
});

test("a node may let go of its lock's entries once a later term has committed others", (t) => {
  t.is(simulate({ seed: 9_501_630 }).failure, undefined);
});

test("over links that deliver in bursts, a follower with a long displaced suffix gets the leader's entries", (t) => {
  t.is(simulate({ seed: 15_301_775 }).failure, undefined);
});

if (isLongForm)
  test("a client's commands keep their order if its connection ends while the node is paused", (t) => {
    t.is(simulate({ seed: 15_301_318 }).failure, undefined);
  });

if (isLongForm)
  test("a follower that is far behind, and reaches only the hub, catches up before n terms have failed", (t) => {
    t.is(simulate({ seed: 13_902_477 }).failure, undefined);
  });
