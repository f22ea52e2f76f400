/** Counts a follower's recent entries, by which suspicion.ts knows a busy cluster. Large and expensive entries count several times. */
import type { ClientId, LogIndex } from "../../wire/types.ts";
import type { State } from "../state.ts";

/** So many bytes on the links, or microseconds of the applier, count as one entry. */
const entryBytes = 250;
const entryMicros = 1000;

/** To be called at each commit. */
export function countCommitted({ role }: State, entries: number, bytes: number): void {
  if (role.kind !== "leader") role.suspicion.recentEntries += Math.max(entries, bytes / entryBytes);
}

/**
 * A thread that also applies commands gets its ticks between them, so `applierIsBehind` alone misses most of their work. The entries up to
 * `index` have counted at their commit, so only work beyond theirs is added.
 */
export function countWork(
  { role, backlog }: State,
  index: LogIndex,
  spent: readonly (readonly [ClientId, number])[],
): void {
  if (role.kind === "leader") return;
  const entries = Math.max(0, index + 1 - (backlog.committed[0]?.first ?? index + 1));
  const micros = spent.reduce((sum, [, took]) => sum + took, 0);
  role.suspicion.recentEntries += Math.max(0, micros / entryMicros - entries);
}
