/** Rough durations of benchmarks, from the costs on the slow machine of docs/performance.md. Only the opening message uses them. */
import { availableProcessors } from "../../config/available-processors.ts";
import type { Flood } from "../load/generator.ts";
import type { WarmUp } from "../load/keep-open.ts";
import { warmUpCommands, warmUpSecondsMax } from "../load/measure-flood.ts";
import type { Workload } from "../load/workloads.ts";
import { warmUpSecondsMin } from "./warm-up.ts";

type Size = { readonly nodes: number; readonly processes?: number; readonly workload: Workload };

/** Minutes with the default flags, of the verbs that compute no estimate. */
export const usualMinutes: Readonly<Record<string, number>> = {
  books: 20,
  check: 20,
  gas: 1,
  history: 5,
  hopper: 1,
  micro: 2,
};

export function durationText(seconds: number): string {
  return seconds < 90 ? "a minute or less" : `about ${Math.round(seconds / 60)} minutes`;
}

/** Nodes and generator for each core, if they have to share. */
function slowdownOf(nodes: number): number {
  return Math.max(1, (nodes + 1) / availableProcessors());
}

function rateOf({ nodes, workload }: Size): number {
  return (workload.keys > 16 ? 2200 : 8000) / slowdownOf(nodes);
}

export function startSecondsOf({ nodes, processes = nodes, workload }: Size): number {
  return slowdownOf(processes) * 2 + slowdownOf(nodes) * (workload.file === undefined ? workload.accounts / 20_000 : 0);
}

export function floodSecondsOf(size: Size, floods: readonly Flood[]): number {
  return floods.reduce(
    (sum, { seconds = Infinity, count = Infinity }) => sum + 1 + Math.min(seconds, count / rateOf(size)),
    0,
  );
}

export function warmUpSecondsOf(size: Size, floods: readonly Flood[], extent: WarmUp): number {
  if (extent !== "steady") return floods.length * floodSecondsOf(size, [{ batched: false, ...extent }]);
  const commands = (warmUpCommands * (size.processes ?? size.nodes)) / size.nodes;
  return Math.min(warmUpSecondsMax, warmUpSecondsMin + commands / rateOf(size));
}
