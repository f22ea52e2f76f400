/** When `up --detach` asks its nodes, and when it stops waiting for them. */
import test from "ava";
import { isClusterReady, isLate, isQuorumLost } from "../../../../cluster/ops/launch/cluster-readiness.ts";
import { givenUpIn, givenUpLine } from "../../../../cluster/ops/launch/given-up.ts";
import { createStartWatch, lookAtNodes } from "../../../../cluster/ops/launch/start-watch.ts";
import type { NodeStatus } from "../../../../cluster/status/node-status.ts";
import { ownClock } from "../../../own-clock.ts";
import { statusesWith } from "../../sample-status.ts";

const scale = 16;

/** 64 nodes, of which `isReady` says whether one knows its leader yet. */
function watchOf(isReady: (id: number) => boolean) {
  const asked = { count: 0 };
  const asks = statusesWith(64, []).map((status) => async () => {
    asked.count++;
    return { ok: true, value: isReady(status.id) ? status : { ...status, leader: null } } as const;
  });
  return { asked, watch: createStartWatch(asks, scale) };
}

test("the next look notices that 64 nodes are ready, whenever that happens", async (t) => {
  for (let readyAt = 1; readyAt <= scale; readyAt++) {
    const { watch } = watchOf(() => watch.looks > readyAt);
    for (let look = 0; look < readyAt; look++) await lookAtNodes(watch);
    t.true(watch.statuses.every(isLate));
    await lookAtNodes(watch);
    t.false(watch.statuses.some(isLate));
  }
});

test("between two rounds, a look asks one node while the cluster starts, and none once it is ready", async (t) => {
  for (const isReady of [false, true]) {
    const { watch, asked } = watchOf(() => isReady);
    for (let look = 0; look < scale; look++) await lookAtNodes(watch);
    t.is(asked.count, isReady ? 64 : 64 + scale - 1);
  }
});

test("a node that stays late does not hide that the others are ready", async (t) => {
  const { watch } = watchOf((id) => watch.looks > 1 && id !== 1);
  for (let look = 0; look < 3; look++) await lookAtNodes(watch);
  t.is(watch.statuses.filter(isLate).length, 1);
});

const waitWithout = (count: number, lost: readonly number[]) => ({
  gateway: undefined,
  env: {},
  scale,
  names: Array.from({ length: count }, (_, id) => `node${id}`),
  givenUp: new Set(givenUpIn(`juno  | ${givenUpLine(lost.map((id) => `node${id}`))}\n`)),
});

function losesQuorum(statuses: readonly (NodeStatus | undefined)[], lost: readonly number[]): boolean {
  return isQuorumLost(waitWithout(statuses.length, lost), statuses, [...statuses.keys()]);
}

test("the wait ends only if the nodes that were given up are needed for a quorum", (t) => {
  const [a, b, c] = statusesWith(4, []);
  const starting = { ...a, starting: { applied: 0, total: 9 } };
  t.false(losesQuorum([a, b, c, undefined], [3]));
  t.true(losesQuorum([a, b, undefined, undefined], [2, 3]));
  t.true(losesQuorum([undefined, undefined, undefined, starting], [0, 1, 2, 3]));
  t.false(losesQuorum([a, b, undefined, undefined], [3]), "one may still start");
  t.false(losesQuorum([a, b, c, undefined], [2, 3]), "one has started after all");
  t.false(losesQuorum([starting, b, undefined, undefined], [2, 3]), "one may know newer members");
  t.false(losesQuorum([...statusesWith(2, []), undefined, undefined], [2, 3]), "they were removed");
});

test.serial("a cluster with a leader waits for a late node, but not for one that was given up", async (t) => {
  ownClock(t);
  const [a, b, c] = statusesWith(4, []);
  const statuses = [a, { ...b, role: "leader" } as const, c, undefined];
  t.false(await isClusterReady(waitWithout(4, []), statuses));
  t.true(await isClusterReady(waitWithout(4, [3]), statuses));
});

test("a leader whose voters have crashed does not make a cluster ready", async (t) => {
  const [a, b] = statusesWith(4, [
    [1, 2],
    [1, 3],
  ]);
  const statuses = [a, { ...b, role: "leader" } as const, undefined, undefined];
  t.false(await isClusterReady({ ...waitWithout(4, [2, 3]), usableAt: Number.NEGATIVE_INFINITY }, statuses));
});
