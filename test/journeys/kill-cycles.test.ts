/** A few kill cycles; `npm run chaos -- --cycles` runs hundreds. */
import test from "ava";
import { runKillCycles } from "../chaos/kill-cycles.ts";

test("kill -9 of all nodes, then of some, under load: all ledgers are equal after each cycle", async (t) => {
  const report = await runKillCycles({ cycles: 2, seed: 1, allEvery: 2, note: (line) => t.log(line) });
  t.deepEqual(report.flaws, [], `kept in ${report.kept}`);
  t.is(report.cycles, 2);
  t.is(report.allAtOnce, 1);
  t.true(report.kills >= 5);
});
