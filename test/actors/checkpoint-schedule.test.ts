/** Replicas choose the same indexes for their checkpoints, also after their intervals have differed. */
import test from "ava";
import { learnInterval } from "../../actors/applier/checkpoint-schedule.ts";
import { addOwnHash } from "../../actors/applier/checkpoints.ts";
import { receive } from "../../actors/applier.ts";
import fc from "../properties.ts";
import { seededRuns } from "../search-size.ts";
import { type Cluster, createCluster, type Load, replayAll, run } from "./checkpoint-cluster.ts";

const small: Load = { bytesAt: () => 100, gasAt: () => 0, reportLag: 3, manifestLag: 3 };
const large: Load = { ...small, bytesAt: (index) => 4 * 2 ** 20 + ((index * index) % 701) };
const gasAt = (index: number): number => 400_000 * ((index * index) % 101);
const loads: Readonly<Record<string, Load>> = {
  "small states": small,
  "large states": large,
  "expensive commands": { ...small, gasAt },
  "large states and expensive commands": { ...large, gasAt: (index) => gasAt(index) / 2 },
};

/** The last agreed checkpoint that each running replica has made too. */
function compared({ replicas }: Cluster): number[] {
  return replicas.filter((replica) => replica !== undefined).map(({ state }) => state.checkpoints.sameAt);
}

/** The rule of versions up to 0.10. */
function releasedIndexes({ load, log, sizes }: Cluster, every: number): number[] {
  const indexes: number[] = [];
  let gas = 0;
  for (let index = 1; index <= log.length; index++) {
    const last = indexes.at(-1) ?? 0;
    const size = sizes.get(last) ?? load.bytesAt(last) * Math.sign(last);
    gas += load.gasAt(index);
    if (index < last + every + Math.max(0, size - 4 * 2 ** 20) / 16 && gas < 1e9 + 8 * size) continue;
    indexes.push(index);
    gas = 0;
  }
  return indexes;
}

/** Appends entries, among which node 3 reports checkpoints that nobody has made. */
function runWithLiar(cluster: Cluster, entries: number): void {
  for (let left = entries; left > 0; left -= 10) {
    const liar = cluster.replicas[3]?.state.checkpoints;
    if (liar !== undefined) addOwnHash(liar, 1_000_000 + cluster.log.length, new Uint8Array(32));
    run(cluster, 10);
  }
}

for (const [name, load] of Object.entries(loads)) {
  test(`${name}: false reports add checkpoints only while no agreement is possible, and do not prevent the next`, (t) => {
    const cluster = createCluster(load, [55, 55, 55, 55]);
    const begun = cluster.replicas[0]?.begun ?? [];
    runWithLiar(cluster, 400);
    t.deepEqual(begun, releasedIndexes(cluster, 55));

    cluster.replicas[2] = undefined;
    runWithLiar(cluster, 800);
    const released = releasedIndexes(cluster, 55);
    t.true(released.every((index) => begun.includes(index)));
    t.true(begun.length <= 1.5 * released.length);

    replayAll(cluster, 2, 55);
    runWithLiar(cluster, 200);
    t.true(Math.min(...compared(cluster).slice(0, 3)) > 1200);
  });

  test(`${name}: nodes in step keep the released indexes next to one with another interval`, (t) => {
    const cluster = createCluster(load, [55, 55, 55, 37]);
    run(cluster, 600);
    for (const replica of cluster.replicas.slice(0, 3)) t.deepEqual(replica?.begun, releasedIndexes(cluster, 55));
  });

  test(`${name}: nodes that replay the log with a new interval agree on the very next checkpoint`, (t) => {
    const cluster = createCluster(load, [31, 31, 31]);
    while (Math.min(...compared(cluster)) < 200) run(cluster, 1);
    const [missed = 0] = compared(cluster);
    // This one stands for a node that starts from the agreed checkpoint.
    const inStep = cluster.replicas[0]?.state.checkpoints;
    if (inStep === undefined) return t.fail();
    inStep.every = 90;
    inStep.next += 90 - 31;
    for (const node of [1, 2]) replayAll(cluster, node, 90);
    while (inStep.from.index === missed) run(cluster, 1);
    run(cluster, 15);
    t.deepEqual(compared(cluster), Array(3).fill(inStep.from.index));
  });

  test(`${name}: any change of the interval ends in agreement, also without manifests and with a node down`, async (t) => {
    const change = fc.record({
      before: fc.integer({ min: 30, max: 70 }),
      after: fc.integer({ min: 30, max: 70 }),
      pauses: fc.array(fc.nat(150), { minLength: 4, maxLength: 4 }),
      reportLag: fc.nat(10),
      manifestLag: fc.nat(5),
      isOneDown: fc.boolean(),
      hasManifests: fc.boolean(),
    });
    const property = fc.property(change, ({ before, after, pauses, isOneDown, hasManifests, ...lags }) => {
      const never = isOneDown && !hasManifests ? { manifestLag: Number.POSITIVE_INFINITY } : {};
      const cluster = createCluster({ ...load, ...lags, ...never }, Array(4).fill(before));
      for (const [node, entries] of pauses.entries()) {
        run(cluster, entries);
        replayAll(cluster, node, after);
      }
      if (isOneDown) cluster.replicas[3] = undefined;
      const changedAt = cluster.log.length;
      const isInStep = (): boolean => Math.min(...compared(cluster)) > changedAt;
      while (!isInStep() && cluster.log.length < changedAt + 2000) run(cluster, 10);
      return isInStep();
    });
    await t.notThrowsAsync(fc.assert(property, seededRuns(5)));
  });
}

