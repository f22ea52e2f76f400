/**
 * Kills nodes of a running cluster at each step between the commit of a change and the next configuration (see die-at-step.ts), while a
 * client sends commands.
 */
import { existsSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { eventually } from "../eventually.ts";
import type { TestCluster } from "./cluster-processes.ts";
import { importing } from "./cluster-processes.ts";

/** In the order in which a node usually gets there. */
export const switchSteps = [
  "consensus writes",
  "consensus tells 1",
  "consensus tells 2",
  "log commits",
  "log has committed",
  "receiver tells 1",
  "receiver tells 2",
  "sender tells 1",
  "sender tells 2",
  "commit-tracker tells 1",
  "sender speaks",
] as const;

export type SwitchStep = (typeof switchSteps)[number];

const watcher = new URL("die-at-step.ts", import.meta.url);

function stepFile({ layout }: TestCluster, node: number): string {
  return join(layout.dir, `die-at-${node}`);
}

export function startWatched(cluster: TestCluster, node: number): void {
  const more = { ...importing(watcher), DIE_AT: stepFile(cluster, node), JUNO_THREADS_LAYOUT: "spread" };
  cluster.start(node, more);
}

/**
 * Makes a change while each of `victims` ends at its step, and starts these nodes again. Resolves when the change is in force and all
 * nodes agree; throws if a node did not reach its step.
 */
export async function changeAndKill(
  cluster: TestCluster,
  victims: ReadonlyMap<number, SwitchStep>,
  change: () => Promise<unknown>,
  restart: (node: number) => unknown = (node) => startWatched(cluster, node),
): Promise<void> {
  for (const [node, step] of victims) writeFileSync(stepFile(cluster, node), step);
  const changed = change();
  try {
    const deaths = [...victims].map(async ([node, step]) => {
      const died = async () => (existsSync(stepFile(cluster, node)) ? undefined : true);
      // Nodes that were killed before may have to start again first.
      await eventually(`node ${node} to reach "${step}"`, died);
      await cluster.processes[node]?.exited;
      restart(node);
    });
    await Promise.all(deaths);
    await changed;
  } finally {
    // Nobody may die later.
    for (const node of victims.keys()) rmSync(stepFile(cluster, node), { force: true });
  }
}
