/**
 * Measures how long a cluster needs after a network outage: node test/chaos/outage.ts [seconds of the outage] [nodes]
 *
 * Needs root on Linux, and iproute2.
 */

import { makeHosts } from "../../bench/links/network-namespace.ts";
import { startSwitchedCluster } from "../cluster/switched-cluster.ts";

const seconds = Number(process.argv[2] ?? 20);
const nodes = Number(process.argv[3] ?? 4);
const network = makeHosts(nodes + 1);
if (!network.ok) throw new Error(network.reason);
const { turn } = network.value;
const cluster = await startSwitchedCluster(network.value);
try {
  await cluster.answered(20);
  turn("off");
  console.log(`the switch is off for ${seconds} s`);
  await new Promise((resolve) => setTimeout(resolve, seconds * 1000));
  console.log((await cluster.status(0))?.peers);
  turn("on");
  const tookMs = await cluster.answered(1);
  console.log(`the first answer came ${(tookMs / 1000).toFixed(1)} s after it was on again`);
} finally {
  cluster.dispose();
  network.value[Symbol.dispose]();
}
