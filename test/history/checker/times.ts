/** Checks the time of an entry against the validators' reports in the log. It gives bounds, which hold for four and for five validators. */
import type { Checking } from "./check.ts";
import type { Flaw } from "./compare.ts";
import type { Truth } from "./replay.ts";

/** No quorum of a run is larger. */
const quorumMax = 4;

/** From the earliest clock of a validator that had applied the entry, to the latest clock before a quorum must have reported it. */
export function boundsOf({ log }: Truth, index: number): { readonly earliest: number; readonly latest: number } {
  const reporters = new Set<number>();
  let [earliest, latest] = [Number.POSITIVE_INFINITY, 0];
  // A change of the members begins the count again.
  let covered = index;
  for (let at = index; at < log.length && reporters.size < quorumMax; at++) {
    const { client = 0, report, isChange } = log[at] ?? {};
    if (isChange) {
      reporters.clear();
      covered = at + 1;
    }
    if (report === undefined) continue;
    latest = Math.max(latest, report.time);
    if (report.applied >= index) earliest = Math.min(earliest, report.time);
    if (report.applied >= covered) reporters.add(client);
  }
  // The audited log may end before the reports that a user has seen.
  return reporters.size < quorumMax ? { earliest: 0, latest: Number.POSITIVE_INFINITY } : { earliest, latest };
}

/** The times of validators' own entries are only those of their round, and are not checked. */
export function timeDiffers({ truth, times }: Checking, index: number, told: unknown): Flaw {
  if (told === undefined || told === null || truth.log[index - 1]?.kind === "other") return undefined;
  const [time, before] = [Date.parse(String(told)), times.get(index)];
  const { earliest, latest } = boundsOf(truth, index);
  if (!(earliest <= time && time <= latest))
    return `the time of ${index} is ${told}, but the validators' clocks showed ${earliest} to ${latest}`;
  times.set(index, time);
  return (before ?? time) === time
    ? undefined
    : `the time of ${index} is ${time}, and was ${before} for another reader`;
}
