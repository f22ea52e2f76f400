/** How far the start of a cluster has come, and what it waits for. */
import type { NodeStatus } from "../../status/node-status.ts";

/** Each node goes through these steps. */
const stepNames = ["loading the program", "opening the ledgers", "connecting the nodes", "electing a leader"];
/** The rest is for the gateway, so that the bar is not full while anything is missing. */
const nodesPart = 0.9;

/** The steps that a node has done, with a fraction of the next one. Without a status, `true` says that the node listens but is busy. */
export function stepsOfStart(status: NodeStatus | boolean): number {
  if (typeof status === "boolean") return Number(status);
  const { starting, peers, leader } = status;
  if (starting !== undefined) return 1 + starting.applied / (starting.total + 1);
  if (leader !== null) return stepNames.length;
  return peers.length === 0 ? 3 : 2 + peers.filter(({ connected }) => connected).length / peers.length;
}

/** `part` goes from 0 to below 1. `text` names the step of the slowest node, and is undefined once all have done all steps. */
export function startProgressOf(steps: readonly number[]): { readonly part: number; readonly text?: string } {
  const part = (nodesPart * steps.reduce((sum, done) => sum + done, 0)) / (stepNames.length * steps.length);
  const slowest = Math.floor(Math.min(...steps));
  const name = stepNames[slowest];
  const ahead = steps.filter((done) => done >= slowest + 1).length;
  return name === undefined ? { part } : { part, text: `${name}, ${ahead} of ${steps.length} nodes done` };
}
