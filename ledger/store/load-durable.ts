/** Reads and checks the durable state that a node starts from. */
import type { Durable } from "../../wire/durable.ts";
import type { Segment } from "../../wire/entries.ts";
import type { Checked, LogIndex } from "../../wire/types.ts";
import { allSteps } from "./check-log.ts";
import { type CheckOptions, checkStore } from "./check-store.ts";
import { inForceAt } from "./configuration-rows.ts";
import { sliced } from "./log-rows.ts";
import { segmentOf } from "./segment-row.ts";
import { readTermProof } from "./term-proof-row.ts";

/** `uncheckedUpTo` is the last entry that the check has left out; 0 if it has covered the whole file. */
export type Loaded = { readonly durable: Durable; readonly uncheckedUpTo: number };

/**
 * Returns the durable state. A refusal names the first wrong index if the log is damaged. Damaged content never throws.
 */
export function loadDurable(options: CheckOptions): Checked<Loaded> {
  try {
    return checkedDurable(options);
  } catch (error) {
    // SQLite throws on a damaged page.
    return { ok: false, reason: `cannot be read: ${error instanceof Error ? error.message : String(error)}` };
  }
}

function checkedDurable(options: CheckOptions): Checked<Loaded> {
  const checked = allSteps(checkStore(options));
  if ("reason" in checked) {
    const { index, reason } = checked;
    return { ok: false, reason: index === 0 ? reason : `index ${index}: ${reason}` };
  }
  const { state, base, commit, displaced } = checked;
  const inForce = inForceAt(checked.configurations, Number.POSITIVE_INFINITY);
  const tail: Segment[] = [];
  for (const { row, leaves } of checked.tailRows) {
    const segment = segmentOf(row, leaves, options.owner.cluster, options.allocate);
    if (!segment.ok) return segment;
    tail.push(sliced(segment.value, (state.commitIndex + 1) as LogIndex, row.last));
  }
  const { term, vote, lock, acknowledged } = state;
  const { index, hash } = base;
  const from = index === 0 ? {} : { base: { index, hash } };
  const termProof = readTermProof(options.db, inForce, options.verify);
  const durable = {
    ...inForce,
    term,
    ...(termProof && { termProof }),
    vote,
    lock,
    acknowledged,
    commit,
    ...from,
    tail,
    displaced,
  };
  return { ok: true, value: { durable, uncheckedUpTo: checked.start > index ? checked.start : 0 } };
}
