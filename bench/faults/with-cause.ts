import { setTimeout as sleep } from "node:timers/promises";

const endWithinMs = 15_000;

/**
 * A node that fails closes its control socket before its process ends. If `work` fails on such a socket, this waits for the cluster's
 * `signal`, whose reason has the node's own message.
 */
export async function withCause<Value>(work: Promise<Value>, signal: AbortSignal): Promise<Value> {
  try {
    return await work;
  } catch (error) {
    if (String(error).includes(".sock: ")) await sleep(endWithinMs, undefined, { signal }).catch(() => undefined);
    signal.throwIfAborted();
    throw error;
  }
}
