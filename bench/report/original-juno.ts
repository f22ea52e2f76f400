/**
 * The throughput that the original Juno published in 2016, at https://github.com/kadena-io/juno#readme. That README prints its table
 * twice, with opposite labels. These are the labels of its chart, and of the table's first version (commit 26e4a06).
 */
import type { Summary } from "../data/series.ts";

const table = [
  { nodes: 4, client: 5398, leader: 7729 },
  { nodes: 8, client: 2823, leader: 3698 },
  { nodes: 12, client: 3100, leader: 2147 },
  { nodes: 16, client: 2442, leader: 1646 },
  { nodes: 20, client: 2444, leader: 1179 },
];

export const originalSetup = "2016, four cores, no disk, timed at its leader";

export const originalThroughput: readonly Summary[] = (["client", "leader"] as const).flatMap((batcher) =>
  table.map(({ nodes, [batcher]: rate }) => ({
    series: `original Juno, ${batcher} batching`,
    traits: { batching: batcher },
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
