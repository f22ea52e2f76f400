/**
 * Gives entries their time, from rules 4 on. A validator's report says that it had applied the log up to an index when its clock showed
 * a time. Once a quorum has reported an entry's index or a later one, the entry gets the (f+1)-th latest time of the newest reports.
 * That lies between the clocks of two honest validators, one of which had applied the entry. Times never decrease along the log.
 *
 * Rule   docs/decisions/0013-agreed-time.md
 */
import type { Table } from "../hopper/run/tables/table.ts";
import type { Data } from "../hopper/run/value.ts";

/** Of the validators in force. `since` is the log index of their configuration. */
export type Reporters = { readonly faulty: number; readonly quorum: number; readonly since: number };

/** `entry` is the report's own log index. */
export type AppliedReport = { readonly entry: number; readonly index: number; readonly time: number };

/** The entries up to `upTo` were committed by `time`. `reports` are the log indexes of the reports that show it. */
export type TimeStamp = { readonly upTo: number; readonly time: number; readonly reports: readonly number[] };

/**
 * Records a validator's report, and returns a stamp if further entries now have a time. A report from before the present
 * configuration does not count, so that one set of keys checks all reports of a stamp.
 */
export function reportApplied(
  table: Table,
  validator: number,
  { entry, index, time }: AppliedReport,
  { faulty, quorum, since }: Reporters,
): TimeStamp | undefined {
  const earlier = appliedBy(table, validator);
  if (index < Math.max(since, earlier)) return undefined;
  table.set(validator, [0, entry, index, time]);
  const all = reportsIn(table);
  // Only the report that completes a quorum above its validator's earlier index moves the quorum's index.
  const upTo = quorumIndexOf(all, quorum);
  if (upTo <= earlier || upTo > index || all.filter((one) => one.index >= upTo).length > quorum) return undefined;
  return { upTo, time: timeOfReports(all, faulty), reports: all.map((one) => one.entry).sort((a, b) => a - b) };
}

/** The (f+1)-th latest time of reports from different validators. */
export function timeOfReports(reports: readonly Pick<AppliedReport, "time">[], faulty: number): number {
  return reports.map(({ time }) => time).sort((a, b) => b - a)[faulty] ?? 0;
}

/** The index in a validator's newest report; 0 if it has made none in this configuration. */
export function appliedBy(table: Table, validator: number): number {
  const value = table.row(validator)?.value;
  return value === undefined ? 0 : reportIn(value as Data).index;
}

/** The highest index that a quorum has reported in this configuration; 0 if there is none. */
export function timedUpTo(table: Table, quorum: number): number {
  return quorumIndexOf(reportsIn(table), quorum);
}

function quorumIndexOf(reports: readonly AppliedReport[], quorum: number): number {
  return reports.map(({ index }) => index).sort((a, b) => b - a)[quorum - 1] ?? 0;
}

function reportsIn(table: Table): AppliedReport[] {
  return table.unsortedRows().map(({ value }) => reportIn(value as Data));
}

function reportIn([, entry, index, time]: Data): AppliedReport {
  return { entry: entry as number, index: index as number, time: time as number };
}

/** The outcome of each report of a clock begins with this. */
export const clockText = "Clock read";

/** The text of the report that completes a stamp. Readers of the log get the times from these texts, and need no state for it. */
export function stampText({ upTo, time, reports }: TimeStamp): string {
  return `${clockText}; entries up to ${upTo} were committed by ${time}, as entries ${reports.join(", ")} show`;
}

/** Reads the outcome of a validator's command; undefined if it has no stamp. */
export function stampIn(text: string): TimeStamp | undefined {
  const [, upTo, time, reports] =
    /^Clock read; entries up to (\d+) were committed by (\d+), as entries ([\d, ]+) show$/.exec(text) ?? [];
  if (reports === undefined) return undefined;
  return { upTo: Number(upTo), time: Number(time), reports: reports.split(", ").map(Number) };
}

/** The end of the year 9999, the latest time that RFC 3339 can write. From rules 4 on, a later report is refused. */
export const timeMax = 253_402_300_799_999;
