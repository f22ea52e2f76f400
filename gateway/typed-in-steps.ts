/** Reads an outcome as JSON values, a slice of its rows at a time: one outcome can have megabytes of them. */

import type { Stages } from "../hopper/core/stages.ts";
import type { Change } from "../state-machine/outcome.ts";
import { type ChangedRow, type TypedOutcome, typedOutcome, typedRows } from "../state-machine/typed-outcome.ts";

export const sliceRows = 256;

export function* slicesOf<T>(items: readonly T[]): Generator<readonly T[], void, undefined> {
  for (let from = 0; from < items.length; from += sliceRows) yield items.slice(from, from + sliceRows);
}

type Shown = { readonly ok: boolean; readonly text: string; readonly changes: readonly Change[] };

/** Gives what `typedOutcome` gives. */
export function* typedInSteps({ ok, text, changes }: Shown): Stages<TypedOutcome> {
  if (changes.length <= sliceRows) return typedOutcome({ ok, text, changes });
  const typed = typedOutcome({ ok, text });
  if (typed.rows === undefined) return typed;
  const rows: ChangedRow[] = [];
  let isCut = false;
  for (const slice of slicesOf(changes)) {
    yield;
    const part = typedRows(slice);
    rows.push(...part.rows);
    isCut ||= part.isCut;
  }
  return { ...typed, rows, ...(isCut && { cut: true }) };
}
