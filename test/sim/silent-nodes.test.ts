/** docs/internals/elections.md: when f nodes fall silent and nobody lies, the first election succeeds. */
import test from "ava";
import { timeoutScaleFor } from "../../config/shared-processors.ts";
import { faultyMax } from "../../wire/quorum.ts";
import { seeded } from "../chaos/seeded.ts";
import { cases, isLongForm, searchSeed } from "../search-size.ts";
import { createClosedLoopCluster } from "./closed-loop-cluster.ts";

const transfer = new TextEncoder().encode("transfer(Acct1->Acct2, 1%1)");

/** The leader falls silent with f-1 others: the next candidates, or any. */
function waitAfterSilence(nodes: number, seed: number, areNext: boolean) {
  const timeoutScale = timeoutScaleFor(nodes, 2);
  const cluster = createClosedLoopCluster(1, () => 0.012, { nodes, timeoutScale, seed });
  const answer = () => {
    cluster.send(0, undefined, [transfer], false);
    cluster.until(() => cluster.open(0) === 0, 600_000);
  };
  answer();
  const term = cluster.term();
  const random = seeded(seed, "silent nodes");
  const silent = new Set([cluster.leader()]);
  for (let rank = 0; silent.size < faultyMax(nodes); rank++)
    silent.add(areNext ? (term + 1 + rank) % nodes : random.between(0, nodes - 1));
  for (const node of silent) cluster.corrupt(node, () => Number.POSITIVE_INFINITY);
  const startMs = cluster.now();
  answer();
  return { terms: cluster.term() - term, scaledMs: (cluster.now() - startMs) / timeoutScale };
}

for (const [nodes, count] of [
  [7, 6],
  [10, 3],
  [16, 3],
  [31, 1],
]) {
  if (!isLongForm && nodes > 10) continue;
  test(`${nodes} nodes answer again after one election when f of them fall silent`, (t) => {
    for (let run = 0; run < cases(count); run++) {
      const seed = searchSeed + run;
      const { terms, scaledMs } = waitAfterSilence(nodes, seed, run % 3 !== 2);
      t.is(terms, 1, `seed ${seed}`);
      // The longest election timeout, the delays of f candidates, and the election itself.
      t.true(scaledMs < 2000 + 100 * faultyMax(nodes) + 500, `seed ${seed}: ${scaledMs} ms`);
    }
  });
}
