/** Ratios of clusters under the demo's transfers. */

import { spreadOf } from "../../../data/series.ts";
import { measureFlood, measureLoad, measureOneByOne, type Target } from "../../../load/measure-flood.ts";
import { demoOf } from "../../../load/workloads.ts";
import { startLoadedCluster } from "../../../testbed/bench-cluster.ts";
import { electionsIn, peakMemoryMiB, watchNodes } from "../../../testbed/watch-nodes.ts";
import { inTurn, over, type RatioGroup } from "./group.ts";
import { batchChecks, checkTimer } from "./signatures.ts";

const nodes = 4;
const longFlood = 200_000;
const manyKeys = 500;

export const batchingRatios: RatioGroup = {
  names: [
    "batched / one at a time",
    "leader batching / client batching",
    "CPU per command and node / crypto floor",
    "CPU per command and node / check by sodium",
  ],
  measure: async (session, sizes) => {
    const { runs, commands: count, alone, ms } = sizes;
    const timers = {
      floor: await checkTimer(session.engine, { count: batchChecks }, ms, session),
      sodium: await checkTimer("sodium", { count: batchChecks }, ms, session),
    };
    const checkUs = await inTurn(timers, "µs for a signature", { runs, warmUps: 1 }, session);
    await using cluster = await startLoadedCluster({ nodes }, demoOf(1), session);
    const cpuUs: number[] = [];
    const sides = {
      batched: async () => {
        const { commandsPerSecond, cpuUsPerCommand } = await measureFlood(cluster, { batched: true, count });
        cpuUs.push(cpuUsPerCommand / nodes);
        return commandsPerSecond;
      },
      single: async () => (await measureFlood(cluster, { batched: false, count })).commandsPerSecond,
      alone: async () => (await measureOneByOne(cluster, alone)).commandsPerSecond,
    };
    const rates = await inTurn(sides, "commands/s", sizes, session);
    const cpuOver = (side: keyof typeof timers) => cpuUs.slice(-runs).map((us) => us / spreadOf(checkUs(side)).median);
    const batched = rates("batched");
    return [over(batched, rates("alone")), over(rates("single"), batched), cpuOver("floor"), cpuOver("sodium")];
  },
};

export const sizeRatios: RatioGroup = {
  names: ["CPU per command and node, 7 nodes / 4 nodes"],
  measure: async (session, sizes) => {
    await using four = await startLoadedCluster({ nodes }, demoOf(1), session);
    await using seven = await startLoadedCluster({ nodes: 7 }, demoOf(1), session);
    const usOf = (cluster: Target, size: number) => async () =>
      (await measureFlood(cluster, { batched: true, count: sizes.commands })).cpuUsPerCommand / size;
    const us = await inTurn({ four: usOf(four, nodes), seven: usOf(seven, 7) }, "µs of a node", sizes, session);
    return [over(us("seven"), us("four"))];
  },
};

export const clientRatios: RatioGroup = {
  names: ["nodes' time, 500 keys / one key with 500 requests in flight"],
  measure: async (session, sizes) => {
    await using many = await startLoadedCluster({ nodes }, demoOf(manyKeys), session);
    const one: Target = { ...many, driver: { ...many.driver, send: (_, count) => many.driver.send(0, count) } };
    const usOf = (target: Target) => async () =>
      (await measureLoad(target, { open: manyKeys, perMessage: 1 }, sizes.commands)).cpuUsPerCommand;
    const us = await inTurn({ "500 keys": usOf(many), "one key": usOf(one) }, "µs of all nodes", sizes, session);
    return [over(us("500 keys"), us("one key"))];
  },
};

/** Counts that do not depend on speed either: a flood far above capacity must not depose a leader or fill the memory. */
export const longFloodRatios: RatioGroup = {
  names: ["elections in a flood of 200,000", "MiB of the largest node in it"],
  measure: async (session) => {
    await using cluster = await startLoadedCluster({ nodes }, demoOf(1), session);
    const watch = await watchNodes(cluster, 100);
    const progress = session.bar("commands of a long flood", longFlood);
    await measureFlood(cluster, { batched: false, count: longFlood }, progress).finally(watch.stop);
    const samples = await watch.samples;
    return [[electionsIn(samples)], [peakMemoryMiB(samples)]];
  },
};
