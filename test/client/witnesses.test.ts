import test from "ava";
import { createClosedLoopCluster } from "../sim/closed-loop-cluster.ts";

test("a late command goes to one follower, and each further second to another, up to f+1", (t) => {
  const cluster = createClosedLoopCluster(1, () => 0, { nodes: 7 });
  const send = () => cluster.send(0, undefined, [new Uint8Array(1)], false);
  send();
  cluster.until(() => cluster.open(0) === 0, 1000);
  const startMs = cluster.now();
  const firstAt = new Map<number, number>();
  for (let node = 0; node < 7; node++)
    cluster.corrupt(node, ({ body }) => {
      if (body.$case !== "command") return 0;
      firstAt.set(node, Math.floor((cluster.now() - startMs) / 250) * 250);
      return Number.POSITIVE_INFINITY;
    });
  send();
  cluster.until(() => cluster.now() - startMs > 1900, 2000);
  t.deepEqual([...firstAt.values()], [0, 250, 1250]);
  cluster.until(() => firstAt.size === 7, 500);
  t.is(cluster.chosenBy(0), cluster.leader());
});

test("a witness gets each further command once it is late, although the first is still open", (t) => {
  const cluster = createClosedLoopCluster(1, () => 0);
  cluster.send(0, undefined, [Uint8Array.of(0)], false);
  cluster.until(() => cluster.open(0) === 0, 1000);
  const startMs = cluster.now();
  const shownAt = new Map();
  for (let node = 0; node < 4; node++)
    cluster.corrupt(node, ({ body }) => {
      if (body.$case !== "command") return 0;
      const [number] = body.value.payload;
      if (node !== cluster.leader() && !shownAt.has(number)) shownAt.set(number, cluster.now() - startMs);
      return Number.POSITIVE_INFINITY;
    });
  cluster.send(0, undefined, [Uint8Array.of(1)], false);
  cluster.after(400, () => cluster.send(0, undefined, [Uint8Array.of(2)], false));
  cluster.until(() => cluster.now() - startMs > 1000, 2000);
  t.true(shownAt.get(1) >= 250 && shownAt.get(1) < 320, `${shownAt.get(1)}`);
  t.true(shownAt.get(2) >= 650 && shownAt.get(2) < 720, `${shownAt.get(2)}`);
});

test("a witness that did not help misses its turns for about half a minute", (t) => {
  const cluster = createClosedLoopCluster(1, () => 0);
  const useless = (cluster.leader() + 1) % 4;
  const shownAt: number[] = [];
  for (const node of [cluster.leader(), useless])
    cluster.corrupt(node, ({ body }) => {
      if (body.$case !== "command") return 0;
      if (node === useless && cluster.chosenBy(0) !== useless) shownAt.push(cluster.now());
      return Number.POSITIVE_INFINITY;
    });
  const send = (): unknown => cluster.send(0, undefined, [new Uint8Array(1)], false, () => cluster.after(500, send));
  send();
  cluster.until(() => shownAt.length === 2, 45_000);
  const [first = 0, second = 0] = shownAt;
  t.true(second - first > 32_000 && second - first < 37_000, `${shownAt}`);
});
