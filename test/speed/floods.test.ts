/** Memory and terms under floods, with default timeouts. `npm run chaos` has the same floods with other lengths. */

import test from "ava";
import { startBothFloods } from "../chaos/floods.ts";
import { flawsOfHttpFlood, floodHttp } from "../chaos/http-flood.ts";
import { flawsOfFlood, measureFlood } from "../chaos/measure-flood.ts";
import { testWithoutToken } from "../gateway/running-gateway.ts";

/** The heaps reach their working size in the first half, and growth is measured in the second. */
const floodMs = 20_000;

test.serial("under forged signatures and a storm of connections, no term fails and memory stays flat", async (t) => {
  const report = await measureFlood({ start: startBothFloods, calmMs: 1_000, floodMs, seed: 1 });
  t.log(JSON.stringify(report));
  t.deepEqual([...report.flaws, ...flawsOfFlood(report)], []);
});

testWithoutToken("readers and writers over HTTP, and learners, fill no memory", async (t) => {
  const report = await floodHttp(200, floodMs);
  t.log(JSON.stringify(report));
  t.deepEqual(flawsOfHttpFlood(report), []);
});
