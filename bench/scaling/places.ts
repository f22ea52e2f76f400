/** The clusters that `juno bench scaling` predicts, and the names of its figures in the run file. */
import { nodeDefaults } from "../../config/node-config.ts";
import { ofMetric, type Summary } from "../report/series.ts";
import { byThread, type CostModel, threadNames, threadUs, workKinds } from "./model.ts";

/** Each size is 3f+1 nodes, for which a quorum is the same share of all. */
export const predictedFor = { nodes: [4, 7, 10, 16, 31, 64], cores: [16, 64], gigabits: [1, 25] } as const;

/** Delays through a switch and between regions. */
export const sites = [
  { site: "one site", oneWayMs: 0.1 },
  { site: "regions", oneWayMs: 20 },
] as const;

export function placeName(cores: number, gigabits: number): string {
  return `${cores} cores, ${gigabits} Gbit/s`;
}

/** A limit's name, with the properties of machine and network that it depends on. */
export function limitName(name: string, place: string, site: string): string {
  const [cores, rate] = place.split(", ");
  if (name === "window of batches") return `${name}, ${site}, ${place}`;
  if (name === "the leader's uplink") return `${name}, ${rate}`;
  // Which thread is the busiest changes with the number of nodes.
  if (name.startsWith("thread ")) return "busiest thread";
  return `${name}, ${cores}`;
}

/** Reads the fitted costs back from a run's summary. */
export function fittedModel(summary: readonly Summary[]): CostModel {
  const fitted = ofMetric(summary, "fitted processor time");
  return byThread((thread) => {
    const own = fitted.filter(({ series }) => series === thread);
    return workKinds.map((kind) => own.find(({ x }) => x === kind)?.median ?? 0);
  });
}

/** Microseconds of each of the leader's threads for a command, in full batches. */
export function threadShares(summary: readonly Summary[]): { series: string; x: number; y: number }[] {
  const model = fittedModel(summary);
  const commands = nodeDefaults(0, "node0").consensus.batchCommandsMax;
  return threadNames.flatMap((thread) =>
    predictedFor.nodes.map((nodes) => {
      const us = threadUs(model, thread, { nodes, leads: true, commands, batches: 1 });
      return { series: thread, x: nodes, y: us / commands };
    }),
  );
}
