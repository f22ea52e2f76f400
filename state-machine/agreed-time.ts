/**
 * The time that the log agrees on. Validators regularly report their clocks, by commands in the log. The agreed time is the (f+1)-th
 * latest of their newest reports, so f faulty validators can neither put it ahead of all honest clocks nor hold it behind all of them.
 * It never goes back: a corrected clock and a change of the validators both keep the time that was reached.
 *
 * Rule   docs/decisions/0013-agreed-time.md
 */
import type { IrModule } from "../hopper/ir/ir.ts";
import { textOfBytes } from "../hopper/run/codec/canonical.ts";
import type { Table } from "../hopper/run/tables/table.ts";
import { isContractCommand, mayPublish } from "./contract-command.ts";

/** The row with the time reached at the last such event. The validators' own rows are named by their ids, which are below. */
const reachedRow = 2 ** 32;

/** Milliseconds since 1970, from clocks of which at most `faulty` are wrong; 0 until enough of them have reported. */
export function agreedTime(clocks: Table, faulty: number): number {
  const shown = clocks
    .unsortedRows()
    .filter(({ key }) => key !== reachedRow)
    .map(({ value }) => value as number)
    .sort((a, b) => b - a);
  return Math.max(shown[faulty] ?? 0, reachedTime(clocks));
}

export function reachedTime(clocks: Table): number {
  return lastReportedTime(clocks, reachedRow) ?? 0;
}

/** To be called before clocks are removed or f grows: the agreed time must not go back. */
export function keepReachedTime(clocks: Table, now: number): void {
  if (now > 0) clocks.set(reachedRow, now);
}

/** Records a clock's report and returns the one before it; false if that one was the same or later. */
export function reportClock(clocks: Table, clock: number, time: number): { readonly before: number | null } | false {
  const before = lastReportedTime(clocks, clock);
  if (before !== undefined && before >= time) return false;
  clocks.set(clock, time);
  return { before: before ?? null };
}

/** From rules 5 on: the same for a report that may show an earlier time. `now` is the agreed time, which stays. */
export function correctClock(
  clocks: Table,
  clock: number,
  time: number,
  now: number,
): { readonly before: number | null } {
  const before = lastReportedTime(clocks, clock) ?? null;
  if (before !== null && time < before) keepReachedTime(clocks, now);
  clocks.set(clock, time);
  return { before };
}

/** A clock's newest report; undefined before its first one. */
export function lastReportedTime(clocks: Table, clock: number): number | undefined {
  return clocks.row(clock)?.value as number | undefined;
}

/** True if a module uses `now`. Only then do validators have to report their clocks. */
export function asksTime({ functions }: IrModule): boolean {
  const open: unknown[] = functions.map(({ body }) => body);
  for (let at = open.pop(); at !== undefined; at = open.pop()) {
    if (typeof at !== "object" || at === null) continue;
    if ("op" in at && at.op === "primitive" && "name" in at && at.name === "now") return true;
    for (const part of Object.values(at)) if (typeof part === "object") open.push(part);
  }
  return false;
}

/** False if the command needs no fresh time. `isAsked` is true if a published module reads the time. */
export function mayReadTime(payload: Uint8Array, isAsked: boolean): boolean {
  // The first module that reads the time waits itself, since its calls may arrive before this node has applied it.
  return isAsked ? isContractCommand(payload) : mayBeginToAskTime(payload);
}

/** False unless the payload is a publication whose source has the word `now`. */
function mayBeginToAskTime(payload: Uint8Array): boolean {
  return mayPublish(payload) && /\bnow(?![a-z])/.test(textOfBytes(payload));
}
