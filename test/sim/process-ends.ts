/** What peers see when a node's process ends: its connections close, and its address refuses new ones. */
import type { Schedule } from "./schedule.ts";
import { beginStop, crash, greet, postNow, type SimNode } from "./sim-node.ts";

/** Time for the last messages of a node that stops. */
export const stopMs = 1;
/** Longer than a frame takes on a healthy network, so the last ones arrive before their connection closes. */
const noticeMs = 3;

/** Each peer notices each of the two signs after `delayMs`. */
export function announceEnd(schedule: Schedule, node: SimNode, peers: readonly SimNode[], delayMs: () => number): void {
  for (const peer of peers)
    for (const kind of ["disconnected", "refused"] as const)
      schedule.after(delayMs(), () => {
        postNow(peer, { to: "consensus", mail: { kind, node: node.id } });
        // The process may be back already.
        greet(node, peer);
      });
}

/** Stops a node as an operator does. `peers` are the nodes that its frames reach. */
export function shutDown(schedule: Schedule, node: SimNode, peers: readonly SimNode[]): void {
  beginStop(node);
  schedule.after(stopMs, () => {
    if (node.actors === undefined) return;
    crash(node);
    announceEnd(schedule, node, peers, () => noticeMs);
  });
}
