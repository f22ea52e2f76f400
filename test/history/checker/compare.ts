/** Comparisons that several checks share. Each returns the first difference, or undefined. */
import type { Outcome } from "../observations.ts";
import type { Truth } from "./replay.ts";

export type Flaw = string | undefined;

/** JSON with the fields of each object in the order of their names. */
function canonical(value: unknown): string {
  const sorted = (_: string, part: unknown): unknown =>
    typeof part !== "object" || part === null || Array.isArray(part)
      ? part
      : Object.fromEntries(Object.entries(part).sort(([a], [b]) => (a < b ? -1 : 1)));
  return JSON.stringify(value, sorted) ?? "nothing";
}

export function differs(what: string, told: unknown, right: unknown): Flaw {
  const [said, is] = [canonical(told), canonical(right)];
  return said === is ? undefined : `${what} is ${said}, but the log has ${is}`;
}

/** The order of the rows does not matter, but their number does. */
export function rowsDiffer(what: string, told: readonly unknown[], right: readonly unknown[]): Flaw {
  const [said, are] = [told.map(canonical).sort(), right.map(canonical).sort()];
  if (said.join() === are.join()) return undefined;
  const [saidSet, areSet] = [new Set(said), new Set(are)];
  const [extra, missing] = [said.find((row) => !areSet.has(row)), are.find((row) => !saidSet.has(row))];
  if (extra !== undefined) return `${what} has the false row ${extra}; the first missing one is ${missing ?? "none"}`;
  return missing === undefined ? `${what} has a row twice` : `${what} lacks the row ${missing}`;
}

export function beyondLog({ log }: Truth, index: number): Flaw {
  return index >= 0 && index <= log.length ? undefined : `index ${index} is not in the log of ${log.length} entries`;
}

/** Compares what a proof shows too: who sent which command. Results do not name their call, nor the library's their client. */
export function commandDiffers({ log }: Truth, { index, client, request, call }: Outcome): Flaw {
  const entry = log[index - 1];
  if (entry === undefined) return `there is no entry ${index}`;
  const sender = differs(`the sender of ${index}`, [client ?? entry.client, request], [entry.client, entry.request]);
  if (sender !== undefined || call === undefined || entry.kind !== "pay") return sender;
  const args = Object.fromEntries(Object.entries(entry.payment).map(([name, value]) => [name, `${value}`]));
  return differs(`the call at ${index}`, call.args, args);
}

export function outcomeDiffers(truth: Truth, told: Outcome): Flaw {
  const { index, ok, value, fault, events = [], rows = [] } = told;
  const flaw =
    commandDiffers(truth, told) ??
    differs(`"repeat" at ${index}`, told.repeat ?? false, truth.log[index - 1]?.kind === "repeat");
  const result = truth.results.get(index);
  if (flaw !== undefined || result === undefined) return flaw;
  const { rows: changed, ...right } = result;
  return (
    differs(`the result at ${index}`, { ok, value, fault: fault?.name, events }, right) ??
    rowsDiffer(`the result at ${index}`, rows, changed)
  );
}