test("validators that are too far out of step for any agreement meet at an additional checkpoint", (t) => {
  // The state grows, so counts that differ drift further apart.
  const bytesAt = (index: number): number => 4 * 2 ** 20 + 100 + index;
  const cluster = createCluster({ ...small, bytesAt, manifestLag: Number.POSITIVE_INFINITY }, [50, 50, 50, 50]);
  while (Math.min(...compared(cluster)) === 0) run(cluster, 1);
  for (const node of [0, 1]) {
    const { state } = replayAll(cluster, node, 70);
    receive(state, { kind: "measured", index: 50, size: cluster.sizes.get(50) ?? 0 });
  }
  for (const node of [2, 3]) replayAll(cluster, node, 70);
  run(cluster, 300);
  t.deepEqual(compared(cluster), [0, 0, 0, 0]);
  while (Math.min(...compared(cluster)) === 0 && cluster.log.length < 1500) run(cluster, 1);
  t.deepEqual(compared(cluster), Array(4).fill(50 + 8 * 70));
});

test("a replica with a longer interval still compares a small state, without any manifest", (t) => {
  const cluster = createCluster({ ...small, manifestLag: Number.POSITIVE_INFINITY }, [30, 30, 30, 90, 100]);
  run(cluster, 470);
  t.deepEqual(cluster.replicas[3]?.begun, [90, 180, 270, 360, 450]);
  t.deepEqual(cluster.replicas[4]?.begun, [100, 240, 360]);
  t.deepEqual(compared(cluster), [450, 450, 450, 450, 360]);
});

test("a replica whose interval is too long for a large state tells its host of each miss", (t) => {
  const cluster = createCluster(large, [50, 50, 50]);
  const { state, begun } = replayAll(cluster, 3, 500);
  const missed: number[] = [];
  Object.assign(state.io, { missed: () => missed.push(state.checkpoints.agreedAt) });
  while (Math.max(...compared(cluster)) < 600) run(cluster, 1);
  t.deepEqual([begun, missed], [[], cluster.replicas[0]?.begun]);
});

test("a gateway learns the interval, but no shorter one from a checkpoint that gas has caused", (t) => {
  const learned = (gas: number, every: number): number => {
    const cluster = createCluster({ ...small, gasAt: () => gas }, [60, 60, 60]);
    while (Math.min(...compared(cluster)) === 0) run(cluster, 1);
    const { checkpoints } = replayAll(cluster, 4, 45).state;
    checkpoints.every = every;
    learnInterval(checkpoints, checkpoints.shared, checkpoints.agreedAt);
    return checkpoints.every;
  };
  t.deepEqual([learned(0, 45), learned(0, 1000), learned(2e7, 45), learned(2e7, 1000)], [60, 60, 50, 1000]);
});
