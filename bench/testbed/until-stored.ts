/**
 * A node answers clients before it stores the commit certificate (actors/held-writes.ts), and its stop does not always store it. An audit
 * counts only entries that a stored certificate covers, so it would miss the last commands.
 */
import { setTimeout as sleep } from "node:timers/promises";
import type { NodeStatus } from "../../cluster/status/node-status.ts";
import { at } from "../data/at.ts";
import { freshStatuses } from "./fresh-statuses.ts";

const storedWithinMs = 60_000;

/** Waits until a running node's store has all that the node has committed by now. */
export async function untilStored(status: () => Promise<NodeStatus>, signal: AbortSignal): Promise<void> {
  const { name, commitIndex } = at(await freshStatuses({ statuses: async () => [await status()], signal }), 0);
  const deadline = performance.now() + storedWithinMs;
  // The nodes of an old checkout may not report their store.
  while (((await status()).durable?.commitIndex ?? commitIndex) < commitIndex) {
    if (performance.now() > deadline)
      throw new Error(`${name} did not store its commit of entry ${commitIndex} within ${storedWithinMs / 1000} s`);
    await sleep(20, undefined, { signal });
  }
}
