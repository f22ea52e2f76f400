/**
 * Finds rare events for a test. A change of the core's timing shifts every schedule, so a saved seed may lose its event.
 * The search then goes on with seeds 1, 2, 3 and so on, up to a limit.
 *
 *     const run = (seed: number) => checked(simulate({ seed })).markers.keys();
 *     assertReached(t, ["a tenth term"], [{ name: "drawn options", saved: [57], seedMax: 100, run }]);
 */
import type { ExecutionContext } from "ava";
import type { Report } from "./simulation.ts";

/** Runs that differ only in their seed. */
export type Scenario = {
  readonly name: string;
  /** These seeds always run. */
  readonly saved: readonly number[];
  /** The last seed that a search tries. */
  readonly seedMax: number;
  /** The events for which this scenario is searched. By default, all events that no other scenario lists here. */
  readonly searchedFor?: readonly string[];
  /** Returns the events that the run has reached. It must throw if an invariant breaks. */
  readonly run: (seed: number) => Iterable<string>;
};

export type Searched = {
  readonly missing: readonly string[];
  /** One line for each event that no saved seed has reached, with the seed to save. */
  readonly advice: readonly string[];
};

/** Runs all saved seeds. While events are missing, the scenarios for those events take turns with further seeds. */
export function searchSeeds(events: readonly string[], scenarios: readonly Scenario[]): Searched {
  const missing = new Set(events);
  for (const { saved, run } of scenarios) {
    for (const seed of saved) for (const event of run(seed)) missing.delete(event);
  }
  const listed = new Set(scenarios.flatMap(({ searchedFor = [] }) => searchedFor));
  const unlisted = events.filter((event) => !listed.has(event));
  const lastSeed = Math.max(...scenarios.map(({ seedMax }) => seedMax));
  const advice: string[] = [];
  for (let seed = 1; seed <= lastSeed && missing.size > 0; seed++) {
    for (const { name, saved, seedMax, searchedFor = unlisted, run } of scenarios) {
      const isNeeded = searchedFor.some((event) => missing.has(event));
      if (!isNeeded || seed > seedMax || saved.includes(seed)) continue;
      for (const event of run(seed)) {
        if (missing.delete(event))
          advice.push(`found by a search: "${event}"; to skip it, save seed ${seed} for ${name}`);
      }
    }
  }
  return { missing: [...missing], advice };
}

/** Fails the test with the events that the search does not reach, and logs the seeds to save. */
export function assertReached(t: ExecutionContext, events: readonly string[], scenarios: readonly Scenario[]): void {
  const { missing, advice } = searchSeeds(events, scenarios);
  for (const line of advice) t.log(line);
  t.deepEqual(missing, [], `no seed reaches: ${missing.join("; ")}`);
}

/** The same for one event and one saved seed. `run` returns undefined without the event; its first other result is returned. */
export function findBySeed<Found>(
  t: ExecutionContext,
  event: string,
  { saved, seedMax }: { readonly saved: number; readonly seedMax: number },
  run: (seed: number) => Found | undefined,
): Found {
  let found: Found | undefined;
  const reach = (seed: number): string[] => {
    found = run(seed);
    return found === undefined ? [] : [event];
  };
  assertReached(t, [event], [{ name: "this test", saved: [saved], seedMax, run: reach }]);
  if (found === undefined) throw new Error(`no seed reaches: ${event}`);
  return found;
}

/** Throws if the run has broken an invariant. */
export function checked(report: Report, scenarioName = "this test"): Report {
  if (report.failure !== undefined)
    throw new Error(`seed ${report.seed} of ${scenarioName}: ${report.failure.message}`);
  return report;
}
