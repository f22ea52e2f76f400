/** The leader's batch size, and the time of each of its threads for a command. */

import type { Figure } from "../data/series.ts";
import type { NodeReading } from "../testbed/machine.ts";

/** Takes the readings of all nodes around a measurement. Empty if the leader has changed between them. */
export function leaderFigures(
  before: readonly NodeReading[],
  after: readonly NodeReading[],
  commands: number,
): Figure[] {
  const [first, last] = [before, after].map((readings) => readings.find(({ status }) => status.role === "leader"));
  if (first === undefined || last === undefined || first.status.term !== last.status.term) return [];
  const stored = (name: string): number =>
    (last.status.counters.store?.[name] ?? 0) - (first.status.counters.store?.[name] ?? 0);
  const figures: Figure[] = [];
  if (stored("segments") > 0) figures.push(["batch size, mean", "commands", stored("entries") / stored("segments")]);
  // The threads of a shared process also work for followers.
  if (last.status.processNodes !== undefined) return figures;
  const threads = Map.groupBy(Object.entries(last.threadsMs), ([name]) =>
    name.startsWith("verif") ? "verifier" : name,
  );
  for (const [thread, readings] of threads) {
    const grownMs = readings.reduce((sum, [name, ms]) => sum + ms - (first.threadsMs[name] ?? 0), 0);
    figures.push([`CPU of the leader's ${thread} per command`, "µs", (1000 * grownMs) / commands]);
  }
  return figures;
}
