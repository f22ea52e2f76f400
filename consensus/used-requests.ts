/** Keeps the pool's record of used request numbers equal to the applier's, at commits and when a node replays its log. */
import { payloadAt, type Segment, sliceEntries } from "../wire/entries.ts";
import { renumberedBy, rulesAfter } from "../wire/stolen-keys.ts";
import type { ClientId, Configuration, LogIndex } from "../wire/types.ts";
import { isChange } from "./committed-change.ts";
import { type CommandPool, markCommitted, restoreCommitted } from "./pacing/command-pool.ts";
import { createRequestWindow } from "./request-window.ts";

/** `firstRules` decide about the first of these committed entries; `later` is any configuration after the last. */
export function markUsed(
  pool: CommandPool,
  segments: readonly Segment[],
  firstRules: number,
  later: Configuration,
): void {
  let rules = firstRules;
  for (const { first, entries } of segments) {
    let marked = 0;
    for (let row = 0; row < entries.count; row++) {
      if (!isChange(later, entries, row)) continue;
      markCommitted(pool, sliceEntries(entries, marked, row + 1));
      marked = row + 1;
      const client = (entries.clients[row] ?? 0) as ClientId;
      const change = { client, payload: payloadAt(entries, row), index: (first + row) as LogIndex, rules };
      for (const id of renumberedBy(change, later)) restoreCommitted(pool, id, createRequestWindow());
      rules = rulesAfter(change);
    }
    markCommitted(pool, sliceEntries(entries, marked, entries.count));
  }
}
