/** Nodes that share two processors keep their rate in overload, and recover from it. Timeouts are the defaults at every size. */
import test from "ava";
import { createTraffic, offer } from "./overload.ts";

const clusters = [
  { nodes: 4, keys: 1000, slowness: 12 },
  { nodes: 10, keys: 500, slowness: 8 },
  { nodes: 16, keys: 400, slowness: 6 },
];
/** Commands a second: about a tenth of what these clusters can do. */
const lightRate = 40;

for (const { nodes, keys, slowness } of clusters) {
  test(`${nodes} nodes with ${keys} keys bear ten times their capacity, and a hung leader`, (t) => {
    const traffic = createTraffic(keys, { nodes, processors: { count: 2, slowness } });
    const { cluster } = traffic;
    const term = cluster.term();
    offer(traffic, lightRate, 1000);
    const usualMs = offer(traffic, lightRate, 2000).medianMs;
    const best = Math.max(...[250, 400, 550].map((rate) => offer(traffic, rate, 4000).rate));

    // Keys that have been idle first ask which numbers they have used.
    offer(traffic, 10 * best, 3000);
    const flood = offer(traffic, 10 * best, 8000);
    t.true(flood.rate >= 0.8 * best && best > 200, `${flood.rate} a second, at best ${best}`);
    t.true(flood.clientFrames < 4, `${flood.clientFrames} frames of clients for a command`);
    offer(traffic, lightRate, 4000);
    const drainedMs = offer(traffic, lightRate, 2000).medianMs;
    t.true(drainedMs < 1.5 * usualMs, `${drainedMs} ms after the burst, ${usualMs} before`);
    t.is(cluster.term(), term);

    cluster.corrupt(cluster.leader(), () => Number.POSITIVE_INFINITY);
    offer(traffic, lightRate, 6000);
    const replacedMs = offer(traffic, lightRate, 2000).medianMs;
    t.true(replacedMs < 1.5 * usualMs, `${replacedMs} ms under the next leader, ${usualMs} before`);
  });
}
