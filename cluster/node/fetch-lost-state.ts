/** Fetches a snapshot for a node that starts with a pruned log and without a usable checkpoint. */
import { committedPoint, type Durable } from "../../wire/durable.ts";
import { followLog } from "../replica/follow-log.ts";
import type { NodeSetup, Note } from "../threads/boot.ts";
import { askerOf } from "../threads/node-asker.ts";

/** Resolves after one transfer, with or without success. */
export async function fetchLostState(
  setup: NodeSetup,
  durable: Durable,
  stop: AbortSignal,
  onNote: (note: Note) => void,
): Promise<void> {
  const { configuration, origin, base = origin } = durable;
  const committed = committedPoint(durable) ?? origin;
  const need = { why: "lost", index: base.index } as const;
  const ended = Promise.withResolvers<void>();
  const end = (): void => ended.resolve();
  const follower = followLog({
    ...(await askerOf(setup)),
    self: setup.self,
    folder: setup.dataFolder,
    position: () => ({
      committed,
      inForce: { configuration, origin },
      appliedIndex: committed.index,
      hasRoom: false,
      need,
    }),
    onNote: (level, text) => onNote({ level, text, facts: {} }),
    onTransferEnded: end,
    onConflict: (reason) => ended.reject(new Error(reason)),
  });
  stop.addEventListener("abort", end);
  try {
    if (!stop.aborted) await ended.promise;
  } finally {
    stop.removeEventListener("abort", end);
    await follower.close();
  }
}
