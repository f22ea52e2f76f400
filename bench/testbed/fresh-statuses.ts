/** For checks that must not judge old figures: an ordinary status repeats the previous answer of an actor that is busy. */
import type { NodeStatus } from "../../cluster/status/node-status.ts";
import { namesText } from "../report/story-words.ts";

const freshWithinMs = 60_000;

type Asked<Status> = { readonly statuses: () => Promise<Status[]>; readonly signal: AbortSignal };

/** Asks again until all actors of each running node have answered. A node itself waits a while for its busy actors. */
export async function freshStatuses<Status extends Pick<NodeStatus, "id" | "name" | "busy">>({
  statuses,
  signal,
}: Asked<Status>): Promise<Status[]> {
  const deadline = performance.now() + freshWithinMs;
  const fresh = new Map<number, Status>();
  for (;;) {
    signal.throwIfAborted();
    const nodes = await statuses();
    for (const node of nodes) if (!node.busy?.length) fresh.set(node.id, node);
    const late = nodes.filter(({ id }) => !fresh.has(id));
    if (late.length === 0) return nodes.map((node) => fresh.get(node.id) ?? node);
    if (performance.now() > deadline)
      throw new Error(`${namesText(late)} stayed too busy to report for ${freshWithinMs / 1000} s`);
  }
}
