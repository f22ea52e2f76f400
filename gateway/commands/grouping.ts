/**
 * Lets the requests of a busy gateway go on in groups. A group shares one message to the replica's thread, one sync of the keys and one
 * write to the cluster, which are most of what a single request costs.
 *
 * Rule  a request waits only if several commands are under way, and for a small part of the time that a command takes
 *
 * Gain: the gateway needs 0.86 times its processor time at 500 calls a second. Test: test/gateway/grouping.test.ts
 */
export type Grouping = {
  /** A moving average of the time from sending a command to its result. */
  latencyMs: number;
  /** Resolves when the open group goes on. */
  open: Promise<void> | undefined;
};

/** With fewer commands under way, no other request is likely to come in time. */
export const busyCommandsMin = 4;
const latencyShare = 1 / 3;
export const groupMsMax = 8;
/** The weight of the newest command in `latencyMs`. */
const newestWeight = 0.05;

export function createGrouping(): Grouping {
  return { latencyMs: 0, open: undefined };
}

export function addLatency(grouping: Grouping, ms: number): void {
  grouping.latencyMs += newestWeight * (ms - grouping.latencyMs);
}

/** Undefined if the request need not wait. A request joins an open group in any case, so that it overtakes none. */
export function joinGroup(grouping: Grouping, underWay: number): Promise<void> | undefined {
  const ms = Math.min(groupMsMax, grouping.latencyMs * latencyShare);
  if (grouping.open !== undefined || underWay < busyCommandsMin || ms < 1) return grouping.open;
  grouping.open = new Promise((resolve) =>
    setTimeout(() => {
      grouping.open = undefined;
      resolve();
    }, ms),
  );
  return grouping.open;
}
