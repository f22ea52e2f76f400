/** Prunes the gateway's copy of the log by the same rule as a node's. It makes no archives: nodes keep the history. */
import { keptCheckpoints } from "../../cluster/replica/checkpoint-files.ts";
import { prunePoint } from "../../consensus/catch-up/log-base.ts";
import type { LogIndex } from "../../wire/types.ts";
import { applyMs } from "../limits.ts";
import type { ReplicaState } from "./replica-state.ts";
import type { Results } from "./results.ts";

const lookEveryMs = 2_000;

/** Returns a function that stops it. It also stops after a failure. */
export function startPruningResults(
  { results, state }: { readonly results: Results; readonly state: Pick<ReplicaState, "appliedIndex"> },
  { folder, keepEntries = 0 }: { readonly folder: string; readonly keepEntries?: number },
  onFailure: (error: unknown) => void,
): () => void {
  if (keepEntries === 0) return () => undefined;
  let timer = setTimeout(pruneSome, lookEveryMs);
  function pruneSome(): void {
    try {
      // A replay still needs the entries after the applied one.
      const reached = Math.min(results.last, state.appliedIndex()) as LogIndex;
      const upTo = prunePoint(keptCheckpoints(folder), reached, keepEntries);
      const until = performance.now() + applyMs;
      let hasMore = !results.isRenewing;
      while (hasMore && performance.now() < until) hasMore = results.prune(upTo);
      timer = setTimeout(pruneSome, hasMore ? 0 : lookEveryMs);
    } catch (error) {
      onFailure(error);
    }
  }
  return () => clearTimeout(timer);
}
