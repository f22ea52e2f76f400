/** The throughput that the original Juno published in 2016: the first table of https://github.com/kadena-io/juno#readme. */
import type { Summary } from "./series.ts";

const table = [
  { nodes: 4, client: 7729, leader: 5398 },
  { nodes: 8, client: 3698, leader: 2823 },
  { nodes: 12, client: 2147, leader: 3100 },
  { nodes: 16, client: 1646, leader: 2442 },
  { nodes: 20, client: 1179, leader: 2444 },
];

export const originalSetup = "2016, MacBook Pro, no disk";

export const originalThroughput: readonly Summary[] = (["client", "leader"] as const).flatMap((batcher) =>
  table.map(({ nodes, [batcher]: rate }) => ({
    series: `original Juno, ${batcher} batching`,
    xName: "nodes",
    x: nodes,
    metric: "throughput",
    unit: "commands/s",
    runs: 1,
    median: rate,
    min: rate,
    max: rate,
  })),
);
