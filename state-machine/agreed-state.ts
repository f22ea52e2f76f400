/**
 * Validators regularly report the hash of the whole state at a log index, by commands in the log. A hash that as many validators report as
 * are honest in any case is the correct one; a node with another hash knows that its own state is wrong.
 *
 * Rule   docs/decisions/0020-checkpoints.md
 */
import type { Table } from "../hopper/run/tables/table.ts";
import type { Bytes, Data } from "../hopper/run/value.ts";

/** `format` is the number of the encoding that was hashed, which versions of Juno may change. `hash` is a string of 32 characters below 256. */
export type ReportedState = { readonly index: number; readonly format: number; readonly hash: string };

/** Records a validator's report and returns the one before it; false if that one was for the same or a later index. */
export function reportState(
  states: Table,
  validator: number,
  said: ReportedState,
): { readonly before: ReportedState | undefined } | false {
  const before = lastReport(states, validator);
  if (before !== undefined && before.index >= said.index) return false;
  states.set(validator, [0, said.index, said.format, { bytes: said.hash }]);
  return { before };
}

/** A validator's newest report. */
export function lastReport(states: Table, validator: number): ReportedState | undefined {
  return reportIn(states.row(validator)?.value as Data | undefined);
}

/** The state that at least this many validators have reported last. */
export function agreedState(states: Table, validators: number): ReportedState | undefined {
  const all = states.unsortedRows().flatMap(({ value }) => reportIn(value as Data) ?? []);
  return all.find((one) => all.filter((other) => isSame(one, other)).length >= validators);
}

function isSame(one: ReportedState, other: ReportedState): boolean {
  return one.index === other.index && one.format === other.format && one.hash === other.hash;
}

function reportIn(value: Data | undefined): ReportedState | undefined {
  if (value === undefined) return undefined;
  const [, index, format, hash] = value;
  return { index: index as number, format: format as number, hash: (hash as Bytes).bytes };
}
