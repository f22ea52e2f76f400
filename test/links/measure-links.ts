/**
 * Measures real nodes on narrow links, and prints the figures. Needs Linux, root and iproute2.
 *
 *     node test/links/measure-links.ts slow-uplink [--up-mbit 1] [--down-mbit 40] [--megabytes 20]
 *     node test/links/measure-links.ts many-clients [--seconds 30]
 *
 * Both take --tcp, --nodes, --mbit (0 is unlimited), --scale, --clients, --open, --bytes, --set KEY=VALUE, and --checkout for the nodes
 * and clients of another checkout. link-floods.ts has the defaults.
 */
import { resolve } from "node:path";
import { parseArgs } from "node:util";
import { listenToStopSignals } from "../../cluster/ops/launch/stop-signals.ts";
import {
  type FloodFigures,
  type ManyClients,
  measureManyClients,
  measureSlowUplink,
  type SlowUplink,
  usualManyClients,
  usualSlowUplink,
} from "./link-floods.ts";

const numberFlags = {
  nodes: "nodes",
  mbit: "mbit",
  scale: "timeoutScale",
  clients: "clients",
  open: "open",
  bytes: "commandBytes",
  "up-mbit": "upMbit",
  "down-mbit": "downMbit",
  megabytes: "megabytes",
  seconds: "seconds",
};
const { values, positionals } = parseArgs({
  options: {
    ...Object.fromEntries(Object.keys(numberFlags).map((flag) => [flag, { type: "string" }])),
    tcp: { type: "string" },
    set: { type: "string", multiple: true, default: [] },
    checkout: { type: "string" },
  },
  allowPositionals: true,
});

function withFlags<Flood extends SlowUplink | ManyClients>(usual: Flood): Flood {
  const { tcp = usual.tcp, set, checkout } = values;
  const flood = { ...usual, tcp, set, ...(checkout !== undefined && { checkout: resolve(checkout) }) };
  for (const [flag, key] of Object.entries(numberFlags)) {
    const text: string | undefined = Object(values)[flag];
    if (text === undefined) continue;
    if (!(key in usual)) throw new Error(`${positionals[0]} has no --${flag}`);
    if (!/^\d+(\.\d+)?$/.test(text)) throw new Error(`--${flag} must be a number`);
    Object.assign(flood, { [key]: Number(text) });
  }
  console.log(JSON.stringify(flood));
  return flood;
}

function printFlood({ answered, seconds, failedTerms, handOvers, nodes }: FloodFigures): void {
  console.table(nodes);
  console.log(`${(answered / seconds).toFixed(2)} commands a second (${answered} in ${seconds.toFixed(1)} s)`);
  console.log(`${failedTerms} failed terms, ${handOvers} planned hand-overs`);
}

const signals = listenToStopSignals();
try {
  if (positionals[0] === "many-clients")
    printFlood(await measureManyClients(withFlags(usualManyClients), signals.stop));
  else if (positionals[0] === "slow-uplink") {
    const figures = await measureSlowUplink(withFlags(usualSlowUplink), signals.stop);
    const { slowNode, waitSeconds, sentInWaitBytes } = figures;
    printFlood(figures);
    console.log(`After the leader's death, a command waited ${waitSeconds.toFixed(2)} s.`);
    console.log(`The slow node ${slowNode} sent ${sentInWaitBytes} bytes meanwhile.`);
  } else throw new Error("name slow-uplink or many-clients");
} finally {
  signals.dispose();
}
