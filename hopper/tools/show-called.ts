/** Shows the result of a line, at the prompt and in `juno hopper run`. */

import type { Style } from "../json/readable.ts";
import type { Machine } from "../run/machine.ts";
import type { Called } from "../run/test-run.ts";
import { type KeyNames, showChanges, showEvents, showStyled, withNames } from "./show-effects.ts";

const shownMax = 10_000;

/** The value and its type, or the fault; then gas, rows and events, one on each line. */
export function showCalled(
  machine: Machine,
  type: string,
  { linked, command, outcome }: Called,
  names: KeyNames,
  style?: Style,
): string {
  const { value, failure, gasUsed, changes, events } = outcome;
  const lines: string[] = [];
  if (value !== undefined) {
    const shown = withNames(showStyled(shownMax, value, command.result, linked.ir.shapes, style), names);
    lines.push(`${shown} : ${type}`);
  } else lines.push(`failed with ${failure?.name}${failure?.where === undefined ? "" : ` in ${failure.where}`}`);
  lines.push(...showChanges(machine, changes, names, style), ...showEvents(events, names, style));
  return [lines[0], ...lines.slice(1).map((line) => `  ${line}`), `  ${gasUsed} gas`].join("\n");
}
