/** docs/internals/elections.md, Timers: time in which nodes wait for their disks does not lengthen the outage after it. */
import test from "ava";
import { seeded } from "../chaos/seeded.ts";
import { cases, isLongForm, searchSeed } from "../search-size.ts";
import { createClosedLoopCluster } from "./closed-loop-cluster.ts";
import { stallDisk } from "./sim-node.ts";

const transfer = new TextEncoder().encode("transfer(Acct1->Acct2, 1%1)");

function stall(count, stallMs, seed) {
  const cluster = createClosedLoopCluster(1, () => 0.012, { seed });
  const random = seeded(seed, "stalls");
  const send = () => cluster.send(0, undefined, [transfer], false);
  const answer = () => cluster.until(() => cluster.open(0) === 0, 600_000);
  const pass = (ms) => {
    const end = cluster.now() + ms;
    cluster.until(() => cluster.now() >= end, 2 * ms + 100);
  };
  send();
  answer();
  pass(random.between(0, 3000));
  const term = cluster.term();
  send();
  // The stall may begin in the middle of a commit.
  pass(random.between(0, 4));
  const ends = Array.from({ length: count }, (_, i) => stallDisk(cluster.nodes[(seed + i) % 4]));
  send();
  pass(stallMs * (1 + random.next() / 2));
  const during = { terms: cluster.term() - term, isAnswered: cluster.open(0) === 0 };
  for (const end of ends) end();
  const returnedAt = cluster.now();
  send();
  answer();
  return { ...during, waitMs: cluster.now() - returnedAt };
}

for (const count of [1, 2, 3, 4]) {
  test(`four nodes answer soon after a stall of ${count} of their disks, however long it was`, (t) => {
    for (const [stallMs, runs, waitMsMax] of [
      [3000, 4, 5000],
      [10_000, 4, 2000],
      [30_000, 4, 2000],
      [120_000, 1, 2000],
    ]) {
      if (!isLongForm && stallMs > 30_000) continue;
      for (let seed = searchSeed; seed < searchSeed + cases(isLongForm ? runs : 1); seed++) {
        const { terms, isAnswered, waitMs } = stall(count, stallMs, seed);
        const what = `${stallMs} ms, seed ${seed}: ${terms} terms, and a wait of ${waitMs} ms`;
        t.true(terms <= 1 && waitMs < waitMsMax, what);
        t.is(isAnswered, count === 1, what);
      }
    }
  });
}
