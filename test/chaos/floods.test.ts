/** Floods by strangers against a running cluster, until enough attacks and answers are counted. speed/floods.test.ts has their bounds. */
import test from "ava";
import { startBothFloods } from "./floods.ts";
import { flawsOfFlood, measureFlood, slopeOf } from "./measure-flood.ts";

test("forged signatures and a storm of connections: honest clients are served, and all ledgers are equal", async (t) => {
  const { flaws } = await measureFlood({ start: startBothFloods, calmMs: 0, floodMs: 3_000, seed: 1 });
  t.deepEqual(flaws, []);
});

test("a flood beyond its limits fails", (t) => {
  const rssMb = { before: 230, max: 260, slopePerMinute: 20 };
  const good = {
    flaws: [],
    floodMs: 60_000,
    attacksPerSecond: 1,
    calmPerSecond: 100,
    floodPerSecond: 50,
    rssMb,
    terms: 0,
  };
  t.deepEqual(flawsOfFlood(good), []);
  t.regex(flawsOfFlood({ ...good, rssMb: { ...rssMb, max: 501 } })[0] ?? "", /500 MB/);
  t.regex(flawsOfFlood({ ...good, rssMb: { ...rssMb, slopePerMinute: 122 } })[0] ?? "", /grew by 61 MB/);
  t.deepEqual(flawsOfFlood({ ...good, terms: 1 }), ["1 term failed"]);
  t.is(slopeOf([0, 1, 2, 3].map((i) => ({ atMs: i * 100, mb: 5 + i * 2 }))), 0.02);
});
