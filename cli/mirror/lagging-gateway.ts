/** Lets a mirror read from a gateway that is behind its cluster. */
import { setTimeout } from "node:timers/promises";
import type { Gateway } from "../../sdk/http.ts";
import { withStaleReads } from "../../sdk/stale-reads.ts";
import { Behind, jsonWithRetries } from "../with-gateway.ts";

/** A gateway that reads no entry for this long counts as unavailable. At `timeoutScale` 1, it gives its nodes the same time. */
export const stalledMs = 60_000;
/** A gateway that has just started, or has lost a connection, gets this long to reach the validators. */
const cutOffMs = 3_000;
const askAgainMs = 250;

/**
 * Its `json` asks again after `behind`, as long as the gateway makes progress. It does not wait for the commands of the gateway's other
 * callers, which may always be ahead under load: a mirror names each index that it needs.
 */
export function withPatience(gateway: Gateway, onWait: (detail: string) => void): Gateway {
  const stale = withStaleReads(gateway);
  const json = <T>(path: string): Promise<T> => {
    const hasStalled = createStallWatch();
    return jsonWithRetries(stale, path, ({ code, problem, message }) => {
      if (code !== "behind" || hasStalled(problem.applied)) return true;
      onWait(message);
      return false;
    });
  };
  return { ...gateway, json };
}

/**
 * Resolves with the gateway's index once it knows how far the log goes. The mirror's own reads accept old answers, so
 * they would not show that the gateway is cut off.
 */
export async function untilInContact(gateway: Gateway): Promise<number> {
  const hasStalled = createStallWatch(cutOffMs);
  for (; ; await setTimeout(askAgainMs)) {
    const { index } = await gateway.json<{ index: number }>("/v1/modules");
    const doubt = gateway.doubt?.();
    if (doubt === undefined) return index;
    if (hasStalled(index)) throw new Behind(`${doubt}; to copy what it has, add --stale`);
  }
}

/** The returned function is true once it has been given the same position for `ms`. */
export function createStallWatch(ms: number = stalledMs): (position: unknown) => boolean {
  let last: unknown;
  let movedAt = performance.now();
  return (position) => {
    if (position !== last) movedAt = performance.now();
    last = position;
    return performance.now() - movedAt > ms;
  };
}
