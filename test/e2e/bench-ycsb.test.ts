/** YCSB's mixes on the key-value example. */
import test from "ava";
import { createRandom } from "../../bench/load/random.ts";
import { next } from "../../examples/key-value/ycsb.mjs";
import { measured } from "./bench-measured.ts";
import { oneOf } from "./bench-run-file.ts";

test("a mix has its share of reads, and prefers the first records", (t) => {
  const { below: random } = createRandom(1);
  for (const readPercent of [50, 95, 100]) {
    const requests = Array.from({ length: 10_000 }, () => next({ random, data: { readPercent } }));
    const reads = requests.filter((request) => typeof request !== "string");
    t.true(Math.abs(reads.length / 100 - readPercent) < 2);
    // By Zipf's distribution, the first of 1,000 records gets 13 %.
    t.true(Math.abs(reads.filter(({ query }) => query === "get user0").length / reads.length - 0.13) < 0.02);
  }
});

test("every read of the default mix finds its record", async (t) => {
  const load = "--application examples/key-value/store.mjs --workload examples/key-value/ycsb.mjs";
  const { rows } = await measured(t, `flood --quick --nodes 1 --keys 2 --runs 1 --commands 1000 ${load}`);
  const share = oneOf(rows, "share of queries");
  t.true(share > 90 && share < 99, `${share} % queries`);
});
